package io.tollgate.kafka.store.run;

import io.tollgate.kafka.store.block.Block;
import io.tollgate.kafka.store.block.BlockFormat;
import io.tollgate.kafka.store.block.Bounds;
import io.tollgate.kafka.store.block.Chunk;
import io.tollgate.kafka.store.block.DamagedException;
import io.tollgate.kafka.store.block.PackedEntry;
import io.tollgate.kafka.store.file.PackedFile;
import io.tollgate.kafka.store.file.PackedFileReader;
import io.tollgate.kafka.store.file.PackedFileWriter;
import io.tollgate.kafka.store.file.SortedMerge;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Creates the {@link Run}s of one log. A run's file is either a <i>scratch file</i>, which the
 * store has written, or a hard link to the {@link PackedFile} from which the log was loaded.
 */
final class RunFiles {
    /** The name under which a scratch file is created, in one of Kafka's {@code log.dirs}. */
    private static final String SCRATCH = "tollgate.scratch";

    /** The lock that a thread holds while its file has that name. */
    private static final Object SCRATCH_LOCK = new Object();

    private record Scratch(PackedFileWriter out, RunFile file) {}

    private final Supplier<RunPool> pool;
    private final Function<IOException, RuntimeException> failed;

    /**
     * Creates the factory for one log.
     *
     * @param failed reports a failed read of a run, and returns the exception to throw for it
     */
    RunFiles(Supplier<RunPool> pool, Function<IOException, RuntimeException> failed) {
        this.pool = pool;
        this.failed = failed;
    }

    /**
     * Merges these sources into a new run, in a scratch file.
     *
     * @param sources sorted lists, of which no two have a live entry with the same producer ID
     * @param disk one of Kafka's {@code log.dirs}
     */
    Run write(List<List<Chunk>> sources, Path disk) throws IOException {
        Scratch scratch = createScratch(disk.resolve(SCRATCH));
        try (PackedFileWriter out = scratch.out) {
            Index index = new Index(scratch.file, PackedFile.HEADER_BYTES);
            out.onBlock(block -> index.extentFor(block).add(block));
            SortedMerge.write(sources, out);
            out.flush();
            return index.build();
        } catch (IOException | RuntimeException | Error e) {
            scratch.file.close();
            throw e;
        }
    }

    private Scratch createScratch(Path path) throws IOException {
        synchronized (SCRATCH_LOCK) {
            // A crash may have left the name behind.
            Files.deleteIfExists(path);
            PackedFileWriter out = new PackedFileWriter(path);
            try {
                Path named = Files.move(path, RunPool.newPath(path.getParent()), StandardCopyOption.ATOMIC_MOVE);
                return new Scratch(out, new RunFile(pool.get(), named, failed));
            } catch (IOException | RuntimeException | Error e) {
                out.close();
                throw e;
            }
        }
    }

    /**
     * Returns a run that reads a full, sorted packed file in place, through a hard link. So the
     * run stays readable if that file or its directory is renamed or deleted. Returns null if the
     * link cannot be created.
     *
     * @param isLive whether an entry of the file belongs in the run
     * @throws DamagedException if the file does not have its format
     */
    Run adopt(PackedFile packed, Path disk, Predicate<PackedEntry> isLive) throws IOException {
        Path link = RunPool.newPath(disk);
        try {
            Files.createLink(link, packed.path());
        } catch (IOException | UnsupportedOperationException e) {
            return null;
        }
        RunFile file = new RunFile(pool.get(), link, failed);
        try (PackedFileReader in = new PackedFileReader(packed)) {
            Index index = new Index(file, packed.bodyAt());
            Block before = null;
            for (byte[] bytes = in.takeBytes(); bytes != null; bytes = in.takeBytes()) {
                List<PackedEntry> entries = BlockFormat.decode(bytes);
                Block block = new Block(Bounds.of(entries), bytes);
                if (before != null && block.firstId() <= before.lastId()) {
                    throw new DamagedException("the producer IDs of its blocks do not rise");
                }
                addLoaded(block, entries, isLive, index.extentFor(block));
                before = block;
            }
            return index.build();
        } catch (IOException | RuntimeException | Error e) {
            file.close();
            throw e;
        }
    }

    private static void addLoaded(
            Block block, List<PackedEntry> entries, Predicate<PackedEntry> isLive, Extent.Builder extent) {
        for (int i = 0; i < entries.size(); i++) {
            PackedEntry entry = entries.get(i);
            if (!isLive.test(entry)) {
                extent.remove(i);
            }
            if (entry.asInSnapshot() != entry) {
                extent.dropExtraBatches();
            }
        }
        extent.add(block);
    }

    /** Divides the blocks of a file into extents. */
    private static final class Index {
        private final RunFile file;
        private final List<Extent> extents = new ArrayList<>();
        private Extent.Builder current;
        private long fileBytes;

        Index(RunFile file, long position) {
            this.file = file;
            current = new Extent.Builder(file, position);
        }

        /** Returns the extent to which the caller must add the file's next block. */
        Extent.Builder extentFor(Block block) {
            if (!current.hasRoomFor(block)) {
                endExtent();
            }
            return current;
        }

        private void endExtent() {
            Extent extent = current.build();
            fileBytes += extent.fileBytes();
            // After a truncation, the file has many entries that are too new. Their producers are
            // about to be replayed, and each lookup would read an extent in vain.
            if (extent.remaining() > 0) {
                extents.add(extent);
            }
            current = new Extent.Builder(file, current.end());
        }

        Run build() {
            endExtent();
            return new Run(file, fileBytes, extents);
        }
    }
}
