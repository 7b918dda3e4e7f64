package io.tollgate.kafka.status;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

/** Judges a reading, with the thresholds of the alerts in examples/prometheus. */
final class Diagnosis {
    private static final long NEAR_LIMIT_PERCENT = 70;
    private static final long SOON_SECONDS = TimeUnit.DAYS.toSeconds(3);
    /** HeapStep outlasts its step by the idle time. Below this, the gauge shows that it is over. */
    private static final long AT_LIMIT_PERCENT = 90;

    private enum Step {
        FORGET_IDLE(Health.WARNING, "forget", "forgot", "idle producers"),
        REFUSE(Health.CRITICAL, "refuse", "refused", "new producers"),
        FORGET_ACTIVE(Health.CRITICAL, "forget", "forgot", "active producers");

        final Health health;
        final String present;
        final String past;
        final String due;

        Step(Health health, String verb, String pastVerb, String whom) {
            this.health = health;
            this.present = verb + "s " + whom;
            this.past = pastVerb + " " + whom + " lately";
            this.due = "would " + verb + " " + whom;
        }

        /** @return null if there is none */
        static Step of(long heapStep) {
            return heapStep == 0 ? null : values()[(int) Math.min(heapStep, values().length) - 1];
        }
    }

    private final Reading reading;
    private final String mode;
    private final List<String> now = new ArrayList<>();
    private final List<String> next = new ArrayList<>();
    private Health health = Health.OK;

    private Diagnosis(Reading reading) {
        this.reading = reading;
        this.mode = Objects.requireNonNullElse(reading.text("Mode"), "");
    }

    static Row of(String broker, Reading reading) {
        Diagnosis diagnosis = new Diagnosis(reading);
        diagnosis.checkHeap();
        diagnosis.checkQuotas();
        diagnosis.checkAgent();
        String next = diagnosis.next.isEmpty() ? null : String.join(" ", diagnosis.next);
        return new Row(broker, diagnosis.health, String.join("; ", diagnosis.now), next, null, reading);
    }

    private void checkHeap() {
        if (!reading.isBudgetOn()) {
            now.add("does not bound the heap");
            advise(Health.WARNING, "Check producer.id.quota.mode and producer.id.quota.heap.share.");
            return;
        }
        Step step = Step.of(reading.count("HeapStep"));
        if (step != null) {
            checkStep(step);
        } else if (mode.equals("observe") && reading.count("HeapUsedBytes") > reading.count("HeapBudgetBytes")) {
            now.add("would pack producers");
            warnOfMode();
        } else if (reading.count("PackedEntries") > 0) {
            now.add("keeps producers packed");
            advise(Health.OK, fix());
        } else {
            now.add("watches");
        }
        if (reading.count("HeapLimitPercent") >= NEAR_LIMIT_PERCENT) {
            advise(Health.WARNING, fix());
        }
        Long seconds = reading.number("HeapNextStepSeconds");
        if (seconds != null && seconds < SOON_SECONDS && reading.count("HeapStep") < 2) {
            now.add((step == null ? "limit" : "refusals") + " in about " + time(seconds));
            advise(Health.WARNING, fix());
        }
    }

    private void checkStep(Step step) {
        if (!mode.equals("enforce")) {
            now.add(step.due);
            warnOfMode();
        } else if (reading.isOfOlderAgent() || reading.count("HeapLimitPercent") >= AT_LIMIT_PERCENT) {
            now.add(step.present);
            advise(step.health, fix());
        } else {
            now.add(step.past);
            advise(Health.WARNING, fix());
        }
    }

    private void warnOfMode() {
        advise(Health.WARNING, fix());
        advise(Health.WARNING, "Mode " + mode + " does not bound the heap; mode enforce does.");
    }

    private void checkQuotas() {
        int users = reading.usersAtQuota();
        if (users > 0 && mode.equals("enforce")) {
            now.add("throttles " + users + (users == 1 ? " user" : " users") + " by quota");
            advise(Health.WARNING, "Search server.log for 'Tollgate throttled user'.");
        }
    }

    private void checkAgent() {
        if (reading.partsOff() != null && !reading.partsOff().isEmpty()) {
            advise(Health.WARNING, "Search server.log for 'ERROR Tollgate': it says why a part is off.");
        }
        // The count is since the startup, so one error would fail a health check for months.
        if (reading.count("Faults") > 0) {
            advise(Health.OK, "Report the 'Tollgate internal error' in server.log.");
        }
        if (reading.isOfOlderAgent()) {
            now.add("older agent");
            advise(Health.WARNING, "Upgrade the agent to see the gauge, the topic and the client.");
        }
    }

    private String fix() {
        String fix = reading.text("HeapFix");
        if (fix == null) {
            return "Search server.log for 'WARN Tollgate': it names the client.";
        }
        return fix.endsWith(".") ? fix : fix + ".";
    }

    private void advise(Health atLeast, String action) {
        if (atLeast.compareTo(health) > 0) {
            health = atLeast;
        }
        if (!next.contains(action)) {
            next.add(action);
        }
    }

    private static String time(long seconds) {
        long minutes = Math.max(1, seconds / 60);
        return minutes < 120 ? minutes + " min" : minutes / 60 + " h";
    }
}
