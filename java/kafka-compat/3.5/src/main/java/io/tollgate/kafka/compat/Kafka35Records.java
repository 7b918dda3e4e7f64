package io.tollgate.kafka.compat;

import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.record.MemoryRecords;

/** 3.5 to 4.2. */
@NeedsPrivateField(
        owner = "org.apache.kafka.common.record.MemoryRecords",
        field = "buffer",
        type = "java.nio.ByteBuffer")
public final class Kafka35Records implements Records {
    /** Its accessor buffer() makes a copy, which the compiler of JDK 25 does not always remove. */
    private static final VarHandle BUFFER = PrivateField.of(MemoryRecords.class, "buffer", ByteBuffer.class);

    @Override
    public ByteBuffer buffer(PartitionProduceData partition) {
        return partition.records() instanceof MemoryRecords memory ? (ByteBuffer) BUFFER.get(memory) : null;
    }
}
