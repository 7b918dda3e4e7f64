package io.tollgate.kafka.explain.pressure;

import io.tollgate.kafka.admit.heap.Accounts.AddressBytes;
import io.tollgate.kafka.admit.heap.Accounts.UserBytes;
import io.tollgate.kafka.config.Capability;
import io.tollgate.kafka.config.Source;
import io.tollgate.kafka.keep.plan.Kind;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/** Formats the parts of the log messages about the heap. */
public final class StepMessages {
    private StepMessages() {}

    public static String time(long ms) {
        long seconds = Math.round(ms / 1_000.0);
        if (seconds < 120) {
            return seconds + " s";
        }
        long minutes = Math.round(seconds / 60.0);
        return minutes < 120 ? minutes + " min" : Math.round(minutes / 60.0) + " h";
    }

    /** Formats bytes as megabytes of 2<sup>20</sup> bytes, as in the JVM's option {@code -Xmx}. */
    public static String megabytes(long bytes) {
        double megabytes = bytes / (double) (1 << 20);
        return String.format(Locale.ROOT, megabytes < 10 ? "%.1f MB" : "%.0f MB", megabytes);
    }

    private static String percent(long part, long all) {
        double percent = 100.0 * part / all;
        return String.format(Locale.ROOT, percent < 1 ? "%.1f %%" : "%.0f %%", percent);
    }

    static String nameOf(Kind kind) {
        return switch (kind) {
            case UNPACKED, PACKED -> "entries";
            case TRANSACTIONS -> "open transactions";
            case TRANSACTIONAL_IDS -> "transactional IDs";
            case SENSORS -> "sensors";
        };
    }

    static String fixFor(Kind kind) {
        return switch (kind) {
            case UNPACKED, PACKED -> "Let the client reuse one producer";
            case TRANSACTIONS -> "Let the client commit or abort each transaction";
            case TRANSACTIONAL_IDS -> "Let the client reuse its transactional IDs (Flink: docs/clients.md)";
            case SENSORS -> "Let the client reuse one producer and one client.id";
        };
    }

    static String fixForDisk(String directory) {
        return "Free space in " + directory + ". Let the client reuse one producer";
    }

    /**
     * Returns the topic with the largest amount, if it has at least a quarter of the total. If a
     * leak spreads over many topics, the fullest one is often healthy, and must not be blamed.
     */
    static Optional<String> heaviest(Map<String, Long> amountByTopic) {
        long all = sum(amountByTopic);
        return amountByTopic.entrySet().stream()
                .max(Map.Entry.comparingByValue())
                .filter(topic -> all > 0 && isLarge(topic.getValue(), all))
                .map(Map.Entry::getKey);
    }

    private static long sum(Map<String, Long> amountByTopic) {
        return amountByTopic.values().stream().mapToLong(Long::longValue).sum();
    }

    static boolean standsOut(UserBytes user, long all) {
        return user.user() != null && isLarge(user.bytes(), all);
    }

    /** Whether a part is at least a quarter. With less, the main cause lies elsewhere. */
    private static boolean isLarge(long part, long all) {
        return 4 * part >= all;
    }

    /**
     * Returns the sentences that say what protection remains if the native library does not load.
     */
    public static String withoutEngine(Set<Capability> allowed, String details) {
        if (allowed.contains(Capability.PACK)) {
            return "Only packing goes on (" + details + "). Nobody is refused, so transactions can fill the heap";
        }
        return "Nothing is packed (" + details + "). Producer state can fill the heap";
    }

    /** Returns a phrase that says how close producer state is to its limit, and where. */
    public static String gauge(Gauge gauge) {
        return "at " + gauge.percent() + " % of its " + (gauge.isOfDisk() ? "disk" : "heap") + " limit";
    }

    /**
     * Returns a sentence that names the topic with most of this kind of state, or says that the
     * state is spread over many topics.
     */
    static String holder(Kind kind, Map<String, Long> amountByTopic) {
        long all = sum(amountByTopic);
        long topics =
                amountByTopic.values().stream().filter(amount -> amount > 0).count();
        String spread = topics == 0 ? "" : ": the " + nameOf(kind) + " are spread over " + topics + " topics";
        return heaviest(amountByTopic)
                .map(topic -> percent(amountByTopic.get(topic), all) + " of the " + nameOf(kind) + " are in topic "
                        + topic + ".")
                .orElse("No topic stands out" + spread + ".");
    }

    /**
     * Returns a phrase that names the user who has recently added the most state, and that user's
     * heaviest address if it stands out, too.
     *
     * @param users the bytes that each user has added, the largest first; at least one
     * @param heaviestAddress finds that address of a user
     */
    static String topSource(List<UserBytes> users, Function<String, Optional<AddressBytes>> heaviestAddress) {
        long all = users.stream().mapToLong(UserBytes::bytes).sum();
        UserBytes top = users.get(0);
        if (!standsOut(top, all)) {
            boolean hasFurtherUsers = users.stream().anyMatch(user -> user.user() == null);
            return (hasFurtherUsers ? "at least " : "") + users.size() + " users, of whom none stands out";
        }
        // The source is 0 if the settings tell no addresses apart.
        return "user " + top.user() + " (" + percent(top.bytes(), all) + ")"
                + heaviestAddress
                        .apply(top.user())
                        .filter(address -> address.source() != 0 && isLarge(address.bytes(), all))
                        .map(address -> ", at " + Source.describe(address.source()) + " ("
                                + percent(address.bytes(), all) + ")")
                        .orElse("");
    }
}
