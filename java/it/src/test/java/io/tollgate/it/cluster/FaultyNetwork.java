package io.tollgate.it.cluster;

import io.tollgate.it.broker.BrokerBuilder;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.Relay;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.ResponseHeader;

/**
 * Relays in front of brokers, which lose answers and cut off followers when a test says so. The
 * brokers tell clients and each other to connect to the relays.
 */
final class FaultyNetwork implements AutoCloseable {
    private final Map<Integer, Relay> relays = new ConcurrentHashMap<>();
    /** By client ID: for how long the client waits in vain for its next answer. */
    private final Map<String, Long> toLose = new ConcurrentHashMap<>();

    private final Map<String, Integer> lost = new ConcurrentHashMap<>();
    private volatile boolean losesFetches;

    /** Makes a broker advertise a relay. Call {@link #connect} before the broker starts. */
    BrokerBuilder relayed(int id, BrokerBuilder broker) {
        try {
            Relay relay = new Relay(clientId -> "127.0.0.1", Faults::new);
            relays.put(id, relay);
            return relay.advertise(broker);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    void connect(int id, BrokerProcess broker) {
        relays.get(id).connect(broker);
    }

    /**
     * Drops the next answer which tells this client that a batch was stored. The connection is
     * silent for a while, and then breaks.
     */
    void loseNextAnswer(String clientId, long silentMs) {
        toLose.put(clientId, silentMs);
    }

    int lostAnswers(String clientId) {
        return lost.getOrDefault(clientId, 0);
    }

    /** Breaks all connections now, also the silent ones. */
    void breakConnections() throws IOException {
        for (Relay relay : relays.values()) {
            relay.breakConnections();
        }
    }

    /** While this is on, nobody can fetch from the brokers that have a relay. */
    void loseFetches(boolean isOn) {
        losesFetches = isOn;
    }

    private final class Faults implements Relay.Filter {
        /** Produce requests without an answer, by correlation ID. */
        private final Map<Integer, RequestHeader> produces = new ConcurrentHashMap<>();

        @Override
        public boolean passesRequest(ByteBuffer request) {
            RequestHeader header = RequestHeader.parse(request);
            if (header.apiKey() == ApiKeys.PRODUCE) {
                produces.put(header.correlationId(), header);
            }
            return header.apiKey() != ApiKeys.FETCH || !losesFetches;
        }

        @Override
        public boolean passesAnswer(ByteBuffer answer) throws InterruptedException {
            RequestHeader produce = produces.remove(answer.getInt(answer.position()));
            Long silentMs = produce != null && isStored(produce, answer) ? toLose.remove(produce.clientId()) : null;
            if (silentMs != null) {
                lost.merge(produce.clientId(), 1, Integer::sum);
                Thread.sleep(silentMs);
            }
            return silentMs == null;
        }
    }

    private static boolean isStored(RequestHeader request, ByteBuffer answer) {
        ResponseHeader.parse(answer, ApiKeys.PRODUCE.responseHeaderVersion(request.apiVersion()));
        return new ProduceResponseData(new ByteBufferAccessor(answer), request.apiVersion())
                .responses().stream()
                        .flatMap(topic -> topic.partitionResponses().stream())
                        .allMatch(partition -> partition.errorCode() == 0);
    }

    @Override
    public void close() throws IOException {
        for (Relay relay : relays.values()) {
            relay.close();
        }
    }
}
