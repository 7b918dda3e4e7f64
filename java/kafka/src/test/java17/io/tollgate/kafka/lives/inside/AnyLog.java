package io.tollgate.kafka.lives.inside;

import io.tollgate.kafka.lives.Entry;
import io.tollgate.kafka.lives.Log;
import io.tollgate.kafka.lives.RawBatch;
import io.tollgate.kafka.store.map.ProducerMap;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ScheduledFuture;
import java.util.function.LongSupplier;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.KafkaStorageException;
import org.apache.kafka.common.message.DescribeProducersResponseData.ProducerState;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.server.util.Scheduler;
import org.apache.kafka.storage.internals.log.AppendOrigin;
import org.apache.kafka.storage.internals.log.LogAppendInfo;
import org.apache.kafka.storage.internals.log.LogConfig;
import org.apache.kafka.storage.internals.log.LogDirFailureChannel;
import org.apache.kafka.storage.internals.log.ProducerStateEntry;
import org.apache.kafka.storage.internals.log.ProducerStateManager;
import org.apache.kafka.storage.internals.log.ProducerStateManagerConfig;
import org.apache.kafka.storage.internals.log.SkimpyOffsetMap;
import scala.jdk.javaapi.CollectionConverters;

/** A real UnifiedLog of whichever Kafka is on the class path, with the caller's clock. */
public final class AnyLog implements Log {
    private static final String STORAGE = "org.apache.kafka.storage.internals.";
    private static final int TRANSACTION_TIMEOUT_MS = 900_000;
    private static final int CLEANER_BYTES = 1 << 14;
    private static final LogConfig CONFIG = new LogConfig(Map.of(
            // A segment is full before its indexes. Kafka 4.4 fails a fetch that overflows one.
            "segment.bytes",
            1 << 20,
            "segment.index.bytes",
            1 << 15,
            "index.interval.bytes",
            512,
            "segment.ms",
            Long.MAX_VALUE,
            "delete.retention.ms",
            0L,
            "retention.ms",
            -1L,
            "message.timestamp.after.max.ms",
            Long.MAX_VALUE));

    public static final class Opener implements Log.Opener {
        private final Class<?> type = Calls.anyClass("kafka.log.UnifiedLog", STORAGE + "log.UnifiedLog");

        public Opener() throws ClassNotFoundException {}

        @Override
        public Log open(Path folder, LongSupplier nowMs, boolean wasClean, Checkpoint checkpoint, int expirationMs)
                throws Exception {
            return new AnyLog(type, folder, nowMs, wasClean, checkpoint, expirationMs);
        }
    }

    private final Queue<Runnable> tasks = new ArrayDeque<>();
    private final LogDirFailureChannel failures = new LogDirFailureChannel(1);
    private final Path folder;
    private final Time time;
    private final Object log;
    private final Object lock;
    private final ProducerStateManager manager;
    private final ProducerStateManagerConfig stateConfig;
    private int leaderEpoch;
    private boolean isHighWatermarkHeld;

    private AnyLog(
            Class<?> type, Path folder, LongSupplier nowMs, boolean wasClean, Checkpoint checkpoint, int expirationMs)
            throws Exception {
        this.folder = folder;
        time = (Time) Calls.proxy(Time.class, (self, method, arguments) -> nowMs.getAsLong());
        Method create = Calls.longest(type, type.getName().startsWith("kafka.") ? "apply" : "create");
        List<Object> given = new ArrayList<>(List.of(folder.toFile(), CONFIG, time, scheduler(), failures));
        given.addAll(List.of(checkpoint.startOffset(), checkpoint.recoveryPoint()));
        stateConfig = (ProducerStateManagerConfig) Calls.construct(ProducerStateManagerConfig.class, expirationMs);
        given.addAll(List.of(TRANSACTION_TIMEOUT_MS, DAY_MS, wasClean, stateConfig));
        log = create.invoke(null, Calls.arguments(create, given.toArray()));
        manager = (ProducerStateManager) call("producerStateManager");
        lock = Calls.field(type, "lock").get(log);
        replicated();
    }

    /** It drops the periodic tasks. */
    private Object scheduler() {
        Object future = Calls.proxy(ScheduledFuture.class, (self, method, arguments) -> true);
        return Calls.proxy(Scheduler.class, (self, method, arguments) -> {
            if (method.getName().equals("scheduleOnce")) {
                tasks.add((Runnable) arguments[1]);
            }
            return future;
        });
    }

    private Object call(String name, Object... given) throws Exception {
        return Calls.call(log, name, given);
    }

