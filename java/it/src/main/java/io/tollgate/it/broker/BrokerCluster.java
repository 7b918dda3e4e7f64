package io.tollgate.it.broker;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.ElectionNotNeededException;
import org.apache.kafka.common.errors.PreferredLeaderNotAvailableException;
import org.apache.kafka.common.errors.RetriableException;

/**
 * A KRaft cluster of real brokers. Each node has a process of its own ({@link BrokerProcess}), and
 * is broker and controller unless its builder names other roles. The brokers are the nodes 1 to n.
 * Topics have n replicas, of which n - 1 must be in sync for writes.
 */
public final class BrokerCluster implements AutoCloseable {
    /** The Kafka version that {@code make test-cluster KAFKA=...} asks for. */
    public static final String VERSION = System.getProperty("tollgate.cluster.version", BrokerBuilder.NEWEST);

    /** Limit for each wait. It is generous, because tests do not judge how fast a cluster is. */
    private static final long PATIENCE_S = 180;

    private final List<BrokerProcess> nodes = new ArrayList<>();

    private final int brokers;

    private BrokerCluster(int brokers) {
        this.brokers = brokers;
    }

    /** Builds the nodes and starts them. */
    public static BrokerCluster start(int size, Function<Integer, BrokerBuilder> node)
            throws IOException, InterruptedException {
        BrokerCluster cluster = build(size, node);
        try {
            cluster.start();
        } catch (Throwable e) {
            cluster.close();
            throw e;
        }
        return cluster;
    }

    /**
     * @param size all nodes: 2 or more brokers, and then any that are only controllers
     * @param node makes the builder for a node ID; the settings of the cluster are added to it
     */
    public static BrokerCluster build(int size, Function<Integer, BrokerBuilder> node) throws IOException {
        List<BrokerBuilder> builders =
                IntStream.rangeClosed(1, size).boxed().map(node).toList();
        int brokers =
                (int) builders.stream().filter(BrokerBuilder::servesClients).count();
        List<Integer> ports = new ArrayList<>();
        for (int id = 1; id <= size; id++) {
            ports.add(Ports.free());
        }
        String voters = IntStream.rangeClosed(1, size)
                .filter(id -> builders.get(id - 1).isController())
                .mapToObj(id -> id + "@127.0.0.1:" + ports.get(id - 1))
                .collect(Collectors.joining(","));
        String clusterId = Uuid.randomUuid().toString();
        String all = Integer.toString(brokers);
        String most = Integer.toString(brokers - 1);
        BrokerCluster cluster = new BrokerCluster(brokers);
        for (int id = 1; id <= size; id++) {
            cluster.nodes.add(builders.get(id - 1)
                    .clusterId(clusterId)
                    .controllerPort(ports.get(id - 1))
                    .property("node.id", Integer.toString(id))
                    .property("controller.quorum.voters", voters)
                    .property("default.replication.factor", all)
                    .property("min.insync.replicas", most)
                    .property("offsets.topic.replication.factor", all)
                    .property("transaction.state.log.replication.factor", all)
                    .property("transaction.state.log.min.isr", most)
                    .property("share.coordinator.state.topic.replication.factor", all)
                    .property("share.coordinator.state.topic.min.isr", most)
                    .build());
        }
        return cluster;
    }

    /** Starts all nodes at the same time, because a single one has no quorum. */
    public void start() throws IOException, InterruptedException {
        ExecutorService threads = Executors.newFixedThreadPool(nodes.size());
        try {
            List<Callable<Void>> starts = new ArrayList<>();
            nodes.forEach(node -> starts.add(() -> {
                node.start();
                return null;
            }));
            for (Future<Void> start : threads.invokeAll(starts)) {
                start.get();
            }
        } catch (ExecutionException e) {
            throw e.getCause() instanceof IOException failure ? failure : new IOException(e.getCause());
        } finally {
            threads.shutdownNow();
        }
    }

    /** The number of brokers. */
    public int size() {
        return brokers;
    }

    /** @param id 1 to {@link #size()} */
    public BrokerProcess node(int id) {
        return nodes.get(id - 1);
    }

    /** Client settings for {@code user} that name all brokers. */
    public Properties clientSettings(String user) {
        Properties properties = nodes.get(0).clientSettings(user);
        properties.put(
                "bootstrap.servers",
                nodes.stream().limit(brokers).map(BrokerProcess::bootstrap).collect(Collectors.joining(",")));
        return properties;
    }

