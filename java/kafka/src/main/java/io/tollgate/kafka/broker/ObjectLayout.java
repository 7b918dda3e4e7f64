package io.tollgate.kafka.broker;

import io.tollgate.kafka.jvm.VmOptions;

/**
 * The sizes from which a JVM builds its objects, in bytes.
 *
 * @param alignment the number of which each object's size is a multiple
 */
record ObjectLayout(int header, int pointer, int alignment) {
    /** That of G1 below 32 GB of heap. */
    static final ObjectLayout USUAL = new ObjectLayout(12, 4, 8);

    /** That of ZGC, and of each collector from 32 GB of heap on. */
    static final ObjectLayout WIDE_POINTERS = new ObjectLayout(12, 8, 8);

    /** The places in the array of a new {@code ArrayDeque}. */
    private static final int DEQUE_PLACES = 17;

    /** The places that a {@code HashMap}'s table has for each key, on average. */
    private static final int TABLE_PLACES = 2;

    static ObjectLayout ofThisJvm() {
        int usualHeader = isOn("UseCompressedClassPointers", true) ? 12 : 16;
        return new ObjectLayout(
                isOn("UseCompactObjectHeaders", false) ? 8 : usualHeader,
                isOn("UseCompressedOops", false) ? 4 : 8,
                Integer.parseInt(VmOptions.get("ObjectAlignmentInBytes", "8")));
    }

    private static boolean isOn(String option, boolean otherwise) {
        return Boolean.parseBoolean(VmOptions.get(option, Boolean.toString(otherwise)));
    }

    /** Returns the bytes of a producer's entry with one batch, with its place in Kafka's map. */
    int smallEntry() {
        int key = object(0, Long.BYTES);
        int node = object(3, Integer.BYTES);
        int entry = object(2, 2 * Long.BYTES + Integer.BYTES + Short.BYTES);
        int queue = object(1, 2 * Integer.BYTES) + object(DEQUE_PLACES, Integer.BYTES);
        int batch = object(0, 2 * Long.BYTES + 2 * Integer.BYTES);
        return key + node + TABLE_PLACES * pointer + entry + queue + batch;
    }

    private int object(int pointers, int otherBytes) {
        int bytes = header + pointers * pointer + otherBytes;
        return (bytes + alignment - 1) / alignment * alignment;
    }
}
