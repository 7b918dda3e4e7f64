package io.tollgate.kafka.heap.steps;

import io.tollgate.kafka.broker.Coordinator;
import io.tollgate.kafka.config.Part;
import io.tollgate.kafka.heap.policy.Amounts;
import io.tollgate.kafka.heap.policy.Census;
import io.tollgate.kafka.heap.policy.Gauge;
import io.tollgate.kafka.heap.policy.Kind;
import io.tollgate.kafka.heap.policy.Ledger;
import io.tollgate.kafka.heap.policy.Ledger.Share;
import io.tollgate.kafka.heap.policy.Plan;
import io.tollgate.kafka.heap.policy.Policy;
import io.tollgate.kafka.heap.policy.Projection.Forecast;
import io.tollgate.kafka.heap.state.Brokers;
import io.tollgate.kafka.heap.state.Growth;
import io.tollgate.kafka.heap.state.Planner;
import io.tollgate.kafka.heap.state.Size;
import io.tollgate.kafka.heap.state.TrackedLog;
import io.tollgate.kafka.heap.state.TrackedLogs;
import io.tollgate.kafka.heap.state.Usage;
import io.tollgate.kafka.jvm.Jvm;
import io.tollgate.kafka.log.AgentLog;
import io.tollgate.kafka.report.TopClients;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Says for the log and JMX what the heap holds, and whose that is. It takes no log's lock. */
public final class Situation {
    /** The log names no user unless all users together added this part of the budget, packed. */
    private static final int BLAME_DIVISOR = 30_000;
    /**
     * Nor unless they added this part of the recent entries. Other leaders add some for each
     * replica.
     */
    private static final int RECENT_DIVISOR = 30;

    /** A forecast's growth counts as recent for so long. */
    private static final long GROWTH_MS = 15 * 60_000;

    /** Below this, the gauge says little about what fills the heap: packing leaves it low. */
    private static final int TELLING_PERCENT = 25;

    private final Jvm jvm;
    private final Planner planner;
    private final Brokers brokers;
    private final TrackedLogs logs;
    private final Usage usage;
    private final Ledger ledger;

    /** Only for the thread that ticks. */
    private final Growth addedEntries = new Growth();
    /** Those that were added or loaded within the window, by anybody. */
    private volatile long recentEntries;

    public Situation(Jvm jvm, Planner planner, Brokers brokers, TrackedLogs logs, Usage usage, Ledger ledger) {
        this.jvm = jvm;
        this.planner = planner;
        this.brokers = brokers;
        this.logs = logs;
        this.usage = usage;
        this.ledger = ledger;
    }

    public void observe(Policy policy, long nowMs) {
        recentEntries = addedEntries.within(policy.windowMs(), usage.addedEntries(), nowMs);
    }

    long recentEntries() {
        return recentEntries;
    }

    /** With the state of this moment, of which the latest plan may lack a little. */
    public Gauge gauge() {
        return Plan.of(planner.policy(), usage.census()).gauge();
    }

    // For JMX. Each is empty if there is nothing to name.

    public String topKind() {
        return top().map(StepMessages::nameOf).orElse("");
    }

    public String fix() {
        return top().map(StepMessages::fixFor).orElse("");
    }

    public String topTopic() {
        return top().flatMap(kind -> StepMessages.heaviest(bytesByTopic(kind))).orElse("");
    }

    public String topClient() {
        return top().map(this::topClient).orElse("");
    }

    private Optional<Kind> top() {
        Amounts state = usage.census().expected();
        if (!planner.policy().isOn() || state.of(Kind.ALL) == 0) {
            return Optional.empty();
        }
        Gauge gauge = gauge();
        return Optional.of(gauge.percent() >= TELLING_PERCENT ? gauge.kind() : largest(state));
    }

    private Map<String, Long> bytesByTopic(Kind kind) {
        Map<String, Long> held = new HashMap<>();
        held.put(Coordinator.TOPIC, usage.inCoordinator(kind));
        for (TrackedLog log : logs.all()) {
            Size size = log.size();
            long bytes = switch (kind) {
                case UNPACKED, PACKED -> size.all() - size.transactionBytes();
                case TRANSACTIONS -> size.transactionBytes();
                case TRANSACTIONAL_IDS, SENSORS -> 0;
            };
            held.merge(log.state().topic(), bytes, Long::sum);
        }
        return held;
    }

