package io.tollgate.kafka.admit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.InputStream;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.Properties;
import java.util.function.Predicate;
import java.util.stream.Stream;
import javax.management.ObjectName;
import org.junit.jupiter.api.Test;

/** Compares the beans with attributes.properties, the source of the docs and exporter rules. */
class AttributesTest extends ProduceRig {
    private final Properties file = new Properties();

    @Test
    void the_beans_have_exactly_the_attributes_of_the_file() throws Exception {
        try (InputStream text = Guard.class.getResourceAsStream("/io/tollgate/kafka/attributes.properties")) {
            file.load(text);
        }
        guard(1, "enforce");
        assertTrue(passes(request(batch(0, 1, 0))));
        assertEquals(listed(name -> !get(name, "of").equals("sums")), shown(",user=alice"));
        // The sums have all statistics of the engine, also those that are NaN there.
        assertEquals(listed(name -> !get(name, "of").equals("user") || get(name, "engine") != null), shown(""));
    }

    private String get(String name, String key) {
        return file.getProperty(name + "." + key);
    }

    private List<String> listed(Predicate<String> inBean) {
        return file.stringPropertyNames().stream()
                .map(key -> key.substring(0, key.indexOf('.')))
                .distinct()
                .filter(inBean)
                .map(name -> name + " " + get(name, "type").split(",")[0] + " " + get(name, "help"))
                .sorted()
                .toList();
    }

    private static List<String> shown(String user) throws Exception {
        ObjectName bean = new ObjectName("kafka.server:type=ProducerIds" + user);
        return Stream.of(ManagementFactory.getPlatformMBeanServer()
                        .getMBeanInfo(bean)
                        .getAttributes())
                .map(one -> one.getName() + " " + one.getType() + " " + one.getDescription())
                .sorted()
                .toList();
    }
}
