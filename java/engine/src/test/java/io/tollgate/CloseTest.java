package io.tollgate;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.lang.ref.Reference;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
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
                    TollgateConfig.builder().maxPrincipals(5_000).build());
            for (int user = 0; user < 5_000; user++) {
                gate.track(gate.intern("user-" + user, 0), 1, 0);
            }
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
            Principal alice = gate.intern("alice", 0);
            gate.track(alice, 1, 0);
            closeBeside(gate, "this Tollgate is closed", () -> {
                assertEquals(Decision.KNOWN, gate.track(alice, 1, 0));
                assertTrue(gate.contains(alice, 1, 0));
                assertEquals(1, gate.stats(alice, 0).livePids());
            });
        }
    }

    @Test
    void a_filter_and_a_limiter_close_beside_a_call_too() throws Exception {
        for (int round = 0; round < 100; round++) {
            LayeredBloomFilter filter = LayeredBloomFilter.create(10, Duration.ofHours(1), 0.001);
            filter.insert("key");
            closeBeside(filter, "this LayeredBloomFilter is closed", () -> assertTrue(filter.contains("key")));

            KeyLimiter limiter = KeyLimiter.builder().keyLimit(0).maxTenants(1).build();
            closeBeside(
                    limiter,
                    "this KeyLimiter is closed",
                    () -> assertFalse(limiter.check("alice", 1).isAllowed()));
        }
    }

    /** The clock is read after Java's own check, so only the library can notice this close. */
    @Test
    void the_library_gives_up_a_closed_filter_and_limiter() {
        List<NativeObject> toClose = new ArrayList<>();
        InstantSource clock = () -> {
            toClose.forEach(NativeObject::close);
            return Instant.EPOCH;
        };
        LayeredBloomFilter filter = LayeredBloomFilter.builder(10, Duration.ofHours(1), 0.001)
                .clock(clock)
                .build();
        toClose.add(filter);
        assertThrows(IllegalStateException.class, () -> filter.insert(1));

        KeyLimiter limiter = KeyLimiter.builder().keyLimit(1).clock(clock).build();
        toClose.add(limiter);
        assertThrows(IllegalStateException.class, () -> limiter.check(1, 1));
    }

    private static void closeBeside(NativeObject object, String message, Runnable calls) throws Exception {
        CountDownLatch isCalling = new CountDownLatch(1);
        FutureTask<Void> caller = new FutureTask<>(() -> {
            isCalling.countDown();
            while (true) {
                calls.run();
            }
        });
        new Thread(caller).start();
        isCalling.await();
        object.close();
        Throwable end = assertThrows(ExecutionException.class, caller::get).getCause();
        assertInstanceOf(IllegalStateException.class, end);
        assertEquals(message, end.getMessage());
    }
}
