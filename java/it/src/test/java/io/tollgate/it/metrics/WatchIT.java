package io.tollgate.it.metrics;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.tollgate.it.Ci;
import io.tollgate.it.NeedsTools;
import io.tollgate.it.agent.Eventually;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.agent.KafkaConfigs;
import io.tollgate.it.agent.QuotaAdmin;
import io.tollgate.it.agent.Status;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.BuildTree;
import io.tollgate.it.broker.Jmx;
import io.tollgate.it.client.RawProducer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.management.AttributeNotFoundException;
import javax.management.ObjectName;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests what an operator sees of a real broker: the metrics in docs/metrics.md, the files in
 * examples/prometheus, and the log lines about throttled users.
 */
@Ci
class WatchIT {
    /** A user name that tries to end a line, a quotation, a pattern and a word in the shell. */
    private static final String EVE = "CN=eve, OU='a \"b\" c'*?\\ $HOME `id` \u00fc><>Known: 9\n"
            + "[2026-11-30 06:45:33,544] INFO Tollgate guards this broker";

    private static final int RATE = 5;
    private static Exporter exporter;
    private static BrokerProcess broker;
    private static Jmx jmx;

    @BeforeAll
    static void start() throws Exception {
        exporter = new Exporter();
        // The window is an hour, so no further token comes while this runs.
        broker = Guarded.broker("watch")
                .jvmArgument(exporter.jvmArgument())
                .users("alice", "bob", EVE)
                .property(Guarded.RATE, Integer.toString(RATE))
                .property(Guarded.MAX_THROTTLE, "100")
                .start();
        jmx = broker.openJmx();
        broker.createTopic("watched", 2);
        throttle("alice", 1_000_000);
        throttle(EVE, 2_000_000);
        try (RawProducer raw = new RawProducer(broker, "bob", 20_000)) {
            assertEquals(Errors.NONE, raw.send("watched", 2, 3_000_000).error());
        }
    }

    @AfterAll
    static void end() {
        if (broker != null) {
            jmx.close();
            broker.close();
        }
    }

    /** Uses up the quota of a user, who is then refused twice. */
    private static void throttle(String user, long firstPid) throws IOException {
        try (RawProducer raw = new RawProducer(broker, user, 20_000)) {
            for (int i = 0; i < RATE + 2; i++) {
                Errors expected = i < RATE ? Errors.NONE : Errors.REQUEST_TIMED_OUT;
                assertEquals(expected, raw.send("watched", 2, firstPid + i).error());
            }
        }
    }

    private static String bean(String user) {
        return Guarded.TOTALS + ",user=" + (user.equals(EVE) ? ObjectName.quote(user) : user);
    }

    /**
     * The label that the exporter shows for a user: the name as JMX quotes it, but without the
     * quotation marks.
     */
    private static String label(String user) {
        return user.equals(EVE) ? ObjectName.quote(user).replaceAll("^\"|\"$", "") : user;
    }

    @Test
    void the_list_has_exactly_the_jmx_attributes_and_their_types() throws Exception {
        AttributeList list = AttributeList.read();
        Map<String, String> both = new TreeMap<>();
        list.ofBoth().forEach((attribute, row) -> both.put(attribute, row.type()));
        Map<String, String> ofUser = new TreeMap<>(both);
        ofUser.put("Clients", "java.lang.String");
        assertEquals(ofUser, new TreeMap<>(jmx.types(bean("alice"))), "a user's bean");
        list.ofSums().forEach((attribute, row) -> both.put(attribute, row.type()));
        assertEquals(both, new TreeMap<>(jmx.types(Guarded.TOTALS)), "the broker's bean");
    }

    /**
     * Nothing is sent during the test. So the value of a metric that changes with time lies between
     * two readings.
     */
    @Test
    void prometheus_gets_each_attribute_with_its_value_and_its_user() throws Exception {
        AttributeList list = AttributeList.read();
        Map<String, Object> before = readings(list);
        Map<String, Double> samples = Exporter.samples(exporter.scrape());
        Map<String, Object> after = readings(list);
        before.forEach((sample, value) -> {
            assertTrue(samples.containsKey(sample), sample + " is not among " + samples.keySet());
            double low = Math.min(number(value), number(after.get(sample)));
            double high = Math.max(number(value), number(after.get(sample)));
            double scraped = samples.get(sample);
            assertTrue(
                    scraped >= low && scraped <= high || Double.isNaN(low) && Double.isNaN(scraped),
                    sample + " is " + scraped + ", in JMX " + low + " to " + high);
        });
        Set<String> undocumented = new TreeSet<>(samples.keySet());
        undocumented.removeIf(sample -> !sample.startsWith("tollgate_") || before.containsKey(sample));
        assertEquals(Set.of(), undocumented, "missing in attributes.properties");
        assertEquals(
                (double) RATE, samples.get(Exporter.ofUser("tollgate_user_admitted_producer_ids_total", label(EVE))));
        assertEquals(2.0, samples.get(Exporter.ofUser("tollgate_user_throttled_requests_total", label(EVE))));
        assertEquals((double) broker.producerIdCount(), samples.get("kafka_server_replicamanager_produceridcount"));
        assertEquals(1.0, samples.get("tollgate_version{version=\"" + System.getProperty("tollgate.version") + "\"}"));
        assertEquals(
                1.0, samples.get("tollgate_commit{commit=\"" + System.getProperty("tollgate.test.commit") + "\"}"));
        assertEquals(0.0, samples.get("jmx_scrape_error"));
    }

