package io.tollgate.kafka.store.file;

import java.io.IOException;

/**
 * Thrown for a {@link PackedFile} that a later release has written in a newer format version. Such
 * a file is not damaged.
 */
public final class TooNewException extends IOException {
    private static final long serialVersionUID = 1L;

    TooNewException(int version, int newestKnown) {
        super("a newer Tollgate has written it: it has version " + version + ", and this release reads versions 1 to "
                + newestKnown);
    }
}
