package io.tollgate.it.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tollgate.it.broker.BrokerCluster;
import io.tollgate.it.client.Log;
import io.tollgate.it.client.Producers;
import io.tollgate.it.client.TransactionalIds;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;

/**
 * An application that creates a real KafkaProducer for each request, and writes one message to each
 * partition. It closes a producer that has to wait, like a request that has run out of time. Any
 * error fails the test.
 */
final class LeakingApp implements AutoCloseable {
    /** Also the beginning of its topics and transactional IDs. */
    static final String USER = "leak";

    /** A name takes 32 kB of heap, even if it is packed. So a few hundred IDs bring refusals. */
    private static final int NAME_CHARACTERS = 32_000;

    private static final int MOST_REQUESTS = 10_000;
    private static final long PAUSE_MS = 1_000;
    private static final long POLL_MS = 10;
    /** This client cannot tell a coordinator that refuses it from a slow one. */
    private static final long INIT_PATIENCE_MS = 3_000;

    private static final String PATIENCE_MS = Integer.toString(Writer.LONG_PATIENCE_MS);

    private final BrokerCluster cluster;
    private final boolean isTransactional;
    final String topic;

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final Set<String> acknowledged = ConcurrentHashMap.newKeySet();
    private final AtomicInteger passed = new AtomicInteger();
    private final AtomicInteger gaveUp = new AtomicInteger();
    private final Future<?> requests;
    private volatile boolean isHurrying;
    private volatile boolean isEnding;

    private LeakingApp(BrokerCluster cluster, String topic, boolean isTransactional) throws InterruptedException {
        this.cluster = cluster;
        this.topic = topic;
        this.isTransactional = isTransactional;
        cluster.createTopic(topic, 1);
        requests = threads.submit(() -> {
            for (int request = 0; request < MOST_REQUESTS && !isEnding; request++) {
                serve(request);
                Thread.sleep(isHurrying ? 0 : PAUSE_MS);
            }
            return null;
        });
    }

    static LeakingApp idempotent(BrokerCluster cluster) throws InterruptedException {
        return new LeakingApp(cluster, USER + "-idempotent", false);
    }

    /** Each of its producers has a new transactional ID. */
    static LeakingApp transactional(BrokerCluster cluster) throws InterruptedException {
        return new LeakingApp(cluster, USER + "-transactional", true);
    }

    static String transactionalId(int number) {
        return TransactionalIds.incompressible(USER + "-", number, NAME_CHARACTERS);
    }

    private void serve(int request) throws Exception {
        Properties settings = Producers.settings(
                cluster.node(1), USER, Map.of("delivery.timeout.ms", PATIENCE_MS, "max.block.ms", PATIENCE_MS));
        settings.putAll(cluster.clientSettings(USER));
        settings.put("client.id", topic + "-" + request);
        if (isTransactional) {
            settings.put("transactional.id", transactionalId(request));
            settings.put("transaction.timeout.ms", PATIENCE_MS);
        }
        List<String> messages = new ArrayList<>();
        for (int partition = 0; partition < cluster.size(); partition++) {
            messages.add(request + ":" + partition);
        }
        KafkaProducer<String, String> producer = new KafkaProducer<>(settings);
        try {
            boolean hasPassed = isTransactional ? commit(producer, messages) : send(producer, messages);
            (hasPassed ? passed : gaveUp).incrementAndGet();
        } finally {
            producer.close(Duration.ZERO);
        }
    }

    private boolean send(KafkaProducer<String, String> producer, List<String> messages) throws Exception {
        for (int partition = 0; partition < messages.size(); partition++) {
            String message = messages.get(partition);
            if (!awaitUnlessThrottled(producer, producer.send(new ProducerRecord<>(topic, partition, null, message)))) {
                return false;
            }
            acknowledged.add(message);
        }
        return true;
    }

    /** It gives up only before the transaction, because an open one would block the consumer. */
    private boolean commit(KafkaProducer<String, String> producer, List<String> messages) throws Exception {
        Future<?> init = threads.submit(() -> producer.initTransactions());
        try {
            // The first producer must pass, however slow the machine is.
            init.get(passed.get() == 0 ? Writer.LONG_PATIENCE_MS : INIT_PATIENCE_MS, TimeUnit.MILLISECONDS);
        } catch (TimeoutException e) {
            init.cancel(true);
            return false;
        }
        producer.beginTransaction();
        for (int partition = 0; partition < messages.size(); partition++) {
            producer.send(new ProducerRecord<>(topic, partition, null, messages.get(partition)));
        }
        producer.commitTransaction();
        acknowledged.addAll(messages);
        return true;
    }

    private static boolean awaitUnlessThrottled(KafkaProducer<?, ?> producer, Future<?> call) throws Exception {
        while (!call.isDone()) {
            if (Producers.metric(producer, "produce-throttle-time-max") > 0) {
                return false;
            }
            Thread.sleep(POLL_MS);
        }
        call.get();
        return true;
    }

    void awaitPassed(int producers) throws Exception {
        hurryUntil("pass", () -> passed.get() >= producers);
    }

    /** Leaves out the pauses meanwhile. At other times, the brokers need the CPU more. */
    void hurryUntil(String what, Callable<Boolean> reached) throws Exception {
        isHurrying = true;
        BrokerCluster.await("producers of " + topic + " to " + what, () -> {
            if (requests.isDone()) {
                requests.get();
            }
            return reached.call();
        });
        isHurrying = false;
    }

    void finish() throws Exception {
        isEnding = true;
        requests.get();
    }

    /** A message of a producer that gave up may be in the log or not, but never twice. */
    void assertNothingLostOrDuplicated() {
        List<String> log = Log.read(cluster.node(1), topic, cluster.size());
        Set<String> stored = new HashSet<>();
        assertEquals(
                List.of(), log.stream().filter(message -> !stored.add(message)).toList(), "duplicates in " + topic);
        assertEquals(
                List.of(),
                acknowledged.stream()
                        .filter(message -> !stored.contains(message))
                        .toList(),
                "lost in " + topic);
    }

    @Override
    public String toString() {
        return topic + ": " + passed + " producers passed, " + gaveUp + " gave up";
    }

    @Override
    public void close() {
        threads.shutdownNow();
    }
}
