package io.tollgate;

/** Why a new key is refused. {@link Tollgate#refusal} returns it. */
public enum Refusal {
    // In the order of the native library's numbers.

    /** The key would pass by now. */
    NONE,
    /** The quota is used up, or the source must leave the rest to others. */
    QUOTA,
    /** The key limit is reached, or the source must leave the rest to others. */
    KEY_LIMIT,
    /** The key limit has room, but the engine's memory is full. Raise {@code maxMemoryBytes}. */
    MEMORY,
    /**
     * The principal is new, and the engine has no room for another. Raise {@code
     * maxPrincipals}, and {@code maxMemoryBytes} with it.
     */
    OVERFLOW
}
