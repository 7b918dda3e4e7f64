package io.tollgate;

/**
 * A restored engine, and what the restore kept.
 *
 * @param engine the new engine, which the caller closes
 * @param principals principals that were restored
 * @param layers layers that were restored
 * @param principalsLeftOut live principals that were left out, because of {@code maxPrincipals} or
 *     for lack of memory
 * @param layersLeftOut layers that were left out, because they have expired under the new window or
 *     for lack of memory
 * @param keysLeftOut active keys that were left out, with their principal or for lack of memory.
 *     They are new again. The count is exact under a key limit, and otherwise an estimate
 */
public record Restored(
        Tollgate engine, long principals, long layers, long principalsLeftOut, long layersLeftOut, long keysLeftOut) {}
