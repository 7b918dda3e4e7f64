package io.tollgate;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.lang.ref.Reference;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;

/** {@code close} frees the memory, and disturbs no call that is under way. */
class CloseTest {
    @Test
    void closed_engines_are_freed_while_they_are_reachable() throws Exception {
        List<Tollgate> closed = new ArrayList<>();
        long before = Memory.residentBytes();
        long held = 0;
        while (held < 800L << 20) {
            Tollgate gate = Tollgate.create(
                    TollgateConfig.builder().maxPrincipals(100_000).build());
            held += gate.totals(0).memoryBytes();
            gate.close();
            closed.add(gate);
        }
        long grown = Memory.residentBytes() - before;
        assertTrue(grown < 100L << 20, () -> "the process has grown by " + grown + " bytes");
        Reference.reachabilityFence(closed);
    }

    @Test
    void a_call_beside_close_gets_its_answer_or_throws() throws Exception {
        for (int round = 0; round < 100; round++) {
            Tollgate gate =
                    Tollgate.create(TollgateConfig.builder().maxPrincipals(1).build());
            int alice = gate.intern("alice", 0);
            gate.track(alice, 1, 0);
            CountDownLatch isCalling = new CountDownLatch(1);
            FutureTask<Void> caller = new FutureTask<>(() -> {
                isCalling.countDown();
                while (true) {
                    assertEquals(Decision.KNOWN, gate.track(alice, 1, 0));
                    assertTrue(gate.contains(alice, 1, 0));
                    assertEquals(1, gate.stats(alice, 0).livePids());
                }
            });
            new Thread(caller).start();
            isCalling.await();
            gate.close();
            Throwable end = assertThrows(ExecutionException.class, caller::get).getCause();
            assertInstanceOf(IllegalStateException.class, end);
            assertEquals("this Tollgate is closed", end.getMessage());
        }
    }
}
