package io.tollgate.kafka.broker;

import io.tollgate.kafka.config.Parts;
import java.util.List;
import kafka.cluster.Partition;
import kafka.server.KafkaApis;
import org.apache.kafka.common.TopicPartition;
import scala.Option;

/** What takes heap in a Kafka broker of any supported version, beside the entries of its logs. */
public final class KafkaHeap implements HeapAdapter {
    private final KafkaApis apis;
    private final KafkaMetadata metadata;
    private final Coordinator coordinator;
    private final QuotaSensors sensors;
    private volatile boolean hasStarted;

    KafkaHeap(KafkaApis apis, QuotaSensors sensors, Parts parts) {
        this.apis = apis;
        this.metadata = new KafkaMetadata(apis, parts);
        this.coordinator = new KafkaCoordinator(apis);
        this.sensors = sensors;
    }

    @Override
    public boolean isStarting() {
        if (!hasStarted && !KafkaCounts.isBrokerStarting()) {
            hasStarted = true;
        }
        return !hasStarted;
    }

    @Override
    public int leaderEpoch(ProducerState log) {
        Partition partition = partition(log);
        if (partition == null) {
            return NO_LEADER;
        }
        boolean takesWrites = hasLeader(partition)
                && (partition.isLeader() ? !partition.isUnderMinIsr() : metadata.hasEnoughInSync(partition));
        return takesWrites ? partition.getLeaderEpoch() : NO_LEADER;
    }

    @Override
    public int replicasIfLeader(ProducerState log) {
        Partition partition = partition(log);
        return partition != null && partition.isLeader()
                ? partition.remoteReplicas().size() + 1
                : 0;
    }

    private static boolean hasLeader(Partition partition) {
        Option<Object> leader = partition.leaderReplicaIdOpt();
        return leader.isDefined() && (Integer) leader.get() >= 0;
    }

    @Override
    public boolean mayLead(ProducerState log) {
        Partition partition = partition(log);
        return partition != null && (metadata.isFirstOrSecondReplica(partition) || partition.isLeader());
    }

    @Override
    public List<List<Integer>> coordinatorReplicas() {
        return metadata.replicas(Coordinator.TOPIC);
    }

    @Override
    public long retentionMs(ProducerState log) {
        Partition partition = partition(log);
        return partition == null ? NO_RETENTION : Retention.ofPartition(partition);
    }

    private Partition partition(ProducerState log) {
        Option<Partition> partition =
                apis.replicaManager().onlinePartition(new TopicPartition(log.topic(), log.partition()));
        return partition.isEmpty() ? null : partition.get();
    }

    @Override
    public Coordinator coordinator() {
        return coordinator;
    }

    @Override
    public QuotaSensors sensors() {
        return sensors;
    }

    @Override
    public String unbounded() {
        return KafkaCounts.describe();
    }
}
