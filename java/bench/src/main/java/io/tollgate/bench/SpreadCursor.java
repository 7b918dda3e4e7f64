package io.tollgate.bench;

import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.infra.ThreadParams;

/** Like {@link Cursor}, but threads begin far apart, so that none fills the cache for another. */
@State(Scope.Thread)
public class SpreadCursor {
    private static final int DISTANCE = 55_000;

    private int at;

    @Setup
    public void begin(ThreadParams thread) {
        at = thread.getThreadIndex() * DISTANCE;
    }

    long next(long[] ids) {
        at = at < ids.length ? at : 0;
        return ids[at++];
    }
}
