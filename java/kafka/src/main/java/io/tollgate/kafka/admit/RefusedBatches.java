package io.tollgate.kafka.admit;

import io.tollgate.kafka.admit.ProducerIdQuota.Sender;
import io.tollgate.kafka.broker.Batch;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicIntegerArray;

/**
 * The batches that were refused and have not come back yet. Nothing that a client sent behind a
 * refused batch may overtake it.
 *
 * <p>Why: a client has up to five requests under way on a connection. Suppose that the first batch
 * of a new producer ID is refused, and the quota has room again when the second one is read. A
 * partition without state for the producer ID accepts the second batch, whatever its sequence
 * number. The first batch is then out of order when it comes back, and its messages are lost. So a
 * batch only passes if no refused batch of the same producer ID and partition has a lower sequence
 * number. A partition that has state for the producer ID checks the order itself.
 *
 * <p>Kafka has the same race when it turns a first batch away because it is not the leader yet. A
 * refusal widens that race from a millisecond to seconds, because it mutes the connection. So those
 * batches count as refused, too.
 *
 * <p>For each partition this keeps the sequence number that is expected next and the highest one
 * that was refused. A batch that passes in order moves the first one on. The entry goes in one of
 * three ways: the highest refused batch has passed; an earlier one passes, because the client gave
 * up and starts again at 0; or the time is up, because the client may never come back.
 *
 * <p>Limits: {@value #MAX_BATCHES} batches, and {@value #MAX_OF_SENDER} of the clients at one
 * address. Beyond that the user with the most batches, or the address, loses its oldest ones, and
 * Kafka treats them as after any other error. So a flood costs no other user its order, nor a
 * client of the same user at another address. Sequence numbers wrap around after 2^31 records; a
 * batch refused right there is not waited for.
 *
 * <p>{@link #mayContain} takes no lock, and is all that runs for a known producer ID, unless a
 * refused one shares its bucket. The other methods take one lock for a few map operations.
 */
final class RefusedBatches {
    static final int MAX_BATCHES = 16_384;
    static final int MAX_OF_SENDER = 2_048;
    private static final int BUCKETS = 32_768;

    private record Partition(Object topic, int partition) {
        static Partition of(Batch batch) {
            return new Partition(batch.topic(), batch.partition());
        }
    }

    /** Sequence numbers: the one expected next, and the highest one that was refused. */
    private record Expected(int next, int highest) {}

    private record Id(String user, long producerId) {}

    private static final class Producer {
        private final Map<Partition, Expected> expected = new HashMap<>(4);
        /** Who sent the last refused batch. */
        private Sender sender;

        private long expiresMs;
    }

    /** What was refused to a user, or to the clients at one address. */
    private static final class Group {
        /** The oldest refusal first. */
        private final LinkedHashSet<Id> producers = new LinkedHashSet<>();

        private int batches;
    }

    private final long keepMs;
    /** Counts the producer IDs in each bucket. Written under the lock, read without it. */
    private final AtomicIntegerArray buckets = new AtomicIntegerArray(BUCKETS);

    // Guarded by this:
    private final Map<Id, Producer> producers = new HashMap<>();
    private final Map<String, Group> users = new HashMap<>();
    private final Map<Sender, Group> senders = new HashMap<>();
    private int batches;

    /** @param keepMs how long a refused batch is expected back */
    RefusedBatches(long keepMs) {
        this.keepMs = keepMs;
    }

    /** If false, no batch of the producer ID is expected back. If true, there may be one. */
    boolean mayContain(long producerId) {
        return buckets.get(bucket(producerId)) != 0;
    }

    /** Whether a batch of this user and producer ID may be expected back. */
    boolean contains(String user, long producerId) {
        if (!mayContain(producerId)) {
            return false;
        }
        synchronized (this) {
            return producers.containsKey(new Id(user, producerId));
        }
    }

