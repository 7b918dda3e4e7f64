package io.tollgate.kafka.hooks;

import io.tollgate.kafka.broker.KafkaForSelfTest;
import io.tollgate.kafka.log.AgentLog;
import io.tollgate.kafka.store.map.PackingSelfTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Runs the {@link PackingSelfTest} once in a JVM, in such a way that the test cannot block startup.
 *
 * <p>The test has a thread of its own. So startup need not wait for a disk that hangs, and the
 * hooks can tell the test's calls from those of a log.
 *
 * <p>Only Kafka's behaviour can fail the test. If the machine keeps the test from finishing,
 * packing stays on. Otherwise a full disk or heap at startup would disable packing: the broker
 * could not load its packed entries, and its heap would be unprotected.
 */
final class SelfTestRun extends Thread {
    private static final long TIMEOUT_MS = 5_000;

    private static SelfTestRun ofThisJvm;
    private static String verdict;

    private final List<String> folders;
    private final long timeoutMs;

    /**
     * How this Kafka version differs from what packing assumes, or null if no difference is known.
     */
    private volatile String incompatibility;
    /** Why the test has not finished, or null once the test has passed. */
    private volatile String obstacle = "it takes too long";

    /**
     * Creates the thread, but does not start it.
     *
     * @param folders the candidates for the test's temporary file. The first writable one is used
     */
    SelfTestRun(List<String> folders, long timeoutMs) {
        super("tollgate-proof");
        setDaemon(true);
        this.folders = folders;
        this.timeoutMs = timeoutMs;
    }

    /**
     * Returns how this Kafka differs from what packing assumes, or null if no difference was found.
     * The first call runs the test, and later calls return the same result.
     */
    static synchronized String incompatibility() {
        if (ofThisJvm == null) {
            // Try /dev/shm first, which is in memory, because older versions of Kafka sync each
            // snapshot.
            ofThisJvm = new SelfTestRun(List.of("/dev/shm", System.getProperty("java.io.tmpdir")), TIMEOUT_MS);
            verdict = ofThisJvm.await();
        }
        return verdict;
    }

    static boolean isCurrentThread() {
        return currentThread() instanceof SelfTestRun;
    }

    /**
     * Starts the test, and waits until it ends or the timeout passes. Returns how this Kafka
     * version differs from what packing assumes, or null if no difference was found. Logs a warning
     * if the test could not finish.
     */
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

    /**
     * Checks the snapshot format in the first usable folder. Returns null, or why none is usable.
     */
    private String checkSnapshots(PackingSelfTest<?> selfTest) throws PackingSelfTest.IncompatibilityException {
        for (String name : folders) {
            Path folder = Path.of(name).toAbsolutePath();
            if (!isInLogDirectory(folder) && checkSnapshots(selfTest, folder)) {
                return null;
            }
        }
        return "it needs a temporary file outside of Kafka's log directories, and can write none in " + folders;
    }

    /** Checks the snapshot format in this folder. Returns false if no file can be written there. */
    private static boolean checkSnapshots(PackingSelfTest<?> selfTest, Path folder)
            throws PackingSelfTest.IncompatibilityException {
        try {
            Path file = Files.createTempFile(folder, "tollgate-proof", null);
            try {
                selfTest.checkSnapshots(file);
                return true;
            } finally {
                // Files.delete could throw, and so hide the test's IncompatibilityException.
                file.toFile().delete();
            }
        } catch (IOException | SecurityException e) {
            return false;
        }
    }

    /**
     * Whether the folder is inside one of Kafka's log directories. An unguarded broker has not told
     * the agent its settings, so this method looks for Kafka's own files.
     */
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
