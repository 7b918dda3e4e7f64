package io.tollgate.measure;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.Topics;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/**
 * Sends a {@link Day} as fast as a broker takes it. Request n has the batches of offset n, and must
 * get that offset everywhere, also when it is sent again. The client only patches one frame, to
 * leave the processors to the broker.
 */
final class DayFlood implements AutoCloseable {
    /** A version whose answers have a fixed layout. */
    private static final short VERSION = 7;
    /** So few that their answers fit into the socket's buffer. */
    private static final int IN_FLIGHT = 16;

    private static final int PATIENCE_MS = 120_000;

    /** An answer begins with its correlation ID, a topic's name, and the number of partitions. */
    private static final int ANSWER_HEAD_WITHOUT_NAME = 4 + 4 + 2 + 4;
    /** A partition's number, error code, offset, append time and first offset. */
    private static final int ANSWER_ROW = 4 + 2 + 8 + 8 + 8;

    private final BrokerProcess broker;
    private final Day day;
    private final ByteBuffer frame;
    private final List<ByteBuffer> batches = new ArrayList<>();
    /** Draws the retries. A retry unpacks its entry, so each sample needs other producers. */
    private final SplittableRandom random = new SplittableRandom(1);

    private Socket socket;
    private DataInputStream in;
    private long requests;

    /** Creates a topic of 20 partitions, for a flood of so many producers with ascending IDs. */
    DayFlood(BrokerProcess broker, long producers) throws IOException, InterruptedException {
        this(broker, Day.endingNow("flooded", 20, Day.Ids.ASCENDING, producers));
    }

    /** Creates the day's topic. */
    DayFlood(BrokerProcess broker, Day day) throws IOException, InterruptedException {
        this.broker = broker;
        this.day = day;
        broker.createTopic(day.topic(), day.partitions());
        frame = ByteBuffer.allocate(1_024 + 128 * day.partitions());
        buildFrame();
        connect();
    }

    /** Connects again after a restart of the broker, once it serves the topic. */
    void reconnect() throws IOException, InterruptedException {
        socket.close();
        try (Admin admin = broker.admin()) {
            Topics.awaitLeaders(admin, day.topic(), day.partitions());
        }
        connect();
    }

    private void connect() throws IOException {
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
        putString(day.topic());
        frame.putInt(day.partitions());
        for (int partition = 0; partition < day.partitions(); partition++) {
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
        return requests * day.partitions();
    }

    /** Starts so many more producers, rounded down to whole requests. */
    void send(long producers) throws IOException {
        long end = requests + producers / day.partitions();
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
        long end = requests + producers / day.partitions();
        probe.replicate(day, requests, end);
        requests = end;
    }

    /**
     * As {@link #replicate}, beside another writer in the first partition. Returns that writer's
     * longest wait outside a roll, in milliseconds. The flood must have begun.
     */
    double replicateBesideWriter(LogProbeMBean probe, long producers) throws Exception {
        long from = requests;
        requests += producers / day.partitions();
        return probe.replicateBesideWriter(day, from, requests);
    }

    /** Sends the first, the last and random other requests again. Each must be recognised. */
    void retry(int samples) throws IOException {
        LongStream all = LongStream.concat(LongStream.of(0, requests - 1), random.longs(samples - 2, 0, requests));
        for (long request : all.toArray()) {
            post(request);
            receive(request);
        }
    }

    /** Appends random batches again inside the broker. Each must be recognised. */
    void retryInside(LogProbeMBean probe, int retries) throws IOException {
        assertEquals(retries, probe.retry(day, requests, retries, random.nextLong()), "recognised retries");
    }

    private void post(long request) throws IOException {
        for (int partition = 0; partition < day.partitions(); partition++) {
            day.fill(batches.get(partition), partition, request);
        }
        socket.getOutputStream().write(frame.array(), 0, frame.position());
    }

    private void receive(long request) throws IOException {
        ByteBuffer answer = ByteBuffer.allocate(in.readInt());
        in.readFully(answer.array());
        int head = ANSWER_HEAD_WITHOUT_NAME + day.topic().length();
        for (int at = head; at < head + day.partitions() * ANSWER_ROW; at += ANSWER_ROW) {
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
