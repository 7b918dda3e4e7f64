package io.tollgate.kafka.pack;

import java.io.IOException;

/** A later release has written the file. Nothing is wrong with it. */
final class TooNewException extends IOException {
    private static final long serialVersionUID = 1L;

    TooNewException(int version, int newestKnown) {
        super("a newer Tollgate has written it: it has version " + version + ", and this release reads versions 1 to "
                + newestKnown);
    }
}
