package io.tollgate.kafka.lives;

/**
 * Two sizes of the agent's store, which {@link KafkaLoader} puts in the place of its constants.
 * With the real ones, the few thousand entries of a life nearly always fit into one run.
 */
public final class StoreSizes {
    static final long REAL_SMALL_RUN_BYTES = 64 * 1_024;
    static final int REAL_EXTENT_BYTES = 8_192;

    /** The size below which the newest run is rewritten together with new entries. */
    public static long smallRunBytes = REAL_SMALL_RUN_BYTES;

    public static int extentBytes = REAL_EXTENT_BYTES;

    private StoreSizes() {}

    /** Returns the descriptors that the process has to spare. Lives with small runs have few. */
    public static int freeDescriptors() {
        return extentBytes == REAL_EXTENT_BYTES ? Integer.MAX_VALUE : extentBytes / 128;
    }

    /** Returns the most files that the store may keep open. */
    static int maxOpenFiles() {
        return Math.min(128, freeDescriptors() / 8);
    }

    /** Draws the sizes for one life. A third of the lives have the real ones. */
    static void draw(Dice dice) {
        boolean areReal = dice.chance(33);
        smallRunBytes = areReal ? REAL_SMALL_RUN_BYTES : dice.oneOf(0, 1_024);
        extentBytes = areReal ? REAL_EXTENT_BYTES : dice.oneOf(1_024, 2_048);
    }
}
