package io.tollgate.kafka.config;

import io.tollgate.kafka.log.AgentLog;
import java.util.List;
import java.util.function.BiConsumer;

/**
 * The table of all that may not fit a Kafka, and of what follows: the {@link Part parts} that JMX
 * then shows as off, and one line for the log. Whoever finds a misfit reports it to {@code Parts}.
 */
public enum Misfit {
    // The table of features finds these, before a broker serves clients:
    REQUESTS(
            List.of(),
            (why, cause) -> AgentLog.disabled(
                    "unsupported Kafka version. Use a Tollgate release that supports it (" + why + ")")),
    TRANSACTIONS(
            List.of(Part.TRANSACTIONS, Part.TRANSACTIONAL_IDS),
            "Tollgate does not check transactions: unsupported Kafka version",
            "Produce requests are checked, but users can exceed their quota by aborting transactions"),
    TRANSACTIONAL_IDS(
            List.of(Part.TRANSACTIONAL_IDS),
            "Tollgate does not check new transactional IDs: unsupported Kafka version",
            "They are charged only when their producers write"),
    AUTHORIZATION(
            List.of(Part.AUTHORIZATION),
            "Tollgate does not ask the authorizer: unsupported Kafka version",
            "Requests that Kafka denies count against the quota, and may get the agent's answer"),
    DELAYS(
            List.of(Part.DELAYS),
            "Tollgate does not let requests wait: unsupported Kafka version",
            Setting.MAX_DELAY.key + " has no effect"),
    QUOTA_NAME(
            List.of(Part.QUOTA_NAME),
            "Tollgate cannot make the quota " + LiveQuotas.KEY + " known to Kafka: unsupported Kafka version",
            "It cannot be set, and " + Setting.RATE.key + " applies to all users"),
    QUOTA_VALUES(
            List.of(Part.QUOTA_VALUES),
            "Tollgate cannot check values of the quota " + LiveQuotas.KEY + ": unsupported Kafka version",
            "Kafka accepts values that have no effect, such as NaN or one for the default client ID"),
    KRAFT_QUOTAS(
            List.of(Part.USER_QUOTAS),
            "Tollgate ignores the quota " + LiveQuotas.KEY + ": unsupported Kafka version",
            Setting.RATE.key + " applies to all users"),
    ZOOKEEPER_QUOTAS(
            List.of(Part.USER_QUOTAS),
            "Tollgate ignores the quota " + LiveQuotas.KEY + ": unsupported Kafka version with ZooKeeper",
            Setting.RATE.key + " applies to all users"),
    OLD_PRODUCERS(
            List.of(Part.OLD_PRODUCERS, Part.HEAP_BUDGET),
            "Tollgate does not bound the heap on this broker: unsupported Kafka version",
            "Only a quota limits producer state. After a restart or a leader move, it charges a running"
                    + " producer again unless a partition of its request has its ID. Use a Tollgate release that"
                    + " supports this version"),
    HEAP_BUDGET(
            List.of(Part.HEAP_BUDGET),
            "Tollgate does not bound the heap on this broker: unsupported Kafka version",
            "Only a quota limits producer state. Use a Tollgate release that supports this version"),
    EXPIRED_PRODUCERS(
            List.of(Part.EXPIRED_PRODUCERS),
            "Tollgate does not recognise producers that Kafka drops at a start: unsupported Kafka version",
            "Producers whose records have old times are charged again"),
    ENDED_TRANSACTIONS(
            List.of(Part.ENDED_TRANSACTIONS),
            "Tollgate does not bound ended transactions: unsupported Kafka version",
            "After a crash, the recovery of a segment with millions of transactions can fill the heap"),
    BACKGROUND_SYNC(
            List.of(Part.BACKGROUND_SYNC),
            "Tollgate does not sync its files in the background: unsupported Kafka version",
            "While entries are packed, a write that rolls a segment waits for the disk"),
    DESCRIBE_PRODUCERS(
            List.of(Part.DESCRIBE_PRODUCERS),
            "Tollgate does not shorten the answer to DescribeProducers: unsupported Kafka version",
            "It lists all packed entries, so describing a flooded partition can fill the heap"),
    UNSENT_RESPONSES(
            List.of(Part.UNSENT_RESPONSES),
            "Tollgate does not count responses until they are sent: unsupported Kafka version",
            "Many long responses to ListTransactions or DescribeProducers at once can fill the heap"),
    FAILED_LOADS(
            List.of(Part.FAILED_LOADS),
            "Tollgate cannot fail a single log directory at startup: unsupported Kafka version",
            "If a disk can neither take nor give back packed entries, the whole startup fails"),
    CLEANER_BUFFER(
            List.of(Part.CLEANER_BUFFER),
            "Tollgate does not keep room for the log cleaner's buffer: unsupported Kafka version",
            "With less than 512 MB of heap, a start after a flood can run out of memory"),
    PACKED_IDS(
            List.of(Part.PACKED_IDS),
            "Tollgate does not pack transactional IDs: unsupported Kafka version",
            "They are refused sooner. If an earlier run has packed them, this broker needs the heap that"
                    + " `tollgate advise` names for a start without the agent"),

    // These show only on the objects of a running broker:
    REPLACED_HOOKS(
            List.of(Part.REQUESTS),
            (why, cause) -> AgentLog.disabled(why + ". Undo that in the tool, or restart the broker")),
    DYNAMIC_SETTINGS(
            List.of(Part.DYNAMIC_SETTINGS),
            (why, cause) -> AgentLog.error(
                    "Tollgate cannot hear of changed settings. They need a restart of this broker."
                            + " Dynamic configs have no effect. Please report this error",
                    cause)),
    METADATA(
            List.of(Part.METADATA),
            "Tollgate cannot read the cluster's metadata: unsupported Kafka version",
            "RemovalIdleSeconds may be too high after too few replicas were in sync, and a transaction may be"
                    + " charged for partitions that do not exist"),
    TRANSACTIONAL_IDS_IN_BUDGET(
            List.of(Part.TRANSACTIONAL_IDS_IN_BUDGET),
            "Tollgate does not count transactional IDs for the heap's budget: unsupported Kafka version",
            "Only a quota limits them"),
    CLIENT_SENSORS(
            List.of(Part.CLIENT_SENSORS),
            "Tollgate does not bound the sensors of client quotas: unsupported Kafka version",
            "With a quota by client ID, a flood of producers can fill the heap with them");

    final List<Part> parts;
    final BiConsumer<String, Throwable> logLine;

    Misfit(List<Part> parts, String what, String meaning) {
        this(parts, (why, cause) -> AgentLog.error(what + " (" + why + "). " + meaning, null));
    }

    Misfit(List<Part> parts, BiConsumer<String, Throwable> logLine) {
        this.parts = parts;
        this.logLine = logLine;
    }
}
