package io.tollgate.bench;

import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.State;

/** A thread's arrays for a call with many keys. */
@State(Scope.Thread)
public class Batch {
    static final int KEYS = 256;

    final long[] decisions = new long[KEYS];

    private final long[] keys = new long[KEYS];
    private int at;

    /**
     * Returns the next keys, in the order of a {@link Cursor}. Copying them counts as part of a
     * call.
     */
    long[] next(long[] ids) {
        int untilEnd = Math.min(KEYS, ids.length - at);
        System.arraycopy(ids, at, keys, 0, untilEnd);
        System.arraycopy(ids, 0, keys, untilEnd, KEYS - untilEnd);
        at = (at + KEYS) % ids.length;
        return keys;
    }
}
