package io.tollgate.kafka.hooks;

import io.tollgate.kafka.broker.Generation;
import io.tollgate.kafka.config.LiveQuotas;
import io.tollgate.kafka.config.Part;
import io.tollgate.kafka.config.Setting;
import io.tollgate.kafka.log.AgentLog;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/**
 * The table of what the agent does in Kafka, and the one place that knows what fits this Kafka. A
 * row has the feature that it builds on, its hooks, and the consequences if one of them does not
 * fit: the {@link Part parts} that JMX then shows as off, and one line for the log. That line also
 * speaks for the features that build on this one.
 *
 * <p>{@link HookTransformer} records the outcome of each hook. A new broker calls {@link #check}.
 */
enum Feature {
    REQUESTS(
            Group.REQUESTS,
            null,
            List.of(new ProduceHook()),
            List.of(),
            why -> AgentLog.disabled(
                    "unsupported Kafka version. Use a Tollgate release that supports it (" + why + ")")),

    TRANSACTIONS(
            Group.REQUESTS,
            REQUESTS,
            List.of(new TransactionHook()),
            List.of(Part.TRANSACTIONS, Part.TRANSACTIONAL_IDS),
            why -> logError(
                    "Tollgate does not check transactions: unsupported Kafka version",
                    why,
                    "Produce requests are checked, but users can exceed their quota by aborting transactions")),

    TRANSACTIONAL_IDS(
            Group.REQUESTS,
            TRANSACTIONS,
            List.of(new TransactionalIdHook()),
            List.of(Part.TRANSACTIONAL_IDS),
            why -> logError(
                    "Tollgate does not check new transactional IDs: unsupported Kafka version",
                    why,
                    "They are charged only when their producers write")),

    AUTHORIZATION(
            Group.REQUESTS,
            REQUESTS,
            List.of(new AdapterHook(Generation::acls)),
            List.of(Part.AUTHORIZATION),
            why -> logError(
                    "Tollgate does not ask the authorizer: unsupported Kafka version",
                    why,
                    "Requests that Kafka denies count against the quota, and may get the agent's answer")),

    DELAYS(
            Group.REQUESTS,
            REQUESTS,
            List.of(new AdapterHook(Generation::requests)),
            List.of(Part.DELAYS),
            why -> logError(
                    "Tollgate does not let requests wait: unsupported Kafka version",
                    why,
                    Setting.MAX_DELAY.key + " has no effect")),

    QUOTA_NAME(
            Group.QUOTAS,
            null,
            List.of(new QuotaNameHook()),
            List.of(Part.QUOTA_NAME),
            why -> logError(
                    "Tollgate cannot make the quota " + LiveQuotas.KEY + " known to Kafka: unsupported Kafka version",
                    why,
                    "It cannot be set, and " + Setting.RATE.key + " applies to all users")),

    QUOTA_VALUES(
            Group.QUOTAS,
            null,
            List.of(new QuotaValueHook()),
            List.of(Part.QUOTA_VALUES),
            why -> logError(
                    "Tollgate cannot check values of the quota " + LiveQuotas.KEY + ": unsupported Kafka version",
                    why,
                    "Kafka accepts values that have no effect, such as NaN")),

    KRAFT_QUOTAS(
            Group.QUOTAS,
            null,
            List.of(new KraftQuotaHook()),
            List.of(Part.USER_QUOTAS),
            why -> logError(
                    "Tollgate ignores the quota " + LiveQuotas.KEY + ": unsupported Kafka version",
                    why,
                    Setting.RATE.key + " applies to all users")),

    ZOOKEEPER_QUOTAS(
            Group.QUOTAS,
            null,
            List.of(new ZooKeeperQuotaHook()),
            List.of(Part.USER_QUOTAS),
            why -> logError(
                    "Tollgate ignores the quota " + LiveQuotas.KEY + ": unsupported Kafka version with ZooKeeper",
                    why,
                    Setting.RATE.key + " applies to all users")),

    OLD_PRODUCERS(
            Group.LOGS,
            null,
            List.of(new NewEntryHook(), new LogManagerHook()),
            List.of(Part.OLD_PRODUCERS, Part.HEAP_BUDGET),
            why -> logError(
                    "Tollgate does not bound the heap on this broker: unsupported Kafka version",
                    why,
                    "Only a quota limits producer state. After a restart or a leader move, it charges a running"
                            + " producer again unless a partition of its request has its ID. Use a Tollgate release"
                            + " that supports this version")),

    HEAP_BUDGET(
            Group.LOGS,
            OLD_PRODUCERS,
            List.of(new ProducerStateHook(), new LogHook(), new ReplayHook()),
            List.of(Part.HEAP_BUDGET),
            why -> logError(
                    "Tollgate does not bound the heap on this broker: unsupported Kafka version",
                    why,
                    "Only a quota limits producer state. Use a Tollgate release that supports this version")),

    EXPIRED_PRODUCERS(
            Group.LOGS,
            HEAP_BUDGET,
            List.of(new ExpiryHook()),
            List.of(Part.EXPIRED_PRODUCERS),
            why -> logError(
                    "Tollgate does not recognise producers that Kafka drops at a start: unsupported Kafka version",
                    why,
                    "Producers whose records have old times are charged again")),

