package io.tollgate.it.heap;

import io.tollgate.it.agent.Eventually;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * An agent that fills a broker's heap with something else than producer state, when a file says so.
 */
public final class Ballast {
    private static final String ORDER = "percent";
    private static final List<byte[]> PIECES = new ArrayList<>();
    private static final int PIECE_BYTES = 8 << 10;
    private static final int ARRAY_HEADER_BYTES = 16;

    private Ballast() {}

    /** @return the option for a JVM */
    static String option(Path directory) throws IOException {
        return AgentJar.option(Ballast.class, directory) + "=" + directory;
    }

    /** Brings the old generation to this level, collects garbage, and returns when that is done. */
    static void fill(Path directory, int percent) throws Exception {
        Path written = Files.writeString(directory.resolve("draft"), Integer.toString(percent));
        Path order = Files.move(written, directory.resolve(ORDER));
        Eventually.assertEquals(false, () -> Files.exists(order));
    }

    /** The ballast becomes garbage. It is up to the collector when it notices that. */
    static void drop(Path directory) throws Exception {
        fill(directory, 0);
    }

    public static void premain(String directory) {
        Thread thread = new Thread(() -> obey(Path.of(directory, ORDER)), "ballast");
        thread.setDaemon(true);
        thread.start();
    }

    private static void obey(Path order) {
        try {
            while (true) {
                while (!Files.exists(order)) {
                    Thread.sleep(20);
                }
                int percent = Integer.parseInt(Files.readString(order));
                if (percent == 0) {
                    PIECES.clear();
                } else {
                    fillTo(percent);
                }
                Files.delete(order);
            }
        } catch (IOException | InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    private static void fillTo(int percent) {
        System.gc();
        long missingBytes = 0;
        for (MemoryPoolMXBean pool : ManagementFactory.getMemoryPoolMXBeans()) {
            // Pools for young objects offer no threshold.
            if (pool.getType() == MemoryType.HEAP && pool.isUsageThresholdSupported()) {
                missingBytes = pool.getUsage().getMax() * percent / 100
                        - pool.getUsage().getUsed();
            }
        }
        long pieces = PIECES.size() + missingBytes / PIECE_BYTES;
        while (PIECES.size() < pieces) {
            PIECES.add(new byte[PIECE_BYTES - ARRAY_HEADER_BYTES]);
        }
        PIECES.subList(Math.toIntExact(pieces), PIECES.size()).clear();
        System.gc();
    }
}
