package io.tollgate.it.versions;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tollgate.it.Ci;
import io.tollgate.it.agent.Eventually;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.client.RawProducer;
import io.tollgate.it.client.TransactionalIds;
import java.io.EOFException;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestPartition;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.FindCoordinatorRequest.CoordinatorType;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Requests that no client library sends, from a client that has used up its quota. */
@Ci
class HostileClientIT {
    private static BrokerProcess broker;

    @BeforeAll
    static void start() throws Exception {
        // The next token comes after an hour.
        broker = Guarded.broker("hostile")
                .property(Guarded.RATE, "1")
                .property(Guarded.MAX_THROTTLE, "100")
                .start();
        broker.createTopic("hostile", 1);
        try (RawProducer raw = new RawProducer(broker, "", 20_000)) {
            assertEquals(Errors.NONE, raw.send("hostile", 1, 1).error());
            assertEquals(Errors.REQUEST_TIMED_OUT, raw.send("hostile", 1, 2).error());
        }
    }

    @AfterAll
    static void end() {
        broker.close();
    }

    @Test
    void partitions_without_records_get_no_producer_id_past_the_quota() throws Exception {
        long before = broker.producerIdCount();
        for (MemoryRecords none : Arrays.asList(null, MemoryRecords.EMPTY)) {
            TopicProduceData topic = new TopicProduceData().setName("hostile");
            topic.partitionData()
                    .add(new PartitionProduceData()
                            .setIndex(0)
                            .setRecords(MemoryRecords.withIdempotentRecords(
                                    Compression.NONE, 3, (short) 0, 0, new SimpleRecord(new byte[8]))));
            topic.partitionData().add(new PartitionProduceData().setIndex(99).setRecords(none));
            ProduceRequestData request =
                    new ProduceRequestData().setAcks((short) 1).setTimeoutMs(5_000);
            request.topicData().add(topic);
            try (RawProducer raw = new RawProducer(broker, "", 20_000)) {
                assertThrows(EOFException.class, () -> raw.call(ApiKeys.PRODUCE, (short) 9, request));
            }
        }
        assertEquals(before, broker.producerIdCount());
        assertEquals(0, Guarded.total(broker, "Faults"));
    }

    @Test
    void committing_offsets_gets_no_producer_id_past_the_quota() throws Exception {
        TransactionalIds.createUnseen(broker, "offsets", 1);
        try (RawProducer raw = new RawProducer(broker, "", 20_000)) {
            OldTransaction transaction = OldTransaction.of(raw, "offsets-0");
            // With the newer protocol this leaves the producer ID in a partition without a charge.
            Eventually.assertEquals(Errors.NONE, () -> commitOffset(raw, transaction));
            long before = broker.producerIdCount();
            ProduceRequestData request =
                    new ProduceRequestData().setAcks((short) 1).setTimeoutMs(5_000);
            for (String topic : List.of(Topic.GROUP_METADATA_TOPIC_NAME, "hostile")) {
                TopicProduceData data = new TopicProduceData().setName(topic);
                data.partitionData()
                        .add(new PartitionProduceData()
                                .setIndex(0)
                                .setRecords(MemoryRecords.withIdempotentRecords(
                                        Compression.NONE,
                                        transaction.producerId(),
                                        transaction.epoch(),
                                        0,
                                        new SimpleRecord(new byte[8]))));
                request.topicData().add(data);
            }
            ProduceResponseData answer = new ProduceResponseData(
                    new ByteBufferAccessor(raw.call(ApiKeys.PRODUCE, (short) 9, request)), (short) 9);
            answer.responses()
                    .forEach(topic -> assertEquals(
                            Errors.REQUEST_TIMED_OUT.code(),
                            topic.partitionResponses().get(0).errorCode(),
                            topic.name()));
            assertEquals(before, broker.producerIdCount());
        }
    }

    private static Errors commitOffset(RawProducer raw, OldTransaction transaction) throws IOException {
        raw.call(
                ApiKeys.FIND_COORDINATOR,
                (short) 2,
                new FindCoordinatorRequestData().setKey("group").setKeyType(CoordinatorType.GROUP.id()));
        TxnOffsetCommitRequestTopic topic = new TxnOffsetCommitRequestTopic()
                .setName("hostile")
                .setPartitions(List.of(new TxnOffsetCommitRequestPartition()
                        .setPartitionIndex(0)
                        .setCommittedOffset(1)));
        TxnOffsetCommitRequestData request = new TxnOffsetCommitRequestData()
                .setTransactionalId(transaction.id())
                .setGroupId("group")
                .setProducerId(transaction.producerId())
                .setProducerEpoch(transaction.epoch())
                .setTopics(List.of(topic));
        TxnOffsetCommitResponseData answer = new TxnOffsetCommitResponseData(
                new ByteBufferAccessor(raw.call(ApiKeys.TXN_OFFSET_COMMIT, (short) 5, request)), (short) 5);
        return Errors.forCode(answer.topics().get(0).partitions().get(0).errorCode());
    }
}
