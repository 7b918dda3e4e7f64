package io.tollgate.kafka.lives;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;

/** A packed file as it was at one moment. It uses no code of the agent. */
record PackedCopy(Path path, ByteBuffer bytes) {
    static final int HEADER_BYTES = 62;

    private static final int NUMBER_AT = 14;
    private static final int BASE_AT = 18;
    private static final int LENGTH_AT = 46;

    static PackedCopy of(Path path) throws IOException {
        return new PackedCopy(path, ByteBuffer.wrap(Files.readAllBytes(path)));
    }

    boolean hasHeader() {
        return bytes.limit() >= HEADER_BYTES;
    }

    /** Whether the file is shorter than its header says. */
    boolean isCut() {
        return !hasHeader() || bytes.limit() < HEADER_BYTES + bytes.getLong(LENGTH_AT);
    }

    /** Whether it has entries, and needs no other file. */
    boolean isFull() {
        return bytes.limit() > HEADER_BYTES && baseOffset() == -1;
    }

    int number() {
        return bytes.getInt(NUMBER_AT);
    }

    /** -1 without a base. */
    long baseOffset() {
        return bytes.getLong(BASE_AT);
    }

    int baseNumber() {
        return bytes.getInt(BASE_AT + Long.BYTES);
    }
}
