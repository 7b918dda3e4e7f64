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
 * Records which features work on the running Kafka version: the outcome of each hook, and the parts
 * that are off. {@link HookTransformer} records the outcomes, and {@link BrokerGuards} calls
 * {@link #check} for each new broker. Other packages get only the {@link Parts}.
 */
final class FeatureState {
    /**
     * The result of trying to apply a hook to a Kafka class.
     *
     * @param lack why the hook was left out, or null if the hook was applied
     */
    private record Outcome(String lack) {}

    private static final Outcome APPLIED = new Outcome(null);

    final Parts parts = new Parts();
    /** The generation of the loaded {@code KafkaApis} class, or null until that class is hooked. */
    volatile Generation generation;

    private final Map<Feature, List<Hook>> hooks = new EnumMap<>(Feature.class);
    /** The outcome of each hook. A hook is absent until the JVM loads the class that it changes. */
    private final Map<Hook, Outcome> outcomes = new ConcurrentHashMap<>();

    /**
     * Creates a state in which no hook has an outcome yet.
     *
     * @param table returns the hooks of a feature. A feature without hooks never fits
     */
    FeatureState(Function<Feature, List<Hook>> table) {
        for (Feature feature : Feature.values()) {
            hooks.put(feature, table.apply(feature));
        }
    }

    /**
     * Returns the features of a group that fit a new broker. This method reports each feature that
     * does not fit, unless the feature was reported when its class loaded, or its base does not fit
     * either.
     *
     * @param kafka the class loader of the broker's classes
     * @param properties the broker's config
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

    /**
     * Returns whether a feature and all features that it builds on fit a broker. Unlike
     * {@link #check}, this method does not report a misfit itself.
     */
    boolean fits(Feature feature, ClassLoader kafka, Map<String, ?> properties) {
        return lackWithBases(feature, kafka, properties) == null;
    }

    /** Like {@link #lack}, but first for the features that this one builds on. */
    String lackWithBases(Feature feature, ClassLoader kafka, Map<String, ?> properties) {
        String ofBase = feature.base == null ? null : lackWithBases(feature.base, kafka, properties);
        return ofBase != null ? ofBase : lack(feature, kafka, properties);
    }

    /**
     * Returns whether the agent is notified of quota changes while a new broker runs. This method
     * calls {@link #check} for {@link Group#QUOTAS}, so it also reports the misfits of that group.
     */
    boolean hearsOfQuotas(ClassLoader kafka, Map<String, ?> properties) {
        Set<Feature> fitting = check(Group.QUOTAS, kafka, properties);
        return fitting.contains(hasZooKeeper(properties) ? Feature.ZOOKEEPER_QUOTAS : Feature.KRAFT_QUOTAS);
    }

    /**
     * Returns what this Kafka version lacks for a feature's own hooks, or null if nothing is
     * lacking. The feature's base is not checked. This method loads the hooked classes, and runs
     * the self-tests of the hooks ({@link Hook#difference}).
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

    /**
     * Loads a Kafka class without initializing it, and returns whether that succeeded. Loading
     * applies the hooks of the class. The broker would load the class soon anyway.
     */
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

    /**
     * Returns whether all hooks of a feature have been applied. This method loads no class, so it
     * returns false until the JVM has loaded all classes that those hooks change.
     */
    boolean isApplied(Feature feature) {
        List<Hook> own = hooksOf(feature);
        return !own.isEmpty() && own.stream().allMatch(hook -> outcomes.get(hook) == APPLIED);
    }

    /** Returns whether a loaded Kafka class lacks something that the feature's own hooks need. */
    boolean isLeftOut(Feature feature) {
        return hooksOf(feature).stream()
                .map(outcomes::get)
                .anyMatch(outcome -> outcome != null && outcome.lack != null);
    }
}
