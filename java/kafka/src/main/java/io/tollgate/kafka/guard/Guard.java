package io.tollgate.kafka.guard;

import io.tollgate.Tollgate;
import io.tollgate.kafka.broker.Batch;
import io.tollgate.kafka.broker.BrokerAdapter;
import io.tollgate.kafka.broker.BrokerAdapter.Presence;
import io.tollgate.kafka.broker.Client;
import io.tollgate.kafka.config.Clock;
import io.tollgate.kafka.config.CurrentMode;
import io.tollgate.kafka.config.LiveQuotas;
import io.tollgate.kafka.config.Mode;
import io.tollgate.kafka.config.Setting;
import io.tollgate.kafka.config.Settings;
import io.tollgate.kafka.guard.Verdict.Refuse;
import io.tollgate.kafka.log.AgentLog;
import io.tollgate.kafka.log.Faults;
import io.tollgate.kafka.report.Beans;
import io.tollgate.kafka.report.Context;
import io.tollgate.kafka.report.RaiseCommand;
import io.tollgate.kafka.report.ThrottleLog;
import io.tollgate.kafka.report.TopClients;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongPredicate;
import java.util.stream.Collectors;

/**
 * Applies the quota to the produce requests of one broker. A request passes or is refused as a
 * whole.
 *
 * <p>The decision, cheapest checks first:
 * <ol>
 *   <li>The request has no producer ID: pass.
 *   <li>The engine knows the producer ID, and none of its batches was refused recently: pass. This
 *       is one native call, without allocation in Java. Once a layer period the engine records
 *       the ID again, and may wait for memory then.
 *   <li>A batch would overtake one that was refused ({@link RefusedBatches}): refuse, without a
 *       charge.
 *   <li>One of its partitions has the producer ID already, so that it costs the broker nothing
 *       more: remember it without a charge, and pass. So nobody is charged again after a restart.
 *   <li>This broker leads none of its partitions: pass. Kafka refuses it, and the leader charges
 *       it.
 *   <li>A token comes soon: let the request wait for it ({@link DelayedRequests}).
 *   <li>Charge the quota. Over the quota: refuse.
 * </ol>
 */
public final class Guard implements AutoCloseable {
    /**
     * A refused batch is expected back for the longest throttle time and this long. With the
     * default settings that is less than the delivery timeout of Java clients. It must end: if
     * another broker led the partition meanwhile and took the batch, the batch never comes back
     * here, and those behind it would be refused for ever.
     */
    private static final long RETURN_MS = 60_000;

    private final BrokerAdapter broker;
    private final Tollgate engine;
    private final LiveQuotas liveQuotas;
    private final CurrentMode mode;
    private final Faults faults;
    private final Beans beans;
    private final TopClients clients = new TopClients();
    private final Users users;
    private final ThrottleLog throttles;
    private final ProducerIdQuota quota;
    private final RefusedBatches refused;
    private final DelayedRequests delayed;
    private final NewTransactionalIds newTransactionalIds;
    private final TransactionGuard transactions;
    private final Scheduler scheduler;
    private volatile boolean closed;

    public Guard(BrokerAdapter broker, Tollgate engine, Settings settings, LiveQuotas liveQuotas) {
        this.broker = broker;
        this.engine = engine;
        this.liveQuotas = liveQuotas;
        Context context = Context.of(settings);
        this.mode = context.mode();
        this.faults = context.faults();
        this.beans = context.beans();
        this.users = new Users(context, engine, clients);
        this.throttles = new ThrottleLog(context, liveQuotas, clients, new RaiseCommand(broker.properties()));
        this.quota = new ProducerIdQuota(context, engine, users, clients, throttles);
        this.refused = new RefusedBatches(settings.whole(Setting.MAX_THROTTLE) + RETURN_MS);
        this.delayed = new DelayedRequests(context, broker, quota, users, this::refuse);
        this.newTransactionalIds = new NewTransactionalIds(context, broker.transactions(), quota);
        this.transactions = new TransactionGuard(broker, quota, throttles, newTransactionalIds);
        beans.attribute("DefaultQuotaPerHour", liveQuotas::defaultPerHour);
        beans.attribute("OwnQuotas", liveQuotas::users);
        beans.attribute("RefusedQuotas", liveQuotas::refused);
        beans.attribute("IgnoredAddresses", engine::ignoredSources);
        beans.attribute("Faults", faults::count);
        beans.attribute("Mode", () -> mode.get().word());
        this.scheduler = new Scheduler(this::addFault);
        try {
            start(context);
        } catch (Throwable e) {
            close();
            throw e;
        }
    }

