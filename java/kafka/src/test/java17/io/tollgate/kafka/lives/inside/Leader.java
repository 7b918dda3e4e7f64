package io.tollgate.kafka.lives.inside;

import io.tollgate.kafka.broker.Batch;
import io.tollgate.kafka.broker.Coordinator;
import io.tollgate.kafka.broker.FakeBroker;
import io.tollgate.kafka.broker.HeapAdapter;
import io.tollgate.kafka.broker.ProducerState;
import io.tollgate.kafka.broker.QuotaSensors;
import io.tollgate.kafka.broker.Throttle;
import io.tollgate.kafka.config.Settings;
import io.tollgate.kafka.lives.Agent.Answer;
import io.tollgate.kafka.lives.RawBatch;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/**
 * A broker that leads Kafka's real logs, in the place of KafkaApis. All requests come from one
 * client. It coordinates no transaction and has no client quotas: the random floods have those.
 */
final class Leader extends FakeBroker implements HeapAdapter, Coordinator, QuotaSensors {
    static final class Request {
        private final AnyLog log;
        private final RawBatch batch;
        Answer answer = Answer.PASSES;

        Request(AnyLog log, RawBatch batch) {
            this.log = log;
            this.batch = batch;
        }
    }

    boolean isStarting;

    private Settings settings;
    /** Null unless the agent listens. */
    private Consumer<Settings> listener;

    void change(Map<String, String> stored) {
        if (listener != null) {
            settings = settings.change(stored).settings();
            listener.accept(settings);
        }
    }

    @Override
    public void listen(Settings atStart, Consumer<Settings> changed) {
        settings = atStart;
        listener = changed;
    }

    @Override
    public long producerId(Object request) {
        long id = ((Request) request).batch.producerId();
        // Kafka takes each negative ID for none.
        return id < 0 ? NONE : id;
    }

    @Override
    public List<Batch> batches(Object request) {
        RawBatch batch = ((Request) request).batch;
        return List.of(new Batch(((Request) request).log, 0, batch.producerId(), batch.sequence(), batch.records()));
    }

    @Override
    public String topic(Batch batch) {
        return ((AnyLog) batch.topic()).name().replace("-0", "");
    }

    @Override
    public boolean isTransactional(Object request) {
        return ((Request) request).batch.kind() == RawBatch.Kind.TRANSACTIONAL;
    }

    @Override
    public Presence presence(Batch batch) {
        return ((AnyLog) batch.topic()).lookup(batch.producerId()).isPresent() ? Presence.PRESENT : Presence.ABSENT;
    }

    @Override
    public boolean isInTransaction(Batch batch) {
        return ((AnyLog) batch.topic())
                .lookup(batch.producerId())
                .filter(entry -> entry.currentTxnFirstOffset().isPresent())
                .isPresent();
    }

    @Override
    public Optional<String> logDirectory(Batch batch) {
        return Optional.of(((AnyLog) batch.topic()).logDirectory());
    }

    @Override
    public void refuse(Object request, short errorCode, String message, Throttle throttle) {
        ((Request) request).answer = throttle.toldMs() > 0 ? Answer.NO_ROOM : Answer.NOT_NEXT;
    }

    @Override
    public HeapAdapter heap() {
        return this;
    }

    @Override
    public boolean isStarting() {
        return isStarting;
    }

    @Override
    public int leaderEpoch(ProducerState log) {
        return 0;
    }

    @Override
    public int replicasIfLeader(ProducerState log) {
        return 1;
    }

    @Override
    public String unbounded() {
        return "nothing";
    }

    @Override
    public boolean mayLead(ProducerState log) {
        return true;
    }

    @Override
    public Coordinator coordinator() {
        return this;
    }

    @Override
    public Count count() {
        return new Count(0, 0);
    }

    @Override
    public Bytes measure(boolean freesTables) {
        return new Bytes(0, 0, 0);
    }

    @Override
    public QuotaSensors sensors() {
        return this;
    }

    @Override
    public void watch(LongConsumer change) {}

    @Override
    public void unwatch() {}

    @Override
    public Swept removeIdle(int max, long wallMs) {
        return new Swept(0, true);
    }

    @Override
    public void setOverShare(boolean isOver) {}

    @Override
    public int bytesAddedBy(Object request) {
        return 0;
    }
}
