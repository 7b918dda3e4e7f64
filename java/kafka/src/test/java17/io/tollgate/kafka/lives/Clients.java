package io.tollgate.kafka.lives;

import io.tollgate.kafka.lives.RawBatch.Kind;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;

/** Draws the batches of one partition's producers: good ones, retries, zombies and floods. */
final class Clients {
    private static final int PRODUCERS = 40;
    /** Two more than Kafka remembers. */
    private static final int BATCHES_TO_RETRY = 7;

    private static final long[] ODD_IDS = {0, -2, Long.MIN_VALUE, Long.MAX_VALUE, Long.MAX_VALUE - 1, 1L << 32};
    private static final long[] ODD_TIMES = {-1, 0, -2, Long.MIN_VALUE, Long.MAX_VALUE, Long.MIN_VALUE / 2};
    private static final int[] ODD_SEQUENCES = {0, Integer.MAX_VALUE, Integer.MAX_VALUE - 2, 1 << 30, -1};

    private static final class Producer {
        final long id;
        final boolean isTransactional;
        final List<RawBatch> sent = new ArrayList<>();
        short epoch;
        int sequence;
        int coordinatorEpoch;

        Producer(long id, boolean isTransactional) {
            this.id = id;
            this.isTransactional = isTransactional;
        }

        void beginEpoch() {
            epoch = (short) Math.min(Short.MAX_VALUE, epoch + 1);
            sequence = 0;
        }
    }

    private final Random random;
    private final LongSupplier nowMs;
    /** Whether clients choose times and IDs that no clock and no broker would. */
    final boolean areOdd;

    final boolean haveTransactions;
    private final List<Producer> producers = new ArrayList<>();
    /** Some producers of the floods, which may come back. */
    private final List<Producer> flooders = new ArrayList<>();

    private long nextId = 1_000;
    private IntSupplier maxFlood = () -> Integer.MAX_VALUE;

    Clients(Random random, LongSupplier nowMs, boolean haveTransactions) {
        this.random = random;
        this.nowMs = nowMs;
        this.haveTransactions = haveTransactions;
        areOdd = random.nextInt(3) == 0;
        renew();
        for (int i = 0; areOdd && i < ODD_IDS.length; i++) {
            producers.set(i, new Producer(ODD_IDS[i], haveTransactions && i % 3 == 0));
        }
    }

    void limitFloods(IntSupplier maxProducers) {
        maxFlood = maxProducers;
    }

    /** So that the rest of the life still shows something. */
    void replaceIfAnyOf(Set<Long> lostIds) {
        if (producers.stream().anyMatch(producer -> lostIds.contains(producer.id))) {
            renew();
        }
    }

    /** New producers take over. The old ones still come back now and then. */
    private void renew() {
        flooders.addAll(producers);
        producers.clear();
        for (int i = 0; i < PRODUCERS; i++) {
            Producer producer = new Producer(
                    areOdd && i % 4 == 0 ? random.nextLong(Long.MAX_VALUE) : nextId++, haveTransactions && i % 3 == 0);
            producer.epoch = (short) (i % 20 == 7 ? Short.MAX_VALUE - 2 : 0);
            producer.sequence = i % 10 == 1 ? Integer.MAX_VALUE - random.nextInt(8) : 0;
            producer.coordinatorEpoch = i % 30 == 0 ? Integer.MAX_VALUE - 1_000 : 0;
            producers.add(producer);
        }
    }

    List<Long> someIds() {
        return List.of(anyProducer().id, anyProducer().id, anyProducer().id, nextId - 1, nextId);
    }

    /** A few producers write much, so that their entries have all five batches. */
    private Producer anyProducer() {
        if (!flooders.isEmpty() && random.nextInt(4) == 0) {
            return flooders.get(random.nextInt(flooders.size()));
        }
        return producers.get(random.nextInt(random.nextBoolean() ? 6 : PRODUCERS));
    }

    RawBatch request() {
        Producer producer = anyProducer();
        int dice = random.nextInt(100);
        if (dice < 25 && !producer.sent.isEmpty()) {
            return producer.sent.get(random.nextInt(producer.sent.size()));
        }
        return dice < 31 ? hostile(producer) : next(producer, time());
    }

    /** Returns the latest batch of up to this many producers, most of which wrote in a flood. */
    List<RawBatch> retries(int count) {
        List<Producer> all = new ArrayList<>(producers);
        all.addAll(flooders);
        Collections.shuffle(all, random);
        return all.stream()
                .filter(producer -> !producer.sent.isEmpty())
                .limit(count)
                .map(producer -> producer.sent.get(producer.sent.size() - 1))
                .toList();
    }

    /** The producer of a refused batch begins anew, as a client does. */
    void refused(RawBatch batch) {
        producers.stream().filter(producer -> producer.id == batch.producerId()).forEach(Producer::beginEpoch);
    }

