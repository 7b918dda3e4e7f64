package io.tollgate.kafka.admit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.broker.Client;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TransactionalWaitsTest extends QuotaRig {
    private static final int MINUTE = 60_000;
    private TransactionalWaits waits;
    private int refusals;
    private long nextKey = 1_000_000;

    private void start(int perHour) throws Exception {
        startQuota(perHour);
        waits = new TransactionalWaits(context, quota);
    }

    private int ask(long key, int timeoutMs, int leastMs) throws Exception {
        return waits.charge("alice", client(1), key, timeoutMs, leastMs, nowMs);
    }

    /** A client comes back when it is told to. Returns how long it has waited. */
    private long await(long key, int timeoutMs, int leastMs) throws Exception {
        long startMs = nowMs;
        for (int waitMs = ask(key, timeoutMs, leastMs); waitMs > 0; waitMs = ask(key, timeoutMs, leastMs)) {
            refusals++;
            nowMs += waitMs;
            waits.sweep(nowMs);
        }
        return nowMs - startMs;
    }

    /**
     * Sends more new producers than may wait, and returns how many were told to wait. None of them
     * comes back.
     */
    private int takeFreePlaces(Client client) {
        int waiting = 0;
        for (int i = 0; i < TransactionalWaits.MAX_OF_SENDER + 10; i++) {
            if (waits.charge("alice", client, nextKey++, MINUTE, 0, nowMs) > 0) {
                waiting++;
            }
        }
        return waiting;
    }

    @ParameterizedTest
    @ValueSource(ints = {10_000, MINUTE, 15 * MINUTE, 60 * MINUTE})
    void six_waits_take_less_than_half_of_the_timeout_and_each_ends_before_the_client_gives_up(int timeoutMs)
            throws Exception {
        start(1);
        long waitedMs = await(-1, timeoutMs, 0);
        assertTrue(waitedMs > 0 && 6 * waitedMs < timeoutMs / 2 && waitedMs < MINUTE, waitedMs + " ms");
        assertEquals(1, lines.soFar().size(), "the first one is logged");
        assertEquals(0, await(-1, timeoutMs, 0), "it has passed once");
        assertEquals(waitedMs, await(-2, timeoutMs, 0));
        assertEquals(1, lines.soFar().size());
        assertTrue(lines.soFar()
                .get(0)
                .startsWith("Tollgate lets a new transactional ID pass over the quota of user"
                        + " alice: 127.0.0.1 client.id \"sink\""));
    }

    @Test
    void a_token_that_comes_sooner_ends_the_wait_and_is_paid() throws Exception {
        start(3_600);
        // The engine adds up to one interval, so that clients do not come back together.
        assertEquals(1_500, await(7, MINUTE, 0), 501);
        assertEquals(1_500, await(8, MINUTE, 0), 501);
        assertEquals(0, lines.soFar().size());
    }

    @Test
    void a_client_with_few_tries_passes_although_others_take_each_token() throws Exception {
        start(36_000);
        long other = 1_000;
        for (int waitMs = ask(-1, 15 * MINUTE, 10_001); waitMs > 0; waitMs = ask(-1, 15 * MINUTE, 10_001)) {
            assertTrue(++refusals <= 3);
            nowMs += waitMs;
            while (quota.charge("alice", client(1), other, nowMs) == 0) {
                other++;
            }
        }
        assertEquals(3, refusals);
    }

    @Test
    void a_flood_that_never_comes_back_makes_nobody_wait_longer_and_leaves_nothing() throws Exception {
        start(1);
        int firstMs = ask(7, MINUTE, 0);
        for (int key = 100; key < 100 + 3 * TransactionalWaits.MAX_OF_SENDER; key++) {
            ask(key, MINUTE, 0);
        }
        assertEquals(0, await(8, MINUTE, 0), "there is no room to wait");
        nowMs += firstMs;
        assertEquals(0, await(7, MINUTE, 0));
        assertEquals(1, takeFreePlaces(client(1)), "only the producer that came back has left");

        nowMs += 2 * MINUTE;
        waits.sweep(nowMs);
        assertEquals(TransactionalWaits.MAX_OF_SENDER, takeFreePlaces(client(1)));
    }

    @Test
    void a_producer_that_gets_a_token_frees_its_place() throws Exception {
        start(3_600);
        assertTrue(await(7, MINUTE, 0) > 0);
        assertEquals(TransactionalWaits.MAX_OF_SENDER, takeFreePlaces(client(1)));
    }

    @Test
    void the_waiting_producers_of_all_addresses_are_bounded_between_two_sweeps() throws Exception {
        start(1);
        nowMs += ask(7, MINUTE, 0);
        assertEquals(0, ask(7, MINUTE, 0));
        int waiting = 0;
        for (int host = 1; host <= 20; host++) {
            waiting += takeFreePlaces(client(host));
        }
        assertEquals(TransactionalWaits.MAX_WAITING, waiting);
    }
}
