package io.tollgate.kafka.broker;

import java.lang.management.ManagementFactory;
import javax.management.JMException;
import javax.management.MBeanServer;
import javax.management.ObjectName;

/** Reads Kafka's own MBeans: the broker's state, and the counts of what else can fill a heap. */
final class KafkaCounts {
    private static final long UNKNOWN = -1;
    /** The states before it are NOT_RUNNING, STARTING and RECOVERY. */
    private static final long RUNNING = 3;

    private KafkaCounts() {}

    /** False if the MBean is hidden, because startup would otherwise never end. */
    static boolean isBrokerStarting() {
        long state = sum("kafka.server:type=KafkaServer,name=BrokerState", "Value");
        return state != UNKNOWN && state < RUNNING;
    }

    static String describe() {
        // The two group coordinators have metrics of their own, and the newer one has both.
        long groups = Math.max(
                sum("kafka.server:type=group-coordinator-metrics,protocol=*", "group-count"),
                sum("kafka.coordinator.group:type=GroupMetadataManager,name=NumGroups", "Value"));
        long connections =
                sum("kafka.server:type=socket-server-metrics,listener=*,networkProcessor=*", "connection-count");
        return number(groups) + " consumer groups and " + number(connections) + " connections";
    }

    private static String number(long count) {
        return count == UNKNOWN ? "an unknown number of" : Long.toString(count);
    }

    private static long sum(String pattern, String attribute) {
        MBeanServer server = ManagementFactory.getPlatformMBeanServer();
        long sum = UNKNOWN;
        try {
            for (ObjectName bean : server.queryNames(new ObjectName(pattern), null)) {
                sum = Math.max(sum, 0) + ((Number) server.getAttribute(bean, attribute)).longValue();
            }
            return sum;
        } catch (JMException | RuntimeException e) {
            return UNKNOWN;
        }
    }
}
