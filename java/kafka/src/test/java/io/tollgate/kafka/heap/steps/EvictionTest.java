package io.tollgate.kafka.heap.steps;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.heap.policy.EvictionCutoff;
import io.tollgate.kafka.heap.policy.EvictionCutoff.Scope;
import io.tollgate.kafka.heap.policy.Plan.EvictionTier;
import io.tollgate.kafka.heap.policy.Plan.SizeLimit;
import io.tollgate.kafka.heap.state.IdleClock.History;
import io.tollgate.kafka.heap.state.IdleClock.OffsetSample;
import io.tollgate.kafka.heap.state.LogView;
import io.tollgate.kafka.pack.Block;
import io.tollgate.kafka.pack.Entries;
import io.tollgate.kafka.pack.PackedEntries;
import io.tollgate.kafka.pack.PackedEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;

/** Drawn logs and limits. The checks look at each entry, and trust no summary of a block. */
@TestInstance(Lifecycle.PER_CLASS)
class EvictionTest {
    private static final int SPAN = 1_000;
    private static final long SMALL_TOPIC_BYTES = 1_000;

    private record Drawn(long seed, List<LogView> views, List<EvictionTier> tiers, List<Eviction> evictions) {}

    private final List<Drawn> all =
            LongStream.rangeClosed(1, 500).mapToObj(EvictionTest::draw).toList();

    private static Drawn draw(long seed) {
        Random random = new Random(new SplittableRandom(seed).nextLong());
        List<LogView> views = Stream.generate(() -> anyLog(random))
                .limit(1 + random.nextInt(6))
                .toList();
        long bytes = views.stream().mapToLong(view -> view.packed().heapBytes()).sum();
        long[] limits = random.longs(3, 2_000, 2_001 + (bytes >> random.nextInt(3)))
                .sorted()
                .toArray();
        List<EvictionTier> tiers = List.of(
                new EvictionTier(Scope.EXPIRED, false, new SizeLimit(limits[0], 0, 0)),
                new EvictionTier(Scope.IDLE_NON_TRANSACTIONAL, true, limit(limits[0])),
                new EvictionTier(Scope.IDLE, true, limit(limits[1])),
                new EvictionTier(Scope.IDLE, false, limit(limits[1])),
                new EvictionTier(Scope.ACTIVE, true, limit(limits[2])));
        return new Drawn(seed, views, tiers, Eviction.decide(views, tiers, SMALL_TOPIC_BYTES));
    }

    private static SizeLimit limit(long bytes) {
        return new SizeLimit(bytes, bytes - bytes / 16, 0);
    }

    private static LogView anyLog(Random random) {
        int count = random.nextInt(SPAN) >> random.nextInt(4);
        List<PackedEntry> entries = random.nextInt(10) == 0 ? Entries.extremeOnes(count, random) : flood(count, random);
        return new LogView(
                "topic-" + random.nextInt(3),
                PackedEntries.EMPTY.with(entries),
                random.nextInt(4) == 0,
                random.nextInt(4) == 0 ? random.nextInt(SPAN) : -1,
                random.nextBoolean() ? new OffsetSample(0, random.nextInt(SPAN), random.nextInt(SPAN)) : null,
                random.nextInt(3) == 0 ? new History(random.nextInt(SPAN), random.nextInt(SPAN)) : null);
    }

