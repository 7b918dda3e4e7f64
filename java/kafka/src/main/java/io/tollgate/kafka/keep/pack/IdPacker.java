package io.tollgate.kafka.keep.pack;

import io.tollgate.kafka.broker.KafkaStateManager;
import io.tollgate.kafka.config.Capability;
import io.tollgate.kafka.keep.disk.Dependence;
import io.tollgate.kafka.keep.plan.ForcedPacking;
import io.tollgate.kafka.keep.plan.Plan;
import io.tollgate.kafka.keep.plan.Policy;
import io.tollgate.kafka.keep.state.BackgroundThread;
import io.tollgate.kafka.keep.state.HeapState;
import io.tollgate.kafka.keep.state.KeepListener;
import io.tollgate.kafka.keep.state.Planner;
import io.tollgate.kafka.keep.state.StockLimit;
import io.tollgate.kafka.keep.state.Usage;
import io.tollgate.kafka.log.Faults;
import io.tollgate.kafka.store.ids.Holds;
import io.tollgate.kafka.store.ids.IdForm;
import io.tollgate.kafka.store.ids.IdMap;
import io.tollgate.kafka.store.ids.IdTotals;
import java.lang.ref.WeakReference;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Counts the coordinators' transactional IDs, and decides when they are packed.
 *
 * <p>All finished IDs are packed while producer state without packing would exceed the budget. A
 * lookup unpacks an ID in a small fraction of a transaction's time, so no working set is kept.
 *
 * <p>In a mode that does not pack, a load still packs IDs that would take half of the heap. If it
 * ran out of memory, Kafka would serve the IDs that it has got so far, and lose open transactions.
 */
public final class IdPacker implements IdMap.Owner {
    /** The most IDs that one tick packs, so that its other work does not wait long. */
    private static final int MAX_IDS_PER_TICK = 65_536;

    /** A map and its coordinator. They are weak, because no tick drops them in mode off. */
    private record Tracked(WeakReference<IdMap> map, WeakReference<Object> manager) {}

    private final Planner planner;
    private final Usage usage;
    private final StockLimit stockLimit;
    private final Dependence dependence;
    private final KeepListener listener;
    private final Faults faults;
    private final BackgroundThread thread;

    private final Holds holds = new Holds();
    /** The maps that are served or loading, in the order of their loads. */
    private final List<Tracked> tracked = new CopyOnWriteArrayList<>();

    private volatile boolean packs;
    private volatile boolean packsInAnyMode;
    /** The number of packed IDs after the latest tick. Only the background thread uses it. */
    private long reportedIds;

    IdPacker(HeapState heap, KeepListener listener, Dependence dependence) {
        this.planner = heap.planner();
        this.usage = heap.usage();
        this.stockLimit = heap.stockLimit();
        this.dependence = dependence;
        this.listener = listener;
        this.faults = heap.faults();
        this.thread = heap.thread();
    }

    /** Returns the map for a partition that begins to load. */
    public IdMap newMap(KafkaStateManager manager, IdForm form) {
        IdMap map = new IdMap(form, holds, this);
        tracked.add(new Tracked(new WeakReference<>(map), new WeakReference<>(manager.manager())));
        try {
            recount();
            thread.wake();
        } catch (Throwable e) {
            // The load must go on, or the partition would have no coordinator.
            failed(e);
        }
        return map;
    }

    /** Stops counting the maps that Kafka has dropped, and counts the others. */
    public void recount() {
        List<Tracked> all = List.copyOf(tracked);
        while (!all.isEmpty()) {
            Object manager = all.get(0).manager.get();
            removeDropped(
                    manager,
                    all.stream().filter(one -> one.manager.refersTo(manager)).toList());
            all = all.stream().filter(one -> one.manager.get() != manager).toList();
        }
        holds.releaseEndedThreads();
        resized();
    }

    /** Removes those of a coordinator's maps that it neither serves nor loads. */
    private void removeDropped(Object manager, List<Tracked> own) {
        try {
            // A load that ends between these two calls is among the served maps.
            boolean isLoading = manager != null && new KafkaStateManager(manager).isLoading();
            List<IdMap> served = manager == null ? List.of() : new KafkaStateManager(manager).maps();
            // One thread loads the partitions in turn, so only the newest map can be loading.
            for (Tracked one : isLoading ? own.subList(0, own.size() - 1) : own) {
                if (served.stream().noneMatch(one.map::refersTo)) {
                    tracked.remove(one);
                }
            }
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }

    @Override
    public void resized() {
        boolean hasBegun;
        // Under this lock, an older sum cannot replace a newer one.
        synchronized (this) {
            IdTotals sum = IdTotals.NONE;
            for (Tracked one : tracked) {
                IdMap map = one.map.get();
                sum = map == null ? sum : sum.and(map.totals());
            }
            usage.setIds(sum, tracked.size());
            Policy policy = planner.policy();
            boolean isNeeded = policy.allows(Capability.PACK) && (isOverBudget(policy) || ForcedPacking.packsAll());
            hasBegun = isNeeded && !packs;
            packs = isNeeded;
            packsInAnyMode = !policy.allows(Capability.PACK) && stockLimit.isHalfFullOfIds();
        }
        planner.check();
        if (hasBegun) {
            thread.wake();
        }
        if (packsInAnyMode) {
            // A broker in mode off has no background thread that would note it.
            dependence.idsHaveGrown();
        }
        if (packsInAnyMode && usage.ids().packed() > 0) {
            listener.packedIdsAgainstMode();
        }
    }

    /**
     * Whether the IDs take more than the slack, and all state more than the budget, if unpacked.
     */
    private boolean isOverBudget(Policy policy) {
        long idBytes = usage.idsAsUnpacked();
        return policy.isOn()
                && idBytes > Plan.slackOf(policy.limits())
                && usage.allAsUnpacked() - usage.idBytes() + idBytes
                        > policy.limits().budget();
    }

    @Override
    public boolean mustPack(boolean inAnyMode) {
        return packs || inAnyMode && packsInAnyMode;
    }

    /**
     * Packs the IDs that no request or load has packed, and reports the step. Returns whether more
     * may be left. Only the background thread calls it.
     */
    public boolean tick(Policy policy) {
        int count = 0;
        if (ForcedPacking.packsAll()) {
            holds.releaseUnchanged();
        }
        for (Tracked one : packs ? tracked : List.<Tracked>of()) {
            IdMap map = one.map.get();
            count += map == null ? 0 : map.packFinished(MAX_IDS_PER_TICK - count);
        }
        resized();
        long newlyPacked = usage.ids().packed() - reportedIds;
        reportedIds += newlyPacked;
        if (policy.allows(Capability.PACK) ? newlyPacked > 0 : isOverBudget(policy)) {
            listener.packedIds(Math.max(0, newlyPacked));
        }
        return count == MAX_IDS_PER_TICK;
    }

    @Override
    public void failed(Throwable cause) {
        faults.add(cause);
    }

    @Override
    public boolean forcesRace() {
        return ForcedPacking.retiresNow();
    }
}
