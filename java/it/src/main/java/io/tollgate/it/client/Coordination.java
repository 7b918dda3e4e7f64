package io.tollgate.it.client;

import java.io.IOException;
import java.util.List;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData.TransactionState;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/**
 * The requests of a transaction in partition 0 of a topic. Each method sends one and returns the
 * means to read its response, so one thread can keep many connections busy.
 */
public record Coordination(RawProducer connection, String id) {
    /** The last version of EndTxn that leaves the epoch alone. */
    public static final short OLD_END = 3;
    /** The first version of EndTxn that raises the epoch. Kafka 4.0 has added it. */
    public static final short NEW_END = 5;

    private static final short INIT_VERSION = 4;
    private static final short ADD_VERSION = 3;

    /** A response, with the producer ID and the epoch that the client has afterwards. */
    public record Grant(Errors error, long producerId, short epoch) {
        Grant with(short errorCode) {
            return new Grant(Errors.forCode(errorCode), producerId, epoch);
        }
    }

    /** A response that has not been read yet. */
    public interface Pending<T> {
        T await() throws IOException;
    }

    public Pending<Grant> init(int timeoutMs) throws IOException {
        ApiMessage request =
                new InitProducerIdRequestData().setTransactionalId(id).setTransactionTimeoutMs(timeoutMs);
        Pending<ByteBufferAccessor> bytes = post(request, INIT_VERSION);
        return () -> {
            InitProducerIdResponseData response = new InitProducerIdResponseData(bytes.await(), INIT_VERSION);
            return new Grant(Errors.forCode(response.errorCode()), response.producerId(), response.producerEpoch());
        };
    }

    public Pending<Grant> add(Grant as, String topic) throws IOException {
        AddPartitionsToTxnRequestData request = new AddPartitionsToTxnRequestData()
                .setV3AndBelowTransactionalId(id)
                .setV3AndBelowProducerId(as.producerId)
                .setV3AndBelowProducerEpoch(as.epoch);
        request.v3AndBelowTopics()
                .add(new AddPartitionsToTxnTopic().setName(topic).setPartitions(List.of(0)));
        Pending<ByteBufferAccessor> bytes = post(request, ADD_VERSION);
        return () -> as.with(new AddPartitionsToTxnResponseData(bytes.await(), ADD_VERSION)
                .resultsByTopicV3AndBelow()
                .find(topic)
                .resultsByPartition()
                .find(0)
                .partitionErrorCode());
    }

    /** Sends the producer's first record. */
    public Pending<Grant> send(Grant as, String topic) throws IOException {
        MemoryRecords batch = MemoryRecords.withTransactionalRecords(
                Compression.NONE,
                as.producerId,
                as.epoch,
                0,
                new SimpleRecord(System.currentTimeMillis(), new byte[8]));
        ProduceRequestData request = new ProduceRequestData()
                .setTransactionalId(id)
                .setAcks((short) -1)
                .setTimeoutMs(120_000);
        request.topicData()
                .add(new TopicProduceData()
                        .setName(topic)
                        .setPartitionData(List.of(new PartitionProduceData().setRecords(batch))));
        Pending<ByteBufferAccessor> bytes = post(request, RawProducer.PRODUCE_VERSION);
        return () -> as.with(new ProduceResponseData(bytes.await(), RawProducer.PRODUCE_VERSION)
                .responses()
                .iterator()
                .next()
                .partitionResponses()
                .get(0)
                .errorCode());
    }

    public Pending<Grant> end(Grant as, boolean commits, short version) throws IOException {
        ApiMessage request = new EndTxnRequestData()
                .setTransactionalId(id)
                .setProducerId(as.producerId)
                .setProducerEpoch(as.epoch)
                .setCommitted(commits);
        Pending<ByteBufferAccessor> bytes = post(request, version);
        return () -> {
            EndTxnResponseData response = new EndTxnResponseData(bytes.await(), version);
            return response.producerId() < 0
                    ? as.with(response.errorCode())
                    : new Grant(Errors.forCode(response.errorCode()), response.producerId(), response.producerEpoch());
        };
    }

    /** Returns what the coordinator knows of the ID. */
    public TransactionState describe() throws IOException {
        short version = 0;
        ApiMessage request = new DescribeTransactionsRequestData().setTransactionalIds(List.of(id));
        return new DescribeTransactionsResponseData(post(request, version).await(), version)
                .transactionStates()
                .get(0);
    }

    private Pending<ByteBufferAccessor> post(ApiMessage request, short version) throws IOException {
        ApiKeys api = ApiKeys.forId(request.apiKey());
        connection.write(api, version, request);
        return () -> new ByteBufferAccessor(connection.read(api, version));
    }
}
