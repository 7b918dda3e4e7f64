package io.tollgate.kafka.broker;

import java.util.Map;
import java.util.function.LongPredicate;
import org.apache.kafka.storage.internals.log.VerificationStateEntry;

/** A class of its own, because Kafka 3.5 has no verifications. */
public final class KafkaVerifications {
    private KafkaVerifications() {}

    static void remove(Map<Long, ?> verifications, long beforeMs, LongPredicate stays) {
        verifications
                .entrySet()
                .removeIf(one ->
                        ((VerificationStateEntry) one.getValue()).timestamp() < beforeMs && !stays.test(one.getKey()));
    }
}
