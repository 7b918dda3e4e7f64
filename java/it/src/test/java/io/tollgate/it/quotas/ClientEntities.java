package io.tollgate.it.quotas;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.agent.Eventually;
import io.tollgate.it.agent.QuotaAdmin;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.client.RawProducer;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.protocol.Errors;

/** Tries each kind of quota entity with a client ID. KRaft and ZooKeeper must treat them alike. */
final class ClientEntities {
    private static final String CLIENT = "client-id";

    private final BrokerProcess broker;
    private final QuotaAdmin quotas;
    private final String topic;
    private long lastId = 3_000_000;

    ClientEntities(BrokerProcess broker, String topic) {
        this.broker = broker;
        this.quotas = new QuotaAdmin(broker);
        this.topic = topic;
    }

    /** The broker must have no stored quota, and its own must admit three producers of carol. */
    void assertEachHoldsOrIsRejected() throws Exception {
        List<Map<String, String>> users = List.of(Map.of(), QuotaAdmin.DEFAULT_USER, QuotaAdmin.user("carol"));
        for (Map<String, String> user : users) {
            // Kafka encodes such a name in ZooKeeper.
            String prefix = "äpp /" + users.indexOf(user) + "-";
            Map<String, String> entity = with(user, prefix + "*");
            int changes = quotas.lines().size();
            // So low that no second token comes, whatever the window is.
            quotas.set(entity, 0.5);
            Eventually.assertEquals(changes + 1, () -> quotas.lines().size());
            assertEquals(1, admitted(prefix, 3), entity.toString());
            quotas.remove(entity);
            Eventually.assertEquals(changes + 2, () -> quotas.lines().size());
            assertEquals(1, admitted(prefix, 1), "under the user's quota again");

            String message = assertThrows(InvalidRequestException.class, () -> quotas.set(with(user, null), 5))
                    .getMessage();
            assertTrue(message.contains("the default client ID cannot have this quota"), message);
        }
        Map<String, String> anyClient = Collections.singletonMap(CLIENT, null);
        quotas.alter(anyClient, "producer_byte_rate", 1e9);
        quotas.alter(anyClient, "producer_byte_rate", null);
        quotas.remove(anyClient);
        Eventually.assertEquals(Map.of(), quotas::stored);
    }

    private static Map<String, String> with(Map<String, String> user, String clientId) {
        Map<String, String> entity = new HashMap<>(user);
        entity.put(CLIENT, clientId);
        return entity;
    }

    /** Returns how many of these new producers of carol pass. Their client IDs are numbered. */
    private int admitted(String prefix, int producers) throws Exception {
        try (RawProducer raw = new RawProducer(broker, "carol", 20_000)) {
            int admitted = 0;
            for (int i = 0; i < producers; i++) {
                raw.setClientId(prefix + i);
                admitted += raw.send(topic, 1, ++lastId).error() == Errors.NONE ? 1 : 0;
            }
            return admitted;
        }
    }
}
