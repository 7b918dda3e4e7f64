/**
 * A Bloom filter whose keys expire, and a limiter of each tenant's keys.
 *
 * <ul>
 *   <li>{@link io.tollgate.LayeredBloomFilter} tells whether a key has come within a window.
 *   <li>{@link io.tollgate.KeyLimiter} limits a tenant's new or active keys, and lets known ones
 *       pass.
 * </ul>
 *
 * <p>The jar has the native library inside. Only {@code io.tollgate.kip936} needs
 * kafka-clients, and a module that uses this package requires {@code kafka.clients} itself.
 *
 * <p>Java 24 and newer warn about the native library, unless they are started with {@code
 * --enable-native-access=tollgate.engine}.
 */
@SuppressWarnings("requires-automatic") // kafka-clients has no module descriptor
module tollgate.engine {
    // Not transitive, because each user would then need it to compile.
    requires static kafka.clients;

    exports io.tollgate;
    exports io.tollgate.kip936;
}
