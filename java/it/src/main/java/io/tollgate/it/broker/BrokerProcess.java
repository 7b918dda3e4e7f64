package io.tollgate.it.broker;

import java.io.File;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import javax.management.JMException;
import org.apache.kafka.clients.admin.Admin;

/**
 * A real Kafka broker in a process of its own, run from Kafka's published jars, on 127.0.0.1.
 *
 * <p>{@code start()} formats the storage once and runs the broker. {@code stop()} and
 * {@code kill()} end the process and keep the data. {@code start()} or {@code restart()} then runs
 * the broker again with the same ports and data. {@code close()} ends the process and deletes the
 * data, unless the builder says that they stay. Logs always stay.
 *
 * <p>No broker outlives this JVM, however that ends ({@link ChildProcess}).
 */
public final class BrokerProcess implements AutoCloseable {
    private static final Duration START_TIMEOUT = Duration.ofSeconds(300);
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(90);
    private static final AtomicInteger COUNT = new AtomicInteger();
    private static final Set<BrokerProcess> ALIVE = ConcurrentHashMap.newKeySet();
    /** Formatted log directories, by version and roles. */
    private static final Map<String, Storage> FORMATTED = new ConcurrentHashMap<>();

    static {
        Runtime.getRuntime().addShutdownHook(new Thread(() -> ALIVE.forEach(BrokerProcess::close), "end-brokers"));
    }

    private final BrokerBuilder settings;
    private final SaslUsers users;
    private final Path home;
    private final Path data;
    private final BrokerLogs logs;
    private final int port;
    private final int controllerPort;
    private final int jmxPort;
    private final Object jmxLock = new Object();
    private Jmx jmx;
    private boolean formatted;
    private ChildProcess zooKeeper;
    private volatile boolean stopRequested;
    private volatile ChildProcess process;

    BrokerProcess(BrokerBuilder settings) throws IOException {
        this.settings = settings;
        this.users = new SaslUsers(settings.users);
        this.home = BuildTree.itTarget()
                .resolve("brokers")
                .resolve(settings.name + "-" + ProcessHandle.current().pid() + "-" + COUNT.incrementAndGet());
        this.data = settings.data == null ? home.resolve("data") : settings.data;
        this.logs = new BrokerLogs(home);
        this.port = Ports.free();
        this.controllerPort = settings.controllerPort == 0 ? Ports.free() : settings.controllerPort;
        this.jmxPort = Ports.free();
    }

    /** Defaults: the newest Kafka, 512 MiB of heap, no agent, and a plaintext listener. */
    public static BrokerBuilder builder(String name) {
        return new BrokerBuilder(name);
    }

    /**
     * Runs the broker and returns when it serves clients.
     *
     * @throws IOException with the end of its output, if it ends or does not serve within 300 s
     */
    public synchronized void start() throws IOException, InterruptedException {
        if (outcome() == Outcome.RUNNING) {
            throw new IllegalStateException(settings.name + " is already running");
        }
        formatOnce();
        List<String> command = new ArrayList<>(settings.launcher);
        command.addAll(java(settings.heapMb));
        if (!settings.asInProduction) {
            command.addAll(QuickStart.options(settings.java(), settings.version));
            // The agent asserts that it holds Kafka's locks.
            command.add("-ea:io.tollgate...");
        }
        // The collector and the pause goal that Kafka's own start script sets.
        command.addAll(List.of(
                "-server",
                "-XX:+UseG1GC",
                "-XX:MaxGCPauseMillis=20",
                "-XX:InitiatingHeapOccupancyPercent=35",
                "-XX:+ExitOnOutOfMemoryError"));
        command.addAll(List.of(
                "-Dcom.sun.management.jmxremote.port=" + jmxPort,
                "-Dcom.sun.management.jmxremote.rmi.port=" + jmxPort,
                "-Dcom.sun.management.jmxremote.host=127.0.0.1",
                "-Djava.rmi.server.hostname=127.0.0.1",
                "-Dcom.sun.management.jmxremote.authenticate=false",
                "-Dcom.sun.management.jmxremote.ssl=false"));
        if (settings.agent != null) {
            command.add("-javaagent:" + settings.agent);
        }
        command.addAll(settings.jvmArguments);
        if (settings.guest == null) {
            command.addAll(List.of("kafka.Kafka", propertiesFile().toString()));
        } else {
            settings.guest.formatOnce();
            command.addAll(List.of(
                    OneJvm.class.getName(),
                    propertiesFile().toString(),
                    settings.guest.propertiesFile().toString()));
        }
        stopRequested = false;
        closeJmx();
        process = ChildProcess.start(command, home, outputFile());
        ALIVE.add(this);
        awaitReady();
    }

    /** Gives a stopped broker an empty disk, which its next start formats. */
    public synchronized void replaceDisk() {
        formatted = false;
    }

