package io.tollgate.kafka.keep.list;

import static io.tollgate.kafka.keep.list.ResponseAllowance.SMALL_BYTES;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.config.Parts;
import io.tollgate.kafka.config.Setting;
import io.tollgate.kafka.explain.HeapLog;
import io.tollgate.kafka.keep.state.HeapState;
import io.tollgate.kafka.log.Lines;
import io.tollgate.kafka.sim.FakeMachine;
import io.tollgate.kafka.sim.Simulation;
import io.tollgate.kafka.wiring.HeapBudget;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ResponseAllowanceTest {
    private static final long MAX = 100 * SMALL_BYTES;

    private final Lines lines = new Lines();
    private final Object request = new Object();
    private ResponseAllowance allowance = new ResponseAllowance(
            () -> MAX, new HeapLog(new HeapState(new FakeMachine(), new Parts()))::deniedResponse);

    @AfterEach
    void close() {
        lines.close();
    }

    /** Returns whether another thread's response of this size passes. It is sent at once. */
    private boolean otherFits(long bytes) {
        return CompletableFuture.supplyAsync(
                        () -> {
                            boolean fits = allowance.take(bytes);
                            allowance.release();
                            return fits;
                        },
                        task -> new Thread(task).start())
                .join();
    }

    @Test
    void a_response_holds_its_heap_while_it_is_built_and_its_bytes_until_they_are_sent() {
        assertTrue(allowance.take(MAX / 4));
        assertTrue(allowance.take(MAX / 2));
        assertTrue(otherFits(MAX / 4));
        assertFalse(otherFits(MAX / 4 + 1));

        allowance.built(request, MAX / 4);
        assertTrue(otherFits(MAX * 3 / 4));
        assertFalse(otherFits(MAX * 3 / 4 + 1));

        allowance.sent(new Object());
        assertFalse(otherFits(MAX));
        allowance.sent(request);
        assertTrue(otherFits(MAX));
        assertEquals(1, lines.soFar().size(), lines.soFar()::toString);
    }

    @Test
    void a_response_that_is_alone_passes_and_so_does_each_small_one() {
        assertTrue(allowance.take(2 * MAX));
        assertTrue(otherFits(SMALL_BYTES));
        assertFalse(otherFits(SMALL_BYTES + 1));
    }

    @Test
    void small_responses_and_those_to_other_requests_hold_nothing() {
        assertTrue(allowance.take(SMALL_BYTES));
        assertTrue(otherFits(2 * MAX));
        allowance.built(request, SMALL_BYTES);

        Object fetch = new Object();
        allowance.built(fetch, MAX);
        assertTrue(otherFits(2 * MAX));
    }

    @Test
    void the_heap_of_a_request_that_kafka_drops_returns() {
        assertTrue(allowance.take(MAX));
        allowance.built(new Object(), MAX);
        for (int collections = 0; !otherFits(MAX); collections++) {
            assertTrue(collections < 100, "still held");
            System.gc();
        }
    }

    @ParameterizedTest
    @CsvSource({"enforce, false", "pack, false", "observe, true", "off, true"})
    void a_mode_that_changes_nothing_has_no_allowance(String mode, boolean fits) {
        HeapBudget budget = new FakeMachine().budget();
        budget.configure(Simulation.settings(Map.of(Setting.MODE.key, mode)));
        allowance = budget.responses();
        assertTrue(allowance.take(FakeMachine.HEAP_BYTES));
        assertEquals(fits, otherFits(FakeMachine.HEAP_BYTES));
    }
}
