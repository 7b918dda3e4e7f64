package io.tollgate.kafka.status;

import java.io.IOException;
import java.util.Set;
import javax.management.InstanceNotFoundException;
import javax.management.JMException;
import javax.management.MBeanServerConnection;
import javax.management.ObjectName;

/**
 * What Kafka's own MBeans say about a JVM.
 *
 * @param id its node.id or broker.id. Null during startup, and if the JVM has several nodes
 */
record Node(Long id, Kind kind) {
    static final Node UNKNOWN = new Node(null, Kind.OTHER);

    /** Kafka's BrokerState. Lower ones belong to the startup, and higher ones to the shutdown. */
    private static final int RUNNING = 3;

    enum Kind {
        BROKER,
        STARTING,
        STOPPING,
        /** It is only a controller. */
        CONTROLLER,
        OTHER
    }

    static Node of(MBeanServerConnection server) throws IOException, JMException {
        Set<ObjectName> infos = server.queryNames(new ObjectName("kafka.server:type=app-info,id=*"), null);
        String id = infos.size() == 1 ? infos.iterator().next().getKeyProperty("id") : "";
        return new Node(id.matches("\\d{1,10}") ? Long.valueOf(id) : null, kindOf(server));
    }

    private static Kind kindOf(MBeanServerConnection server) throws IOException, JMException {
        try {
            ObjectName bean = new ObjectName("kafka.server:type=KafkaServer,name=BrokerState");
            int state = ((Number) server.getAttribute(bean, "Value")).intValue();
            if (state == RUNNING) {
                return Kind.BROKER;
            }
            return state < RUNNING ? Kind.STARTING : Kind.STOPPING;
        } catch (InstanceNotFoundException e) {
            // An operator may have hidden that MBean.
            if (has(server, "kafka.server:type=ReplicaManager,*")) {
                return Kind.BROKER;
            }
            return has(server, "kafka.controller:type=KafkaController,*") ? Kind.CONTROLLER : Kind.OTHER;
        }
    }

    private static boolean has(MBeanServerConnection server, String pattern) throws IOException, JMException {
        return !server.queryNames(new ObjectName(pattern), null).isEmpty();
    }
}
