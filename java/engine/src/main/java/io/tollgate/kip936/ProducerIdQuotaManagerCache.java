package io.tollgate.kip936;

import io.tollgate.Decision;
import io.tollgate.Principal;
import io.tollgate.Tollgate;
import io.tollgate.TollgateConfig;
import io.tollgate.TollgateStats;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.apache.kafka.common.security.auth.KafkaPrincipal;

/**
 * KIP-936's cache of the producer IDs that each principal has used within the window.
 *
 * <p>As in the KIP it only tracks: it remembers each new ID, and its caller charges the quota. So
 * the engine behind it has no quota, and never throttles. It differs from the KIP's description in
 * three ways:
 * <ul>
 *   <li>{@code producerIdRate} sizes nothing. A principal's layers follow the IDs that come. So a
 *       huge rate reserves no huge filter, and a rate that is too low loses no ID.
 *   <li>{@code falsePositiveRate} is the rate of all layers together. In the KIP it is that of one
 *       layer.
 *   <li>Principals beyond the default {@code maxPrincipals} of {@link TollgateConfig} share one
 *       filter, in which each still has its own IDs.
 * </ul>
 *
 * <p>The cache has no memory limit, so it forgets no ID early while the system has memory.
 *
 * <p>A principal is its type and its name, as in Kafka's quotas. So all sessions of a user count as
 * one, whatever a subclass of {@code KafkaPrincipal} adds. The cache keeps no such object.
 *
 * <p>It can be called by any number of threads. If several bring a new ID at once, exactly one
 * gets {@code false}. It needs no thread of its own: once per layer period a call also removes old
 * layers and idle principals.
 */
public final class ProducerIdQuotaManagerCache implements AutoCloseable {
    static {
        // If Kafka is on the class path, this module does not read it by default.
        ProducerIdQuotaManagerCache.class.getModule().addReads(kafkaModule());
    }

    /** The identity of a principal. */
    private record Name(String type, String name) {
        Name(KafkaPrincipal principal) {
            this(principal.getPrincipalType(), principal.getName());
        }

        /**
         * Returns the identity as text. It has the type's length, since a type may have a colon.
         */
        String text() {
            return type.length() + ":" + type + name;
        }
    }

    private final Tollgate engine;
    private final LongSupplier clock;
    private final long layerPeriodMs;
    /** The engine's principals, each under its {@link #ownerKey}. */
    private final ConcurrentHashMap<Object, Principal> owners = new ConcurrentHashMap<>();

    private final AtomicLong nextSweep;

    /** The owner of the IDs of all principals for which the engine has no room. */
    private final Principal others;

    /** Set before {@link #others} gets its first ID. Until then, a new ID needs no look there. */
    private volatile boolean hasOthers;

    /**
     * @param falsePositiveRate the share of new IDs that may be reported as seen
     * @param ttl the window, {@code producer.id.quota.window.size.seconds}, in milliseconds
     * @param layerCount the number of parts of the window, 3 to 64
     * @throws IllegalArgumentException names the setting, its value and its range
     * @throws io.tollgate.TollgateNativeException if the native library cannot be used
     */
    public ProducerIdQuotaManagerCache(Double falsePositiveRate, long ttl, int layerCount) {
        this(falsePositiveRate, ttl, layerCount, monotonicMs());
    }

    ProducerIdQuotaManagerCache(Double falsePositiveRate, long ttl, int layerCount, LongSupplier clock) {
        this.engine = Tollgate.create(TollgateConfig.builder()
                .monotonicClock(true)
                .falsePositiveRate(falsePositiveRate)
                .windowMs(ttl)
                .layers(layerCount)
                .build());
        // A name with a quota of its own always has a place.
        engine.setUnlimited("others", clock.getAsLong());
        this.others = engine.intern("others", clock.getAsLong());
        this.clock = clock;
        this.layerPeriodMs = ttl / layerCount;
        this.nextSweep = new AtomicLong(clock.getAsLong() + layerPeriodMs);
    }

    // The wall clock may jump, and nanoTime() alone may be negative.
    private static LongSupplier monotonicMs() {
        long origin = System.nanoTime();
        return () -> (System.nanoTime() - origin) / 1_000_000;
    }

    /**
     * Tracks one use of an ID.
     *
     * @param producerIdRate the principal's quota in the KIP. It has no effect here
     * @return true if the ID was seen within the window; false if it is new. After an internal
     *     error in the native side it is true, so that nobody is refused
     */
    @SuppressWarnings("exports") // see module-info.java
    public boolean track(KafkaPrincipal principal, int producerIdRate, long pid) {
        long now = clock.getAsLong();
        sweepIfDue(now);
        Principal kept = owners.get(ownerKey(principal));
        Principal owner = kept != null ? kept : intern(new Name(principal), now);
        long decision = engine.track(owner, pid, now);
        if (Decision.isThrottled(decision)) {
            // The engine has no quota, so it has no room for this principal.
            owners.remove(ownerKey(principal));
            return trackAmongOthers(owner, pid, now);
        }
        if (kept == null) {
            owners.put(ownerKey(principal), owner);
        }
        // The principal may have brought the ID before it got a place.
        return !Decision.isAdmitted(decision) || hasOthers && engine.contains(others, keyAmongOthers(owner, pid), now);
    }

    /**
     * Returns a principal's key in the map of owners. For the usual type, that is just its name,
     * because a string needs no allocation and knows its hash.
     */
    private static Object ownerKey(KafkaPrincipal principal) {
        return KafkaPrincipal.USER_TYPE.equals(principal.getPrincipalType())
                ? principal.getName()
                : new Name(principal);
    }

    private boolean trackAmongOthers(Principal owner, long pid, long now) {
        if (!hasOthers) {
            hasOthers = true;
        }
        return !Decision.isAdmitted(engine.track(others, keyAmongOthers(owner, pid), now));
    }

    private static long keyAmongOthers(Principal owner, long pid) {
        return Long.parseUnsignedLong(owner.name(), 16) + pid;
    }

    // A class literal would already need the access that this module lacks.
    private static Module kafkaModule() {
        try {
            return Class.forName("org.apache.kafka.common.security.auth.KafkaPrincipal")
                    .getModule();
        } catch (ClassNotFoundException missing) {
            throw new LinkageError("io.tollgate.kip936 needs kafka-clients", missing);
        }
    }

    /** For tests. */
    TollgateStats stats(KafkaPrincipal principal) {
        return engine.stats(intern(new Name(principal), clock.getAsLong()), clock.getAsLong());
    }

    /** The engine's name for a principal is a secret hash, so that any text is valid and short. */
    private Principal intern(Name name, long now) {
        return engine.intern(Long.toHexString(engine.keyOf(name.text())), now);
    }

    private void sweepIfDue(long now) {
        long due = nextSweep.get();
        if (now >= due && nextSweep.compareAndSet(due, now + layerPeriodMs)) {
            engine.sweep(now);
            owners.values().removeIf(owner -> !engine.hasPlace(owner));
        }
    }

    /** Later calls throw {@link IllegalStateException}. */
    @Override
    public void close() {
        engine.close();
    }
}
