package io.tollgate.it.broker;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * A relay in front of a broker. It can give each client an address of its own, which Java's clients
 * can't choose: it connects from the address for the {@code client.id} of the first request. And it
 * can break a connection in place of passing on a request or an answer.
 */
public final class Relay implements AutoCloseable {
    /** Kafka's default for the largest request. */
    private static final int MOST_BYTES = 100 << 20;
    /** An API key, a version and a correlation ID come before the client.id. */
    private static final int CLIENT_ID_AT = 2 + 2 + 4;

    /** Sees the traffic of one connection, which breaks when something does not pass. */
    public interface Filter {
        default boolean passesRequest(ByteBuffer request) {
            return true;
        }

        default boolean passesAnswer(ByteBuffer answer) throws InterruptedException {
            return true;
        }
    }

    private interface Check {
        boolean passes(ByteBuffer body) throws InterruptedException;
    }

    private interface Work {
        void run() throws IOException, InterruptedException;
    }

    private final ServerSocket server;
    private final UnaryOperator<String> addressOf;
    private final Supplier<Filter> filters;
    private final Set<Socket> clients = ConcurrentHashMap.newKeySet();

    /** @param addressOf gives a client.id's address within 127.0.0.0/8 */
    public Relay(UnaryOperator<String> addressOf) throws IOException {
        this(addressOf, () -> new Filter() {});
    }

    public Relay(UnaryOperator<String> addressOf, Supplier<Filter> filters) throws IOException {
        this.addressOf = addressOf;
        this.filters = filters;
        this.server = new ServerSocket(Ports.free(), 512, InetAddress.getLoopbackAddress());
    }

    /** Starts the broker behind this relay. */
    public BrokerProcess start(BrokerBuilder builder) throws IOException, InterruptedException {
        BrokerProcess broker = advertise(builder).build();
        connect(broker);
        return BrokerBuilder.started(broker);
    }

    /** The broker will tell its clients to connect to this relay. */
    public BrokerBuilder advertise(BrokerBuilder builder) {
        return builder.property("advertised.listeners", "CLIENT://127.0.0.1:" + server.getLocalPort());
    }

    /** Call it before the broker starts. */
    public void connect(BrokerProcess broker) {
        inThread(() -> {
            while (!server.isClosed()) {
                Socket client = server.accept();
                clients.add(client);
                inThread(() -> serve(client, broker.port()));
            }
        });
    }

    private void serve(Socket client, int brokerPort) throws IOException, InterruptedException {
        Filter filter = filters.get();
        try (client;
                Socket broker = new Socket()) {
            DataInputStream requests = input(client);
            byte[] first = readFrame(requests);
            broker.bind(new InetSocketAddress(addressOf.apply(clientId(first)), 0));
            broker.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), brokerPort));
            client.setTcpNoDelay(true);
            broker.setTcpNoDelay(true);
            inThread(() -> {
                try (client) {
                    DataInputStream answers = input(broker);
                    copy(readFrame(answers), answers, filter::passesAnswer, client);
                }
            });
            copy(first, requests, filter::passesRequest, broker);
        } finally {
            clients.remove(client);
        }
    }

    private static void copy(byte[] first, DataInputStream rest, Check check, Socket to)
            throws IOException, InterruptedException {
        for (byte[] frame = first; check.passes(body(frame)); frame = readFrame(rest)) {
            to.getOutputStream().write(frame);
        }
    }

    private static String clientId(byte[] frame) {
        ByteBuffer request = body(frame).position(Integer.BYTES + CLIENT_ID_AT);
        byte[] id = new byte[Math.max(0, request.getShort())];
        request.get(id);
        return new String(id, StandardCharsets.UTF_8);
    }

    private static DataInputStream input(Socket socket) throws IOException {
        return new DataInputStream(new BufferedInputStream(socket.getInputStream()));
    }

    /** Reads a request or an answer, with the size that comes before it. */
    private static byte[] readFrame(DataInputStream in) throws IOException {
        int size = in.readInt();
        if (size < 0 || size > MOST_BYTES) {
            throw new IOException("a frame of " + size + " bytes");
        }
        byte[] frame = ByteBuffer.allocate(Integer.BYTES + size).putInt(size).array();
        in.readFully(frame, Integer.BYTES, size);
        return frame;
    }

    private static ByteBuffer body(byte[] frame) {
        return ByteBuffer.wrap(frame).position(Integer.BYTES);
    }

    private static void inThread(Work work) {
        Runnable quietly = () -> {
            try {
                work.run();
            } catch (IOException | InterruptedException ignored) {
                // One side has disconnected, or the relay was closed.
            }
        };
        Thread thread = new Thread(null, quietly, "relay", 256 * 1024);
        thread.setDaemon(true);
        thread.start();
    }

    /** Breaks all connections now. */
    public void breakConnections() throws IOException {
        for (Socket client : clients) {
            client.close();
        }
    }

    @Override
    public void close() throws IOException {
        server.close();
        breakConnections();
    }
}
