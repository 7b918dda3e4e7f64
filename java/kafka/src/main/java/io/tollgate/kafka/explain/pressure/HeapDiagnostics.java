package io.tollgate.kafka.explain.pressure;

import io.tollgate.kafka.admit.heap.Accounts.UserBytes;
import io.tollgate.kafka.admit.heap.Ledger;
import io.tollgate.kafka.broker.Coordinator;
import io.tollgate.kafka.clients.Leak;
import io.tollgate.kafka.config.Part;
import io.tollgate.kafka.config.Parts;
import io.tollgate.kafka.explain.pressure.Projection.Forecast;
import io.tollgate.kafka.explain.pressure.StepReporter.Step;
import io.tollgate.kafka.jvm.Jvm;
import io.tollgate.kafka.keep.plan.Amounts;
import io.tollgate.kafka.keep.plan.Kind;
import io.tollgate.kafka.keep.plan.Policy;
import io.tollgate.kafka.keep.state.Brokers;
import io.tollgate.kafka.keep.state.HeapState;
import io.tollgate.kafka.keep.state.Planner;
import io.tollgate.kafka.keep.state.RecentGrowth;
import io.tollgate.kafka.keep.state.Size;
import io.tollgate.kafka.keep.state.TrackedLog;
import io.tollgate.kafka.keep.state.TrackedLogs;
import io.tollgate.kafka.keep.state.Usage;
import io.tollgate.kafka.log.AgentLog;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Explains for log messages and JMX what fills the heap, which topic and client cause it, and what
 * the fix is. This class takes no log's lock.
 *
 * <p>It <i>blames</i> (names) a user only if this broker's own clients have recently added enough
 * state. Otherwise the cause lies with other leaders, or in the past. A client ID appears only in
 * the verdict on a {@link Leak}, because a healthy client can add most bytes, too.
 *
 * <p>The <i>gauge</i> ({@link Gauge}) says how close the broker is to refusing, in per
 * cent, and which kind of state is the main cause.
 */
public final class HeapDiagnostics {
    /**
     * A minimum for blaming a user: this broker's clients must have added {@code heap budget /
     * 30,000} bytes recently. So a few new producers on a quiet broker are not blamed.
     */
    private static final int BLAME_BUDGET_DIVISOR = 30_000;
    /**
     * A minimum for blaming a user: this broker's clients must have caused a thirtieth of its
     * recent growth. Otherwise nearly all growth is replicated from other leaders.
     */
    private static final int BLAME_GROWTH_DIVISOR = 30;

    /**
     * A minimum for blaming a user: this broker's clients must have added {@code current size of
     * the state / 3,000} bytes recently. A running leak always does. But if a leak has paused, the
     * next client that starts must not be blamed for it.
     */
    private static final int BLAME_STATE_DIVISOR = 3_000;

    /**
     * The time span that counts as recent when a warning about predicted growth names a user, in
     * milliseconds.
     */
    private static final long GROWTH_MS = 15 * 60_000;

    /**
     * The gauge's percentage from which its kind of state is reported as the cause. Below it, the
     * largest kind is reported instead.
     */
    private static final int SIGNIFICANT_PERCENT = 25;

    /** The gauge's percentage from which the broker is near its limit, as in the alerts. */
    private static final int NEAR_LIMIT_PERCENT = 70;

    private final Jvm jvm;
    private final Planner planner;
    private final Brokers brokers;
    private final TrackedLogs logs;
    private final Usage usage;
    private final Ledger ledger;
    private final BrokerNotes notes;
    private final Parts parts;

    /** The counter behind {@link #recentEntries}. Only the background thread uses it. */
    private final RecentGrowth addedEntries = new RecentGrowth();
    /**
     * The number of entries that were added, replicated or loaded within {@link Policy#windowMs}.
     */
    private volatile long recentEntries;

    public HeapDiagnostics(HeapState heap, Ledger ledger, BrokerNotes notes) {
        this.jvm = heap.jvm();
        this.planner = heap.planner();
        this.brokers = heap.brokers();
        this.logs = heap.logs();
        this.usage = heap.usage();
        this.ledger = ledger;
        this.notes = notes;
        this.parts = heap.parts();
    }

    public void observe(Policy policy, long nowMs) {
        recentEntries = addedEntries.within(policy.windowMs(), usage.addedEntries(), nowMs);
    }

    /** Returns the gauge for the usage at this moment, which may be newer than the latest plan. */
    public Gauge gauge() {
        return Gauge.of(planner.outlook());
    }

    /** Returns the gauge for the fullest disk in per cent, or 0 while no entry has to move. */
    public long diskPercent() {
        return Gauge.ofFullestDisk(planner.outlook()).map(Gauge::percent).orElse(0L);
    }

    // The next five methods are JMX attributes. Each returns an empty string if there is nothing to
    // name.

    public String topKind() {
        return top().map(StepMessages::nameOf).orElse("");
    }

    public String fix() {
        return top().map(this::fix).orElse("");
    }

