package io.tollgate.it.client;

import io.tollgate.it.broker.BrokerProcess;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;

/**
 * The worst client: it sends Produce requests at a steady rate, each to all partitions of a topic
 * and with a new producer ID. Its pods take turns. If the broker mutes a pod's connection for
 * longer than its patience, the client opens another one. Rate and number are limited.
 */
public final class RawFlood implements AutoCloseable {
    private static final int PATIENCE_MS = 1_000;
    /** A pause after an error. A broker that is short of memory must not end the flood either. */
    private static final int RECONNECT_PAUSE_MS = 100;

    /**
     * @param sent Produce requests written, each with a fresh producer ID
     * @param accepted requests that the broker accepted
     * @param refused requests that the broker answered with an error
     * @param connections opened so far
     */
    public record Totals(long sent, long accepted, long refused, long connections) {}

    /** @param address in 127.0.0.0/8; null for any */
    public record Pod(String address, String clientId) {}

    private final BrokerProcess broker;
    private final List<Pod> pods;
    private final int patienceMs;
    private final String user;
    private final String topic;
    private final int partitions;
    private final LongAdder sent = new LongAdder();
    private final LongAdder accepted = new LongAdder();
    private final LongAdder refused = new LongAdder();
    private final LongAdder connections = new LongAdder();
    private final Thread thread;
    private volatile boolean ending;

    /**
     * @param firstPid the first producer ID; the next requests count up from it
     * @param perSecond requests per second
     * @param most number of requests after which the flood ends
     */
    public RawFlood(
            BrokerProcess broker,
            String user,
            String topic,
            int partitions,
            long firstPid,
            double perSecond,
            long most) {
        this(broker, user, List.of(new Pod(null, "raw")), PATIENCE_MS, topic, partitions, firstPid, perSecond, most);
    }

    public RawFlood(
            BrokerProcess broker,
            String user,
            List<Pod> pods,
            int patienceMs,
            String topic,
            int partitions,
            long firstPid,
            double perSecond,
            long most) {
        this.broker = broker;
        this.pods = pods;
        this.patienceMs = patienceMs;
        this.user = user;
        this.topic = topic;
        this.partitions = partitions;
        thread = new Thread(() -> run(firstPid, perSecond, most), user + "-raw");
        thread.start();
    }

    private void run(long firstPid, double perSecond, long most) {
        RawProducer[] open = new RawProducer[pods.size()];
        long due = System.nanoTime();
        while (!ending && sent.sum() < most) {
            // The rate is an upper bound, so do not catch up after a delay.
            due = Math.max(due + (long) (1e9 / perSecond), System.nanoTime() - 50_000_000);
            LockSupport.parkNanos(due - System.nanoTime());
            int turn = (int) (sent.sum() % open.length);
            try {
                if (open[turn] == null) {
                    open[turn] = new RawProducer(
                            broker, user, patienceMs, pods.get(turn).address());
                    open[turn].setClientId(pods.get(turn).clientId());
                    connections.increment();
                }
                long pid = firstPid + sent.sum();
                sent.increment();
                if (open[turn].send(topic, partitions, pid).error().code() == 0) {
                    accepted.increment();
                } else {
                    refused.increment();
                }
            } catch (SocketTimeoutException e) {
                open[turn] = drop(open[turn]);
            } catch (IOException e) {
                open[turn] = drop(open[turn]);
                LockSupport.parkNanos(RECONNECT_PAUSE_MS * 1_000_000L);
            }
        }
        Arrays.stream(open).forEach(RawFlood::drop);
    }

    private static RawProducer drop(RawProducer connection) {
        if (connection != null) {
            connection.close();
        }
        return null;
    }

    public Totals totals() {
        return new Totals(sent.sum(), accepted.sum(), refused.sum(), connections.sum());
    }

    /** Begins no further request. {@link #close} also waits for the last answer. */
    public void stop() {
        ending = true;
        LockSupport.unpark(thread);
    }

    @Override
    public void close() {
        stop();
        try {
            thread.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
