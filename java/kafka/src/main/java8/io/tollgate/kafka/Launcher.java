package io.tollgate.kafka;

import java.io.IOException;
import java.io.InputStream;
import java.lang.instrument.ClassFileTransformer;
import java.lang.instrument.Instrumentation;
import java.lang.reflect.InvocationTargetException;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.CodeSource;
import java.security.ProtectionDomain;
import java.util.List;
import java.util.Map;
import java.util.zip.ZipInputStream;

/**
 * The first class of the agent that the JVM loads. It starts {@link TollgateAgent}, or says in the
 * broker's log why it can't. It ends the JVM of a broker that depends on the agent and cannot have
 * it. With {@code java -jar}, it starts the commands {@code status} and {@code check}.
 *
 * <p>A JVM ends if this class cannot be loaded or throws. So it is compiled for Java 8, the oldest
 * that runs a supported Kafka version, and uses no class of the agent by name that is newer.
 */
public final class Launcher {
    private static final int OLDEST_JAVA = 17;
    private static final String AGENT = "io.tollgate.kafka.TollgateAgent";
    private static final String STATUS = "io.tollgate.kafka.status.StatusCommand";
    /** An uncaught error would end the JVM with 1, which a health check takes for a warning. */
    private static final int EXIT_UNKNOWN = 3;

    /** As for any start that Kafka itself gives up. */
    private static final int EXIT_NOT_STARTED = 1;

    /** The same as in Needs, which an old JVM cannot load. */
    private static final String NEEDS_FILE = "tollgate.required";

    private Launcher() {}

    public static void main(String[] arguments) {
        System.exit(status(arguments));
    }

    private static int status(String[] arguments) {
        if (java(System.getProperty("java.specification.version")) < OLDEST_JAVA) {
            System.out.println("UNKNOWN: this command needs Java " + OLDEST_JAVA + " or newer");
            return EXIT_UNKNOWN;
        }
        try {
            return (Integer)
                    Class.forName(STATUS).getMethod("run", String[].class).invoke(null, (Object) arguments);
        } catch (Throwable e) {
            e.printStackTrace();
            return EXIT_UNKNOWN;
        }
    }

    public static void premain(String arguments, Instrumentation instrumentation) {
        try {
            String command = System.getProperty("sun.java.command", "");
            if (!needsAgent(command)) {
                return;
            }
            String problem = start(arguments, instrumentation);
            if (problem != null) {
                instrumentation.addTransformer(new Unguarded(problem, instrumentation));
            }
            String objection = objection(new BrokerCommand(command), problem);
            if (objection != null) {
                Unguarded.log(Launcher.class.getClassLoader(), objection);
                System.exit(EXIT_NOT_STARTED);
            }
        } catch (Throwable e) {
            // Nothing is left to do, and the broker must start.
            System.err.println(Unguarded.DISABLED + e);
        }
    }

    /**
     * Kafka's tools get the agent through KAFKA_OPTS, but only kafka-configs has a use for it. Any
     * other program may embed a broker.
     *
     * @param command the main class or jar, and its arguments
     */
    static boolean needsAgent(String command) {
        String main = command.split(" ", 2)[0];
        return main.endsWith(".ConfigCommand") || !main.matches("(org\\.apache\\.)?kafka\\.(tools|admin|shell)\\..*");
    }

    /** @return why the agent does not run, or null if it does */
    private static String start(String arguments, Instrumentation instrumentation) {
        int java = java(System.getProperty("java.specification.version"));
        if (java < OLDEST_JAVA) {
            return "Java " + java + " is too old. Run the broker on Java " + OLDEST_JAVA + " or newer";
        }
        try {
            checkJar();
            Class.forName(AGENT)
                    .getMethod("premain", String.class, Instrumentation.class)
                    .invoke(null, arguments, instrumentation);
            return null;
        } catch (IOException e) {
            return "its jar is damaged. Copy it to this machine again (" + e + ")";
        } catch (InvocationTargetException e) {
            return e.getCause().toString();
        } catch (Throwable e) {
            return e.toString();
        }
    }

    /**
     * Returns the line that says why the broker must not start, or null if it may.
     *
     * @param problem why the agent does not run, or null if it does
     */
    private static String objection(BrokerCommand broker, String problem) throws ReflectiveOperationException {
        if (problem == null) {
            return (String) Class.forName(AGENT)
                    .getMethod("objection", List.class, Map.class)
                    .invoke(null, broker.disks, broker.properties);
        }
        for (Path disk : broker.disks) {
            if (Files.exists(disk.resolve(NEEDS_FILE))) {
                return "Tollgate stops this broker before it changes a log: its producer state needs packing (see "
                        + disk.resolve(NEEDS_FILE) + "), and the agent cannot run: " + problem
                        + ". Or remove the agent as docs/install.md says";
            }
        }
        return null;
    }

    /** @param specification such as {@code 1.8} or {@code 17} */
    static int java(String specification) {
        return Integer.parseInt(specification.startsWith("1.") ? specification.substring(2) : specification);
    }

    /**
     * Compares each file in the agent's jar with its checksum. The JVM does not, and a damaged
     * class could fail later, in a request.
     */
    private static void checkJar() throws IOException {
        CodeSource source = Launcher.class.getProtectionDomain().getCodeSource();
        URL jar = source == null ? null : source.getLocation();
        if (jar == null || !jar.getPath().endsWith(".jar")) {
            return;
        }
        byte[] buffer = new byte[1 << 16];
        try (InputStream file = jar.openStream();
                ZipInputStream entries = new ZipInputStream(file)) {
            while (entries.getNextEntry() != null) {
                while (entries.read(buffer) >= 0) {
                    // ZipInputStream throws at the end of a file that does not fit its checksum.
                }
            }
        }
    }

    /**
     * Waits for the class of a broker, and then says that this one has no quota. Other programs
     * load the agent, too, and must not repeat that line.
     */
    private static final class Unguarded implements ClassFileTransformer {
        /** The same as in AgentLog, which an old JVM cannot load. */
        static final String DISABLED = "Tollgate is disabled, so producer ID quotas are not enforced on this broker: ";

        private final String problem;
        private final Instrumentation instrumentation;

        Unguarded(String problem, Instrumentation instrumentation) {
            this.problem = problem;
            this.instrumentation = instrumentation;
        }

        @Override
        public byte[] transform(
                ClassLoader loader, String name, Class<?> redefined, ProtectionDomain domain, byte[] code) {
            if ("kafka/server/KafkaApis".equals(name)) {
                instrumentation.removeTransformer(this);
                log(loader, DISABLED + problem + ". Producer state can fill the heap");
            }
            return null;
        }

        /** Into the broker's log, or to standard error if there is no slf4j or it has no provider. */
        private static void log(ClassLoader loader, String line) {
            try {
                Object logger = Class.forName("org.slf4j.LoggerFactory", true, loader)
                        .getMethod("getLogger", String.class)
                        .invoke(null, "io.tollgate.kafka");
                if (!logger.getClass().getName().endsWith(".NOPLogger")) {
                    Class.forName("org.slf4j.Logger", true, loader)
                            .getMethod("error", String.class)
                            .invoke(logger, line);
                    return;
                }
            } catch (Throwable e) {
                // Standard error is left.
            }
            System.err.println(line);
        }
    }
}
