package io.tollgate.it.cluster;

import io.tollgate.it.broker.BrokerCluster;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.client.BatchSender;
import io.tollgate.it.client.TransactionalIds;
import io.tollgate.it.versions.OldTransaction;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.protocol.Errors;

/**
 * Floods each broker of a cluster with all that producers can bring, until it is closed. Each flood
 * has a user of its own. It waits for no throttle time, but connects again.
 */
final class MixedFloods implements AutoCloseable {
    /** Each broker leads all partitions of one topic. */
    static final int PARTITIONS = 40;

    private static final int TIMEOUT_MS = 900_000;
    private static final short INIT_VERSION = 4;
    private static final long PAUSE_MS = 100;

    enum Kind {
        ENTRIES(1, 200),
        NUMBERED_CLIENT_IDS(1, 20),
        TRANSACTIONAL_IDS(6, 0),
        WIDE_TRANSACTIONS(3, 0),
        VERIFICATIONS(3, 0);

        /** To each broker. A request that waits for other brokers needs several. */
        private final int connections;
        /** Between two requests, so that a quick flood leaves the processors to the others. */
        private final int pauseMs;

        Kind(int connections, int pauseMs) {
            this.connections = connections;
            this.pauseMs = pauseMs;
        }
    }

    private final List<Thread> threads = new ArrayList<>();
    private final AtomicLong numbers = new AtomicLong(1L << 40);
    private final Map<Kind, AtomicLong> passed = new EnumMap<>(Kind.class);
    private final Map<Kind, AtomicLong> refused = new EnumMap<>(Kind.class);
    private final ConcurrentLinkedQueue<RuntimeException> failures = new ConcurrentLinkedQueue<>();
    private volatile boolean isClosed;

    MixedFloods(BrokerCluster cluster) {
        for (Kind kind : Kind.values()) {
            passed.put(kind, new AtomicLong());
            refused.put(kind, new AtomicLong());
        }
        for (Kind kind : Kind.values()) {
            for (int n = 0; n < kind.connections * cluster.size(); n++) {
                int id = 1 + n % cluster.size();
                BrokerProcess broker = cluster.node(id);
                String topic = topicOf(id);
                Thread thread = new Thread(() -> run(kind, broker, topic), "flood-" + kind + "-" + id);
                thread.setDaemon(true);
                thread.start();
                threads.add(thread);
            }
        }
    }

    static String topicOf(int leader) {
        return "flooded-" + leader;
    }

    long passed(Kind kind) {
        return passed.get(kind).get();
    }

    long refused(Kind kind) {
        return refused.get(kind).get();
    }

    List<RuntimeException> failures() {
        return List.copyOf(failures);
    }

    private void run(Kind kind, BrokerProcess broker, String topic) {
        while (!isClosed) {
            try (BatchSender client = new BatchSender(broker, kind.name(), "127.0.0.2")) {
                Errors error = Errors.NONE;
                while (!isClosed && (error == Errors.NONE || error == Errors.NOT_COORDINATOR)) {
                    error = send(kind, client, topic, numbers.incrementAndGet());
                    passed.get(kind).addAndGet(error == Errors.NONE ? 1 : 0);
                    LockSupport.parkNanos(kind.pauseMs * 1_000_000L);
                }
                refused.get(kind).addAndGet(isRefusal(error) ? 1 : 0);
            } catch (IOException brokerIsDown) {
                // It comes back.
            } catch (RuntimeException e) {
                failures.add(e);
                return;
            }
            try {
                Thread.sleep(PAUSE_MS);
            } catch (InterruptedException e) {
                return;
            }
        }
    }

    /** Kafka gives these answers, too, but only while a leader changes. */
    private static boolean isRefusal(Errors error) {
        return error == Errors.REQUEST_TIMED_OUT
                || error == Errors.COORDINATOR_LOAD_IN_PROGRESS
                || error == Errors.CONCURRENT_TRANSACTIONS;
    }

    /** The names are long only to make the floods quick. */
    private static Errors send(Kind kind, BatchSender client, String topic, long number) throws IOException {
        switch (kind) {
            case ENTRIES:
                return client.send(topic, PARTITIONS, number, 0).error();
            case NUMBERED_CLIENT_IDS:
                client.connection().setClientId("producer-" + number + "n".repeat(8_000));
                return client.send(topic, number, 0).error();
            case TRANSACTIONAL_IDS:
                return Errors.forCode(
                        init(client, number + "\u20ac" + "n".repeat(30_000)).errorCode());
            case WIDE_TRANSACTIONS:
                return openTransaction(client, topic, "wide-" + number);
            default:
                // No coordinator knows this producer.
                Errors error = client.sendTransactional("unknown-" + number, topic, PARTITIONS, number, (short) 0)
                        .error();
                return error == Errors.INVALID_PRODUCER_ID_MAPPING ? Errors.NONE : error;
        }
    }

    private static InitProducerIdResponseData init(BatchSender client, String id) throws IOException {
        return TransactionalIds.ask(client.connection(), id, INIT_VERSION, TIMEOUT_MS);
    }

    private static Errors openTransaction(BatchSender client, String topic, String id) throws IOException {
        InitProducerIdResponseData granted = init(client, id);
        Errors error = Errors.forCode(granted.errorCode());
        if (error == Errors.NONE) {
            error = new OldTransaction(client.connection(), id, granted.producerId(), granted.producerEpoch())
                    .add(topic, 0, PARTITIONS)
                    .error();
        }
        return error != Errors.NONE
                ? error
                : client.sendTransactional(id, topic, PARTITIONS, granted.producerId(), granted.producerEpoch())
                        .error();
    }

    @Override
    public String toString() {
        return "passed " + passed + ", refused " + refused;
    }

    @Override
    public void close() {
        isClosed = true;
        threads.forEach(Thread::interrupt);
    }
}
