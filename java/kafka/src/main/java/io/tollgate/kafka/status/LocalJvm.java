package io.tollgate.kafka.status;

import com.sun.tools.attach.AttachNotSupportedException;
import com.sun.tools.attach.VirtualMachine;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import javax.management.remote.JMXConnector;
import javax.management.remote.JMXConnectorFactory;
import javax.management.remote.JMXServiceURL;

/**
 * A JVM on this Linux machine, reached by attaching to it.
 *
 * <p>It is found in /proc. The JDK's own list lacks the JVMs of other users and those without
 * shared performance data, and {@link ProcessHandle} cuts off a command line as long as Kafka's.
 */
record LocalJvm(long pid) implements Target {
    private static final String USE_ADDRESS = "Give the broker's JMX address: status HOST:PORT.";
    private static final long SIGQUIT_BIT = 1 << 2;
    private static final String ROOT = "0";

    static List<LocalJvm> brokersAmong(Stream<ProcessHandle> processes) {
        return processes
                .map(ProcessHandle::pid)
                .sorted()
                .map(LocalJvm::new)
                .filter(LocalJvm::isBroker)
                .toList();
    }

    private boolean isBroker() {
        return isJava() && arguments().contains("kafka.Kafka");
    }

    @Override
    public String name() {
        return "pid " + pid;
    }

    @Override
    public JMXConnector connect() throws IOException, Unreachable {
        if (ModuleLayer.boot().findModule("jdk.attach").isEmpty()) {
            throw new Unreachable("this Java runtime cannot attach, unlike a JDK", USE_ADDRESS);
        }
        checkThatAttachingIsSafe();
        LocalSockets.use(InetAddress.getLoopbackAddress());
        return JMXConnectorFactory.connect(new JMXServiceURL(Attach.connectorAddress(pid)));
    }

    /**
     * Attaching sends SIGQUIT, and Java 17 sends it unchecked. That ends most other programs, and a
     * JVM without a handler. A JVM that does not expect it prints a thread dump.
     */
    private void checkThatAttachingIsSafe() throws Unreachable {
        if (!isJava()) {
            throw new Unreachable("no Java process has this ID", "Check the process ID.");
        }
        String ownUser = new LocalJvm(ProcessHandle.current().pid()).status("Uid");
        if (!ownUser.equals(ROOT) && !ownUser.equals(status("Uid"))) {
            throw new Unreachable("the JVM belongs to another user", "Run this command as the broker's user.");
        }
        if (status("State").equalsIgnoreCase("T")) {
            throw new Unreachable("the JVM is suspended", "Find out who has sent it SIGSTOP.");
        }
        if ((Long.parseUnsignedLong("0" + status("SigCgt"), 16) & SIGQUIT_BIT) == 0) {
            throw new Unreachable("the JVM has only just started, or runs with -Xrs", USE_ADDRESS);
        }
        if (arguments().contains("-XX:+DisableAttachMechanism")) {
            throw new Unreachable("the JVM does not allow attaching", USE_ADDRESS);
        }
    }

    /** Each thread has an entry in /proc, too. */
    private boolean isJava() {
        return status("Name").equals("java") && status("Tgid").equals(Long.toString(pid));
    }

    private List<String> arguments() {
        return List.of(read("cmdline").split("\0"));
    }

    /** @return the first word of this field */
    private String status(String field) {
        return read("status")
                .lines()
                .map(line -> line.split("\\s+"))
                .filter(words -> words.length > 1 && words[0].equals(field + ":"))
                .map(words -> words[1])
                .findFirst()
                .orElse("");
    }

    private String read(String file) {
        try {
            return Files.readString(Path.of("/proc", Long.toString(pid), file), StandardCharsets.ISO_8859_1);
        } catch (IOException e) {
            // The process has ended, or is hidden from this user.
            return "";
        }
    }

    /** A class of its own, because a runtime without jdk.attach cannot load it. */
    private static final class Attach {
        static String connectorAddress(long pid) throws Unreachable {
            try {
                VirtualMachine jvm = VirtualMachine.attach(Long.toString(pid));
                try {
                    // It runs already in a broker that was started by Kafka's script.
                    return jvm.startLocalManagementAgent();
                } finally {
                    jvm.detach();
                }
            } catch (AttachNotSupportedException | IOException e) {
                throw new Unreachable("cannot attach: " + e.getMessage(), USE_ADDRESS);
            }
        }
    }
}
