package io.tollgate.kafka.status;

import java.io.IOException;
import java.net.InetAddress;
import java.net.MalformedURLException;
import java.net.NetworkInterface;
import java.net.Socket;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.management.remote.JMXConnector;
import javax.management.remote.JMXConnectorFactory;
import javax.management.remote.JMXServiceURL;
import javax.naming.NamingException;
import javax.rmi.ssl.SslRMIClientSocketFactory;

/** A JVM with a JMX port. */
record RemoteJvm(String name, JMXServiceURL url, Login login, boolean requiresTls) implements Target {
    private static final String HOST = "([\\w.-]*|\\[[\\p{XDigit}:.]+])";
    /** People copy an address from a listener, a scrape target or a browser. */
    private static final Pattern ADDRESS = Pattern.compile("(?:\\w+://)?" + HOST + "(?::(\\d+))?(?:/\\w*)?");

    private static final Pattern REGISTRY = Pattern.compile("/jndi/rmi://" + HOST + ":(\\d{1,5})/.*");
    private static final int LAST_PORT = 65_535;

    /** @param defaultPort for an address without one, or null */
    static RemoteJvm of(String address, String defaultPort, Login login, boolean requiresTls) {
        if (address.contains("@")) {
            throw new IllegalArgumentException(Login.BELONGS_IN_FILE);
        }
        Matcher parts = ADDRESS.matcher(address);
        String name = parts.matches() ? hostAndPort(address, parts, defaultPort) : address;
        String url = parts.matches() ? "service:jmx:rmi:///jndi/rmi://" + name + "/jmxrmi" : address;
        try {
            return new RemoteJvm(name, new JMXServiceURL(url), login, requiresTls);
        } catch (MalformedURLException e) {
            throw new IllegalArgumentException("'" + address + "' is neither HOST:PORT nor a service:jmx: URL");
        }
    }

    private static String hostAndPort(String address, Matcher parts, String defaultPort) {
        String port = parts.group(2) == null ? defaultPort : parts.group(2);
        if (parts.group(2) == null && address.matches("\\d+")) {
            throw new IllegalArgumentException("'" + address + "' may be a port or a process: write localhost:"
                    + address + " or --pid " + address);
        }
        if (port == null) {
            throw new IllegalArgumentException(
                    "'" + address + "' has no port: add the broker's JMX_PORT, as in HOST:9999");
        }
        if (!port.matches("[1-9]\\d{0,4}") || Integer.parseInt(port) > LAST_PORT) {
            throw new IllegalArgumentException("a port must be from 1 to " + LAST_PORT + ", not '" + port + "'");
        }
        return (parts.group(1).isEmpty() ? "localhost" : parts.group(1)) + ":" + port;
    }

    @Override
    public JMXConnector connect() throws IOException, Unreachable {
        Matcher registry = REGISTRY.matcher(url.getURLPath());
        if (registry.matches()) {
            approach(registry.group(1), Integer.parseInt(registry.group(2)));
        }
        Map<String, Object> environment = new HashMap<>(login.environment());
        if (!requiresTls) {
            return JMXConnectorFactory.connect(url, environment);
        }
        // The JDK then rejects a server without TLS before it sends the password.
        environment.put("jmx.remote.x.check.stub", "true");
        try {
            return connectThroughAnyRegistry(environment);
        } catch (IOException e) {
            // With TLS 1.3, a server that rejects the client may close before its alert is read.
            throw Unreachable.of(
                    e,
                    "If this is the broker's JMX port, it may require a client certificate."
                            + " Check the key store in the file of --command-config.");
        } catch (SecurityException e) {
            if (String.valueOf(e.getMessage()).endsWith(" in stub!")) {
                throw new Unreachable("this JMX port has no TLS", "Enable TLS for JMX, or leave out --tls.");
            }
            throw e;
        }
    }

    private void approach(String host, int port) throws IOException, Unreachable {
        InetAddress address = InetAddress.getByName(host);
        PortProbe.rejectOtherServers(new Socket(address, port));
        if (requiresTls) {
            PortProbe.rejectOtherServers(new SslRMIClientSocketFactory().createSocket(host, port));
        }
        if (address.isLoopbackAddress() || NetworkInterface.getByInetAddress(address) != null) {
            LocalSockets.use(address);
        }
    }

    /** The RMI registry has a TLS setting of its own, and by default has no TLS. */
    private JMXConnector connectThroughAnyRegistry(Map<String, Object> environment) throws IOException {
        Map<String, Object> withTlsRegistry = new HashMap<>(environment);
        withTlsRegistry.put("com.sun.jndi.rmi.factory.socket", new SslRMIClientSocketFactory());
        try {
            return JMXConnectorFactory.connect(url, withTlsRegistry);
        } catch (IOException withTls) {
            try {
                return JMXConnectorFactory.connect(url, environment);
            } catch (IOException withoutTls) {
                boolean failedAtRegistry = withoutTls.getCause() instanceof NamingException;
                throw failedAtRegistry ? withTls : withoutTls;
            }
        }
    }
}
