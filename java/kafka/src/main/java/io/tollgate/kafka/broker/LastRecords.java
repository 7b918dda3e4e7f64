package io.tollgate.kafka.broker;

import io.tollgate.kafka.pack.Frozen;
import io.tollgate.kafka.pack.PackedEntry;
import java.util.AbstractMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.LongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.storage.internals.log.LastRecord;
import org.apache.kafka.storage.internals.log.LogConfig;
import scala.jdk.javaapi.CollectionConverters;

/**
 * What the log cleaner sees of a log's producers. It keeps the last batch of each, and asks for one
 * producer at a time, without the log's lock. Kafka's own copy would unpack all entries.
 */
public final class LastRecords extends AbstractMap<Long, LastRecord> {
    private final Frozen entries;
    private final LongFunction<PackedEntry> index;

    private LastRecords(Frozen entries) {
        this.entries = entries;
        this.index = entries.index();
    }

    /**
     * @param log Kafka's UnifiedLog. Up to version 4.0 it is a Scala class, and returns a Scala map
     */
    public static Object of(Frozen entries, Object log) {
        Map<Long, LastRecord> map = new LastRecords(entries);
        return log.getClass().getName().startsWith("org.apache.") ? map : CollectionConverters.asScala(map);
    }

    /** Whether the cleaner works on this UnifiedLog. If in doubt, it does. */
    public static boolean isCompacted(Object log) {
        try {
            return ((LogConfig) log.getClass().getMethod("config").invoke(log)).compact;
        } catch (ReflectiveOperationException e) {
            return true;
        }
    }

    @Override
    public LastRecord get(Object producerId) {
        PackedEntry entry = producerId instanceof Long id ? index.apply(id) : null;
        return entry == null ? null : lastRecordOf(entry);
    }

    private static LastRecord lastRecordOf(PackedEntry entry) {
        long offset = entry.lastOffset();
        return new LastRecord(offset < 0 ? OptionalLong.empty() : OptionalLong.of(offset), entry.epoch());
    }

    @Override
    public boolean containsKey(Object producerId) {
        return get(producerId) != null;
    }

    @Override
    public int size() {
        return (int) Math.min(Integer.MAX_VALUE, entries.count());
    }

    /** A whole copy. No supported Kafka asks for it, and one that does gets the right answer. */
    @Override
    public Set<Entry<Long, LastRecord>> entrySet() {
        Stream<PackedEntry> packed = entries.packed().blocks().stream().flatMap(block -> block.entries().stream());
        return Stream.concat(entries.unpacked().stream(), packed)
                .collect(Collectors.toMap(PackedEntry::producerId, LastRecords::lastRecordOf))
                .entrySet();
    }
}
