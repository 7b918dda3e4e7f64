package io.tollgate.kafka.pack;

import java.nio.file.Path;

/**
 * A file of packed producers is missing, damaged, unreadable or too new. The message says which,
 * and can follow "because". It is no IOException, so that it cannot reach Kafka as one of its own.
 */
public final class UnusableFileException extends Exception {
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
