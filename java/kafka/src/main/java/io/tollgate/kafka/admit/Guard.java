package io.tollgate.kafka.admit;

import io.tollgate.Tollgate;
import io.tollgate.kafka.admit.heap.Budget;
import io.tollgate.kafka.admit.heap.BudgetMember;
import io.tollgate.kafka.admit.heap.HeapGuard;
import io.tollgate.kafka.admit.seen.OldProducers;
import io.tollgate.kafka.broker.BrokerAdapter;
import io.tollgate.kafka.broker.HeapAdapter;
import io.tollgate.kafka.clients.NewProducers;
import io.tollgate.kafka.config.Capability;
import io.tollgate.kafka.config.CurrentMode;
import io.tollgate.kafka.config.LiveQuotas;
import io.tollgate.kafka.config.Settings;
import io.tollgate.kafka.jvm.Jvm;
import io.tollgate.kafka.log.Faults;
import io.tollgate.kafka.report.Beans;
import io.tollgate.kafka.report.Context;
import io.tollgate.kafka.report.LeakBeans;
import io.tollgate.kafka.report.LeakLog;
import io.tollgate.kafka.report.QuotaCommand;
import io.tollgate.kafka.report.StopAdvice;
import io.tollgate.kafka.report.ThrottleLog;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;

/**
 * Guards one broker. It puts the parts together, and shows each request to {@link ProduceGuard} or
 * {@link TransactionGuard}. If they fail, the request passes.
 */
public final class Guard implements BrokerGuard {
    /** Not more often, because a broker may have 100,000 file descriptors to count. */
    private static final long CONNECTION_LIMITS_MS = 10_000;

    private final BrokerAdapter broker;
    private final Jvm jvm;
    private final LongSupplier clock;
    private final Tollgate engine;
    private final LiveQuotas liveQuotas;
    private final OldProducers oldProducers;
    private final CurrentMode mode;
    private final Faults faults;
    private final Beans beans;
    private final NewProducers clients;
    private final LeakLog leaks;
    private final LeakBeans leakBeans;
    private final Users users;
    private final ThrottleLog throttles;
    private final ProducerIdQuota quota;
    private final BudgetMember member;
    private final TransactionalWaits waits;
    private final NewTransactionalIds newTransactionalIds;
    private final HeldConnections held;
    private final ProduceGuard produce;
    private final TransactionGuard transactions;
    private final Status status;
    private final Scheduler scheduler;
    private volatile boolean closed;

    /** @param heapAdapter null if this Kafka lacks what the heap's budget needs */
    public Guard(
            BrokerAdapter broker,
            Tollgate engine,
            Settings settings,
            LiveQuotas liveQuotas,
            OldProducers oldProducers,
            Budget budget,
            HeapAdapter heapAdapter) {
        this.broker = broker;
        this.jvm = budget.jvm();
        this.engine = engine;
        this.liveQuotas = liveQuotas;
        this.oldProducers = oldProducers;
        Context context = Context.of(settings, jvm::nowMs);
        this.clock = context.clock();
        this.mode = context.mode();
        this.faults = context.faults();
        this.beans = context.beans();
        this.clients = new NewProducers(jvm, liveQuotas);
        this.users = new Users(context, engine, clients);
        QuotaCommand commands = new QuotaCommand(broker::properties);
        this.throttles = new ThrottleLog(context, liveQuotas, clients, commands);
        StopAdvice advice = new StopAdvice(mode, liveQuotas, commands);
        this.leaks = new LeakLog(clients, advice);
        this.leakBeans = new LeakBeans(beans);
        this.quota = new ProducerIdQuota(context, engine, liveQuotas, users, clients, leaks, throttles);
        this.member = budget.newMember(context, heapAdapter, clients::leaks);
        HeapGuard heap = member.guard();
        this.waits = new TransactionalWaits(context, quota);
        this.newTransactionalIds = new NewTransactionalIds(broker.transactions(), quota, waits, heap);
        this.held = new HeldConnections(context, renewed(ConnectionLimits.NONE, 0));
        this.produce =
                new ProduceGuard(context, broker, quota, waits, users, oldProducers, heap, newTransactionalIds, held);
        this.transactions = new TransactionGuard(broker, quota, waits, oldProducers, heap, newTransactionalIds, held);
        beans.attribute("StopAdvice", () -> advice.describe(clients.leaks()));
        beans.attribute("DefaultQuotaPerHour", liveQuotas::defaultPerHour);
        beans.attribute("OwnQuotas", liveQuotas::users);
        beans.attribute("RefusedQuotas", liveQuotas::refused);
        beans.attribute("IgnoredAddresses", engine::ignoredSources);
        beans.attribute("DroppedOldProducers", oldProducers::drops);
        this.status = new Status(context, member, budget.parts());
        this.scheduler = new Scheduler(jvm, this::addFault);
        try {
            start(context);
        } catch (Throwable e) {
            close();
            throw e;
        }
    }

