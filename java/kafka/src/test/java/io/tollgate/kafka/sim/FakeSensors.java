package io.tollgate.kafka.sim;

import io.tollgate.kafka.broker.QuotaSensors;
import io.tollgate.kafka.sim.FakeRequests.Request;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.LongConsumer;

/** A sensor for each client ID, with a window of 12 seconds. */
public final class FakeSensors implements QuotaSensors {
    static final long WINDOW_MS = 12_000;

    /** 0 on a broker without a quota by client ID. */
    public int bytesEach;
    /** Whether this Kafka keeps them in an unknown way. */
    public boolean areUnknown;

    /** The least recently used first. */
    private final Map<Object, Long> usedMs = new LinkedHashMap<>(16, 0.75f, true);

    private LongConsumer change;
    private boolean isOverShare;

    void record(String clientId, long wallMs) {
        if (bytesEach > 0 && usedMs.put(clientId, wallMs) == null) {
            change.accept(bytesEach);
        }
    }

    /** The broker starts anew. */
    public void clear() {
        usedMs.clear();
    }

    public int count() {
        return usedMs.size();
    }

    @Override
    public void watch(LongConsumer change) throws NoSuchFieldException {
        if (areUnknown) {
            throw new NoSuchFieldException("sensors");
        }
        this.change = change;
    }

    @Override
    public void unwatch() {}

    @Override
    public Swept removeIdle(int max, long wallMs) {
        long removed = 0;
        for (Iterator<Long> used = usedMs.values().iterator(); used.hasNext() && wallMs - used.next() > WINDOW_MS; ) {
            used.remove();
            change.accept(-bytesEach);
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
        return isOverShare
                        && !usedMs.containsKey(
                                ((Request) request).sender().client().id())
                ? bytesEach
                : 0;
    }
}
