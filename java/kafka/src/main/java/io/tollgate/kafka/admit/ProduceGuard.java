package io.tollgate.kafka.admit;

import io.tollgate.kafka.admit.Produce.Write;
import io.tollgate.kafka.admit.ProducerIdQuota.Sender;
import io.tollgate.kafka.admit.Verdict.Refuse;
import io.tollgate.kafka.admit.heap.HeapGuard;
import io.tollgate.kafka.admit.heap.NewEntries;
import io.tollgate.kafka.admit.heap.Requester;
import io.tollgate.kafka.admit.seen.OldProducers;
import io.tollgate.kafka.broker.Batch;
import io.tollgate.kafka.broker.BrokerAdapter;
import io.tollgate.kafka.broker.BrokerAdapter.Presence;
import io.tollgate.kafka.broker.Opening;
import io.tollgate.kafka.broker.Throttle;
import io.tollgate.kafka.config.Capability;
import io.tollgate.kafka.config.CurrentMode;
import io.tollgate.kafka.config.Setting;
import io.tollgate.kafka.log.Faults;
import io.tollgate.kafka.report.Context;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.LongSupplier;

/**
 * Decides on the produce requests of one broker. A request passes or is refused as a whole.
 *
 * <p>The decision, cheapest checks first:
 *
 * <ol>
 *   <li>The request has no producer ID: pass.
 *   <li>The engine knows the producer ID, and none of its batches was refused recently: pass. This
 *       is one native call, without allocation in Java. Once a layer period the engine records the
 *       ID again, and may wait for memory then. But while open transactions endanger the heap, a
 *       transactional request goes on.
 *   <li>From here on, only the batches count that the user may write ({@link Produce}).
 *   <li>A batch would be its producer's first in a partition, and overtake one that was refused
 *       ({@link RefusedBatches}): refuse, without a charge.
 *   <li>It would open a transaction in further partitions, and the heap has no room for this
 *       client's: refuse.
 *   <li>One of its partitions has the producer ID, or another replica here has or had it in a topic
 *       that the user may write to: remember it without a charge, and pass. So nobody is charged
 *       again after a restart or a leader move.
 *   <li>This broker leads none of its partitions: pass. Kafka refuses it, and the leader charges
 *       it.
 *   <li>The heap is in danger, or the disk of one of its partitions is full, and this client adds
 *       too much ({@link HeapGuard}): refuse.
 *   <li>A token comes soon, and it is no transaction: let the request wait for it ({@link
 *       DelayedRequests}).
 *   <li>Charge the quota. Over the quota: refuse until its turn ({@link Turns}), but a transaction
 *       not for long ({@link TransactionalWaits}).
 * </ol>
 */
final class ProduceGuard implements AutoCloseable {
    /**
     * A refused batch is expected back for the longest throttle time and this long. With the
     * default settings that is less than the delivery timeout of Java clients. It must end: if
     * the client gave up that batch, those behind it would be refused for ever.
     */
    private static final long RETURN_MS = 60_000;

    /**
     * If a client is not told the throttle time, its next request waits at the broker. This bound
     * keeps that wait below its request timeout (30 s by default).
     */
    private static final int MAX_UNTOLD_MS = 25_000;

    /** @param entries those that its batches would add on this broker */
    private record NewProducer(long id, NewEntries entries) {}

    private final LongSupplier clock;
    private final BrokerAdapter broker;
    private final CurrentMode mode;
    private final Faults faults;
    private final ProducerIdQuota quota;
    private final TransactionalWaits waits;
    private final OldProducers oldProducers;
    private final HeapGuard heap;
    private final NewTransactionalIds newTransactionalIds;
    private final HeldConnections held;
    private final Turns turns;
    private final RefusedBatches refused;
    private final DelayedRequests delayed;

    ProduceGuard(
            Context context,
            BrokerAdapter broker,
            ProducerIdQuota quota,
            TransactionalWaits waits,
            Users users,
            OldProducers oldProducers,
            HeapGuard heap,
            NewTransactionalIds newTransactionalIds,
            HeldConnections held) {
        this.clock = context.clock();
        this.broker = broker;
        this.mode = context.mode();
        this.faults = context.faults();
        this.quota = quota;
        this.waits = waits;
        this.oldProducers = oldProducers;
        this.heap = heap;
        this.newTransactionalIds = newTransactionalIds;
        this.held = held;
        this.turns = new Turns(context, quota);
        this.refused = new RefusedBatches(context.settings().whole(Setting.MAX_THROTTLE) + RETURN_MS);
        this.delayed = new DelayedRequests(context, broker, quota, users, held, this::refuseDelayed);
    }

