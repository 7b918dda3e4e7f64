package io.tollgate.kafka.heap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.tollgate.kafka.heap.policy.Policy;
import java.util.Map;
import org.junit.jupiter.api.Test;

class CleanerBufferTest {
    private static final int BYTES = 1_000;

    private final FakeMachine machine = new FakeMachine();
    private Policy policy = Policy.OFF;
    private final CleanerBuffer buffer = new CleanerBuffer(machine, () -> policy);

    private void load(long bytes, int threads, String mode) {
        Map<String, String> settings = Map.of(
                "log.cleaner.enable",
                "true",
                "log.cleaner.dedupe.buffer.size",
                Long.toString(bytes),
                "log.cleaner.threads",
                Integer.toString(threads),
                "producer.id.quota.mode",
                mode);
        buffer.expectCleaner();
        policy = Simulation.policy(Simulation.settings(settings), machine.heapBytes(), 0);
        buffer.hold();
    }

    @Test
    void each_thread_of_the_cleaner_gets_its_part_once() {
        load(2 * BYTES, 2, "enforce");
        load(2 * BYTES, 2, "enforce");
        assertEquals(BYTES, buffer.take(BYTES).remaining());
        assertEquals(BYTES, buffer.take(BYTES).remaining());
        assertNull(buffer.take(BYTES));
    }

    @Test
    void a_stored_setting_with_another_size_frees_all() {
        load(2 * BYTES, 2, "enforce");
        assertNull(buffer.take(2 * BYTES));
        assertNull(buffer.take(BYTES));
    }

    @Test
    void nothing_is_held_once_the_cleaner_runs() {
        assertNull(buffer.take(BYTES));
        load(BYTES, 1, "enforce");
        assertNull(buffer.take(BYTES));
    }

    @Test
    void nothing_is_held_in_mode_observe_or_beyond_the_heap() {
        load(BYTES, 1, "observe");
        load(1L << 40, 1, "enforce");
        assertNull(buffer.take(BYTES));
    }
}
