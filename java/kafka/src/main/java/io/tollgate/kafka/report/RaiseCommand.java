package io.tollgate.kafka.report;

import io.tollgate.kafka.config.LiveQuotas;
import io.tollgate.kafka.log.AgentLog;
import java.util.List;
import java.util.Map;

/** The shell command that raises a user's quota, to be copied from the log. */
public final class RaiseCommand {
    /** Needs no quotes in a shell. */
    private static final String PLAIN = "[A-Za-z0-9_./:@%+-]+";

    private final String bootstrap;

    /** @param properties the broker's own, with its listeners */
    public RaiseCommand(Map<String, ?> properties) {
        bootstrap = bootstrap(properties);
    }

    /** @param perHour the user's current quota; the command doubles it */
    String of(String user, double perHour) {
        return "kafka-configs.sh --bootstrap-server " + bootstrap + " --alter --add-config " + LiveQuotas.KEY + "="
                + AgentLog.plain(2 * perHour) + " --entity-type users --entity-name"
                + (user.startsWith("-") ? "=" : " ") + quoted(user);
    }

    /**
     * A word as a shell needs it. With a control character it needs {@code $'...'} to stay in one
     * line; bash, zsh and ksh know that.
     */
    static String quoted(String word) {
        if (word.matches(PLAIN)) {
            return word;
        }
        if (AgentLog.oneLine(word).equals(word)) {
            return "'" + word.replace("'", "'\\''") + "'";
        }
        return "$'" + AgentLog.oneLine(word.replace("\\", "\\\\")).replace("'", "\\'") + "'";
    }

    /** The address of the broker's first listener for clients. */
    private static String bootstrap(Map<String, ?> properties) {
        Object advertised = properties.get("advertised.listeners");
        Object listeners = advertised != null ? advertised : properties.get("listeners");
        List<String> notForClients = split(properties.get("controller.listener.names"));
        for (String listener : split(listeners)) {
            int name = listener.indexOf("://");
            if (name > 0 && !notForClients.contains(listener.substring(0, name))) {
                String address = listener.substring(name + 3);
                return address.startsWith(":") ? "localhost" + address : address.replace("0.0.0.0:", "localhost:");
            }
        }
        return "localhost:9092";
    }

    private static List<String> split(Object list) {
        return list == null ? List.of() : List.of(list.toString().strip().split("\\s*,\\s*"));
    }
}
