package io.tollgate.kafka.status;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

/** Judges a reading, with the thresholds of the alerts in examples/prometheus. */
final class Diagnosis {
    private static final long NEAR_LIMIT_PERCENT = 70;
    private static final long SOON_SECONDS = TimeUnit.DAYS.toSeconds(3);
    /** HeapStep outlasts its step by 15 minutes. Below this, the gauge shows that it is over. */
    private static final long AT_LIMIT_PERCENT = 90;

    private static final String SET_PACK = "producer.id.quota.mode=pack";
    private static final String FIND_CLIENT =
            "Earlier lines name the client: search server.log* on the partitions' leaders for 'WARN Tollgate'.";

    private final Reading reading;
    private final String mode;
    private final boolean enforces;
    private final List<String> now = new ArrayList<>();
    private final List<String> next = new ArrayList<>();
    private Health health = Health.OK;

    private Diagnosis(Reading reading) {
        this.reading = reading;
        this.mode = Objects.requireNonNullElse(reading.text("Mode"), "");
        this.enforces = mode.equals("enforce");
    }

    static Row of(String broker, Reading reading) {
        Diagnosis diagnosis = new Diagnosis(reading);
        diagnosis.checkLeak();
        diagnosis.checkHeap();
        diagnosis.checkRemoval();
        diagnosis.checkQuotas();
        diagnosis.checkAgent();
        String next = diagnosis.next.isEmpty() ? null : String.join(" ", diagnosis.next);
        return new Row(broker, Node.UNKNOWN, diagnosis.health, String.join("; ", diagnosis.now), next, null, reading);
    }

    private void checkLeak() {
        if (reading.stopAdvice() != null) {
            now.add("has a leaking client");
            advise(Health.WARNING, "Let the leaking client reuse its producers. Until then, follow the advice 'stop'.");
        }
    }

    private void checkHeap() {
        if (!reading.isBudgetOn()) {
            now.add("does not bound the heap");
            advise(
                    Health.WARNING,
                    "Set " + SET_PACK + ", which harms no client, and producer.id.quota.heap.share above 0."
                            + " Then run this command again.");
            return;
        }
        boolean refuses = reading.count("HeapStepTaken") > 0;
        boolean wouldRefuse = !enforces && reading.count("HeapStep") > 0;
        boolean wouldPack = mode.equals("observe") && reading.count("HeapUsedBytes") > reading.count("HeapBudgetBytes");
        boolean isBlocked = reading.count("StoreBlocked") > 0;
        if (isBlocked) {
            now.add("cannot move producers to disk");
            advise(Health.CRITICAL, "Search server.log for 'Tollgate cannot move producers': it names the disk.");
        }
        if (refuses) {
            checkRefusals();
        } else if (wouldRefuse || wouldPack) {
            now.add(wouldRefuse ? "would refuse new producers" : "would pack producers");
            warnOfLeak();
            advise(Health.WARNING, "Mode " + mode + " does not bound the heap. " + nextMode());
        } else if (isBlocked) {
            warnOfLeak();
        } else if (reading.count("StoredEntries") > 0 && !isWithinStockLimit()) {
            now.add("keeps producers on disk");
            warnOfLeak();
        } else if (reading.count("PackedEntries") + reading.count("PackedTransactionalIds") > 0) {
            now.add("keeps producers packed");
            advise(Health.OK, fix());
        } else if (now.isEmpty()) {
            now.add("watches");
        }
        if (reading.count("HeapLimitPercent") >= NEAR_LIMIT_PERCENT) {
            warnOfLeak();
        }
        Long seconds = reading.number("HeapNextStepSeconds");
        if (seconds != null && seconds < SOON_SECONDS && reading.count("HeapStep") == 0) {
            String place = reading.number("DiskNextStepSeconds") == null ? "heap" : "disk";
            now.add(place + " limit in about " + time(seconds));
            warnOfLeak();
        }
    }

    /** A start reads packed entries from their file, so they can be on disk within the limit. */
    private boolean isWithinStockLimit() {
        return Long.valueOf(0).equals(reading.number("BeyondStockLimit"));
    }

    private void checkRemoval() {
        long bytes = reading.count("RemovalHeapBytes");
        if (bytes > 0) {
            now.add("has more transactional IDs than a stock broker could load");
            advise(Health.WARNING, "Without the agent, this broker needs -Xmx" + ((bytes >> 20) + 1) + "m.");
        } else if (reading.count("BeyondStockLimit") > 0) {
            now.add("is beyond the stock limit");
            advise(Health.WARNING, "Keep the agent on this broker and its replicas.");
        }
    }

    private boolean isAtLimit() {
        return reading.count("HeapLimitPercent") >= AT_LIMIT_PERCENT;
    }

    private void checkRefusals() {
        warnOfLeak();
        if (!isAtLimit()) {
            now.add("refused new producers lately");
            return;
        }
        now.add("refuses new producers");
        // Without refusals, a blocked store would fail its log directory.
        if (reading.count("StoreBlocked") > 0) {
            return;
        }
        advise(
                Health.CRITICAL,
                "To stop refusing at once, set " + SET_PACK
                        + " (docs/troubleshooting.md). The heap can then fill, so stop the client next.");
    }

    /** Mode observe cannot tell what enforce would do, because it packs nothing. */
    private String nextMode() {
        if (mode.equals("observe")) {
            return "Set " + SET_PACK + ", which harms no client. Then run this command again.";
        }
        if (!isAtLimit()) {
            return "Mode enforce does, and the state is below its limit again.";
        }
        return "But in mode enforce, messages could fail now. To avoid that, wait until LIMIT is below "
                + AT_LIMIT_PERCENT + " % before you switch.";
    }

    private void warnOfLeak() {
        advise(Health.WARNING, fix());
        if (reading.text("HeapTopClient") == null) {
            advise(Health.WARNING, FIND_CLIENT);
        }
    }

    private void checkQuotas() {
        checkQuotas(reading.usersAtQuota(), "user", "user");
        checkQuotas(reading.clientsAtQuota(), "client ID", "client.id");
    }

    private void checkQuotas(int count, String noun, String inLog) {
        String whom = count + " " + noun + (count == 1 ? "" : "s") + " by quota";
        if (count > 0 && enforces && reading.count("RefusedForQuota") > 0) {
            now.add("throttles " + whom);
            advise(Health.WARNING, "Search server.log for 'Tollgate throttled " + inLog + "'.");
        } else if (count > 0 && !mode.equals("off")) {
            now.add("would throttle " + whom);
            advise(
                    Health.WARNING,
                    "In mode enforce, messages over a quota can fail: search server.log for 'would have throttled'.");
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
    }

    private String fix() {
        String fix = reading.text("HeapFix");
        if (fix == null) {
            return FIND_CLIENT;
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

    static String time(long seconds) {
        long minutes = Math.max(1, seconds / 60);
        return minutes < 120 ? minutes + " min" : minutes / 60 + " h";
    }
}
