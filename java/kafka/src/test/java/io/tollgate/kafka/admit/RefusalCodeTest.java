package io.tollgate.kafka.admit;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RefusalCodeTest {
    @ParameterizedTest
    @CsvSource({
        "apache-kafka-java, 13, 89",
        "apache-kafka-java, 9, 89",
        // Up to 2.7. Older than that, the library does not know error 89, and gives up.
        "apache-kafka-java, 8, 7",
        "librdkafka, 10, 7",
        "unknown, 9, 7",
        "confluent-kafka-python, 10, 7",
    })
    void each_client_library_gets_a_code_after_which_it_retries(String software, int produceVersion, short code) {
        assertEquals(code, RefusalCode.of(software, produceVersion));
    }
}
