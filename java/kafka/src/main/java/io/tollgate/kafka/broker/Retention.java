package io.tollgate.kafka.broker;

/** Reads for how long a partition keeps its segments. Only a forecast depends on the answer. */
final class Retention {
    private Retention() {}

    /** Returns {@link HeapAdapter#retentionMs} for one of Kafka's partitions. */
    static long ofPartition(Object partition) {
        try {
            Object config = Reflection.call(Reflection.call(partition, "localLogOrException"), "config");
            if (!(Boolean) Reflection.get(config, "delete")) {
                return HeapAdapter.NO_RETENTION;
            }
            long retentionMs = (Long)
                    (isTiered(config)
                            ? Reflection.call(config, "localRetentionMs")
                            : Reflection.get(config, "retentionMs"));
            return Math.max(HeapAdapter.NO_RETENTION, retentionMs);
        } catch (ReflectiveOperationException | RuntimeException goneOrChanged) {
            return HeapAdapter.NO_RETENTION;
        }
    }

    private static boolean isTiered(Object config) throws ReflectiveOperationException {
        try {
            return (Boolean) Reflection.call(config, "remoteStorageEnable");
        } catch (NoSuchMethodException beforeTieredStorage) {
            return false;
        }
    }
}
