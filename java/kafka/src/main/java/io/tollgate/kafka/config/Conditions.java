package io.tollgate.kafka.config;

/**
 * All that decides what the agent may do in a JVM. {@link Capability#allowed} draws the conclusion.
 *
 * @param mode off on a broker that the agent does not guard
 * @param hasShare whether the heap's share is above 0
 * @param fits whether packing is known to work on this Kafka
 * @param hasEngine whether the native library loads
 * @param hasPacked whether the disks have held packed entries
 */
public record Conditions(Mode mode, boolean hasShare, boolean fits, boolean hasEngine, boolean hasPacked) {
    public static Conditions of(Settings settings, Parts parts, boolean fits, boolean hasPacked) {
        boolean hasShare = settings.decimal(Setting.HEAP_SHARE) > 0;
        return new Conditions(settings.mode(), hasShare, fits, !parts.isOff(Part.ENGINE), hasPacked);
    }

    public Conditions withoutGuard() {
        return new Conditions(Mode.OFF, hasShare, fits, hasEngine, hasPacked);
    }

    /** Call it only if packing fits this Kafka. */
    public Conditions withPackedDisks() {
        return new Conditions(mode, hasShare, true, hasEngine, true);
    }
}
