package io.tollgate.kafka.status;

import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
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
            producers, who causes that, what to do, and whether you can remove the agent.
            It only reads MBeans.

            An ADDRESS is the HOST:PORT of JMX, or a service:jmx: URL. Without one, the command attaches
            to the brokers on this machine. That needs a JDK, and the broker's user.

              --jmx-url, -H ADDRESS  the same as an ADDRESS alone
              --pid PID              attach to this JVM, and look for no other
              --port PORT            for each ADDRESS that has none
              --command-config FILE  properties for JMX: username, password, javax.net.ssl.*
              --tls                  require TLS; needed if the RMI registry has TLS, too
              --timeout SECONDS      for all brokers together; default: 10
              --json, -o json        print JSON
              --help                 print this text

            A value can also follow its option after an equals sign: --timeout=30.

            Exit status: 0 ok, 1 warning, 2 critical, 3 unknown, as for an unreachable broker or wrong usage.

            The jar's other command says whether this agent fits a Kafka version: see check --help.
            """;

    /** @throws IllegalArgumentException with a message for the user */
    static Options parse(List<String> arguments) {
        List<Target> targets = new ArrayList<>();
        List<String> lists = new ArrayList<>();
        String port = null;
        Login login = Login.NONE;
        int timeoutSeconds = 10;
        boolean json = false;
        boolean tls = false;
        for (Deque<String> words = new ArrayDeque<>(arguments); !words.isEmpty(); ) {
            String word = nextWord(words);
            switch (word) {
                case "--pid" ->
                    items(value(word, words)).forEach(pid -> targets.add(new LocalJvm(positive(word, pid))));
                case "--jmx-url", "-H" -> lists.add(value(word, words));
                case "--port" -> port = value(word, words);
                case "--command-config" -> login = Login.read(Path.of(value(word, words)));
                case "--timeout" -> timeoutSeconds = positive(word, value(word, words));
                case "--tls" -> tls = true;
                case "--json" -> json = true;
                case "-o" -> json = isJson(value(word, words));
                default -> lists.add(addresses(word));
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

    /** Takes the next word. Of {@code --option=value} it takes the option, and leaves the value. */
    private static String nextWord(Deque<String> words) {
        String word = words.remove();
        if (!word.matches("(?s)--(pid|jmx-url|port|command-config|timeout)=.*")) {
            return word;
        }
        String[] parts = word.split("=", 2);
        words.addFirst(parts[1]);
        return parts[0];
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

    /** Takes the word after an option. */
    private static String value(String option, Deque<String> words) {
        String value = words.poll();
        if (value == null || value.isEmpty() || value.startsWith("-")) {
            throw new IllegalArgumentException(option + " needs a value");
        }
        return value;
    }

    /** Checks a word that is no known option. An empty one is often an unset shell variable. */
    private static String addresses(String word) {
        if (word.isEmpty()) {
            throw new IllegalArgumentException("an argument is empty");
        }
        if (word.startsWith("-")) {
            // What follows an equals sign may be a password.
            throw new IllegalArgumentException("unknown option " + word.replaceFirst("(?s)=.*", "=..."));
        }
        return word;
    }

    private static int positive(String option, String text) {
        if (!text.matches("[1-9]\\d{0,8}")) {
            throw new IllegalArgumentException(
                    option + " needs a whole number from 1 to 999999999, not '" + text + "'");
        }
        return Integer.parseInt(text);
    }

    private static boolean isJson(String format) {
        if (!format.matches("json|table")) {
            throw new IllegalArgumentException("the format must be json or table, not '" + format + "'");
        }
        return format.equals("json");
    }
}
