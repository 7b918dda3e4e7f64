package io.tollgate.kafka.status;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.rmi.server.RMIServerSocketFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import javax.management.MBeanServer;
import javax.management.MBeanServerFactory;
import javax.management.ObjectName;
import javax.management.remote.JMXConnectorServer;
import javax.management.remote.JMXConnectorServerFactory;
import javax.management.remote.JMXServiceURL;
import javax.management.remote.rmi.RMIConnectorServer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs the command against JMX servers in this JVM. */
class StatusCommandTest {
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

    private final List<JMXConnectorServer> servers = new ArrayList<>();

    @BeforeAll
    static void stayOnLoopback() {
        System.setProperty("java.rmi.server.hostname", LOOPBACK.getHostAddress());
    }

    @AfterEach
    void stopServers() throws IOException {
        for (JMXConnectorServer server : servers) {
            server.stop();
        }
    }

    /** @param beans by what their names add to that of the broker's bean */
    private String serve(Map<String, FakeBean> beans) throws Exception {
        MBeanServer registered = MBeanServerFactory.newMBeanServer();
        for (var bean : beans.entrySet()) {
            registered.registerMBean(bean.getValue(), new ObjectName(FakeBean.NAME + bean.getKey()));
        }
        RMIServerSocketFactory sockets = port -> new ServerSocket(port, 0, LOOPBACK);
        JMXConnectorServer server = JMXConnectorServerFactory.newJMXConnectorServer(
                new JMXServiceURL("service:jmx:rmi://127.0.0.1"),
                Map.of(RMIConnectorServer.RMI_SERVER_SOCKET_FACTORY_ATTRIBUTE, sockets),
                registered);
        server.start();
        servers.add(server);
        return server.getAddress().toString();
    }

    private String broker(String changes) throws Exception {
        return serve(Map.of("", bean(changes)));
    }

    private static FakeBean bean(String changes) {
        return new FakeBean(FakeBean.attributes(changes)::get);
    }

    private static FakeBean user(double tokens, long throttled) {
        return new FakeBean(Map.of("Tokens", tokens, "Throttled", throttled)::get);
    }

    @Test
    void each_broker_has_a_row_and_the_worst_sets_the_exit_status() throws Exception {
        String healthy = broker("");
        String near = broker("HeapLimitPercent=96 HeapTopClient=alice PartsOffNames=engine");
        try (Socket notListening = new Socket()) {
            notListening.bind(new InetSocketAddress(LOOPBACK, 0));
            String down = "127.0.0.1:" + notListening.getLocalPort();
            Run.status(healthy).assertSays(0, "ok 1.2.3 enforce 4 % none watches topic: orders next: Nothing to do.");
            Run.status(healthy + "," + near).assertSays(1, "4 %", "96 % engine", "client: alice next: Reuse");
            Run.status(down, near)
                    .assertSays(3, down + " unknown - - - - unreachable error: Connection refused", "96 %");
            Run.status(down, serve(Map.of())).assertSays(2, "unreachable", "critical - - - - no agent", "-javaagent");
        }
    }

    @Test
    void an_agent_with_hardly_any_attributes_is_called_older() throws Exception {
        Run.status(serve(Map.of("", new FakeBean(Map.of("Mode", "enforce")::get))))
                .assertSays(1, "warning - enforce - -", "older agent", "Upgrade");
    }

    @Test
    void brokers_in_one_jvm_have_their_own_rows_and_users() throws Exception {
        String address = serve(Map.of(
                "", bean(""),
                ",user=recovered", user(5, 3),
                ",user=unlimited", user(Double.NaN, 3),
                ",user=exact", user(0, 0),
                ",instance=2", bean(""),
                ",instance=2,user=\"CN=a,b\"", user(0.5, 3)));
        Run.status(address).assertSays(1, " ok ", "watches topic", "#2 warning", "throttles 1 user by quota");
    }

    @Test
    void a_server_that_hangs_in_the_handshake_or_in_a_read_times_out() throws Exception {
        CompletableFuture<Object> value = new CompletableFuture<>();
        try (ServerSocket silent = new ServerSocket(0, 1, LOOPBACK)) {
            String stuck = serve(Map.of("", new FakeBean(name -> value.join())));
            Run.inOwnJvm(List.of(), "--timeout", "2", "127.0.0.1:" + silent.getLocalPort(), stuck)
                    .assertSays(3, "no response within 2 s", "no response within 2 s");
        } finally {
            value.complete(null);
        }
    }

