package io.tollgate.it.metrics;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tollgate.it.Ci;
import io.tollgate.it.NeedsTools;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Four brokers in a {@link Crowd} raise alerts about the heap, and pages. Then their
 * targets change. Each test checks the alerts and all tiles of the dashboard after one kind of
 * change.
 */
@NeedsTools
@Ci
class TargetChangesIT {
    /** The first minute in which the brokers no longer answer as before. */
    private static final int CHANGE = 21;
    /** The minute in which a new pod appears. */
    private static final int NEW_POD = 24;

    private static final int END = 60;
    private static final double NONE = Double.NaN;
    private static final String FIRING = "ALERTS{alertstate='firing'}";
    private static final List<String> RULES =
            List.of(Exporter.EXAMPLES.resolve("tollgate.rules.yml").toString());

    private static final String JVM = """
            up 1
            jvm_memory_max_bytes{area="heap"} 1000000000
            jvm_memory_used_bytes{area="heap"} 900000000
            """;
    private static final String FULL = JVM + """
            kafka_server_replicamanager_produceridcount 1000000
            tollgate_mode{mode="enforce"} 1
            tollgate_heap_limit_percent 100
            tollgate_heap_budget_bytes 250000000
            tollgate_heap_used_bytes 580000000
            tollgate_packed_entries 900000
            tollgate_packed_bytes 500000000
            tollgate_stored_entries 20000
            tollgate_store_blocked 1
            tollgate_heap_step 2
            tollgate_heap_next_step_seconds 0
            tollgate_heap_refused_requests_total 0 10
            tollgate_refused_for_heap_requests_total 0 10
            tollgate_throttled_requests_total 0 2
            tollgate_refused_for_quota_requests_total 0 2
            tollgate_admitted_producer_ids_total 0 100
            tollgate_user_throttled_requests_total{user="alice"} 0
            tollgate_user_admitted_producer_ids_total{user="alice"} 0 100
            tollgate_faults_total 7
            """;
    private static final String GROWS = JVM + """
            kafka_server_replicamanager_produceridcount 1000
            tollgate_mode{mode="enforce"} 1
            tollgate_heap_next_step_seconds 600
            tollgate_refused_quotas 3
            """;
    private static final String NO_BUDGET = JVM + """
            kafka_server_replicamanager_produceridcount 2000000 1
            tollgate_mode{mode="enforce"} 1
            tollgate_heap_budget_bytes 0
            tollgate_heap_used_bytes 0
            """;
    private static final String NO_AGENT = JVM + "kafka_server_replicamanager_produceridcount 1000";

    /** @param alerts their names, without "Tollgate" */
    private record Broker(String name, String page, List<String> alerts) {
        String on(String node) {
            return Crowd.labels(Crowd.JOB, "prod", name) + ", node=\"" + node + "\"";
        }
    }

    private static final List<Broker> BROKERS = List.of(
            new Broker("kafka-0", FULL, List.of("StoreBlocked")),
            new Broker("kafka-1", GROWS, List.of("ExpectsHarm", "QuotasIgnored")),
            new Broker("kafka-2", NO_BUDGET, List.of("HeapUnprotected", "ProducerIdsFillHeap")),
            new Broker("kafka-3", NO_AGENT, List.of("NotRunning")));

    private final Scrapes scrapes = new Scrapes(END);
    private final Story story = new Story(scrapes);

    @TempDir
    Path temp;

    @BeforeEach
    void addTheBrokers() {
        Crowd.addTo(scrapes, BROKERS.stream().map(Broker::name).toList());
        BROKERS.forEach(broker -> scrapes.add(broker.on("old"), broker.page(), 0, CHANGE - 1));
    }

    @Test
    void brokers_that_hang_keep_their_alerts() throws Exception {
        expectAlerts(CHANGE - 1, troubleOn("old"));
        expectTiles(CHANGE - 1, troubledTiles(CHANGE - 1));
        addToEach("old", "up 0", CHANGE);
        runWithSilentBrokers();
    }

    @Test
    void an_exporter_that_outlives_its_broker_ends_no_alert() throws Exception {
        addToEach("old", "up 1\njmx_scrape_error 1", CHANGE);
        runWithSilentBrokers();
    }