    private String topClient(Kind kind) {
        Policy policy = planner.policy();
        List<Share> shares = ledger.shares(kind, policy, jvm.nowMs());
        long all = shares.stream().mapToLong(Share::bytes).sum();
        if (all == 0 || all < leastToBlame(recentEntries * usage.bytesPerEntry(), policy)) {
            return "";
        }
        String user = StepMessages.standsOut(shares.get(0), all) ? shares.get(0).user() : TopClients.ALL_USERS;
        String whose = user == TopClients.ALL_USERS ? "several users" : "user " + user;
        String clients = ledger.clients(kind, user, jvm.nowMs());
        return AgentLog.oneLine(clients.isEmpty() ? whose : whose + ", " + clients);
    }

    /** @param usedBytes the producer state before the step */
    String ofProducers(Policy policy, long usedBytes) {
        Kind blamed = limitsSensors() ? Kind.SENSORS : largest(usage.census().expected());
        return describe(policy, usedBytes) + " " + culprits(blamed, recentEntries * usage.bytesPerEntry(), policy);
    }

    /** The same for a forecast. What a start has loaded is no part of that growth. */
    String ofGrowth(Forecast forecast, Policy policy, long usedBytes) {
        long grownBytes = (long) (forecast.bytesPerMs() * GROWTH_MS);
        return describe(policy, usedBytes) + " " + culprits(forecast.kind(), grownBytes, policy);
    }

    private boolean limitsSensors() {
        return planner.latest().limited().contains(Kind.SENSORS);
    }

    private String describe(Policy policy, long usedBytes) {
        Census census = usage.census();
        long budget = policy.limits().budget();
        long forTakeover = census.expected().all() - census.held().all();
        String takeover = forTakeover > budget / 16
                ? StepMessages.megabytes(forTakeover)
                        + " stay free for transactional IDs that this broker may have to take over. "
                : "";
        String sensors = limitsSensors()
                ? "Active sensors of client quotas take another "
                        + StepMessages.megabytes(census.held().of(Kind.SENSORS)) + ". "
                : "";
        long ofCoordinator = Kind.ALL.stream().mapToLong(usage::inCoordinator).sum();
        return "producer state has reached " + StepMessages.megabytes(usedBytes) + ", and its budget is "
                + StepMessages.megabytes(budget) + " of " + StepMessages.megabytes(jvm.heapBytes()) + " of heap. "
                + takeover + sensors + StepMessages.holders(logs.all(), ofCoordinator);
    }

    /** All entries count as packed ones here, as they do in the ledger. */
    private static Kind largest(Amounts state) {
        return state.plus(Kind.PACKED, state.of(Kind.UNPACKED)).largestFirm();
    }

    /** @param grownBytes what anybody has added lately */
    private String culprits(Kind kind, long grownBytes, Policy policy) {
        if (Part.ENGINE.isOff()) {
            return "Without its native library, Tollgate cannot tell which clients added it.";
        }
        List<Share> shares = ledger.shares(kind, policy, jvm.nowMs());
        return StepMessages.culprits(shares, leastToBlame(grownBytes, policy), user -> clients(kind, user));
    }

    private static long leastToBlame(long grownBytes, Policy policy) {
        return Math.max(policy.limits().budget() / BLAME_DIVISOR, grownBytes / RECENT_DIVISOR);
    }

    private String clients(Kind kind, String user) {
        String clients = ledger.clients(kind, user, jvm.nowMs());
        String newIds = brokers.newIds(user);
        if (clients.isEmpty()) {
            return newIds;
        }
        return (newIds.isEmpty() ? "" : newIds + ": ") + clients + "; shares by bytes";
    }

    String ofSensors(long usedBytes) {
        return "they have reached " + StepMessages.megabytes(usedBytes) + " of "
                + StepMessages.megabytes(jvm.heapBytes())
                + " of heap, because Kafka keeps them for each client ID for an hour."
                + " Those of client telemetry count, too.";
    }

    public String ofFullHeap(Policy policy, Jvm.Reading reading) {
        return "it stays " + 100 * reading.liveBytes() / reading.maxBytes() + " % full, and producer state takes only "
                + StepMessages.megabytes(usage.all()) + " of " + StepMessages.megabytes(jvm.heapBytes())
                + ". Kafka counts "
                + brokers.unbounded() + ". The log cleaner's buffer takes "
                + StepMessages.megabytes(policy.kafka().cleanerBytes()) + ", and the sensors of client quotas take "
                + StepMessages.megabytes(usage.held(Kind.SENSORS)) + ".";
    }
}
