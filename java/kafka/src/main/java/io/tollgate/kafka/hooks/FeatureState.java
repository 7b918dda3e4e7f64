package io.tollgate.kafka.hooks;

import io.tollgate.kafka.broker.Generation;
import io.tollgate.kafka.config.Parts;
import io.tollgate.kafka.hooks.Feature.Group;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/**
 * Knows which features run on this Kafka: the outcome of each hook, and the parts that are off.
 * The transformer records the outcomes, and a new broker calls {@link #check}. Other packages get
 * only the {@link Parts}.
 */
final class FeatureState {
    /** @param lack why a hook was left out; null if it was applied */
    private record Outcome(String lack) {}

    private static final Outcome APPLIED = new Outcome(null);

    final Parts parts = new Parts();
    /** That of KafkaApis; null until that class is hooked. */
    volatile Generation generation;

    private final Map<Feature, List<Hook>> hooks = new EnumMap<>(Feature.class);
    /** Has no hook whose class the JVM has not loaded yet. */
    private final Map<Hook, Outcome> outcomes = new ConcurrentHashMap<>();

    /** @param table a feature for which it has no hook does not run */
    FeatureState(Function<Feature, List<Hook>> table) {
        for (Feature feature : Feature.values()) {
            hooks.put(feature, table.apply(feature));
        }
    }

    /**
     * Finds what works on a new broker, and reports what does not and has had no line yet.
     *
     * @param kafka loads the broker's classes
     * @param properties the broker's own
     * @return the features of the group that fit
     */
    Set<Feature> check(Group group, ClassLoader kafka, Map<String, ?> properties) {
        Set<Feature> fitting = EnumSet.noneOf(Feature.class);
        for (Feature feature : Feature.values()) {
            if (feature.group != group || feature.base != null && !fitting.contains(feature.base)) {
                continue;
            }
            String lack = lack(feature, kafka, properties);
            if (lack == null) {
                fitting.add(feature);
            } else if (!(group.reportsAtLoad && isLeftOut(feature))) {
                parts.report(feature.misfit, lack);
            }
        }
        return fitting;
    }

    /** The same question for one feature, without a report. */
    boolean fits(Feature feature, ClassLoader kafka, Map<String, ?> properties) {
        boolean hasBase = feature.base == null || fits(feature.base, kafka, properties);
        return hasBase && lack(feature, kafka, properties) == null;
    }

    /** Whether a new broker hears of quotas that are set while it runs. It checks their group. */
    boolean hearsOfQuotas(ClassLoader kafka, Map<String, ?> properties) {
        Set<Feature> fitting = check(Group.QUOTAS, kafka, properties);
        return fitting.contains(hasZooKeeper(properties) ? Feature.ZOOKEEPER_QUOTAS : Feature.KRAFT_QUOTAS);
    }

    /**
     * @return what this Kafka lacks for the feature's own hooks, or null. Loads and tries their
     *     classes
     */
    String lack(Feature feature, ClassLoader kafka, Map<String, ?> properties) {
        if (hooksOf(feature).isEmpty()) {
            return "the agent has not started";
        }
        List<Hook> needed = hooksOf(feature).stream()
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
        Outcome outcome = outcomes.get(hook);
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

    List<Hook> hooksOf(Feature feature) {
        return hooks.get(feature);
    }

    void recordApplied(Hook hook) {
        outcomes.put(hook, APPLIED);
    }

    void recordLeftOut(Feature feature, Hook hook, String why) {
        outcomes.put(hook, new Outcome(why));
        if (feature.group.reportsAtLoad) {
            parts.report(feature.misfit, why);
        }
    }

    /** Loads no class, so it is false until the classes of all its hooks have come. */
    boolean isApplied(Feature feature) {
        List<Hook> own = hooksOf(feature);
        return !own.isEmpty() && own.stream().allMatch(hook -> outcomes.get(hook) == APPLIED);
    }

    /** Whether one of the classes that have come so far did not fit. */
    boolean isLeftOut(Feature feature) {
        return hooksOf(feature).stream()
                .map(outcomes::get)
                .anyMatch(outcome -> outcome != null && outcome.lack != null);
    }
}
