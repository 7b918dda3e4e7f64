package io.tollgate.kafka.store.ids;

/**
 * The transactional IDs of one or more {@link IdMap}s, as counts and bytes.
 *
 * @param unpackedNameBytes the bytes that the characters of the unpacked IDs' names take
 * @param packedNameBytes the bytes that those of the packed IDs would take if they were unpacked
 * @param blockBytes the bytes of heap that the packed IDs take
 */
public record IdTotals(long unpacked, long unpackedNameBytes, long packed, long packedNameBytes, long blockBytes) {
    public static final IdTotals NONE = new IdTotals(0, 0, 0, 0, 0);

    /** The bytes that an ID is expected to take beside its name, once it is packed. */
    public static final int PACKED_BYTES = 24;

    public IdTotals and(IdTotals other) {
        return new IdTotals(
                unpacked + other.unpacked,
                unpackedNameBytes + other.unpackedNameBytes,
                packed + other.packed,
                packedNameBytes + other.packedNameBytes,
                blockBytes + other.blockBytes);
    }

    /** Returns the bytes of heap that the IDs take, with this size for each unpacked one. */
    public long bytes(int unpackedBytes) {
        return unpacked * unpackedBytes + unpackedNameBytes + blockBytes;
    }

    /** Returns the bytes of heap that the IDs would take if each were unpacked, at this size. */
    public long bytesAsUnpacked(int unpackedBytes) {
        return (unpacked + packed) * unpackedBytes + unpackedNameBytes + packedNameBytes;
    }
}
