package io.tollgate.kafka.config;

import io.tollgate.Principal;
import io.tollgate.Tollgate;
import io.tollgate.TollgateConfig;
import io.tollgate.kafka.log.AgentLog;

/**
 * How many active users the engine's memory has room for. The engine itself refuses only a number
 * of users whose empty slots do not fit, and a user takes far more than its slot.
 */
public final class UserRoom {
    /** Users may take half of the memory. The engine keeps the rest for layers. */
    private static final int MEMORY_PER_USER_BYTE = 2;

    private static final String TYPICAL_NAME = "u".repeat(32);

    private UserRoom() {}

    /** Logs one line if fewer users can have a quota than the settings allow. */
    public static void warnIfShort(Settings settings) {
        long perUser = MEMORY_PER_USER_BYTE * bytesOfUser(settings);
        long room = settings.whole(Setting.MAX_MEMORY) / perUser;
        if (room < settings.maxUsers()) {
            AgentLog.warn("Tollgate has memory for about " + room + " active users, but " + Setting.MAX_USERS.key
                    + " = "
                    + settings.maxUsers() + ". Further users have no quota. Raise " + Setting.MAX_MEMORY.key
                    + " to at least " + perUser * settings.maxUsers());
        }
    }

    /** Measured in an engine of its own, so that the broker's counts stay at 0. */
    static long bytesOfUser(Settings settings) {
        TollgateConfig config = TollgateConfig.builder()
                .monotonicClock(true)
                .maxPrincipals(1)
                .limiter(settings.limiter())
                .build();
        try (Tollgate engine = Tollgate.create(config)) {
            Principal user = engine.intern(TYPICAL_NAME, 0);
            if (settings.source() == Source.ADDRESS) {
                engine.trackFrom(user, 1, 1, 0);
            } else {
                engine.track(user, 1, 0);
            }
            return engine.stats(user, 0).bytes();
        }
    }
}
