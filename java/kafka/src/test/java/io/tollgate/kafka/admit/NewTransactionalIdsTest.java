package io.tollgate.kafka.admit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.broker.Client;
import io.tollgate.kafka.config.Setting;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Orders of events that a real broker rarely shows. TransactionalIdsIT has the others. */
class NewTransactionalIdsTest extends GuardRig<TransactionGuardTest.FakeCoordinator> {
    NewTransactionalIdsTest() {
        super(new TransactionGuardTest.FakeCoordinator());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_client_that_writes_before_kafkas_handler_has_returned_pays_once(boolean adds) throws Exception {
        guard(2, "enforce");
        assertFalse(guard.interceptInit("quick"));
        broker.producerIds.put("quick", 7L);
        assertFalse(CompletableFuture.supplyAsync(
                        () -> adds ? guard.interceptAddToTransaction(7L) : guard.interceptProduce(7L))
                .get());
        guard.initHandled();
        assertEquals(1, total("Admitted"));
        assertEquals(0, total("Faults"));
    }

    @Test
    void a_client_that_asks_again_because_kafka_had_no_producer_id_pays_once() throws Exception {
        guard(1, "enforce");
        assertFalse(guard.interceptInit("again"));
        guard.initHandled();
        assertFalse(guard.interceptInit("again"));
        broker.producerIds.put("again", 7L);
        guard.initHandled();
        assertFalse(guard.interceptAddToTransaction(7L));
        assertEquals(1, total("Admitted"));
    }

    @Test
    void a_transactional_id_that_the_coordinator_has_is_neither_charged_nor_refused() throws Exception {
        guard(1, "enforce");
        broker.producerIds.put("old", 7L);
        assertFalse(guard.interceptInit("old"));
        assertEquals(0, total("Admitted"));
    }

    /**
     * Returns the wait after one refusal. A token comes each 100 ms, and the whole wait ends after
     * three seconds.
     */
    private int firstRefusalMs(String software, int version) throws Exception {
        broker.properties.put(Setting.BURST.key, "0");
        broker.properties.put(Setting.SOURCE.key, "none");
        broker.timeoutMs = 48_000;
        broker.software = software;
        broker.version = version;
        guard(36_000, "enforce", new SteppedJvm());
        assertFalse(guard.interceptInit("first"));
        assertTrue(guard.interceptInit("second"));
        return broker.refusals.get(0).throttleMs();
    }

    /** kafkajs sends no name, and gives up after five retries. */
    @Test
    void an_old_library_without_a_name_gets_its_whole_wait_in_three_refusals() throws Exception {
        int waitMs = firstRefusalMs(Client.UNKNOWN, 2);
        assertTrue(3 * waitMs >= 3_000 && 2 * waitMs < 3_000, waitMs + " ms");
    }

    @ParameterizedTest
    @CsvSource({"librdkafka, 2", "unknown, 3"})
    void other_libraries_come_back_for_the_next_token(String software, int version) throws Exception {
        assertTrue(firstRefusalMs(software, version) <= 200);
    }

    @Test
    void names_with_the_same_hash_code_are_two_ids() throws Exception {
        guard(1, "enforce");
        assertFalse(guard.interceptInit("Aa"));
        guard.initHandled();
        assertTrue(guard.interceptInit("BB"));
    }

    @Test
    void a_failure_is_counted_and_leaves_no_credit() throws Exception {
        guard(1, "enforce");
        assertFalse(guard.interceptInit("failed"));
        broker.failure = new IllegalStateException("on purpose");
        guard.initHandled();
        assertEquals(1, total("Faults"));
        broker.failure = null;
        broker.producerIds.put("failed", 7L);
        assertTrue(guard.interceptAddToTransaction(7L));
    }
}