    public String topTopic(Optional<Leak> leak) {
        return leak.map(Leak::topic)
                .or(() -> top().flatMap(kind -> StepMessages.heaviest(amountByTopic(kind))))
                .orElse("");
    }

    /** Returns the leak, and who has added most state unless that leak explains it. */
    public String topClient(Optional<Leak> leak) {
        Optional<String> source = top().filter(kind -> leak.isEmpty() || kind == Kind.TRANSACTIONS)
                .flatMap(kind -> topSource(kind, recentBytes())
                        .map(who -> "most " + StepMessages.nameOf(kind) + " come from " + who));
        if (leak.isEmpty()) {
            return AgentLog.oneLine(source.map(text -> "no known leak; " + text).orElse(""));
        }
        return AgentLog.oneLine(
                leak.get().describe() + source.map(text -> "; " + text).orElse(""));
    }

    /**
     * Returns the user, client ID and topic for a metric, with tabs between them. Each is empty if
     * none stands out. Only a leak has a client ID.
     */
    public String topSource(Optional<Leak> leak) {
        return leak.map(Leak::source)
                .orElseGet(() -> AgentLog.oneLine(top().flatMap(this::topUser).orElse("")) + "\t\t" + topTopic(leak));
    }

    /** Whether the broker packs producer state, or is near its limit. */
    public boolean isShortOfHeap() {
        return planner.policy().isOn()
                && (usage.packedEntries() + usage.ids().packed() > 0 || gauge().percent() >= NEAR_LIMIT_PERCENT);
    }

    private Optional<Kind> top() {
        Amounts state = usage.snapshot().afterFailover();
        if (!planner.policy().isOn() || state.of(Kind.ALL) == 0) {
            return Optional.empty();
        }
        Gauge gauge = gauge();
        return Optional.of(gauge.percent() >= SIGNIFICANT_PERCENT ? gauge.kind() : largest(state));
    }

    /**
     * Returns how much of this kind of state each topic holds: bytes for transactions, and the
     * number of entries otherwise. Entries are not compared by size, because a leak's entries are
     * packed, and would look harmless.
     */
    private Map<String, Long> amountByTopic(Kind kind) {
        Map<String, Long> amounts = new HashMap<>();
        amounts.put(Coordinator.TOPIC, usage.inCoordinator(kind));
        for (TrackedLog log : logs.all()) {
            Size size = log.size();
            long amount = switch (kind) {
                case UNPACKED, PACKED -> size.unpackedEntries() + size.packedEntries();
                case TRANSACTIONS -> size.transactionBytes();
                case TRANSACTIONAL_IDS, SENSORS -> 0;
            };
            amounts.merge(log.state().topic(), amount, Long::sum);
        }
        return amounts;
    }

    private long recentBytes() {
        return recentEntries * usage.bytesPerEntry();
    }

    /**
     * Returns what each user has added of this kind lately, the largest first. The list is empty if
     * this broker's clients have added too little to be the cause.
     *
     * @param grownBytes the broker's recent growth in this kind, including replicated state
     */
    private List<UserBytes> blamed(Kind kind, long grownBytes) {
        List<UserBytes> users = ledger.bytesByUser(kind, planner.latest(), jvm.nowMs());
        long all = users.stream().mapToLong(UserBytes::bytes).sum();
        return all < minBytesToBlame(kind, grownBytes) ? List.of() : users;
    }

    private Optional<String> topUser(Kind kind) {
        List<UserBytes> users = blamed(kind, recentBytes());
        long all = users.stream().mapToLong(UserBytes::bytes).sum();
        return users.stream()
                .findFirst()
                .filter(top -> StepMessages.standsOut(top, all))
                .map(UserBytes::user);
    }

    private Optional<String> topSource(Kind kind, long grownBytes) {
        return Optional.of(blamed(kind, grownBytes))
                .filter(users -> !users.isEmpty())
                .map(users -> StepMessages.topSource(
                        users, user -> ledger.heaviestAddress(user, kind, planner.latest(), jvm.nowMs())));
    }

    /**
     * Returns the advice for an operator whose heap fills with this kind of state.
     *
     * <p>When packing begins, the agent cannot yet tell a leak of entries from many healthy
     * producers. So for entries, the advice assumes a leak only if one is known, some entries are
     * on disk, or the gauge is high.
     */
    String fix(Kind kind) {
        Optional<String> directory = kind == Kind.PACKED ? directoryInNeed() : Optional.empty();
        if (directory.isPresent()) {
            return StepMessages.fixForDisk(directory.get());
        }
        if (kind == Kind.PACKED && (usage.storedEntries() > 0 || notes.leak().isPresent())) {
            return StepMessages.fixFor(kind);
        }
        if (kind != Kind.PACKED || gauge().percent() >= SIGNIFICANT_PERCENT) {
            return StepMessages.fixFor(kind) + ", or add heap";
        }
        long packed = usage.packedEntries();
        if (packed > 0 && usage.snapshot().recentUnpacks() >= packed) {
            return "The packed producers keep writing, so add heap. Look for a leak only if ProducerIdCount grows";
        }
        return "Let clients reuse one producer. If no broker names a leak within 15 minutes, add heap";
    }