    void start() {
        delayed.start();
    }

    /** @return true if the request was refused, or waits for a token */
    boolean intercept(Object request) {
        boolean hasWaited = delayed.remove(request);
        long producerId = broker.producerId(request);
        if (producerId == BrokerAdapter.NONE) {
            return false;
        }
        long nowMs = clock.getAsLong();
        String user = broker.user(request);
        boolean mayOvertake = producerId == BrokerAdapter.SEVERAL || refused.contains(user, producerId);
        boolean isFree = hasWaited || !mode.allows(Capability.WATCH);
        if (!mayOvertake && (isFree || quota.isKnown(user, producerId, nowMs) && !needsRoomToOpen(request))) {
            return false;
        }
        Produce produce = Produce.read(broker, request);
        Verdict verdict = decide(produce, isFree, nowMs);
        if (verdict instanceof Refuse refuse) {
            refuse(produce, refuse, nowMs);
        }
        return verdict != Verdict.PASS;
    }

    private boolean needsRoomToOpen(Object request) {
        return heap.limitsOpenings() && broker.isTransactional(request);
    }

    private Verdict decide(Produce produce, boolean isFree, long nowMs) {
        // Also when the mode has changed since that batch was refused.
        if (refused.wouldOvertake(produce.user(), produce.batches(Presence.ABSENT), nowMs)) {
            return new Refuse(Cause.ORDER, 0);
        }
        // This broker could become the leader before Kafka looks, so it answers in Kafka's place.
        List<Batch> notLed = produce.batches(Presence.NOT_LED);
        if (notLed.size() == produce.writes().size() && refused.wouldOvertake(produce.user(), notLed, nowMs)) {
            return new Refuse(Cause.NOT_LEADER, 0);
        }
        Verdict verdict = isFree ? Verdict.PASS : charge(produce, nowMs);
        if (verdict == Verdict.PASS) {
            refused.passed(produce.user(), produce.batches(Presence.ABSENT, Presence.PRESENT));
            if (!notLed.isEmpty() && mode.allows(Capability.THROTTLE)) {
                refused.refused(quota.sender(produce.user(), produce.client(), nowMs), notLed, nowMs);
            }
        }
        return verdict;
    }

    /** Charges the user for each producer ID that is new to the engine and to this broker. */
    private Verdict charge(Produce produce, long nowMs) {
        String user = produce.user();
        Requester requester =
                heap.requester(produce.request(), user, quota.source(produce.client()), produce.isTransactional());
        int waitToOpenMs =
                needsRoomToOpen(produce.request()) ? heap.openInLogs(requester, openings(produce), nowMs) : 0;
        if (waitToOpenMs > 0) {
            return new Refuse(Cause.HEAP, waitToOpenMs);
        }
        newTransactionalIds.rememberPaid(user, nowMs);
        List<NewProducer> producers = rememberOldOnes(produce, requester, nowMs);
        for (NewProducer producer : producers) {
            // Before the quota, which knows the producer ID once it has admitted it.
            int throttleMs = heap.waitMs(requester, producer.entries, nowMs);
            if (throttleMs > 0) {
                quota.countRefused(user, produce.client(), producer.id, nowMs);
                return new Refuse(Cause.HEAP, throttleMs);
            }
            boolean mayDelay = producers.size() == 1 && !produce.isTransactional();
            if (mayDelay && delayed.add(produce.request(), user, produce.client(), producer.id, nowMs)) {
                return admitDelayed(requester, producer, nowMs);
            }
            throttleMs = chargeQuota(produce, producer.id, nowMs);
            if (throttleMs > 0) {
                return new Refuse(Cause.QUOTA, throttleMs);
            }
            heap.admit(requester, producer.id, producer.entries, nowMs);
        }
        return Verdict.PASS;
    }

    private List<Opening> openings(Produce produce) {
        return produce.writes().stream()
                .filter(write -> write.presence() == Presence.ABSENT
                        || write.presence() == Presence.PRESENT && !broker.isInTransaction(write.batch()))
                .map(write -> new Opening(
                        write.batch().producerId(), write.topic(), write.batch().partition()))
                .toList();
    }

    private int chargeQuota(Produce produce, long producerId, long nowMs) {
        if (produce.isTransactional()) {
            int timeoutMs = TransactionalWaits.UNKNOWN_TIMEOUT_MS;
            return waits.charge(produce.user(), produce.client(), producerId, timeoutMs, 0, nowMs);
        }
        return turns.charge(produce.user(), produce.client(), producerId, nowMs);
    }

