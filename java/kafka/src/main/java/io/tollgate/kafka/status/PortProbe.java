package io.tollgate.kafka.status;

import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;

/**
 * Finds out whether a port is Kafka's own or an exporter's, before JMX speaks to it. Kafka would
 * take the first bytes of JMX or TLS for the size of a huge request.
 */
final class PortProbe {
    /** As the correlation ID, it comes back from Kafka. For a web server, it ends the request. */
    private static final String BLANK_LINE = "\r\n\r\n";
    /** Kafka's ApiVersions request: size, key, version, correlation ID and an empty client.id. */
    private static final String REQUEST = "\0\0\0\12" + "\0\22" + "\0\0" + BLANK_LINE + "\0\0";

    private static final String ADVICE =
            "Give the broker's JMX_PORT, or run this command on the broker without an address.";

    private PortProbe() {}

    /** Closes the socket. A JMX port closes the connection without a word. */
    static void rejectOtherServers(Socket socket) throws Unreachable {
        String response;
        try (socket) {
            socket.getOutputStream().write(REQUEST.getBytes(StandardCharsets.ISO_8859_1));
            response = new String(socket.getInputStream().readNBytes(8), StandardCharsets.ISO_8859_1);
        } catch (IOException e) {
            // If it is no JMX port either, the connection that follows says why.
            return;
        }
        if (response.endsWith(BLANK_LINE)) {
            throw new Unreachable("this port is a listener of Kafka, and not JMX", ADVICE);
        }
        if (response.startsWith("HTTP/")) {
            throw new Unreachable("this port speaks HTTP, as the Prometheus exporter does, and not JMX", ADVICE);
        }
    }
}
