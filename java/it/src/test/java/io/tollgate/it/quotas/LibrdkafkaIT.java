package io.tollgate.it.quotas;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.NeedsTools;
import io.tollgate.it.Release;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.agent.Quota;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.client.ClientProgram;
import io.tollgate.it.client.ClientRun;
import io.tollgate.it.client.Log;
import io.tollgate.it.client.TransactionalIds;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/**
 * Tests librdkafka with a program of {@code tests/clients/} that uses the Python package
 * confluent-kafka. {@code ClientLibraries} has the cases that all libraries share.
 */
@NeedsTools
@Release
class LibrdkafkaIT {
    private static final String PROGRAM = "confluent-kafka";
    private static final Quota QUOTA = new Quota(10, 2);
    private static BrokerProcess broker;

    @BeforeAll
    static void start() throws Exception {
        ClientProgram.build(PROGRAM);
        broker = QUOTA.on(Guarded.broker("librdkafka"))
                .property(Guarded.MAX_THROTTLE, "5000")
                .start();
    }

    @AfterAll
    static void end() {
        broker.close();
    }

    @Test
    void transactions_refused_over_the_quota_can_be_aborted_and_leave_nothing() throws Exception {
        TransactionalIds.createUnseen(broker, PROGRAM + "-abandoned", 40);
        long producerIds = broker.producerIdCount();
        ClientRun run = ClientRun.of(broker, PROGRAM, "abandoned", new ClientProgram.Load(40, 1, 40));
        assertEquals(Map.of(), run.failures());
        assertTrue(run.admitted() < run.load().producers(), "some were refused until they gave up");
        assertEquals(run.load().producers(), run.result().acknowledged(), "all were aborted");
        Log.awaitProducerIds(broker, PROGRAM + "-abandoned", count -> count >= run.admitted());
        assertEquals(run.admitted(), Log.producerIds(broker, PROGRAM + "-abandoned"));
        assertEquals(run.admitted(), broker.producerIdCount() - producerIds);
        assertEquals(0, run.inLog());
        assertEquals(0, Guarded.total(broker, "Faults"));
    }
}
