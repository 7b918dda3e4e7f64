package io.tollgate.kafka.status;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The arguments after {@code status}.
 *
 * @param targets empty if the command has to find the local brokers
 */
record Options(List<Target> targets, Login login, int timeoutSeconds, boolean json) {
    static final String HELP = """
            usage: java -jar tollgate-kafka-agent.jar status [OPTION...] [ADDRESS...]

            Prints a verdict, and a row for each broker: how near it is to refusing
            producers, who causes that, and what to do. It only reads MBeans.

            An ADDRESS is the HOST:PORT of JMX, or a service:jmx: URL. Without one, the command attaches
            to the brokers on this machine. That needs a JDK, and the broker's user.

              --pid PID              attach to this JVM, and look for no other
              --port PORT            for each ADDRESS that has none
              --command-config FILE  properties for JMX: username, password, javax.net.ssl.*
              --tls                  require TLS; needed if the RMI registry has TLS, too
              --timeout SECONDS      for all brokers together; default: 10
              --json                 print JSON
              --help                 print this text

            Exit status: 0 ok, 1 warning, 2 critical, 3 unknown, as for an unreachable broker or wrong usage.
            """;

    private static final Pattern TIME = Pattern.compile("([1-9]\\d{0,8}) ?(ms|s|sec|m|min|)");

    /**
     * The further names of each option are those of kafka-jmx, Kafka's other tools, nodetool,
     * kubectl and Nagios plug-ins.
     *
     * @throws IllegalArgumentException with a message for the user
     */
    static Options parse(List<String> arguments) {
        List<Target> targets = new ArrayList<>();
        List<String> lists = new ArrayList<>();
        String port = null;
        Login login = Login.NONE;
        int timeoutSeconds = 10;
        boolean json = false;
        boolean tls = false;
        for (Words words = new Words(arguments); words.hasNext(); ) {
            String option = words.nextOption();
            if (option == null) {
                lists.add(words.plain());
                continue;
            }
            switch (option) {
                case "pid" -> items(words.value()).forEach(pid -> targets.add(new LocalJvm(pid(pid))));
                case "jmx-url", "url", "host", "hostname", "h", "bootstrap-server", "broker-list" ->
                    lists.add(words.value());
                case "port", "jmx-port", "p" -> port = words.value();
                case "command-config", "config" -> login = Login.read(Path.of(words.value()));
                case "timeout", "t" -> timeoutSeconds = seconds(words.value());
                case "tls", "ssl", "jmx-ssl-enable" -> tls = words.isOn();
                case "json" -> json = words.isOn();
                case "output", "o", "format" -> json = isJson(words.value());
                case "username", "user", "u", "password", "pw", "jmx-auth-prop" ->
                    throw new IllegalArgumentException(Login.BELONGS_IN_FILE);
                default -> throw new IllegalArgumentException("unknown option " + words.option());
            }
        }
        if (lists.isEmpty() && port != null) {
            lists.add("localhost");
        }
        for (String address : lists.isEmpty() ? List.<String>of() : items(String.join(",", lists))) {
            targets.add(RemoteJvm.of(address, port, login, tls));
        }
        return new Options(targets.stream().distinct().toList(), login, timeoutSeconds, json);
    }

    /** An empty list must not lead to the local brokers, which may be ok. */
    private static List<String> items(String list) {
        List<String> items = Stream.of(list.split("[,;\\s\"']+"))
                .filter(item -> !item.isEmpty())
                .toList();
        if (items.isEmpty()) {
            throw new IllegalArgumentException("the list '" + list + "' is empty");
        }
        return items;
    }

    private static long pid(String text) {
        if (!text.matches("[1-9]\\d{0,8}")) {
            throw new IllegalArgumentException("--pid needs a whole number above 0, not '" + text + "'");
        }
        return Long.parseLong(text);
    }

    private static int seconds(String text) {
        Matcher time = TIME.matcher(text.toLowerCase(Locale.ROOT));
        if (!time.matches()) {
            throw new IllegalArgumentException(
                    "--timeout needs a whole number of seconds from 1 to 999999999, or one with ms or min, not '" + text
                            + "'");
        }
        int number = Integer.parseInt(time.group(1));
        return switch (time.group(2)) {
            case "ms" -> (number + 999) / 1_000;
            case "m", "min" -> (int) Math.min(60L * number, Integer.MAX_VALUE);
            default -> number;
        };
    }

    private static boolean isJson(String format) {
        if (!format.matches("(?i)json|table|text")) {
            throw new IllegalArgumentException("the format must be json or table, not '" + format + "'");
        }
        return format.equalsIgnoreCase("json");
    }
}
