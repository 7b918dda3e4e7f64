package io.tollgate.kafka.status;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;

/**
 * The arguments after {@code status}.
 *
 * @param targets empty if the command has to find the local brokers
 */
record Options(List<Target> targets, Login login, int timeoutSeconds, boolean json) {
    static final String HELP = """
            usage: java -jar tollgate-kafka-agent.jar status [OPTION...] [ADDRESS...]

            Prints a row for each broker: how near it is to forgetting or refusing producers, who causes
            that, and what to do. It only reads Tollgate's MBeans.

            An ADDRESS is the HOST:PORT of JMX, or a service:jmx: URL. Without one, the command attaches
            to the brokers on this machine. That needs a JDK, and the broker's user.

              --pid PID              attach to this JVM, and look for no other
              --command-config FILE  properties for JMX: username, password, javax.net.ssl.*
              --tls                  require TLS; needed if the RMI registry has TLS, too
              --timeout SECONDS      for all brokers together; default: 10
              --json                 print JSON
              --help                 print this text

            Exit status: 0 ok, 1 warning, 2 critical, 3 an unreachable broker or wrong usage.
            """;

    /** @throws IllegalArgumentException with a message for the user */
    static Options parse(List<String> arguments) {
        List<Target> targets = new ArrayList<>();
        List<String> addresses = new ArrayList<>();
        Login login = Login.NONE;
        int timeoutSeconds = 10;
        boolean json = false;
        boolean tls = false;
        for (Iterator<String> rest = arguments.iterator(); rest.hasNext(); ) {
            String argument = rest.next();
            switch (argument) {
                case "--pid" -> targets.add(new LocalJvm(positive(argument, rest)));
                case "--command-config" -> login = Login.read(Path.of(value(argument, rest)));
                case "--timeout" -> timeoutSeconds = positive(argument, rest);
                case "--tls" -> tls = true;
                case "--json" -> json = true;
                default -> addresses.addAll(addresses(argument));
            }
        }
        for (String address : addresses) {
            targets.add(RemoteJvm.of(address, login, tls));
        }
        return new Options(targets.stream().distinct().toList(), login, timeoutSeconds, json);
    }

    private static List<String> addresses(String argument) {
        if (argument.startsWith("-")) {
            // The value may be a password.
            throw new IllegalArgumentException("unknown option " + argument.replaceFirst("(?s)=.*", "=..."));
        }
        return List.of(argument.split(",", -1));
    }

    private static String value(String option, Iterator<String> rest) {
        if (!rest.hasNext()) {
            throw new IllegalArgumentException(option + " needs a value");
        }
        return rest.next();
    }

    private static int positive(String option, Iterator<String> rest) {
        String value = value(option, rest);
        if (!value.matches("[1-9]\\d{0,8}")) {
            throw new IllegalArgumentException(option + " needs a whole number above 0, not '" + value + "'");
        }
        return Integer.parseInt(value);
    }
}
