package io.tollgate.kafka.keep.state;

import io.tollgate.kafka.broker.ProducerState;
import io.tollgate.kafka.store.map.ImmutableEntries;

/** A partition's log, whose producer entries any thread may read at any time. */
public interface ReadableLog {
    ProducerState state();

    boolean isLoading();

    /** Returns the number of the log's producer entries, as last counted. */
    long entries();

    /** Returns an immutable copy of the log's producer entries. Takes the log's lock. */
    ImmutableEntries freeze();
}
