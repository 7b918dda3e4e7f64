package io.tollgate.kafka.hooks;

import io.tollgate.kafka.hooks.RawBatch.Kind;
import java.io.IOException;
import java.io.PrintStream;
import java.lang.reflect.InvocationTargetException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import org.apache.kafka.common.errors.KafkaStorageException;

/**
 * A seeded life of one log, which prints all that clients, consumers and the cleaner could notice.
 * It uses no class of the agent, and the same seed gives the same lines.
 */
final class LogHistory {
    private static final int PRODUCERS = 900;
    /** Two more than Kafka remembers. */
    private static final int BATCHES_TO_RETRY = 7;
    /** More than the agent lets Kafka replay at once. */
    private static final int FLOOD_BATCHES = 1_200;

    private static final long[] ODD_IDS = {0, -1, -2, Long.MIN_VALUE, Long.MAX_VALUE, Long.MAX_VALUE - 1, 1L << 32};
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
    private final Path folder;
    private final PrintStream out;
    private final Runnable beforeLoad;
    private final List<Producer> producers = new ArrayList<>();

    private long nowMs = 1_800_000_000_000L;
    private AnyLog log;

    /** @param beforeLoad runs when the log is closed, and about to be opened again */
    LogHistory(long seed, Path parent, PrintStream out, Runnable beforeLoad) throws Exception {
        this.random = new Random(seed);
        this.folder = Files.createDirectories(parent.resolve("topic-0"));
        this.out = out;
        this.beforeLoad = beforeLoad;
        for (int i = 0; i < PRODUCERS; i++) {
            long usual = i % 4 == 0 ? random.nextLong(Long.MAX_VALUE) : 1_000 + i;
            Producer producer = new Producer(i < ODD_IDS.length ? ODD_IDS[i] : usual, i % 3 == 0);
            producer.epoch = (short) (i % 50 == 7 ? Short.MAX_VALUE - 2 : 0);
            producer.sequence = i % 10 == 1 ? Integer.MAX_VALUE - random.nextInt(8) : 0;
            producer.coordinatorEpoch = i % 60 == 0 ? Integer.MAX_VALUE - 100 : 0;
            producers.add(producer);
        }
        log = new AnyLog(folder, () -> nowMs, true, 0);
    }

    void run(int steps) throws Exception {
        for (int step = 1; step <= steps; step++) {
            nowMs += random.nextInt(AnyLog.EXPIRATION_MS / 1_000);
            String what = step % 50 == 0 ? event() : request();
            log.call("maybeUpdateHighWatermark", log.endOffset());
            out.println(what + "; step " + step + ", producers " + log.producerIdCount() + ", stable offset "
                    + log.call("lastStableOffset") + ", late " + log.call("hasLateTransaction", nowMs));
            if (step % 250 == 0) {
                printCleanersView();
            }
            if (step % 1_000 == 0 || step == steps) {
                producers.forEach(producer -> out.println("entry " + producer.id + " " + log.entry(producer.id)));
            }
        }
        failDisk();
        log.abandon();
    }

    private String request() throws Exception {
        Producer producer = anyProducer();
        int dice = random.nextInt(100);
        if (dice < 20 && !producer.sent.isEmpty()) {
            return "retry " + send(producer.sent.get(random.nextInt(producer.sent.size())));
        }
        if (dice < 26) {
            return "hostile " + send(hostile(producer));
        }
        if (dice < 30) {
            return "replicate " + replicate(1 + random.nextInt(20));
        }
        RawBatch batch = next(producer);
        String answer = send(batch);
        if (answer.startsWith("refused")) {
            producer.beginEpoch();
        }
        return (batch.isMarker() ? "marker " : "append ") + answer;
    }

    /** A few producers write much, so that their entries have all five batches. */
    private Producer anyProducer() {
        return producers.get(random.nextInt(random.nextBoolean() ? 40 : PRODUCERS));
    }

    private String send(RawBatch batch) throws Exception {
        return log.appendAsLeader(batch, (short) random.nextInt(1, 3)) + " for " + batch;
    }

    private RawBatch next(Producer producer) {
        if (producer.isTransactional && random.nextBoolean()) {
            return marker(producer);
        }
        Kind kind = producer.isTransactional ? Kind.TRANSACTIONAL : Kind.PLAIN;
        int records = 1 + random.nextInt(RawBatch.MOST_RECORDS);
        RawBatch batch = new RawBatch(kind, producer.id, producer.epoch, producer.sequence, records, time(), 0);
        producer.sequence = (producer.sequence + records) & Integer.MAX_VALUE;
        producer.sent.add(batch);
        if (producer.sent.size() > BATCHES_TO_RETRY) {
            producer.sent.remove(0);
        }
        return batch;
    }

    private RawBatch marker(Producer producer) {
        if (random.nextBoolean()) {
            producer.beginEpoch();
        }
        producer.coordinatorEpoch += random.nextInt(10) == 0 ? 1 : 0;
        Kind kind = random.nextBoolean() ? Kind.COMMIT : Kind.ABORT;
        return new RawBatch(kind, producer.id, producer.epoch, -1, 1, nowMs, producer.coordinatorEpoch);
    }