    /** Whether one of the batches would overtake a refused batch of the same user. */
    synchronized boolean wouldOvertake(String user, List<Batch> request, long nowMs) {
        if (producers.isEmpty()) {
            return false;
        }
        for (Batch batch : request) {
            Id id = new Id(user, batch.producerId());
            Producer producer = producers.get(id);
            if (producer == null) {
                continue;
            }
            if (producer.expiresMs <= nowMs) {
                remove(id);
                continue;
            }
            Expected expected = producer.expected.get(Partition.of(batch));
            if (expected != null && batch.sequence() > expected.next) {
                return true;
            }
        }
        return false;
    }

    /**
     * Adds the batches of a refused request. Only a refusal of the lowest batch extends the time.
     */
    synchronized void refused(Sender sender, List<Batch> request, long nowMs) {
        for (Batch batch : request) {
            Id id = new Id(sender.user(), batch.producerId());
            Producer producer = producers.get(id);
            if (producer == null) {
                producer = new Producer();
                producers.put(id, producer);
                buckets.incrementAndGet(bucket(batch.producerId()));
            } else {
                leave(id, producer);
            }
            Partition partition = Partition.of(batch);
            int sequence = batch.sequence();
            Expected expected = producer.expected.get(partition);
            if (expected == null) {
                batches++;
                expected = new Expected(sequence, sequence);
            }
            producer.expected.put(
                    partition, new Expected(Math.min(expected.next, sequence), Math.max(expected.highest, sequence)));
            if (sequence <= expected.next) {
                producer.expiresMs = nowMs + keepMs;
            }
            join(id, producer, sender);
        }
        while (senders.containsKey(sender) && senders.get(sender).batches > MAX_OF_SENDER) {
            remove(senders.get(sender).producers.iterator().next());
        }
        while (batches > MAX_BATCHES) {
            Group most = Collections.max(users.values(), Comparator.comparingInt(user -> user.batches));
            remove(most.producers.iterator().next());
        }
    }

    /** Takes note that the batches of a request pass. */
    synchronized void passed(String user, List<Batch> request) {
        if (producers.isEmpty()) {
            return;
        }
        for (Batch batch : request) {
            Id id = new Id(user, batch.producerId());
            Producer producer = producers.get(id);
            Partition partition = Partition.of(batch);
            Expected expected = producer == null ? null : producer.expected.get(partition);
            if (expected == null) {
                continue;
            }
            int next = batch.sequence() + batch.records();
            if (batch.sequence() == expected.next && next > expected.next && next <= expected.highest) {
                producer.expected.put(partition, new Expected(next, expected.highest));
            } else if (producer.expected.size() == 1) {
                remove(id);
            } else {
                producer.expected.remove(partition);
                users.get(user).batches--;
                senders.get(producer.sender).batches--;
                batches--;
            }
        }
    }

    /** Removes the producer IDs whose time is up. */
    synchronized void sweep(long nowMs) {
        List<Id> expired = producers.entrySet().stream()
                .filter(entry -> entry.getValue().expiresMs <= nowMs)
                .map(Map.Entry::getKey)
                .toList();
        expired.forEach(this::remove);
    }

    /** Partitions, over all producer IDs, in which a refused batch is expected back. */
    synchronized int size() {
        return batches;
    }

    private void remove(Id id) {
        Producer producer = producers.remove(id);
        leave(id, producer);
        batches -= producer.expected.size();
        buckets.decrementAndGet(bucket(id.producerId));
    }

    private void join(Id id, Producer producer, Sender sender) {
        producer.sender = sender;
        join(users, id.user, id, producer);
        join(senders, sender, id, producer);
    }

    private static <K> void join(Map<K, Group> groups, K key, Id id, Producer producer) {
        Group group = groups.computeIfAbsent(key, any -> new Group());
        group.producers.add(id);
        group.batches += producer.expected.size();
    }

    private void leave(Id id, Producer producer) {
        leave(users, id.user, id, producer);
        leave(senders, producer.sender, id, producer);
    }

    private static <K> void leave(Map<K, Group> groups, K key, Id id, Producer producer) {
        Group group = groups.get(key);
        group.producers.remove(id);
        group.batches -= producer.expected.size();
        if (group.producers.isEmpty()) {
            groups.remove(key);
        }
    }

    /** Producer IDs are sequential, so neighbours fall into different buckets. */
    private static int bucket(long producerId) {
        return (int) producerId & (BUCKETS - 1);
    }
}
