package io.tollgate.measure;

import java.io.IOException;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.lang.management.ThreadMXBean;
import java.lang.reflect.Field;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.DoubleAdder;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.StreamSupport;
import javax.management.JMException;
import javax.management.ObjectName;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.storage.internals.log.Cleaner;
import org.apache.kafka.storage.internals.log.LogToClean;
import org.apache.kafka.storage.internals.log.OffsetMap;
import org.apache.kafka.storage.internals.log.SkimpyOffsetMap;
import org.apache.kafka.storage.internals.log.UnifiedLog;
import org.apache.kafka.storage.internals.utils.Throttler;

/** Runs in a broker with {@link ProbeAgent}. It knows nothing of Tollgate. One call at a time. */
public final class LogProbe implements LogProbeMBean {
    static final String BEAN = "io.tollgate.measure:type=LogProbe";
    private static final int BATCHES_AT_ONCE = 100;
    private static final int PATIENCE_S = 120;
    /** The size of each of the cleaner's two buffers, with Kafka's default settings. */
    private static final int CLEANER_BUFFER_BYTES = 256 << 10;

    private static final byte[] VALUE = new byte[100];
    private static final List<GarbageCollectorMXBean> COLLECTORS = ManagementFactory.getGarbageCollectorMXBeans();
    private static final LogProbe PROBE = register();

    private record Loaded(UnifiedLog log, Took took) {}

    private final Map<TopicPartition, Loaded> logs = new ConcurrentHashMap<>();
    /** By topic: the batches that its steady producers have written. */
    private final Map<String, Integer> steadyBatches = new ConcurrentHashMap<>();

    /**
     * Held by the other writer during its append, and the flood waits for it. Kafka's lock is not
     * fair, so a flood without a network's pauses would starve that writer on any broker.
     */
    private final Lock otherWriter = new ReentrantLock(true);

    private final DoubleAdder tidyMs = new DoubleAdder();

    private long nextFloodId = 2_000_000_000;

    private static LogProbe register() {
        LogProbe probe = new LogProbe();
        try {
            ManagementFactory.getPlatformMBeanServer().registerMBean(probe, new ObjectName(BEAN));
        } catch (JMException e) {
            throw new IllegalStateException(e);
        }
        return probe;
    }

    public static void loaded(Object log, Took took) {
        UnifiedLog loaded = (UnifiedLog) log;
        PROBE.logs.put(loaded.topicPartition(), new Loaded(loaded, took));
    }

    public static void tidied(Took took) {
        PROBE.tidyMs.add(took.cpuMs());
    }

    @Override
    public double tidyCpuMs() {
        return tidyMs.sum();
    }

    private UnifiedLog log(String topic) {
        return log(topic, 0);
    }

    private UnifiedLog log(String topic, int partition) {
        return logs.get(new TopicPartition(topic, partition)).log();
    }

    @Override
    public Took load(String topic) {
        return logs.get(new TopicPartition(topic, 0)).took();
    }

    @Override
    public void fill(String topic, OneShots.Shape shape, int producers) {
        UnifiedLog log = log(topic);
        OneShots oneShots = new OneShots(shape, log.logEndOffset());
        for (int left = producers; left > 0; left -= BATCHES_AT_ONCE) {
            log.appendAsFollower(oneShots.next(Math.min(left, BATCHES_AT_ONCE)), epoch(log));
        }
    }

    @Override
    public void replicate(Day day, long from, long to) {
        for (long next = from; next < to; next += BATCHES_AT_ONCE) {
            for (int partition = 0; partition < day.partitions(); partition++) {
                UnifiedLog log = log(day.topic(), partition);
                otherWriter.lock();
                otherWriter.unlock();
                log.appendAsFollower(day.fetched(partition, next, Math.min(to, next + BATCHES_AT_ONCE)), epoch(log));
            }
        }
    }

    @Override
    public double replicateBesideWriter(Day day, long from, long to) throws Exception {
        AtomicBoolean isOver = new AtomicBoolean();
        FutureTask<Double> writer = new FutureTask<>(() -> longestAppendMs(day, isOver));
        new Thread(writer, "probe-writer").start();
        try {
            replicate(day, from, to);
        } finally {
            isOver.set(true);
        }
        return writer.get(PATIENCE_S, TimeUnit.SECONDS);
    }

    /** Repeats the day's first batch, because a new one would take an offset of the flood. */
    private double longestAppendMs(Day day, AtomicBoolean isOver) throws IOException, InterruptedException {
        UnifiedLog log = log(day.topic());
        long segment = log.activeSegment().baseOffset();
        double longestMs = 0;
        while (!isOver.get()) {
            // A roll adds its segment before it writes the snapshot, so this is read an append
            // early.
            long earlierSegment = segment;
            segment = log.activeSegment().baseOffset();
            Thread.sleep(1);
            MemoryRecords batch = day.fetched(0, 0, 1);
            long collectorMs = collectorMs();
            long startNanos = System.nanoTime();
            otherWriter.lock();
            try {
                log.appendAsLeader(batch, epoch(log));
            } finally {
                otherWriter.unlock();
            }
            double ms = (System.nanoTime() - startNanos) / 1e6 - (collectorMs() - collectorMs);
            if (log.activeSegment().baseOffset() == earlierSegment) {
                longestMs = Math.max(longestMs, ms);
            }
        }
        return longestMs;
    }

    private static long collectorMs() {
        return COLLECTORS.stream()
                .mapToLong(GarbageCollectorMXBean::getCollectionTime)
                .sum();
    }

