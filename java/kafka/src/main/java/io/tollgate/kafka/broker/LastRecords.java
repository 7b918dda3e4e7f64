package io.tollgate.kafka.broker;

import io.tollgate.kafka.store.map.LastBatches;
import io.tollgate.kafka.store.map.LastBatches.LastBatch;
import java.util.AbstractMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.storage.internals.log.LastRecord;
import scala.jdk.javaapi.CollectionConverters;

/**
 * What the log cleaner sees of a log's producers. It keeps the last batch of each, and asks for one
 * producer at a time, without the log's lock. Kafka's own copy would unpack all entries.
 */
public final class LastRecords extends AbstractMap<Long, LastRecord> {
    private final LastBatches entries;

    private LastRecords(LastBatches entries) {
        this.entries = entries;
    }

    /**
     * @param log Kafka's UnifiedLog. Up to version 4.0 it is a Scala class, and returns a Scala map
     */
    public static Object of(LastBatches entries, Object log) {
        Map<Long, LastRecord> map = new LastRecords(entries);
        return log.getClass().getName().startsWith("org.apache.") ? map : CollectionConverters.asScala(map);
    }

    @Override
    public LastRecord get(Object producerId) {
        LastBatch batch = producerId instanceof Long id ? entries.find(id) : null;
        if (batch == null) {
            return null;
        }
        long offset = batch.lastOffset();
        return new LastRecord(offset < 0 ? OptionalLong.empty() : OptionalLong.of(offset), batch.epoch());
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
        return entries.producerIds()
                .boxed()
                .collect(Collectors.toMap(id -> id, this::get))
                .entrySet();
    }
}
