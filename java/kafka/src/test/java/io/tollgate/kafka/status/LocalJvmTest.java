package io.tollgate.kafka.status;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Attaches only to its own processes. Closing a {@link FakeJvm} checks that it is unharmed. */
class LocalJvmTest {
    @Test
    void it_finds_the_broker_but_not_its_start_script_or_another_jvm() throws Exception {
        Process script = new ProcessBuilder("sh", "-c", "read line; exit 0", "kafka.Kafka").start();
        List<String> options = List.of("-XX:+PerfDisableSharedMem", "-Dlong=" + "x".repeat(20_000));
        try (FakeJvm broker = FakeJvm.start(options, "kafka.Kafka");
                FakeJvm other = FakeJvm.start(List.of())) {
            Run run = Run.among(List.of(script, other.process(), broker.process()));
            run.assertSays(0, "pid " + broker.pid() + " ok 1.2.3");
            assertEquals(
                    1,
                    run.output().lines().filter(line -> line.startsWith("pid")).count());
            Run.among(List.of(script, other.process())).assertSays(3, "found no JVM");
            Run.status("--pid", other.pid()).assertSays(0, "pid " + other.pid() + " ok");
            Run.status("--pid", Long.toString(script.pid())).assertSays(3, "no Java process");
        } finally {
            script.getOutputStream().close();
        }
        assertEquals(0, script.waitFor());
    }

    @Test
    void a_local_broker_is_reached_whatever_name_it_advertises(@TempDir Path temp) throws Exception {
        int port;
        try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            port = free.getLocalPort();
        }
        // With this file, neither JVM asks a name server.
        String hosts = "-Djdk.net.hosts.file=" + Files.writeString(temp.resolve("hosts"), "127.0.0.1 localhost\n");
        String jmx = "-Dcom.sun.management.jmxremote.";
        List<String> options = List.of(
                hosts,
                jmx + "port=" + port,
                jmx + "host=127.0.0.1",
                jmx + "ssl=false",
                jmx + "authenticate=false",
                "-Djava.rmi.server.hostname=broker.invalid");
        try (FakeJvm jvm = FakeJvm.start(options)) {
            Run.inOwnJvm(List.of(hosts), "--pid", jvm.pid(), ":" + port, "nowhere.invalid:1")
                    .assertSays(3, "pid " + jvm.pid() + " ok", "localhost:" + port + " ok", "error: unknown host");
        }
    }

    @ParameterizedTest
    @CsvSource({"-Xrs, runs with -Xrs", "-XX:-UsePerfData, does not allow attaching"})
    void a_jvm_that_does_not_expect_the_signal_gets_none(String option, String reason) throws Exception {
        try (FakeJvm jvm = FakeJvm.start(List.of(option, "-XX:-UsePerfData", "-XX:+DisableAttachMechanism"))) {
            Run.status("--pid", jvm.pid()).assertSays(3, reason, "HOST:PORT");
        }
    }

    @Test
    void a_runtime_that_cannot_attach_asks_for_an_address() throws Exception {
        try (FakeJvm jvm = FakeJvm.start(List.of())) {
            Run.inOwnJvm(List.of("--limit-modules", "java.se"), "--pid", jvm.pid())
                    .assertSays(3, "this Java runtime cannot attach", "HOST:PORT");
        }
    }
}
