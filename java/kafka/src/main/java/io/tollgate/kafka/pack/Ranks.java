package io.tollgate.kafka.pack;

import java.util.Arrays;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.LongStream;

/**
 * The {@linkplain PackedEntry#rank ranks} of some entries of a log, by kind. Above {@value
 * #MAX_BLOCKS} blocks it is a sample, so it takes little time and memory however many there are.
 *
 * @param nonTransactional of entries without transactions, in rising order
 * @param transactional of the others, in rising order
 * @param stride for how many entries each rank stands
 */
public record Ranks(long[] nonTransactional, long[] transactional, int stride) {
    private static final int MAX_BLOCKS = 512;

    public static Ranks of(List<Block> blocks, List<PackedEntry> unpacked, Predicate<PackedEntry> filter) {
        int stride = 1 + (blocks.size() + unpacked.size() / BlockFormat.MAX_ENTRIES) / MAX_BLOCKS;
        LongStream.Builder nonTransactional = LongStream.builder();
        LongStream.Builder transactional = LongStream.builder();
        for (int i = stride / 2; i < blocks.size(); i += stride) {
            for (PackedEntry entry : blocks.get(i).entries()) {
                add(entry, filter, nonTransactional, transactional);
            }
        }
        for (int i = stride / 2; i < unpacked.size(); i += stride) {
            add(unpacked.get(i), filter, nonTransactional, transactional);
        }
        return new Ranks(sorted(nonTransactional), sorted(transactional), stride);
    }

    private static void add(
            PackedEntry entry,
            Predicate<PackedEntry> filter,
            LongStream.Builder nonTransactional,
            LongStream.Builder transactional) {
        if (filter.test(entry)) {
            (entry.isTransactional() ? transactional : nonTransactional).add(entry.rank());
        }
    }

    private static long[] sorted(LongStream.Builder ranks) {
        long[] sorted = ranks.build().toArray();
        Arrays.sort(sorted);
        return sorted;
    }
}