    private void replicated() throws Exception {
        if (!isHighWatermarkHeld) {
            setHighWatermark(endOffset());
        }
    }

    @Override
    public void holdHighWatermark(boolean isHeld) throws Exception {
        isHighWatermarkHeld = isHeld;
        replicated();
    }

    @Override
    public void setHighWatermark(long offset) throws Exception {
        call("maybeUpdateHighWatermark", offset);
    }

    @Override
    public long lastStableOffset() throws Exception {
        return (Long) call("lastStableOffset");
    }

    @Override
    public void setLeaderEpoch(int epoch) {
        leaderEpoch = epoch;
    }

    @Override
    public String appendAsLeader(RawBatch batch, short transactionVersion) throws Exception {
        AppendOrigin origin = batch.isMarker() ? AppendOrigin.COORDINATOR : AppendOrigin.CLIENT;
        return append("appendAsLeader", records(List.of(batch), 0), leaderEpoch, origin, transactionVersion);
    }

    @Override
    public String appendAsFollower(List<RawBatch> batches) throws Exception {
        return append("appendAsFollower", records(batches, endOffset()), leaderEpoch);
    }

    private String append(String method, Object... given) throws Exception {
        long end = endOffset();
        try {
            LogAppendInfo info = (LogAppendInfo) call(method, given);
            replicated();
            return (endOffset() > end ? "stored" : "duplicate") + " up to " + info.lastOffset() + " at "
                    + info.logAppendTime();
        } catch (InvocationTargetException e) {
            if (e.getCause() instanceof KafkaException refusal && !(refusal instanceof KafkaStorageException)) {
                return "refused-" + refusal.getClass().getSimpleName() + " " + refusal.getMessage();
            }
            throw e;
        }
    }

    private Object records(List<RawBatch> batches, long baseOffset) throws Exception {
        ByteBuffer bytes = ByteBuffer.allocate(batches.size() * RawBatch.MAX_BYTES);
        long offset = baseOffset;
        for (RawBatch batch : batches) {
            batch.writeTo(bytes, offset, leaderEpoch);
            offset += batch.records();
        }
        Class<?> type = Calls.longest(log.getClass(), "appendAsLeader").getParameterTypes()[0];
        return type.getMethod("readableRecords", ByteBuffer.class).invoke(null, bytes.flip());
    }

    @Override
    public void roll() throws Exception {
        call("roll");
    }

    @Override
    public void takeSnapshot() throws Exception {
        call("takeProducerSnapshot");
    }

    @Override
    public void flush() throws Exception {
        call("flush", true);
    }

    @Override
    public void runBackground() {
        while (!tasks.isEmpty()) {
            tasks.remove().run();
        }
    }

    @Override
    public void setExpiration(int expirationMs) {
        stateConfig.setProducerIdExpirationMs(expirationMs);
    }

    @Override
    public void expire() throws Exception {
        call("removeExpiredProducers", time.milliseconds());
    }

    @Override
    public void truncateTo(long offset) throws Exception {
        call("truncateTo", offset);
    }

    @Override
    public void deleteBefore(long offset) throws Exception {
        call("maybeIncrementLogStartOffset", offset);
        call("deleteOldSegments");
    }

    @Override
    public void compact(boolean joins) throws Exception {
        // The setting itself allows no segments that are small enough for a life.
        Field segmentBytes = Calls.field(LogConfig.class, "segmentSize");
        int usual = segmentBytes.getInt(CONFIG);
        segmentBytes.setInt(CONFIG, joins ? usual : 1);
        try {
            clean();
        } finally {
            segmentBytes.setInt(CONFIG, usual);
        }
    }

    private void clean() throws Exception {
        long start = checkpoint().startOffset();
        long stable = lastStableOffset();
        // Kafka cleans whole segments, and neither the active one nor one with an open transaction.
        long end = Arrays.stream(folder.toFile().list((parent, name) -> name.endsWith(".log")))
                .mapToLong(name -> Long.parseLong(name.substring(0, name.indexOf('.'))))
                .filter(base -> base <= stable)
                .max()
                .orElse(0);
        if (end <= start) {
            return;
        }
        Class<?> throttler = Calls.anyClass("kafka.utils.Throttler", STORAGE + "utils.Throttler");
        Object unthrottled = Calls.construct(throttler, Double.MAX_VALUE, Long.MAX_VALUE, "life", "bytes", time);
        Class<?> type = Calls.anyClass("kafka.log.Cleaner", STORAGE + "log.Cleaner");
        Object cleaner = Calls.construct(
                type, 0, new SkimpyOffsetMap(CLEANER_BYTES), CLEANER_BYTES, CLEANER_BYTES, 0.9, unthrottled, time);
        Class<?> job = Calls.anyClass("kafka.log.LogToClean", STORAGE + "log.LogToClean");
        Calls.call(cleaner, "clean", Calls.construct(job, call("topicPartition"), log, start, end));
    }

