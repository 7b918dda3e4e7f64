package io.tollgate.kafka.broker;

/**
 * The bytes of Kafka's objects, with their places in Kafka's maps. RealSizesIT compares them with
 * class histograms.
 *
 * @param entry with as many batches as Kafka keeps
 * @param smallEntry with one batch, as a leak or the load of a snapshot leaves it. Only this size
 *     is exact for each JVM. The others are too high with compact object headers
 * @param openTransaction an entry with all batches, and what its log keeps for the transaction
 * @param transactionalId without its name
 * @param partition of an open transaction, on its coordinator
 * @param sensor of a client quota, without the client's names
 */
public record ObjectSizes(
        int pointer,
        int entry,
        int smallEntry,
        int openTransaction,
        int verification,
        int transactionalId,
        int partition,
        int sensor) {
    public static final ObjectSizes COMPRESSED =
            new ObjectSizes(4, 440, ObjectLayout.USUAL.smallEntry(), 600, 127, 400, 80, 1_500);
    /** With ZGC, from 32 GB of heap on, or with a larger -XX:ObjectAlignmentInBytes. */
    public static final ObjectSizes UNCOMPRESSED =
            new ObjectSizes(8, 528, ObjectLayout.WIDE_POINTERS.smallEntry(), 720, 160, 560, 104, 2_100);

    private static final ObjectLayout LAYOUT = ObjectLayout.ofThisJvm();

    /** A larger alignment pads the objects, by about as much as larger pointers take. */
    private static final ObjectSizes NEAREST =
            LAYOUT.pointer() == COMPRESSED.pointer && LAYOUT.alignment() == ObjectLayout.USUAL.alignment()
                    ? COMPRESSED
                    : UNCOMPRESSED;

    public static final ObjectSizes HERE = NEAREST.with(batchesKept(), LAYOUT, ScalaSet.HERE);

    /** What Kafka keeps up to version 4.4. The measured sizes include them. */
    private static final int USUAL_BATCHES = 5;

    private static final int BATCH_BYTES = 40;
    private static final int NODE_BYTES = 24;

    private ObjectSizes with(int batches, ObjectLayout layout, ScalaSet set) {
        // A batch's queue grows by doubling, so it has up to two places for each.
        int more = Math.max(0, batches - USUAL_BATCHES) * (BATCH_BYTES + 2 * pointer);
        return new ObjectSizes(
                pointer,
                entry + more,
                layout.smallEntry(),
                openTransaction + more,
                verification,
                transactionalId + (set.leastSlots() - ScalaSet.USUAL.leastSlots()) * pointer,
                partition - (set.hasNodes() ? 0 : NODE_BYTES),
                sensor);
    }

    private static int batchesKept() {
        try {
            return KafkaEntries.batchesKept();
        } catch (RuntimeException | LinkageError e) {
            // Packing does not fit this Kafka then, so no entry is counted.
            return USUAL_BATCHES;
        }
    }

    /** Returns the bytes that state really takes in this JVM, if {@link #HERE} counts so many. */
    public static long inThisJvm(long countedBytes) {
        return countedBytes * HERE.smallEntry / NEAREST.smallEntry;
    }

    /** Java takes two bytes for each character if one of them is outside Latin-1. */
    public static int ofText(String text) {
        for (int i = 0; i < text.length(); i++) {
            if (text.charAt(i) > 0xff) {
                return 2 * text.length();
            }
        }
        return text.length();
    }
}
