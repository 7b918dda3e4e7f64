package io.tollgate.kafka.hooks;

import io.tollgate.kafka.config.Settings;
import io.tollgate.kafka.heap.BudgetProbe;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/**
 * Writes a {@link LogHistory} into the file history.txt. java/it runs it for each Kafka version, in
 * one JVM with the agent and in one without. The first also writes what the agent did into
 * agent.properties.
 *
 * <p>Arguments: "agent" or "stock", a folder, the seed, and the number of steps.
 */
public final class LogHistoryMain {
    private LogHistoryMain() {}

    public static void main(String[] arguments) throws Exception {
        Path folder = Path.of(arguments[1]);
        Packing packing = arguments[0].equals("agent") ? new Packing(folder) : null;
        Path file = folder.resolve("history.txt");
        try (PrintStream out = new PrintStream(new BufferedOutputStream(Files.newOutputStream(file)))) {
            Runnable beforeLoad = packing == null ? () -> {} : packing::lookAtFiles;
            new LogHistory(Long.parseLong(arguments[2]), folder, out, beforeLoad).run(Integer.parseInt(arguments[3]));
        }
        if (packing != null) {
            packing.report();
        }
    }

    /** Starts the budget as a broker would, and a further thread that packs whatever it finds. */
    private static final class Packing {
        private static final long PAUSE_NS = 3_000_000;
        private static final int ENTRIES_IN_SNAPSHOTS = 800;

        private final Path folder;
        private final BudgetProbe probe = new BudgetProbe(HeapCallbacks.BUDGET);
        private final AtomicLong packedByOtherThread = new AtomicLong();
        private int splitLoads;
        private long orphans;

        Packing(Path folder) throws Settings.Refused {
            this.folder = folder;
            Settings settings = Settings.read(Map.of("log.cleaner.enable", "false"));
            HeapCallbacks.OLD_PRODUCERS.configure(settings);
            probe.budget().configure(settings);
            probe.limitSnapshots(ENTRIES_IN_SNAPSHOTS);
            probe.budget().startThread();
            Thread thread = new Thread(this::pack);
            thread.setUncaughtExceptionHandler((dead, e) -> probe.budget().addFault(e));
            thread.setDaemon(true);
            thread.start();
        }

        private void pack() {
            while (true) {
                packedByOtherThread.addAndGet(probe.packAll());
                LockSupport.parkNanos(PAUSE_NS);
            }
        }

        void lookAtFiles() {
            List<String> snapshots = offsetsOf(".snapshot");
            List<String> packed = offsetsOf(".tollgate");
            splitLoads += !snapshots.isEmpty() && packed.contains(snapshots.get(snapshots.size() - 1)) ? 1 : 0;
            orphans += packed.stream().filter(name -> !snapshots.contains(name)).count();
        }

        private List<String> offsetsOf(String suffix) {
            try (Stream<Path> files = Files.list(folder.resolve("topic-0"))) {
                return files.map(file -> file.getFileName().toString())
                        .filter(name -> name.endsWith(suffix))
                        .map(name -> name.replace(suffix, ""))
                        .sorted()
                        .toList();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        void report() throws IOException {
            Files.write(
                    folder.resolve("agent.properties"),
                    List.of(
                            "packedByOtherThread=" + packedByOtherThread,
                            "unpacked=" + probe.unpackings(),
                            "splitLoads=" + splitLoads,
                            "orphans=" + orphans,
                            "forgotten=" + probe.forgotten(),
                            "faults=" + probe.faults(),
                            "bytesAfterClose=" + probe.usedBytes()));
        }
    }
}
