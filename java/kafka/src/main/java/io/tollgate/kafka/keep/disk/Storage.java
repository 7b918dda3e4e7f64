package io.tollgate.kafka.keep.disk;

import io.tollgate.kafka.keep.plan.Policy;
import io.tollgate.kafka.keep.state.HeapState;
import io.tollgate.kafka.keep.state.KeepListener;
import io.tollgate.kafka.keep.state.TrackedLog;
import java.nio.file.Path;
import java.util.function.BooleanSupplier;

/**
 * The agent's files on the broker's disks: the store, the snapshots with their packed files, and
 * the note of what the broker needs the agent for. This class puts their parts together, and hands
 * each event to those parts that it concerns.
 */
public final class Storage {
    private final DiskSpace space;
    private final StoreFiles storeFiles;
    private final Mover mover;
    private final Disks disks;
    private final Snapshots snapshots;
    private final Dependence dependence;

    /**
     * Creates the parts. None of them touches a disk yet.
     *
     * @param canPack whether this Kafka version supports all hooks that packing needs
     */
    public Storage(HeapState heap, KeepListener listener, BooleanSupplier canPack) {
        space = new DiskSpace(heap);
        storeFiles = new StoreFiles(heap, listener, space);
        mover = new Mover(heap, listener, storeFiles);
        disks = new Disks(heap, listener, space, canPack);
        snapshots = new Snapshots(heap, listener, disks, space);
        dependence = new Dependence(heap, listener, space);
    }

    /** Prepares the disk for Kafka's load of the log in this directory. */
    public void willLoad(Path directory) {
        storeFiles.willLoad(directory);
        disks.willLoad(directory);
    }

    /** Handles a log that has just been loaded, on the thread that has loaded it. */
    public void opened(TrackedLog log) {
        mover.assistAfterLoad(log);
        storeFiles.opened(log);
        disks.opened(log);
    }

    /** Schedules the cleaning of a log's files, after Kafka has removed its expired entries. */
    public void hasExpired(TrackedLog log) {
        storeFiles.tidyLater(log);
        disks.cleanLater(log);
    }

    /** Brings the grants of the snapshots and the notes on the disks up to date, after a count. */
    public void tick(Policy policy) {
        snapshots.tick(policy);
        dependence.update();
    }

    public DiskSpace space() {
        return space;
    }

    public StoreFiles storeFiles() {
        return storeFiles;
    }

    public Mover mover() {
        return mover;
    }

    public Disks disks() {
        return disks;
    }

    public Snapshots snapshots() {
        return snapshots;
    }

    public Dependence dependence() {
        return dependence;
    }
}
