package io.tollgate.kafka.report;

import io.tollgate.kafka.config.LiveQuotas;
import io.tollgate.kafka.config.Setting;
import io.tollgate.kafka.log.AgentLog;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/** The shell command that raises a user's quota, to be copied from the log. */
public final class RaiseCommand {
    /** Needs no quotes in a shell. */
    private static final String PLAIN = "[A-Za-z0-9_./:@%+-]+";

    /**
     * The variables that precede the command, as in the manual. A shell in the broker's container
     * would otherwise give the tool the broker's ports, heap size and log files. {@code env -i}
     * would also drop the locale, which a user name may need, and the variables of a login.
     */
    static final String ENVIRONMENT = "JMX_PORT= KAFKA_JMX_OPTS= KAFKA_LOG4J_OPTS= KAFKA_GC_LOG_OPTS="
            + " KAFKA_JVM_PERFORMANCE_OPTS= KAFKA_HEAP_OPTS= KAFKA_OPTS=" + quoted("-javaagent:" + ownJar()) + " ";

    private record Listener(String name, String address) {}

    private final Supplier<Map<String, ?>> properties;

    /** @param properties the broker's own, with its listeners, which can change while it runs */
    public RaiseCommand(Supplier<Map<String, ?>> properties) {
        this.properties = properties;
    }

    /** What follows "raise the quota" in a line. The command comes last, to be copied. */
    String how(String user, double perHour) {
        // kafka-configs would take that name for the default of all users.
        if (user.isBlank()) {
            return " for all users with " + Setting.RATE.key + ": kafka-configs cannot name this one";
        }
        return ", with the agent in KAFKA_OPTS: " + ENVIRONMENT + of(user, perHour);
    }

    private static String ownJar() {
        try {
            return Path.of(RaiseCommand.class
                            .getProtectionDomain()
                            .getCodeSource()
                            .getLocation()
                            .toURI())
                    .toString();
        } catch (URISyntaxException | RuntimeException e) {
            return "tollgate-kafka-agent.jar";
        }
    }

    /** @param perHour the user's current quota or rate; the command doubles it */
    String of(String user, double perHour) {
        String bootstrap = forClients(properties.get()).address;
        return "kafka-configs.sh --bootstrap-server " + bootstrap + " --alter --add-config " + LiveQuotas.KEY
                + "=" + AgentLog.plain(2 * perHour) + " --entity-type users --entity-name"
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

    /** The first listener for clients. That between brokers only if there is no other. */
    private static Listener forClients(Map<String, ?> properties) {
        Object advertised = properties.get("advertised.listeners");
        List<Listener> listeners = new ArrayList<>();
        for (String listener : split(advertised != null ? advertised : properties.get("listeners"))) {
            int end = listener.indexOf("://");
            if (end > 0) {
                String address = listener.substring(end + 3).replaceFirst("^(0\\.0\\.0\\.0|\\[::])?:", "localhost:");
                listeners.add(new Listener(listener.substring(0, end), address));
            }
        }
        listeners.removeIf(listener -> isNamedIn("controller.listener.names", listener, properties)
                || isNamedIn("control.plane.listener.name", listener, properties));
        return listeners.stream()
                .filter(listener -> !isNamedIn("inter.broker.listener.name", listener, properties))
                .findFirst()
                .orElse(listeners.isEmpty() ? new Listener("PLAINTEXT", "localhost:9092") : listeners.get(0));
    }

    private static boolean isNamedIn(String key, Listener listener, Map<String, ?> properties) {
        return split(properties.get(key)).stream().anyMatch(listener.name::equalsIgnoreCase);
    }

    private static List<String> split(Object list) {
        return list == null ? List.of() : List.of(list.toString().strip().split("\\s*,\\s*"));
    }
}
