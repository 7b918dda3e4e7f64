package io.tollgate.it.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.NeedsTools;
import io.tollgate.it.Release;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.broker.BrokerBuilder;
import io.tollgate.it.broker.BrokerCluster;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.client.Log;
import io.tollgate.it.client.Producers;
import java.io.BufferedWriter;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Test;

/**
 * New producers of librdkafka and Java send their first batches while all leaders move. Kafka takes
 * any sequence number from a producer that it does not know. So if a broker turns a first batch
 * away, and leads the partition when the second one comes, the first is lost or out of order. The
 * agent must not make that more likely.
 */
@Release
@NeedsTools
class FirstBatches {
    private static final String TOPIC = "orders";
    private static final int NODES = 3;
    private static final int MOVES = Integer.getInteger("tollgate.moves", 200);
    /** The producers that run at once. Each second one is of librdkafka. */
    private static final int AT_ONCE = 40;

    private static final long PAUSE_MS = 4_000;
    /** The batches that each producer sends to each of two partitions. */
    private static final int BATCHES = 4;

    private final Progress progress = new Progress();
    private final AtomicInteger lastProducer = new AtomicInteger();
    /** The producers that were told that all their messages are written. */
    private final Set<String> acknowledged = ConcurrentHashMap.newKeySet();

    private final AtomicInteger failed = new AtomicInteger();
    private volatile boolean isOver;

    @Test
    void refusals_lose_and_reorder_no_more_than_a_stock_cluster() throws Exception {
        long underQuota = run(
                "under a quota",
                id -> Guarded.broker("first-quota-" + id)
                        .property(Guarded.RATE, "7200")
                        .property(Guarded.BURST, "0"));
        long withoutQuota = run("without a quota", id -> Guarded.broker("first-agent-" + id));
        long stock = run("stock", id -> BrokerProcess.builder("first-stock-" + id));
        // Kafka's own race is rare, so equal chances give counts that differ a little.
        long most = stock + 2 + Math.round(3 * Math.sqrt(stock));
        assertTrue(underQuota <= most && withoutQuota <= most, underQuota + ", " + withoutQuota + " and " + stock);
    }

    /** Returns the number of producers whose messages are not in the log once and in order. */
    private long run(String kind, Function<Integer, BrokerBuilder> node) throws Exception {
        acknowledged.clear();
        failed.set(0);
        isOver = false;
        try (BrokerCluster cluster = BrokerCluster.start(NODES, node);
                Admin admin = cluster.admin()) {
            cluster.createTopic(TOPIC, 1);
            cluster.awaitInSync(admin, TOPIC);
            try (ExecutorService threads = Executors.newFixedThreadPool(AT_ONCE)) {
                List<Future<Void>> running = new ArrayList<>();
                try {
                    for (int i = 0; i < AT_ONCE; i++) {
                        int slot = i;
                        running.add(threads.submit(() -> keepStarting(cluster.node(1 + slot % NODES), slot)));
                    }
                    for (int move = 0; move < MOVES; move++) {
                        cluster.moveLeaders(admin, TOPIC);
                    }
                } finally {
                    isOver = true;
                }
                for (Future<Void> thread : running) {
                    thread.get();
                }
            }
            long refused = 0;
            for (int id = 1; id <= NODES && !kind.equals("stock"); id++) {
                refused += Guarded.total(cluster.node(id), "RefusedForQuota");
                assertEquals(0, Guarded.total(cluster.node(id), "Faults"));
            }
            assertEquals(kind.equals("under a quota"), refused > 0, refused + " refusals");
            progress.tell(
                    "%s: %d moves of all leaders, %,d refusals, %d producers gave up",
                    kind, MOVES, refused, failed.get());
            List<String> log = Log.read(cluster.node(1), TOPIC, NODES);
            return countHarmed(kind, "java", log) + countHarmed(kind, "librdkafka", log);
        }
    }

    private Void keepStarting(BrokerProcess broker, int slot) throws Exception {
        Thread.sleep(PAUSE_MS * slot / AT_ONCE);
        while (!isOver) {
            long nextMs = System.currentTimeMillis() + PAUSE_MS;
            boolean isJava = slot % 2 == 0;
            String name = (isJava ? "java-" : "librdkafka-") + lastProducer.incrementAndGet();
            if (isJava ? sendWithJava(broker, name) : sendWithKcat(broker, name)) {
                acknowledged.add(name);
            } else {
                failed.incrementAndGet();
            }
            Thread.sleep(Math.max(0, nextMs - System.currentTimeMillis()));
        }
        return null;
    }

    /** Returns a message's key, which most often leads the two streams to different partitions. */
    private static String keyOf(String producer, int message) {
        return producer + " " + message % 2;
    }

    private static boolean sendWithJava(BrokerProcess broker, String name) throws InterruptedException {
        Map<String, String> settings = Map.of("batch.size", "0", "linger.ms", "0", "buffer.memory", "65536");
        try (KafkaProducer<String, String> producer = new KafkaProducer<>(Producers.settings(broker, "", settings))) {
            List<Future<?>> answers = new ArrayList<>();
            for (int message = 0; message < 2 * BATCHES; message++) {
                String key = keyOf(name, message);
                answers.add(producer.send(new ProducerRecord<>(TOPIC, key, key + "=" + message / 2)));
            }
            for (Future<?> answer : answers) {
                answer.get();
            }
            return true;
        } catch (ExecutionException gaveUp) {
            return false;
        }
    }

    /** kcat ends with 0 only if each message was acknowledged. */
    private static boolean sendWithKcat(BrokerProcess broker, String name) throws Exception {
        String command = "kcat -P -K: -t " + TOPIC + " -b 127.0.0.1:" + broker.port()
                + " -X enable.idempotence=true -X batch.num.messages=1 -X linger.ms=0 -X message.timeout.ms=120000";
        Process kcat = new ProcessBuilder(command.split(" "))
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        try {
            try (BufferedWriter input = kcat.outputWriter(StandardCharsets.UTF_8)) {
                for (int message = 0; message < 2 * BATCHES; message++) {
                    String key = keyOf(name, message);
                    input.write(key + ":" + key + "=" + message / 2 + "\n");
                }
            }
            return kcat.waitFor() == 0;
        } finally {
            kcat.destroyForcibly();
        }
    }

    private long countHarmed(String kind, String library, List<String> log) {
        Map<String, List<Integer>> streams = new HashMap<>();
        for (String value : log) {
            String[] parts = value.split("=");
            streams.computeIfAbsent(parts[0], key -> new ArrayList<>()).add(Integer.valueOf(parts[1]));
        }
        List<String> producers =
                acknowledged.stream().filter(name -> name.startsWith(library)).toList();
        assertTrue(producers.size() > MOVES / 4, "only " + producers.size() + " producers of " + library);
        long lost = 0;
        long disordered = 0;
        for (String producer : producers) {
            List<List<Integer>> both = List.of(
                    streams.getOrDefault(keyOf(producer, 0), List.of()),
                    streams.getOrDefault(keyOf(producer, 1), List.of()));
            if (both.stream().anyMatch(stream -> Set.copyOf(stream).size() < BATCHES)) {
                lost++;
                progress.tell("%s: the log has %s of %s", kind, both, producer);
            } else if (both.stream()
                    .anyMatch(stream ->
                            !stream.equals(stream.stream().distinct().sorted().toList()))) {
                disordered++;
            }
        }
        progress.tell(
                "%s: of %,d producers of %s, %d lost an acknowledged message, and %d reordered or doubled one",
                kind, producers.size(), library, lost, disordered);
        return lost + disordered;
    }
}
