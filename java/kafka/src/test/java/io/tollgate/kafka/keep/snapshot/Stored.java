package io.tollgate.kafka.keep.snapshot;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.store.block.Block;
import io.tollgate.kafka.store.block.PackedEntry;
import io.tollgate.kafka.store.run.EntryStore;
import io.tollgate.kafka.store.run.RunPool;
import io.tollgate.kafka.store.run.StoreException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** Reads what a snapshot holds together with its packed files, before anything expires. */
public final class Stored implements Chains.Sink {
    final Map<Long, PackedEntry> entries = new TreeMap<>();

    private final Set<Long> sinceFlush = new HashSet<>();
    private final RunPool pool = new RunPool();
    private final EntryStore store = new EntryStore(() -> pool, StoreException::new);
    private Path disk;

    /** Returns the entries of a snapshot and its packed files, sorted by producer ID. */
    public static List<PackedEntry> load(Path file) throws IOException, UnusableFileException {
        return load(file, file.getParent());
    }

    public static List<PackedEntry> load(Path file, Path disk) throws IOException, UnusableFileException {
        SplitSnapshot snapshot = SplitSnapshot.open(file);
        Stored stored = new Stored();
        stored.disk = disk;
        if (snapshot.isSplit()) {
            new Chains(file.getParent()).read(snapshot, stored);
        }
        stored.entries.putAll(inSnapshot(snapshot));
        return List.copyOf(stored.entries.values());
    }

    static Map<Long, PackedEntry> inSnapshot(SplitSnapshot snapshot) throws IOException {
        snapshot.checkSnapshot();
        Stored stored = new Stored();
        snapshot.readSnapshot(0, stored::add, stored::put);
        return stored.entries;
    }

    @Override
    public EntryStore store() {
        return store;
    }

    @Override
    public Path disk() {
        return disk;
    }

    @Override
    public boolean keeps(PackedEntry entry) {
        return true;
    }

    @Override
    public void add(Block block) {
        block.entries().forEach(this::put);
    }

    @Override
    public void add(PackedEntry entry) {
        put(entry);
        if (entry.isTombstone()) {
            entries.remove(entry.producerId());
        }
    }

    private void put(PackedEntry entry) {
        assertTrue(sinceFlush.add(entry.producerId()), () -> "twice in one file: " + entry);
        entries.put(entry.producerId(), entry);
    }

    @Override
    public void flush() {
        store.chunks().forEach(run -> run.forEach(extent -> extent.entries().forEach(this::put)));
        store.clear();
        sinceFlush.clear();
    }
}
