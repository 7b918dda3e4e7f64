package io.tollgate.it.cluster;

import io.tollgate.it.broker.BrokerBuilder;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.Ports;
import java.io.BufferedInputStream;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Set;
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
    private final Map<Integer, ServerSocket> relays = new ConcurrentHashMap<>();
    private final Set<Socket> open = ConcurrentHashMap.newKeySet();
    /** By client ID: for how long the client waits in vain for its next answer. */
    private final Map<String, Long> toLose = new ConcurrentHashMap<>();

    private final Map<String, Integer> lost = new ConcurrentHashMap<>();
    private volatile boolean losesFetches;

    /** Makes a broker advertise a relay. Call {@link #connect} before the broker starts. */
    BrokerBuilder relayed(int id, BrokerBuilder broker) {
        try {
            ServerSocket relay = new ServerSocket(Ports.free(), 512, InetAddress.getLoopbackAddress());
            relays.put(id, relay);
            return broker.property("advertised.listeners", "CLIENT://127.0.0.1:" + relay.getLocalPort());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    void connect(int id, BrokerProcess broker) {
        ServerSocket relay = relays.get(id);
        inThread(() -> {
            while (!relay.isClosed()) {
                Link link = new Link(relay.accept());
                inThread(() -> link.run(broker.port()));
            }
        });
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
        for (Socket client : open) {
            client.close();
        }
    }

    /** While this is on, nobody can fetch from the brokers that have a relay. */
    void loseFetches(boolean isOn) {
        losesFetches = isOn;
    }

    /** A client's connection, and the relay's connection to the broker for it. */
    private final class Link implements Closeable {
        private final Socket client;
        private final Socket broker = new Socket();
        /** Produce requests without an answer, by correlation ID. */
        private final Map<Integer, RequestHeader> produces = new ConcurrentHashMap<>();

        Link(Socket client) {
            this.client = client;
            open.add(client);
        }

        void run(int brokerPort) throws IOException {
            try (this) {
                broker.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), brokerPort));
                client.setTcpNoDelay(true);
                broker.setTcpNoDelay(true);
                inThread(this::copyAnswers);
                copyRequests();
            }
        }

        private void copyRequests() throws IOException {
            DataInputStream in = input(client);
            while (true) {
                byte[] frame = readFrame(in);
                RequestHeader header = RequestHeader.parse(body(frame));
                if (header.apiKey() == ApiKeys.FETCH && losesFetches) {
                    return;
                }
                if (header.apiKey() == ApiKeys.PRODUCE) {
                    produces.put(header.correlationId(), header);
                }
                broker.getOutputStream().write(frame);
            }
        }

        private void copyAnswers() throws IOException, InterruptedException {
            try (this) {
                DataInputStream in = input(broker);
                while (true) {
                    byte[] frame = readFrame(in);
                    RequestHeader produce = produces.remove(body(frame).getInt());
                    Long silentMs =
                            produce != null && isStored(produce, frame) ? toLose.remove(produce.clientId()) : null;
                    if (silentMs != null) {
                        lost.merge(produce.clientId(), 1, Integer::sum);
                        Thread.sleep(silentMs);
                        return;
                    }
                    client.getOutputStream().write(frame);
                }
            }
        }

        @Override
        public void close() throws IOException {
            open.remove(client);
            try (broker) {
                client.close();
            }
        }
    }

    private static boolean isStored(RequestHeader request, byte[] answer) {
        ByteBuffer body = body(answer);
        ResponseHeader.parse(body, ApiKeys.PRODUCE.responseHeaderVersion(request.apiVersion()));
        return new ProduceResponseData(new ByteBufferAccessor(body), request.apiVersion())
                .responses().stream()
                        .flatMap(topic -> topic.partitionResponses().stream())
                        .allMatch(partition -> partition.errorCode() == 0);
    }

    private static DataInputStream input(Socket socket) throws IOException {
        return new DataInputStream(new BufferedInputStream(socket.getInputStream()));
    }

    /** Reads a request or an answer, with the size that comes before it. */
    private static byte[] readFrame(DataInputStream in) throws IOException {
        int size = in.readInt();
        byte[] frame = ByteBuffer.allocate(Integer.BYTES + size).putInt(size).array();
        in.readFully(frame, Integer.BYTES, size);
        return frame;
    }

    private static ByteBuffer body(byte[] frame) {
        return ByteBuffer.wrap(frame).position(Integer.BYTES);
    }

    private interface Work {
        void run() throws IOException, InterruptedException;
    }

    private static void inThread(Work work) {
        Thread thread = new Thread(
                () -> {
                    try {
                        work.run();
                    } catch (IOException | InterruptedException ignored) {
                        // One side has disconnected, or the relay was closed.
                    }
                },
                "relay");
        thread.setDaemon(true);
        thread.start();
    }

    @Override
    public void close() throws IOException {
        for (ServerSocket relay : relays.values()) {
            relay.close();
        }
        breakConnections();
    }
}
