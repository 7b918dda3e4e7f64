package io.tollgate.it.metrics;

import io.tollgate.it.broker.BuildTree;
import java.io.IOException;
import java.io.Reader;
import java.nio.file.Files;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;

/** The attributes in attributes.properties, the source of the docs and the exporter's rules. */
record AttributeList(Map<String, Row> ofBoth, Map<String, Row> ofSums) {
    /**
     * @param metric its name in Prometheus, or null; rows of {@code ofBoth} leave out the prefix
     */
    record Row(String type, String metric, boolean usersOnly) {}

    private static final String FILE = "java/kafka/src/main/resources/io/tollgate/kafka/attributes.properties";

    static AttributeList read() throws IOException {
        Properties file = new Properties();
        try (Reader text = Files.newBufferedReader(BuildTree.repository().resolve(FILE))) {
            file.load(text);
        }
        AttributeList list = new AttributeList(new TreeMap<>(), new TreeMap<>());
        for (String key : file.stringPropertyNames()) {
            String name = key.substring(0, key.indexOf('.'));
            String of = file.getProperty(name + ".of");
            String type = file.getProperty(name + ".type").split(",")[0];
            String metric = file.getProperty(name + ".metric");
            if (of.equals("sums")) {
                String fullName = metric == null ? null : "tollgate_" + metric;
                list.ofSums().put(name, new Row(type, fullName, false));
            } else if (metric != null) {
                list.ofBoth().put(name, new Row(type, metric, of.equals("user")));
            }
        }
        return list;
    }
}
