package io.tollgate.kafka.store.block;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.keep.snapshot.Damage;
import io.tollgate.kafka.store.map.PackedEntries;
import java.io.IOException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class BlockFormatTest {
    private final Random random = new Random(1);

    @Test
    void every_value_comes_back() {
        for (int round = 0; round < 500; round++) {
            List<PackedEntry> entries = Entries.extremeOnes(random.nextInt(1, BlockFormat.MAX_ENTRIES + 1), random);
            byte[] bytes = BlockFormat.encode(entries);
            assertEquals(entries, BlockFormat.decode(bytes));

            List<Long> ids = entries.stream().map(PackedEntry::producerId).toList();
            for (long id : List.of(ids.get(random.nextInt(ids.size())), Entries.anyLong(random))) {
                assertEquals(ids.indexOf(id), BlockFormat.indexOf(bytes, 0, id));
            }
        }
    }

    @Test
    void each_entry_can_be_read_alone() {
        for (int round = 0; round < 200; round++) {
            List<PackedEntry> entries = Entries.extremeOnes(random.nextInt(1, BlockFormat.MAX_ENTRIES + 1), random);
            Block block = new Block(entries);
            entries.forEach(entry -> assertEquals(entry, block.entryOf(entry.producerId())));
            assertArrayEquals(
                    entries.stream().mapToLong(PackedEntry::lastTimeMs).toArray(),
                    BlockFormat.lastTimesAt(block.bytes(), 0));
        }
    }

    @Test
    void an_insertion_gives_the_same_block_as_encoding_all_entries() {
        for (int round = 0; round < 3_000; round++) {
            List<PackedEntry> entries = Entries.extremeOnes(round % 2 == 0 ? 4 : BlockFormat.MAX_ENTRIES, random);
            if (entries.size() > 1) {
                Block whole = new Block(entries);
                PackedEntry entry = entries.remove(random.nextInt(entries.size()));
                Block inserted = new Block(entries).with(entry);
                assertArrayEquals(whole.bytes(), inserted.bytes());
                assertEquals(boundsOf(whole), boundsOf(inserted));
                assertNull(whole.with(entry));
            }
        }
        Block full = new Block(Entries.nonTransactionalOnes(1, BlockFormat.MAX_ENTRIES));
        assertNull(full.with(Entries.nonTransactional(0, 0)));
    }

    private static List<Number> boundsOf(Block block) {
        return List.of(
                block.firstId(),
                block.lastId(),
                block.count(),
                block.transactionalCount(),
                block.oldestTimeMs(),
                block.newestTimeMs(),
                block.highestRank(false));
    }

    @Test
    void a_new_producer_does_not_decode_the_later_entries() {
        Block whole = new Block(Entries.nonTransactionalOnes(1, 100));
        Block cut = new Block(Bounds.of(whole), Arrays.copyOf(whole.bytes(), whole.bytes().length - 1));
        List<PackedEntry> added = List.of(Entries.nonTransactional(0, 0));
        assertEquals(
                101, PackedEntries.EMPTY.withBlocks(List.of(cut)).with(added).count());
    }

    @Test
    void a_lookup_does_not_decode_the_later_entries() {
        Block whole = new Block(Entries.nonTransactionalOnes(0, 100));
        Block cut = new Block(Bounds.of(whole), Arrays.copyOf(whole.bytes(), whole.bytes().length - 1));
        assertEquals(
                Entries.nonTransactional(98, 98),
                PackedEntries.EMPTY.withBlocks(List.of(cut)).find(98));
    }

    @ParameterizedTest
    @ValueSource(ints = {5, 6, 7, 8, 128, 5_000})
    void an_entry_may_have_any_number_of_batches(int count) {
        long[] batches = random.longs(count * PackedEntry.FIELDS).toArray();
        for (int at = 0; at < batches.length; at += PackedEntry.FIELDS) {
            batches[at + PackedEntry.LAST_SEQUENCE] = random.nextInt();
            batches[at + PackedEntry.OFFSET_DELTA] = random.nextInt();
        }
        List<PackedEntry> entries =
                List.of(new PackedEntry(1, (short) 2, 3, 4, -1, batches), Entries.nonTransactional(2, 0));
        assertEquals(entries, BlockFormat.decode(BlockFormat.encode(entries)));
        assertEquals(entries.get(1), new Block(entries).entryOf(2));
    }

    @ParameterizedTest
    @CsvSource({
        "'', does not end",
        "00, number of entries",
        "8101, number of entries",
        "0205000000, do not rise",
        "02ffffffffffffffff7f010000, do not rise",
        "0105, ends too early",
        "010507ffffffff07, number of batches",
        "010508808004, epoch",
        "0105108080808010, coordinator epoch",
        "01058180808080100000, offset delta",
        "01054180808080100000, sequence",
        "01052080808080808080808080800100, does not end",
        "01050000, bytes after"
    })
    void it_says_what_is_wrong(String hex, String words) {
        byte[] bytes = HexFormat.of().parseHex(hex);
        String message = assertThrows(DamagedException.class, () -> BlockFormat.decode(bytes))
                .getMessage();
        assertTrue(message.contains(words), message);
    }

    @Test
    void any_bytes_are_damaged_or_a_block_that_can_be_packed_again() throws IOException {
        int rounds = 10_000;
        int found = 0;
        for (int round = 0; round < rounds; round++) {
            List<PackedEntry> entries =
                    round % 2 == 0 ? Entries.extremeOnes(6, random) : Entries.nonTransactionalOnes(round, 6);
            byte[] bytes = Damage.to(BlockFormat.encode(entries), 0, random);
            if (Damage.isFound(1 << 20, () -> BlockFormat.decode(bytes))) {
                found++;
            } else {
                List<PackedEntry> decoded = BlockFormat.decode(bytes);
                assertEquals(decoded, Entries.of(PackedEntries.EMPTY.with(decoded)));
            }
        }
        assertTrue(found > rounds / 2 && found < rounds, found + " were damaged");
    }
}
