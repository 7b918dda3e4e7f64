package io.tollgate.kafka.hooks;

/** Thrown if this Kafka version lacks something that a hook needs. The message says what. */
final class Unsupported extends Exception {
    private static final long serialVersionUID = 1L;

    Unsupported(String message) {
        super(message);
    }
}
