package io.tollgate.kafka.config;

import io.tollgate.Limiter;
import io.tollgate.kafka.log.AgentLog;
import java.util.Arrays;
import java.util.Locale;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * The settings in the broker's properties file: name, default (null: unset), range and unit.
 * KIP-936 defines the first four names.
 */
public enum Setting {
    /** How long a producer ID stays known after its last use. */
    WINDOW("producer.id.quota.window.size.seconds", "3600", Range.whole(1, 2_592_000, "seconds")),
    /** The number of parts of the window. One part is forgotten at a time. */
    LAYERS("producer.id.quota.cache.layer.count", "4", Range.whole(3, 64, "layers")),
    /**
     * The share of new producer IDs that are taken for known ones, and so pass without a charge.
     */
    FALSE_POSITIVE_RATE(
            "producer.id.quota.cache.false.positive.rate",
            "0.001",
            Range.decimal(0.000001, 0.5, "share of new producer IDs")),
    /** The delay between two clean-ups. Unset: the window divided by its layers. */
    SWEEP(
            "producer.id.quota.cache.cleanup.scheduler.interval.ms",
            null,
            Range.whole(1, 2_592_000_000L, "milliseconds")),
    /**
     * New producer IDs per hour for each user, on each broker. Unset: there is no limit, and all
     * are counted.
     */
    RATE(
            "producer.id.quota.default.rate",
            null,
            Range.above(0, "new producer IDs per hour for each user, on each broker")),
    /**
     * 1: a window's worth of the rate may come at once. 0: producer IDs must come evenly spaced.
     */
    BURST("producer.id.quota.burst", "1.0", Range.decimal(0, 1, "share of a window's worth of the rate")),
    LIMITER("producer.id.quota.limiter", "token-bucket", Range.word(Limiter.values())),
    SOURCE("producer.id.quota.source", "address", Range.word(Source.values())),
    MODE("producer.id.quota.mode", "enforce", Range.word(Mode.values())),
    /** The share of the JVM's largest heap for producer state. 0: it has no limit. */
    HEAP_SHARE("producer.id.quota.heap.share", "0.25", Range.decimal(0, 0.9, "share of the broker's heap")),
    /** The longest time that a client is told to wait. */
    MAX_THROTTLE("producer.id.quota.max.throttle.ms", "30000", Range.whole(1, 86_400_000, "milliseconds")),
    /**
     * How long a request over the quota may wait for a token before it is refused. 0: not at all.
     */
    MAX_DELAY("producer.id.quota.max.delay.ms", "0", Range.whole(0, 10_000, "milliseconds")),
    /** How many requests may wait for a token. Further ones are refused. */
    MAX_DELAYED("producer.id.quota.max.delayed.requests", "1000", Range.whole(1, 100_000, "requests")),
    /** The same by their size. */
    MAX_DELAYED_BYTES("producer.id.quota.max.delayed.bytes", "67108864", Range.whole(1, 1L << 40, "bytes")),
    /** The number of users with a quota. Further ones have none. */
    MAX_USERS("producer.id.quota.max.users", "10000", Range.whole(1, 1_000_000, "users")),
    /**
     * The engine's memory. Beyond it the users with the most producer IDs lose their oldest ones
     * early.
     */
    MAX_MEMORY("producer.id.quota.max.memory.bytes", "67108864", Range.whole(1L << 20, 1L << 40, "bytes"));

    /** All names begin with it. */
    static final String PREFIX = "producer.id.quota.";

    public final String key;
    final String byDefault;
    private final Range range;

    Setting(String key, String byDefault, Range range) {
        this.key = key;
        this.byDefault = byDefault;
        this.range = range;
    }

    /** Whether kafka-configs can change it while the broker runs. */
    boolean isDynamic() {
        return this == MODE || this == RATE || this == HEAP_SHARE;
    }

    /** Whether only the heap's budget uses it. */
    boolean isOfHeap() {
        return this == HEAP_SHARE;
    }

    /** The valid values with their unit, such as {@code "3 to 64 (layers)"}. */
    String range() {
        return range.text;
    }

    /** A constant as it is written in the properties file, such as {@code "token-bucket"}. */
    public static String word(Enum<?> value) {
        return value.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** @return a Long, Double, Limiter, Source or Mode; null if the text is no valid value */
    Object parse(String text) {
        try {
            return range.parse.apply(text);
        } catch (IllegalArgumentException e) {
            return null;
        }
    }

    /** @param parse gives null or throws IllegalArgumentException for an invalid value */
    private record Range(String text, Function<String, Object> parse) {
        static Range whole(long least, long most, String unit) {
            return new Range(least + " to " + most + " (" + unit + ")", text -> {
                long value = Long.parseLong(text);
                return value >= least && value <= most ? value : null;
            });
        }

        // NaN fails each of these comparisons, and so is out of every range.
        static Range decimal(double least, double most, String unit) {
            return new Range(AgentLog.plain(least) + " to " + AgentLog.plain(most) + " (" + unit + ")", text -> {
                double value = Double.parseDouble(text);
                return value >= least && value <= most ? value : null;
            });
        }

        static Range above(double bound, String unit) {
            return new Range("above " + AgentLog.plain(bound) + " (" + unit + ")", text -> {
                double value = Double.parseDouble(text);
                return value > bound && value < Double.POSITIVE_INFINITY ? value : null;
            });
        }

        static Range word(Enum<?>... values) {
            String words = Arrays.stream(values).map(Setting::word).collect(Collectors.joining(", "));
            return new Range(
                    words.replaceFirst(", ([^,]*)$", " or $1"),
                    text -> Arrays.stream(values)
                            .filter(value -> Setting.word(value).equalsIgnoreCase(text))
                            .findAny()
                            .orElse(null));
        }
    }
}
