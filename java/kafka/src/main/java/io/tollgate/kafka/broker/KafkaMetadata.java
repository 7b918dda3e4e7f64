package io.tollgate.kafka.broker;

import io.tollgate.kafka.config.Misfit;
import io.tollgate.kafka.config.Part;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import kafka.cluster.Partition;
import kafka.server.KafkaApis;
import org.apache.kafka.common.TopicPartition;
import scala.Option;
import scala.jdk.javaapi.CollectionConverters;

/**
 * What a broker has heard of the whole cluster. It works by reflection, because the cache has other
 * types in nearly each version. If that fails, all partitions exist and take writes.
 */
final class KafkaMetadata {
    private interface Question {
        boolean ask(Object cache) throws ReflectiveOperationException;
    }

    private final KafkaApis apis;
    /** Kafka 4.0 has replaced this method. */
    private volatile String partitionQuery = "getPartitionInfo";

    KafkaMetadata(KafkaApis apis) {
        this.apis = apis;
    }

    boolean exists(String topic, int partition) {
        return ask(cache -> (Boolean) Reflection.call(cache, "contains", new TopicPartition(topic, partition)));
    }

    /** For a follower, whose own partition knows no replicas in sync. */
    boolean hasEnoughInSync(Partition partition) {
        return ask(cache -> {
            Object state = valueOf(stateOf(cache, partition));
            Object log = valueOf(Reflection.call(partition, "log"));
            if (state == null || log == null) {
                return false;
            }
            int wanted = (Integer) Reflection.get(Reflection.call(log, "config"), "minInSyncReplicas");
            int replicas =
                    (Integer) Reflection.call(Reflection.call(partition, "assignmentState"), "replicationFactor");
            return ((Collection<?>) Reflection.call(state, "isr")).size() >= Math.min(wanted, replicas);
        });
    }

    /** Kafka elects the first replica of the assignment that is in sync. */
    boolean isFirstOrSecondReplica(Partition partition) {
        return ask(cache -> {
            Object replicas = Reflection.call(Reflection.call(partition, "assignmentState"), "replicas");
            List<?> inOrder = replicas instanceof List<?> java
                    ? java
                    : CollectionConverters.asJava((scala.collection.Seq<?>) replicas);
            int place = inOrder.indexOf(Reflection.get(partition, "localBrokerId"));
            return place == 0 || place == 1;
        });
    }

    private Object stateOf(Object cache, Partition partition) throws ReflectiveOperationException {
        try {
            return Reflection.call(cache, partitionQuery, partition.topic(), partition.partitionId());
        } catch (NoSuchMethodException since40) {
            partitionQuery = "getLeaderAndIsr";
            return Reflection.call(cache, partitionQuery, partition.topic(), partition.partitionId());
        }
    }

    /** @return null if it is empty */
    private static Object valueOf(Object optional) {
        if (optional instanceof Optional<?> java) {
            return java.orElse(null);
        }
        Option<?> scala = (Option<?>) optional;
        return scala.isEmpty() ? null : scala.get();
    }

    private boolean ask(Question question) {
        try {
            return Part.METADATA.isOff() || question.ask(Reflection.get(apis, "metadataCache"));
        } catch (ReflectiveOperationException | ClassCastException | LinkageError e) {
            Misfit.METADATA.report(e);
            return true;
        }
    }
}
