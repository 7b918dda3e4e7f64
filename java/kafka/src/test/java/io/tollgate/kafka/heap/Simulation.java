package io.tollgate.kafka.heap;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import io.tollgate.kafka.config.Settings;
import io.tollgate.kafka.log.Lines;
import io.tollgate.kafka.report.Context;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import java.util.function.ObjLongConsumer;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;

/**
 * A broker in simulated time, with the default settings. It keeps its own record of when each entry
 * was used, so that tests can check what the budget believes.
 */
abstract class Simulation {
    static final int BUDGET = FakeMachine.BUDGET;
    static final long BUDGET_BYTES = FakeMachine.HEAP_BYTES / 4;
    /** So many unpacked entries fill the budget. */
    static final int UNPACKED = (int) (BUDGET_BYTES / Limits.ENTRY_BYTES);

    static final long SECOND = 1_000;
    static final long MINUTE = 60 * SECOND;
    static final long HOUR = 60 * MINUTE;
    static final long DAY = 24 * HOUR;
    static final long MIN_IDLE = 15 * MINUTE;

    final FakeMachine machine = new FakeMachine();
    final HeapBudget budget = machine.budget();
    final FakeTicker ticker = new FakeTicker(budget);
    final BudgetMember member;
    final HeapGuard guard;
    final List<FakeLog> logs = new ArrayList<>();

    /** The time of the records that clients write, as an offset from the broker's. */
    long recordsAheadMs;
    /** Of all entries that were forgotten. */
    long shortestIdleMs = Long.MAX_VALUE;
    /** The most entries and transactional IDs that there were after any second. */
    long peak;
    /** The most that the budget counted after any second. */
    long peakBytes;

    private final Lines lines = new Lines();
    private final Map<FakeLog, Map<Long, Long>> usedMs = new HashMap<>();
    private long nextProducerId = 1_000_000;

    Simulation() {
        Settings settings = settings(Map.of());
        member = new BudgetMember(Context.of(settings), budget, machine, user -> "clients of " + user);
        guard = member.guard();
        machine.oldProducers.configure(settings);
        member.join(settings);
    }

    void change(Settings settings) {
        machine.oldProducers.configure(settings);
        member.change(settings);
    }

    static Settings settings(Map<String, String> more) {
        Map<String, String> all = new HashMap<>(more);
        all.putIfAbsent("log.cleaner.enable", "false");
        return assertDoesNotThrow(() -> Settings.read(all));
    }

    @AfterEach
    void close() {
        member.close();
        lines.close();
    }

    /** An open log that this broker leads. */
    FakeLog log(String topic) {
        FakeLog log = new FakeLog(topic);
        Map<Long, Long> used = new HashMap<>();
        usedMs.put(log, used);
        log.afterRemoval = id -> shortestIdleMs = Math.min(shortestIdleMs, machine.nowMs - used.remove(id));
        log.beforeUnpacking = budget.events()::willUnpack;
        logs.add(log);
        budget.events().opened(log, log, () -> log.isCompacted);
        return log;
    }

    void fill(FakeLog log, long from, long count) {
        LongStream.range(from, from + count).forEach(id -> write(log, id));
    }

    void commit(FakeLog log, long producerId) {
        write(log, producerId, () -> log.commit(producerId, machine.wallMs()));
    }

    List<FakeLog> topic(String name, int partitions) {
        return Stream.generate(() -> log(name)).limit(partitions).toList();
    }

    /** A batch that the guard does not see: of a known producer, or from another leader. */
    void write(FakeLog log, long producerId) {
        write(log, producerId, () -> log.append(producerId, machine.wallMs() + recordsAheadMs));
    }

    void write(FakeLog log, long producerId, BooleanSupplier append) {
        synchronized (log) {
            usedMs.get(log).put(producerId, machine.nowMs);
            if (append.getAsBoolean()) {
                budget.events().added(log, producerId);
            }
        }
    }

    long newProducerId() {
        return nextProducerId++;
    }

    /** A new producer writes to each of the partitions. Returns whether it passed. */
    boolean produce(String user, long address, List<FakeLog> partitions) {
        return produce(new Applicant(user, address, false), partitions, this::write);
    }

    boolean produce(Applicant who, List<FakeLog> partitions, ObjLongConsumer<FakeLog> write) {
        if (guard.waitMs(who, partitions.size(), machine.nowMs) > 0) {
            return false;
        }
        long producerId = newProducerId();
        guard.admit(who, producerId, partitions.size(), machine.nowMs);
        partitions.forEach(log -> write.accept(log, producerId));
        return true;
    }

    /** Calls the clients once a second, with the second's number. */
    void run(long durationMs, LongConsumer clients) {
        for (long second = 0; second < durationMs / SECOND; second++) {
            clients.accept(second);
            peak = Math.max(peak, held());
            ticker.tickIfDue();
            peakBytes = Math.max(peakBytes, budget.usage.all());
            machine.nowMs += SECOND;
        }
    }

    void idle(long durationMs) {
        run(durationMs, second -> {});
    }

    /** Spreads so many calls evenly over each quarter of an hour. */
    static void atRate(long second, double inMinIdle, Runnable call) {
        double perSecond = inMinIdle * SECOND / MIN_IDLE;
        for (long n = (long) (second * perSecond); n < (long) ((second + 1) * perSecond); n++) {
            call.run();
        }
    }

    long held() {
        long held = machine.transactionalIds;
        for (FakeLog log : logs) {
            held += log.entries();
        }
        return held;
    }

    List<String> lines(String beginning) {
        return lines.soFar().stream().filter(line -> line.startsWith(beginning)).toList();
    }
}
