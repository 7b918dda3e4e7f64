package io.tollgate.it.versions;

import io.tollgate.it.client.RawProducer;
import io.tollgate.it.client.TransactionalIds;
import java.io.IOException;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AddOffsetsToTxnResponseData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTopicCollection;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;

/**
 * A transaction in the older protocol, in which the client itself tells the coordinator what it
 * will write to.
 */
public record OldTransaction(RawProducer connection, String id, long producerId, short epoch) {
    private static final short ADD_VERSION = 3;
    private static final short END_VERSION = 3;

    /** Gets a producer ID for a transactional ID. Waits until the coordinator is ready. */
    static OldTransaction of(RawProducer connection, String id) throws IOException, InterruptedException {
        InitProducerIdResponseData answer = TransactionalIds.await(connection, id);
        return new OldTransaction(connection, id, answer.producerId(), answer.producerEpoch());
    }

    /** The same transaction over another connection. */
    OldTransaction on(RawProducer other) {
        return new OldTransaction(other, id, producerId, epoch);
    }

    RawProducer.Answer add(String topic, int partition) throws IOException {
        return add(topic, partition, 1);
    }

    /** Adds so many partitions, from this one on. The answer is that of the first. */
    public RawProducer.Answer add(String topic, int partition, int count) throws IOException {
        AddPartitionsToTxnTopicCollection topics = new AddPartitionsToTxnTopicCollection();
        topics.add(new AddPartitionsToTxnTopic()
                .setName(topic)
                .setPartitions(
                        IntStream.range(partition, partition + count).boxed().toList()));
        AddPartitionsToTxnResponseData answer = new AddPartitionsToTxnResponseData(
                new ByteBufferAccessor(connection.call(
                        ApiKeys.ADD_PARTITIONS_TO_TXN,
                        ADD_VERSION,
                        new AddPartitionsToTxnRequestData()
                                .setV3AndBelowTransactionalId(id)
                                .setV3AndBelowProducerId(producerId)
                                .setV3AndBelowProducerEpoch(epoch)
                                .setV3AndBelowTopics(topics))),
                ADD_VERSION);
        short error = answer.resultsByTopicV3AndBelow()
                .find(topic)
                .resultsByPartition()
                .find(partition)
                .partitionErrorCode();
        return new RawProducer.Answer(Errors.forCode(error), answer.throttleTimeMs());
    }

    RawProducer.Answer addOffsets(String group) throws IOException {
        AddOffsetsToTxnResponseData answer = new AddOffsetsToTxnResponseData(
                new ByteBufferAccessor(connection.call(
                        ApiKeys.ADD_OFFSETS_TO_TXN,
                        ADD_VERSION,
                        new AddOffsetsToTxnRequestData()
                                .setTransactionalId(id)
                                .setProducerId(producerId)
                                .setProducerEpoch(epoch)
                                .setGroupId(group))),
                ADD_VERSION);
        return new RawProducer.Answer(Errors.forCode(answer.errorCode()), answer.throttleTimeMs());
    }

    public Errors abort() throws IOException {
        return end(false);
    }

    public Errors end(boolean commit) throws IOException {
        EndTxnResponseData answer = new EndTxnResponseData(
                new ByteBufferAccessor(connection.call(
                        ApiKeys.END_TXN,
                        END_VERSION,
                        new EndTxnRequestData()
                                .setTransactionalId(id)
                                .setProducerId(producerId)
                                .setProducerEpoch(epoch)
                                .setCommitted(commit))),
                END_VERSION);
        return Errors.forCode(answer.errorCode());
    }
}
