import io.tollgate.Decision;
import io.tollgate.Principal;
import io.tollgate.Tollgate;
import io.tollgate.TollgateConfig;
import java.util.Map;
import java.util.OptionalDouble;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.MetricName;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.utils.Time;

/** KIP-936 in a broker: limits each user's new producer IDs per hour. Thread-safe. */
public final class ProducerIdQuotaManager implements AutoCloseable {
    /** A user may bring an hour's worth of IDs at once. */
    private static final double BURST = 1.0;

    private final Tollgate engine =
            Tollgate.create(TollgateConfig.builder().monotonicClock(true).build());
    private final Map<String, Principal> users = new ConcurrentHashMap<>();
    private final Metrics metrics;
    private final Time time;
    private final long startNs;

    public ProducerIdQuotaManager(Metrics metrics, Time time) {
        this.metrics = metrics;
        this.time = time;
        this.startNs = time.nanoseconds();
    }

    /** Returns 0 if the request may pass, and otherwise its throttle time in milliseconds. */
    public int record(String user, long producerId) {
        Principal principal = users.computeIfAbsent(user, this::addUser);
        return Decision.retryAfterMs(engine.track(principal, producerId, nowMs()));
    }

    /** Sets a user's own quota. Without one, the default applies. */
    public void updateQuota(String user, OptionalDouble perHour) {
        perHour.ifPresentOrElse(
                rate -> engine.setQuota(user, rate, BURST, nowMs()), () -> engine.clearQuota(user, nowMs()));
    }

    /** Sets the default quota. Without one, only users with their own quota are limited. */
    public void updateDefaultQuota(OptionalDouble perHour) {
        perHour.ifPresentOrElse(
                rate -> engine.setDefaultQuota(rate, BURST, nowMs()), () -> engine.clearDefaultQuota(nowMs()));
    }

    /** Removes idle users and their gauges. The broker's scheduler calls it every few minutes. */
    public void sweep() {
        engine.sweep(nowMs());
        users.keySet().forEach(user -> users.computeIfPresent(user, this::removeIfDropped));
    }

    @Override
    public void close() {
        users.keySet().forEach(user -> metrics.removeMetric(rateName(user)));
        engine.close();
    }

    private Principal addUser(String user) {
        Principal principal = engine.intern(user, nowMs());
        // Reading statistics does not keep the user from going idle.
        metrics.addMetric(
                rateName(user),
                (config, wallMs) -> engine.stats(principal, nowMs()).ratePerHour());
        return principal;
    }

    private Principal removeIfDropped(String user, Principal principal) {
        if (engine.stats(principal, nowMs()).bytes() > 0) {
            return principal;
        }
        metrics.removeMetric(rateName(user));
        return null;
    }

    private MetricName rateName(String user) {
        return metrics.metricName("rate", "ProducerIds", "New producer IDs per hour", "user", user);
    }

    /** Counts from the start, because Kafka's monotonic clock may be negative. */
    private long nowMs() {
        return (time.nanoseconds() - startNs) / 1_000_000;
    }
}