    private void formatOnce() throws IOException, InterruptedException {
        if (!formatted) {
            deleteData();
            format();
            formatted = true;
        }
    }

    private List<String> java(int heapMb) {
        return List.of(
                settings.java().resolve("bin/java").toString(),
                "-Xmx" + heapMb + "m",
                "-Dlog4j2.configurationFile=" + home.resolve("log4j2.properties"),
                "-cp",
                BuildTree.brokerClassPath(settings.version)
                        + (settings.guest == null ? "" : File.pathSeparator + BuildTree.classes()));
    }

    /** Runs Kafka's storage tool for the first broker of a version and role. Others get a copy. */
    private void format() throws IOException, InterruptedException {
        Files.createDirectories(home);
        Files.writeString(
                propertiesFile(),
                BrokerSettings.render(
                        settings.roles, settings.zooKeeper, port, controllerPort, data, users, settings.properties));
        Files.writeString(home.resolve("log4j2.properties"), BrokerSettings.log4j(logFile()));
        if (settings.zooKeeper) {
            startZooKeeper();
            return;
        }
        String kind = settings.version + " " + settings.roles;
        synchronized (FORMATTED) {
            if (!FORMATTED.containsKey(kind)) {
                runStorageTool();
                FORMATTED.put(kind, Storage.read(data));
                return;
            }
        }
        FORMATTED.get(kind).write(data, settings.clusterId, settings.properties.getOrDefault("node.id", "1"));
    }

    /** It runs until {@link #close}, also while the broker does not. */
    private void startZooKeeper() throws IOException, InterruptedException {
        Path properties = home.resolve("zookeeper.properties");
        Files.write(
                properties,
                List.of(
                        "dataDir=" + BrokerSettings.escaped(zooKeeperData().toString()),
                        "clientPort=" + controllerPort,
                        "clientPortAddress=127.0.0.1",
                        "admin.enableServer=false"));
        List<String> command = new ArrayList<>(
                List.of(settings.java().resolve("bin/java").toString(), "-Xmx64m", "-Dlog4j2.level=ERROR"));
        command.addAll(QuickStart.options(settings.java(), settings.version));
        command.addAll(List.of(
                "-cp",
                BuildTree.brokerClassPath(settings.version),
                "org.apache.zookeeper.server.quorum.QuorumPeerMain",
                properties.toString()));
        zooKeeper = ChildProcess.start(command, home, outputFile());
    }