    private void start(Context context) {
        scheduler.every(context.settings().sweepMs(), this::sweep);
        scheduler.every(ThrottleLog.TICK_MS, () -> throttles.tick(Clock.nowMs()));
        scheduler.every(ThrottleLog.TICK_MS, users::warnIfAddressesAreIgnored);
        liveQuotas.onRaise(new RaiseLog(context, quota, throttles)::raised);
        liveQuotas.attach(engine, context.settings());
        delayed.start();
        // Last, because operators take this bean as the sign that the broker is guarded.
        beans.addTotals(() -> engine.totals(Clock.nowMs()));
    }

    /** Applies the settings that can change while the broker runs. */
    public void change(Settings settings) {
        if (settings.mode() != mode.get()) {
            mode.set(settings.mode());
            AgentLog.info("Tollgate mode changed to " + settings.mode().word() + " (" + Setting.MODE.key + ")");
        }
        liveQuotas.change(settings);
    }

    /**
     * Decides on a produce request. Throws nothing.
     *
     * @return true: Kafka must not handle the request, because it was refused or waits for a token
     */
    public boolean interceptProduce(Object request) {
        try {
            Verdict verdict = decide(request);
            if (verdict instanceof Refuse refuse) {
                refuse(request, refuse.throttleMs());
            }
            return verdict != Verdict.PASS;
        } catch (Throwable e) {
            addFault(e);
            return false;
        }
    }

    /** The same for a request that adds partitions or offsets to a transaction. */
    public boolean interceptAddToTransaction(Object request) {
        return mode.get() != Mode.OFF && intercept(nowMs -> transactions.interceptAdd(request, nowMs));
    }

    /** The same for a request that commits or aborts a transaction. */
    public boolean interceptEndTransaction(Object request) {
        return mode.hasEnforced() && intercept(nowMs -> transactions.interceptEnd(request, nowMs));
    }

    /** The same for a request for a producer ID. The same thread calls {@link #initHandled} after it. */
    public boolean interceptInit(Object request) {
        return mode.get() != Mode.OFF && intercept(nowMs -> transactions.interceptInit(request, nowMs));
    }

    public void initHandled() {
        try {
            newTransactionalIds.handled(Clock.nowMs());
        } catch (Throwable e) {
            addFault(e);
        }
    }

    private boolean intercept(LongPredicate decision) {
        try {
            return !closed && decision.test(Clock.nowMs());
        } catch (Throwable e) {
            addFault(e);
            return false;
        }
    }

    /** The engine throws once it is closed, and requests or a sweep may still be under way then. */
    private void addFault(Throwable cause) {
        if (!closed) {
            faults.add(cause);
        }
    }

    private Verdict decide(Object request) {
        boolean hasWaited = delayed.remove(request);
        long producerId = broker.producerId(request);
        if (producerId == BrokerAdapter.NONE || closed) {
            return Verdict.PASS;
        }
        long nowMs = Clock.nowMs();
        String user = broker.user(request);
        boolean mayOvertake = producerId == BrokerAdapter.SEVERAL || refused.mayContain(producerId);
        boolean isFree = hasWaited || mode.get() == Mode.OFF;
        if (!mayOvertake && (isFree || quota.isKnown(user, producerId, nowMs))) {
            return Verdict.PASS;
        }
        List<Batch> batches = broker.batches(request);
        // Also when the mode has changed since that batch was refused.
        if (refused.wouldOvertake(user, batches, nowMs)) {
            return new Refuse(0);
        }
        Verdict verdict = isFree ? Verdict.PASS : charge(request, user, broker.client(request), batches, nowMs);
        if (verdict == Verdict.PASS) {
            refused.passed(user, batches);
        }
        return verdict;
    }