    /** Returns the advice for an operator whose heap or disk is expected to fill up. */
    String fix(Forecast forecast) {
        Gauge gauge = forecast.gauge();
        return gauge.isOfDisk() ? StepMessages.fixForDisk(gauge.directory()) : fix(forecast.kind());
    }

    /** Returns a log directory that is blocked, or else one whose disk makes the gauge high. */
    private Optional<String> directoryInNeed() {
        Gauge gauge = gauge();
        return usage.blockedDirectories().stream()
                .max(Comparator.comparingLong(usage::movable))
                .or(() -> Optional.ofNullable(gauge.percent() >= SIGNIFICANT_PERCENT ? gauge.directory() : null));
    }

    boolean isStarting() {
        return brokers.isStarting();
    }

    /** Returns the kind of state that has made an action necessary, such as packing or refusing. */
    Kind causeOf(Step step) {
        return switch (step) {
            case PACK -> causeOfPacking(usage.snapshot().afterFailover());
            case PACK_IDS -> Kind.TRANSACTIONAL_IDS;
            case MOVE -> Kind.PACKED;
            case EXPIRE_SENSORS -> Kind.SENSORS;
            case REFUSE -> gauge().kind();
        };
    }

    /** Sensors cause packing if they leave producer state less than its budget. */
    private Kind causeOfPacking(Amounts state) {
        boolean hasManySensors =
                state.of(Kind.SENSORS) > planner.policy().limits().budget();
        return hasManySensors ? Kind.SENSORS : largest(state);
    }

    /** Returns sentences that say where this kind of state is, and which user adds it. */
    String origin(Kind kind) {
        return where(kind) + " " + culprits(kind, recentBytes());
    }

    /**
     * Returns a sentence that names the user who causes a predicted growth of producer state.
     * Entries that were loaded at startup are not part of that growth.
     */
    String origin(Forecast forecast) {
        if (forecast.gauge().isOfDisk()) {
            // A disk's growth includes copies and a reserve, for which no client is charged.
            return culprits(Kind.PACKED, recentBytes());
        }
        return culprits(forecast.kind(), (long) (forecast.bytesPerMs() * GROWTH_MS));
    }

    private String where(Kind kind) {
        return switch (kind) {
            case UNPACKED, PACKED, TRANSACTIONS -> StepMessages.holder(kind, amountByTopic(kind));
            case TRANSACTIONAL_IDS -> "Most is held by transactional IDs.";
            case SENSORS -> "The cause: sensors of client quotas or client telemetry.";
        };
    }

    /**
     * Returns the largest kind of producer state. Unpacked and packed entries count together, as
     * {@link Kind#PACKED}.
     */
    private static Kind largest(Amounts state) {
        return state.plus(Kind.PACKED, state.of(Kind.UNPACKED))
                .largestOf(List.of(Kind.PACKED, Kind.TRANSACTIONS, Kind.TRANSACTIONAL_IDS));
    }

    /**
     * Returns sentences that name the user who has recently added most of this kind of state, or
     * say why none is named, and any leak.
     *
     * @param grownBytes the broker's recent growth in this kind, including replicated state
     */
    private String culprits(Kind kind, long grownBytes) {
        if (parts.isOff(Part.ENGINE)) {
            return "Without its native library, Tollgate cannot tell which clients added it.";
        }
        String source = topSource(kind, grownBytes)
                .map(who -> "Top source by bytes: " + who + ".")
                .orElse("This broker's clients added little lately: earlier warnings, or the logs of other leaders,"
                        + " name the client.");
        return source
                + notes.leak().map(leak -> " The leak is " + leak.title() + ".").orElse("");
    }

    private long minBytesToBlame(Kind kind, long grownBytes) {
        long onDisk = kind == Kind.PACKED ? usage.storedEntries() * usage.bytesPerEntry() : 0;
        long stateBytes = usage.current(kind) + onDisk;
        long ofState =
                Math.max(planner.policy().limits().budget() / BLAME_BUDGET_DIVISOR, stateBytes / BLAME_STATE_DIVISOR);
        return Math.max(ofState, grownBytes / BLAME_GROWTH_DIVISOR);
    }

    public String ofFullHeap(Policy policy, Jvm.Reading reading) {
        return "it stays " + 100 * reading.liveBytes() / reading.maxBytes() + " % full, and producer state takes only "
                + StepMessages.megabytes(usage.all()) + " of " + StepMessages.megabytes(jvm.heapBytes())
                + ". Kafka counts "
                + notes.unbounded() + ". Its count of groups can lag by a minute. The log cleaner's buffer takes "
                + StepMessages.megabytes(policy.kafka().cleanerBytes()) + ", and the sensors of client quotas take "
                + StepMessages.megabytes(usage.current(Kind.SENSORS)) + ".";
    }
}
