package io.tollgate.measure;

import io.tollgate.it.broker.BrokerBuilder;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.Jmx;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** A broker with a producer for each {@link CostShape}. Not thread-safe. */
final class CostSide implements AutoCloseable {
    /**
     * The logs are kept here if possible, because the load of a disk would hide the agent's cost.
     */
    private static final Path MEMORY = Path.of("/dev/shm");

    private final BrokerProcess broker;
    private final Jmx jmx;
    private final Map<CostShape, KafkaProducer<byte[], byte[]>> producers = new HashMap<>();

    private CostSide(BrokerProcess broker) throws IOException {
        this.broker = broker;
        this.jmx = broker.openJmx();
    }

    static CostSide start(BrokerBuilder builder) throws Exception {
        if (Files.isWritable(MEMORY)) {
            builder.data(Files.createTempDirectory(MEMORY, "tollgate-cost"));
        }
        // Delete old segments early, so that a run needs little room.
        BrokerProcess broker = builder.asInProduction()
                .property("log.segment.bytes", "67108864")
                .property("log.retention.bytes", "67108864")
                .property("log.retention.check.interval.ms", "5000")
                .property("log.segment.delete.delay.ms", "1000")
                .start();
        try {
            CostSide side = new CostSide(broker);
            for (CostShape shape : CostShape.ALL) {
                broker.createTopic(shape.name(), 1);
                side.producers.put(shape, side.producer(shape));
            }
            return side;
        } catch (Throwable e) {
            broker.close();
            throw e;
        }
    }

    private KafkaProducer<byte[], byte[]> producer(CostShape shape) {
        Properties settings = broker.clientSettings("");
        settings.put("batch.size", Integer.toString(shape.batchBytes()));
        settings.put("linger.ms", Integer.toString(shape.lingerMs()));
        // Little can wait in the client, so the measurement begins and ends at the broker.
        settings.put("buffer.memory", "262144");
        settings.put("metric.reporters", "");
        return new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
    }

    void run(CostShape shape, Duration duration) {
        KafkaProducer<byte[], byte[]> producer = producers.get(shape);
        AtomicReference<Exception> failed = new AtomicReference<>();
        byte[] value = new byte[shape.recordBytes()];
        long start = System.nanoTime();
        long end = start + duration.toNanos();
        long due = start;
        for (long sent = 1; due < end; sent++) {
            for (long wait; (wait = due - System.nanoTime()) > 0; ) {
                LockSupport.parkNanos(wait);
            }
            producer.send(new ProducerRecord<>(shape.name(), value), (metadata, error) -> {
                if (error != null) {
                    failed.set(error);
                }
            });
            due = shape.isPaced() ? start + sent * 1_000_000_000L / shape.perSecond() : System.nanoTime();
        }
        producer.flush();
        if (failed.get() != null) {
            throw new AssertionError(shape.name() + ": a record was not acknowledged", failed.get());
        }
    }

    BrokerProcess broker() {
        return broker;
    }

    Jmx jmx() {
        return jmx;
    }

    @Override
    public void close() {
        producers.values().forEach(producer -> producer.close(Duration.ZERO));
        jmx.close();
        broker.close();
    }
}