    @Test
    void a_new_pod_that_never_answers_ends_no_alert() throws Exception {
        addToEach("new", "up 0", NEW_POD);
        runWithSilentBrokers();
    }

    /** The exporter in a broker's JVM answers long before Kafka has registered its metrics. */
    @Test
    void a_new_pod_that_never_finishes_its_startup_ends_no_alert() throws Exception {
        addToEach("new", JVM.replace("900000000", "1000"), NEW_POD);
        runWithSilentBrokers();
    }

    /** With prometheus-pods.yml, the new pod has the labels of the old one. */
    @Test
    void a_new_pod_with_the_same_labels_and_trouble_interrupts_no_alert() throws Exception {
        BROKERS.forEach(broker -> scrapes.add(broker.on("old"), broker.page(), NEW_POD));
        expectUninterrupted(troubleOn("old"));
        expectAlerts(END, troubleOn("old"));
        run(troubledTiles(END - NEW_POD));
    }

    @Test
    void a_new_pod_on_another_node_takes_over_the_alerts() throws Exception {
        BROKERS.forEach(broker -> scrapes.add(broker.on("new"), broker.page(), NEW_POD));
        expectAlerts(END, troubleOn("new"));
        run(troubledTiles(END - NEW_POD));
    }

    @Test
    void a_healthy_new_pod_ends_all_alerts_although_the_old_target_lingers() throws Exception {
        BROKERS.forEach(broker -> scrapes.add(broker.on("old"), "up 0", CHANGE, NEW_POD + 2));
        addToEach("new", Crowd.HEALTHY_BROKER, NEW_POD);
        story.expectSeries(NEW_POD, "ALERTS{severity='critical'}", List.of());
        expectAlerts(END, List.of());
        Map<String, List<Double>> tiles = healthyTiles();
        tiles.put("Brokers with Tollgate", List.of(8.0));
        tiles.put("Producer IDs on the brokers", List.of(8_000.0));
        expectTiles(NEW_POD, tiles);
        run(tiles);
    }

    @Test
    void brokers_that_lose_the_agent_page_and_show_none_of_its_values() throws Exception {
        addToEach("old", NO_AGENT.replace("count 1000", "count 100000"), CHANGE);
        expectAlerts(END, onEach("NotRunning"));
        Map<String, List<Double>> tiles = healthyTiles();
        tiles.put("Heap for producer state", List.of(0.044));
        tiles.put("Producer IDs on the brokers", List.of(404_000.0));
        tiles.put("Fullest heap", List.of(0.9));
        expectTiles(CHANGE, tiles);
        run(tiles);
    }

    @Test
    void brokers_that_are_removed_leave_nothing_red() throws Exception {
        story.expectSeries(CHANGE + 11, "ALERTS{severity='critical'}", List.of());
        story.expectSeries(
                END, "last_over_time(ALERTS{alertname='TollgateNoMetrics', alertstate='firing'}[1h])", List.of());
        expectAlerts(END, List.of());
        expectTiles(CHANGE + 11, healthyTiles());
        run(healthyTiles());
    }

    @Test
    void without_the_rules_the_dashboard_says_so_and_shows_no_value() throws Exception {
        Map<String, List<Double>> tiles = healthyTiles();
        tiles.replaceAll((title, values) -> values.stream().map(value -> NONE).toList());
        tiles.put("Nodes without metrics", List.of(NONE, 1.0));
        expectTiles(END, tiles);
        story.run(temp, List.of());
    }

    private void addToEach(String node, String page, int from) {
        BROKERS.forEach(broker -> scrapes.add(broker.on(node), page, from));
    }

    private void runWithSilentBrokers() throws Exception {
        expectUninterrupted(troubleOn("old"));
        List<String> alerts = troubleOn("old");
        alerts.addAll(onEach("NoMetrics"));
        expectAlerts(END, alerts);

        // The graph has a gap, and only the brokers of the second cluster go on.
        String graph =
                Dashboard.queriesOf("Heap for producer state on each broker").get(0);
        story.expectValue(END, "count(" + graph + ")", 4);
        Map<String, List<Double>> tiles = troubledTiles(CHANGE - 1);
        tiles.put("Requests refused", List.of(0.0, 0.0, 4.0));
        tiles.put("New producer IDs per hour", List.of(60.0));
        tiles.put("Brokers with Tollgate", List.of(4.0));
        tiles.put("Nodes without metrics", List.of(4.0, NONE));
        expectTiles(CHANGE + 1, tiles);
        run(tiles);
    }

