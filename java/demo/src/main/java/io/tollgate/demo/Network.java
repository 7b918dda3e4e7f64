package io.tollgate.demo;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/** The addresses of the demo's clients. Linux has all of 127.0.0.0/8, and macOS only 127.0.0.1. */
enum Network {
    MANY_ADDRESSES("Each client has an address of its own in 127.0.0.0/8."),
    ONE_ADDRESS("All clients use 127.0.0.1, because this machine lacks the other loopback addresses.");

    static final String LOCALHOST = "127.0.0.1";
    static final String OF_PODS = "127.1.0.";
    /** Later instances of the restarting service use the addresses of earlier ones. */
    private static final int FOR_RESTARTS = 250;

    final String description;

    Network(String description) {
        this.description = description;
    }

    static Network ofThisMachine() {
        return of(Network::canBind);
    }

    /** It tries each address, because a machine may have just a few aliases. */
    static Network of(Predicate<String> exists) {
        Network many = MANY_ADDRESSES;
        boolean hasAll = exists.test(many.ofClient(BrokerRun.WELL_BEHAVED))
                && IntStream.range(0, Pods.COUNT).mapToObj(many::ofPod).allMatch(exists)
                && IntStream.range(0, FOR_RESTARTS).mapToObj(many::ofRestart).allMatch(exists);
        return hasAll ? many : ONE_ADDRESS;
    }

    private static boolean canBind(String address) {
        try (Socket socket = new Socket()) {
            socket.bind(new InetSocketAddress(address, 0));
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    /** For Kafka's own clients. Those of the rogue share one address. */
    String ofClient(String clientId) {
        if (clientId.startsWith(Restarts.CLIENT_ID_PREFIX)) {
            return ofRestart(Integer.parseInt(clientId.substring(Restarts.CLIENT_ID_PREFIX.length())));
        }
        return clientId.startsWith(BrokerRun.WELL_BEHAVED) ? orLocalhost("127.0.0.2") : LOCALHOST;
    }

    String ofPod(int number) {
        return orLocalhost(OF_PODS + (1 + number));
    }

    private String ofRestart(int number) {
        return orLocalhost("127.0.1." + (1 + number % FOR_RESTARTS));
    }

    private String orLocalhost(String address) {
        return this == MANY_ADDRESSES ? address : LOCALHOST;
    }
}
