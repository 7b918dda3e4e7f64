package io.tollgate.kafka.pack;

import java.io.IOException;
import java.util.function.Predicate;

/**
 * The ways to write a {@link PackedFile} anew. Each keeps what a load of its snapshot gives, except
 * for entries that have gone anyway. Each reads its files once, in the order of the producer IDs.
 *
 * <p>A base is newer than its file, and the log before the file's offset has not changed since. So
 * a plain entry of the base whose last batch lies before that offset was the same then. An entry of
 * a transactional producer may not have been, because a marker changes it and leaves no offset.
 */
final class Rewrite {
    /** Writes the new file's entries, the same ones in each call. */
    interface Body {
        void writeTo(PackedFileWriter out) throws IOException;
    }

    /**
     * Chooses between the two files' entries for one producer ID. Each of the three may be null.
     */
    private interface Choice {
        PackedEntry of(PackedEntry own, PackedEntry ofBase);
    }

    private Rewrite() {}

    /**
     * What a whole file has that a newer whole one does not have in the same way.
     *
     * @param stays false for an entry that has expired or was forgotten
     */
    static Body delta(PackedFile file, PackedFile base, Predicate<PackedEntry> isLive) {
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

    /** A file together with its base, which it then no longer needs. */
    static Body withBase(PackedFile file, PackedFile base, Predicate<PackedEntry> isLive) {
        long offset = file.id().offset();
        return out -> merge(file, base, out, false, (own, ofBase) -> {
            PackedEntry entry = own != null ? own : ofBase;
            // Above a further base, each entry also hides one of that base.
            return !base.isFull() || entry.existedAt(offset) && isLive.test(entry) ? entry : null;
        });
    }

    /** The entries of a whole file that stay. */
    static Body trimmed(PackedFile file, Predicate<PackedEntry> isLive) {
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
