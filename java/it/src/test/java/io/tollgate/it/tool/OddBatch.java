package io.tollgate.it.tool;

import io.tollgate.it.client.RawProducer;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** A batch of one record, with a header that Kafka's own client may refuse to write. */
record OddBatch(long producerId, int epoch, int sequence, int attributes, long timestamp) {
    private static final short PRODUCE_VERSION = 9;
    private static final int CRC_AT = 17;
    private static final int ATTRIBUTES_AT = 21;
    private static final int PRODUCER_AT = 43;

    static OddBatch of(long producerId, int sequence, long timestamp) {
        return new OddBatch(producerId, 0, sequence, 0, timestamp);
    }

    Errors send(RawProducer producer, String topic, int partition) throws IOException {
        var data = new ProduceRequestData.TopicProduceData().setName(topic);
        data.partitionData().add(new ProduceRequestData.PartitionProduceData().setIndex(partition).setRecords(records()));
        ProduceRequestData request = new ProduceRequestData().setAcks((short) 1).setTimeoutMs(5_000);
        request.topicData().add(data);
        var response = new ProduceResponseData(
                new ByteBufferAccessor(producer.call(ApiKeys.PRODUCE, PRODUCE_VERSION, request)), PRODUCE_VERSION);
        return Errors.forCode(response.responses().iterator().next().partitionResponses().get(0).errorCode());
    }

    private MemoryRecords records() {
        ByteBuffer bytes = MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(timestamp, new byte[8])).buffer();
        bytes.putShort(ATTRIBUTES_AT, (short) attributes);
        bytes.duplicate().position(PRODUCER_AT).putLong(producerId).putShort((short) epoch).putInt(sequence);
        CRC32C crc = new CRC32C();
        crc.update(bytes.duplicate().position(ATTRIBUTES_AT));
        return MemoryRecords.readableRecords(bytes.putInt(CRC_AT, (int) crc.getValue()));
    }
}
