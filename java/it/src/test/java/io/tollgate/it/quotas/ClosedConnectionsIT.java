package io.tollgate.it.quotas;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.Ci;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.client.RawProducer;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/** Kafka does not notice that a client has closed a muted connection. */
@Ci
class ClosedConnectionsIT {
    private static final int MAX_CONNECTIONS = 80;

    /** At {@code max.connections}, Kafka accepts no client until a connection has ended. */
    @Test
    void refused_producers_that_close_leave_connections_to_others() throws Exception {
        try (BrokerProcess broker = Guarded.broker("closed-connections")
                .property(Guarded.RATE, "1")
                .property(Guarded.MAX_THROTTLE, "600000")
                .property("max.connections", Integer.toString(MAX_CONNECTIONS))
                .users("leak", "other")
                .start()) {
            broker.createTopic("closed", 1);
            assertEquals(Errors.NONE, sendAndClose(broker, "leak", 1).error());
            for (int i = 0; i < 3 * MAX_CONNECTIONS; i++) {
                RawProducer.Answer answer = sendAndClose(broker, "leak", 1_000 + i);
                assertEquals(Errors.REQUEST_TIMED_OUT, answer.error());
                assertTrue(answer.throttleMs() > 60_000, answer.toString());
            }
            assertEquals(Errors.NONE, sendAndClose(broker, "other", 2).error());

            long held = Guarded.total(broker, "HeldConnections");
            assertTrue(held > 0 && held <= MAX_CONNECTIONS / 4, held + " connections are held");
            assertTrue(Guarded.total(broker, "ShortenedThrottles") > 2 * MAX_CONNECTIONS);
            assertTrue(broker.log().contains("Tollgate shortens throttling"));
            assertEquals(0, Guarded.total(broker, "Faults"));
        }
    }

    private static RawProducer.Answer sendAndClose(BrokerProcess broker, String user, long producerId)
            throws Exception {
        try (RawProducer raw = new RawProducer(broker, user, 60_000)) {
            return raw.send("closed", 1, producerId);
        }
    }
}
