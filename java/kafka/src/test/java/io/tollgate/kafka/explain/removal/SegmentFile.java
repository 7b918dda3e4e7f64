package io.tollgate.kafka.explain.removal;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** A segment of batches that Kafka's own code has encoded, with an index like an active one's. */
final class SegmentFile {
    private static final int INDEX_INTERVAL_BYTES = 4_096;

    final Path path;
    private final long baseOffset;
    private final ByteArrayOutputStream batches = new ByteArrayOutputStream();
    private final ByteBuffer index = ByteBuffer.allocate(1 << 16);
    private long nextOffset;
    private int indexed;

    SegmentFile(Path directory, long baseOffset) {
        this.path = directory.resolve(String.format(Locale.ROOT, "%020d.log", baseOffset));
        this.baseOffset = baseOffset;
        this.nextOffset = baseOffset;
    }

    SegmentFile add(long producerId, int epoch, int sequence, int valueBytes) {
        if (batches.size() - indexed > INDEX_INTERVAL_BYTES) {
            indexed = batches.size();
            index.putInt((int) (nextOffset - baseOffset)).putInt(indexed);
        }
        ByteBuffer batch = MemoryRecords.withIdempotentRecords(
                        nextOffset++,
                        Compression.NONE,
                        producerId,
                        (short) epoch,
                        sequence,
                        0,
                        new SimpleRecord(new byte[valueBytes]))
                .buffer();
        batches.write(batch.array(), batch.arrayOffset(), batch.limit());
        return this;
    }

    /** Adds producers with one batch each. */
    SegmentFile addLeak(long firstId, int producers) {
        for (int i = 0; i < producers; i++) {
            add(firstId + i, 0, 0, 8);
        }
        return this;
    }

    /** Leaves out an offset, as compaction does. */
    SegmentFile skip() {
        nextOffset++;
        return this;
    }

    long bytes() {
        return batches.size();
    }

    SegmentFile write() throws IOException {
        Files.write(path, batches.toByteArray());
        Files.write(Path.of(path.toString().replace(".log", ".index")), index.array());
        return this;
    }
}
