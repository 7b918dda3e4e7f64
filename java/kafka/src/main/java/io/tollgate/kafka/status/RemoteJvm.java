package io.tollgate.kafka.status;

import java.io.IOException;
import java.net.MalformedURLException;
import java.util.HashMap;
import java.util.Map;
import javax.management.remote.JMXConnector;
import javax.management.remote.JMXConnectorFactory;
import javax.management.remote.JMXServiceURL;
import javax.naming.NamingException;
import javax.rmi.ssl.SslRMIClientSocketFactory;

/** A JVM with a JMX port. */
record RemoteJvm(String name, JMXServiceURL url, Login login, boolean requiresTls) implements Target {
    private static final String HOST_AND_PORT = "([\\w.-]+|\\[[\\p{XDigit}:.]+]):\\d{1,5}";

    static RemoteJvm of(String address, Login login, boolean requiresTls) {
        String url = address.matches(HOST_AND_PORT) ? "service:jmx:rmi:///jndi/rmi://" + address + "/jmxrmi" : address;
        if (address.contains("@")) {
            throw new IllegalArgumentException("a login belongs in the file of --command-config, not in an address");
        }
        try {
            return new RemoteJvm(address, new JMXServiceURL(url), login, requiresTls);
        } catch (MalformedURLException e) {
            throw new IllegalArgumentException("'" + address + "' is neither HOST:PORT nor a service:jmx: URL");
        }
    }

    @Override
    public JMXConnector connect() throws IOException, Unreachable {
        Map<String, Object> environment = new HashMap<>(login.environment());
        if (!requiresTls) {
            return JMXConnectorFactory.connect(url, environment);
        }
        // The JDK then rejects a server without TLS before it sends the password.
        environment.put("jmx.remote.x.check.stub", "true");
        try {
            return connectThroughAnyRegistry(environment);
        } catch (SecurityException e) {
            if (String.valueOf(e.getMessage()).endsWith(" in stub!")) {
                throw new Unreachable("this JMX port has no TLS", "Enable TLS for JMX, or leave out --tls.");
            }
            throw e;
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
