package io.tollgate.it.broker;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;

/** Settings of a {@link BrokerProcess}. */
public final class BrokerBuilder {
    /** The default version: the newest one with the level main in kafka-versions.txt. */
    public static final String NEWEST = VersionTable.newest();

    final String name;
    String version = NEWEST;
    private Path java;
    int heapMb = 512;
    String clusterId = Uuid.randomUuid().toString();
    int controllerPort;
    String roles = "broker,controller";
    boolean zooKeeper;
    Path agent;
    Path data;
    boolean keepsData;
    boolean asInProduction;
    BrokerProcess guest;
    Tls tls;
    final List<String> launcher = new ArrayList<>();
    final List<String> jvmArguments = new ArrayList<>();
    final Map<String, String> properties = new LinkedHashMap<>();
    final List<String> users = new ArrayList<>();

    BrokerBuilder(String name) {
        this.name = name;
    }

    /** @param version whose jars the build has put into {@code target/broker-VERSION} */
    public BrokerBuilder kafka(String version) {
        this.version = version;
        return this;
    }

    /** @param home of the JDK that runs the broker; default: the one that kafka-versions.txt names */
    public BrokerBuilder java(Path home) {
        this.java = home;
        return this;
    }

    /**
     * For measurements. Without this, the broker starts in half the time, but stays slower
     * ({@link QuickStart}).
     */
    public BrokerBuilder asInProduction() {
        this.asInProduction = true;
        return this;
    }

    /**
     * Kafka's own values for what the harness makes smaller, and the JVM options of Kafka's start
     * script. The log cleaner then takes 128 MiB of the heap.
     */
    public BrokerBuilder kafkaDefaults() {
        jvmArgument("-XX:MaxGCPauseMillis=20")
                .jvmArgument("-XX:InitiatingHeapOccupancyPercent=35")
                .jvmArgument("-XX:+ExplicitGCInvokesConcurrent");
        return property("log.cleaner.dedupe.buffer.size", "134217728")
                .property("offsets.topic.num.partitions", "50")
                .property("transaction.state.log.num.partitions", "50")
                .property("num.network.threads", "3")
                .property("num.io.threads", "8");
    }

    public BrokerBuilder heapMb(int heapMb) {
        this.heapMb = heapMb;
        return this;
    }

    /** @param jar the agent to run the broker with, or null for a stock broker */
    public BrokerBuilder agent(Path jar) {
        this.agent = jar;
        return this;
    }

    /**
     * A command that starts the broker's JVM. It gets the JVM's command line as further arguments,
     * and must run it with {@code exec}.
     */
    public BrokerBuilder launcher(String... command) {
        launcher.clear();
        launcher.addAll(List.of(command));
        return this;
    }

    public BrokerBuilder jvmArgument(String argument) {
        jvmArguments.add(argument);
        return this;
    }

    /** Joins the node to a cluster. By default it gets a cluster of its own. */
    public BrokerBuilder clusterId(String clusterId) {
        this.clusterId = clusterId;
        return this;
    }

    /** @param port from {@link Ports}, if other nodes must know it before this one is built */
    public BrokerBuilder controllerPort(int port) {
        this.controllerPort = port;
        return this;
    }

    /** @param roles value of process.roles; without "broker", the node serves no clients */
    public BrokerBuilder roles(String roles) {
        this.roles = roles;
        return this;
    }

    /**
     * Keeps the cluster's metadata in ZooKeeper instead of KRaft, which Kafka 3.9 and older can.
     * The broker gets a ZooKeeper of its own, at the port that is otherwise the controller's.
     */
    public BrokerBuilder zooKeeper() {
        this.zooKeeper = true;
        return this;
    }

    /** @param directory for the broker's data, which {@link BrokerProcess#close} deletes */
    public BrokerBuilder data(Path directory) {
        this.data = directory;
        return this;
    }

    /**
     * @param directory for the broker's data, which stay; the first start deletes what was there
     */
    public BrokerBuilder keptData(Path directory) {
        this.data = directory.toAbsolutePath();
        this.keepsData = true;
        return this;
    }

    /** @param other a broker to run in the same JVM; it must not be started itself */
    public BrokerBuilder guest(BrokerProcess other) {
        this.guest = other;
        return this;
    }

    /** Sets one line of {@code server.properties}, also one that the harness sets itself. */
    public BrokerBuilder property(String key, String value) {
        properties.put(key, value);
        return this;
    }

    /** Clients must log in as one of these by SASL/PLAIN. */
    public BrokerBuilder users(String... names) {
        users.addAll(List.of(names));
        return this;
    }

    /** Clients and other brokers log in over TLS. It needs {@link #users}. */
    public BrokerBuilder tls(Tls tls) {
        this.tls = tls;
        properties.putAll(tls.brokerSettings());
        return this;
    }

    Path java() {
        return java == null ? VersionTable.java(version) : java;
    }

    boolean isController() {
        return roles.contains("controller");
    }

    boolean servesClients() {
        return roles.contains("broker");
    }

    public BrokerProcess build() throws IOException {
        return new BrokerProcess(this);
    }

    /** Builds the broker and starts it. */
    public BrokerProcess start() throws IOException, InterruptedException {
        return started(build());
    }

    /** Starts a broker, and closes it if that fails. */
    static BrokerProcess started(BrokerProcess broker) throws IOException, InterruptedException {
        try {
            broker.start();
        } catch (Throwable e) {
            broker.close();
            throw e;
        }
        return broker;
    }
}