    /** Kafka looks up all producers of such an append before it changes the first. */
    List<RawBatch> fetched(int count) {
        List<RawBatch> batches = new ArrayList<>();
        while (batches.size() < count) {
            batches.add(next(anyProducer(), time()));
        }
        return batches;
    }

    /** @param ageMs of its records, as when a new replica fetches an old log */
    List<RawBatch> flood(int count, long ageMs) {
        return flood(count, ageMs, haveTransactions && random.nextInt(6) == 0);
    }

    /**
     * Returns one batch from each of up to {@code wanted} new producers. A transactional batch is
     * followed by the marker that ends its transaction.
     */
    List<RawBatch> flood(int wanted, long ageMs, boolean isTransactional) {
        int count = Math.min(wanted, maxFlood.getAsInt());
        List<RawBatch> batches = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            Producer producer = new Producer(nextId++, isTransactional);
            batches.add(data(producer, 1, nowMs.getAsLong() - ageMs));
            if (isTransactional) {
                batches.add(marker(producer, nowMs.getAsLong() - ageMs));
            }
            if (random.nextInt(count) < PRODUCERS) {
                flooders.add(producer);
            }
        }
        return batches;
    }

    /**
     * Returns one ended transaction from each of {@code count} new producers. Up to {@code maxOpen}
     * are open at once, and they end in any order. Each batch takes one offset.
     */
    List<RawBatch> transactions(int count, int maxOpen) {
        List<RawBatch> batches = new ArrayList<>();
        List<Producer> open = new ArrayList<>();
        for (int left = count; left > 0 || !open.isEmpty(); ) {
            if (left > 0 && open.size() < maxOpen) {
                Producer producer = new Producer(nextId++, true);
                open.add(producer);
                batches.add(data(producer, 1, nowMs.getAsLong()));
                left--;
            } else {
                batches.add(marker(open.remove(random.nextInt(open.size())), nowMs.getAsLong()));
            }
        }
        return batches;
    }

    /** The coordinator ends all transactions. */
    List<RawBatch> timeout() {
        List<Producer> all = new ArrayList<>(producers);
        all.addAll(flooders);
        return all.stream()
                .filter(producer -> producer.isTransactional && !producer.sent.isEmpty())
                .map(producer -> marker(producer, nowMs.getAsLong()))
                .toList();
    }

    /** When the latest batch of some producer expires. */
    long anyExpiryMs(int expirationMs) {
        List<RawBatch> sent = anyProducer().sent;
        return sent.isEmpty() ? 0 : sent.get(sent.size() - 1).timeMs() + expirationMs;
    }

    private RawBatch next(Producer producer, long timeMs) {
        return producer.isTransactional && random.nextInt(3) > 0
                ? marker(producer, nowMs.getAsLong())
                : data(producer, 1 + random.nextInt(RawBatch.MAX_RECORDS), timeMs);
    }

    private RawBatch data(Producer producer, int records, long timeMs) {
        Kind kind = producer.isTransactional ? Kind.TRANSACTIONAL : Kind.NON_TRANSACTIONAL;
        RawBatch batch = new RawBatch(kind, producer.id, producer.epoch, producer.sequence, records, timeMs, 0);
        producer.sequence = (producer.sequence + records) & Integer.MAX_VALUE;
        producer.sent.add(batch);
        if (producer.sent.size() > BATCHES_TO_RETRY) {
            producer.sent.remove(0);
        }
        return batch;
    }

    private RawBatch marker(Producer producer, long timeMs) {
        if (random.nextBoolean()) {
            producer.beginEpoch();
        }
        producer.coordinatorEpoch += random.nextInt(10) == 0 ? 1 : 0;
        Kind kind = random.nextBoolean() ? Kind.COMMIT : Kind.ABORT;
        return new RawBatch(kind, producer.id, producer.epoch, -1, 1, timeMs, producer.coordinatorEpoch);
    }

    /** Also a zombie: an older epoch, or an older coordinator. */
    private RawBatch hostile(Producer producer) {
        Kind kind = Kind.values()[random.nextInt(producer.isTransactional ? Kind.values().length : 1)];
        // Kafka's own cleaner fails on a negative epoch.
        short epoch = (short) Math.max(0, producer.epoch - random.nextInt(2));
        int sequence = ODD_SEQUENCES[random.nextInt(ODD_SEQUENCES.length)];
        int coordinatorEpoch = producer.coordinatorEpoch - random.nextInt(2);
        return new RawBatch(kind, producer.id, epoch, sequence, 1, time(), coordinatorEpoch);
    }

    private long time() {
        long now = nowMs.getAsLong();
        return switch (areOdd ? random.nextInt(20) : -1) {
            case 0 -> ODD_TIMES[random.nextInt(ODD_TIMES.length)];
            case 1 -> random.nextLong();
            case 2 -> now - random.nextInt(2 * Log.DAY_MS);
            default -> now;
        };
    }
}
