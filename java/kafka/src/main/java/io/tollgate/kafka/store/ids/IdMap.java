package io.tollgate.kafka.store.ids;

import io.tollgate.kafka.jvm.GuardedBy;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BiConsumer;

/**
 * The transactional IDs of one partition of {@code __transaction_state}, in place of Kafka's own
 * map. Kafka's code names the class {@link ConcurrentHashMap}, so this class extends it.
 *
 * <p>The inherited table has the unpacked IDs, and Kafka's <i>walks</i> see only those. That is
 * right for timeouts and for the end of a load, which look for unfinished IDs. {@link IdExpiry} and
 * {@link IdListing} serve the other two walks. The agent does not use this map on a Kafka that has
 * further ones.
 *
 * <p>A lookup unpacks its ID. A request must not change an object that was packed after its lookup,
 * because that change would be lost. Two rules prevent that:
 *
 * <ol>
 *   <li>No ID is packed while a thread {@linkplain Holds holds} it.
 *   <li>A packed ID's old object is {@linkplain IdForm#retire retired}. If a request has it all the
 *       same, Kafka answers {@code CONCURRENT_TRANSACTIONS}, and the client asks again.
 * </ol>
 *
 * <p>A thread packs the ID that it lets go of, and a load packs each ID as it comes. So neither
 * requests nor loads can outrun packing.
 *
 * <p>Kafka calls {@link #remove} with an ID's lock held. So this map never waits for such a lock
 * while it holds its own.
 */
@SuppressWarnings("serial") // Kafka never serializes its map.
public final class IdMap extends ConcurrentHashMap<String, Object> {
    /** The budget to which a map reports. Its methods must take no lock of Kafka or of a map. */
    public interface Owner {
        /**
         * Whether finished IDs must be packed now.
         *
         * @param inAnyMode whether the IDs come from the log or were packed, so that they may be more
         *     than a broker could take from clients without packing
         */
        boolean mustPack(boolean inAnyMode);

        /** Notes that a map's {@link IdMap#totals} have changed by more than a few kilobytes. */
        void resized();

        /** Counts an internal error, after which the ID stays as it was. */
        void failed(Throwable cause);

        /** Whether to pack an ID right after its lookup, for tests of that race. */
        boolean forcesRace();
    }

    /** The change of size after which the owner is told, in bytes. */
    private static final int REPORT_BYTES = 16 << 10;
    /** The rough size of an unpacked ID without its name, in bytes. */
    static final int ID_BYTES = 400;

    private final IdForm form;
    private final Holds holds;
    private final Owner owner;
    private final WeakReference<IdMap> self = new WeakReference<>(this);

    @GuardedBy("this")
    private final PackedIds packed = new PackedIds();

    @GuardedBy("this")
    private volatile IdTotals totals = IdTotals.NONE;

    /** The totals of which the owner was told last. A lost update only causes a further report. */
    private volatile IdTotals reported = IdTotals.NONE;

    /**
     * The time up to which IDs have expired, and stay unpacked so that Kafka's expiry sees them.
     */
    @GuardedBy("this")
    private long expiredMs = Long.MIN_VALUE;

    /** Whether Kafka has given up an ID of the latest round that {@link IdExpiry} took from here. */
    volatile boolean hasFailedExpiry;

    public IdMap(IdForm form, Holds holds, Owner owner) {
        this.form = form;
        this.holds = holds;
        this.owner = owner;
    }

    @Override
    public Object get(Object name) {
        return lookUp((String) name, null);
    }

    @Override
    public Object putIfAbsent(String name, Object metadata) {
        return lookUp(name, metadata);
    }

    /** Returns the ID's object. If it has none, this adds {@code ifAbsent} and returns null. */
    private Object lookUp(String name, Object ifAbsent) {
        // The hold comes before this map's lock, so whoever packs after the lookup sees it.
        Holds.Hold before = holds.replace(new Holds.Hold(self, name));
        IdMap left = before == null || before.name().equals(name)
                ? null
                : before.map().get();
        if (left != null && owner.mustPack(left.totals.packed() > 0)) {
            left.tryPack(before.name(), true);
        }
        Object found;
        synchronized (this) {
            found = unpack(name);
            if (found == null && ifAbsent != null) {
                putUnpacked(name, ifAbsent);
            }
        }
        if (owner.forcesRace()) {
            tryPack(name, false);
        }
        report();
        return found;
    }

    /** Returns the ID's object, or null. It builds the object if the ID is packed. */
    synchronized Object unpack(String name) {
        Object metadata = super.get(name);
        long[] values = metadata != null || packed.isEmpty() ? null : packed.get(IdRow.keyOf(name));
        if (values != null) {
            metadata = form.unpack(name, values);
            putUnpacked(name, metadata);
            removePacked(name);
        }
        return metadata;
    }

    /**
     * Adds a loaded ID, and returns null. Only the load calls it, and nobody else has the object.
     * The load swallows each error and then serves half a map, so a failure to pack is not thrown.
     */
    @Override
    public Object put(String name, Object metadata) {
        if (!(owner.mustPack(true) && putPacked(name, metadata))) {
            synchronized (this) {
                if (putUnpacked(name, metadata)) {
                    removePacked(name);
                }
            }
        }
        report();
        return null;
    }

