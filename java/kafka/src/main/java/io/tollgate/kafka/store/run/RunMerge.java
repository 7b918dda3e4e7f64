package io.tollgate.kafka.store.run;

import io.tollgate.kafka.jvm.GuardedBy;
import io.tollgate.kafka.store.block.Chunk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.LongStream;

/**
 * One merge of neighbouring {@link Run}s of an {@link EntryStore}. The slow part needs no lock, so
 * entries can leave the runs meanwhile. The merge notes those, and removes them from its result.
 *
 * <p>One thread calls {@link #write}, then {@link #commit}, and in any case {@link #close}.
 */
public final class RunMerge implements AutoCloseable {
    /** The number of removals that {@link #commit} may be left to repeat under the log's lock. */
    private static final int FEW_REMOVALS = 64;

    /** The maximum number of tries to get down to {@link #FEW_REMOVALS}. */
    private static final int MAX_CATCH_UPS = 16;

    private final EntryStore store;
    private final RunFiles files;
    private final List<Run> inputs;
    private final List<List<Chunk>> sources;
    private final long bytes;

    @GuardedBy("store")
    private LongStream.Builder removedIds = LongStream.builder();

    @GuardedBy("store")
    private long expiredMs = Long.MIN_VALUE;

    /** The merged run, or null until {@link #write} has succeeded. */
    private Run result;

    private boolean isCommitted;

    /** Begins a merge. The caller holds the store's monitor. */
    RunMerge(EntryStore store, RunFiles files, List<Run> inputs) {
        this.store = store;
        this.files = files;
        this.inputs = inputs;
        sources = inputs.stream().map(Run::chunks).toList();
        bytes = inputs.stream().mapToLong(Run::liveBytes).sum();
        inputs.forEach(run -> run.merge = this);
    }

    /** Returns an estimate of the disk space that the merge needs, in bytes. */
    public long bytes() {
        return bytes;
    }

    void noteRemoved(long producerId) {
        removedIds.add(producerId);
    }

    void noteExpired(long upToMs) {
        expiredMs = Math.max(expiredMs, upToMs);
    }

    /**
     * Writes the merged run into one of Kafka's {@code log.dirs}, and returns its size in bytes.
     */
    public long write(Path disk) throws IOException {
        try {
            result = files.write(sources, disk);
        } catch (RuntimeException e) {
            if (isOutdated()) {
                return 0;
            }
            throw e;
        }
        int tries = 1;
        while (catchUp() > FEW_REMOVALS && tries < MAX_CATCH_UPS) {
            tries++;
        }
        return result.fileBytes;
    }

    /** Whether an input has expired, or its log was truncated or closed. */
    private boolean isOutdated() {
        return inputs.stream().anyMatch(run -> run.file.isClosed());
    }

    /** Repeats the latest removals in the result, and returns their number. */
    private int catchUp() {
        long[] ids;
        synchronized (store) {
            ids = removedIds.build().toArray();
            removedIds = LongStream.builder();
        }
        Arrays.sort(ids);
        result.remove(ids);
        return ids.length;
    }

    /**
     * Puts the result in the place of the inputs, unless the merge is outdated. The caller must
     * hold the log's lock, because a snapshot may be reading the inputs.
     */
    public void commit() {
        synchronized (store) {
            if (result != null && !isOutdated()) {
                catchUp();
                result.expire(expiredMs);
                store.replace(inputs, result);
                isCommitted = true;
            }
        }
    }

    /** Closes the files that are no longer needed. That can take long, so hold no lock. */
    @Override
    public void close() {
        synchronized (store) {
            inputs.forEach(run -> run.merge = null);
        }
        if (isCommitted) {
            inputs.forEach(run -> run.file.close());
        } else if (result != null) {
            result.file.close();
        }
    }
}
