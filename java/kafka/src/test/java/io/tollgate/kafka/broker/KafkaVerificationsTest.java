package io.tollgate.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.storage.internals.log.VerificationStateEntry;
import org.junit.jupiter.api.Test;

class KafkaVerificationsTest {
    private static VerificationStateEntry madeAt(long timeMs) {
        return new VerificationStateEntry(timeMs, 0, (short) 0, false);
    }

    @Test
    void a_verification_stays_if_it_is_recent_or_still_in_use() {
        Map<Long, ?> verifications = new HashMap<>(Map.of(1L, madeAt(99), 2L, madeAt(99), 3L, madeAt(100)));
        KafkaVerifications.remove(verifications, 100, producerId -> producerId == 2);
        assertEquals(Set.of(2L, 3L), verifications.keySet());
    }
}
