package io.tollgate.kafka.status;

/**
 * What the command says about one broker. No text in it is escaped yet.
 *
 * @param now what the agent does, or why that is not known
 * @param next what the operator should do; null if nothing
 * @param error why the broker could not be read; null if it could
 */
record Row(String broker, Health health, String now, String next, String error, Reading reading) {
    static Row unreachable(String broker, Unreachable why) {
        return new Row(broker, Health.UNKNOWN, "unreachable", why.advice, why.getMessage(), Reading.NONE);
    }

    static Row withoutAgent(String broker) {
        String next = "Search server.log for 'Tollgate'. If it has no such line, add -javaagent to KAFKA_OPTS."
                + " A node that is only a controller needs no agent.";
        return new Row(broker, Health.CRITICAL, "no agent", next, null, Reading.NONE);
    }
}
