package io.tollgate.kafka.store.file;

import io.tollgate.kafka.store.block.PackedEntry;
import java.io.IOException;
import java.util.function.Predicate;

/**
 * The ways to rewrite a {@link PackedFile}, which holds further entries for one of Kafka's producer
 * snapshots. No rewrite changes the <i>live</i> entries that a load of that snapshot gives: those
 * that have not expired.
 *
 * <p>A <i>full file</i> needs no other. A <i>delta file</i> has only what differs from the file of
 * a later snapshot, its <i>base</i>. A <i>tombstone</i> in a delta file tells a load to ignore the
 * base's entry for that producer.
 *
 * <p>Only transactional entries need tombstones. A load can tell by its offset whether a
 * non-transactional entry has changed since the delta file's snapshot. But a transaction marker
 * changes an entry without leaving an offset in it.
 *
 * <p>Each call of a {@link Body} reads its files once, in the order of the producer IDs.
 */
public final class Rewrite {
    /**
     * The content of a rewritten file, as a function that adds its entries to a writer. Each call
     * must write the same entries, because a first call only measures the file's size.
     */
    public interface Body {
        void writeTo(PackedFileWriter out) throws IOException;
    }

    /**
     * Chooses the entry to write for one producer ID. {@code own} is its entry in the file that is
     * rewritten, and {@code ofBase} its entry in the base. Each is null if that file lacks the ID.
     * A result of null writes nothing.
     */
    private interface Choice {
        PackedEntry of(PackedEntry own, PackedEntry ofBase);
    }

    private Rewrite() {}

    /**
     * Returns the content of a delta file that replaces the full file {@code file}. Its base will
     * be {@code base}, a newer full file. The content is the live entries of {@code file} that
     * differ from those of {@code base}. It also has a tombstone for each transactional entry of
     * {@code base} that a load would otherwise wrongly add to the older snapshot.
     */
    public static Body delta(PackedFile file, PackedFile base, Predicate<PackedEntry> isLive) {
        long offset = file.id().offset();
        return merge(file, base, (own, ofBase) -> {
            if (own != null && own.equals(ofBase)) {
                return null;
            }
            if (own != null && isLive.test(own)) {
                return own;
            }
            boolean mustHide = ofBase != null && ofBase.isTransactional() && ofBase.existedAt(offset);
            return mustHide ? PackedEntry.tombstone(ofBase.producerId()) : null;
        });
    }

    /**
     * Returns the content of the delta file {@code file} merged with its {@code base}. The result
     * replaces {@code file}, and no longer needs {@code base}.
     */
    public static Body withBase(PackedFile file, PackedFile base, Predicate<PackedEntry> isLive) {
        long offset = file.id().offset();
        return out -> merge(file, base, out, false, (own, ofBase) -> {
            PackedEntry entry = own != null ? own : ofBase;
            // If the base has a base itself, even a dead entry must stay, to hide the one there.
            return !base.isFull() || entry.existedAt(offset) && isLive.test(entry) ? entry : null;
        });
    }

    /** Returns the content of a full file without the entries that are no longer live. */
    public static Body trimmed(PackedFile file, Predicate<PackedEntry> isLive) {
        return out -> {
            try (PackedFileReader in = new PackedFileReader(file)) {
                for (PackedEntry entry = in.peek(); entry != null; entry = in.peek()) {
                    if (isLive.test(in.take(entry.producerId()))) {
                        out.add(entry);
                    }
                }
            }
        };
    }

    private static Body merge(PackedFile file, PackedFile base, Choice choice) {
        return out -> merge(file, base, out, true, choice);
    }

    private static void merge(
            PackedFile file, PackedFile base, PackedFileWriter out, boolean skipsCommon, Choice choice)
            throws IOException {
        try (PackedFileReader own = new PackedFileReader(file);
                PackedFileReader ofBase = new PackedFileReader(base)) {
            while (true) {
                if (skipsCommon) {
                    own.skipCommonBlocks(ofBase);
                }
                PackedEntry first = firstOf(own.peek(), ofBase.peek());
                if (first == null) {
                    return;
                }
                PackedEntry chosen = choice.of(own.take(first.producerId()), ofBase.take(first.producerId()));
                if (chosen != null) {
                    out.add(chosen);
                }
            }
        }
    }

    private static PackedEntry firstOf(PackedEntry one, PackedEntry other) {
        return one == null || other != null && other.producerId() < one.producerId() ? other : one;
    }
}
