package io.tollgate.kafka.hooks;

import io.tollgate.kafka.config.Misfit;

/**
 * The table of what the agent does in Kafka. A row has the feature that it builds on, and the
 * {@link Misfit} that is reported if one of its hooks does not fit. That report also speaks for the
 * features that build on this one.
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
    FAILED_LOADS(Group.LOGS, HEAP_BUDGET, Misfit.FAILED_LOADS),
    CLEANER_BUFFER(Group.LOGS, HEAP_BUDGET, Misfit.CLEANER_BUFFER),
    PACKED_IDS(Group.LOGS, HEAP_BUDGET, Misfit.PACKED_IDS);

    /** The features that are checked together. */
    enum Group {
        /** All their hooks are in KafkaApis, so they are settled before there is a broker. */
        REQUESTS(true),
        /** Controllers and kafka-configs need them, too. */
        QUOTAS(true),
        /** Tools load these classes and do not need the hooks, so only a broker gets a line. */
        LOGS(false);

        final boolean reportsAtLoad;

        Group(boolean reportsAtLoad) {
            this.reportsAtLoad = reportsAtLoad;
        }
    }

    final Group group;
    /** An earlier row, or null. */
    final Feature base;

    final Misfit misfit;

    Feature(Group group, Feature base, Misfit misfit) {
        this.group = group;
        this.base = base;
        this.misfit = misfit;
    }

    /** Whether this is the other feature, or builds on it. */
    boolean needs(Feature other) {
        return this == other || base != null && base.needs(other);
    }
}
