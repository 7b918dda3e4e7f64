package io.tollgate.kafka.status;

import io.tollgate.kafka.status.Node.Kind;

/**
 * What the command says about one node. No text in it is escaped yet.
 *
 * @param now what the agent does, or why that is not known
 * @param next what the operator should do; null if nothing
 * @param error why the broker could not be read; null if it could
 */
record Row(String broker, Node node, Health health, String now, String next, String error, Reading reading) {
    private static final String WAIT = "Run this command again when the broker is up.";

    static Row unreachable(String broker, Unreachable why) {
        return new Row(broker, Node.UNKNOWN, Health.UNKNOWN, "unreachable", why.advice, why.getMessage(), Reading.NONE);
    }

    static Row withoutAgent(String broker, Node node) {
        return switch (node.kind()) {
            case BROKER ->
                withoutAgent(
                        broker,
                        node,
                        Health.CRITICAL,
                        "no agent",
                        "Search server.log for 'Tollgate'. If it has no such line, add -javaagent to KAFKA_OPTS.");
            case STARTING -> withoutAgent(broker, node, Health.UNKNOWN, "is starting", WAIT);
            case STOPPING -> withoutAgent(broker, node, Health.UNKNOWN, "is stopping", WAIT);
            case CONTROLLER -> withoutAgent(broker, node, Health.OK, "is only a controller", null);
            case OTHER ->
                withoutAgent(
                        broker,
                        node,
                        Health.UNKNOWN,
                        "shows no broker",
                        "Check that this JVM is a Kafka broker. One that has only just started shows none yet.");
        };
    }

    private static Row withoutAgent(String broker, Node node, Health health, String now, String next) {
        return new Row(broker, node, health, now, next, null, Reading.NONE);
    }

    /**
     * The agent of a broker that is starting has not seen all state yet, so its row is never ok.
     */
    Row on(Node found) {
        if (found.kind() != Kind.STARTING || health == Health.CRITICAL) {
            return new Row(broker, found, health, now, next, error, reading);
        }
        return new Row(broker, found, Health.UNKNOWN, "is starting; " + now, WAIT, error, reading);
    }

    /** The same node, if no broker was checked beside it. */
    Row alone() {
        return withoutAgent(broker, node, Health.UNKNOWN, now, "No broker was checked. Give the brokers' addresses.");
    }
}
