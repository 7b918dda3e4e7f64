package io.tollgate.kafka.admit;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tollgate.kafka.broker.Batch;
import io.tollgate.kafka.broker.FakeBroker;
import io.tollgate.kafka.broker.Throttle;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;

/** A broker that leads the partitions 0 to 2, and keeps their producer state in a set. */
final class FakePartitions extends FakeBroker {
    record Request(String user, List<Batch> batches) {}

    final Set<List<Object>> state = new HashSet<>();
    final Set<Integer> led = new HashSet<>(Set.of(0, 1, 2));
    /** The throttle times of refused requests. */
    final List<Integer> refusals = new CopyOnWriteArrayList<>();

    RuntimeException failureToRefuse;
    RuntimeException failureToResubmit;
    boolean hasTold;
    String lastMessage;
    /** The log directory of all partitions, or null. */
    String logDirectory;

    int locksTaken;
    boolean canResubmit = true;
    final BlockingQueue<Object> resubmitted = new LinkedBlockingQueue<>();

    @Override
    public String user(Object request) {
        return ((Request) request).user;
    }

    @Override
    public long producerId(Object request) {
        if (failure != null) {
            throw failure;
        }
        long[] ids = ((Request) request)
                .batches.stream().mapToLong(Batch::producerId).distinct().toArray();
        return ids.length == 0 ? NONE : ids.length == 1 ? ids[0] : SEVERAL;
    }

    @Override
    public List<Batch> batches(Object request) {
        return ((Request) request).batches;
    }

    @Override
    public Presence presence(Batch batch) {
        locksTaken++;
        return !led.contains(batch.partition())
                ? Presence.NOT_LED
                : state.contains(List.<Object>of(batch.partition(), batch.producerId()))
                        ? Presence.PRESENT
                        : Presence.ABSENT;
    }

    @Override
    public Optional<String> logDirectory(Batch batch) {
        return Optional.ofNullable(logDirectory);
    }

    @Override
    public boolean canResubmit(Object request) {
        return canResubmit;
    }

    @Override
    public void resubmit(Object request) {
        if (failureToResubmit != null) {
            throw failureToResubmit;
        }
        resubmitted.add(request);
    }

    @Override
    public void refuse(Object request, short errorCode, String message, Throttle throttle) {
        if (failureToRefuse != null) {
            throw failureToRefuse;
        }
        boolean isLed = !(request instanceof Request produce)
                || produce.batches.stream().anyMatch(batch -> led.contains(batch.partition()));
        assertEquals(isLed ? RefusalCode.REQUEST_TIMED_OUT : RefusalCode.NOT_LEADER_OR_FOLLOWER, errorCode);
        refusals.add(Math.max(throttle.toldMs(), throttle.mutedMs()));
        hasTold = throttle.toldMs() > 0;
        lastMessage = message;
    }

    /** Does what Kafka does with a request that passes. */
    void append(Request request) {
        request.batches.forEach(batch -> state.add(List.<Object>of(batch.partition(), batch.producerId())));
    }
}
