package io.tollgate.kafka.store.ids;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.locks.ReentrantLock;

/** Transactional IDs that behave like Kafka's, and a budget that a test controls. */
final class FakeIds implements IdForm, IdMap.Owner {
    /** Stands for Kafka's {@code TransactionMetadata}. */
    static final class Id {
        final ReentrantLock lock = new ReentrantLock();
        final String name;
        volatile long updatedMs;
        volatile long epoch;
        volatile boolean isOpen;
        volatile boolean isRetired;

        Id(String name, long updatedMs, long epoch) {
            this.name = name;
            this.updatedMs = updatedMs;
            this.epoch = epoch;
        }

        /** Raises the epoch, and returns false if the object refuses that. */
        boolean bump() {
            lock.lock();
            try {
                epoch += isRetired ? 0 : 1;
                return !isRetired;
            } finally {
                lock.unlock();
            }
        }
    }

    final Holds holds = new Holds();
    final IdMap map = new IdMap(this, holds, this);
    final List<Throwable> failures = Collections.synchronizedList(new ArrayList<>());
    volatile boolean packs = true;
    volatile boolean races;
    volatile Error errorInPacking;

    Id get(String name) {
        return (Id) map.get(name);
    }

    /**
     * Loads the IDs {@code id-0}, {@code id-1} and so on. The number is also the time and the
     * epoch.
     */
    void load(int count) {
        for (int n = 0; n < count; n++) {
            map.put("id-" + n, new Id("id-" + n, n, n));
        }
    }

    @Override
    public String nameOf(Object metadata) {
        return ((Id) metadata).name;
    }

    @Override
    public int bytesOf(String name) {
        return name.length();
    }

    @Override
    public ReentrantLock lockOf(Object metadata) {
        return ((Id) metadata).lock;
    }

    @Override
    public boolean isFinished(Object metadata) {
        return !((Id) metadata).isOpen && !isRetired(metadata);
    }

    @Override
    public boolean isRetired(Object metadata) {
        return ((Id) metadata).isRetired;
    }

    @Override
    public long[] pack(Object metadata) {
        if (errorInPacking != null) {
            throw errorInPacking;
        }
        return new long[] {((Id) metadata).updatedMs, ((Id) metadata).epoch};
    }

    @Override
    public Object unpack(String name, long[] values) {
        return new Id(name, values[0], values[1]);
    }

    @Override
    public void retire(Object metadata) {
        ((Id) metadata).isRetired = true;
    }

    @Override
    public boolean mustPack(boolean inAnyMode) {
        return packs;
    }

    @Override
    public void resized() {}

    @Override
    public void failed(Throwable cause) {
        failures.add(cause);
    }

    @Override
    public boolean forcesRace() {
        return races;
    }
}
