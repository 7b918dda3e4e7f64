package io.tollgate;

/** Why a new key is refused. {@link Tollgate#refusal} returns it. */
public enum Refusal {
    // In the order of the native library's numbers.

    /** The key would pass by now, or the handle is stale. */
    NONE,
    /** The quota is used up, or the source must leave the rest to others. */
    QUOTA,
    /** The key limit is reached, or the source must leave the rest to others. */
    KEY_LIMIT,
    /** The key limit has room, but the engine's memory is full. Raise {@code maxMemoryBytes}. */
    MEMORY,
    /**
     * The name found no room, and shares a quota and a key limit with all such names. Raise {@code
     * maxPrincipals}, and {@code maxMemoryBytes} with it.
     */
    OVERFLOW
}
