package io.tollgate.kafka.explain.pressure;

import io.tollgate.kafka.config.Capability;
import io.tollgate.kafka.config.Mode;
import io.tollgate.kafka.config.Setting;
import io.tollgate.kafka.jvm.GuardedBy;
import io.tollgate.kafka.keep.plan.Kind;
import io.tollgate.kafka.keep.plan.Policy;
import io.tollgate.kafka.keep.state.Planner;
import io.tollgate.kafka.log.AgentLog;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Logs one message when a step begins, and one when it ends. A <i>step</i> is an action that
 * protects the heap: packing, moving entries to disk, removing sensors, or refusing.
 *
 * <p>A step ends when it has not been needed for {@link Policy#windowMs}, but at
 * least ten seconds. So a flood that comes in waves gets no more messages than a steady one.
 *
 * <p>The <i>mode</i> ({@code producer.id.quota.mode}) says which steps are allowed: all in {@code
 * enforce}, the harmless ones in {@code pack}, and none in {@code observe}. An allowed step is
 * <i>taken</i>. Any other is only <i>announced</i>: the message says what the agent would do. JMX
 * shows the same steps as the log.
 */
public final class StepReporter {
    /** The value of the JMX attribute {@code HeapStep} while the broker refuses. */
    static final int REFUSING = 2;

    /**
     * The steps, each with its value of the JMX attribute {@code HeapStep}. The harmless steps have
     * 0.
     */
    enum Step {
        PACK(0, Capability.PACK, "pack", "producers", "entry", "entries"),
        PACK_IDS(0, Capability.PACK, "pack", "transactional IDs", "ID", "IDs"),
        EXPIRE_SENSORS(0, Capability.PACK, "expire", "idle sensors of client quotas", "sensor", "sensors"),
        MOVE(0, Capability.PACK, "move", "producers to disk", "entry", "entries"),
        REFUSE(REFUSING, Capability.REFUSE, "refuse", "new producers", "request", "requests");

        private final int number;
        private final Capability needs;
        private final String verb;
        private final String whom;
        private final String unit;
        private final String units;

        Step(int number, Capability needs, String verb, String whom, String unit, String units) {
            this.number = number;
            this.needs = needs;
            this.verb = verb;
            this.whom = whom;
            this.unit = unit;
            this.units = units;
        }
    }

    private static final long MIN_QUIET_MS = 10_000;

    /** A step that has begun and not ended yet. */
    private static final class ActiveStep {
        private final Step step;
        /**
         * The mode in force when the step began, if that mode only announces the step. Null if the
         * step is taken.
         */
        private final Mode heldBackBy;

        private final long usedBytes;
        private final long sinceMs;

        @GuardedBy("StepReporter.this")
        private long neededMs;

        @GuardedBy("StepReporter.this")
        private long count;

        @GuardedBy("StepReporter.this")
        private boolean isLogged;

        ActiveStep(Step step, Mode heldBackBy, long usedBytes, long sinceMs) {
            this.step = step;
            this.heldBackBy = heldBackBy;
            this.usedBytes = usedBytes;
            this.sinceMs = sinceMs;
        }

        /**
         * Whether this step stays active under new settings. A change of the mode ends a step at
         * once, unless the step is still taken.
         */
        boolean outlasts(Policy policy) {
            if (heldBackBy != null) {
                return policy.mode() == heldBackBy;
            }
            return policy.isOn() && policy.allows(step.needs);
        }
    }

    private final Planner planner;
    private final HeapDiagnostics diagnostics;

    @GuardedBy("this")
    private final Map<Step, ActiveStep> taken = new EnumMap<>(Step.class);

    @GuardedBy("this")
    private final Map<Step, ActiveStep> announced = new EnumMap<>(Step.class);

    @GuardedBy("this")
    private final List<Map<Step, ActiveStep>> both = List.of(taken, announced);

    public StepReporter(Planner planner, HeapDiagnostics diagnostics) {
        this.planner = planner;
        this.diagnostics = diagnostics;
    }

    /**
     * Notes that a step was needed just now, and logs its beginning if it is new.
     *
     * @param usedBytes the size of producer state before the step. For the removal of sensors,
     *     their size
     * @param count the number of entries, sensors or requests that the step affected
     */
    private synchronized void needed(Step step, Policy policy, long usedBytes, long count, long nowMs) {
        endThose(active -> !active.outlasts(policy), policy);
        boolean isTaken = policy.allows(step.needs);
        Map<Step, ActiveStep> steps = isTaken ? taken : announced;
        ActiveStep active = steps.get(step);
        if (active == null) {
            active = new ActiveStep(step, isTaken ? null : policy.mode(), usedBytes, nowMs);
            steps.put(step, active);
        }
        logBeginning(active, policy);
        active.neededMs = nowMs;
        active.count += count;
    }

    /** Notes that entries were packed, or would be in another mode. */
    public void packed(Policy policy, long usedBytes, long entries, long nowMs) {
        needed(Step.PACK, policy, usedBytes, entries, nowMs);
    }

    /** Notes that idle sensors were removed, or would be in another mode. */
    public void removedSensors(Policy policy, long usedBytes, long sensors, long nowMs) {
        needed(Step.EXPIRE_SENSORS, policy, usedBytes, sensors, nowMs);
    }

    /** Notes that a request was refused, or would be in another mode. */
    public void refused(Policy policy, long usedBytes, long nowMs) {
        needed(Step.REFUSE, policy, usedBytes, 1, nowMs);
    }

    /** Notes that transactional IDs were packed, or would be in another mode. */
    public void packedIds(long ids, long nowMs) {
        needed(Step.PACK_IDS, planner.policy(), 0, ids, nowMs);
    }

    /** Notes that entries were moved to disk. */
    public void moved(long entries, long nowMs) {
        Policy policy = planner.policy();
        // If the mode moves entries only while logs load, the messages about those loads say so.
        if (policy.allows(Capability.PACK)) {
            needed(Step.MOVE, policy, 0, entries, nowMs);
        }
    }

    /**
     * Logs a step's beginning, once. A message about entries waits until startup is over, because
     * it would otherwise blame whichever topic loads first.
     */
    private void logBeginning(ActiveStep active, Policy policy) {
        if (!active.isLogged && !((active.step == Step.PACK || active.step == Step.MOVE) && diagnostics.isStarting())) {
            active.isLogged = true;
            AgentLog.warn(beginning(active.step, policy, active.usedBytes));
        }
    }

    /**
     * Returns the message for a step's beginning: what happens, the risk, the gauge, who causes it,
     * and the fix. The gauge is not first, because it can show 0 % at the beginning of a leak.
     */
    private String beginning(Step step, Policy policy, long usedBytes) {
        boolean isTaken = policy.allows(step.needs);
        String what = isTaken ? "Tollgate " + step.verb + "s" : policy.mode().would() + " " + step.verb;
        Gauge now = diagnostics.gauge();
        // Refusals began at 100 %, although the state may have shrunk again by now.
        Gauge gauge = step.number > 0 ? new Gauge(100, now.kind(), now.directory()) : now;
        String risk = isTaken ? riskOf(step, usedBytes) : "they can fill the heap.";
        Kind cause = diagnostics.causeOf(step);
        return what + " " + step.whom + ": " + risk + " Producer state is " + StepMessages.gauge(gauge) + ". "
                + diagnostics.origin(cause) + " " + diagnostics.fix(cause) + otherFix(policy);
    }

    private String riskOf(Step step, long usedBytes) {
        return switch (step) {
            case PACK -> "their state took " + StepMessages.megabytes(usedBytes) + ", and packing loses nothing.";
            case PACK_IDS -> "that loses nothing.";
            case EXPIRE_SENSORS -> "only metrics of idle clients are lost.";
            case MOVE -> "nothing is lost, but a broker without the agent could no longer hold them.";
            case REFUSE -> "messages and transactions of the heaviest clients can fail.";
        };
    }

    /**
     * Returns a further piece of advice for a step's message, or an empty string. In mode {@code
     * observe}, it advises a switch to {@code pack}, because {@code enforce} could refuse at once.
     */
    private static String otherFix(Policy policy) {
        return policy.allows(Capability.PACK) ? "" : ". Set " + Setting.MODE.key + " = pack";
    }

    /** Ends the steps that are no longer needed, and logs the beginnings that had to wait. */
    public synchronized void tick(Policy policy, long nowMs) {
        endThose(active -> !active.outlasts(policy), policy);
        both.forEach(steps -> steps.values().forEach(active -> logBeginning(active, policy)));
        endThose(active -> active.isLogged && nowMs - active.neededMs >= quietMs(policy), policy);
    }

    private void endThose(Predicate<ActiveStep> isOver, Policy policy) {
        for (Step step : Step.values()) {
            for (Map<Step, ActiveStep> steps : both) {
                if (steps.containsKey(step) && isOver.test(steps.get(step))) {
                    end(step, steps.remove(step), policy);
                }
            }
        }
    }

    /**
     * Logs the end of a step. The message says how close producer state is to its limit, because
     * the step may soon be needed again.
     */
    private void end(Step step, ActiveStep active, Policy policy) {
        if (!active.isLogged) {
            return;
        }
        String lasted = StepMessages.time(Math.max(1_000, active.neededMs - active.sinceMs));
        String counted = active.count + " " + (active.count == 1 ? step.unit : step.units);
        String ended = active.heldBackBy == null
                ? "Tollgate no longer " + step.verb + "s " + step.whom + ": " + counted + " in " + lasted
                : active.heldBackBy.would() + " no longer " + step.verb + " " + step.whom + ", after " + lasted;
        String now = ". Now producer state is " + StepMessages.gauge(diagnostics.gauge());
        AgentLog.info(policy.isOn() ? ended + now : ended);
    }

    private static long quietMs(Policy policy) {
        return Math.max(policy.windowMs(), MIN_QUIET_MS);
    }

    /** Returns the {@code HeapStep} number of the most harmful step that is being taken, or 0. */
    public long highestTaken() {
        return highestOf(taken, planner.policy());
    }

    /**
     * Returns the {@code HeapStep} number of the most harmful step that is needed now, or 0. In
     * mode {@code enforce} that is a taken step, and otherwise an announced one.
     */
    public long highest() {
        Policy policy = planner.policy();
        return highestOf(policy.mode() == Mode.ENFORCE ? taken : announced, policy);
    }

    private synchronized long highestOf(Map<Step, ActiveStep> steps, Policy policy) {
        return steps.values().stream()
                .filter(active -> active.outlasts(policy))
                .mapToLong(active -> active.step.number)
                .max()
                .orElse(0);
    }
}
