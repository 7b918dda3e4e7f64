package io.tollgate.kafka.lives;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * The agent has failed the log directory, which ends a broker that has only one. Both twins are
 * down when this is thrown: the stock twin has died at the same point of the same step.
 */
final class FailedDirectory extends Exception {
    static final String LINE = "Tollgate fails the log directory";

    private static final long serialVersionUID = 1L;

    /** Whether Kafka takes this exception for the failure of a log directory. */
    static boolean isShownBy(Throwable thrown, boolean isLoading) {
        return thrown instanceof IOException && isLoading
                || thrown.getClass().getSimpleName().equals("KafkaStorageException");
    }

    /** Call it after each step, with the agent's messages. It checks that the cause suffices. */
    static void check(boolean hasFailed, List<String> lines, Twins twins, StockLimitModel stockLimit) {
        Disk disk = twins.guardedDisk;
        if (hasFailed != lines.stream().anyMatch(line -> line.startsWith(LINE))) {
            throw new AssertionError("the log directory has " + (hasFailed ? "" : "not ") + "failed, unlike logged");
        }
        if (disk.runs.hasFailedRead && !hasFailed) {
            throw new AssertionError("a read of the store has failed, but not its log directory");
        }
        if (!hasFailed) {
            return;
        }
        if (!stockLimit.mayHaveBeenExceeded()) {
            throw new AssertionError("a stock broker would live, but the log directory has failed");
        }
        for (Path logDir : disk.logDirs) {
            boolean isNamed = lines.stream().anyMatch(line -> line.startsWith(LINE + " " + logDir + ":"));
            if (isNamed && !disk.runs.hasFailedRead && disk.isSound(logDir)) {
                throw new AssertionError(logDir + " has failed on a sound disk");
            }
        }
        String when = disk.isLoading ? "failed load" : "failed directory";
        twins.saw(when + (disk.runs.hasFailedRead ? " for a read" : " for a blocked store"), 1);
    }
}