    @Override
    public int retry(Day day, long belowOffset, int retries, long seed) throws IOException {
        SplittableRandom random = new SplittableRandom(seed);
        int recognised = 0;
        for (int i = 0; i < retries; i++) {
            int partition = random.nextInt(day.partitions());
            long offset = random.nextLong(belowOffset);
            UnifiedLog log = log(day.topic(), partition);
            MemoryRecords batch = day.fetched(partition, offset, offset + 1);
            // A client's batch begins at offset 0.
            batch.buffer().putLong(0, 0);
            if (log.appendAsLeader(batch, epoch(log)).firstOffset() == offset) {
                recognised++;
            }
        }
        return recognised;
    }

    @Override
    public Took roll(String topic) throws IOException {
        UnifiedLog log = log(topic);
        // Kafka writes no snapshot of a log that has not grown.
        log.appendAsLeader(MemoryRecords.withRecords(Compression.NONE, record()), epoch(log));
        Took start = Took.now();
        log.roll();
        return Took.since(start);
    }

    @Override
    public void rollAsItIs(String topic) throws IOException {
        log(topic).roll();
    }

    @Override
    public void writeAgain(Day day, int producers, int stride, int sequence) throws IOException {
        UnifiedLog log = log(day.topic());
        SimpleRecord record = new SimpleRecord(day.timeMs(day.number(0, producers)) + sequence, null, VALUE);
        for (int offset = 0; offset < producers; offset += stride) {
            long id = day.producerId(day.number(0, offset));
            log.appendAsLeader(
                    MemoryRecords.withIdempotentRecords(Compression.NONE, id, (short) 0, sequence, record), epoch(log));
        }
    }

    @Override
    public void truncateLast(String topic) {
        log(topic).truncateTo(log(topic).logEndOffset() - 1);
    }

    @Override
    public void compact(String topic) throws IOException, GeneralSecurityException {
        Throttler none = new Throttler(Double.MAX_VALUE, Integer.MAX_VALUE, "probe", "bytes", Time.SYSTEM);
        OffsetMap keys = new SkimpyOffsetMap(CLEANER_BUFFER_BYTES);
        Cleaner cleaner =
                new Cleaner(0, keys, CLEANER_BUFFER_BYTES, Integer.MAX_VALUE, 1, none, Time.SYSTEM, any -> {});
        UnifiedLog log = log(topic);
        long end = log.activeSegment().baseOffset();
        cleaner.clean(new LogToClean(log, end - 1, end, false));
    }

    @Override
    public long batches(String topic) {
        return log(topic).logSegments().stream()
                .flatMap(segment -> StreamSupport.stream(segment.log().batches().spliterator(), false))
                .count();
    }

    @Override
    public long digest(String topic) {
        return log(topic).activeProducers().stream()
                .mapToLong(entry -> new SplittableRandom(entry.hashCode()).nextLong())
                .sum();
    }

    @Override
    public void expireAt(String topic, long nowMs) {
        log(topic).removeExpiredProducers(nowMs);
    }

    @Override
    public Took expire(String topic, long aheadMs) {
        Took start = Took.now();
        log(topic).removeExpiredProducers(System.currentTimeMillis() + aheadMs);
        return Took.since(start);
    }

    @Override
    public Took appendSteadily(String topic, int producers, int batches) throws IOException {
        int before = steadyBatches.merge(topic, batches, Integer::sum) - batches;
        MemoryRecords[] all = new MemoryRecords[batches];
        for (int i = 0; i < batches; i++) {
            all[i] = batch((before + i) % producers, (before + i) / producers);
        }
        UnifiedLog log = log(topic);
        int epoch = epoch(log);
        Took start = Took.now();
        for (MemoryRecords batch : all) {
            log.appendAsLeader(batch, epoch);
        }
        return Took.since(start);
    }

    @Override
    public long floodBeside(String topic, int producers, String otherTopic, Neighbour other) throws Exception {
        ManagementFactory.getThreadMXBean().setThreadContentionMonitoringEnabled(true);
        FutureTask<Long> flood = new FutureTask<>(() -> flood(log(topic), producers));
        Field lock = UnifiedLog.class.getDeclaredField("lock");
        lock.setAccessible(true);
        synchronized (other == Neighbour.IS_LOCKED ? lock.get(log(otherTopic)) : new Object()) {
            new Thread(flood, "probe-flood").start();
            while (other == Neighbour.ROLLS_AND_EXPIRES && !flood.isDone()) {
                roll(otherTopic);
                expire(otherTopic, 0);
            }
            return flood.get(PATIENCE_S, TimeUnit.SECONDS);
        }
    }

    private long flood(UnifiedLog log, int producers) throws IOException {
        long longestMs = 0;
        for (int sent = 0; sent < producers; sent += BATCHES_AT_ONCE) {
            long beforeMs = waitedMs();
            for (int i = 0; i < BATCHES_AT_ONCE; i++) {
                log.appendAsLeader(batch(nextFloodId++, 0), epoch(log));
            }
            longestMs = Math.max(longestMs, waitedMs() - beforeMs);
        }
        return longestMs;
    }

    /** Leaves out collections, and the time in which the thread only lacked a processor. */
    private static long waitedMs() {
        ThreadMXBean threads = ManagementFactory.getThreadMXBean();
        ThreadInfo thread = threads.getThreadInfo(Thread.currentThread().threadId());
        return thread.getBlockedTime() + thread.getWaitedTime();
    }

    @Override
    public long requestThreadsCpuNanos() {
        return HookTimer.requestThreadsCpuNanos();
    }

    private static int epoch(UnifiedLog log) {
        return log.latestEpoch().orElse(0);
    }

    private static MemoryRecords batch(long producerId, int sequence) {
        return MemoryRecords.withIdempotentRecords(Compression.NONE, producerId, (short) 0, sequence, record());
    }

    private static SimpleRecord record() {
        return new SimpleRecord(System.currentTimeMillis(), null, VALUE);
    }
}
