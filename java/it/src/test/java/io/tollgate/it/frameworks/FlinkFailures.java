package io.tollgate.it.frameworks;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tollgate.it.agent.Eventually;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.broker.BrokerCluster;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.client.ClientProgram;
import io.tollgate.it.client.Log;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

/**
 * A Flink job whose transactional IDs are packed delivers each record once, through a broker's
 * crash, a failover and its own restart. Unpacked, the IDs would be far beyond the refusal threshold.
 */
class FlinkFailures {
    private static final int BROKERS = 3;
    private static final String TOPIC = "failures";
    private static final int RECORDS = 6_000;
    private static final int TIMEOUT_MS = 900_000;
    /** The IDs of an earlier job. Each broker's third of them takes more than the budget. */
    private static final int EARLIER_IDS = 1_200;

    @Test
    void a_job_with_packed_ids_delivers_each_record_once() throws Exception {
        ClientProgram.build("flink");
        try (BrokerCluster cluster = BrokerCluster.start(
                        BROKERS,
                        id -> Guarded.broker("flink-failures-" + id)
                                .property("producer.id.quota.heap.share", "0.0002")
                                .property("transaction.state.log.num.partitions", "6"));
                Admin admin = cluster.admin()) {
            cluster.createTopic(TOPIC, 1);
            for (int n = 0; n < EARLIER_IDS; n++) {
                admin.fenceProducers(List.of("earlier-0-" + n)).all().get();
            }
            // The job knows only broker 1, so the other two fail.
            try (Job job = Job.start("flink", cluster.node(1), TOPIC, RECORDS, TIMEOUT_MS)) {
                awaitCommits(job, admin);
                assertPacksAndRefusesNobody(cluster.node(2));
                cluster.node(2).kill();
                awaitCommits(job, admin);
                cluster.node(2).start();
                cluster.awaitInSync(admin, TOPIC);
                cluster.leadAsPreferred(admin, "__transaction_state");

                assertPacksAndRefusesNobody(cluster.node(3));
                cluster.node(3).stop();
                awaitCommits(job, admin);
                job.restart();
                job.awaitSuccess();
            }
            cluster.node(3).start();

            List<Integer> delivered = Log.read(cluster.node(1), TOPIC, BROKERS).stream()
                    .map(Integer::valueOf)
                    .sorted()
                    .toList();
            assertEquals(IntStream.range(0, RECORDS).boxed().toList(), delivered);
            long packed = assertPacksAndRefusesNobody(cluster.node(1)) + assertPacksAndRefusesNobody(cluster.node(2));
            System.out.printf(
                    "flink, a crash, a failover and a restart: %d records once; %d IDs packed%n",
                    delivered.size(), packed);
        }
    }

    private static void awaitCommits(Job job, Admin admin) throws Exception {
        long before = stableOffsets(admin);
        job.await("further commits", () -> stableOffsets(admin) >= before + 300);
    }

    private static long stableOffsets(Admin admin) throws Exception {
        Map<TopicPartition, OffsetSpec> ends = new HashMap<>();
        for (int partition = 0; partition < BROKERS; partition++) {
            ends.put(new TopicPartition(TOPIC, partition), OffsetSpec.latest());
        }
        return admin
                .listOffsets(ends, new ListOffsetsOptions(IsolationLevel.READ_COMMITTED))
                .all()
                .get()
                .values()
                .stream()
                .mapToLong(end -> end.offset())
                .sum();
    }

    /** Returns the number of packed IDs. */
    private static long assertPacksAndRefusesNobody(BrokerProcess broker) throws Exception {
        Eventually.assertAbove(EARLIER_IDS / 6, () -> Guarded.total(broker, "PackedTransactionalIds"));
        assertEquals(0, Guarded.total(broker, "HeapRefusals"));
        assertEquals(0, Guarded.total(broker, "Faults"));
        return Guarded.total(broker, "PackedTransactionalIds");
    }
}
