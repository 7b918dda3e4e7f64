package io.tollgate.kafka.store.run;

import java.io.IOException;

/**
 * Thrown when the {@link EntryStore} of a loading log fails. This is not an IOException, because
 * Kafka's recovery would answer one by deleting segments.
 */
public final class StoreException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public StoreException(IOException cause) {
        super(cause.getMessage(), cause);
    }
}
