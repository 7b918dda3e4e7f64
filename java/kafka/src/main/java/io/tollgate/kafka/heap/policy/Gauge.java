package io.tollgate.kafka.heap.policy;

/**
 * How near the broker is to forgetting or refusing. {@link Plan#gauge} computes it.
 *
 * @param percent from 0 to 100. It is rounded down, so 100 means that a step is due
 * @param kind the one that contributes most
 */
public record Gauge(long percent, Kind kind) {
    static Gauge of(Kind kind, long bytes, long limit) {
        return new Gauge(limit <= 0 ? 0 : Math.max(0, Math.min(100, 100 * bytes / limit)), kind);
    }

    Gauge orHigher(Gauge other) {
        return other.percent > percent ? other : this;
    }
}