    /** Removes an ID, and returns null: Kafka ignores the old value. */
    @Override
    public Object remove(Object name) {
        synchronized (this) {
            removeUnpacked((String) name);
            removePacked((String) name);
        }
        report();
        return null;
    }

    /** Packs up to this many of the finished IDs that no thread holds, and returns how many. */
    public int packFinished(int max) {
        int count = 0;
        for (Iterator<String> names = keySet().iterator(); count < max && names.hasNext(); ) {
            count += tryPack(names.next(), true) ? 1 : 0;
        }
        return count;
    }

    /** Packs an ID if it is finished and no request has it, and returns whether it has. */
    boolean tryPack(String name, boolean heedsHolds) {
        synchronized (this) {
            Object metadata = super.get(name);
            // Without the ID's lock this is only a guess. It saves work for each open transaction.
            if (metadata == null || !form.isFinished(metadata) || heedsHolds && holds.isHeld(name)) {
                return false;
            }
            ReentrantLock lock = form.lockOf(metadata);
            if (lock.isHeldByCurrentThread() || !lock.tryLock()) {
                return false;
            }
            try {
                if (!putPacked(name, metadata)) {
                    return false;
                }
                form.retire(metadata);
            } finally {
                lock.unlock();
            }
        }
        report();
        return true;
    }

    /** Replaces an ID by the row of this object, if it is finished. Returns whether it has. */
    private synchronized boolean putPacked(String name, Object metadata) {
        boolean isNew;
        try {
            long[] values = form.isFinished(metadata) ? form.pack(metadata) : null;
            if (values == null || values[IdForm.UPDATED_MS] <= expiredMs) {
                return false;
            }
            isNew = !packed.put(IdRow.keyOf(name), values);
        } catch (Throwable e) {
            owner.failed(e);
            return false;
        }
        count(name, super.remove(name) != null ? -1 : 0, isNew ? 1 : 0);
        return true;
    }

    /** Returns whether the table had no object for the ID. */
    private boolean putUnpacked(String name, Object metadata) {
        boolean isNew = super.put(name, metadata) == null;
        if (isNew) {
            count(name, 1, 0);
        }
        return isNew;
    }

    private void removeUnpacked(String name) {
        if (super.remove(name) != null) {
            count(name, -1, 0);
        }
    }

    /** Removes an ID's row. If that fails, an object in the table still hides the row. */
    private void removePacked(String name) {
        try {
            if (!packed.isEmpty() && packed.remove(IdRow.keyOf(name))) {
                count(name, 0, -1);
            }
        } catch (Throwable e) {
            owner.failed(e);
        }
    }

    private void count(String name, int moreUnpacked, int morePacked) {
        long nameBytes = form.bytesOf(name);
        totals = new IdTotals(
                totals.unpacked() + moreUnpacked,
                totals.unpackedNameBytes() + moreUnpacked * nameBytes,
                totals.packed() + morePacked,
                totals.packedNameBytes() + morePacked * nameBytes,
                packed.heapBytes());
    }

    private void report() {
        IdTotals now = totals;
        if (Math.abs(now.bytes(ID_BYTES) - reported.bytes(ID_BYTES)) > REPORT_BYTES) {
            reported = now;
            try {
                owner.resized();
            } catch (Throwable e) {
                owner.failed(e);
            }
        }
    }

    public IdTotals totals() {
        return totals;
    }

    /** Returns the number of all IDs, which Kafka shows in its log. */
    @Override
    public int size() {
        IdTotals now = totals;
        return (int) Math.min(Integer.MAX_VALUE, now.unpacked() + now.packed());
    }

    public IdForm form() {
        return form;
    }

    // The next four methods are for IdExpiry.

    Object unpackedOf(String name) {
        return super.get(name);
    }

    /** Whether this map has the ID, finished and last updated at or before this time. */
    synchronized boolean hasExpired(String name, long timeMs) {
        Object metadata = super.get(name);
        if (metadata != null) {
            return form.isFinished(metadata) && form.pack(metadata)[IdForm.UPDATED_MS] <= timeMs;
        }
        long[] values = packed.get(IdRow.keyOf(name));
        return values != null && values[IdForm.UPDATED_MS] <= timeMs;
    }

    synchronized PackedIds.Expired expiredFrom(byte[] key, long timeMs) {
        return packed.expiredFrom(key, timeMs);
    }

    synchronized void keepUnpackedUpTo(long timeMs) {
        expiredMs = timeMs;
    }

    // The other methods are for IdListing.

    /** Returns all IDs of one moment, each once. */
    synchronized IdListing.Snapshot snapshot() {
        return new IdListing.Snapshot(form, new ArrayList<>(super.values()), packed.snapshot());
    }

    @Override
    public Collection<Object> values() {
        List<Object> page = IdListing.takePage();
        return page == null ? super.values() : page;
    }

    @Override
    public void forEach(BiConsumer<? super String, ? super Object> action) {
        values().forEach(metadata -> action.accept(form.nameOf(metadata), metadata));
    }
}
