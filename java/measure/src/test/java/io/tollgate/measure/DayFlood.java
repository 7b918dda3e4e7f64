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
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/**
 * Sends a {@link Day} as fast as a broker takes it. Request n has the batches of offset n, and must
 * get that offset everywhere, also when it is sent again. The client only patches one frame, to
 * leave the processors to the broker.
 */
final class DayFlood implements AutoCloseable {
    static final int PARTITIONS = Day.PARTITIONS;
    private static final String TOPIC = Day.TOPIC;
    /** A version whose answers have a fixed layout. */
    private static final short VERSION = 7;
    /** So few that their answers fit into the socket's buffer. */
    private static final int IN_FLIGHT = 16;

    private static final int PATIENCE_MS = 120_000;

    /** An answer begins with its correlation ID, a topic, and the number of partitions. */
    private static final int ANSWER_HEAD = 4 + 4 + 2 + TOPIC.length() + 4;
    /** A partition's number, error code, offset, append time and first offset. */
    private static final int ANSWER_ROW = 4 + 2 + 8 + 8 + 8;

    private final Socket socket;
    private final DataInputStream in;
    private final ByteBuffer frame = ByteBuffer.allocate(4_096);
    private final List<ByteBuffer> batches = new ArrayList<>();
    private final Day day;
    private long requests;

    /**
     * Creates the topic.
     *
     * @param producers of the whole flood, whose last record gets the present time
     */
    DayFlood(BrokerProcess broker, long producers) throws IOException, InterruptedException {
        broker.createTopic(TOPIC, PARTITIONS);
        day = Day.endingNow(producers);
        buildFrame();
        socket = new Socket("127.0.0.1", broker.port());
        socket.setTcpNoDelay(true);
        socket.setSoTimeout(PATIENCE_MS);
        in = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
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
        for (int partition = 0; partition < PARTITIONS; partition++) {
            ByteBuffer batch = Day.blankBatch();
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
     * As {@link #send}, but inside the broker and as a follower does it, which is many times
     * faster.
     */
    void replicate(LogProbeMBean probe, long producers) {
        long end = requests + producers / PARTITIONS;
        probe.replicate(day, requests, end);
        requests = end;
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
        for (int partition = 0; partition < PARTITIONS; partition++) {
            day.fill(batches.get(partition), partition, request);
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
