package io.tollgate.kafka.keep.snapshot;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.store.block.Entries;
import io.tollgate.kafka.store.block.PackedEntry;
import io.tollgate.kafka.store.file.PackedFileWriter;
import io.tollgate.kafka.store.map.ImmutableEntries;
import io.tollgate.kafka.store.map.PackedEntries;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SelectionTest {
    private static final Comparator<PackedEntry> FIRST_TO_CHOOSE = Comparator.comparing(PackedEntry::hasOpenTransaction)
            .thenComparingLong(PackedEntry::rank)
            .reversed();

    private final Random random = new Random(4);

    /** Their ranks differ, and have nothing to do with their IDs. */
    private List<PackedEntry> mixed(int count) {
        List<Integer> ranks = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            ranks.add(i);
        }
        Collections.shuffle(ranks, random);
        List<PackedEntry> entries = new ArrayList<>();
        for (int id = 0; id < count; id++) {
            entries.add(
                    switch (random.nextInt(20)) {
                        case 0 -> Entries.open(id, ranks.get(id));
                        case 1, 2, 3, 4 -> Entries.committed(id, ranks.get(id));
                        default -> Entries.nonTransactional(id, ranks.get(id));
                    });
        }
        return entries;
    }

    private ImmutableEntries partlyPacked(List<PackedEntry> entries) {
        List<PackedEntry> unpacked = new ArrayList<>();
        List<PackedEntry> packed = new ArrayList<>();
        entries.forEach(entry -> (entry.canBePacked() && random.nextInt(4) > 0 ? packed : unpacked).add(entry));
        return Entries.inHeap(unpacked, PackedEntries.EMPTY.with(packed));
    }

    @Test
    void it_takes_all_open_transactions_and_then_the_newest_of_either_kind() {
        for (int round = 0; round < 200; round++) {
            List<PackedEntry> entries = mixed(random.nextInt(600));
            int maxEntries = random.nextInt(round % 2 == 0 ? 100 : 700);
            ImmutableEntries immutable = partlyPacked(entries);
            Selection selection = new Selection(immutable, maxEntries, PackedEntry::rank);

            long open = entries.stream().filter(PackedEntry::hasOpenTransaction).count();
            List<PackedEntry> expected = entries.stream()
                    .sorted(FIRST_TO_CHOOSE)
                    .limit(Math.max(maxEntries, open))
                    .toList();
            assertEquals(
                    expected,
                    selection.chosen().stream().sorted(FIRST_TO_CHOOSE).toList());
        }
    }

    @Test
    void the_packed_file_gets_each_entry_without_an_open_transaction(@TempDir Path folder) throws IOException {
        for (int round = 0; round < 200; round++) {
            List<PackedEntry> entries = mixed(random.nextInt(600));
            Selection selection = new Selection(partlyPacked(entries), random.nextInt(700), PackedEntry::rank);
            List<PackedEntry> inFile = new ArrayList<>();
            try (PackedFileWriter out = new PackedFileWriter(folder.resolve("file-" + round))) {
                out.onBlock(block -> inFile.addAll(block.entries()));
                selection.writeFile(out);
                out.flush();
            }

            List<PackedEntry> expected = entries.stream()
                    .filter(entry -> !entry.hasOpenTransaction())
                    .map(PackedEntry::asInSnapshot)
                    .sorted(PackedEntry.BY_ID)
                    .toList();
            assertEquals(
                    expected, inFile.stream().map(PackedEntry::asInSnapshot).toList());
        }
    }

    @Test
    void entries_of_the_same_age_do_not_crowd_out_a_newer_one() {
        List<PackedEntry> entries = new ArrayList<>();
        for (int id = 0; id < 1_000; id++) {
            entries.add(Entries.committed(id, id == 0 ? 8 : 7));
        }
        List<PackedEntry> chosen = new Selection(
                        Entries.inHeap(List.of(), PackedEntries.EMPTY.with(entries)), 10, PackedEntry::rank)
                .chosen();
        assertEquals(10, chosen.size());
        assertTrue(chosen.contains(entries.get(0)));
    }

    @ParameterizedTest(name = "the few are transactional: {0}")
    @ValueSource(booleans = {true, false})
    void a_few_new_entries_are_not_displaced_by_the_other_kind(boolean areTransactional) {
        List<PackedEntry> entries = new ArrayList<>();
        for (int id = 0; id < 140_000; id++) {
            long rank = id < 20 ? 200_000 + id : id;
            entries.add(
                    (id < 20) == areTransactional ? Entries.committed(id, rank) : Entries.nonTransactional(id, rank));
        }
        ImmutableEntries immutable = Entries.inHeap(List.of(), PackedEntries.EMPTY.with(entries));
        List<PackedEntry> chosen = new Selection(immutable, 10_000, PackedEntry::rank).chosen();
        assertEquals(10_000, chosen.size());
        assertTrue(chosen.containsAll(entries.subList(0, 20)));
    }

    @Test
    void a_flood_leaves_a_few_places_to_idle_transactional_producers() {
        List<PackedEntry> entries = new ArrayList<>();
        for (int id = 0; id < 10_000; id++) {
            entries.add(id < 500 ? Entries.committed(id, id) : Entries.nonTransactional(id, id));
        }
        ImmutableEntries immutable = Entries.inHeap(List.of(), PackedEntries.EMPTY.with(entries));
        Set<PackedEntry> expected = new HashSet<>(entries.subList(400, 500));
        expected.addAll(entries.subList(6_900, 10_000));
        assertEquals(expected, Set.copyOf(new Selection(immutable, 3_200, PackedEntry::rank).chosen()));
    }

    @Test
    void in_a_large_log_it_finds_the_newest_and_keeps_the_limit() {
        List<PackedEntry> entries = new ArrayList<>(Entries.nonTransactionalOnes(0, 140_000));
        // An old producer that has just written.
        entries.set(3, Entries.nonTransactional(3, 140_000));
        ImmutableEntries immutable = Entries.inHeap(List.of(), PackedEntries.EMPTY.with(entries));

        Set<PackedEntry> chosen = Set.copyOf(new Selection(immutable, 10_000, PackedEntry::rank).chosen());
        assertEquals(10_000, chosen.size());
        assertTrue(chosen.containsAll(entries.subList(130_001, 140_000)));
        assertTrue(chosen.contains(entries.get(3)));
    }
}
