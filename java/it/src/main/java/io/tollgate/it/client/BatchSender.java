package io.tollgate.it.client;

import io.tollgate.it.broker.BrokerProcess;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.function.IntFunction;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/**
 * A {@link RawProducer} for tests of producer state. It has an address and a clock of its own,
 * tells where a batch was stored, and makes many entries with little processor time. Not
 * thread-safe.
 */
public final class BatchSender implements AutoCloseable {
    private static final int PATIENCE_MS = 120_000;
    /** So few that their answers fit into the socket's buffer. */
    private static final int IN_FLIGHT = 8;

    private static final byte[] ANY_VALUE = new byte[8];

    /**
     * A broker that recognises a batch answers with the offset that it gave the first time.
     *
     * @param error the first error that any partition got, or NONE
     * @param offset in one of the partitions
     */
    public record Stored(Errors error, long offset) {
        public boolean passed() {
            return error == Errors.NONE;
        }
    }

    private final RawProducer connection;
    private long aheadMs;
    private byte[] key;

    /** @param address the client's own, in 127.0.0.0/8 */
    public BatchSender(BrokerProcess broker, String user, String address) throws IOException {
        this(new RawProducer(broker, user, PATIENCE_MS, address));
    }

    public BatchSender(RawProducer connection) {
        this.connection = connection;
    }

    public RawProducer connection() {
        return connection;
    }

    /** From now on the records' times are so far in the future, or in the past if negative. */
    public void setClockAhead(long ms) {
        aheadMs = ms;
    }

    /** From now on the records have this key, as a compacted topic demands. */
    public void setKey(String key) {
        this.key = key.getBytes(StandardCharsets.UTF_8);
    }

    /** Sends one record to partition 0. */
    public Stored send(String topic, long producerId, int sequence) throws IOException {
        return send(topic, 1, producerId, sequence);
    }

    /** Sends one record to each partition. */
    public Stored send(String topic, int partitions, long producerId, int sequence) throws IOException {
        post(null, topic, partitions, partition -> batch(producerId, sequence));
        return receive();
    }

    /** Sends a first transactional record to each partition. It tells the coordinator nothing. */
    public Stored sendTransactional(String transactionalId, String topic, int partitions, long producerId, short epoch)
            throws IOException {
        return sendTransactional(transactionalId, topic, partitions, producerId, epoch, 0);
    }

    public Stored sendTransactional(
            String transactionalId, String topic, int partitions, long producerId, short epoch, int sequence)
            throws IOException {
        post(
                transactionalId,
                topic,
                partitions,
                partition -> MemoryRecords.withTransactionalRecords(
                        Compression.NONE, producerId, epoch, sequence, record()));
        return receive();
    }

    /**
     * Starts producers that write to all partitions, with several requests in flight.
     *
     * @return how many got an error
     */
    public int flood(String topic, int partitions, long firstId, int producers) throws IOException {
        return pipeline(topic, partitions, producers, request -> partition -> batch(firstId + request, 0));
    }

    /**
     * Starts producers that write to one partition each. A request has one for every partition.
     *
     * @return how many requests got an error
     */
    public int scatter(String topic, int partitions, long firstId, int requests) throws IOException {
        return pipeline(
                topic,
                partitions,
                requests,
                request -> partition -> batch(firstId + (long) request * partitions + partition, 0));
    }

    private int pipeline(String topic, int partitions, int requests, IntFunction<IntFunction<MemoryRecords>> batches)
            throws IOException {
        int posted = 0;
        int failed = 0;
        for (int answered = 0; answered < requests; answered++) {
            while (posted < Math.min(requests, answered + IN_FLIGHT)) {
                post(null, topic, partitions, batches.apply(posted++));
            }
            failed += receive().passed() ? 0 : 1;
        }
        return failed;
    }

    private MemoryRecords batch(long producerId, int sequence) {
        return MemoryRecords.withIdempotentRecords(Compression.NONE, producerId, (short) 0, sequence, record());
    }

    private SimpleRecord record() {
        return new SimpleRecord(System.currentTimeMillis() + aheadMs, key, ANY_VALUE);
    }

    private void post(String transactionalId, String topic, int partitions, IntFunction<MemoryRecords> batches)
            throws IOException {
        TopicProduceData data = new TopicProduceData().setName(topic);
        for (int partition = 0; partition < partitions; partition++) {
            data.partitionData()
                    .add(new PartitionProduceData().setIndex(partition).setRecords(batches.apply(partition)));
        }
        ProduceRequestData request = new ProduceRequestData()
                .setTransactionalId(transactionalId)
                .setAcks((short) 1)
                .setTimeoutMs(PATIENCE_MS);
        request.topicData().add(data);
        connection.write(ApiKeys.PRODUCE, RawProducer.PRODUCE_VERSION, request);
    }

    private Stored receive() throws IOException {
        ProduceResponseData response = new ProduceResponseData(
                new ByteBufferAccessor(connection.read(ApiKeys.PRODUCE, RawProducer.PRODUCE_VERSION)),
                RawProducer.PRODUCE_VERSION);
        Stored stored = null;
        for (var partition : response.responses().iterator().next().partitionResponses()) {
            if (stored == null || stored.passed()) {
                stored = new Stored(Errors.forCode(partition.errorCode()), partition.baseOffset());
            }
        }
        return stored;
    }

    @Override
    public void close() {
        connection.close();
    }
}
