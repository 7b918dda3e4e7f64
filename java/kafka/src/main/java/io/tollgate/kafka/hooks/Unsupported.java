package io.tollgate.kafka.hooks;

/** This Kafka version lacks something. The message says what. */
final class Unsupported extends Exception {
    private static final long serialVersionUID = 1L;

    Unsupported(String message) {
        super(message);
    }
}