    private void runStorageTool() throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(java(128));
        command.addAll(List.of(
                // The tool ends before the second compiler pays.
                "-XX:TieredStopAtLevel=1",
                "kafka.tools.StorageTool",
                "format",
                "-t",
                settings.clusterId,
                "-c",
                propertiesFile().toString()));
        ChildProcess format = ChildProcess.start(command, home, outputFile());
        if (!format.waitFor(START_TIMEOUT) || format.exitCode() != 0) {
            format.signal("KILL");
            throw new IOException("formatting the storage of " + settings.name + " failed:\n" + logs.troubles());
        }
    }

    private void awaitReady() throws IOException, InterruptedException {
        long deadline = System.nanoTime() + START_TIMEOUT.toNanos();
        while (!Files.isRegularFile(logFile()) || !serves()) {
            if (!process.isAlive()) {
                throw new IOException(
                        settings.name + " ended at start with code " + process.exitCode() + ":\n" + logs.troubles());
            }
            if (System.nanoTime() > deadline) {
                kill();
                throw new IOException(settings.name + " does not serve after " + START_TIMEOUT.toSeconds() + " s:\n"
                        + logs.troubles());
            }
            Thread.sleep(100);
        }
    }

    private boolean serves() throws InterruptedException {
        if (!isListening()) {
            return false;
        }
        if (!settings.servesClients()) {
            return true;
        }
        try (Admin admin = admin()) {
            return !admin.describeCluster().nodes().get(5, TimeUnit.SECONDS).isEmpty();
        } catch (ExecutionException | TimeoutException e) {
            return false;
        }
    }

    private boolean isListening() {
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress("127.0.0.1", settings.servesClients() ? port : controllerPort), 1_000);
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    /** Ends the broker with SIGTERM, and with SIGKILL if it still runs after 90 s. */
    public void stop() throws InterruptedException {
        end("TERM");
    }

    /** Ends the broker with SIGKILL: no shutdown, no snapshot. */
    public void kill() {
        endQuietly("KILL");
    }

    private void endQuietly(String signal) {
        try {
            end(signal);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void end(String signal) throws InterruptedException {
        ChildProcess running = process;
        if (running == null) {
            return;
        }
        closeJmx();
        if (running.isAlive()) {
            stopRequested = true;
            running.signal(signal);
            if (!running.waitFor(STOP_TIMEOUT)) {
                running.signal("KILL");
                running.waitFor(STOP_TIMEOUT);
            }
        }
        ALIVE.remove(this);
    }

    /** Stops the broker with SIGTERM and starts it again on its data. */
    public void restart() throws IOException, InterruptedException {
        stop();
        start();
    }

    /** Ends the broker and deletes its data, unless it was built to keep them; its logs stay. */
    @Override
    public void close() {
        // JaCoCo writes its counts in a shutdown hook.
        endQuietly(Boolean.getBoolean("it.coverage") ? "TERM" : "KILL");
        if (zooKeeper != null) {
            zooKeeper.signal("KILL");
        }
        if (!settings.keepsData) {
            deleteData();
        }
    }

    private void deleteData() {
        delete(data);
        delete(zooKeeperData());
    }

    private static void delete(Path directory) {
        try (Stream<Path> files = Files.walk(directory)) {
            files.sorted(Comparator.reverseOrder())
                    .forEach(file -> file.toFile().delete());
        } catch (IOException ignored) {
            // There are no data yet. If some could not be deleted, the next format reports them.
        }
    }

    public Outcome outcome() {
        ChildProcess last = process;
        if (last != null && last.isAlive()) {
            return Outcome.RUNNING;
        }
        if (last == null || stopRequested) {
            return Outcome.STOPPED;
        }
        return output().contains("java.lang.OutOfMemoryError") ? Outcome.OUT_OF_MEMORY : Outcome.CRASHED;
    }

    /**
     * @return the exit code of the last run; 128 + n if signal n ended it
     * @throws IllegalThreadStateException while the broker runs
     */
    public int exitCode() {
        return process.exitCode();
    }

    /** @return {@code 127.0.0.1:PORT} */
    public String bootstrap() {
        return "127.0.0.1:" + port;
    }

    public int port() {
        return port;
    }

    public int jmxPort() {
        return jmxPort;
    }

    public int controllerPort() {
        return controllerPort;
    }

    public String kafkaVersion() {
        return settings.version;
    }

    public SaslUsers users() {
        return users;
    }

    /** Its log directory, as {@code log.dirs} names it. */
    public Path data() {
        return data;
    }

    /** What the broker's loggers wrote. */
    public Path logFile() {
        return logs.log;
    }

    /** What the broker's process wrote to standard output and error, over all its runs. */
    public Path outputFile() {
        return logs.output;
    }

    private Path zooKeeperData() {
        return home.resolve("zookeeper");
    }

    private Path propertiesFile() {
        return home.resolve("server.properties");
    }

    /** @return the text of {@link #logFile()}, empty when there is none */
    public String log() {
        return BrokerLogs.read(logs.log);
    }

    /** @return the text of {@link #outputFile()}, empty when there is none */
    public String output() {
        return BrokerLogs.read(logs.output);
    }

    /**
     * Client settings for {@code user}: bootstrap address and log-in. On a plaintext broker the
     * name is not used.
     */
    public Properties clientSettings(String user) {
        Properties properties = users.clientSettings(user);
        properties.put("bootstrap.servers", bootstrap());
        if (settings.tls != null) {
            properties.putAll(settings.tls.clientSettings());
        }
        return properties;
    }

    /** A socket that is not connected yet. It speaks TLS if the broker does. */
    public Socket newSocket() throws IOException {
        return settings.tls == null ? new Socket() : settings.tls.newSocket();
    }

    /** An admin client of the broker's own user. */
    public Admin admin() {
        return SaslUsers.admin(clientSettings(SaslUsers.ADMIN), 20_000);
    }

    /** Creates a topic and waits until each partition has a leader that serves it. */
    public void createTopic(String topic, int partitions) throws InterruptedException {
        try (Admin admin = admin()) {
            Topics.create(admin, topic, partitions);
        }
    }

    /** Opens a JMX connection that the caller must close. */
    public Jmx openJmx() throws IOException {
        return new Jmx(jmxPort);
    }

    /** One JMX attribute. */
    public Object attribute(String objectName, String attribute) throws IOException, JMException {
        return ask(jmx -> jmx.attribute(objectName, attribute));
    }

    /** @see Jmx#producerIdCount() */
    public long producerIdCount() throws IOException, JMException {
        return ask(Jmx::producerIdCount);
    }

    private interface Question<T> {
        T ask(Jmx jmx) throws IOException, JMException;
    }

    /** Keeps the connection open for the next call. */
    private <T> T ask(Question<T> question) throws IOException, JMException {
        Jmx open;
        synchronized (jmxLock) {
            if (jmx == null) {
                jmx = openJmx();
            }
            open = jmx;
        }
        try {
            return question.ask(open);
        } catch (IOException e) {
            closeJmx();
            throw e;
        }
    }

    private void closeJmx() {
        synchronized (jmxLock) {
            if (jmx != null) {
                jmx.close();
                jmx = null;
            }
        }
    }
}
