package io.tollgate.kafka.hooks;

import io.tollgate.kafka.config.Settings;
import io.tollgate.kafka.jvm.VmOptions;
import io.tollgate.kafka.keep.disk.Needs;
import io.tollgate.kafka.keep.disk.StoredNeeds;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * Keeps a broker that depends on the agent from starting on a Kafka on which the agent cannot pack
 * its state. That broker would forget producers, or run out of memory and lose open transactions.
 *
 * <p>The check runs before Kafka's main, and needs no hook. So no log has changed yet, and it also
 * works on a Kafka that has moved all of its classes. For any other broker it loads none of them.
 */
public final class StartCheck {
    /** Whether the agent has started, but has not found the log directories of a broker. */
    private static volatile boolean isSkipped;

    private StartCheck() {}

    /**
     * Returns the line that says why this broker must not start, or null if it may.
     *
     * @param disks the broker's {@code log.dirs}, or an empty list if they are unknown
     */
    public static String objection(List<Path> disks, Map<String, ?> properties) {
        isSkipped = disks.isEmpty();
        if (isSkipped) {
            return null;
        }
        long expirationMs = Settings.readLeniently(properties).kafka().producerIdMs();
        StoredNeeds stored = StoredNeeds.read(disks, System.currentTimeMillis(), expirationMs);
        Needs needs = stored.needs();
        boolean lacksHeap = needs.idHeapBytes() > 0 && needs.idHeapBytes() > maxHeapBytes();
        if (!needs.entries() && !lacksHeap) {
            return null;
        }
        String lack = lack(lacksHeap ? Feature.PACKED_IDS : Feature.HEAP_BUDGET, properties);
        if (lack == null) {
            return null;
        }
        boolean packsEntries = lack(Feature.HEAP_BUDGET, properties) == null;
        return "Tollgate stops this broker before it changes a log: its producer state needs packing (see "
                + stored.evidence() + "), and the agent cannot pack it on this Kafka (" + lack + "). Go back to the"
                + " Kafka version that it ran on, until a Tollgate release supports this one. Or "
                + otherWayOut(needs.entries() && !packsEntries, lacksHeap ? needs.idHeapBytes() : 0);
    }

    static boolean isSkipped() {
        return isSkipped;
    }

    /** Returns the value of {@code -Xmx}. Some collectors let a program use less than that. */
    private static long maxHeapBytes() {
        return Long.parseLong(
                VmOptions.get("MaxHeapSize", Long.toString(Runtime.getRuntime().maxMemory())));
    }

    /** Returns what this Kafka lacks for a feature, or null. Only a broker with a guard packs. */
    private static String lack(Feature feature, Map<String, ?> properties) {
        FeatureState features = InstalledAgent.features();
        ClassLoader kafka = StartCheck.class.getClassLoader();
        String forGuard = features.lackWithBases(Feature.REQUESTS, kafka, properties);
        return forGuard != null ? forGuard : features.lackWithBases(feature, kafka, properties);
    }

    /** Returns how the broker can run on this Kafka all the same. */
    private static String otherWayOut(boolean forgetsProducers, long heapBytes) {
        String heap = heapBytes == Needs.UNKNOWN.idHeapBytes()
                ? "the heap that `tollgate advise` names"
                : "-Xmx" + (heapBytes >> 20) + "m";
        if (!forgetsProducers && heapBytes < Needs.UNKNOWN.idHeapBytes()) {
            return "start it with " + heap;
        }
        return "remove the agent as docs/install.md says, which forgets producers"
                + (heapBytes == 0 ? "" : ", and start the broker with " + heap);
    }
}
