package io.tollgate.kafka.hooks;

import io.tollgate.kafka.broker.KafkaForSelfTest;
import io.tollgate.kafka.log.AgentLog;
import io.tollgate.kafka.pack.PackingSelfTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Runs the {@link PackingSelfTest}, once in a JVM, so that it cannot stop a start.
 *
 * <p>It has a thread of its own. So a start need not wait for a disk that hangs, and the hooks can
 * tell the proof's calls from those of a log.
 *
 * <p>Only Kafka's behaviour can fail the proof. If the machine keeps it from ending, packing stays
 * on: otherwise a full disk or heap would cost the packed producers, and the heap its protection.
 */
final class SelfTestRun extends Thread {
    private static final long TIMEOUT_MS = 5_000;

    private static SelfTestRun ofThisJvm;
    private static String verdict;

    private final List<String> folders;
    private final long timeoutMs;

    private volatile String incompatibility;
    /** Null once the proof is complete. */
    private volatile String obstacle = "it takes too long";

    /** @param folders the first in which it can write gets one small file, for a moment */
    SelfTestRun(List<String> folders, long timeoutMs) {
        super("tollgate-proof");
        setDaemon(true);
        this.folders = folders;
        this.timeoutMs = timeoutMs;
    }

    /** @return how this Kafka differs from what packing assumes, or null. Always the same */
    static synchronized String incompatibility() {
        if (ofThisJvm == null) {
            // Memory comes first, because older versions of Kafka sync each snapshot.
            ofThisJvm = new SelfTestRun(List.of("/dev/shm", System.getProperty("java.io.tmpdir")), TIMEOUT_MS);
            verdict = ofThisJvm.await();
        }
        return verdict;
    }

    static boolean isCurrentThread() {
        return currentThread() instanceof SelfTestRun;
    }

    String await() {
        try {
            start();
            join(timeoutMs);
        } catch (InterruptedException e) {
            currentThread().interrupt();
            obstacle = "the start was interrupted";
        } catch (OutOfMemoryError noThread) {
            obstacle = noThread.toString();
        }
        String whyIncomplete = obstacle;
        String found = incompatibility;
        if (found == null && whyIncomplete != null) {
            AgentLog.warn("Tollgate could not finish its test of packing on this Kafka: " + whyIncomplete
                    + ". It packs all the same. That is safe on a Kafka version that this release supports");
        }
        return found;
    }

    @Override
    public void run() {
        try {
            PackingSelfTest<?> selfTest = KafkaForSelfTest.newSelfTest();
            selfTest.checkEntries();
            obstacle = checkSnapshots(selfTest);
        } catch (PackingSelfTest.IncompatibilityException e) {
            incompatibility = e.getMessage();
        } catch (OutOfMemoryError e) {
            obstacle = e.toString();
        } catch (Throwable e) {
            incompatibility = "the test of packing fails with " + e;
        }
    }

    /** @return why it could not, or null */
    private String checkSnapshots(PackingSelfTest<?> selfTest) throws PackingSelfTest.IncompatibilityException {
        for (String name : folders) {
            Path folder = Path.of(name).toAbsolutePath();
            if (!isInLogDirectory(folder) && checkSnapshots(selfTest, folder)) {
                return null;
            }
        }
        return "it needs a temporary file outside of Kafka's log directories, and can write none in " + folders;
    }

    /** @return false if the folder takes no file */
    private static boolean checkSnapshots(PackingSelfTest<?> selfTest, Path folder)
            throws PackingSelfTest.IncompatibilityException {
        try {
            Path file = Files.createTempFile(folder, "tollgate-proof", null);
            try {
                selfTest.checkSnapshots(file);
                return true;
            } finally {
                // Unlike Files.delete, it cannot hide a difference behind an exception of its own.
                file.toFile().delete();
            }
        } catch (IOException | SecurityException e) {
            return false;
        }
    }

    /** An unguarded broker has not told its settings, so this looks for Kafka's own files. */
    private static boolean isInLogDirectory(Path folder) {
        for (Path above = folder; above != null; above = above.getParent()) {
            if (Files.exists(above.resolve("meta.properties"))
                    || Files.exists(above.resolve("recovery-point-offset-checkpoint"))) {
                return true;
            }
        }
        return false;
    }
}