    private void run(Map<String, List<Double>> tilesAtTheEnd) throws Exception {
        expectTiles(END, tilesAtTheEnd);
        for (String query : Dashboard.queries()) {
            story.expectNoError(NEW_POD + 1, query.replace("[10s]", "[4m]"));
        }
        story.run(temp, RULES);
    }

    /** @return the labels of the alerts that the brokers' trouble raises */
    private static List<String> troubleOn(String node) {
        List<String> labels = new ArrayList<>();
        for (Broker broker : BROKERS) {
            broker.alerts().forEach(alert -> labels.add(labelsOf(alert, broker, node)));
        }
        return labels;
    }

    private static List<String> onEach(String alert) {
        return BROKERS.stream().map(broker -> labelsOf(alert, broker, "old")).toList();
    }

    private static String labelsOf(String alert, Broker broker, String node) {
        return "alertname=\"Tollgate" + alert + "\", " + broker.on(node);
    }

    private void expectAlerts(int minute, List<String> labels) {
        story.expectSeries(minute, "group without (alertstate, severity) (" + FIRING + ")", labels);
    }

    /** Expects that exactly these alerts fire in every minute from the change on. */
    private void expectUninterrupted(List<String> labels) {
        int minutes = END - CHANGE + 1;
        String always = "count_over_time(%s[%dm30s]) == %d".formatted(FIRING, minutes - 1, minutes);
        story.expectSeries(END, "group without (alertstate, severity) (" + always + ")", labels);
    }

    /** @param tiles for each tile, the value of each of its queries */
    private void expectTiles(int minute, Map<String, List<Double>> tiles) throws IOException {
        assertEquals(Set.copyOf(Dashboard.firstRow()), tiles.keySet());
        for (String title : Dashboard.firstRow()) {
            List<String> queries = Dashboard.queriesOf(title);
            for (int i = 0; i < queries.size(); i++) {
                story.expectValue(minute, queries.get(i), tiles.get(title).get(i));
            }
        }
    }

    /** @return what the tiles show of the second cluster alone */
    private static Map<String, List<Double>> healthyTiles() {
        Map<String, List<Double>> tiles = new HashMap<>();
        tiles.put("Limit used", List.of(5.0));
        tiles.put("Store", List.of(0.0, 0.0));
        tiles.put("Requests refused", List.of(0.0, 0.0, NONE));
        tiles.put("Time left", List.of(-1.0));
        tiles.put("Heap for producer state", List.of(0.01));
        tiles.put("New producer IDs per hour", List.of(60.0));
        tiles.put("Brokers with Tollgate", List.of(4.0));
        tiles.put("Nodes without metrics", List.of(0.0, NONE));
        tiles.put("Producer IDs on the brokers", List.of(4_000.0));
        tiles.put("Fullest heap", List.of(0.4));
        tiles.put("Internal errors", List.of(0.0));
        tiles.put("Ignored quotas", List.of(0.0));
        return tiles;
    }

    /** @return what the tiles show of both clusters, when the trouble has lasted so many minutes */
    private static Map<String, List<Double>> troubledTiles(int minutes) {
        Map<String, List<Double>> tiles = healthyTiles();
        tiles.put("Limit used", List.of(100.0));
        tiles.put("Store", List.of(20_000.0, 1.0));
        tiles.put("Requests refused", List.of(50.0, 10.0, NONE));
        tiles.put("Time left", List.of(0.0));
        tiles.put("Heap for producer state", List.of(0.88));
        tiles.put("New producer IDs per hour", List.of(6_000.0));
        tiles.put("Brokers with Tollgate", List.of(7.0));
        tiles.put("Producer IDs on the brokers", List.of(3_006_000.0 + minutes));
        tiles.put("Fullest heap", List.of(0.9));
        tiles.put("Internal errors", List.of(7.0));
        tiles.put("Ignored quotas", List.of(3.0));
        return tiles;
    }
}
