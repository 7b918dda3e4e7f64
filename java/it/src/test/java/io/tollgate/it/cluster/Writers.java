package io.tollgate.it.cluster;

import io.tollgate.it.broker.BrokerCluster;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.ObjLongConsumer;

/** The {@link Writer}s of one topic and their threads. */
final class Writers implements AutoCloseable {
    /** Long enough that the brokers move entries to disk meanwhile, and that leaders move. */
    static final long LONGEST_SILENCE_MS = 8_000;

    private static final long PAUSE_MS = 200;
    /** One in so many bursts of a busy writer loses an answer. */
    private static final int LOSES_EVERY = 5;

    /** Kafka's default for a delivery. */
    private static final int USUAL_PATIENCE_MS = 120_000;

    private final BrokerCluster cluster;
    /** Takes a client ID, and for how long its connection is silent. */
    private final ObjLongConsumer<String> loseNextAnswer;

    private final int patienceMs;
    private final int firstNumber;
    private final String topic;
    private final List<Writer> all = new ArrayList<>();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final Map<Writer, Future<?>> busy = new ConcurrentHashMap<>();
    private final Map<Writer, AtomicInteger> bursts = new ConcurrentHashMap<>();
    private volatile boolean ending;

    /** The network loses many of their answers. */
    Writers(BrokerCluster cluster, FaultyNetwork network, String topic) {
        this(cluster, network::loseNextAnswer, Writer.LONG_PATIENCE_MS, topic, 0);
    }

    private Writers(
            BrokerCluster cluster,
            ObjLongConsumer<String> loseNextAnswer,
            int patienceMs,
            String topic,
            int firstNumber) {
        this.cluster = cluster;
        this.loseNextAnswer = loseNextAnswer;
        this.patienceMs = patienceMs;
        this.topic = topic;
        this.firstNumber = firstNumber;
    }

    /** Busy writers that lose no answer. Writer n has partition (n modulo partitions). */
    static Writers steady(
            BrokerCluster cluster, String user, String topic, int partitions, int firstNumber, int count) {
        Writers writers = new Writers(cluster, (client, silentMs) -> {}, USUAL_PATIENCE_MS, topic, firstNumber);
        for (int number = firstNumber; number < firstNumber + count; number++) {
            writers.keepBusy(writers.add(user, number % partitions, Writer.Kind.IDEMPOTENT));
        }
        return writers;
    }

    /** A writer that has not written yet. */
    Writer add(String user, int partition, Writer.Kind kind) {
        Writer writer = new Writer(cluster, user, topic, partition, firstNumber + all.size(), kind, patienceMs);
        all.add(writer);
        return writer;
    }

    /** In the order of their numbers. */
    List<Writer> all() {
        return all;
    }

    /** Lets a writer send bursts until {@link #finish}. */
    void keepBusy(Writer writer) {
        AtomicInteger done = new AtomicInteger();
        bursts.put(writer, done);
        busy.put(writer, threads.submit(() -> {
            while (!ending) {
                if (done.get() % LOSES_EVERY == 0) {
                    loseNextAnswer.accept(
                            writer.clientId(), ThreadLocalRandom.current().nextLong(LONGEST_SILENCE_MS));
                }
                writer.burst();
                done.incrementAndGet();
                Thread.sleep(PAUSE_MS);
            }
            return null;
        }));
    }

    /** Each of these writers sends one burst, and loses its first answer. */
    void burst(List<Writer> some, long silentMs) throws Exception {
        List<Future<?>> running = new ArrayList<>();
        for (Writer writer : some) {
            loseNextAnswer.accept(writer.clientId(), silentMs);
            running.add(threads.submit(() -> {
                writer.burst();
                return null;
            }));
        }
        for (Future<?> one : running) {
            one.get();
        }
    }

    /** Waits until each busy writer has completed a burst. Throws if one has failed. */
    void awaitProgress() throws Exception {
        Map<Writer, Integer> before = new ConcurrentHashMap<>();
        bursts.forEach((writer, done) -> before.put(writer, done.get()));
        for (Writer writer : before.keySet()) {
            BrokerCluster.await("a burst of " + writer.clientId(), () -> {
                if (busy.get(writer).isDone()) {
                    busy.get(writer).get();
                }
                return bursts.get(writer).get() > before.get(writer);
            });
        }
    }

    /** The same for a burst that begins after this call. */
    void awaitRound() throws Exception {
        awaitProgress();
        awaitProgress();
    }

    /** What a consumer must see after {@link #finish}, in the order of the writers' numbers. */
    int[] messages() {
        return all.stream().mapToInt(Writer::messages).toArray();
    }

    long batchesSentAgain() {
        return all.stream().mapToLong(Writer::batchesSentAgain).sum();
    }

    /** Stops the busy writers, and ends all transactions. */
    void finish() throws Exception {
        ending = true;
        for (Future<?> one : busy.values()) {
            one.get();
        }
        all.forEach(Writer::finish);
    }

    @Override
    public void close() {
        threads.shutdownNow();
        all.forEach(Writer::close);
    }
}
