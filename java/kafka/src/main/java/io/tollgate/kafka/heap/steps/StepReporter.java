package io.tollgate.kafka.heap.steps;

import io.tollgate.kafka.config.Capability;
import io.tollgate.kafka.config.Mode;
import io.tollgate.kafka.config.Setting;
import io.tollgate.kafka.heap.policy.Policy;
import io.tollgate.kafka.log.AgentLog;
import java.util.EnumMap;
import java.util.Map;

/**
 * Writes one line when a step begins, and one when it ends. A step ends when it has not been needed
 * for the least idle time, so a flood that comes in waves gets no more lines than a steady one.
 */
public final class StepReporter {
    /** Each has its value of the JMX attribute HeapStep. Those that harm nobody have 0. */
    enum Step {
        PACK(0, Capability.PACK, "pack", "producers", "entries"),
        EXPIRE_SENSORS(0, Capability.PACK, "expire", "idle sensors of client quotas", "sensors"),
        FORGET_IDLE(1, Capability.FORGET, "forget", "idle producers", "entries"),
        REFUSE(2, Capability.REFUSE, "refuse", "new producers", "requests"),
        LAST_RESORT(3, Capability.FORGET, "forget", "active producers", "entries");

        private final int number;
        private final Capability needs;
        private final String verb;
        private final String whom;
        private final String unit;

        Step(int number, Capability needs, String verb, String whom, String unit) {
            this.number = number;
            this.needs = needs;
            this.verb = verb;
            this.whom = whom;
            this.unit = unit;
        }
    }

    private static final long LEAST_QUIET_MS = 10_000;
    private static final String ADVICE_IF_OBSERVING =
            " Mode observe does not protect the heap. Set " + Setting.MODE.key + " = enforce";
    private static final String ADVICE_IF_PACKING = " Mode pack harms no client, but this state can fill the heap."
            + " Stop the flood, or give the broker more heap. Or set " + Setting.MODE.key + " = enforce, which"
            + " bounds it at the price that docs/heap.md names, and forgets idle producers before active ones";

    private static final class UnderWay {
        /** Null if the step is really taken. Otherwise the mode that only announces it. */
        private final Mode heldBackBy;

        private final long sinceMs;
        private long neededMs;
        private long count;

        UnderWay(Mode heldBackBy, long sinceMs) {
            this.heldBackBy = heldBackBy;
            this.sinceMs = sinceMs;
        }
    }

    private final Situation situation;
    private final Map<Step, UnderWay> steps = new EnumMap<>(Step.class);
    // The idle time in the latest line about forgetting, and when that was written.
    private long toldIdleMs;
    private long toldMs;

    public StepReporter(Situation situation) {
        this.situation = situation;
    }

    /**
     * @param usedBytes the producer state before the step, or the sensors
     * @param count the entries that were packed or forgotten, or the requests that were refused
     */
    synchronized void needed(Step step, Policy policy, long usedBytes, long count, long nowMs) {
        UnderWay underWay = steps.get(step);
        Mode heldBackBy = policy.allows(step.needs) ? null : policy.mode();
        if (underWay != null && underWay.heldBackBy != heldBackBy) {
            end(step, steps.remove(step));
            underWay = null;
        }
        if (underWay == null) {
            underWay = new UnderWay(heldBackBy, nowMs);
            steps.put(step, underWay);
            AgentLog.warn(beginning(step, policy, usedBytes));
        }
        underWay.neededMs = nowMs;
        underWay.count += count;
    }

    /**
     * As {@link #needed}. A further line follows if the idle time has doubled or halved.
     *
     * @param idleMs of the youngest entry that was forgotten
     */
    synchronized void forgotIdle(Policy policy, long usedBytes, long count, long idleMs, long nowMs) {
        UnderWay underWay = steps.get(Step.FORGET_IDLE);
        boolean isFirst = underWay == null || underWay.heldBackBy != null;
        boolean hasChanged = idleMs > 2 * toldIdleMs || 2 * idleMs < toldIdleMs;
        if (isFirst || hasChanged && nowMs - toldMs >= quietMs(policy)) {
            toldIdleMs = idleMs;
            toldMs = nowMs;
            if (!isFirst) {
                AgentLog.info("Tollgate now keeps idle producers for about " + StepMessages.time(idleMs)
                        + " in the fullest topics, to stay within the heap's budget");
            }
        }
        needed(Step.FORGET_IDLE, policy, usedBytes, count, nowMs);
    }

    private String beginning(Step step, Policy policy, long usedBytes) {
        String why =
                step == Step.EXPIRE_SENSORS ? situation.ofSensors(usedBytes) : situation.ofProducers(policy, usedBytes);
        if (!policy.allows(step.needs)) {
            return policy.mode().would() + " " + step.verb + " " + step.whom + ": " + why
                    + (policy.allows(Capability.PACK) ? ADVICE_IF_PACKING : ADVICE_IF_OBSERVING);
        }
        String meaning = switch (step) {
            case PACK ->
                " Packing loses nothing, and no client notices it. If a client creates producers in a loop,"
                        + " change it to reuse one, before the packed state fills the budget, too";
            case EXPIRE_SENSORS ->
                " No quota gets weaker by that, but the metrics of idle clients go. If a client creates producers"
                        + " in a loop, change it to reuse one, or give them all one client.id";
            case FORGET_IDLE ->
                " Packing no longer makes enough room. The fullest topics keep idle producers for about "
                        + StepMessages.time(toldIdleMs)
                        + ". If a client creates producers in a loop, change it to reuse one."
                        + " To keep idle producers for longer, give the broker more heap";
            case REFUSE ->
                " The heap is in danger, so new producers of the users and addresses that add most have to"
                        + " wait. If they wait too long, their messages fail and their transactions are aborted."
                        + " Change those clients to reuse their producers, or give the broker more heap";
            case LAST_RESORT ->
                " This is the last resort against a full heap: the fullest topics lose their oldest"
                        + " entries, even if those were used within " + StepMessages.time(policy.minIdleMs())
                        + ". If such a producer sends a batch again, it may be stored twice or out of order."
                        + " Change clients to reuse their producers, and give all brokers the agent and the"
                        + " same heap";
        };
        return "Tollgate " + step.verb + "s " + step.whom + ": " + why + meaning;
    }

    /** Ends the steps that are no longer needed. */
    public synchronized void tick(Policy policy, long nowMs) {
        for (Step step : Step.values()) {
            UnderWay underWay = steps.get(step);
            if (underWay != null && (!policy.isOn() || nowMs - underWay.neededMs >= quietMs(policy))) {
                end(step, steps.remove(step));
            }
        }
    }

    private static void end(Step step, UnderWay underWay) {
        String lasted = StepMessages.time(Math.max(1_000, underWay.neededMs - underWay.sinceMs));
        AgentLog.info(
                underWay.heldBackBy == null
                        ? "Tollgate no longer " + step.verb + "s " + step.whom + ": " + underWay.count + " " + step.unit
                                + " in " + lasted
                        : underWay.heldBackBy.would() + " no longer " + step.verb + " " + step.whom + ", after "
                                + lasted);
    }

    private static long quietMs(Policy policy) {
        return Math.max(policy.minIdleMs(), LEAST_QUIET_MS);
    }

    /** The number of the highest step under way, or 0. */
    public synchronized long highest() {
        return steps.keySet().stream().mapToLong(step -> step.number).max().orElse(0);
    }
}