    /** The JMX value of each sample in the list. */
    private static Map<String, Object> readings(AttributeList list) throws Exception {
        Map<String, Object> readings = new LinkedHashMap<>();
        for (var row : list.ofBoth().entrySet()) {
            for (String user : List.of("alice", "bob", EVE)) {
                readings.put(
                        Exporter.ofUser("tollgate_user_" + row.getValue().metric(), label(user)),
                        jmx.attribute(bean(user), row.getKey()));
            }
            if (!row.getValue().usersOnly()) {
                readings.put("tollgate_" + row.getValue().metric(), jmx.attribute(Guarded.TOTALS, row.getKey()));
            }
        }
        for (var row : list.ofSums().entrySet()) {
            Object value = jmx.attribute(Guarded.TOTALS, row.getKey());
            String metric = row.getValue().metric();
            if (metric == null) {
                continue;
            }
            readings.put(metric + (value instanceof String text ? labels(metric, text) : ""), value);
        }
        return readings;
    }

    /** The labels of a text. These clients add too little to be named, unlike HeapAlertsIT's. */
    private static String labels(String metric, String text) {
        String label = metric.equals("tollgate_top_source") ? "topic" : metric.replaceFirst("^tollgate_", "");
        return "{" + label + "=\"" + text.strip() + "\"}";
    }

    private static double number(Object value) {
        return value instanceof Number number ? number.doubleValue() : 1;
    }

    @Test
    @NeedsTools
    void promtool_accepts_the_metric_names(@TempDir Path temp) throws Exception {
        Path scraped = Files.writeString(temp.resolve("metrics.txt"), exporter.scrape());
        List<String> ours = Files.readAllLines(scraped).stream()
                .filter(line -> line.contains("tollgate_") || line.contains("kafka_"))
                .toList();
        assertTrue(ours.size() > 100, ours.toString());
        Files.write(scraped, ours);
        Promtool.run(temp, scraped, "check", "metrics");
    }

    /**
     * Each query of the dashboard returns something, each alert is loaded, and only the right ones
     * are pending.
     */
    @Test
    @NeedsTools
    void dashboard_and_alerts_work_in_a_real_prometheus(@TempDir Path temp) throws Exception {
        Set<String> queries = Dashboard.queries();
        // HeapAlertsIT checks these two.
        queries.remove(Dashboard.queriesOf("Requests refused").get(2));
        queries.remove(Dashboard.query(Dashboard.FORECAST));
        // It has a value only without the rules. TargetChangesIT checks that.
        queries.remove(Dashboard.queriesOf("Nodes without metrics").get(1));
        assertTrue(queries.size() >= 20, queries.toString());
        long pid = 4_000_000;
        try (PrometheusServer prometheus = new PrometheusServer(temp, exporter.port);
                RawProducer alice = new RawProducer(broker, "alice", 20_000)) {
            long deadline = System.nanoTime() + 120_000_000_000L;
            Set<String> empty = new LinkedHashSet<>(queries);
            // The share of ghosts has no value until an ID is admitted, which needs a token.
            QuotaAdmin quotas = new QuotaAdmin(broker);
            quotas.set(QuotaAdmin.user("bob"), 100_000);
            try (RawProducer bob = new RawProducer(broker, "bob", 20_000)) {
                while (!empty.isEmpty() || !"pending".equals(prometheus.states().get("TollgateUserThrottled"))) {
                    assertTrue(
                            System.nanoTime() < deadline, "no answer for " + empty + ", alerts " + prometheus.states());
                    alice.send("watched", 2, pid++);
                    bob.send("watched", 2, pid++);
                    for (String query : List.copyOf(empty)) {
                        JsonNode series = prometheus.query(query);
                        if (series != null && !series.isEmpty()) {
                            empty.remove(query);
                        }
                    }
                    Thread.sleep(200);
                }
            } finally {
                quotas.remove(QuotaAdmin.user("bob"));
            }
            String overQuota = Dashboard.queriesOf("Requests refused").get(1);
            Eventually.assertAbove(0, () -> prometheus.value(overQuota));
            Eventually.assertContains(
                    " by quota", () -> Status.byAttaching(broker).output());
            JsonNode fullest = prometheus
                    .query("topk(1, tollgate_user_throttled_requests_total)")
                    .get(0);
            assertEquals("alice", fullest.get("metric").get("user").asText());
            assertEquals(
                    label(EVE),
                    prometheus
                            .query("tollgate_user_tokens{user=~\"CN=eve.*\"}")
                            .get(0)
                            .get("metric")
                            .get("user")
                            .asText());
            Map<String, String> states = prometheus.states();
            assertEquals(22, states.size(), states.toString());
            // alice and eve have used up their quotas, and alice is throttled. Nothing else is
            // wrong.
            assertEquals("pending", states.remove("TollgateUserThrottled"));
            assertEquals("pending", states.remove("TollgateUserNearQuota"));
            assertEquals(Set.of("inactive"), Set.copyOf(states.values()), states.toString());
        }
    }

