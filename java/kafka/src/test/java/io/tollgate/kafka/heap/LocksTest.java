package io.tollgate.kafka.heap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tollgate.kafka.pack.Entries;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.Test;

/** These tests also fail if the JVM runs without assertions. */
class LocksTest {
    private final FakeLog log = new FakeLog("t");

    @Test
    void an_open_log_changes_only_under_its_lock() {
        TrackedLog open = TrackedLog.open(log, new Usage(), log, () -> false, () -> {});
        assertThrows(AssertionError.class, () -> open.addLoaded(List.of(), Entries.plainOnes(0, 3), List.of()));
        assertEquals(0, log.entries());
        synchronized (log) {
            assertEquals(3, open.addLoaded(List.of(), Entries.plainOnes(0, 3), List.of()));
        }
    }

    @Test
    void only_the_thread_that_loads_a_log_packs_it() {
        TrackedLog loading = TrackedLog.loading(log, new Usage());
        log.append(1, 0);
        loading.count();
        CompletableFuture<?> other =
                CompletableFuture.runAsync(() -> loading.pack(0), task -> new Thread(task).start());
        assertInstanceOf(
                AssertionError.class,
                assertThrows(ExecutionException.class, other::get).getCause());
        assertEquals(1, loading.pack(0).entries());
    }

    @Test
    void kafka_needs_the_lock_only_while_a_log_is_open() {
        LogEvents events = new FakeMachine().budget().events();
        events.added(log, 1);
        events.opened(log, log, () -> false);
        assertThrows(AssertionError.class, () -> events.added(log, 2));
        assertThrows(AssertionError.class, () -> events.willUnpack(log));
        assertThrows(AssertionError.class, () -> events.willExpire(log, 0));
        events.closed(log);
        events.added(log, 3);
    }
}
