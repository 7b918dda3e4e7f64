package io.tollgate.kafka.admit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Arrays;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A token comes each second, unless a test sets another quota. FewRetriesIT has real clients. */
class TurnsTest extends QuotaRig {
    private record Try(long atMs, int producer, int refusals) {}

    /** The default of {@code producer.id.quota.max.throttle.ms}. */
    private static final int MAX_THROTTLE_MS = 30_000;

    private Turns turns;
    private long nextId = 1;

    private void start() throws Exception {
        start(3_600);
    }

    private void start(int perHour) throws Exception {
        startQuota(perHour);
        turns = new Turns(context, quota);
        context.beans().addOwnTotals();
    }

    /** Sends new producers until one is refused. Returns the time that it is told. */
    private int refuseOne(String user, int host) throws Exception {
        for (int tries = 0; tries < 10; tries++) {
            int waitMs = turns.charge(user, client(host), nextId++, nowMs);
            if (waitMs > 0) {
                return waitMs;
            }
        }
        throw new AssertionError(user + " passes its quota at host " + host);
    }

    private static long withoutTurn() throws Exception {
        return GuardRig.total("WaitersWithoutTurn");
    }

    @ParameterizedTest
    @CsvSource({"12, 1", "12, 12", "12, 3", "25, 1", "25, 2", "25, 25"})
    void producers_that_start_together_need_at_most_three_retries(int producers, int addresses) throws Exception {
        start();
        Random random = new Random(37);
        for (int round = 0; round < 50; round++) {
            PriorityQueue<Try> tries = new PriorityQueue<>(Comparator.comparingLong(Try::atMs));
            long startMs = nowMs;
            for (int producer = 0; producer < producers; producer++) {
                tries.add(new Try(startMs + random.nextInt(100), round * producers + producer, 0));
            }
            for (Try next = tries.poll(); next != null; next = tries.poll()) {
                nowMs = next.atMs;
                int waitMs = turns.charge("alice", client(1 + next.producer % addresses), next.producer, nowMs);
                if (waitMs > 0) {
                    assertTrue(next.refusals < 3, "round " + round + ": " + next);
                    // Clients back off for 100 ms at least, and come a little late.
                    long backMs = nowMs + Math.max(waitMs, 100) + random.nextInt(100);
                    tries.add(new Try(backMs, next.producer, next.refusals + 1));
                }
            }
            assertTrue(nowMs - startMs < 1_500L * producers, "tokens were wasted: " + (nowMs - startMs) + " ms");
        }
    }

    @Test
    void the_waiters_of_a_flood_do_not_push_a_neighbour_to_the_back() throws Exception {
        start();
        for (int id = 0; id < 1_000; id++) {
            turns.charge("alice", client(1), id, nowMs);
        }
        int waitMs = 0;
        for (int id = 10_000; waitMs == 0; id++) {
            waitMs = turns.charge("alice", client(2), id, nowMs);
        }
        assertTrue(waitMs < 5_000, waitMs + " ms");
        assertEquals(0, turns.charge("bob", client(1), 1, nowMs));
    }

    @Test
    void waiters_whose_turn_is_too_far_away_come_back_spread_over_the_second_half_of_the_longest_wait()
            throws Exception {
        start();
        for (int waiter = 0; waiter < 30; waiter++) {
            refuseOne("alice", 1);
        }
        int[] backInSecond = new int[MAX_THROTTLE_MS / 1_000];
        for (int waiter = 0; waiter < 150; waiter++) {
            int waitMs = refuseOne("alice", 1);
            assertTrue(waitMs > MAX_THROTTLE_MS / 2 && waitMs <= MAX_THROTTLE_MS, waitMs + " ms");
            backInSecond[(waitMs - 1) / 1_000]++;
        }
        assertTrue(Arrays.stream(backInSecond).allMatch(waiters -> waiters <= 20), Arrays.toString(backInSecond));
    }

    @Test
    void no_waiter_comes_back_before_a_token_that_is_20_seconds_away() throws Exception {
        start(180);
        for (int waiter = 0; waiter < 100; waiter++) {
            int waitMs = refuseOne("alice", 1);
            assertTrue(waitMs >= 20_000, waitMs + " ms");
        }
    }

    @Test
    void an_address_beyond_the_limit_is_refused_without_a_turn_and_the_others_keep_theirs() throws Exception {
        start();
        for (int host = 1; host <= Turns.ADDRESSES; host++) {
            refuseOne("alice", host);
        }
        refuseOne("alice", 1);
        assertEquals(0, withoutTurn());
        refuseOne("alice", Turns.ADDRESSES + 1);
        assertEquals(1, withoutTurn());
    }

    @Test
    void a_user_beyond_the_limit_is_refused_without_a_turn_until_the_others_have_had_theirs() throws Exception {
        start();
        for (int user = 0; user < Turns.USERS; user++) {
            refuseOne("user-" + user, 1);
        }
        refuseOne("user-0", 1);
        assertEquals(0, withoutTurn());

        turns.sweep(nowMs);
        refuseOne("alice", 1);
        assertEquals(1, withoutTurn(), "the others still wait");

        nowMs += MAX_THROTTLE_MS;
        turns.sweep(nowMs);
        refuseOne("alice", 1);
        assertEquals(1, withoutTurn(), "now there is room");
    }
}
