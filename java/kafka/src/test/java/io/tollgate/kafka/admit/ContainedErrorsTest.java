package io.tollgate.kafka.admit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.config.Account;
import io.tollgate.kafka.config.LiveQuotas;
import io.tollgate.kafka.config.Setting;
import io.tollgate.kafka.config.Settings;
import io.tollgate.kafka.report.Context;
import io.tollgate.kafka.report.QuotaCommand;
import io.tollgate.kafka.report.ThrottleLog;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** An internal error outside of a request's thread stops nothing, and the operator hears of it. */
class ContainedErrorsTest extends QuotaRig {
    private DelayedRequests delayed;
    private boolean hasFailed;

    @BeforeEach
    void start() throws Exception {
        startQuota(36_000);
    }

    private void assertOneErrorIsReported() {
        assertEquals(1, context.faults().count());
        assertTrue(lines.soFar().stream().anyMatch(line -> line.startsWith("Tollgate internal error")));
    }

    @Test
    void the_thread_of_delayed_requests_goes_on_after_an_error() throws Exception {
        LongSupplier failsOnce = () -> {
            if (hasFailed) {
                return nowMs;
            }
            hasFailed = true;
            // So the thread ends after it has released the request.
            delayed.close();
            throw new IllegalStateException("on purpose");
        };
        Settings withDelay = Settings.read(Map.of(Setting.MAX_DELAY.key, "1000"));
        Context failing = new Context(withDelay, context.mode(), context.faults(), context.beans(), failsOnce);
        FakePartitions broker = new FakePartitions();
        HeldConnections held = new HeldConnections(context, HeldConnectionsTest.limits(1_000, 1_000));
        delayed = new DelayedRequests(failing, broker, quota, users, held, (request, throttleMs) -> {});
        assertTrue(delayed.add("request", "alice", client(1), 1, nowMs));

        delayed.run();
        assertEquals(List.of("request"), List.copyOf(broker.resubmitted));
        assertOneErrorIsReported();
    }

    @Test
    void an_error_in_the_report_of_a_raised_quota_does_not_reach_kafka() throws Exception {
        ThrottleLog throttles = new ThrottleLog(context, new LiveQuotas(), clients, new QuotaCommand(Map::of));
        throttles.add(Account.ofUser("alice"), client(1), nowMs);
        new RaiseLog(context, quota, throttles)
                .raised(
                        user -> {
                            throw new IllegalStateException("on purpose");
                        },
                        100);
        assertOneErrorIsReported();
    }
}
