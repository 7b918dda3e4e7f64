package io.tollgate.kafka.sim;

import static io.tollgate.kafka.sim.Simulation.HOUR;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.tollgate.kafka.config.Setting;
import io.tollgate.kafka.config.Settings;
import io.tollgate.kafka.explain.pressure.BrokerNotes.GuardedBroker;
import io.tollgate.kafka.keep.state.Size;
import io.tollgate.kafka.keep.state.TrackedLog;
import io.tollgate.kafka.store.block.PackedEntry;
import io.tollgate.kafka.wiring.BudgetProbe;
import io.tollgate.kafka.wiring.HeapBudget;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;

/** The real budget around a few {@link FakeLog}s, without a guard. It is quick to fill. */
public final class TinyBroker {
    public static final Settings MODE_PACK = Simulation.settings(Map.of(Setting.MODE.key, "pack"));

    private static final Settings SETTINGS = Simulation.settings(Map.of());
    private static final int QUIET = 10;
    private static final long FAR = 1L << 60;

    public final FakeMachine machine;
    public final HeapBudget budget;
    public final BudgetProbe probe;
    public final List<FakeLog> logs = new ArrayList<>();
    /** It has a few packed entries, which are an hour old. */
    public final FakeLog quiet;

    /** Packed entries move to disk from about 60, which is beyond the stock limit. */
    public TinyBroker() {
        this(100);
    }

    public TinyBroker(int entriesInBudget) {
        machine = new FakeMachine(4L * entriesInBudget * FakeLog.PACKED_BYTES, new AtomicLong()::incrementAndGet);
        budget = machine.budget();
        probe = new BudgetProbe(budget);
        probe.join(new GuardedBroker(machine, List::of));
        budget.configure(SETTINGS);
        quiet = log("quiet");
        addPacked(quiet, QUIET, HOUR);
    }

    public TrackedLog tracked(FakeLog log) {
        return log.in(budget);
    }

    public FakeLog log(String topic) {
        FakeLog log = new FakeLog(topic, logs.size());
        log.beforeUnpacking = same -> budget.events().willUnpack(tracked(log));
        logs.add(log);
        log.open(budget);
        return log;
    }

    /** Returns a follower that has copied this number of old producers. */
    public FakeLog copy(String topic, int entries) {
        FakeLog log = log(topic);
        log.replicas = 0;
        addPacked(log, entries, HOUR);
        return log;
    }

    /** Adds the entries in one step, which the scheduler passes far sooner than single appends. */
    public void addPacked(FakeLog log, int count, long ageMs) {
        long timeMs = machine.wallMs() - ageMs;
        List<PackedEntry> entries = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            long[] batches = {0, FAR, 0, FAR, 1, log.endOffset++, 0, timeMs};
            entries.add(new PackedEntry(log.added++, (short) 0, PackedEntry.NONE, timeMs, PackedEntry.NONE, batches));
        }
        synchronized (log) {
            tracked(log).packing().addLoaded(List.of(), entries, List.of());
        }
    }

    public void write(FakeLog log, long producerId, long ageMs) {
        synchronized (log) {
            if (log.append(producerId, machine.wallMs() - ageMs)) {
                budget.events().added(tracked(log), producerId);
            }
        }
    }

    /** As Kafka's truncateFullyAndStartAt, and then the hook. */
    public void truncate(FakeLog log) {
        synchronized (log) {
            log.clear();
            log.endOffset = 0;
            log.added = 0;
            budget.events().truncated(tracked(log), 0);
        }
    }

    /** Kafka's own check. */
    public void expire(FakeLog log) {
        synchronized (log) {
            budget.events().willExpire(tracked(log), machine.wallMs());
            log.expireUnpacked(machine.wallMs());
            budget.events().hasExpired(tracked(log));
        }
    }

    public void tick() {
        probe.tick();
    }

    /** Only that part of a tick. A scheduler finds the faults of a short race sooner. */
    public void move() {
        probe.mover().tick(probe.planner().current());
    }

    public void assertPromises() {
        assertUsageIsTheSum();
        assertNothingIsLost();
    }

    /** A further count cannot repair the usage, because it adds only a difference. */
    public void assertUsageIsTheSum() {
        assertEquals(0, probe.faults(), "faults");
        long bytes = 0;
        long packed = 0;
        long stored = 0;
        for (FakeLog log : logs) {
            if (tracked(log).isOpen()) {
                tracked(log).count();
                Size size = Size.of(log);
                bytes += size.all();
                packed += size.packedEntries();
                stored += size.storedEntries();
            }
        }
        assertEquals(bytes, probe.usage().all(), "bytes in Usage");
        assertEquals(packed, probe.usage().packedEntries(), "packed entries in Usage");
        assertEquals(stored, probe.usage().storedEntries(), "stored entries in Usage");
    }

    /** Each log has each entry that it has got, and has it once. So none may have expired. */
    public void assertNothingIsLost() {
        for (FakeLog log : logs) {
            assertNull(log.failure, "failure of the log directory");
            assertEquals(log.added, log.entries(), "entries of " + log.topic());
            assertEquals(log.added, log.producerIds().size(), "distinct entries of " + log.topic());
        }
    }
}
