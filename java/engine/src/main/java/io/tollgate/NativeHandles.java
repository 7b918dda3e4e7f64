package io.tollgate;

import java.lang.ref.PhantomReference;
import java.lang.ref.ReferenceQueue;
import java.util.Arrays;
import java.util.BitSet;

/**
 * The table of native addresses, each with the one Java object that owns it. Not API.
 *
 * <p>Libraries such as Kryo copy an object field by field, also into another process. With an
 * address in a field, such a copy would use memory that is freed, or that never was ours. No kind
 * of field prevents that: some libraries copy transient fields, and some even copy references of
 * {@code java.lang.ref}. But none copies static fields. So an object holds only an index into this
 * table, and gets its address only if the entry refers to that very object.
 *
 * <p>Each new object frees the addresses of those that have become unreachable. A thread for that,
 * such as a {@code Cleaner}, would keep this class's loader alive. An application with an object in
 * a static field could then never be unloaded. The native library frees what is left when the JVM
 * unloads it: see src/jni/handles.rs.
 *
 * <p>Bounded: the table has at most twice as many slots as objects were ever alive at once.
 */
final class NativeHandles {
    /** What {@link #find} returns for a copy. No native object has this address. */
    static final long NONE = 0;

    private static final int FIRST_SLOTS = 16;

    /**
     * The table, by slot. It changes only under the class's lock. The field is volatile, so that a
     * reader of a grown table also sees the entries that were copied into it.
     */
    private static volatile Entry[] entries = new Entry[FIRST_SLOTS];

    /** The slots that are in use. Guarded by the class's lock. */
    private static final BitSet TAKEN = new BitSet();

    /** No slot below this index is free. Guarded by the class's lock. */
    private static int firstFree;

    private static final ReferenceQueue<NativeObject> UNREACHABLE = new ReferenceQueue<>();

    private NativeHandles() {}

    /**
     * One address and its owner. A weak reference would be cleared while a finalizer can still call
     * the owner.
     */
    private static final class Entry extends PhantomReference<NativeObject> {
        private final int slot;
        private final long handle;

        Entry(NativeObject owner, int slot, long handle) {
            super(owner, UNREACHABLE);
            this.slot = slot;
            this.handle = handle;
        }
    }

    /** Frees the addresses and the slots of all owners that the collector has found unreachable. */
    static void freeUnreachable() {
        while (UNREACHABLE.poll() instanceof Entry entry) {
            remove(entry.slot);
            free(entry.handle);
        }
    }

    /** Adds an address, and returns its slot. If this throws, the caller must free the address. */
    static synchronized int add(NativeObject owner, long handle) {
        int slot = TAKEN.nextClearBit(firstFree);
        if (slot == entries.length) {
            entries = Arrays.copyOf(entries, 2 * slot);
        }
        Entry entry = new Entry(owner, slot, handle);
        TAKEN.set(slot);
        entries[slot] = entry;
        firstFree = slot + 1;
        return slot;
    }

    private static synchronized void remove(int slot) {
        entries[slot] = null;
        TAKEN.clear(slot);
        firstFree = Math.min(firstFree, slot);
    }

    /** Returns the address in the slot, or {@link #NONE} unless this very object owns it. */
    static long find(int slot, NativeObject object) {
        long handle = read(slot, object);
        return handle != NONE ? handle : readLocked(slot, object);
    }

    /** A thread that got the object through a data race may see its entry only under the lock. */
    private static synchronized long readLocked(int slot, NativeObject object) {
        return read(slot, object);
    }

    private static long read(int slot, NativeObject object) {
        Entry[] table = entries;
        Entry entry = slot >= 0 && slot < table.length ? table[slot] : null;
        return entry != null && entry.refersTo(object) ? entry.handle : NONE;
    }

    /** Frees the native object at an address. Nobody may use the address again. */
    static native void free(long handle);

    /** Returns the number of slots in use, for tests. */
    static synchronized int size() {
        return TAKEN.cardinality();
    }
}
