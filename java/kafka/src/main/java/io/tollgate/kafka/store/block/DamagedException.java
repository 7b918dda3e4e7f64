package io.tollgate.kafka.store.block;

/**
 * Thrown when a file or a block does not have its format. The message says what is wrong, and is
 * worded to follow a colon in a log message.
 */
public class DamagedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public DamagedException(String message) {
        super(message);
    }
}
