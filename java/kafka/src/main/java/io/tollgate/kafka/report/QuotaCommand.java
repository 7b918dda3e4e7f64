package io.tollgate.kafka.report;

import io.tollgate.kafka.config.Account;
import io.tollgate.kafka.config.LiveQuotas;
import io.tollgate.kafka.config.Setting;
import io.tollgate.kafka.log.AgentLog;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Supplier;

/** The shell command that sets a quota, to be copied from the log or from status. */
public final class QuotaCommand {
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
    public QuotaCommand(Supplier<Map<String, ?>> properties) {
        this.properties = properties;
    }

    /**
     * What follows "raise the quota" in a line. The command comes last, to be copied.
     *
     * @param perHour the current quota; the command doubles it
     */
    String toRaise(Account account, double perHour) {
        if (!canName(account)) {
            return " for all users with " + Setting.RATE.key + ": kafka-configs cannot name this one";
        }
        return login() + ". Run: " + ENVIRONMENT + of(account, 2 * perHour);
    }

    /** Returns a further sentence if the command's listener needs a login or TLS, or else "". */
    String login() {
        Map<String, ?> now = properties.get();
        String listener = forClients(now).name;
        String protocol = split(now.get("listener.security.protocol.map")).stream()
                .map(pair -> pair.split("\\s*:\\s*"))
                .filter(pair -> pair.length == 2 && pair[0].equalsIgnoreCase(listener))
                .map(pair -> pair[1])
                .findFirst()
                .orElse(listener);
        if (protocol.equalsIgnoreCase("PLAINTEXT")) {
            return "";
        }
        return ". The listener needs " + protocol.toUpperCase(Locale.ROOT)
                + ", so add --command-config with the properties file of an admin's login";
    }

    /**
     * Whether the command can name an account. It would take a blank name for the default user, and
     * no command line can have a zero byte.
     */
    static boolean canName(Account account) {
        return (account.user() == null || !account.user().isBlank())
                && account.name().indexOf('\0') < 0;
    }

    private static String ownJar() {
        try {
            return Path.of(QuotaCommand.class
                            .getProtectionDomain()
                            .getCodeSource()
                            .getLocation()
                            .toURI())
                    .toString();
        } catch (URISyntaxException | RuntimeException e) {
            return "tollgate-kafka-agent.jar";
        }
    }

    /** Returns the command that gives an account this quota, without {@link #ENVIRONMENT}. */
    String of(Account account, double perHour) {
        // In the locale POSIX, which containers often have, a JVM garbles other arguments.
        boolean isAscii = StandardCharsets.US_ASCII.newEncoder().canEncode(account.name());
        return (isAscii ? "" : "LC_ALL=C.UTF-8 ") + "kafka-configs.sh --bootstrap-server "
                + forClients(properties.get()).address + " --alter --add-config " + LiveQuotas.KEY + "="
                + AgentLog.plain(perHour) + entity("users", account.user()) + entity("clients", account.clientId());
    }

    private static String entity(String type, String name) {
        if (name == null) {
            return "";
        }
        return " --entity-type " + type + " --entity-name" + (name.startsWith("-") ? "=" : " ") + quoted(name);
    }

    /**
     * A word as a shell needs it, in printable ASCII and without a run of spaces, so that no log or
     * terminal changes it. Other bytes need {@code $'...'}; bash, zsh and ksh know that.
     */
    static String quoted(String word) {
        if (word.matches(PLAIN)) {
            return word;
        }
        if (word.matches("[ -~]*") && !word.contains("  ")) {
            return "'" + word.replace("'", "'\\''") + "'";
        }
        StringBuilder escaped = new StringBuilder("$'");
        for (byte one : word.getBytes(StandardCharsets.UTF_8)) {
            boolean isPlain = one >= ' ' && one <= '~' && one != '\'' && one != '\\' && one != '!';
            escaped.append(isPlain ? Character.toString(one) : String.format(Locale.ROOT, "\\%03o", one & 0xff));
        }
        return escaped.toString().replace("  ", "\\040\\040") + "'";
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
