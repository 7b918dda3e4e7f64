package io.tollgate.kafka.jvm;

import com.sun.management.UnixOperatingSystemMXBean;
import io.tollgate.kafka.config.Clock;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;
import java.lang.management.MemoryUsage;
import java.lang.ref.Reference;
import java.lang.ref.SoftReference;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/** The heap, the clocks, the disks and the threads. Tests bring their own. */
public interface Jvm {
    /** The time that counts as recent, in milliseconds. */
    long WINDOW_MS = 900_000;

    /**
     * The old generation.
     *
     * @param liveBytes after its latest collection, which may be long ago
     * @param usedBytes now
     */
    record Reading(long liveBytes, long usedBytes, long maxBytes) {}

    long heapBytes();

    /**
     * What a broker needs beside producer state and the log cleaner's buffer. An idle one keeps
     * about 25 MB. One fetch of tiny batches and a snapshot take as much again.
     */
    default long workingBytes() {
        return 48L << 20;
    }

    /** Returns {@link #WINDOW_MS}. Tests on real brokers shorten it with a system property. */
    default long windowMs() {
        return Math.max(1_000, Long.getLong("tollgate.test.window.ms", WINDOW_MS));
    }

    Reading afterCollection();

    /** Tests return a weak reference, because they cannot make the collector clear a soft one. */
    default <T> Reference<T> softReference(T object) {
        return new SoftReference<>(object);
    }

    /** Monotonic. */
    long nowMs();

    /** Only to compare with the times that brokers write into Kafka's state. */
    long wallMs();

    /** A number that no client can guess. */
    long secret();

    /** What the directory's disk has left. A file system that tells no size has no limit. */
    default long freeBytes(Path directory) {
        long free = directory.toFile().getUsableSpace();
        return free > 0 || directory.toFile().getTotalSpace() > 0 ? free : Long.MAX_VALUE;
    }

    /** Returns a number that is the same for all directories on one file system. */
    default long diskOf(Path directory) {
        return 0;
    }

    /** How many more files and sockets the process may open. */
    default int freeDescriptors() {
        return Integer.MAX_VALUE;
    }

    /** Runs work on the disks, one task after the other. */
    Executor background();

    /** @param tick runs at once, and returns the milliseconds until it is due again */
    default Ticker startTicker(String name, LongSupplier tick, Consumer<Throwable> faults) {
        return new TickerThread(name, tick, faults);
    }

    /** Java's locks are not fair. This lets a waiting writer get one that this thread has freed. */
    default void pause() {
        LockSupport.parkNanos(100_000);
    }

    static Jvm real() {
        // The executor's thread starts with a task, and ends as soon as no task is left. A thread
        // that waited for more could outlive its broker, and Kafka's test kit fails on that.
        Executor background = new ThreadPoolExecutor(0, 1, 0, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), task -> {
            Thread thread = new Thread(task, "tollgate-files");
            thread.setDaemon(true);
            return thread;
        });
        return new Jvm() {
            @Override
            public Executor background() {
                return background;
            }

            @Override
            public long heapBytes() {
                return Runtime.getRuntime().maxMemory();
            }

            @Override
            public Reading afterCollection() {
                long live = 0;
                long used = 0;
                long max = 0;
                for (MemoryPoolMXBean pool : ManagementFactory.getMemoryPoolMXBeans()) {
                    // Pools for young objects offer no threshold.
                    boolean isOld = pool.getType() == MemoryType.HEAP && pool.isUsageThresholdSupported();
                    MemoryUsage usage = isOld ? pool.getCollectionUsage() : null;
                    if (usage != null) {
                        live += usage.getUsed();
                        used += pool.getUsage().getUsed();
                        max = Math.max(max, usage.getMax());
                    }
                }
                return new Reading(live, used, max > 0 ? max : heapBytes());
            }

            @Override
            public long diskOf(Path directory) {
                try {
                    return (Long) Files.getAttribute(directory, "unix:dev");
                } catch (IOException | UnsupportedOperationException unknown) {
                    return 0;
                }
            }

            @Override
            public int freeDescriptors() {
                try {
                    UnixOperatingSystemMXBean system =
                            (UnixOperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
                    long most = system.getMaxFileDescriptorCount();
                    boolean isUnlimited = most < 0 || most > Integer.MAX_VALUE;
                    return isUnlimited
                            ? Integer.MAX_VALUE
                            : (int) Math.max(0, most - system.getOpenFileDescriptorCount());
                } catch (InternalError noneLeftToCountWith) {
                    return 0;
                } catch (ClassCastException | LinkageError jvmDoesNotTell) {
                    return Integer.MAX_VALUE;
                }
            }

            @Override
            public long nowMs() {
                return Clock.nowMs();
            }

            @Override
            public long wallMs() {
                return System.currentTimeMillis();
            }

            @Override
            public long secret() {
                return new SecureRandom().nextLong();
            }
        };
    }
}
