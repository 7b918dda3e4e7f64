package io.tollgate;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The two kinds of clock, and a clock that has no time yet. */
class ClockKindTest {
    private static final long MINUTE = 60_000;
    private static final long HOUR = 60 * MINUTE;
    private static final long TODAY_MS = 1_800_000_000_000L;

    private long nowMs = 48 * HOUR;
    private final InstantSource clock = () -> Instant.ofEpochMilli(nowMs);
    private final LayeredBloomFilter.Builder filters =
            LayeredBloomFilter.builder(100, Duration.ofHours(1), 0.000001).clock(clock);
    private final KeyLimiter.Builder limiters = KeyLimiter.builder().keyLimit(1).clock(clock);

    /** Sets the clock back by a day, and then lets it run for three hours, with a call a minute. */
    private void setBackAndRun(Runnable call) {
        for (nowMs = 24 * HOUR; nowMs < 27 * HOUR; nowMs += MINUTE) {
            call.run();
        }
    }

    @ParameterizedTest
    @EnumSource
    void keys_expire_after_a_step_back_only_with_a_real_clock(ClockKind kind) throws IOException {
        try (var engine =
                        Tollgate.create(TollgateConfig.builder().clockKind(kind).build());
                var filter = filters.clockKind(kind).build();
                var limiter = limiters.clockKind(kind).build()) {
            Principal alice = engine.intern("alice", nowMs);
            engine.track(alice, 1, nowMs);
            assertTrue(filter.insert(1) && limiter.check(1, 1).isAllowed());
            try (var restoredFilter = filters.restore(filter.snapshot());
                    var restoredLimiter = limiters.restore(limiter.snapshot())) {
                setBackAndRun(() -> {
                    engine.sweep(nowMs);
                    filter.insert(2);
                    restoredFilter.insert(2);
                    limiter.tenants();
                    restoredLimiter.memoryBytes();
                });
                boolean staysActive = kind == ClockKind.EVENT_TIME;
                assertEquals(staysActive, engine.contains(alice, 1, nowMs));
                assertEquals(staysActive, filter.contains(1));
                assertEquals(staysActive, restoredFilter.contains(1));
                assertEquals(staysActive, limiter.isActive(1, 1));
                assertEquals(staysActive, restoredLimiter.isActive(1, 1));
            }
        }
    }

    @ParameterizedTest
    @EnumSource
    void rates_go_on_after_a_step_back_only_with_a_real_clock(ClockKind kind) {
        try (var gcra = Gcra.full(1, 1, nowMs, kind);
                var bucket = TokenBucket.full(1, 1, nowMs, kind);
                var rate = WindowedRate.create(WindowedRate.Policy.SLIDING, 2, 1000, kind)) {
            assertEquals(0, gcra.charge(nowMs) + bucket.charge(1, nowMs));
            rate.record(100, nowMs);
            boolean[] hasRefilled = {false};
            setBackAndRun(() -> {
                hasRefilled[0] |= gcra.charge(nowMs) == 0;
                bucket.charge(0, nowMs);
                rate.record(0, nowMs);
            });
            boolean goesOn = kind == ClockKind.REAL;
            assertEquals(goesOn, hasRefilled[0]);
            assertEquals(goesOn, bucket.tokens(nowMs) > 0);
            assertEquals(goesOn, rate.perSecond(nowMs) == 0);
        }
    }

    @Test
    void keys_from_before_the_first_watermark_stay_for_a_window_after_it() {
        nowMs = Long.MIN_VALUE;
        try (var filter = filters.build();
                var limiter = limiters.build()) {
            assertTrue(filter.insert(1) && filter.insertMany(new long[] {2, 3})[0]);
            assertTrue(limiter.check(1, 1).isAllowed());
            nowMs = TODAY_MS;
            assertTrue(filter.insert(4) && !limiter.check(1, 2).isAllowed());
            nowMs = TODAY_MS + HOUR;
            assertTrue(filter.contains(1) && filter.contains(2) && limiter.isActive(1, 1));
            nowMs = TODAY_MS + 2 * HOUR;
            assertFalse(filter.contains(1) || filter.contains(2) || limiter.isActive(1, 1));
        }
    }

    /** The first call of a principal runs twice in the library, first without its name. */
    @Test
    void a_leap_counts_once_also_in_the_first_call_of_a_principal() {
        try (var engine = Tollgate.create(TollgateConfig.builder().build())) {
            engine.track(engine.intern("known", 1_000), 1, 1_000);
            engine.track(engine.intern("new", 1_000), 2, TODAY_MS);
            assertEquals(1, engine.totals(TODAY_MS).timeJumps());
        }
    }
}