    private static List<PackedEntry> flood(int count, Random random) {
        boolean hasScatteredIds = random.nextInt(3) == 0;
        boolean hasFallingTimes = random.nextInt(3) == 0;
        int transactionalPercent = 50 * random.nextInt(3);
        List<PackedEntry> entries = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            long id = hasScatteredIds ? random.nextLong(1L << 40) : i;
            long offset = i * SPAN / count;
            long timeMs = hasFallingTimes ? SPAN - offset : offset;
            int coordinatorEpoch = random.nextInt(100) < transactionalPercent ? 0 : PackedEntry.NONE;
            long[] batch = {0, offset, 0, timeMs};
            entries.add(new PackedEntry(id, (short) 0, coordinatorEpoch, timeMs, PackedEntry.NONE, batch));
        }
        return entries;
    }

    private void forEachSeed(Consumer<Drawn> check) {
        for (Drawn drawn : all) {
            try {
                check.accept(drawn);
            } catch (AssertionError e) {
                throw new AssertionError("seed " + drawn.seed + ": " + e.getMessage(), e);
            }
        }
    }

    private static long bytesOfTopic(LogView log, Drawn drawn) {
        return drawn.views.stream()
                .filter(view -> view.topic().equals(log.topic()))
                .mapToLong(view -> view.packed().heapBytes())
                .sum();
    }

    /** What the logs would take if all entries within each log's scope were evicted. */
    private static long bytesWithout(Function<LogView, Scope> scopeOf, Drawn drawn) {
        return drawn.views.stream()
                .map(view -> Entries.of(view.packed()).stream()
                        .filter(view.evictable(scopeOf.apply(view)).negate())
                        .toList())
                .mapToLong(left -> PackedEntries.EMPTY.with(left).heapBytes())
                .sum();
    }

    @Test
    void the_seeds_reach_each_tier() {
        for (int index = 0; index < all.get(0).tiers.size(); index++) {
            int tier = index;
            Predicate<Drawn> reaches =
                    drawn -> drawn.evictions.stream().anyMatch(one -> one.tier() == drawn.tiers.get(tier));
            assertTrue(all.stream().filter(reaches).count() >= 20, "tier " + tier);
        }
    }

    @Test
    void no_tier_acts_if_expired_entries_are_enough_and_no_active_entry_is_evicted_if_idle_ones_are() {
        forEachSeed(drawn -> drawn.evictions.stream()
                .map(Eviction::tier)
                .distinct()
                .forEach(tier -> {
                    Function<LogView, Scope> milder =
                            view -> tier.scope() == Scope.ACTIVE ? idleIn(view, drawn) : Scope.EXPIRED;
                    assertTrue(
                            tier.scope() == Scope.EXPIRED
                                    || bytesWithout(milder, drawn)
                                            > tier.limit().bytes(),
                            tier.toString());
                }));
    }

    /** The milder tiers may leave a large topic small, and its history then stays. */
    private static Scope idleIn(LogView log, Drawn drawn) {
        long left = 0;
        for (int index = 0; index < drawn.views.size(); index++) {
            if (drawn.views.get(index).topic().equals(log.topic())) {
                left += keptByFirstThreeTiers(index, drawn);
            }
        }
        return left > SMALL_TOPIC_BYTES ? Scope.IDLE : Scope.IDLE_MEASURED;
    }

    private static long keptByFirstThreeTiers(int log, Drawn drawn) {
        return drawn.evictions.stream()
                .filter(one -> one.log() == log && drawn.tiers.indexOf(one.tier()) < 3)
                .mapToLong(Eviction::keptBytes)
                .reduce(drawn.views.get(log).packed().heapBytes(), Math::min);
    }

    @Test
    void the_tiers_come_in_order_and_none_frees_more_than_its_target_demands() {
        forEachSeed(drawn -> {
            long[] left = drawn.views.stream()
                    .mapToLong(view -> view.packed().heapBytes())
                    .toArray();
            int reached = 0;
            for (Eviction eviction : drawn.evictions) {
                assertTrue(drawn.tiers.indexOf(eviction.tier()) >= reached);
                reached = drawn.tiers.indexOf(eviction.tier());
                left[eviction.log()] = eviction.keptBytes();
                assertTrue(LongStream.of(left).sum() >= eviction.tier().limit().target());
            }
        });
    }

    @Test
    void a_topic_within_an_equal_share_is_spared_by_the_tiers_that_spare_small_topics() {
        forEachSeed(drawn -> {
            long topics = drawn.views.stream().map(LogView::topic).distinct().count();
            for (Eviction eviction : drawn.evictions) {
                long ofTopic = bytesOfTopic(drawn.views.get(eviction.log()), drawn);
                assertTrue(!eviction.tier().sparesSmallTopics()
                        || ofTopic > eviction.tier().limit().target() / topics);
            }
        });
    }

    /** So further rounds cannot get stuck above the last resort. */
    @Test
    void an_excess_leads_to_an_eviction_and_each_eviction_finds_an_entry() {
        forEachSeed(drawn -> {
            long bytes = drawn.views.stream()
                    .mapToLong(view -> view.packed().heapBytes())
                    .sum();
            assertTrue(bytes <= drawn.tiers.get(4).limit().bytes() || !drawn.evictions.isEmpty());
            for (Eviction eviction : drawn.evictions) {
                LogView view = drawn.views.get(eviction.log());
                Scope scope = eviction.scope();
                EvictionCutoff cutoff = EvictionCutoff.of(scope, view.packed().blocks(), view.evictable(scope), 1);
                assertTrue(Entries.of(view.packed()).stream()
                        .anyMatch(view.evictable(scope).and(cutoff::matches)));
            }
        });
    }

    @Test
    void no_summary_hides_an_entry_that_may_be_evicted() {
        forEachSeed(drawn -> drawn.views.forEach(view -> {
            for (Scope scope : Scope.values()) {
                Stream<PackedEntry> found = view.packed()
                        .blocksWith(part -> view.mayHaveEvictable(scope, part))
                        .flatMap(block -> block.entries().stream());
                assertEquals(
                        Entries.of(view.packed()).stream()
                                .filter(view.evictable(scope))
                                .count(),
                        found.filter(view.evictable(scope)).count());
            }
        }));
    }

    @Test
    void each_log_keeps_just_one_entry_in_any_case_and_none_expires_later() {
        forEachSeed(drawn -> drawn.views.forEach(view -> {
            List<PackedEntry> living = Entries.of(view.packed()).stream()
                    .filter(entry -> !view.isExpired(entry))
                    .toList();
            List<PackedEntry> kept = living.stream()
                    .filter(view.evictable(Scope.ACTIVE).negate())
                    .toList();
            assertEquals(Math.min(1, living.size()), kept.size());
            for (PackedEntry entry : living) {
                assertTrue(Block.forExpiry(entry.lastTimeMs())
                        <= Block.forExpiry(kept.get(0).lastTimeMs()));
            }
        }));
    }
}