    /** Also a zombie: an older epoch, or an older coordinator. */
    private RawBatch hostile(Producer producer) {
        Kind kind = Kind.values()[random.nextInt(producer.isTransactional ? Kind.values().length : 1)];
        short epoch = (short) (producer.epoch - random.nextInt(2));
        int sequence = ODD_SEQUENCES[random.nextInt(ODD_SEQUENCES.length)];
        int coordinatorEpoch = producer.coordinatorEpoch - random.nextInt(2);
        return new RawBatch(kind, producer.id, epoch, sequence, 1, time(), coordinatorEpoch);
    }

    private long time() {
        return switch (random.nextInt(20)) {
            case 0 -> ODD_TIMES[random.nextInt(ODD_TIMES.length)];
            case 1 -> random.nextLong();
            case 2 -> nowMs - random.nextInt(2 * AnyLog.EXPIRATION_MS);
            default -> nowMs;
        };
    }

    /** Kafka looks up all producers of such an append before it changes the first. */
    private String replicate(int count) throws Exception {
        // Transactions count as open until the append ends, and the agent packs less meanwhile.
        boolean hasTransactions = random.nextBoolean();
        List<RawBatch> batches = new ArrayList<>();
        while (batches.size() < count) {
            Producer producer = anyProducer();
            if (hasTransactions || !producer.isTransactional) {
                batches.add(next(producer));
            }
        }
        return log.appendAsFollower(batches);
    }

    private String event() throws Exception {
        int dice = random.nextInt(100);
        if (dice < 8) {
            return "timeout " + endTransactions();
        }
        if (dice < 25) {
            log.call("roll");
            return "roll";
        }
        if (dice < 40) {
            return expire();
        }
        if (dice < 55) {
            log.call("truncateTo", Math.max(0, log.endOffset() - random.nextInt(400)));
            return "truncate to " + log.endOffset();
        }
        if (dice < 65) {
            log.close();
            return "restart " + reopen(true);
        }
        if (dice < 70) {
            log.close();
            damageLatestSnapshot();
            return "damage " + reopen(true);
        }
        if (dice < 80) {
            log.abandon();
            return "crash " + reopen(false);
        }
        if (dice < 90) {
            return "flood " + replicate(FLOOD_BATCHES);
        }
        // The clock is set back.
        nowMs -= random.nextInt(AnyLog.EXPIRATION_MS / 10);
        log.call("takeProducerSnapshot");
        return "snapshot";
    }

    private String endTransactions() throws Exception {
        return log.appendAsFollower(producers.stream()
                .filter(producer -> producer.isTransactional)
                .map(this::marker)
                .toList());
    }

    /** At the very millisecond at which some producer's batch expires, if that is still to come. */
    private String expire() throws Exception {
        List<RawBatch> sent = producers.get(random.nextInt(PRODUCERS)).sent;
        long dueMs = sent.isEmpty() ? nowMs : sent.get(sent.size() - 1).timeMs() + AnyLog.EXPIRATION_MS;
        nowMs = dueMs > nowMs && dueMs - nowMs < AnyLog.EXPIRATION_MS ? dueMs : nowMs;
        int before = log.producerIdCount();
        log.call("removeExpiredProducers", nowMs);
        return "expire " + (log.producerIdCount() < before ? "some" : "none");
    }

    private String reopen(boolean wasClean) throws Exception {
        long recoveryPoint = wasClean ? log.endOffset() : Math.max(0, log.endOffset() - random.nextInt(3_000));
        beforeLoad.run();
        log = new AnyLog(folder, () -> nowMs, wasClean, recoveryPoint);
        return "at " + log.endOffset();
    }

    private Path snapshotAtEnd() throws Exception {
        return folder.resolve(String.format(Locale.ROOT, "%020d.snapshot", log.endOffset()));
    }

    /** Kafka then deletes it, and loads an older one. */
    private void damageLatestSnapshot() throws Exception {
        Files.write(snapshotAtEnd(), new byte[] {1}, StandardOpenOption.APPEND);
    }

    /** Only an IOException makes Kafka take the directory offline. */
    private void failDisk() throws Exception {
        replicate(FLOOD_BATCHES);
        log.call("takeProducerSnapshot");
        Files.delete(snapshotAtEnd());
        replicate(20);
        Files.createDirectory(snapshotAtEnd());
        out.println("write fails " + failure("takeProducerSnapshot"));
        out.println("read fails " + failure("truncateTo", log.endOffset() - 1));
    }

    private String failure(String method, Object... arguments) throws Exception {
        try {
            log.call(method, arguments);
            return "not";
        } catch (InvocationTargetException e) {
            Throwable cause = e.getCause() instanceof KafkaStorageException storage ? storage.getCause() : e.getCause();
            return cause instanceof IOException ? "with an IOException" : "with " + cause;
        }
    }

    /** The cleaner works without the log's lock, so its view must not change with the log. */
    private void printCleanersView() throws Exception {
        Map<?, ?> view = log.lastRecords();
        out.println("replicate " + replicate(20));
        out.println("cleaner sees " + view.size());
        producers.forEach(producer -> out.println("cleaner " + producer.id + " " + view.get(producer.id)));
        log.openTransactions().forEach(producer -> out.println("open " + producer));
    }
}