    /** Charges the user for each producer ID that is new to the engine and to the partitions. */
    private Verdict charge(Object request, String user, Client client, List<Batch> batches, long nowMs) {
        newTransactionalIds.rememberPaid(user, nowMs);
        List<Long> chargeable = new ArrayList<>();
        Map<Long, List<Batch>> byProducerId = batches.stream()
                .collect(Collectors.groupingBy(Batch::producerId, LinkedHashMap::new, Collectors.toList()));
        byProducerId.forEach((producerId, itsBatches) -> {
            if (!quota.isKnown(user, producerId, nowMs)) {
                switch (presence(itsBatches)) {
                    case PRESENT -> quota.remember(user, producerId, nowMs);
                    case ABSENT -> chargeable.add(producerId);
                    case NOT_LED -> {}
                }
            }
        });
        if (chargeable.isEmpty()) {
            return Verdict.PASS;
        }
        if (chargeable.size() == 1 && delayed.add(request, user, client, chargeable.get(0), nowMs)) {
            return Verdict.DELAY;
        }
        for (long producerId : chargeable) {
            int throttleMs = quota.charge(user, client, producerId, nowMs);
            if (throttleMs > 0) {
                return new Refuse(throttleMs);
            }
        }
        return Verdict.PASS;
    }

    /** What the partitions know of a producer ID: it is enough that one of them has it. */
    private Presence presence(List<Batch> batches) {
        Presence best = Presence.NOT_LED;
        for (Batch batch : batches) {
            Presence presence = broker.presence(batch);
            if (presence == Presence.PRESENT) {
                return presence;
            }
            best = presence == Presence.ABSENT ? presence : best;
        }
        return best;
    }

    /** @param throttleMs 0: the client may send the request again at once */
    private void refuse(Object request, int throttleMs) {
        long nowMs = Clock.nowMs();
        String user = broker.user(request);
        Client client = broker.client(request);
        String message = throttleMs > 0
                ? overQuota(user, throttleMs)
                : "An earlier batch of this producer was throttled. Send that one first";
        // A batch that this broker could not append does not come back here. With several producer
        // IDs, those that the partition has are perhaps of other clients, which must not wait for
        // this request. Kafka checks their order.
        boolean isOfOne = broker.producerId(request) != BrokerAdapter.SEVERAL;
        List<Batch> expected = broker.batches(request).stream()
                .filter(batch -> {
                    Presence presence = broker.presence(batch);
                    return presence == Presence.ABSENT || presence == Presence.PRESENT && isOfOne;
                })
                .toList();
        // Before the answer, because the client may send the next batch as soon as it has that.
        refused.refused(quota.sender(user, client), expected, nowMs);
        try {
            broker.refuse(request, RefusalCode.of(client.software(), broker.version(request)), message, throttleMs);
        } catch (Throwable e) {
            refused.passed(user, expected);
            throw e;
        }
        if (throttleMs > 0) {
            throttles.add(user, nowMs);
        }
    }

    static String overQuota(String user, int throttleMs) {
        return "User '" + user + "' has used too many new producer IDs on this broker (quota " + LiveQuotas.KEY + " or "
                + Setting.RATE.key + "). Retry in " + throttleMs + " ms";
    }

    /** The name of the MBean with the sums. */
    public String jmxName() {
        return beans.totalsName();
    }

    private void sweep() {
        long nowMs = Clock.nowMs();
        engine.sweep(nowMs);
        users.sweep();
        clients.sweep(users::contains);
        refused.sweep(nowMs);
        liveQuotas.retry();
    }

    @Override
    public void close() {
        closed = true;
        liveQuotas.detach(engine);
        scheduler.close();
        delayed.close();
        beans.close();
        engine.close();
    }
}