    private void start(Context context) {
        scheduler.every(context.settings().sweepMs(), this::sweep);
        scheduler.every(ThrottleLog.TICK_MS, this::judgeClients);
        scheduler.every(ThrottleLog.TICK_MS, () -> throttles.tick(clock.getAsLong()));
        scheduler.every(ThrottleLog.TICK_MS, users::warnIfAddressesAreIgnored);
        scheduler.every(ThrottleLog.TICK_MS, this::sweepWaiters);
        scheduler.every(
                CONNECTION_LIMITS_MS, () -> held.setLimits(renewed(held.limits(), held.count(clock.getAsLong()))));
        scheduler.start();
        liveQuotas.onRaise(new RaiseLog(context, quota, throttles)::raised);
        liveQuotas.attach(engine, context.settings());
        produce.start();
        oldProducers.join(this, context.settings());
        member.start(context.settings());
        // Last, because operators take this bean as the sign that the broker is guarded.
        beans.addTotals(() -> quota.totals(clock.getAsLong()));
    }

    @Override
    public void change(Settings settings) {
        status.change(settings.mode(), () -> changeParts(settings));
    }

    private void changeParts(Settings settings) {
        liveQuotas.change(settings);
        // First, because the heap's background thread then wakes up, and records what is waiting.
        oldProducers.configure(settings);
        member.change(settings);
    }

    /**
     * Decides on a produce request. Throws nothing.
     *
     * @return true: Kafka must not handle the request, because it was refused or waits for a token
     */
    public boolean interceptProduce(Object request) {
        try {
            return !closed && produce.intercept(request);
        } catch (Throwable e) {
            addFault(e);
            return false;
        }
    }

    /** The same for a request that adds partitions or offsets to a transaction. */
    public boolean interceptAddToTransaction(Object request) {
        return mode.allows(Capability.WATCH) && intercept(nowMs -> transactions.interceptAdd(request, nowMs));
    }

    /** The same for a request that commits or aborts a transaction. */
    public boolean interceptEndTransaction(Object request) {
        return (mode.allows(Capability.WATCH) || mode.hasEnforced())
                && intercept(nowMs -> {
                    transactions.noteEnd(request, nowMs);
                    return mode.hasEnforced() && transactions.interceptEnd(request, nowMs);
                });
    }

    /** The same for a request for a producer ID. Its thread calls {@link #initHandled} after it. */
    public boolean interceptInit(Object request) {
        return mode.allows(Capability.WATCH) && intercept(nowMs -> transactions.interceptInit(request, nowMs));
    }

    public void initHandled() {
        try {
            newTransactionalIds.handled(clock.getAsLong());
        } catch (Throwable e) {
            addFault(e);
        }
    }

    private boolean intercept(LongPredicate decision) {
        try {
            return !closed && decision.test(clock.getAsLong());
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

    /** The name of the MBean with the sums. */
    public String jmxName() {
        return beans.totalsName();
    }

    private ConnectionLimits renewed(ConnectionLimits before, long heldNow) {
        return before.renewed(jvm.heapBytes(), jvm.freeDescriptors() + heldNow, broker.properties());
    }

    private void sweep() {
        long nowMs = clock.getAsLong();
        quota.sweep(nowMs);
        clients.sweep(nowMs);
        liveQuotas.retry();
    }

    private void judgeClients() {
        long nowMs = clock.getAsLong();
        clients.judge(member.isShortOfHeap(), nowMs);
        leaks.update(nowMs);
        leakBeans.update(clients.leaks());
    }

    private void sweepWaiters() {
        long nowMs = clock.getAsLong();
        waits.sweep(nowMs);
        produce.sweep(nowMs);
        quota.sweepClients(nowMs);
    }

    @Override
    public void close() {
        closed = true;
        liveQuotas.detach(engine);
        scheduler.close();
        produce.close();
        member.close();
        oldProducers.leave(this);
        beans.close();
        quota.close();
        engine.close();
    }
}
