package io.tollgate.it.frameworks;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.agent.Guarded;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.client.ClientProgram;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Flink's default sink takes two new IDs a second here, and two budgets hold about 750 packed ones.
 */
class FlinkForecast {
    private static final String TOPIC = "forecast-sink";
    private static final String WARNING = "Tollgate expects to refuse new producers";
    private static final int MORE_RECORDS_THAN_PASS = 1_000_000;

    @Test
    void a_job_gets_its_warning_well_before_any_refusal() throws Exception {
        ClientProgram.build("flink");
        try (BrokerProcess broker = Guarded.broker("forecast")
                .property("producer.id.quota.heap.share", "0.00002")
                .start()) {
            broker.createTopic(TOPIC, 1);
            try (Job job = Job.start("flink", broker, TOPIC, MORE_RECORDS_THAN_PASS, 60_000)) {
                job.await("the warning", () -> !warnings(broker).isEmpty());
                long warnedNs = System.nanoTime();
                assertEquals(0, Guarded.total(broker, "HeapRefusals"));
                String line = warnings(broker).get(0);
                int percent = Integer.parseInt(line.replaceAll(".* is at (\\d+) % of its heap limit.*", "$1"));
                assertTrue(percent < 75, "warned only at " + percent + " %");
                // In so small a budget, each open transaction moves the gauge by several points.
                job.await("the forecast", () -> Guarded.total(broker, "HeapNextStep") == 2);
                for (String part : List.of("transactional IDs grow", TOPIC, "client.id", "Flink: docs/clients.md")) {
                    assertTrue(line.contains(part), part + " is not in: " + line);
                }

                job.await("a refusal", () -> Guarded.total(broker, "HeapRefusals") > 0);
                System.out.printf(
                        "flink, forecast: warned at %d %% of the limit; the refusal came after %d s%n%s%n",
                        percent, (System.nanoTime() - warnedNs) / 1_000_000_000, line);
            }
            assertEquals(0, Guarded.total(broker, "Faults"));
        }
    }

    private static List<String> warnings(BrokerProcess broker) {
        return Guarded.lines(broker).stream()
                .filter(line -> line.contains(WARNING))
                .toList();
    }
}
