package io.tollgate.it.heap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import io.tollgate.it.agent.Eventually;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.agent.QuotaAdmin;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.SaslUsers;
import io.tollgate.it.broker.Topics;
import io.tollgate.it.client.BatchSender;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.ProducerState;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.Errors;

/** The heap's budget of one broker, as its operator sees and sets it. */
record Heap(BrokerProcess broker) {
    static final String SHARE = "producer.id.quota.heap.share";
    static final int ENTRY_BYTES = 440;
    static final int UNCOMPRESSED_ENTRY_BYTES = 528;
    /** In budgets, unless the share is large. */
    static final double CEILING = 2.5;
    /** A byte each for the ID, the flags, the offset and the time. Floods take a little more. */
    private static final int MIN_PACKED_BYTES = 4;

    static final String FLOODED = "flooded";
    static final int PARTITIONS = 20;

    private static final String CHANGED = "Tollgate's heap budget is now ";

    long get(String attribute) throws Exception {
        return Guarded.total(broker, attribute);
    }

    /** Sets a quota of Kafka's own. A null name stands for the default of that kind. */
    void setClientQuota(String kind, String name, String key, double value) throws Exception {
        new QuotaAdmin(broker).alter(Collections.singletonMap(kind, name), key, value);
    }

    /** The unpacked entries that fit into this number of budgets. */
    int entriesIn(double budgets) throws Exception {
        return (int) (budgets * get("HeapBudgetBytes") / ENTRY_BYTES);
    }

    /** Returns a number of entries that take at least these budgets when they are packed. */
    int entriesToFill(double budgets) throws Exception {
        return (int) (budgets * get("HeapBudgetBytes") / MIN_PACKED_BYTES);
    }

    /** The budgets that the packed entries take. */
    double packedBudgets() throws Exception {
        return (double) get("PackedBytes") / get("HeapBudgetBytes");
    }

    /** Waits until entries are on disk, and the packed ones in the heap fit into the budget. */
    void awaitStore() throws Exception {
        awaitPacking();
        Eventually.assertAbove(0, () -> get("StoredEntries"));
        Eventually.assertAtMost(1, this::packedBudgets);
    }

    /** Waits until no more entries are unpacked than may stay so. */
    void awaitPacking() throws Exception {
        int most = entriesIn(2);
        Eventually.assertAtMost(most, () -> broker.producerIdCount() - get("PackedEntries"));
    }

    /**
     * Changes a setting as kafka-configs does, and waits until it is in force.
     *
     * @param value another than the one in force; null deletes the stored one
     */
    void set(String key, Object value) throws Exception {
        int changes = lines(CHANGED).size();
        store(key, value);
        Eventually.assertEquals(changes + 1, () -> lines(CHANGED).size());
    }

    /** Changes any setting of the brokers. It is in force when the next {@link #set} returns. */
    void store(String key, Object value) throws Exception {
        AlterConfigOp change = value == null
                ? new AlterConfigOp(new ConfigEntry(key, ""), AlterConfigOp.OpType.DELETE)
                : new AlterConfigOp(new ConfigEntry(key, value.toString()), AlterConfigOp.OpType.SET);
        try (Admin admin = broker.admin()) {
            admin.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.BROKER, ""), List.of(change)))
                    .all()
                    .get();
        }
    }

    List<String> lines(String part) {
        return Guarded.lines(broker).stream()
                .filter(line -> line.contains(part))
                .toList();
    }

    /** Waits for a log line, and checks that the latest of its kind says these things. */
    void assertLine(String beginning, String... parts) throws Exception {
        Eventually.assertEquals(beginning, () -> lines(beginning).isEmpty() ? Guarded.lines(broker) : beginning);
        List<String> lines = lines(beginning);
        String latest = lines.get(lines.size() - 1);
        for (String part : parts) {
            assertTrue(latest.contains(part), "\"" + part + "\" is not in: " + latest);
        }
    }

    /** What DescribeProducers shows of partition 0 of the flooded topic, by producer ID. */
    Map<Long, ProducerState> producers() throws Exception {
        TopicPartition partition = new TopicPartition(FLOODED, 0);
        try (Admin admin = broker.admin()) {
            return admin
                    .describeProducers(List.of(partition))
                    .partitionResult(partition)
                    .get()
                    .activeProducers()
                    .stream()
                    .collect(Collectors.toMap(ProducerState::producerId, state -> state));
        }
    }

    /** The offsets at which the open transactions in partition 0 begin, in rising order. */
    List<Long> openTransactions() throws Exception {
        return producers().values().stream()
                .flatMapToLong(state -> state.currentTransactionStartOffset().stream())
                .sorted()
                .boxed()
                .toList();
    }

    /** The records in all partitions of the flooded topic. A recognised retry adds none. */
    long records() throws Exception {
        Map<TopicPartition, OffsetSpec> ends = IntStream.range(0, PARTITIONS)
                .boxed()
                .collect(Collectors.toMap(
                        partition -> new TopicPartition(FLOODED, partition), any -> OffsetSpec.latest()));
        try (Admin admin = broker.admin()) {
            return admin.listOffsets(ends).all().get().values().stream()
                    .mapToLong(end -> end.offset())
                    .sum();
        }
    }

    /** Starts the broker, and waits until it serves these partitions of the flooded topic. */
    void startAgain(int partitions) throws Exception {
        broker.start();
        try (Admin admin = broker.admin()) {
            Topics.awaitLeaders(admin, FLOODED, partitions);
        }
    }

    /** @param host the last number of the client's address */
    BatchSender connect(int host) throws IOException {
        return connect(SaslUsers.ADMIN, host);
    }

    BatchSender connect(String user, int host) throws IOException {
        return new BatchSender(broker, user, "127.0.0." + host);
    }

    /**
     * Sends the first batches of these producers again, to all partitions of the flooded topic. The
     * broker must recognise each.
     */
    void assertRecognised(BatchSender client, long firstId, int producers) throws Exception {
        long records = records();
        assertEquals(0, client.flood(FLOODED, PARTITIONS, firstId, producers), "refused");
        assertEquals(records, records(), "retries were stored twice");
    }

    /**
     * Starts producers in all partitions of the flooded topic until the heap's budget refuses one.
     * The store must be blocked.
     *
     * @return the ID of that one
     */
    long floodUntilRefused(BatchSender flood, long firstId) throws Exception {
        long refusals = get("HeapRefusals");
        int most = entriesToFill(CEILING) / PARTITIONS;
        for (long id = firstId; id < firstId + most; id++) {
            Errors error = flood.send(FLOODED, PARTITIONS, id, 0).error();
            if (error != Errors.NONE) {
                assertEquals(refusals + 1, get("HeapRefusals"), error.name());
                return id;
            }
        }
        return fail("none of " + most + " producers was refused");
    }
}
