package io.tollgate.kafka.admit.seen;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.LongBuffer;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.Test;

/**
 * Tests how a table grows, and who gets its slots when it is full. {@link SeenFloodsTest} compares
 * it with a model.
 */
class BitmapTableTest {
    private static final int MAX_BYTES = 64 << 10;
    /** More bitmaps than the table has slots. */
    private static final int FLOOD = 8_000;

    private static final long DAY = 86_400_000;

    private final Random random = new Random(1);
    private final BitmapTable table = new BitmapTable(MAX_BYTES, this::allocate);
    private long allocatedBytes;

    private LongBuffer allocate(int bytes) {
        allocatedBytes += bytes;
        return LongBuffer.allocate(bytes / Long.BYTES);
    }

    /** Adds new bitmaps to a group at time 0, and returns their hashes. */
    private long[] add(int group, int bitmaps) {
        long[] hashes = random.longs(bitmaps).toArray();
        for (long hash : hashes) {
            table.add(hash, group, 1, 0);
        }
        return hashes;
    }

    private long kept(long[] hashes) {
        return Arrays.stream(hashes).filter(hash -> table.get(hash, 0) != 0).count();
    }

    @Test
    void a_few_bitmaps_take_little_of_the_memory() {
        add(1, 20);
        assertTrue(allocatedBytes < MAX_BYTES / 16, allocatedBytes + " bytes");
    }

    @Test
    void a_full_table_reports_no_drop_once_its_bitmaps_have_expired() {
        add(1, FLOOD);
        assertTrue(random.longs(1_000).allMatch(hash -> table.add(hash, 1, 1, 30 * DAY)));
    }

    @Test
    void a_small_group_whose_bitmaps_change_often_loses_none_to_a_flood() {
        long[] busy = add(1, 100);
        for (int change = 0; change < 2 * FLOOD; change++) {
            table.add(busy[change % busy.length], 1, 1L << change % Long.SIZE, 0);
        }
        add(2, FLOOD);
        assertEquals(busy.length, kept(busy));
    }

    @Test
    void two_floods_get_the_same_share_whichever_made_the_table_grow() {
        long[] first = add(1, FLOOD);
        long[] second = add(2, FLOOD);
        assertEquals(kept(first), kept(second), 10);
    }
}
