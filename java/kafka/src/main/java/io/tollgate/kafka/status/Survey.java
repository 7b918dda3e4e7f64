package io.tollgate.kafka.status;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.management.JMException;
import javax.management.MBeanServerConnection;
import javax.management.ObjectName;
import javax.management.remote.JMXConnector;

/** Reads all brokers at the same time, so that one that hangs takes no time from the others. */
final class Survey {
    private static final String BEAN = "kafka.server:type=ProducerIds";

    private Survey() {}

    static List<Row> of(List<? extends Target> targets, int timeoutSeconds) throws InterruptedException {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(timeoutSeconds);
        List<Future<List<Row>>> reads =
                targets.stream().map(Survey::startReading).toList();
        List<Row> rows = new ArrayList<>();
        for (int i = 0; i < targets.size(); i++) {
            String name = targets.get(i).name();
            try {
                rows.addAll(reads.get(i).get(deadline - System.nanoTime(), TimeUnit.NANOSECONDS));
            } catch (ExecutionException e) {
                rows.add(Row.unreachable(name, Unreachable.of(e.getCause())));
            } catch (TimeoutException e) {
                Unreachable why = new Unreachable(
                        "no response within " + timeoutSeconds + " s",
                        "Check the broker's GC log for a full heap, and that no firewall blocks its RMI port.");
                rows.add(Row.unreachable(name, why));
            }
        }
        boolean hasNoBroker = rows.stream().allMatch(row -> row.node().kind() == Node.Kind.CONTROLLER);
        return hasNoBroker ? rows.stream().map(Row::alone).toList() : rows;
    }

    /** RMI cannot be interrupted, so a thread that hangs is left to the end of the JVM. */
    private static Future<List<Row>> startReading(Target target) {
        FutureTask<List<Row>> read = new FutureTask<>(() -> read(target));
        Thread thread = new Thread(read, "tollgate-status");
        thread.setDaemon(true);
        thread.start();
        return read;
    }

    private static List<Row> read(Target target) throws IOException, JMException, Unreachable {
        try (JMXConnector connector = target.connect()) {
            MBeanServerConnection server = connector.getMBeanServerConnection();
            Node node = Node.of(server);
            List<Row> rows = new ArrayList<>();
            for (ObjectName first : server.queryNames(new ObjectName(BEAN), null)) {
                rows.add(Diagnosis.of(target.name(), Reading.of(server, first)).on(node));
            }
            for (ObjectName further : new TreeSet<>(server.queryNames(new ObjectName(BEAN + ",instance=*"), null))) {
                String name = target.name() + " #" + further.getKeyProperty("instance");
                rows.add(Diagnosis.of(name, Reading.of(server, further)).on(node));
            }
            return rows.isEmpty() ? List.of(Row.withoutAgent(target.name(), node)) : rows;
        }
    }
}
