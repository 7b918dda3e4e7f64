package io.tollgate.kafka.status;

import java.io.IOException;
import javax.management.remote.JMXConnector;

/** A JVM that may run a broker. */
interface Target {
    String name();

    /** May block for ever. */
    JMXConnector connect() throws IOException, Unreachable;
}
