package io.tollgate.measure;

import java.io.Serializable;
import java.nio.ByteBuffer;
import java.util.SplittableRandom;
import java.util.zip.CRC32C;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/**
 * The batches of PagerDuty's flood. Each producer writes one record to one partition, and the
 * records have the times of 4.2 million producers an hour. At each offset, each partition has a new
 * producer.
 */
public record Day(String topic, int partitions, Ids ids, long firstTimeMs) implements Serializable {
    /** The order of the producer IDs. */
    public enum Ids {
        /** As a single broker assigns them. */
        ASCENDING,
        /** As three brokers assign them in turns, each from its own block of IDs. */
        OF_CLUSTER,
        /** As a client can make them up. */
        RANDOM
    }

    private static final int BROKERS = 3;
    /** The number of IDs that a broker gets from the controller at once. */
    private static final int BLOCK = 1_000;

    /** The least mean gap between the IDs in a partition. IDs without gaps would pack too well. */
    private static final int LEAST_ID_GAP = 20;

    private static final long PER_HOUR = 4_200_000;
    private static final long FIRST_ID = 1_000_000;

    // Positions in a record batch.
    private static final int LEADER_EPOCH_AT = 12;
    private static final int CHECKSUM_AT = 17;
    private static final int CHECKED_FROM = 21;
    private static final int FIRST_TIME_AT = 27;
    private static final int LAST_TIME_AT = 35;
    private static final int PRODUCER_ID_AT = 43;

    /** Returns a flood in which the last of so many producers gets the present time. */
    static Day endingNow(String topic, int partitions, Ids ids, long producers) {
        return new Day(topic, partitions, ids, System.currentTimeMillis() - msFor(producers));
    }

    private static long msFor(long producers) {
        return producers * 3_600_000 / PER_HOUR;
    }

    static ByteBuffer blankBatch() {
        SimpleRecord record = new SimpleRecord(0, null, new byte[1]);
        return MemoryRecords.withIdempotentRecords(Compression.NONE, 0, (short) 0, 0, record)
                .buffer();
    }

    /** Makes a blank batch the one that this partition has at this offset. */
    void fill(ByteBuffer batch, int partition, long offset) {
        long number = number(partition, offset);
        long timeMs = timeMs(number);
        batch.putLong(FIRST_TIME_AT, timeMs).putLong(LAST_TIME_AT, timeMs);
        batch.putLong(PRODUCER_ID_AT, producerId(number));
        CRC32C checksum = new CRC32C();
        checksum.update(batch.position(CHECKED_FROM));
        batch.putInt(CHECKSUM_AT, (int) checksum.getValue());
    }

    /** Returns the number of the flood's producer that has this offset in this partition. */
    long number(int partition, long offset) {
        // Which partition gets which of the producers is a matter of chance.
        int turn = new SplittableRandom(offset).nextInt(gap());
        return offset * gap() + (partition + turn) % gap();
    }

    private int gap() {
        return Math.max(LEAST_ID_GAP, partitions);
    }

    /** Returns the timestamp of the flood's producer with this number. */
    long timeMs(long number) {
        return firstTimeMs + msFor(number * partitions / gap());
    }

    /** Returns the ID of the flood's producer with this number. */
    long producerId(long number) {
        return switch (ids) {
            case ASCENDING -> FIRST_ID + number;
            case OF_CLUSTER -> {
                long ofBroker = number / BROKERS;
                long block = ofBroker / BLOCK * BROKERS + number % BROKERS;
                yield FIRST_ID + block * BLOCK + ofBroker % BLOCK;
            }
            case RANDOM -> new SplittableRandom(number).nextLong() >>> 1;
        };
    }

    /**
     * A partition's batches from one offset up to, and without, another, as a follower fetches
     * them.
     */
    MemoryRecords fetched(int partition, long from, long to) {
        ByteBuffer blank = blankBatch();
        int size = blank.remaining();
        ByteBuffer all = ByteBuffer.allocate((int) (to - from) * size);
        for (long offset = from; offset < to; offset++) {
            ByteBuffer batch = all.slice((int) (offset - from) * size, size).put(blank.rewind());
            fill(batch.putLong(0, offset).putInt(LEADER_EPOCH_AT, 0), partition, offset);
        }
        return MemoryRecords.readableRecords(all);
    }
}
