package io.tollgate.kafka.broker;

import io.tollgate.kafka.config.ClientQuotas.Users;
import io.tollgate.kafka.config.LiveQuotas;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Properties;
import scala.Option;

/** Reads a quota from what Kafka has read in ZooKeeper. */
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
        Option<?> client = (Option<?>) clientId;
        if (isDefault(client)) {
            live.ignore(describe(user, clientId), perHour);
        } else if (client.isDefined()) {
            live.setOfClient(usersOf(name), decoded(client), perHour);
        } else if (isDefault(name)) {
            live.setDefault(perHour);
        } else {
            live.set(decoded(name), perHour);
        }
    }

    private static Users usersOf(Option<?> name) {
        if (name.isEmpty()) {
            return Users.ALL;
        }
        return isDefault(name) ? Users.EACH : Users.named(decoded(name));
    }

    private static boolean isDefault(Option<?> name) {
        return name.isDefined() && name.get().equals(DEFAULT);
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
