package io.tollgate;

/**
 * The calculated size of one principal's filter, which takes the keys beyond its first 64.
 *
 * @param layerPids keys for which one layer has room
 * @param layerBits size of one layer in bits
 * @param layerBytes size of one layer in bytes
 * @param layers layers held at once, including one expired layer that is kept to count ghosts
 * @param bytes size of all these layers in bytes
 * @param falsePositiveRate the share of never-seen keys that would be called Known with all layers
 *     full
 */
public record FilterSize(
        long layerPids, long layerBits, long layerBytes, long layers, long bytes, double falsePositiveRate) {}
