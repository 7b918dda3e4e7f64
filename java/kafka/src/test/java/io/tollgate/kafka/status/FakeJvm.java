package io.tollgate.kafka.status;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import javax.management.ObjectName;

/** A JVM with the MBean of a healthy broker. It ends when its standard input closes. */
record FakeJvm(Process process) implements AutoCloseable {
    public static void main(String[] arguments) throws Exception {
        ManagementFactory.getPlatformMBeanServer()
                .registerMBean(new FakeBean(FakeBean.attributes("")::get), new ObjectName(FakeBean.NAME));
        System.out.println("ready");
        System.in.read();
    }

    static FakeJvm start(List<String> options, String... arguments) throws IOException {
        Process process = java(options, FakeJvm.class, arguments).start();
        assertEquals("ready", process.inputReader().readLine());
        return new FakeJvm(process);
    }

    /** The class path has neither Kafka nor a logger, as with {@code java -jar}. */
    static ProcessBuilder java(List<String> options, Class<?> main, String... arguments) {
        String classes =
                main.getProtectionDomain().getCodeSource().getLocation().toString();
        List<String> command = new ArrayList<>(List.of(tool("java"), "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"));
        command.add("-Djava.rmi.server.hostname=127.0.0.1");
        command.addAll(options);
        command.addAll(List.of("-cp", Path.of(URI.create(classes)).toString(), main.getName()));
        command.addAll(List.of(arguments));
        return new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.DISCARD);
    }

    static String tool(String name) {
        return Path.of(System.getProperty("java.home"), "bin", name).toString();
    }

    String pid() {
        return Long.toString(process.pid());
    }

    /** Fails if a signal has ended the JVM, or has made it print a thread dump. */
    @Override
    public void close() throws IOException {
        process.getOutputStream().close();
        assertEquals(List.of(), process.inputReader().lines().toList());
        assertEquals(0, process.onExit().join().exitValue());
    }
}
