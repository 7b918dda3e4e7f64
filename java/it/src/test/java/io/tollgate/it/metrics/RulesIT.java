package io.tollgate.it.metrics;

import static org.junit.jupiter.api.Assertions.assertFalse;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.tollgate.it.Ci;
import io.tollgate.it.NeedsTools;
import io.tollgate.it.Release;
import io.tollgate.it.agent.Eventually;
import io.tollgate.it.broker.Ports;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs the rule tests of tests/prometheus, and checks the scrape configs of examples/prometheus. It
 * needs no broker.
 */
@NeedsTools
@Ci
class RulesIT {
    private static final Path TESTS = Exporter.EXAMPLES.resolve("../../tests/prometheus");
    private static final String RULE_FILE = "../../examples/prometheus/tollgate.rules.yml";
    private static final String INPUT = "    input_series:\n";
    private static final Pattern INSTANCE = Pattern.compile("series: .*instance=\"([^\"]+)\"");
    private static final ObjectMapper JSON = new ObjectMapper();

    @TempDir
    Path temp;

    /**
     * Debian builds Prometheus without Kubernetes's discovery, so it cannot check
     * prometheus-pods.yml.
     */
    @Test
    void promtool_accepts_the_scrape_config() throws Exception {
        Promtool.run(temp, null, "check", "config", example("prometheus.yml"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"tollgate.rules.targets.test.yml", "tollgate.rules.days.test.yml"})
    void the_rule_tests_pass(String file) throws Exception {
        Promtool.run(temp, null, "test", "rules", TESTS + "/" + file);
    }

    @Test
    void the_main_rule_tests_pass_in_a_crowd() throws Exception {
        runInCrowd("tollgate.rules.test.yml", 180);
    }

    @Test
    void the_rule_tests_of_targets_pass_with_a_sites_label() throws Exception {
        String tests = Files.readString(TESTS.resolve("tollgate.rules.targets.test.yml"))
                .replace(RULE_FILE, rulesWithLabel().toString());
        Promtool.run(
                temp,
                null,
                "test",
                "rules",
                Files.writeString(temp.resolve("test.yml"), tests).toString());
    }

    @Test
    @Release
    void the_main_rule_tests_pass_alone() throws Exception {
        Promtool.run(temp, null, "test", "rules", TESTS + "/tollgate.rules.test.yml");
    }

    @Test
    @Release
    void the_rule_tests_that_last_for_days_pass_in_a_crowd() throws Exception {
        runInCrowd("tollgate.rules.days.test.yml", 880);
    }

    /**
     * Adds the crowd to each test of the file, renames the job kafka, and puts a site's label on
     * the rules. The expectations stay.
     */
    private void runInCrowd(String file, int lastScrape) throws Exception {
        String[] parts = Files.readString(TESTS.resolve(file))
                .replace(RULE_FILE, rulesWithLabel().toString())
                .replaceAll("(job=\"|job: )kafka", "$1" + Crowd.JOB)
                .split(INPUT);
        StringBuilder crowded = new StringBuilder(parts[0]);
        for (String story : List.of(parts).subList(1, parts.length)) {
            Set<String> instances =
                    INSTANCE.matcher(story).results().map(it -> it.group(1)).collect(Collectors.toSet());
            assertFalse(instances.isEmpty(), story);
            Scrapes scrapes = new Scrapes(lastScrape);
            Crowd.addTo(scrapes, instances);
            crowded.append(INPUT);
            for (Map<String, String> series : scrapes.inputSeries()) {
                crowded.append("      - " + JSON.writeValueAsString(series) + "\n");
            }
            crowded.append(story);
        }
        Path test = Files.writeString(temp.resolve(file), crowded);
        Promtool.run(temp, null, "test", "rules", test.toString());
    }

    /**
     * Writes the rules with a label on each recorded series, as a label on their group would put
     * it. An empty value takes the label off the alerts again, because the tests name all their
     * labels.
     */
    private Path rulesWithLabel() throws Exception {
        String rules = Files.readString(Exporter.EXAMPLES.resolve("tollgate.rules.yml"))
                .replace("labels: { severity", "labels: { team: '', severity")
                .replaceAll("(?m)^( *)- record: .*\n", "$0$1  labels: { team: streaming }\n");
        return Files.writeString(temp.resolve("labelled.rules.yml"), rules);
    }

    /** Static targets stand in for Kubernetes, with the labels that its discovery gives them. */
    @Test
    void a_pod_is_known_by_its_namespace_and_name() throws Exception {
        List<Map<String, Object>> pods = List.of(
                pod("prod", "kafka", 9404),
                pod("staging", "kafka", 9404),
                pod("other-port", "kafka", 9092),
                pod("other-container", "connect", 9404));
        String config = Files.readString(Exporter.EXAMPLES.resolve("prometheus-pods.yml"))
                .replaceFirst(
                        "(?s)kubernetes_sd_configs:.*?(?=\n    relabel_configs)",
                        "static_configs: " + JSON.writeValueAsString(pods));
        Set<Map<String, String>> expected = Set.of(
                Map.of("job", "kafka", "namespace", "prod", "pod", "kafka-0", "instance", "prod/kafka-0"),
                Map.of("job", "kafka", "namespace", "staging", "pod", "kafka-0", "instance", "staging/kafka-0"));
        try (PrometheusServer prometheus = new PrometheusServer(temp, config)) {
            Eventually.assertEquals(expected, prometheus::targetLabels);
        }
    }

    private static Map<String, Object> pod(String namespace, String container, int port) throws Exception {
        Map<String, String> labels = Map.ofEntries(
                Map.entry("__meta_kubernetes_namespace", namespace),
                Map.entry("__meta_kubernetes_pod_name", "kafka-0"),
                Map.entry("__meta_kubernetes_pod_node_name", "node-1"),
                Map.entry("__meta_kubernetes_pod_container_name", container),
                Map.entry("__meta_kubernetes_pod_container_port_number", Integer.toString(port)));
        return Map.of("targets", List.of("127.0.0.1:" + Ports.free()), "labels", labels);
    }

    private static String example(String file) {
        return Exporter.EXAMPLES.resolve(file).toString();
    }
}
