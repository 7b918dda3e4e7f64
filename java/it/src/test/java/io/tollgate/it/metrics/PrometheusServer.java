package io.tollgate.it.metrics;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tollgate.it.broker.ChildProcess;
import io.tollgate.it.broker.Ports;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** A real Prometheus that reads one broker every second, configured as in examples/prometheus. */
public final class PrometheusServer implements AutoCloseable {
    private final HttpClient client = HttpClient.newHttpClient();
    private final ChildProcess process;
    private final Path output;
    private final Path file;
    private final int port;

    /** @param home a directory for its files */
    public PrometheusServer(Path home, int exporterPort) throws IOException {
        this(
                home,
                Files.readString(Exporter.EXAMPLES.resolve("prometheus.yml"))
                        .replaceAll("targets: .*", "targets: [\"127.0.0.1:" + exporterPort + "\"]"));
    }

    /** @param config the text of a config of examples/prometheus, with targets on this machine */
    PrometheusServer(Path home, String config) throws IOException {
        port = Ports.free();
        output = home.resolve("prometheus.log");
        String ours = config.replaceAll("_interval: 30s", "_interval: 1s")
                .replace(
                        "tollgate.rules.yml",
                        Exporter.EXAMPLES.resolve("tollgate.rules.yml").toString());
        file = Files.writeString(home.resolve("prometheus.yml"), ours);
        process = ChildProcess.start(
                List.of(
                        "prometheus",
                        "--config.file=" + file,
                        "--storage.tsdb.path=" + home.resolve("tsdb"),
                        "--web.listen-address=127.0.0.1:" + port,
                        "--log.level=warn"),
                home,
                output);
    }

    public String address() {
        return "127.0.0.1:" + port;
    }

    /** Takes the rules out of its config, and lets it read that again. */
    public void unloadRules() throws IOException {
        Files.writeString(file, Files.readString(file).replaceAll("(?m)^.*tollgate.rules.yml.*$", ""));
        process.signal("HUP");
    }

    /** @return what the API answers under {@code data}; null while the server is not up */
    private JsonNode get(String path) throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/api/v1/" + path))
                .timeout(Duration.ofSeconds(30))
                .build();
        HttpResponse<String> response;
        try {
            response = client.send(request, HttpResponse.BodyHandlers.ofString());
        } catch (java.net.ConnectException e) {
            if (!process.isAlive()) {
                throw new IOException("prometheus ended: " + Files.readString(output), e);
            }
            return null;
        }
        if (response.statusCode() == 503) {
            // The server listens before it has read its data and rules.
            return null;
        }
        JsonNode answer = new ObjectMapper().readTree(response.body());
        if (!"success".equals(answer.path("status").asText())) {
            throw new IOException(path + ": " + response.body());
        }
        return answer.get("data");
    }

    /** @return the series that a query gives now; null while the server is not up */
    JsonNode query(String promql) throws IOException, InterruptedException {
        JsonNode data = get("query?query=" + URLEncoder.encode(promql, StandardCharsets.UTF_8));
        return data == null ? null : data.get("result");
    }

    /** @return the value of the query's first series; NaN if it has none */
    double value(String promql) throws IOException, InterruptedException {
        JsonNode series = query(promql);
        return series == null || series.isEmpty()
                ? Double.NaN
                : series.at("/0/value/1").asDouble();
    }

    /** @return the labels of each target that it scrapes; empty while the server is not up */
    Set<Map<String, String>> targetLabels() throws IOException, InterruptedException {
        Set<Map<String, String>> targets = new HashSet<>();
        JsonNode data = get("targets?state=active");
        if (data != null) {
            for (JsonNode labels : data.findValues("labels")) {
                targets.add(new ObjectMapper().convertValue(labels, new TypeReference<Map<String, String>>() {}));
            }
        }
        return targets;
    }

    /**
     * @return all recording and alerting rules with their state; null while the server is not up
     */
    private JsonNode rules() throws IOException, InterruptedException {
        JsonNode data = get("rules");
        return data == null || data.get("groups").isEmpty()
                ? null
                : data.get("groups").get(0).get("rules");
    }

    /** @return the state of each alert; empty until the server has evaluated them all */
    Map<String, String> states() throws IOException, InterruptedException {
        Map<String, String> states = new TreeMap<>();
        JsonNode rules = rules();
        if (rules != null) {
            for (JsonNode rule : rules) {
                if (rule.get("health").asText().equals("unknown")) {
                    return Map.of();
                }
                assertEquals("ok", rule.get("health").asText(), rule.toString());
                if (rule.get("type").asText().equals("alerting")) {
                    states.put(rule.get("name").asText(), rule.get("state").asText());
                }
            }
        }
        return states;
    }

    @Override
    public void close() {
        process.signal("KILL");
        try {
            process.waitFor(Duration.ofSeconds(30));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
