package io.tollgate.kafka.heap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.heap.policy.Cut.Scope;
import io.tollgate.kafka.heap.state.TrackedLog;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Kafka goes on between two slices of a pass. Here it does so whenever the pass reads the clock.
 */
class TrackedLogTest {
    private static final int ENTRIES = 20_000;
    private static final long MIN_IDLE_MS = 1_000;

    private final FakeLog log = new FakeLog("t");
    private final TrackedLog tracked = log.in(new FakeMachine().budget());
    private boolean hasBegun;

    @BeforeEach
    void all_are_idle() {
        tracked.open(log, () -> false);
        LongStream.range(0, ENTRIES).forEach(id -> log.append(id, 0));
        tracked.observe(0, 1, 0, MIN_IDLE_MS);
        tracked.observe(MIN_IDLE_MS, 1, 0, MIN_IDLE_MS);
        tracked.pack(0);
    }

    /** Runs once, after the first entries have gone. */
    private long forgetAll(Runnable meanwhile) {
        LongSupplier clock = () -> {
            if (log.entries() < ENTRIES && !hasBegun) {
                hasBegun = true;
                meanwhile.run();
            }
            return 0;
        };
        return tracked.forget(() -> Long.MAX_VALUE, Scope.IDLE, MIN_IDLE_MS, clock, id -> {})
                .entries();
    }

    @Test
    void a_producer_that_writes_during_a_pass_stays() {
        assertEquals(ENTRIES - 1, forgetAll(() -> log.append(ENTRIES - 1, 0)));
        assertTrue(log.has(ENTRIES - 1));
    }

    @Test
    void a_pass_does_not_wait_for_the_lock_of_the_log() throws Exception {
        FutureTask<Long> pass = new FutureTask<>(() -> forgetAll(() -> {}));
        synchronized (log) {
            new Thread(pass).start();
            assertEquals(ENTRIES, pass.get(1, TimeUnit.MINUTES));
        }
    }

    /** If it ended there, the ladder would go on to another log or a harsher rung. */
    @Test
    void a_pass_goes_on_if_another_one_has_taken_the_entries_that_it_chose() {
        AtomicInteger readings = new AtomicInteger();
        LongSupplier clock = () -> {
            if (readings.incrementAndGet() == 2) {
                long half = tracked.size().packedBytes() / 2;
                tracked.forget(() -> tracked.size().packedBytes() - half, Scope.IDLE, MIN_IDLE_MS, () -> 0, id -> {});
            }
            return 0;
        };
        assertTrue(tracked.forget(() -> 1_000, Scope.IDLE, MIN_IDLE_MS, clock, id -> {})
                        .entries()
                > 0);
    }

    @Test
    void a_truncation_during_a_pass_ends_it() {
        forgetAll(() -> {
            log.clear();
            log.endOffset = 0;
            tracked.truncated(0);
            LongStream.range(0, ENTRIES).forEach(id -> log.append(id, 0));
            log.producers().pack(ENTRIES);
        });
        assertEquals(ENTRIES, log.entries());
    }
}
