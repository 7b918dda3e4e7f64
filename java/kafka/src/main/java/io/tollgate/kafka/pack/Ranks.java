package io.tollgate.kafka.pack;

import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.LongStream;

/**
 * The {@linkplain PackedEntry#rank ranks} of some producer entries of a log. The lower an entry's
 * rank, the longer its producer has been idle. Transactional and non-transactional entries have
 * separate scales. Above about 65,000 entries, the arrays hold only a sample, which bounds the time
 * and the memory.
 *
 * @param nonTransactional the ranks of the non-transactional entries, in ascending order
 * @param transactional the ranks of the transactional entries, in ascending order
 * @param stride the number of entries that each rank stands for; 1 if all entries were read
 */
public record Ranks(long[] nonTransactional, long[] transactional, int stride) {
    private static final int MAX_BLOCKS = 512;

    /** Returns the ranks of those entries, packed in blocks or unpacked, that pass the filter. */
    public static Ranks of(List<Block> blocks, List<PackedEntry> unpacked, Predicate<PackedEntry> filter) {
        return of(blocks, unpacked, filter, PackedEntry::rank);
    }

    /**
     * Returns the same sample, with what {@code rank} returns in place of each entry's own rank.
     */
    static Ranks of(
            List<Block> blocks,
            List<PackedEntry> unpacked,
            Predicate<PackedEntry> filter,
            ToLongFunction<PackedEntry> rank) {
        int stride = 1 + (blocks.size() + unpacked.size() / BlockFormat.MAX_ENTRIES) / MAX_BLOCKS;
        LongStream.Builder nonTransactional = LongStream.builder();
        LongStream.Builder transactional = LongStream.builder();
        Consumer<PackedEntry> add = entry -> {
            if (filter.test(entry)) {
                (entry.isTransactional() ? transactional : nonTransactional).add(rank.applyAsLong(entry));
            }
        };
        for (int i = stride / 2; i < blocks.size(); i += stride) {
            blocks.get(i).entries().forEach(add);
        }
        for (int i = stride / 2; i < unpacked.size(); i += stride) {
            add.accept(unpacked.get(i));
        }
        return new Ranks(sorted(nonTransactional), sorted(transactional), stride);
    }

    private static long[] sorted(LongStream.Builder ranks) {
        long[] sorted = ranks.build().toArray();
        Arrays.sort(sorted);
        return sorted;
    }
}