    /** An admin client that also works while one node is down. */
    public Admin admin() {
        return SaslUsers.admin(clientSettings(SaslUsers.ADMIN), 60_000);
    }

    /** The replicas of a partition, {@code leader} first and the others in turn. */
    public List<Integer> replicas(int leader) {
        return IntStream.range(0, size())
                .mapToObj(i -> (leader - 1 + i) % size() + 1)
                .toList();
    }

    /**
     * Creates a topic in which each node leads {@code partitionsEach} partitions. Node 1 leads the
     * first ones, then comes node 2.
     */
    public void createTopic(String topic, int partitionsEach) throws InterruptedException {
        Map<Integer, List<Integer>> replicas = new HashMap<>();
        for (int partition = 0; partition < partitionsEach * size(); partition++) {
            replicas.put(partition, replicas(partition / partitionsEach + 1));
        }
        try (Admin admin = admin()) {
            Topics.create(admin, topic, replicas, size() - 1);
        }
    }

    /** Waits until every replica of the topic is in sync. */
    public void awaitInSync(Admin admin, String topic) throws Exception {
        await(
                topic + " to be in sync",
                () -> partitions(admin, topic).stream()
                        .allMatch(partition ->
                                partition.isr().size() == partition.replicas().size()));
    }

    /** Elects the preferred leader of each partition, and waits until it leads. */
    public void leadAsPreferred(Admin admin, String topic) throws Exception {
        Set<TopicPartition> all = partitions(admin, topic).stream()
                .map(partition -> new TopicPartition(topic, partition.partition()))
                .collect(Collectors.toSet());
        await(topic + " to be led as preferred", () -> {
            for (Optional<Throwable> answer : admin.electLeaders(ElectionType.PREFERRED, all)
                    .partitions()
                    .get(PATIENCE_S, TimeUnit.SECONDS)
                    .values()) {
                // A replica that is not in sync yet can't be elected. Ask again.
                if (answer.isPresent()
                        && !(answer.get() instanceof ElectionNotNeededException)
                        && !(answer.get() instanceof RetriableException)
                        && !(answer.get() instanceof PreferredLeaderNotAvailableException)) {
                    throw new IllegalStateException(answer.get());
                }
            }
            return partitions(admin, topic).stream()
                    .allMatch(partition -> partition.leader() != null
                            && partition.leader().id()
                                    == partition.replicas().get(0).id());
        });
        // The metadata names a leader before it serves.
        Topics.awaitLeaders(admin, topic, all.size());
    }

    /** Makes the next replica of each partition its preferred leader, and waits until it leads. */
    public void moveLeaders(Admin admin, String topic) throws Exception {
        reassign(admin, topic, now -> replicas(now.get(1)));
    }

    /**
     * Changes the replicas of each partition, and waits until the first one leads.
     *
     * @param change gets the replicas of a partition, and returns the new ones
     */
    public void reassign(Admin admin, String topic, UnaryOperator<List<Integer>> change) throws Exception {
        Map<TopicPartition, Optional<NewPartitionReassignment>> order = new HashMap<>();
        for (TopicPartitionInfo partition : partitions(admin, topic)) {
            List<Integer> now = partition.replicas().stream().map(Node::id).toList();
            order.put(
                    new TopicPartition(topic, partition.partition()),
                    Optional.of(new NewPartitionReassignment(change.apply(now))));
        }
        admin.alterPartitionReassignments(order).all().get(PATIENCE_S, TimeUnit.SECONDS);
        await(
                "the new order of " + topic + "'s replicas",
                () -> partitions(admin, topic).stream()
                        .allMatch(partition -> partition.replicas().stream()
                                .map(Node::id)
                                .toList()
                                .equals(order.get(new TopicPartition(topic, partition.partition()))
                                        .orElseThrow()
                                        .targetReplicas())));
        leadAsPreferred(admin, topic);
    }

    public List<TopicPartitionInfo> partitions(Admin admin, String topic)
            throws InterruptedException, ExecutionException, TimeoutException {
        return admin.describeTopics(List.of(topic))
                .allTopicNames()
                .get(PATIENCE_S, TimeUnit.SECONDS)
                .get(topic)
                .partitions();
    }

    /** Waits for something that may take minutes on a busy machine. */
    public static void await(String what, Callable<Boolean> reached) throws Exception {
        new Wait(Duration.ofSeconds(PATIENCE_S), Duration.ofMillis(200)).until(what, reached);
    }

    @Override
    public void close() {
        nodes.forEach(BrokerProcess::close);
    }
}
