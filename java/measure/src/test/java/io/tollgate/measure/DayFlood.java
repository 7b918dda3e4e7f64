package io.tollgate.measure;

import io.tollgate.it.broker.BrokerProcess;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.zip.CRC32C;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/**
 * PagerDuty's flood, as fast as a broker takes it. Each producer writes one record to one of 20
 * partitions. The records' times are those of 4.2 million producers an hour.
 *
 * <p>A request has a new producer for each partition, so request n must get offset n everywhere,
 * also when it is sent again. The client only patches one frame, to leave the processors to the
 * broker.
 */
final class DayFlood implements AutoCloseable {
    static final int PARTITIONS = 20;
    private static final String TOPIC = "flooded";
    private static final long PER_HOUR = 4_200_000;
    private static final long FIRST_ID = 1_000_000;
    /** A version whose answers have a fixed layout. */
    private static final short VERSION = 7;
    /** So few that their answers fit into the socket's buffer. */
    private static final int IN_FLIGHT = 16;

    private static final int PATIENCE_MS = 120_000;

    // Positions in a record batch.
    private static final int CHECKSUM_AT = 17;
    private static final int CHECKED_FROM = 21;
    private static final int FIRST_TIME_AT = 27;
    private static final int LAST_TIME_AT = 35;
    private static final int PRODUCER_ID_AT = 43;
    /** An answer begins with its correlation ID, a topic, and the number of partitions. */
    private static final int ANSWER_HEAD = 4 + 4 + 2 + TOPIC.length() + 4;
    /** A partition's number, error code, offset, append time and first offset. */
    private static final int ANSWER_ROW = 4 + 2 + 8 + 8 + 8;

    private final Socket socket;
    private final DataInputStream in;
    private final ByteBuffer frame = ByteBuffer.allocate(4_096);
    private final List<ByteBuffer> batches = new ArrayList<>();
    private final CRC32C checksum = new CRC32C();
    private final long firstTimeMs;
    private long requests;

    /**
     * Creates the topic.
     *
     * @param producers of the whole flood, whose last record gets the present time
     */
    DayFlood(BrokerProcess broker, long producers) throws IOException, InterruptedException {
        broker.createTopic(TOPIC, PARTITIONS);
        firstTimeMs = System.currentTimeMillis() - msFor(producers);
        buildFrame();
        socket = new Socket("127.0.0.1", broker.port());
        socket.setTcpNoDelay(true);
        socket.setSoTimeout(PATIENCE_MS);
        in = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
    }

    private static long msFor(long producers) {
        return producers * 3_600_000 / PER_HOUR;
    }

    private void buildFrame() {
        short none = -1;
        short acks = 1;
        frame.putInt(0).putShort(ApiKeys.PRODUCE.id).putShort(VERSION).putInt(0);
        putString("flood");
        // No transactional ID, and one topic.
        frame.putShort(none).putShort(acks).putInt(PATIENCE_MS).putInt(1);
        putString(TOPIC);
        frame.putInt(PARTITIONS);
        SimpleRecord record = new SimpleRecord(0, null, new byte[1]);
        for (int partition = 0; partition < PARTITIONS; partition++) {
            ByteBuffer batch = MemoryRecords.withIdempotentRecords(Compression.NONE, 0, (short) 0, 0, record)
                    .buffer();
            frame.putInt(partition).putInt(batch.remaining());
            batches.add(frame.slice(frame.position(), batch.remaining()));
            frame.put(batch);
        }
        frame.putInt(0, frame.position() - Integer.BYTES);
    }

    private void putString(String text) {
        frame.putShort((short) text.length()).put(text.getBytes(StandardCharsets.US_ASCII));
    }

    long sent() {
        return requests * PARTITIONS;
    }

    /** Starts so many more producers, rounded down to whole requests. */
    void send(long producers) throws IOException {
        long end = requests + producers / PARTITIONS;
        long posted = requests;
        for (; requests < end; requests++) {
            while (posted < Math.min(end, requests + IN_FLIGHT)) {
                post(posted++);
            }
            receive(requests);
        }
    }

    /**
     * Sends requests again: the first, the last, and others evenly between them.
     *
     * @return the number of batches, all of which the broker has recognised
     */
    long retry(int samples) throws IOException {
        for (int i = 0; i < samples; i++) {
            long request = i * (requests - 1) / (samples - 1);
            post(request);
            receive(request);
        }
        return (long) samples * PARTITIONS;
    }

    private void post(long request) throws IOException {
        // Which partition gets which of the request's producers is a matter of chance.
        int turn = new SplittableRandom(request).nextInt(PARTITIONS);
        for (int i = 0; i < PARTITIONS; i++) {
            long producer = request * PARTITIONS + (i + turn) % PARTITIONS;
            long timeMs = firstTimeMs + msFor(producer);
            ByteBuffer batch = batches.get(i);
            batch.putLong(FIRST_TIME_AT, timeMs).putLong(LAST_TIME_AT, timeMs);
            batch.putLong(PRODUCER_ID_AT, FIRST_ID + producer);
            checksum.reset();
            checksum.update(batch.position(CHECKED_FROM));
            batch.putInt(CHECKSUM_AT, (int) checksum.getValue());
        }
        socket.getOutputStream().write(frame.array(), 0, frame.position());
    }

    private void receive(long request) throws IOException {
        ByteBuffer answer = ByteBuffer.allocate(in.readInt());
        in.readFully(answer.array());
        for (int at = ANSWER_HEAD; at < ANSWER_HEAD + PARTITIONS * ANSWER_ROW; at += ANSWER_ROW) {
            Errors error = Errors.forCode(answer.getShort(at + 4));
            long offset = answer.getLong(at + 4 + 2);
            if (error != Errors.NONE || offset != request) {
                throw new AssertionError("request " + request + " got " + error + " and offset " + offset
                        + " in partition " + answer.getInt(at));
            }
        }
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
