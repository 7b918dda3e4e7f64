package io.tollgate.kafka.status;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.rmi.server.RMISocketFactory;

/**
 * RMI connects to the name that a JVM advertises in {@code java.rmi.server.hostname}. In a
 * container, that name often works only from outside. So a thread that reads a local JVM goes to it
 * directly. Connections with TLS have a factory of their own, and always use the name.
 */
final class LocalSockets extends RMISocketFactory {
    private static final ThreadLocal<InetAddress> LOCAL = new ThreadLocal<>();

    static {
        try {
            RMISocketFactory.setSocketFactory(new LocalSockets());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private LocalSockets() {}

    /** This thread reads a JVM that listens at this address of this machine. */
    static void use(InetAddress address) {
        LOCAL.set(address);
    }

    @Override
    public Socket createSocket(String host, int port) throws IOException {
        if (LOCAL.get() != null) {
            try {
                return new Socket(LOCAL.get(), port);
            } catch (ConnectException e) {
                // A tunnel may forward only the first of JMX's two ports.
            }
        }
        return new Socket(host, port);
    }

    @Override
    public ServerSocket createServerSocket(int port) throws IOException {
        return getDefaultSocketFactory().createServerSocket(port);
    }
}
