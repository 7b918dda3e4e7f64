package io.tollgate.it.cluster;

import io.tollgate.it.broker.BrokerCluster;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.protocol.Errors;

/**
 * Sends new producer IDs to all leaders of a topic, and follows them when they move. Each ID writes
 * to the partitions that {@link BrokerCluster#createTopic} gave to one node. A refused ID is not
 * sent again. The flood ends after {@value #MOST_IDS} IDs at the latest.
 */
final class ClusterFlood implements AutoCloseable {
    /** Far above the IDs that the brokers give to real producers. */
    private static final long FIRST_PID = 1_000_000_000;

    private static final long MOST_IDS = 2_000_000;
    private static final int CONNECTIONS_EACH = 12;
    private static final long PAUSE_MS = 100;

    private final int partitionsEach;
    private final String topic;
    private final Admin admin;
    private final AtomicLong nextPid = new AtomicLong(FIRST_PID);
    private final LongAdder entries = new LongAdder();
    private final List<Thread> threads = new ArrayList<>();
    private volatile double entriesPerSecond;
    private volatile long mostEntries = Long.MAX_VALUE;
    private volatile boolean ending;

    ClusterFlood(BrokerCluster cluster, String user, String topic, int partitionsEach, double entriesPerSecond) {
        this.partitionsEach = partitionsEach;
        this.topic = topic;
        this.entriesPerSecond = entriesPerSecond;
        this.admin = cluster.admin();
        for (int i = 0; i < cluster.size() * CONNECTIONS_EACH; i++) {
            int first = i % cluster.size() * partitionsEach;
            LeaderConnection connection = new LeaderConnection(cluster, admin, user, topic, first);
            threads.add(new Thread(() -> run(connection, first), "flood-" + i));
        }
        threads.forEach(Thread::start);
    }

    /** An upper bound for all leaders together. */
    void setRate(double entriesPerSecond) {
        this.entriesPerSecond = entriesPerSecond;
    }

    /** The flood pauses when the leaders have acknowledged so many entries. */
    void pauseAt(long entries) {
        mostEntries = entries;
    }

    /** Entries that the leaders have acknowledged. */
    long entries() {
        return entries.sum();
    }

    private void run(LeaderConnection connection, int firstPartition) {
        try (connection) {
            while (!ending && nextPid.get() < FIRST_PID + MOST_IDS) {
                long due = System.nanoTime() + (long) (1e9 * threads.size() * partitionsEach / entriesPerSecond);
                if (entries() < mostEntries && !reachesLeader(connection, firstPartition)) {
                    connection.close();
                    Thread.sleep(PAUSE_MS);
                }
                LockSupport.parkNanos(due - System.nanoTime());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private boolean reachesLeader(LeaderConnection connection, int firstPartition) throws InterruptedException {
        try {
            // With acks=all, the followers of a busy machine do not fall behind by a whole budget.
            Errors error = connection
                    .open()
                    .send(topic, firstPartition, partitionsEach, nextPid.getAndIncrement(), (short) 0, 0, (short) -1)
                    .error();
            entries.add(error == Errors.NONE ? partitionsEach : 0);
            return error != Errors.NOT_LEADER_OR_FOLLOWER;
        } catch (IOException e) {
            return false;
        }
    }

    @Override
    public void close() {
        ending = true;
        try {
            for (Thread thread : threads) {
                thread.join();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        admin.close();
    }
}
