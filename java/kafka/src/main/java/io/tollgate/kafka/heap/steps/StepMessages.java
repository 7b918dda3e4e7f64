package io.tollgate.kafka.heap.steps;

import io.tollgate.kafka.heap.policy.Kind;
import io.tollgate.kafka.heap.policy.Ledger.Share;
import io.tollgate.kafka.heap.state.TrackedLog;
import io.tollgate.kafka.report.Portion;
import io.tollgate.kafka.report.TopClients;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/** The parts of the lines in {@link StepReporter}. */
public final class StepMessages {
    private static final int LISTED = 3;

    private StepMessages() {}

    public static String time(long ms) {
        long seconds = Math.round(ms / 1_000.0);
        if (seconds < 120) {
            return seconds + " s";
        }
        long minutes = Math.round(seconds / 60.0);
        return minutes < 120 ? minutes + " min" : Math.round(minutes / 60.0) + " h";
    }

    /** In the unit of the JVM's option -Xmx. */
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
            case TRANSACTIONAL_IDS -> "Let the client reuse its transactional IDs (Flink: POOLING)";
            case SENSORS -> "Let the client reuse one producer and one client.id";
        };
    }

    static Optional<String> heaviest(Map<String, Long> bytesByTopic) {
        return bytesByTopic.entrySet().stream()
                .filter(topic -> topic.getValue() > 0)
                .max(Map.Entry.comparingByValue())
                .map(Map.Entry::getKey);
    }

    static boolean standsOut(Share share, long all) {
        return share.user() != null && Portion.exact(share.bytes(), all).explainsEnough();
    }

    /** The topics that hold most, and transactional IDs if they matter. */
    static String holders(Collection<TrackedLog> logs, long transactionalIdBytes) {
        Map<String, Long> held = logs.stream()
                .collect(Collectors.toMap(
                        log -> "topic " + log.state().topic(), log -> log.size().all(), Long::sum));
        held.put("transactional IDs", transactionalIdBytes);
        long all = held.values().stream().mapToLong(Long::longValue).sum();
        return held.entrySet().stream()
                .sorted(Map.Entry.<String, Long>comparingByValue().reversed())
                .limit(LISTED)
                .takeWhile(holder -> holder.getValue() * 1_000 >= all)
                .map(holder -> holder.getKey() + " (" + percent(holder.getValue(), all) + ")")
                .collect(Collectors.collectingAndThen(
                        Collectors.joining(", "),
                        most -> most.isEmpty() ? "It is spread over many topics." : "Most is held by " + most + "."));
    }

    /**
     * The users that added most. A user is named only if this broker's clients caused a good part
     * of the growth. Otherwise a follower would blame whoever started a producer lately. If no
     * user has a large share, it names the applications of all users, because each pod may have
     * one.
     *
     * @param shares the heaviest first
     * @param leastBytes what all users together must have added
     * @param clients describes the clients of a user, or of {@link TopClients#ALL_USERS}
     */
    public static String culprits(List<Share> shares, long leastBytes, UnaryOperator<String> clients) {
        long all = shares.stream().mapToLong(Share::bytes).sum();
        if (all == 0 || all < leastBytes) {
            return "This broker's clients added little of it lately: it is older, or came from a start or from"
                    + " other leaders, whose logs name the clients.";
        }
        List<Share> large = shares.stream()
                .filter(share -> share.user() != null)
                .limit(LISTED)
                .filter(share -> Portion.exact(share.bytes(), all).isLarge())
                .toList();
        boolean hasFurtherUsers = shares.stream().anyMatch(share -> share.user() == null);
        String ofUsers = "Of " + (hasFurtherUsers ? "at least " : "") + shares.size() + " users, ";
        long explained = large.stream().mapToLong(Share::bytes).sum();
        if (!Portion.exact(explained, all).explainsEnough()) {
            String together = clients.apply(TopClients.ALL_USERS);
            return ofUsers
                    + (hasFurtherUsers ? "none is known to stand out." : "none stands out.")
                    + (together.isEmpty() ? "" : " Together they brought " + together + ".");
        }
        String most = large.stream()
                .map(share -> {
                    String its = clients.apply(share.user());
                    return "user " + share.user() + " (" + percent(share.bytes(), all)
                            + (its.isEmpty() ? "" : "; " + its) + ")";
                })
                .collect(Collectors.joining(", "));
        return (shares.size() > LISTED ? ofUsers + "most" : "Most") + " was added lately by " + most + ".";
    }
}
