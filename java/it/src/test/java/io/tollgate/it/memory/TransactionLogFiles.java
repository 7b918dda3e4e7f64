package io.tollgate.it.memory;

import io.tollgate.it.broker.BrokerProcess;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.UUID;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;

/**
 * The only partition of {@code __transaction_state}. It gets the records of past hours as copies of
 * real ones. That is far quicker than a flood, and no test has to wait for an ID to be old.
 */
final class TransactionLogFiles {
    static final String TOPIC = "__transaction_state";
    private static final int RECORDS_IN_BATCH = 1_000;
    private static final int PREFIX_BYTES_IN_BATCH = 500_000;

    private final Path directory;
    private final long createdMs = System.currentTimeMillis();

    /** Create it before the first client. */
    TransactionLogFiles(BrokerProcess broker) {
        directory = broker.data().resolve(TOPIC + "-0");
    }

    /** The batches that the broker has written to the first segment. */
    List<RecordBatch> batches() throws IOException {
        List<RecordBatch> batches = new ArrayList<>();
        MemoryRecords.readableRecords(ByteBuffer.wrap(Files.readAllBytes(segment(0))))
                .batches()
                .forEach(batches::add);
        return batches;
    }

    /**
     * Adds a segment while the broker is stopped.
     *
     * @param old the IDs that were last used at {@code timeMs} from now on
     * @param copies how many new IDs get the state of the first of them
     */
    void addPast(long timeMs, List<String> old, int copies) throws IOException {
        addPast(timeMs, old, copies, "orders-");
    }

    /** The same, but the names of the new IDs have this beginning. */
    void addPast(long timeMs, List<String> old, int copies, String prefix) throws IOException {
        List<SimpleRecord> records = new ArrayList<>();
        for (String id : old) {
            records.add(new SimpleRecord(timeMs, key(id), withTime(latestValue(id), timeMs)));
        }
        byte[] value = Utils.toArray(records.get(0).value());
        for (int n = 0; n < copies; n++) {
            records.add(new SimpleRecord(timeMs, key(prefix + new UUID(n, n)), value));
        }
        List<RecordBatch> batches = batches();
        RecordBatch last = batches.get(batches.size() - 1);
        try (OutputStream out = Files.newOutputStream(segment(last.nextOffset()))) {
            int perBatch = Math.min(RECORDS_IN_BATCH, PREFIX_BYTES_IN_BATCH / prefix.length());
            for (int from = 0; from < records.size(); from += perBatch) {
                SimpleRecord[] part = records.subList(from, Math.min(from + perBatch, records.size()))
                        .toArray(SimpleRecord[]::new);
                MemoryRecords batch = MemoryRecords.withRecords(
                        last.nextOffset() + from, Compression.NONE, last.partitionLeaderEpoch(), part);
                out.write(Utils.toArray(batch.buffer()));
            }
        }
    }

    private byte[] latestValue(String id) throws IOException {
        byte[] value = null;
        for (RecordBatch batch : batches()) {
            for (Record record : batch) {
                if (record.key().equals(ByteBuffer.wrap(key(id)))) {
                    value = Utils.toArray(record.value());
                }
            }
        }
        return value;
    }

    /** In each version of a value, the first time is that of the last update. */
    private byte[] withTime(byte[] value, long timeMs) {
        ByteBuffer fields = ByteBuffer.wrap(value);
        int at = 0;
        while (fields.getLong(at) < createdMs || fields.getLong(at) > System.currentTimeMillis()) {
            at++;
        }
        return fields.putLong(at, timeMs).array();
    }

    private static byte[] key(String id) {
        byte[] name = id.getBytes(StandardCharsets.UTF_8);
        short version = 0;
        return ByteBuffer.allocate(2 * Short.BYTES + name.length)
                .putShort(version)
                .putShort((short) name.length)
                .put(name)
                .array();
    }

    private Path segment(long offset) {
        return directory.resolve(String.format(Locale.ROOT, "%020d.log", offset));
    }
}
