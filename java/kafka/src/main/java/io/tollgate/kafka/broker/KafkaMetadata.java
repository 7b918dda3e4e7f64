package io.tollgate.kafka.broker;

import io.tollgate.kafka.config.Misfit;
import io.tollgate.kafka.config.Part;
import io.tollgate.kafka.config.Parts;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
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
    private interface Question<T> {
        T ask(Object cache) throws ReflectiveOperationException;
    }

    private final KafkaApis apis;
    private final Parts parts;
    /** Kafka 4.0 has replaced this method. */
    private volatile String partitionQuery = "getPartitionInfo";

    KafkaMetadata(KafkaApis apis, Parts parts) {
        this.apis = apis;
        this.parts = parts;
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

    /** The assignment of each partition. Empty if the topic is unknown. */
    List<List<Integer>> replicas(String topic) {
        return ask(List.of(), cache -> {
            boolean hasZooKeeper = cache.getClass().getSimpleName().equals("ZkMetadataCache");
            return hasZooKeeper ? replicasWithZooKeeper(cache, topic) : replicasWithKRaft(cache, topic);
        });
    }

    private static List<List<Integer>> replicasWithKRaft(Object cache, String topic)
            throws ReflectiveOperationException {
        Object topics = Reflection.call(Reflection.call(cache, "currentImage"), "topics");
        Object image = Reflection.call(topics, "getTopic", topic);
        if (image == null) {
            return List.of();
        }
        List<List<Integer>> all = new ArrayList<>();
        for (Object partition : ((Map<?, ?>) Reflection.call(image, "partitions")).values()) {
            int[] replicas = (int[]) Reflection.get(partition, "replicas");
            all.add(Arrays.stream(replicas).boxed().toList());
        }
        return all;
    }

    private static List<List<Integer>> replicasWithZooKeeper(Object cache, String topic)
            throws ReflectiveOperationException {
        List<List<Integer>> all = new ArrayList<>();
        for (int partition = 0; ; partition++) {
            Object state = valueOf(Reflection.call(cache, "getPartitionInfo", topic, partition));
            if (state == null) {
                return all;
            }
            List<?> replicas = (List<?>) Reflection.call(state, "replicas");
            all.add(replicas.stream().map(Integer.class::cast).toList());
        }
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

    private boolean ask(Question<Boolean> question) {
        return ask(true, question);
    }

    private <T> T ask(T ifUnknown, Question<T> question) {
        try {
            return parts.isOff(Part.METADATA) ? ifUnknown : question.ask(Reflection.get(apis, "metadataCache"));
        } catch (ReflectiveOperationException | ClassCastException | LinkageError e) {
            parts.report(Misfit.METADATA, e);
            return ifUnknown;
        }
    }
}
