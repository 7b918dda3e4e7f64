package io.tollgate.measure;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.client.RawProducer;
import io.tollgate.it.client.TransactionalIds;
import io.tollgate.measure.Day.Ids;
import io.tollgate.measure.WalkBroker.Place;
import io.tollgate.measure.WalkTimes.Step;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ProducerState;
import org.apache.kafka.clients.admin.TransactionListing;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Times each {@link Walk} on a stock broker, on one with packed state in the heap, and on one with
 * its entries on disk. All get the same records, and each walk must end with the stock broker's
 * result. Times are only reported.
 */
class Walks {
    private static final DocsPart PART = new DocsPart("docs/measurements.md", "test-heap-walks");
    private static final Set<Walk> WALKS = selected(System.getProperty("tollgate.walks", ""));

    private static final int PRODUCERS = 500_000;
    /** The producers after the latest snapshot, whose batches a truncation replays. */
    private static final int REPLAYED = 100_000;
    /** One in so many producers writes again before a roll, or expires in a round. */
    private static final int ONE_IN = 100;

    private static final int TRANSACTIONAL_IDS = 200_000;
    /** The packed entries that DescribeProducers lists beyond the stock limit. */
    private static final int LISTED_FROM_DISK = 10_000;

    /** The fraction of the entries on disk. Those of Kafka's own snapshot stay in the heap. */
    private static final double MIN_STORED = 0.85;
    /** The same beside the replayed entries, which stay in the heap too. */
    private static final double MIN_STORED_IN_REPLAY = 0.7;

    private static final long EXPIRATION_MS = 86_400_000;
    private static final int PATIENCE_MS = 30_000;
    private static final Step NOTHING = (broker, round) -> {};

    private final WalkTimes times = new WalkTimes();

    private static Set<Walk> selected(String names) {
        return names.isEmpty()
                ? EnumSet.allOf(Walk.class)
                : Stream.of(names.split(",")).map(Walk::named).collect(Collectors.toSet());
    }

    @Test
    void each_walk_has_the_result_of_a_stock_broker(@TempDir Path directory) throws Exception {
        try (WalkBroker stock = WalkBroker.start(Place.STOCK, directory);
                WalkBroker heap = WalkBroker.start(Place.HEAP, directory);
                WalkBroker disk = WalkBroker.start(Place.DISK, directory)) {
            for (Ids ids : List.of(Ids.ASCENDING, Ids.RANDOM)) {
                if (!Set.of(Walk.LOAD, Walk.LIST).containsAll(WALKS)) {
                    walkEntries(List.of(stock, heap, disk), Day.endingNow("walked-" + ids, 1, ids, PRODUCERS));
                }
                if (WALKS.contains(Walk.LOAD) || WALKS.contains(Walk.LIST)) {
                    walkIds(List.of(stock, heap), ids);
                }
            }
            Probed.assertNothingLost(heap.process());
            Probed.assertNothingLost(disk.process());
        }
        if (WALKS.size() == Walk.values().length) {
            PART.writeTable(times.table());
        } else {
            DocsPart.show(times.table());
        }
    }

    /** Runs the walks over a log. The stock broker is the first. */
    private void walkEntries(List<WalkBroker> brokers, Day day) throws Exception {
        for (WalkBroker broker : brokers) {
            broker.process().createTopic(day.topic(), 1);
            probe(broker).replicate(day, 0, PRODUCERS - REPLAYED);
            probe(broker).rollAsItIs(day.topic());
            probe(broker).replicate(day, PRODUCERS - REPLAYED, PRODUCERS);
            assertEquals(PRODUCERS, broker.process().producerIdCount());
        }
        // The order matters: a replay needs the older snapshot, and compaction deletes it.
        if (WALKS.contains(Walk.REPLAY)) {
            replay(brokers, day);
        }
        for (WalkBroker broker : brokers) {
            probe(broker).rollAsItIs(day.topic());
            loadLatestSnapshot(broker, day);
        }
        if (WALKS.contains(Walk.DESCRIBE)) {
            describe(brokers, day);
        }
        if (WALKS.contains(Walk.ROLL)) {
            roll(brokers, day);
        }
        if (WALKS.contains(Walk.COMPACTION)) {
            compact(brokers, day);
        }
        if (WALKS.contains(Walk.EXPIRY)) {
            expire(brokers, day);
        }
        for (WalkBroker broker : brokers) {
            probe(broker).expire(day.topic(), Probed.ALL_EXPIRED_MS);
        }
    }

    /** Beyond the stock limit, this leaves the entries on disk, as a restart does. */
    private static void loadLatestSnapshot(WalkBroker broker, Day day) throws Exception {
        probe(broker).appendSteadily(day.topic(), 1, 1);
        probe(broker).truncateLast(day.topic());
    }

    private void describe(List<WalkBroker> brokers, Day day) throws Exception {
        Set<ProducerState> ofStock = new HashSet<>(described(brokers.get(0), day));
        assertEquals(brokers.get(0).process().producerIdCount(), ofStock.size());
        measure(Walk.DESCRIBE, brokers, day, NOTHING, (broker, round) -> {
            List<ProducerState> listed = described(broker, day);
            int least = broker.place() == Place.DISK ? LISTED_FROM_DISK : ofStock.size();
            assertTrue(listed.size() >= least, listed.size() + " producers");
            assertTrue(ofStock.containsAll(listed), "a producer differs from the stock broker's");
        });
    }

