package io.tollgate.kafka.admit.heap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.broker.Coordinator;
import io.tollgate.kafka.sim.FakeLog;
import io.tollgate.kafka.sim.FakeMachine;
import io.tollgate.kafka.sim.FakeRequests.Sender;
import io.tollgate.kafka.sim.SimulatedBroker;
import io.tollgate.kafka.sim.Simulation;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.metadata.placement.ClusterDescriber;
import org.apache.kafka.metadata.placement.PartitionAssignment;
import org.apache.kafka.metadata.placement.PlacementSpec;
import org.apache.kafka.metadata.placement.StripedReplicaPlacer;
import org.apache.kafka.metadata.placement.UsableBroker;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Kafka's own placer spreads the coordinators' topic over racks. A leak then takes transactional
 * IDs until each coordinator refuses it.
 */
class RacksTest {
    /** @param racks a letter for each broker */
    private record Cluster(String racks) implements ClusterDescriber {
        @Override
        public Iterator<UsableBroker> usableBrokers() {
            return IntStream.range(0, racks.length())
                    .mapToObj(id -> new UsableBroker(id, Optional.of(racks.substring(id, id + 1)), false))
                    .iterator();
        }

        @Override
        public Uuid defaultDir(int brokerId) {
            return Uuid.ZERO_UUID;
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"aaa", "abc", "abb", "abbb", "aabbc", "abccc", "aabbcc"})
    void the_largest_failover_ends_between_the_refusal_threshold_and_the_ceiling(String racks) {
        List<List<Integer>> assignments = place(racks);
        double[] afterFailover = new double[racks.length()];
        for (int id = 0; id < racks.length(); id++) {
            double budgets = floodUntilRefused(id, assignments);
            afterFailover[id] += budgets;
            List<List<Integer>> led = ledBy(id, assignments);
            led.forEach(replicas -> afterFailover[replicas.get(1)] += budgets / led.size());
        }
        double max = Arrays.stream(afterFailover).max().orElseThrow();
        assertTrue(max >= 2 && max < 2.5, Arrays.toString(afterFailover) + " budgets");
    }

    /** As docs/heap.md says. Chance decides how the two split their partitions. */
    @Test
    void the_two_brokers_of_the_larger_rack_count_their_state_about_four_times() {
        List<List<Integer>> assignments = place("abb");
        double mean = (floodUntilRefused(1, assignments) + floodUntilRefused(2, assignments)) / 2;
        assertEquals(2.0 / 4, mean, 0.1);
    }

    private static List<List<Integer>> place(String racks) {
        return new StripedReplicaPlacer(new Random(1))
                .place(new PlacementSpec(0, 50, (short) 3), new Cluster(racks)).assignments().stream()
                        .map(PartitionAssignment::replicas)
                        .toList();
    }

    private static List<List<Integer>> ledBy(int id, List<List<Integer>> assignments) {
        return assignments.stream().filter(replicas -> replicas.get(0) == id).toList();
    }

    /** @return what the coordinator holds then, in budgets */
    private static double floodUntilRefused(int id, List<List<Integer>> assignments) {
        FakeMachine machine = new FakeMachine();
        machine.coordinatorReplicas = assignments;
        machine.coordinated = ledBy(id, assignments).size();
        try (SimulatedBroker broker = new SimulatedBroker(machine, Simulation.settings(Map.of()))) {
            for (List<Integer> replicas : assignments) {
                int place = replicas.indexOf(id);
                if (place >= 0) {
                    FakeLog log = broker.addPartition(Coordinator.TOPIC, 1).get(0);
                    log.replicas = place == 0 ? replicas.size() : 0;
                    log.isFirstOrSecondReplica = place < 2;
                }
            }
            while (broker.init(Sender.of("leak", 1), broker.newProducerId())) {
                assertTrue(broker.transactionBytes() < FakeMachine.HEAP_BYTES, "nothing is refused");
                broker.advance(Simulation.SECOND);
            }
            return (double) broker.transactionBytes() / Simulation.BUDGET_BYTES;
        }
    }
}
