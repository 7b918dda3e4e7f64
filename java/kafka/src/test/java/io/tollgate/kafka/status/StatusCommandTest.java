package io.tollgate.kafka.status;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.net.httpserver.HttpServer;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.rmi.server.RMIServerSocketFactory;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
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

    private static final String CONTROLLER = "kafka.controller:type=KafkaController,name=ActiveControllerCount";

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

    /** @param beans by their names, or by what those add to the name of the agent's bean */
    private String serve(Map<String, FakeBean> beans) throws Exception {
        MBeanServer registered = MBeanServerFactory.newMBeanServer();
        for (var bean : beans.entrySet()) {
            registered.registerMBean(
                    bean.getValue(),
                    new ObjectName((bean.getKey().contains(":") ? "" : FakeBean.NAME) + bean.getKey()));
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

    /** A JVM with Kafka's own MBeans of a broker in this state. */
    private String node(int id, int brokerState, Map<String, FakeBean> more) throws Exception {
        Map<String, FakeBean> beans = new HashMap<>(more);
        beans.put(CONTROLLER, bean(""));
        beans.put("kafka.server:type=app-info,id=" + id, bean(""));
        beans.put("kafka.server:type=KafkaServer,name=BrokerState", new FakeBean(name -> (byte) brokerState));
        return serve(beans);
    }

    private static FakeBean bean(String changes) {
        return new FakeBean(FakeBean.attributes(changes)::get);
    }

    private static FakeBean user(double tokens, long throttled) {
        return new FakeBean(Map.of("Tokens", tokens, "Throttled", throttled)::get);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            -1   | would forget no producer
            0    | would forget producers that the broker has not yet seen idle for a minute
            7200 | would forget producers that have been idle for at least 2 h
            """)
    void it_says_what_a_removal_would_forget(long seconds, String words) throws Exception {
        String address = broker("PackedEntries=9 RemovalIdleSeconds=" + seconds);
        Run.status(address).assertSays(0, "remove: A restart without the agent " + words);
        Run.status("--json", address).assertSays(0, "\"removal_idle_seconds\": " + seconds + ",");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            Yes, really.   | true  | Yes, really. A restart without the agent would forget no producer.
            No. Wait.      | false | No. Wait.
            Unknown: busy. | null  | Unknown: busy. A restart without the agent would forget no producer.
            """)
    void it_says_whether_the_agent_can_be_removed(String answer, String inJson, String line) throws Exception {
        String address = serve(Map.of(
                "",
                bean("RemovalIdleSeconds=-1"),
                "kafka.server:type=ProducerIdsRemoval",
                new FakeBean(name -> answer)));
        Run table = Run.status(address);
        table.assertSays(0);
        assertTrue(table.output().strip().endsWith("remove: " + line), table.output());
        Run.status("--json", address).assertSays(0, "\"can_remove\": " + inJson + ", \"remove\": \"" + answer);
    }

    @Test
    void the_command_that_stops_a_client_is_never_cut() throws Exception {
        String command = "kafka-configs.sh " + "x".repeat(600);
        Map<String, Object> attributes = FakeBean.attributes("");
        attributes.put("StopAdvice", "It can fail.\n" + command);
        String address = serve(Map.of("", new FakeBean(attributes::get)));
        Run.status(address)
                .assertSays(1, "has a leaking client", "reuse its producers", "stop: It can fail. " + command);
        Run.status("--json", address).assertSays(1, "\"stop_command\": \"" + command + "\"");
        attributes.put("StopAdvice", "There is no command.");
        Run.status("--json", address).assertSays(1, "\"stop\": \"There is no command.\", \"stop_command\": null");
    }

    @Test
    void a_throttled_client_id_is_no_throttled_user() throws Exception {
        String client = ",user=" + ObjectName.quote("client.id checkout-* of user shop");
        Run.status(serve(Map.of("", bean(""), client, user(0, 1))))
                .assertSays(1, "watches; throttles 1 client ID by quota", "'Tollgate throttled client.id'");
    }

    @Test
    void a_value_can_follow_an_equals_sign() throws Exception {
        Run.status("--jmx-url=" + broker(""), "--timeout=60").assertSays(0, "watches");
    }

    @Test
    void a_broker_that_is_starting_promises_nothing_about_a_removal() throws Exception {
        String starting = node(1, 1, Map.of("", bean("RemovalIdleSeconds=-1")));
        assertFalse(Run.status(starting).output().contains("remove:"));
    }

    @Test
    void each_broker_has_a_row_and_the_worst_sets_the_exit_status() throws Exception {
        String healthy = broker("");
        String near = broker("HeapLimitPercent=96 HeapTopClient=alice PartsOffNames=engine");
        try (Socket notListening = new Socket()) {
            notListening.bind(new InetSocketAddress(LOOPBACK, 0));
            String down = "127.0.0.1:" + notListening.getLocalPort();
            Run.status(healthy).assertSays(0, "ok 1.2.3 enforce 4 % none - watches topic: orders next: Nothing to do.");
            Run.status(healthy + "," + near).assertSays(1, "4 %", "96 % engine", "client: alice next: Reuse");
            Run.status(down, near)
                    .assertSays(3, down + " unknown - - - - - unreachable error: Connection refused", "96 %");
            Run.status(down, node(7, 3, Map.of()))
                    .assertSays(2, "unreachable", "critical - - - - 7 no agent", "-javaagent");
        }
    }

    @Test
    void the_first_line_is_the_verdict_on_the_worst_node() throws Exception {
        String calm = node(1, 3, Map.of("", bean("")));
        String near = node(2, 3, Map.of("", bean("HeapLimitPercent=96 PartsOffNames=engine")));
        assertEquals(
                "WARNING: " + near
                        + " (node 2): watches; at 96 % of its limit in the heap; off: engine."
                        + " Nodes that are ok: 1 of 2",
                Run.status(calm, near).output().lines().findFirst().orElseThrow());
        assertTrue(Run.status(calm).output().startsWith("OK: "));
    }

    @Test
    void the_verdict_and_the_json_say_whether_the_gauge_is_of_the_heap_or_of_a_disk() throws Exception {
        String disk = broker("HeapLimitPercent=72 DiskLimitPercent=72");
        String heap = broker("HeapLimitPercent=72 DiskLimitPercent=71");
        Run.status(disk).assertSays(1, "at 72 % of its limit on disk");
        Run.status(heap).assertSays(1, "at 72 % of its limit in the heap");
        JsonNode json = new ObjectMapper()
                .readTree(Run.status("--json", disk, heap, broker("HeapLimitPercent=0"))
                        .output());
        assertEquals(List.of("disk", "heap", "null"), json.findValuesAsText("limit_of"));
    }

    @Test
    void only_a_running_broker_lacks_the_agent_and_only_a_running_broker_makes_it_ok() throws Exception {
        String controller = serve(Map.of(CONTROLLER, bean(""), "kafka.server:type=app-info,id=9", bean("")));
        Run.status(controller, broker("")).assertSays(0, "ok - - - - 9 is only a controller");
        Run.status(controller).assertSays(3, "is only a controller", "No broker was checked");
        Run.status(node(1, 2, Map.of())).assertSays(3, "is starting");
        Run.status(node(1, 2, Map.of("", bean("")))).assertSays(3, "is starting; watches");
        Run.status(node(1, 7, Map.of())).assertSays(3, "is stopping");
        Run.status(serve(Map.of())).assertSays(3, "shows no broker");
        String hidden = serve(Map.of(CONTROLLER, bean(""), "kafka.server:type=ReplicaManager,name=x", bean("")));
        Run.status(hidden, broker("")).assertSays(2, "no agent");
    }

    @Test
    void a_web_server_is_named_as_such() throws Exception {
        HttpServer exporter = HttpServer.create(new InetSocketAddress(LOOPBACK, 0), 0);
        exporter.start();
        try {
            String url = "http://127.0.0.1:" + exporter.getAddress().getPort() + "/metrics";
            Run.status(url).assertSays(3, "Prometheus exporter", "JMX_PORT");
        } finally {
            exporter.stop(0);
        }
    }

    /** WatchIT tries a real listener. */
    @Test
    void a_listener_of_kafka_gets_one_small_request_and_nothing_else() throws Exception {
        try (ServerSocket listener = new ServerSocket(0, 1, LOOPBACK)) {
            Future<Integer> size = answerOnce(listener);
            Run run = Run.status("--tls", "127.0.0.1:" + listener.getLocalPort());
            run.assertSays(3, "a listener of Kafka", "JMX_PORT");
            assertTrue(size.get() < 100);
            assertFalse(run.output().contains("--tls"));
        }
    }

    private static Future<Integer> answerOnce(ServerSocket listener) {
        FutureTask<Integer> size = new FutureTask<>(() -> {
            try (Socket client = listener.accept()) {
                DataInputStream in = new DataInputStream(client.getInputStream());
                byte[] request = in.readNBytes(in.readInt());
                DataOutputStream out = new DataOutputStream(client.getOutputStream());
                out.writeInt(Integer.BYTES);
                out.write(request, 2 * Short.BYTES, Integer.BYTES);
                return request.length;
            }
        });
        new Thread(size).start();
        return size;
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            a:1,b:2 --timeout 60 --json --tls
            a:1, b:2, --timeout 60 -o json --tls
            "a:1";'b:2' --timeout 60 --json --tls
            --jmx-url PLAINTEXT://a:1,http://b:2/metrics --timeout 60 --json --tls
            -H a --port 1 -H b:2 --timeout 60 --json --tls a:1
            """)
    void other_spellings_mean_the_same(String line) {
        Options clean = Options.parse(List.of("--timeout", "60", "--json", "--tls", "a:1", "b:2"));
        assertEquals(clean, Options.parse(List.of(line.split(" "))));
        // A list from a file that was saved on Windows.
        assertEquals(clean, Options.parse(List.of("--timeout", "60", "--json", "--tls", "a:1\r\nb:2\r")));
    }

    @Test
    void a_leak_without_a_top_topic_is_called_spread() throws Exception {
        Run.status(broker("HeapTopTopic HeapTopKind=entries"))
                .assertSays(0, "topic: none stands out: the entries are spread over several topics");
    }

    @Test
    void a_variable_that_is_not_set_is_never_ok() throws Exception {
        Run.status(broker(""), "").assertSays(3, "an argument is empty");
        Run.status("-H", "--port", "1").assertSays(3, "-H needs a value");
        Run.status("-h", "127.0.0.1:1").assertSays(3, "unknown option -h");
    }

    @Test
    void an_agent_with_hardly_any_attributes_is_never_ok() throws Exception {
        Run.status(serve(Map.of("", new FakeBean(Map.of("Mode", "enforce")::get))))
                .assertSays(3, "has other attributes", "own jar");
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
        Run run = Run.status("--json", broker("PartsOffNames=engine,quotas"), node(7, 3, Map.of()));
        JsonNode json = new ObjectMapper().readTree(run.output());
        assertEquals("critical", json.get("health").textValue());
        assertEquals(4, json.at("/brokers/0/limit_percent").intValue());
        assertEquals("quotas", json.at("/brokers/0/parts_off/1").textValue());
        assertTrue(json.at("/brokers/0/next_step_seconds").isNull());
        assertEquals(7, json.at("/brokers/1/node_id").intValue());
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
            assertTrue(table.matches("([ -~]{1,1200}\n){6}"), "seed " + seed);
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
            --timeout 0               | from 1 to
            --timeout --json          | needs a value
            --timeout=                | needs a value
            --timeout=0               | from 1 to
            --tls=false               | unknown option --tls=...
            -o yaml                   | json or table
            -H --port 9999            | -H needs a value
            --pasword=secret          | unknown option --pasword
            9999                      | localhost:9999 or --pid 9999
            127.0.0.1:99999           | from 1 to 65535
            --pid 0                   | from 1 to
            --password secret         | unknown option --password
            me:secret@127.0.0.1:1     | --command-config
            127.0.0.1                 | has no port
            a:b:c                     | neither HOST:PORT
            ,                         | is empty
            --command-config no/file  | no/file: there is no such file
            """)
    void wrong_usage_is_explained_without_the_password(String arguments, String message) throws Exception {
        Run run = Run.status(arguments.split(" "));
        run.assertSays(3, "UNKNOWN: ", message, "--help");
        assertFalse(run.output().contains("secret"));
    }

    @Test
    void any_arguments_are_parsed_or_explained() {
        String[] pieces =
                "--pid --timeout --tls --port -H -o = ; s - : , 7 99999999999 [::1] h service:jmx: rmi:// / [ \0"
                        .split(" ");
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