    /** Since Kafka 4.4 it takes a call of its own to trim the indexes. */
    @Override
    public void close() throws Exception {
        flush();
        if (Calls.longest(log.getClass(), "prepareActiveSegmentForClose") != null) {
            call("prepareActiveSegmentForClose");
        }
        call("close");
    }

    @Override
    public void abandon() throws Exception {
        call(Calls.longest(log.getClass(), "closeHandlers") != null ? "closeHandlers" : "closeQuietly");
    }

    @Override
    public long endOffset() throws Exception {
        return (Long) call("logEndOffset");
    }

    @Override
    public Checkpoint checkpoint() throws Exception {
        return new Checkpoint((Long) call("logStartOffset"), (Long) call("recoveryPoint"));
    }

    @Override
    public String status() throws Exception {
        Object all = call("activeProducers");
        List<?> list = all instanceof scala.collection.Seq<?> seq ? CollectionConverters.asJava(seq) : (List<?>) all;
        List<String> open = list.stream()
                .map(ProducerState.class::cast)
                .filter(producer -> producer.currentTxnStartOffset() >= 0)
                .map(producer -> producer.producerId() + " at " + producer.currentTxnStartOffset())
                .sorted()
                .toList();
        return checkpoint() + ", end " + endOffset() + ", stable " + lastStableOffset() + ", late "
                + call("hasLateTransaction", time.milliseconds()) + ", offline " + isOffline() + ", open " + open;
    }

    @Override
    public boolean isOffline() {
        return failures.hasOfflineLogDir(folder.getParent().toString());
    }

    @Override
    public long storedEntries() throws ReflectiveOperationException {
        return producers() instanceof ProducerMap<?> map ? map.store().entries() : 0;
    }

    @Override
    public long storeBytes() throws ReflectiveOperationException {
        return producers() instanceof ProducerMap<?> map ? map.store().fileBytes() : 0;
    }

    @Override
    public int runs() throws ReflectiveOperationException {
        return producers() instanceof ProducerMap<?> map ? map.store().runs() : 0;
    }

    String logDirectory() {
        return folder.getParent().toString();
    }

    String name() {
        return folder.getFileName().toString();
    }

    /** As the agent asks for it, so this unpacks the entry. */
    Optional<ProducerStateEntry> lookup(long producerId) {
        synchronized (lock) {
            return manager.lastEntry(producerId);
        }
    }

    @Override
    public int entryCount() throws ReflectiveOperationException {
        return producers().size();
    }

    @Override
    public int producerIdCount() {
        return manager.producerIdCount();
    }

    @Override
    public boolean isEmpty() {
        return manager.isEmpty();
    }

    @Override
    public int openTransactions() throws ReflectiveOperationException {
        return sizeOf("ongoingTxns");
    }

    @Override
    public int endedTransactions() throws ReflectiveOperationException {
        return sizeOf("unreplicatedTxns");
    }

    private int sizeOf(String map) throws ReflectiveOperationException {
        return ((Map<?, ?>) Calls.field(ProducerStateManager.class, map).get(manager)).size();
    }

    @SuppressWarnings("unchecked")
    private Map<Long, ProducerStateEntry> producers() throws ReflectiveOperationException {
        return (Map<Long, ProducerStateEntry>)
                Calls.field(ProducerStateManager.class, "producers").get(manager);
    }

    @Override
    public Map<Long, Entry> entries() throws Exception {
        Map<Long, Entry> entries = new HashMap<>();
        synchronized (lock) {
            for (ProducerStateEntry entry : producers().values()) {
                if (entries.put(entry.producerId(), EntryCopies.of(entry)) != null) {
                    throw new AssertionError("the map has two entries of " + entry);
                }
            }
        }
        return entries;
    }

    @Override
    public List<String> cleanersView(List<Long> producerIds) throws Exception {
        Object view = call("lastRecordsOfActiveProducers");
        Map<?, ?> map = view instanceof scala.collection.Map<?, ?> scala
                ? CollectionConverters.asJava(scala)
                : (Map<?, ?>) view;
        if (map.size() != entryCount()) {
            throw new AssertionError("the cleaner sees " + map.size() + " of " + entryCount() + " entries");
        }
        return producerIds.stream().map(id -> id + ": " + map.get(id)).toList();
    }
}
