package io.tollgate.kafka.hooks;

import io.tollgate.kafka.broker.Generation;
import io.tollgate.kafka.config.Misfit;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/**
 * The table of what the agent does in Kafka, and the one place that finds which hooks fit this
 * Kafka. A row has the feature that it builds on, its hooks, and the {@link Misfit} that is
 * reported if one of them does not fit. That report also speaks for the features that build on this
 * one.
 *
 * <p>{@link HookTransformer} records the outcome of each hook. A new broker calls {@link #check}.
 */
enum Feature {
    REQUESTS(Group.REQUESTS, null, List.of(new ProduceHook()), Misfit.REQUESTS),

    TRANSACTIONS(Group.REQUESTS, REQUESTS, List.of(new TransactionHook()), Misfit.TRANSACTIONS),

    TRANSACTIONAL_IDS(Group.REQUESTS, TRANSACTIONS, List.of(new TransactionalIdHook()), Misfit.TRANSACTIONAL_IDS),

    AUTHORIZATION(Group.REQUESTS, REQUESTS, List.of(new AdapterHook(Generation::acls)), Misfit.AUTHORIZATION),

    DELAYS(Group.REQUESTS, REQUESTS, List.of(new AdapterHook(Generation::requests)), Misfit.DELAYS),

    QUOTA_NAME(Group.QUOTAS, null, List.of(new QuotaNameHook()), Misfit.QUOTA_NAME),

    QUOTA_VALUES(Group.QUOTAS, null, List.of(new QuotaValueHook()), Misfit.QUOTA_VALUES),

    KRAFT_QUOTAS(Group.QUOTAS, null, List.of(new KraftQuotaHook()), Misfit.KRAFT_QUOTAS),

    ZOOKEEPER_QUOTAS(Group.QUOTAS, null, List.of(new ZooKeeperQuotaHook()), Misfit.ZOOKEEPER_QUOTAS),

    OLD_PRODUCERS(Group.LOGS, null, List.of(new NewEntryHook(), new LogManagerHook()), Misfit.OLD_PRODUCERS),

    HEAP_BUDGET(
            Group.LOGS,
            OLD_PRODUCERS,
            List.of(new ProducerStateHook(), new LogHook(), new ReplayHook()),
            Misfit.HEAP_BUDGET),

    EXPIRED_PRODUCERS(Group.LOGS, HEAP_BUDGET, List.of(new ExpiryHook()), Misfit.EXPIRED_PRODUCERS),

    BACKGROUND_SYNC(Group.LOGS, HEAP_BUDGET, List.of(new FlushHook()), Misfit.BACKGROUND_SYNC),
    DESCRIBE_PRODUCERS(Group.LOGS, HEAP_BUDGET, List.of(new DescribeHook()), Misfit.DESCRIBE_PRODUCERS),
    CLEANER_BUFFER(Group.LOGS, HEAP_BUDGET, List.of(new CleanerHook()), Misfit.CLEANER_BUFFER);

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
    private final Misfit misfit;
    /** Has no hook whose class the JVM has not loaded yet. */
    private final Map<Class<?>, Outcome> outcomes = new ConcurrentHashMap<>();

    Feature(Group group, Feature base, List<Hook> hooks, Misfit misfit) {
        this.group = group;
        this.base = base;
        this.hooks = hooks;
        this.misfit = misfit;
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
                feature.misfit.report(lack);
            }
        }
        return fitting;
    }

    /** The same question for one feature, without a report. */
    boolean fits(ClassLoader kafka, Map<String, ?> properties) {
        return (base == null || base.fits(kafka, properties)) && lack(kafka, properties) == null;
    }

    /**
     * @return what this Kafka lacks for the feature's own hooks, or null. Loads and tries their
     *     classes
     */
    String lack(ClassLoader kafka, Map<String, ?> properties) {
        List<Hook> needed = hooks.stream()
                .filter(hook -> hook.isNeeded(hasZooKeeper(properties)))
                .toList();
        String missing = first(needed, hook -> lack(hook, kafka));
        return missing != null ? missing : first(needed, Hook::difference);
    }

    private static String first(List<Hook> hooks, Function<Hook, String> objection) {
        return hooks.stream()
                .map(objection)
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
            misfit.report(why);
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
