package io.tollgate.kafka.sim;

import io.tollgate.kafka.keep.load.SnapshotLoads;
import io.tollgate.kafka.keep.snapshot.PackedFolder;
import io.tollgate.kafka.keep.snapshot.SplitSnapshot;
import io.tollgate.kafka.store.block.PackedEntry;
import io.tollgate.kafka.wiring.HeapBudget;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** A {@link FakeLog} that writes, loads and replays as Kafka does. It keeps one snapshot. */
public final class LogOnDisk {
    private static final long OFFSET = 1_000_000;

    public final FakeLog log;
    public final Path snapshot;
    public final Path packedFile;

    private final List<Long> sinceSnapshot = new ArrayList<>();
    private HeapBudget budget;

    public LogOnDisk(Path parent, String topic) throws IOException {
        log = new FakeLog(topic);
        log.directory = Files.createDirectory(parent.resolve(topic));
        // Each snapshot has this name, and is after all records.
        snapshot = log.directory.resolve("00000000000001000000.snapshot");
        packedFile = log.directory.resolve("00000000000001000000.tollgate");
    }

    /** A broker starts. Like Kafka, it takes a snapshot if it had to replay something. */
    public void load(HeapBudget next) throws IOException {
        budget = next;
        log.clear();
        log.loadAgain(budget);
        log.beforeUnpacking = same -> budget.events().willUnpack(log.in(budget));
        budget.events().willLoad(log.directory);
        SnapshotLoads.Search search = budget.loads().begin(log.in(budget), 0, 0);
        if (Files.exists(snapshot)) {
            List<PackedEntry> forKafka = search.read(snapshot);
            if (forKafka == null) {
                forKafka = new ArrayList<>();
                Consumer<PackedEntry> load = forKafka::add;
                SplitSnapshot.open(snapshot)
                        .readSnapshot(0, block -> block.entries().forEach(load), load);
            }
            forKafka.forEach(this::add);
        }
        search.end();
        sinceSnapshot.forEach(this::apply);
        roll();
        log.open(budget);
    }

    private void add(PackedEntry entry) {
        if (entry.hasOpenTransaction()) {
            log.beginTransaction(entry.producerId());
        } else {
            log.append(entry.producerId(), entry.lastTimeMs());
        }
        budget.events().added(log.in(budget), entry.producerId());
    }

    public void write(long firstId, long count) {
        for (long id = firstId; id < firstId + count; id++) {
            sinceSnapshot.add(id);
            apply(id);
        }
    }

    private void apply(long producerId) {
        synchronized (log) {
            if (log.append(producerId, 0)) {
                budget.events().added(log.in(budget), producerId);
            }
        }
    }

    public void roll() throws IOException {
        if (!sinceSnapshot.isEmpty() && !budget.snapshots().write(log.in(budget), snapshot, false)) {
            new PackedFolder(log::directory)
                    .writeWhole(snapshot, log.producers().freeze(), false);
        }
        sinceSnapshot.clear();
    }

    public void close() throws IOException {
        long endOffset = log.endOffset;
        if (sinceSnapshot.isEmpty()) {
            // The agent looks for the snapshot at the log's end.
            log.endOffset = OFFSET;
            budget.snapshots().closing(log.in(budget));
            log.endOffset = endOffset;
        }
        budget.events().closed(log.in(budget));
        roll();
    }

    /** What a broker without the agent would load. */
    public long entriesInSnapshot() throws IOException {
        if (Files.notExists(snapshot)) {
            return 0;
        }
        SplitSnapshot split = SplitSnapshot.open(snapshot);
        return split.entriesInSnapshot() - (split.isSplit() ? 1 : 0);
    }
}
