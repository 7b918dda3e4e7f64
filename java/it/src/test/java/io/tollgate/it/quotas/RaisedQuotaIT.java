package io.tollgate.it.quotas;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.Release;
import io.tollgate.it.agent.Eventually;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.agent.QuotaAdmin;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.client.RawProducer;
import java.io.IOException;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/** The rule of docs/quotas.md on a real broker. RaiseLogTest has the other settings. */
@Release
class RaisedQuotaIT {
    private long lastPid;

    private int passing(RawProducer raw) throws IOException {
        int passed = 0;
        while (raw.send("raised", 1, ++lastPid).error() == Errors.NONE) {
            assertTrue(++passed < 1_000, "none is refused");
        }
        return passed;
    }

    @Test
    void as_many_pass_at_once_as_the_log_says() throws Exception {
        try (BrokerProcess broker = Guarded.broker("raised")
                        .property(Guarded.RATE, "5")
                        .property(Guarded.MAX_THROTTLE, "50")
                        .start();
                RawProducer raw = new RawProducer(broker, "", 60_000)) {
            broker.createTopic("raised", 1);
            assertEquals(5, passing(raw));
            new QuotaAdmin(broker).set(QuotaAdmin.user("ANONYMOUS"), 30);
            Eventually.assertContains(
                    "Tollgate quota raised: the busiest address of"
                            + " user ANONYMOUS gets about 13 new producer IDs at once,"
                            + " and then up to 30 per hour.",
                    broker::log);
            assertEquals(13, passing(raw));
        }
    }
}
