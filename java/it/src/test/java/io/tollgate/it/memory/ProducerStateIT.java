package io.tollgate.it.memory;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.Release;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.agent.Quota;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.Jmx;
import io.tollgate.it.client.ClientRun;
import io.tollgate.it.client.Flood;
import org.junit.jupiter.api.Test;

/** Tests the bound on the number of entries in docs/quotas.md. HeapBytes checks their size. */
@Release
class ProducerStateIT {
    @Test
    void quota_and_expiration_limit_the_number_of_entries() throws Exception {
        int atOnce = 100;
        int perSecond = 10;
        int expirationS = 5;
        int partitions = 4;
        // Expired entries may be seen for some seconds more: Kafka and this test look at intervals.
        int lateS = 6;
        try (BrokerProcess broker = new Quota(atOnce, perSecond)
                        .on(Guarded.broker("held-bound"))
                        .property(Guarded.MAX_THROTTLE, "200")
                        .property("producer.id.expiration.ms", Integer.toString(1_000 * expirationS))
                        .property("producer.id.expiration.check.interval.ms", "1000")
                        .start();
                Jmx jmx = broker.openJmx()) {
            broker.createTopic("held", partitions);
            try (Flood flood = Flood.steady(broker, "", "held", partitions, 1_000_000, 500, 20_000)) {
                long start = System.nanoTime();
                long most = 0;
                long late = 0;
                double seconds;
                while ((seconds = (System.nanoTime() - start) / 1e9) < 20) {
                    long held = jmx.producerIdCount();
                    most = Math.max(most, held);
                    late = seconds > 12 ? Math.max(late, held) : 0;
                    Thread.sleep(100);
                }
                long steady = (long) partitions * perSecond * (expirationS + lateS);
                ClientRun.tell(
                        "  held at most %d entries, later %d; quota x expiration x partitions: %d",
                        most, late, partitions * perSecond * expirationS);
                assertTrue(most <= partitions * atOnce + steady, "at most " + most);
                assertTrue(late <= steady, "in the long run " + late);
                assertTrue(late >= partitions * perSecond * expirationS / 2, "the quota was hardly used: " + late);
                assertTrue(flood.totals().refused() > 0, "nothing was refused: " + flood.totals());
            }
        }
    }
}