    BACKGROUND_SYNC(
            Group.LOGS,
            HEAP_BUDGET,
            List.of(new FlushHook()),
            List.of(Part.BACKGROUND_SYNC),
            why -> logError(
                    "Tollgate does not sync its files in the background: unsupported Kafka version",
                    why,
                    "While entries are packed, a write that rolls a segment waits for the disk")),
    CLEANER_BUFFER(
            Group.LOGS,
            HEAP_BUDGET,
            List.of(new CleanerHook()),
            List.of(Part.CLEANER_BUFFER),
            why -> logError(
                    "Tollgate does not keep room for the log cleaner's buffer: unsupported Kafka version",
                    why,
                    "With less than 512 MB of heap, a start after a flood can run out of memory"));

    /** The features that are checked together. */
    enum Group {
        /** All their hooks are in KafkaApis, so they are settled before there is a broker. */
        REQUESTS(true),
        /** Controllers and kafka-configs need them, too. */
        QUOTAS(true),
        /** Tools load these classes and do not need the hooks, so only a broker gets a line. */
        LOGS(false);

        private final boolean reportsAtLoad;

        Group(boolean reportsAtLoad) {
            this.reportsAtLoad = reportsAtLoad;
        }
    }

    /** @param lack why a hook was left out; null if it was applied */
    private record Outcome(String lack) {}

    private final Group group;
    /** An earlier row, or null. */
    private final Feature base;

    private final List<Hook> hooks;
    private final List<Part> parts;
    private final Consumer<String> logLine;
    /** Has no hook whose class the JVM has not loaded yet. */
    private final Map<Class<?>, Outcome> outcomes = new ConcurrentHashMap<>();

    Feature(Group group, Feature base, List<Hook> hooks, List<Part> parts, Consumer<String> logLine) {
        this.group = group;
        this.base = base;
        this.hooks = hooks;
        this.parts = parts;
        this.logLine = logLine;
    }

    private static void logError(String what, String why, String meaning) {
        AgentLog.error(what + " (" + why + "). " + meaning, null);
    }

    /**
     * Finds what works on a new broker, and reports what does not and has had no line yet.
     *
     * @param kafka loads the broker's classes
     * @param properties the broker's own
     * @return the features of the group that fit
     */
    static Set<Feature> check(Group group, ClassLoader kafka, Map<String, ?> properties) {
        Set<Feature> fitting = EnumSet.noneOf(Feature.class);
        for (Feature feature : values()) {
            if (feature.group != group || feature.base != null && !fitting.contains(feature.base)) {
                continue;
            }
            String lack = feature.lack(kafka, properties);
            if (lack == null) {
                fitting.add(feature);
            } else if (!(group.reportsAtLoad && feature.isLeftOut())) {
                feature.report(lack);
            }
        }
        return fitting;
    }

    /** The same question for one feature, without a report. */
    boolean fits(ClassLoader kafka, Map<String, ?> properties) {
        return (base == null || base.fits(kafka, properties)) && lack(kafka, properties) == null;
    }

    /** @return what this Kafka lacks for the feature's own hooks, or null. Loads their classes */
    String lack(ClassLoader kafka, Map<String, ?> properties) {
        return hooks.stream()
                .filter(hook -> hook.isNeeded(hasZooKeeper(properties)))
                .map(hook -> lack(hook, kafka))
                .filter(Objects::nonNull)
                .findFirst()
                .orElse(null);
    }

    private String lack(Hook hook, ClassLoader kafka) {
        boolean isThere = false;
        for (String owner : hook.owners()) {
            isThere |= load(owner, kafka);
        }
        if (!isThere) {
            return hook.owners().get(0) + " is missing";
        }
        Outcome outcome = outcomes.get(hook.getClass());
        return outcome == null ? hook.owners().get(0) + " is missing or has changed" : outcome.lack;
    }

    /** Loading a class applies its hooks. The broker would load it soon anyway. */
    private static boolean load(String owner, ClassLoader kafka) {
        try {
            Class.forName(owner, false, kafka);
            return true;
        } catch (ClassNotFoundException | LinkageError e) {
            return false;
        }
    }

    static boolean hasZooKeeper(Map<String, ?> properties) {
        return Objects.toString(properties.get("process.roles"), "").isBlank();
    }

    private void report(String lack) {
        parts.forEach(Part::switchOff);
        logLine.accept(lack);
    }

    List<Hook> hooks() {
        return hooks;
    }

    /** Whether this is the other feature, or builds on it. */
    boolean needs(Feature other) {
        return this == other || base != null && base.needs(other);
    }

    void recordApplied(Hook hook) {
        outcomes.put(hook.getClass(), new Outcome(null));
    }

    void recordLeftOut(Hook hook, String why) {
        outcomes.put(hook.getClass(), new Outcome(why));
        if (group.reportsAtLoad) {
            report(why);
        }
    }

    /** Loads no class, so it is false for a hook whose class has not come yet. */
    boolean isApplied(Class<? extends Hook> hook) {
        Outcome outcome = outcomes.get(hook);
        return outcome != null && outcome.lack == null;
    }

    /** Whether one of the classes that have come so far did not fit. */
    boolean isLeftOut() {
        return outcomes.values().stream().anyMatch(outcome -> outcome.lack != null);
    }
}