    @Test
    void a_slow_broker_does_not_hold_up_the_next() throws Exception {
        CompletableFuture<FakeBean> secondIsRead = new CompletableFuture<>();
        FakeBean first = new FakeBean(name -> secondIsRead.join().getAttribute(name));
        FakeBean second = new FakeBean(name -> {
            secondIsRead.complete(bean(""));
            return first.getAttribute(name);
        });
        Run.status(serve(Map.of("", first)), serve(Map.of("", second))).assertSays(0, "watches", "watches");
    }

    @Test
    void json_has_the_fields_of_the_manual() throws Exception {
        Run run = Run.status("--json", broker("PartsOffNames=engine,quotas"), serve(Map.of()));
        JsonNode json = new ObjectMapper().readTree(run.output());
        assertEquals("critical", json.get("health").textValue());
        assertEquals(4, json.at("/brokers/0/limit_percent").intValue());
        assertEquals("quotas", json.at("/brokers/0/parts_off/1").textValue());
        assertTrue(json.at("/brokers/0/next_step_seconds").isNull());
        assertTrue(json.at("/brokers/1/limit_percent").isNull());
        String manual = Files.readString(Path.of("../../docs/status.md"));
        json.at("/brokers/0")
                .fieldNames()
                .forEachRemaining(name -> assertTrue(manual.contains("`" + name + "`"), name));
    }

    @Test
    void any_client_id_stays_text() throws Exception {
        List<String> pieces = List.of("\033[2J", "\033]0;x\007", "\u009b", "\r\n", "\u202e", "\"", "\\", "%n", "\177");
        Map<String, Object> attributes = FakeBean.attributes("");
        String address = serve(Map.of("", new FakeBean(attributes::get)));
        for (int seed = 0; seed < 30; seed++) {
            Random random = new Random(seed);
            StringBuilder name = new StringBuilder();
            for (int i = seed == 0 ? 10_000 : 10; i > 0; i--) {
                name.append(pieces.get(random.nextInt(pieces.size()))).append((char) random.nextInt());
            }
            List.of("HeapTopClient", "HeapTopTopic", "Version").forEach(key -> attributes.put(key, name.toString()));
            String table = Run.status(address).output();
            assertTrue(table.matches("([ -~]{1,1200}\n){5}"), "seed " + seed);
            String json = Run.status("--json", address).output();
            assertTrue(json.matches("[ -~\n]+"), "seed " + seed);
            assertEquals(
                    name.toString(),
                    new ObjectMapper()
                            .readTree(json)
                            .at("/brokers/0/top_client")
                            .textValue());
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            --timeout                 | needs a value
            --timeout 0               | above 0
            --pid -1                  | above 0
            --password=secret         | unknown option --password
            me:secret@127.0.0.1:1     | --command-config
            127.0.0.1                 | neither HOST:PORT
            ,                         | neither HOST:PORT
            --command-config no/file  | cannot read no/file
            """)
    void wrong_usage_is_explained_without_the_password(String arguments, String message) throws Exception {
        Run run = Run.status(arguments.split(" "));
        run.assertSays(3, message, "--help");
        assertFalse(run.output().contains("secret"));
    }

    @Test
    void any_arguments_are_parsed_or_explained() {
        String[] pieces = "--pid --timeout --tls - : , 7 99999999999 [::1] h service:jmx: rmi:// / [ \0".split(" ");
        for (int seed = 0; seed < 5_000; seed++) {
            Random random = new Random(seed);
            StringBuilder line = new StringBuilder();
            for (int i = random.nextInt(6); i >= 0; i--) {
                line.append(pieces[random.nextInt(pieces.length)]).append(random.nextInt(3) == 0 ? " " : "");
            }
            try {
                assertTrue(Options.parse(List.of(line.toString().split(" "))).timeoutSeconds() > 0, "seed " + seed);
            } catch (RuntimeException e) {
                assertEquals(IllegalArgumentException.class, e.getClass(), "seed " + seed);
            }
        }
    }
}
