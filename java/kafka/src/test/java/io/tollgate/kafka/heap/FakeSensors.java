package io.tollgate.kafka.heap;

import io.tollgate.kafka.broker.QuotaSensors;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.LongConsumer;

/** A sensor for each client ID, with a window of 12 seconds. A request is its client ID. */
final class FakeSensors implements QuotaSensors {
    static final int BYTES = 100;
    static final long WINDOW_MS = 12_000;

    /** The least recently used first. */
    private final Map<Object, Long> usedMs = new LinkedHashMap<>(16, 0.75f, true);

    private LongConsumer change;
    private boolean isOverShare;

    void record(String clientId, long wallMs) {
        if (usedMs.put(clientId, wallMs) == null) {
            change.accept(BYTES);
        }
    }

    /** The broker starts anew. */
    void clear() {
        usedMs.clear();
    }

    int count() {
        return usedMs.size();
    }

    @Override
    public void watch(LongConsumer change) {
        this.change = change;
    }

    @Override
    public void unwatch() {}

    @Override
    public Swept removeIdle(int most, long wallMs) {
        long removed = 0;
        for (Iterator<Long> used = usedMs.values().iterator(); used.hasNext() && wallMs - used.next() > WINDOW_MS; ) {
            used.remove();
            change.accept(-BYTES);
            removed++;
        }
        return new Swept(removed, true);
    }

    @Override
    public void setOverShare(boolean isOver) {
        isOverShare = isOver;
    }

    @Override
    public int bytesAddedBy(Object request) {
        return isOverShare && !usedMs.containsKey(request) ? BYTES : 0;
    }
}
