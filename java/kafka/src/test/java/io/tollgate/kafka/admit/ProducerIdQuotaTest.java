package io.tollgate.kafka.admit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.config.Account;
import java.lang.reflect.Field;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Alice gets a token each second, and has just taken one. */
class ProducerIdQuotaTest extends QuotaRig {
    @BeforeEach
    void start() throws Exception {
        startQuota(3_600);
    }

    /** Lets the engine drop alice for being idle, while the guard still keeps her principal. */
    private void dropAlice() {
        nowMs += 86_400_000;
        engine.sweep(nowMs);
        assertEquals(0, engine.totals(nowMs).principals());
    }

    @Test
    void a_producer_id_is_remembered_for_a_user_that_was_just_dropped() {
        dropAlice();
        quota.remember("alice", 7, nowMs);
        assertTrue(quota.isKnown("alice", 7, nowMs));
    }

    @Test
    void a_user_that_was_just_dropped_has_no_tokens_for_a_whole_queue() throws Exception {
        dropAlice();
        assertTrue(quota.timeToTokenMs("alice", client(1), 10, nowMs) > 0);
    }

    @Test
    void a_producer_id_that_passes_without_a_token_is_counted_once_for_its_client() throws Exception {
        assertTrue(quota.letPass("bob", client(1), 7, nowMs));
        assertFalse(quota.letPass("bob", client(1), 7, nowMs));
        assertEquals(
                "1 new producer IDs in 1 min",
                clients.describe(Account.ofUser("bob"), nowMs).split(":")[0]);
    }

    @Test
    void the_retries_of_a_refused_producer_do_not_count_as_further_producers() throws Exception {
        assertTrue(quota.charge("alice", client(1), 7, nowMs) > 0);
        String afterFirstTry = clients.describe(Account.ofUser("alice"), nowMs).split(":")[0];
        assertTrue(quota.charge("alice", client(1), 7, nowMs) > 0);
        assertEquals(
                afterFirstTry, clients.describe(Account.ofUser("alice"), nowMs).split(":")[0]);
    }

    /**
     * Closes only the native engine. Its hot calls then answer as they do after an internal error.
     */
    private void breakEngine() throws ReflectiveOperationException {
        engine.close();
        Field closed = Class.forName("io.tollgate.NativeObject").getDeclaredField("closed");
        closed.setAccessible(true);
        closed.set(engine, false);
    }

    @Test
    void a_fault_of_the_engine_is_counted_and_lets_the_producer_pass() throws Exception {
        assertTrue(quota.charge("alice", client(1), 7, nowMs) > 0);
        assertEquals(0, context.faults().count());

        breakEngine();
        assertTrue(quota.isKnown("alice", 7, nowMs));
        assertEquals(1, context.faults().count());
        assertEquals(0, quota.charge("alice", client(1), 7, nowMs));
        assertEquals(2, context.faults().count());
    }
}
