package io.tollgate.measure;

import java.util.Locale;

/** One of Kafka's walks over all entries of a log, or over all IDs of a coordinator. */
enum Walk {
    COMPACTION("compaction", Walk.PROBE),
    EXPIRY("expiry of one entry in 100", Walk.PROBE),
    REPLAY("replay after a truncation", Walk.PROBE),
    ROLL("roll after one producer in 100 wrote again", Walk.PROBE),
    DESCRIBE("DescribeProducers", Walk.REQUESTS),
    LOAD("coordinator's load", "transaction-log"),
    LIST("ListTransactions", Walk.REQUESTS);

    private static final String PROBE = "RMI TCP Connect";
    private static final String REQUESTS = "data-plane";

    final String description;

    /** A pattern for the beginning of the names of the threads that do the walk. */
    final String threads;

    Walk(String description, String threads) {
        this.description = description;
        this.threads = threads;
    }

    static Walk named(String name) {
        return valueOf(name.toUpperCase(Locale.ROOT));
    }
}
