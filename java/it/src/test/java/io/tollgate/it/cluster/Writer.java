package io.tollgate.it.cluster;

import io.tollgate.it.broker.BrokerCluster;
import io.tollgate.it.client.Producers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;

/**
 * A real KafkaProducer that writes to one partition in bursts. Writer n sends "n:0", "n:1" and so
 * on. Each message is a batch of its own, and a whole burst is in flight at once. Every third
 * transaction is aborted, and its messages begin with {@value #ABORTED}. For one thread at a time.
 */
final class Writer implements AutoCloseable {
    static final String ABORTED = "aborted";

    /** As many batches as Kafka remembers of a producer. */
    private static final int BURST = 5;

    /** Even a batch of size 0 has about 20 bytes to spare. With this key no second message fits. */
    private static final String KEY = "k".repeat(32);

    /** For a test in which answers are lost, or in which the writer is refused. */
    static final int LONG_PATIENCE_MS = 300_000;

    enum Kind {
        IDEMPOTENT,
        /** Each burst is a transaction. */
        TRANSACTIONAL,
        /** A transaction begins with one burst, and ends with the next. */
        LEAVES_OPEN
    }

    final int number;
    final Kind kind;
    final int partition;
    private final String topic;
    private final KafkaProducer<String, String> producer;
    private int transactions;
    private boolean isAborting;
    private boolean isOpen;
    private volatile boolean wasThrottled;
    private int messages;
    private int abortedMessages;

    Writer(BrokerCluster cluster, String user, String topic, int partition, int number, Kind kind, int patienceMs) {
        this.number = number;
        this.kind = kind;
        this.partition = partition;
        this.topic = topic;
        String patience = Integer.toString(patienceMs);
        Properties settings = Producers.settings(
                cluster.node(1),
                user,
                Map.of("client.id", clientId(), "delivery.timeout.ms", patience, "max.block.ms", patience));
        settings.putAll(cluster.clientSettings(user));
        if (kind != Kind.IDEMPOTENT) {
            settings.put("transactional.id", clientId());
            // The longest that brokers allow.
            settings.put("transaction.timeout.ms", "900000");
        }
        producer = new KafkaProducer<>(settings);
        if (kind != Kind.IDEMPOTENT) {
            producer.initTransactions();
        }
    }

    String clientId() {
        return "writer-" + number;
    }

    /**
     * Returns when the burst is acknowledged.
     *
     * @throws ExecutionException if a message failed
     */
    void burst() throws InterruptedException, ExecutionException {
        if (isOpen) {
            send();
            finish();
        }
        if (kind != Kind.IDEMPOTENT) {
            producer.beginTransaction();
            isOpen = true;
            isAborting = (number + transactions++) % 3 == 0;
        }
        send();
        if (kind == Kind.TRANSACTIONAL) {
            finish();
        }
        // The client's metric covers only the last minute.
        wasThrottled = wasThrottled();
    }

    private void send() throws InterruptedException, ExecutionException {
        List<Future<RecordMetadata>> answers = new ArrayList<>();
        for (int i = 0; i < BURST; i++) {
            String value = isAborting ? ABORTED + ":" + number + ":" + abortedMessages++ : number + ":" + messages++;
            answers.add(producer.send(new ProducerRecord<>(topic, partition, KEY, value)));
        }
        for (Future<RecordMetadata> answer : answers) {
            answer.get();
        }
    }

    /** Ends the open transaction, if there is one. */
    void finish() {
        if (isOpen && isAborting) {
            producer.abortTransaction();
        } else if (isOpen) {
            producer.commitTransaction();
        }
        isOpen = false;
    }

    /** Those that a consumer must see after {@link #finish}. */
    int messages() {
        return messages;
    }

    int abortedMessages() {
        return abortedMessages;
    }

    long batchesSentAgain() {
        return (long) Producers.metric(producer, "record-retry-total");
    }

    /** Whether a leader has ever told it to wait. A coordinator does not tell this client. */
    boolean wasThrottled() {
        return wasThrottled || Producers.metric(producer, "produce-throttle-time-max") > 0;
    }

    @Override
    public void close() {
        producer.close(Duration.ZERO);
    }
}
