package io.tollgate.it.client;

import io.tollgate.it.broker.BrokerProcess;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import org.apache.kafka.common.protocol.Errors;

/**
 * Sends requests over raw connections, each with a number of its own, such as a new producer ID.
 * Nothing is sent twice. A broken connection is opened again. Rate and number are limited.
 */
public final class Flood implements AutoCloseable {
    /** The flood opens another connection if the broker mutes one for longer. */
    private static final int SHORT_PATIENCE_MS = 1_000;

    private static final int LONG_PATIENCE_MS = 60_000;
    private static final int CONNECTIONS_AT_FULL_SPEED = 32;
    private static final long RECONNECT_PAUSE_NS = 100_000_000;
    /** The rate is an upper bound, so a client makes up for no longer delay. */
    private static final long CATCH_UP_NS = 50_000_000;

    public interface Route {
        RawProducer open() throws IOException, InterruptedException;
    }

    public interface Request {
        Errors send(RawProducer connection, long number) throws IOException;
    }

    /** One thread. It has a connection for each route, and these take turns. */
    public record Client(List<Route> routes, Request request, Predicate<Errors> reconnectsAfter) {
        public Client(List<Route> routes, Request request) {
            this(routes, request, error -> false);
        }
    }

    /**
     * @param sent requests, also those that have no answer
     * @param refused requests that got an error
     * @param connections opened so far
     */
    public record Totals(long sent, long accepted, long refused, long connections) {}

    private final long firstNumber;
    private final long most;
    private final List<Thread> threads;
    private final AtomicLong taken = new AtomicLong();
    private final Map<Errors, LongAdder> answers = new ConcurrentHashMap<>();
    private final LongAdder connections = new LongAdder();
    private volatile double perSecond;
    private volatile long mostAccepted = Long.MAX_VALUE;
    private volatile boolean isEnding;
    private volatile Exception failure;

    /**
     * @param perSecond requests of all clients together
     * @param most the flood ends after so many requests
     */
    public Flood(List<Client> clients, long firstNumber, double perSecond, long most) {
        this.firstNumber = firstNumber;
        this.perSecond = perSecond;
        this.most = most;
        threads = clients.stream()
                .map(client -> new Thread(() -> run(client), "flood"))
                .toList();
        threads.forEach(Thread::start);
    }

    /** One impatient client, whose new producers each write to all partitions. */
    public static Flood steady(
            BrokerProcess broker,
            String user,
            String topic,
            int partitions,
            long firstId,
            double perSecond,
            long most) {
        Route route = () -> new RawProducer(broker, user, SHORT_PATIENCE_MS);
        return new Flood(
                List.of(new Client(List.of(route), newProducer(topic, 0, partitions, 1))), firstId, perSecond, most);
    }

    /** New producers for partition 0 of a plaintext broker, as fast as it takes them. */
    public static Flood atFullSpeed(BrokerProcess broker, String topic, long firstId, long most) {
        Route route = () -> new RawProducer(broker, "", LONG_PATIENCE_MS);
        Client client = new Client(List.of(route), newProducer(topic, 0, 1, 1));
        return new Flood(
                Collections.nCopies(CONNECTIONS_AT_FULL_SPEED, client), firstId, Double.POSITIVE_INFINITY, most);
    }

    /** The first batch of the producer that has the request's number as its ID. */
    public static Request newProducer(String topic, int firstPartition, int partitions, int acks) {
        return (connection, id) -> connection
                .send(topic, firstPartition, partitions, id, (short) 0, 0, (short) acks)
                .error();
    }

    private void run(Client client) {
        RawProducer[] open = new RawProducer[client.routes.size()];
        long dueNs = System.nanoTime();
        try {
            for (int turn = 0; !isEnding && taken.get() < most; turn = (turn + 1) % open.length) {
                dueNs = Math.max(dueNs + (long) (1e9 * threads.size() / perSecond), System.nanoTime() - CATCH_UP_NS);
                LockSupport.parkNanos(dueNs - System.nanoTime());
                if (answers(Errors.NONE) >= mostAccepted) {
                    continue;
                }
                boolean isUsable = sendOne(client, open, turn);
                if (!isUsable && open[turn] != null) {
                    open[turn].close();
                    open[turn] = null;
                }
            }
        } catch (RuntimeException | InterruptedException e) {
            failure = e;
        } finally {
            Arrays.stream(open).filter(Objects::nonNull).forEach(RawProducer::close);
        }
    }

    /** @return false if the connection of this turn has to be opened again */
    private boolean sendOne(Client client, RawProducer[] open, int turn) throws InterruptedException {
        try {
            if (open[turn] == null) {
                open[turn] = client.routes.get(turn).open();
                connections.increment();
            }
            long index = taken.getAndIncrement();
            if (index >= most) {
                return true;
            }
            Errors error = client.request.send(open[turn], firstNumber + index);
            answers.computeIfAbsent(error, any -> new LongAdder()).increment();
            if (!client.reconnectsAfter.test(error)) {
                return true;
            }
        } catch (SocketTimeoutException muted) {
            return false;
        } catch (IOException brokerIsDown) {
            // It may come back.
        }
        LockSupport.parkNanos(RECONNECT_PAUSE_NS);
        return false;
    }

    public void setRate(double requestsPerSecond) {
        perSecond = requestsPerSecond;
    }

    /** The flood pauses while so many of its requests have been accepted. */
    public void pauseAt(long accepted) {
        mostAccepted = accepted;
    }

    public long answers(Errors error) {
        LongAdder count = answers.get(error);
        return count == null ? 0 : count.sum();
    }

    public Totals totals() {
        long accepted = answers(Errors.NONE);
        long refused = answers.keySet().stream()
                .filter(error -> error != Errors.NONE)
                .mapToLong(this::answers)
                .sum();
        return new Totals(Math.min(taken.get(), most), accepted, refused, connections.sum());
    }

    /** @return whether the flood has ended within this time */
    public boolean await(long ms) throws InterruptedException {
        long deadlineNs = System.nanoTime() + ms * 1_000_000;
        for (Thread thread : threads) {
            thread.join(Math.max(1, (deadlineNs - System.nanoTime()) / 1_000_000));
        }
        return threads.stream().noneMatch(Thread::isAlive);
    }

    /** Begins no further request. */
    public void stop() {
        isEnding = true;
        threads.forEach(LockSupport::unpark);
    }

    /** Waits for the last answers, and fails if a client has failed. */
    @Override
    public void close() {
        stop();
        try {
            for (Thread thread : threads) {
                thread.join();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        if (failure != null) {
            throw new AssertionError("a client of the flood has failed", failure);
        }
    }
}
