package io.tollgate.kafka.report;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Files;
import java.nio.file.Path;
import javax.management.ObjectName;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The label that the exporter's rules make of a name that JMX has quoted. */
class ExporterRulesTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            client.id producer-* of user shop | client.id producer-* of user shop
            client.id a\\*-*-{pod}?"b        | client.id a\\*-*-{pod}?"b
            CN=a*                             | CN=a\\*
            """)
    void a_client_ids_quota_has_the_name_that_its_operator_typed(String name, String label) throws Exception {
        String rule = Files.readString(Path.of("../../examples/prometheus/kafka-jmx-exporter.yml"))
                .split("- pattern: (?='[^']*user=)")[1];
        String pattern = rule.split("'")[1];
        String groups = rule.split("user: '")[1].split("'")[0];
        String attribute = "kafka.server<type=ProducerIds, user=" + ObjectName.quote(name) + "><>Known:";
        assertEquals(label, attribute.replaceFirst(pattern, groups));
    }
}
