package io.tollgate.kafka.admit;

/** What the agent does with a produce request. */
sealed interface Verdict {
    Verdict PASS = new Pass();
    Verdict DELAY = new Delay();

    /** Kafka handles the request. */
    record Pass() implements Verdict {}

    /** The request waits for a token, in {@link DelayedRequests}. */
    record Delay() implements Verdict {}

    /**
     * The client gets an error, after which it sends the request again.
     *
     * @param throttleMs how long the client has to wait before that
     */
    record Refuse(Cause cause, int throttleMs) implements Verdict {}
}
