import com.yammer.metrics.core.MetricsRegistry;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.rmi.registry.LocateRegistry;
import java.rmi.server.RMIServerSocketFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import javax.management.remote.JMXConnectorServerFactory;
import javax.management.remote.JMXServiceURL;
import javax.management.remote.rmi.RMIConnectorServer;
import kafka.server.KafkaRaftServer;
import org.apache.kafka.server.metrics.KafkaYammerMetrics;

/** Runs the command {@code status} in a JVM of its own, on brokers in this one. */
final class Status {
    static void run(List<String[]> promised) throws Exception {
        String address = openJmxPort();
        check(promised, address, "healthy", Map.of());
        check(promised, address, "unbounded", Map.of("producer.id.quota.heap.share", "0"));
        check(promised, address, "unguarded", Map.of("producer.id.quota.mode", "off"));
    }

    static String openJmxPort() throws Exception {
        System.setProperty("java.rmi.server.hostname", "127.0.0.1");
        RMIServerSocketFactory onLoopback = port -> new ServerSocket(port, 0, InetAddress.getLoopbackAddress());
        int port = Brokers.freePort();
        LocateRegistry.createRegistry(port, null, onLoopback);
        JMXServiceURL url = new JMXServiceURL("service:jmx:rmi:///jndi/rmi://127.0.0.1:" + port + "/jmxrmi");
        Map<String, ?> settings = Map.of(RMIConnectorServer.RMI_SERVER_SOCKET_FACTORY_ATTRIBUTE, onLoopback);
        JMXConnectorServerFactory.newJMXConnectorServer(url, settings, Brokers.BEANS).start();
        return "127.0.0.1:" + port;
    }

    static void check(List<String[]> promised, String address, String state, Map<String, String> settings) throws Exception {
        removeMetricsOfStoppedBrokers();
        KafkaRaftServer broker = Brokers.start(state, null, settings);
        String output = null;
        for (String[] line : promised) {
            if (line[0].equals("status")) {
                output = line[1].equals(state) ? status(line, address) : null;
            } else if (line[0].equals("prints") && output != null) {
                for (String pattern : List.of(line).subList(1, line.length)) {
                    report(Pattern.compile(pattern).matcher(output).find(), "status prints " + pattern, output);
                }
            }
        }
        Brokers.stop(broker);
    }

    /** Kafka leaves them in the JVM, so BrokerState would still be that of the first broker. */
    static void removeMetricsOfStoppedBrokers() {
        MetricsRegistry metrics = KafkaYammerMetrics.defaultRegistry();
        List.copyOf(metrics.allMetrics().keySet()).forEach(metrics::removeMetric);
    }

    /** Returns the output. */
    static String status(String[] line, String address) throws Exception {
        List<String> command = new ArrayList<>(
                List.of("java", "-XX:TieredStopAtLevel=1", "-jar", System.getProperty("compat.agent"), "status"));
        String pid = "" + ProcessHandle.current().pid();
        String port = address.split(":")[1];
        for (String argument : List.of(line).subList(3, line.length)) {
            command.add(argument.replace("PID", pid).replace("JMX", address).replace("PORT", port));
        }
        Process process = new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.DISCARD).start();
        String output = new String(process.getInputStream().readAllBytes());
        int exitStatus = process.waitFor();
        report(exitStatus == Integer.parseInt(line[2]), String.join(" ", line), exitStatus + ": " + output);
        return output;
    }

    static void report(boolean holds, String use, String output) {
        Brokers.REPORT.println(holds ? "+ " + use : "- " + use + " // " + output.replace('\n', ' '));
    }
}
