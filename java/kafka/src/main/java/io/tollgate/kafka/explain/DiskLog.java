package io.tollgate.kafka.explain;

import io.tollgate.kafka.broker.ProducerState;
import io.tollgate.kafka.jvm.Jvm;
import io.tollgate.kafka.keep.state.DiskTrouble;
import io.tollgate.kafka.keep.state.LostFile;
import io.tollgate.kafka.log.AgentLog;
import io.tollgate.kafka.log.Lasting;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Writes the log lines about the agent's files. A trouble that lasts gets one line for each {@link
 * DiskTrouble}. A lost file and a failed store always get one.
 */
public final class DiskLog {
    private static final String CHECK_THE_DISK =
            ". Check that disk and its free space. Further such errors are not logged";

    private final Jvm jvm;
    private final Map<DiskTrouble, Lasting> troubles = new ConcurrentHashMap<>();
    private final Map<Path, Lasting> blockedDirectories = new ConcurrentHashMap<>();

    DiskLog(Jvm jvm) {
        this.jvm = jvm;
    }

    public void failed(DiskTrouble trouble, Path where, Exception cause) {
        if (isNews(trouble, where)) {
            AgentLog.warn(line(trouble, where, cause));
        }
    }

    private boolean isNews(DiskTrouble trouble, Path where) {
        return switch (trouble) {
            // Each log directory is listed only once.
            case UNLISTED -> true;
            case UNMOVED ->
                blockedDirectories
                        .computeIfAbsent(where, first -> new Lasting())
                        .isNews(jvm.nowMs());
            default -> troubles.computeIfAbsent(trouble, first -> new Lasting()).isNews(jvm.nowMs());
        };
    }

    private static String line(DiskTrouble trouble, Path where, Exception cause) {
        String why = " (" + cause + "). ";
        String noFile = "Tollgate cannot write its file of packed producers beside " + where;
        return switch (trouble) {
            case UNLISTED ->
                "Tollgate cannot list " + where + why + "If a crash has left files of its store there,"
                        + " they take space until the next start. Check that disk";
            case UNMOVED ->
                "Tollgate cannot move producers to " + where + why + "They stay in the heap, and mode"
                        + " enforce refuses the heaviest clients that write there. If the heap cannot hold them either,"
                        + " that log directory fails. Check that disk, and free space on it";
            case UNFLAGGED ->
                "Tollgate cannot write " + where + why + "It tries again. Until then, a start needs"
                        + " the mode enforce or pack in server.properties to stay within the heap" + CHECK_THE_DISK;
            case UNNOTED ->
                "Tollgate cannot update " + where + why + "It tries again. Check that disk, and run the"
                        + " jar's command check before you upgrade Kafka";
            case UNRENAMED ->
                "Tollgate cannot rename its files of packed producers in " + where + why
                        + "Kafka may now delete some that older snapshots need" + CHECK_THE_DISK;
            case UNSYNCED ->
                "Tollgate cannot sync its file of packed producers in " + where + why
                        + "The older files stay, and the next snapshot tries again" + CHECK_THE_DISK;
            case UNCLEANED ->
                "Tollgate cannot shrink or delete its files of packed producers in " + where + why
                        + "Nothing is lost, and it tries again" + CHECK_THE_DISK;
            case NO_FALLBACK ->
                "Tollgate cannot keep a second file of packed producers in " + where
                        + ", because the next rolls need that space. If the newest file is lost, or a backup misses it,"
                        + " producers may be forgotten" + CHECK_THE_DISK;
            case UNADJUSTED ->
                "Tollgate cannot put more producers into the latest snapshot in " + where
                        + ", or fewer" + why + "A start without the agent may forget more than it must, or run out of"
                        + " memory" + CHECK_THE_DISK;
            case WHOLE_SNAPSHOT ->
                noFile + why + "Nothing is lost: that snapshot has all entries, so it may be too"
                        + " large for a start without the agent. The next snapshot tries again" + CHECK_THE_DISK;
            case PARTIAL_SNAPSHOT ->
                noFile + why + "That snapshot has only the open transactions and the newest"
                        + " producers. Until the next roll or clean stop, a start rebuilds the others from the older"
                        + " segments, so keep those" + CHECK_THE_DISK;
            case EMPTY_SNAPSHOT ->
                noFile + ", nor all of them into it" + why + "That snapshot stays empty, so Kafka"
                        + " rebuilds the producers from the log when it needs them, which takes longer"
                        + CHECK_THE_DISK;
        };
    }

    public void storeFailed(ProducerState log, IOException cause) {
        AgentLog.error(
                "Tollgate fails the log directory " + log.disk() + ": for " + log.topic() + "-" + log.partition()
                        + ", " + cause.getMessage()
                        + ". No record is deleted. Check that disk and its free space, and restart the broker",
                null);
    }

    public void rebuilt(LostFile lost, long fromOffset) {
        warn(lost, "Kafka rebuilds them from the log, beginning at offset " + fromOffset + ". Check that disk.");
    }

    public void forgot(LostFile lost, long entries) {
        if (entries == 0) {
            warn(lost, "Kafka has found them all in the log. Check that disk.");
        } else {
            warn(
                    lost,
                    "Kafka's own snapshot has the open transactions, but up to " + entries + " other entries are"
                            + " forgotten. If one of those producers sends a batch again, it may be stored twice.");
        }
    }

    private static void warn(LostFile lost, String outcome) {
        ProducerState log = lost.log().state();
        String what = lost.cause() == null
                ? "its file, because this Kafka version lacks what packing needs"
                : lost.cause().file() + ", because " + lost.cause().getMessage();
        AgentLog.warn("Tollgate has lost packed producers of " + log.topic() + "-" + log.partition()
                + ": it cannot use " + what + ". " + outcome + " The snapshot is that of offset "
                + lost.snapshot().offset());
    }

    public void dependsWithoutStartCheck() {
        AgentLog.warn("Tollgate cannot keep this broker from starting on a Kafka on which it cannot pack, because"
                + " the command line names no plain file of settings. The broker depends on the agent, so run the"
                + " jar's command check before you upgrade Kafka");
    }
}
