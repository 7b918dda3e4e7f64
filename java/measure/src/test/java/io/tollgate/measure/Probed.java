package io.tollgate.measure;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tollgate.it.agent.Eventually;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.broker.BrokerBuilder;
import io.tollgate.it.broker.BrokerProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import javax.management.JMException;
import javax.management.JMX;
import javax.management.ObjectName;
import javax.management.remote.JMXConnector;
import javax.management.remote.JMXConnectorFactory;
import javax.management.remote.JMXServiceURL;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;

/** A broker with a {@link LogProbe} and a {@link CoordinatorProbe}. */
final class Probed implements AutoCloseable {
    static final int MILLION = 1_000_000;
    /** Enough for two million of Kafka's entries, and for a snapshot of one million. */
    static final int STOCK_HEAP_MB = 1_024;
    /** By default, a million entries are over six budgets. */
    static final int GUARDED_HEAP_MB = Integer.getInteger("tollgate.heap.mb", 256);

    /** For {@link LogProbeMBean#expire}. */
    static final long ALL_EXPIRED_MS = 2 * 86_400_000;

    private final BrokerProcess broker;
    private JMXConnector connector;
    private LogProbeMBean probe;

    Probed(BrokerBuilder builder, Path directory) throws IOException, InterruptedException {
        broker = builder.asInProduction()
                .jvmArgument(SecondAgent.option(ProbeAgent.class, directory))
                // By default, Java 25's JMX refuses arguments of our own classes.
                .jvmArgument("-Dcom.sun.management.jmxremote.serial.filter.pattern="
                        + "io.tollgate.measure.*;java.**;javax.**;!*")
                .start();
    }

    static Probed stock(Path directory) throws IOException, InterruptedException {
        return new Probed(BrokerProcess.builder("probed-stock").heapMb(STOCK_HEAP_MB), directory);
    }

    static Probed guarded(Path directory) throws IOException, InterruptedException {
        return new Probed(Guarded.broker("probed-guarded").heapMb(GUARDED_HEAP_MB), directory);
    }

    /** A figure would be worthless if the agent had dropped entries for it. */
    static void assertNothingLost(BrokerProcess broker) throws IOException, JMException {
        for (String attribute : new String[] {"Forgotten", "HeapRefusals", "Faults"}) {
            assertEquals(0, Guarded.total(broker, attribute), attribute);
        }
    }

    /** Changes the budget of a running broker with this heap, and waits until it applies. */
    static void setShare(BrokerProcess broker, double share, int heapMb) throws Exception {
        ConfigEntry entry = new ConfigEntry("producer.id.quota.heap.share", Double.toString(share));
        try (Admin admin = broker.admin()) {
            admin.incrementalAlterConfigs(Map.of(
                            new ConfigResource(ConfigResource.Type.BROKER, ""),
                            List.of(new AlterConfigOp(entry, AlterConfigOp.OpType.SET))))
                    .all()
                    .get();
        }
        double budget = share * heapMb * (1 << 20);
        Eventually.assertThat(
                "a budget of " + budget,
                () -> Guarded.total(broker, "HeapBudgetBytes"),
                bytes -> Math.abs(bytes - budget) < 2);
    }

    BrokerProcess broker() {
        return broker;
    }

    LogProbeMBean probe() throws IOException, JMException {
        if (connector == null) {
            connector = JMXConnectorFactory.connect(
                    new JMXServiceURL("service:jmx:rmi:///jndi/rmi://127.0.0.1:" + broker.jmxPort() + "/jmxrmi"));
            probe = JMX.newMBeanProxy(
                    connector.getMBeanServerConnection(), new ObjectName(LogProbe.BEAN), LogProbeMBean.class);
        }
        return probe;
    }

    CoordinatorProbeMBean coordinator() throws IOException, JMException {
        probe();
        return JMX.newMBeanProxy(
                connector.getMBeanServerConnection(),
                new ObjectName(CoordinatorProbe.BEAN),
                CoordinatorProbeMBean.class);
    }

    void stop() throws IOException, InterruptedException {
        disconnect();
        broker.stop();
    }

    void kill() throws IOException {
        disconnect();
        broker.kill();
    }

    private void disconnect() throws IOException {
        if (connector != null) {
            connector.close();
            connector = null;
        }
    }

    @Override
    public void close() throws IOException {
        try (broker) {
            disconnect();
        }
    }
}
