package io.tollgate.kafka.pack;

/** Bytes do not have their format. The message says what is wrong, and can follow a colon. */
public final class DamagedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    DamagedException(String message) {
        super(message);
    }
}