    /**
     * Makes the producers known that were here before.
     *
     * @return the others, if they would add something here
     */
    private List<NewProducer> rememberOldOnes(Produce produce, Requester requester, long nowMs) {
        List<NewProducer> producers = new ArrayList<>();
        for (List<Write> writes : produce.byProducer()) {
            long id = writes.get(0).batch().producerId();
            int entries = count(writes, Presence.ABSENT);
            if (quota.isKnown(produce.user(), id, nowMs)) {
                continue;
            }
            if (count(writes, Presence.PRESENT) > 0 || entries > 0 && wasHere(produce, writes, id)) {
                quota.remember(produce.user(), id, nowMs);
                quota.clients().addOld(produce.user(), produce.client(), id, nowMs);
                heap.admit(requester, id, NewEntries.NONE, nowMs);
            } else if (entries > 0) {
                producers.add(new NewProducer(id, new NewEntries(entries, countBlocked(writes))));
            }
        }
        return producers;
    }

    /** Returns how many of these writes would add an entry in a blocked log directory. */
    private int countBlocked(List<Write> writes) {
        Set<String> blocked = heap.blockedDirectories();
        if (blocked.isEmpty()) {
            return 0;
        }
        return (int) writes.stream()
                .filter(write -> write.presence() == Presence.ABSENT)
                .flatMap(write -> broker.logDirectory(write.batch()).stream())
                .filter(blocked::contains)
                .count();
    }

    // These two run for each new producer. A stream would take longer than their work.
    private static int count(List<Write> writes, Presence presence) {
        int count = 0;
        for (Write write : writes) {
            count += write.presence() == presence ? 1 : 0;
        }
        return count;
    }

    private boolean wasHere(Produce produce, List<Write> writes, long producerId) {
        List<String> topics = new ArrayList<>(1);
        for (Write write : writes) {
            // A request has the partitions of a topic together.
            if (topics.isEmpty() || !topics.get(topics.size() - 1).equals(write.topic())) {
                topics.add(write.topic());
            }
        }
        return oldProducers.contains(producerId, topics, topic -> broker.mayWrite(produce.request(), topic));
    }

    /** The request is no longer ours, so Kafka must not get it even if something fails here. */
    private Verdict admitDelayed(Requester requester, NewProducer producer, long nowMs) {
        try {
            heap.admit(requester, producer.id, producer.entries, nowMs);
        } catch (Throwable e) {
            faults.add(e);
        }
        return Verdict.DELAY;
    }

    /** A delayed request has got no token. */
    private void refuseDelayed(Object request, int throttleMs) {
        Refuse refuse = new Refuse(throttleMs > 0 ? Cause.QUOTA : Cause.ORDER, throttleMs);
        refuse(Produce.read(broker, request), refuse, clock.getAsLong());
    }

    private void refuse(Produce produce, Refuse refuse, long nowMs) {
        String user = produce.user();
        short errorCode = refuse.cause() == Cause.NOT_LEADER
                ? RefusalCode.NOT_LEADER_OR_FOLLOWER
                : RefusalCode.of(produce.client().software(), produce.version());
        String message = refuse.cause().message(user, refuse.throttleMs());
        boolean tellClient = RefusalCode.takesThrottleTime(produce.client().software(), produce.version());
        int throttleMs = tellClient ? refuse.throttleMs() : Math.min(refuse.throttleMs(), MAX_UNTOLD_MS);
        Throttle throttle = held.throttle(user, produce.client(), throttleMs, tellClient, nowMs);
        List<Batch> expected = produce.batches(Presence.ABSENT, Presence.NOT_LED);
        // Nothing may fail after the answer, or Kafka would handle the request, too.
        Bucket bucket = quota.bucket(user, produce.client(), nowMs);
        // Before the answer, because the client may send the next batch as soon as it has that.
        refused.refused(new Sender(user, bucket.source()), expected, nowMs);
        try {
            broker.refuse(produce.request(), errorCode, message, throttle);
        } catch (Throwable e) {
            refused.passed(user, expected);
            throw e;
        }
        if (refuse.cause() == Cause.QUOTA) {
            quota.logRefusal(bucket.account(), produce.client(), nowMs);
        } else if (refuse.cause() == Cause.HEAP && produce.isTransactional()) {
            waits.warnOfLoss(user, produce.client(), heap::describeGauge, nowMs);
        }
    }

    void sweep(long nowMs) {
        turns.sweep(nowMs);
        refused.sweep(nowMs);
    }

    @Override
    public void close() {
        delayed.close();
    }
}
