package io.tollgate.kafka.status;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import java.lang.management.ManagementFactory;
import java.util.Objects;
import javax.management.ObjectName;

/** What the command says of a broker in this JVM, for the tests of other packages. */
public record Advice(int exitStatus, String now, String next) {
    public static Advice of(String beanName) {
        Reading reading = assertDoesNotThrow(
                () -> Reading.of(ManagementFactory.getPlatformMBeanServer(), new ObjectName(beanName)));
        Row row = Diagnosis.of("local", reading);
        return new Advice(row.health().exitStatus, row.now(), Objects.toString(row.next(), ""));
    }
}
