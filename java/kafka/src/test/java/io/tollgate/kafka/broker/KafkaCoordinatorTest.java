package io.tollgate.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.broker.Coordinator.Bytes;
import io.tollgate.kafka.broker.Coordinator.Count;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import scala.jdk.javaapi.CollectionConverters;

/** No released Kafka has its TransactionStateManager in Java, so these records stand in for it. */
class KafkaCoordinatorTest {
    record Apis(TransactionCoordinator txnCoordinator) {}

    record TransactionCoordinator(StateManager txnManager) {}

    record StateManager(ReadWriteLock stateLock, Object transactionMetadataCache) {}

    record CacheEntry(Map<String, Metadata> metadataPerTransactionalId) {}

    record Metadata(Lock lock, Set<TopicPartition> topicPartitions) {}

    private static Coordinator around(Object cache) {
        return new KafkaCoordinator(
                new Apis(new TransactionCoordinator(new StateManager(new ReentrantReadWriteLock(), cache))));
    }

    @Test
    void a_cache_in_a_java_map_counts_like_one_in_a_scala_map() throws Exception {
        Metadata ended = new Metadata(new ReentrantLock(), Set.of());
        Metadata open = new Metadata(new ReentrantLock(), Set.of(new TopicPartition("orders", 0)));
        Map<Integer, CacheEntry> cache =
                Map.of(0, new CacheEntry(Map.of("a", ended, "b", open)), 7, new CacheEntry(Map.of("c", ended)));
        Coordinator inJava = around(cache);
        Coordinator inScala = around(CollectionConverters.asScala(cache));

        assertEquals(new Count(2, 3), inJava.count());
        assertEquals(new Count(2, 3), inScala.count());
        Bytes bytes = inJava.measure(false);
        assertTrue(bytes.ofIds() > 0 && bytes.ofTransactions() > 0, bytes.toString());
        assertEquals(bytes, inScala.measure(false));
    }
}
