package io.tollgate.bench;

import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.State;

/** A thread's position in the array of IDs. */
@State(Scope.Thread)
public class Cursor {
    private int at;

    long next(long[] ids) {
        at = at < ids.length ? at : 0;
        return ids[at++];
    }
}
