package io.tollgate.kafka.hooks;

import io.tollgate.kafka.config.Misfit;

/**
 * One thing that the agent does in Kafka, through the hooks that {@link Hooks} lists. A feature
 * <i>fits</i> if the running Kafka version has all that those hooks need. A feature may build on
 * another feature, its <i>base</i>, and then works only if the base fits, too.
 */
enum Feature {
    REQUESTS(Group.REQUESTS, null, Misfit.REQUESTS),
    TRANSACTIONS(Group.REQUESTS, REQUESTS, Misfit.TRANSACTIONS),
    TRANSACTIONAL_IDS(Group.REQUESTS, TRANSACTIONS, Misfit.TRANSACTIONAL_IDS),
    AUTHORIZATION(Group.REQUESTS, REQUESTS, Misfit.AUTHORIZATION),
    DELAYS(Group.REQUESTS, REQUESTS, Misfit.DELAYS),
    QUOTA_NAME(Group.QUOTAS, null, Misfit.QUOTA_NAME),
    QUOTA_VALUES(Group.QUOTAS, null, Misfit.QUOTA_VALUES),
    KRAFT_QUOTAS(Group.QUOTAS, null, Misfit.KRAFT_QUOTAS),
    ZOOKEEPER_QUOTAS(Group.QUOTAS, null, Misfit.ZOOKEEPER_QUOTAS),
    OLD_PRODUCERS(Group.LOGS, null, Misfit.OLD_PRODUCERS),
    HEAP_BUDGET(Group.LOGS, OLD_PRODUCERS, Misfit.HEAP_BUDGET),
    EXPIRED_PRODUCERS(Group.LOGS, HEAP_BUDGET, Misfit.EXPIRED_PRODUCERS),
    ENDED_TRANSACTIONS(Group.LOGS, HEAP_BUDGET, Misfit.ENDED_TRANSACTIONS),
    BACKGROUND_SYNC(Group.LOGS, HEAP_BUDGET, Misfit.BACKGROUND_SYNC),
    DESCRIBE_PRODUCERS(Group.LOGS, HEAP_BUDGET, Misfit.DESCRIBE_PRODUCERS),
    UNSENT_RESPONSES(Group.LOGS, HEAP_BUDGET, Misfit.UNSENT_RESPONSES),
    FAILED_LOADS(Group.LOGS, HEAP_BUDGET, Misfit.FAILED_LOADS),
    CLEANER_BUFFER(Group.LOGS, HEAP_BUDGET, Misfit.CLEANER_BUFFER),
    PACKED_IDS(Group.LOGS, HEAP_BUDGET, Misfit.PACKED_IDS);

    /** A set of features whose misfits are found and reported at the same time. */
    enum Group {
        /**
         * The features that handle requests. All their hooks are in {@code KafkaApis}, so the agent
         * knows whether they fit as soon as that class loads.
         */
        REQUESTS(true),
        /**
         * The features that add the agent's quota to Kafka's client quotas. Controllers and
         * kafka-configs need these features, too, so a misfit is reported when the class loads.
         */
        QUOTAS(true),
        /**
         * The features that track and bound producer state. Kafka's tools load the same classes but
         * do not need the hooks, so a misfit is reported only for a broker.
         */
        LOGS(false);

        /**
         * Whether a misfit is reported when the hooked class loads, without waiting for a broker.
         */
        final boolean reportsAtLoad;

        Group(boolean reportsAtLoad) {
            this.reportsAtLoad = reportsAtLoad;
        }
    }

    final Group group;
    /** The feature that this feature builds on, or null. A base is always declared earlier. */
    final Feature base;

    /**
     * The {@link Misfit} to report if a hook of this feature does not fit. The report also covers
     * the features that build on this feature.
     */
    final Misfit misfit;

    Feature(Group group, Feature base, Misfit misfit) {
        this.group = group;
        this.base = base;
        this.misfit = misfit;
    }

    /** Whether this feature is {@code other}, or builds on {@code other} directly or indirectly. */
    boolean needs(Feature other) {
        return this == other || base != null && base.needs(other);
    }
}