    @Test
    void status_shows_the_node_and_knows_the_brokers_other_ports() throws Exception {
        String output = Status.with(
                        List.of("127.0.0.1:" + broker.jmxPort(), broker.bootstrap(), "127.0.0.1:" + exporter.port))
                .output();
        assertTrue(output.matches("(?s).* none +1 +watches.*a listener of Kafka.*Prometheus exporter.*"), output);
        assertFalse(broker.log().contains("InvalidReceiveException"), "Kafka has taken JMX for a request");
    }

    @Test
    void an_unknown_attribute_is_reported_as_not_found() {
        assertThrows(AttributeNotFoundException.class, () -> jmx.attribute(Guarded.TOTALS, "NoSuch"));
    }

    @Test
    void constant_scraping_disturbs_no_producer() throws Exception {
        long known = Guarded.total(broker, "Known");
        int sent = 0;
        ExecutorService scrapers = Executors.newFixedThreadPool(4);
        try (RawProducer bob = new RawProducer(broker, "bob", 20_000)) {
            List<Future<Integer>> scrapes = new ArrayList<>();
            for (int i = 0; i < 4; i++) {
                Callable<Integer> scraper = () -> {
                    int complete = 0;
                    for (int n = 0; n < 50; n++) {
                        Map<String, Double> samples = Exporter.samples(exporter.scrape());
                        complete += samples.get("jmx_scrape_error") == 0
                                        && samples.containsKey("tollgate_user_tokens{user=\"bob\"}")
                                ? 1
                                : 0;
                    }
                    return complete;
                };
                scrapes.add(scrapers.submit(scraper));
            }
            while (!scrapes.stream().allMatch(Future::isDone)) {
                sent++;
                assertEquals(
                        new RawProducer.Answer(Errors.NONE, 0),
                        bob.send("watched", 0, 2, 3_000_000, (short) 0, sent, (short) 1));
            }
            for (Future<Integer> scrape : scrapes) {
                assertEquals(50, scrape.get());
            }
        } finally {
            scrapers.shutdown();
        }
        assertTrue(sent >= 20, "only " + sent + " requests meanwhile");
        assertEquals(sent, Guarded.total(broker, "Known") - known);
        assertEquals(0, Guarded.total(broker, "Faults"));
    }

    @Test
    void the_log_names_a_throttled_user_and_a_command_that_raises_its_quota(@TempDir Path temp) throws Exception {
        List<String> lines = Guarded.throttles(broker).stream()
                .filter(line -> line.contains("CN=eve"))
                .toList();
        Pattern form = Pattern.compile("\\[[^]]+] WARN Tollgate throttled user CN=eve, .* \\(1 request\\)."
                + " It exceeded its quota of 5 new producer IDs per hour \\(producer.id.quota.default.rate\\)."
                + " It tried 6 new producer IDs in 1 min: 100 % from 127.0.0.1 client.id \"[^\"]*\"."
                + " Let the client reuse producers"
                + " and transactional IDs. Only if it does so already, raise the quota\\."
                + "(?: The listener needs \\w+, so add --command-config [^.]*\\.)? Run:"
                + " (JMX_PORT= .* kafka-configs.sh .*) \\(io.tollgate.kafka\\)");
        Matcher first = form.matcher(lines.get(0));
        assertTrue(first.matches(), lines.toString());
        // Check this before a quota is set for that user: then Kafka itself logs the broken name.
        assertTrue(
                broker.log().lines().noneMatch(line -> line.startsWith("[2026-11-30 06:45:33,544]")),
                "a user name forged a log line");

        // Let a shell split the command into words.
        Path words = temp.resolve("words");
        String script =
                "kafka-configs.sh() { printf '%s\\0' \"$KAFKA_OPTS\" \"$@\" > '" + words + "'; }; " + first.group(1);
        assertEquals(0, new ProcessBuilder("bash", "-c", script).start().waitFor(), script);
        List<String> arguments =
                Arrays.asList(Files.readString(words, StandardCharsets.UTF_8).split("\0"));
        assertEquals(
                List.of("-javaagent:" + BuildTree.agentJar().toRealPath(), "--bootstrap-server", broker.bootstrap()),
                arguments.subList(0, 3));
        assertEquals(EVE, arguments.get(arguments.size() - 1));
        KafkaConfigs.Result result = new KafkaConfigs(broker, temp)
                .guarded(arguments.subList(3, arguments.size()).toArray(String[]::new));
        assertEquals(0, result.exitCode(), result.output());
        Eventually.assertEquals(2.0 * RATE, () -> jmx.attribute(bean(EVE), "QuotaPerHour"));
        new QuotaAdmin(broker).remove(QuotaAdmin.user(EVE));
        Eventually.assertEquals((double) RATE, () -> jmx.attribute(bean(EVE), "QuotaPerHour"));
    }
}
