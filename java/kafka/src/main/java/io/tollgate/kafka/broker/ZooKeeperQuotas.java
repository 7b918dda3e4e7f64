package io.tollgate.kafka.broker;

import io.tollgate.kafka.config.LiveQuotas;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Properties;
import scala.Option;

/** Reads a user's quota from what Kafka has read in ZooKeeper. */
public final class ZooKeeperQuotas {
    /** Names are encoded there, so this is no user's. */
    private static final String DEFAULT = "<default>";

    private ZooKeeperQuotas() {}

    /**
     * @param user a scala.Option of a String
     * @param clientId the same; at least one of both has a value
     * @param quotas the Properties of this user, client ID, or client ID of a user
     */
    public static void apply(Object user, Object clientId, Object quotas, LiveQuotas live) {
        String value = ((Properties) quotas).getProperty(LiveQuotas.KEY);
        Double perHour = value == null ? null : Double.valueOf(value);
        Option<?> name = (Option<?>) user;
        if (((Option<?>) clientId).isDefined()) {
            live.ignore(describe(user, clientId), perHour);
        } else if (name.get().equals(DEFAULT)) {
            live.setDefault(perHour);
        } else {
            live.set(decoded(name), perHour);
        }
    }

    /** Whose quotas these are, for the log. */
    public static String describe(Object user, Object clientId) {
        Option<?> name = (Option<?>) user;
        Option<?> client = (Option<?>) clientId;
        if (client.isEmpty()) {
            return "user " + decoded(name);
        }
        return "client ID " + decoded(client) + (name.isDefined() ? " of user " + decoded(name) : "");
    }

    private static String decoded(Option<?> name) {
        return URLDecoder.decode((String) name.get(), StandardCharsets.UTF_8);
    }
}
