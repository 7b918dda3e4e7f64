package io.tollgate.kafka.keep.snapshot;

import io.tollgate.kafka.store.block.DamagedException;
import io.tollgate.kafka.store.file.PackedFile;
import java.nio.file.Path;

/**
 * Thrown when a {@link PackedFile} is missing, damaged, unreadable or too new. The message says
 * which, and is worded to follow "because". This is not an IOException, so that Kafka can never
 * take it for a failure of its own log directory, or delete segments for it.
 */
public final class UnusableFileException extends DamagedException {
    private static final long serialVersionUID = 1L;

    private final transient Path file;

    UnusableFileException(Path file, String why) {
        super(why);
        this.file = file;
    }

    public Path file() {
        return file;
    }
}