    private static List<ProducerState> described(WalkBroker broker, Day day) throws Exception {
        TopicPartition partition = new TopicPartition(day.topic(), 0);
        try (Admin admin = broker.process().admin()) {
            return admin.describeProducers(List.of(partition))
                    .partitionResult(partition)
                    .get()
                    .activeProducers();
        }
    }

    private void replay(List<WalkBroker> brokers, Day day) throws Exception {
        for (WalkBroker broker : brokers) {
            probe(broker).truncateLast(day.topic());
        }
        measure(Walk.REPLAY, brokers, day, NOTHING, (broker, round) -> {
            probe(broker).truncateLast(day.topic());
            assertEquals(PRODUCERS - round - 2, broker.process().producerIdCount());
        });
    }

    private void roll(List<WalkBroker> brokers, Day day) throws Exception {
        Step writeAgain = (broker, round) -> probe(broker).writeAgain(day, PRODUCERS, ONE_IN, round + 1);
        measure(
                Walk.ROLL,
                brokers,
                day,
                writeAgain,
                (broker, round) -> probe(broker).rollAsItIs(day.topic()));
        for (WalkBroker broker : brokers) {
            loadLatestSnapshot(broker, day);
        }
        assertSameEntries(brokers, day, Walk.ROLL);
    }

    /** The cleaner keeps a batch without records only if it is the last one of its producer. */
    private void compact(List<WalkBroker> brokers, Day day) throws Exception {
        for (WalkBroker broker : brokers) {
            probe(broker).roll(day.topic());
        }
        measure(
                Walk.COMPACTION,
                brokers,
                day,
                NOTHING,
                (broker, round) -> probe(broker).compact(day.topic()));
        for (WalkBroker broker : brokers) {
            assertEquals(broker.process().producerIdCount(), probe(broker).batches(day.topic()));
        }
    }

    private void expire(List<WalkBroker> brokers, Day day) throws Exception {
        long before = brokers.get(0).process().producerIdCount();
        measure(Walk.EXPIRY, brokers, day, NOTHING, (broker, round) -> {
            long expiredMs = day.timeMs(day.number(0, (round + 1L) * PRODUCERS / ONE_IN));
            probe(broker).expireAt(day.topic(), expiredMs + EXPIRATION_MS);
        });
        assertTrue(brokers.get(0).process().producerIdCount() < before, "nothing has expired");
        assertTrue(probe(brokers.get(2)).tidyCpuMs() > 0, "the probe does not see the store's sweeps");
    }

    private void measure(Walk walk, List<WalkBroker> brokers, Day day, Step prepare, Step timed) throws Exception {
        Step settle = (broker, round) -> {
            prepare.run(broker, round);
            broker.awaitEntriesInPlace(walk == Walk.REPLAY ? MIN_STORED_IN_REPLAY : MIN_STORED);
        };
        times.measure(walk, day.ids(), brokers, settle, timed);
        assertSameEntries(brokers, day, walk);
    }

    private static void assertSameEntries(List<WalkBroker> brokers, Day day, Walk walk) throws Exception {
        long ofStock = probe(brokers.get(0)).digest(day.topic());
        for (WalkBroker broker : brokers.subList(1, brokers.size())) {
            assertEquals(ofStock, probe(broker).digest(day.topic()), "entries after " + walk + ", " + broker.place());
        }
    }

    private static LogProbeMBean probe(WalkBroker broker) throws Exception {
        return broker.probed().probe();
    }

    /** Runs the walks over a coordinator's IDs. The stock broker is the first. */
    private void walkIds(List<WalkBroker> brokers, Ids ids) throws Exception {
        long firstTimeMs = System.currentTimeMillis() - TRANSACTIONAL_IDS;
        for (WalkBroker broker : brokers) {
            try (RawProducer connection = new RawProducer(broker.process(), "", PATIENCE_MS)) {
                TransactionalIds.await(connection, "creates the log for " + ids);
            }
            broker.probed().coordinator().fill(ids == Ids.RANDOM, TRANSACTIONAL_IDS, firstTimeMs);
            broker.probed().coordinator().load();
        }
        Set<TransactionListing> ofStock = listed(brokers.get(0));
        assertEquals(TRANSACTIONAL_IDS, ofStock.size());
        Step awaitPacked = (broker, round) -> broker.awaitIdsInPlace(TRANSACTIONAL_IDS);
        Step list = (broker, round) -> assertTrue(ofStock.equals(listed(broker)), "IDs differ from the stock broker's");
        if (WALKS.contains(Walk.LOAD)) {
            times.measure(
                    Walk.LOAD,
                    ids,
                    brokers,
                    awaitPacked,
                    (broker, round) -> broker.probed().coordinator().load());
            list.run(brokers.get(1), 0);
        }
        if (WALKS.contains(Walk.LIST)) {
            times.measure(Walk.LIST, ids, brokers, awaitPacked, list);
        }
    }

    private static Set<TransactionListing> listed(WalkBroker broker) throws Exception {
        try (Admin admin = broker.process().admin()) {
            return new HashSet<>(admin.listTransactions().all().get());
        }
    }
}
