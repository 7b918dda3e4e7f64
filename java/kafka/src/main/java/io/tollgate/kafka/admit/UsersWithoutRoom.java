package io.tollgate.kafka.admit;

import io.tollgate.Decision;
import io.tollgate.Principal;
import io.tollgate.Tollgate;
import io.tollgate.TollgateConfig;
import io.tollgate.TollgateStats;
import io.tollgate.kafka.config.Setting;
import io.tollgate.kafka.config.Settings;
import io.tollgate.kafka.log.AgentLog;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * The producer IDs of the users for whom the engine has no room. Such users have no quota. Their
 * IDs are remembered all the same, so that their requests take the path of a known producer.
 *
 * <p>Bounded: the IDs are in a second engine of 8 MiB, which evicts the oldest ones. An evicted ID
 * only takes the slower path once more.
 */
final class UsersWithoutRoom implements AutoCloseable {
    private static final long MEMORY_BYTES = 8 << 20;

    private final Tollgate engine;
    private final Principal all;
    private final AtomicBoolean hasAny = new AtomicBoolean();

    UsersWithoutRoom(Settings settings) {
        engine = Tollgate.create(TollgateConfig.builder()
                .monotonicClock(true)
                .windowMs(settings.windowMs())
                .falsePositiveRate(settings.falsePositiveRate())
                .maxPrincipals(1)
                .maxMemoryBytes(MEMORY_BYTES)
                .build());
        all = engine.intern("", 0);
    }

    /** Returns whether the user has brought the producer ID within the window, without room. */
    boolean isKnown(String user, long producerId, long nowMs) {
        return hasAny.get() && Decision.isKnown(engine.touch(all, keyOf(user, producerId), nowMs));
    }

    /** Remembers a producer ID, and warns the first time. */
    void remember(String user, long producerId, long nowMs) {
        engine.remember(all, keyOf(user, producerId), nowMs);
        if (!hasAny.getAndSet(true)) {
            AgentLog.warn("Tollgate has no room for user " + user
                    + ", so the user has no quota for now, like all further ones. Raise "
                    + Setting.MAX_USERS.key + " or " + Setting.MAX_MEMORY.key
                    + ". Further times are only counted (JMX kafka.server:type=ProducerIds,"
                    + " attribute OverflowPrincipals)");
        }
    }

    private long keyOf(String user, long producerId) {
        return engine.keyOf(user) + producerId;
    }

    /** Returns the sums of these users. */
    TollgateStats totals(long nowMs) {
        return engine.totals(nowMs).stats();
    }

    void sweep(long nowMs) {
        engine.sweep(nowMs);
    }

    @Override
    public void close() {
        engine.close();
    }
}
