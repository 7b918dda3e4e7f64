package io.tollgate;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledForJreRange;
import org.junit.jupiter.api.condition.JRE;
import org.junit.jupiter.api.io.TempDir;

/** A save on a virtual thread leaves the carrier to the other virtual threads. */
@EnabledForJreRange(min = JRE.JAVA_21)
class VirtualThreadTest {
    private static final int MOST_SAVES = 1_000;

    @TempDir
    Path folder;

    /** The tests are compiled for Java 17. */
    private static Thread startVirtual(Runnable task) throws Exception {
        return (Thread)
                Thread.class.getMethod("startVirtualThread", Runnable.class).invoke(null, task);
    }

    /** A virtual thread is WAITING once it has parked, and RUNNABLE during a native call. */
    private static void assertParks(BlockingCall.Call save) throws Exception {
        save.run();
        AtomicBoolean hasParked = new AtomicBoolean();
        FutureTask<Void> saves = new FutureTask<>(() -> {
            for (int count = 0; count < MOST_SAVES && !hasParked.get(); count++) {
                save.run();
            }
            return null;
        });
        Thread saver = startVirtual(saves);
        while (!saves.isDone() && !hasParked.get()) {
            hasParked.set(saver.getState() == Thread.State.WAITING);
            Thread.yield();
        }
        saves.get();
        assertTrue(hasParked.get(), "the saves have kept their carrier");
    }

    @Test
    void each_save_parks_its_virtual_thread() throws Exception {
        Path file = folder.resolve("state");
        try (var filter = LayeredBloomFilter.create(10, Duration.ofHours(1), 0.001);
                var limiter = KeyLimiter.builder().keyLimit(1).build();
                var engine = Tollgate.create(TollgateConfig.builder().build())) {
            assertParks(() -> filter.save(file));
            assertParks(() -> limiter.save(file));
            assertParks(() -> engine.writeSnapshot(file, 0));
        }
    }

    @Test
    void an_interrupt_does_not_end_a_save_and_its_errors_arrive() throws Exception {
        try (var limiter = KeyLimiter.builder().keyLimit(1).build()) {
            FutureTask<Void> saves = new FutureTask<>(() -> {
                Thread.currentThread().interrupt();
                limiter.save(folder.resolve("state"));
                assertTrue(Thread.interrupted() && Files.exists(folder.resolve("state")));
                assertThrows(IOException.class, () -> limiter.save(folder.resolve("missing/state")));
                assertThrows(
                        IllegalStateException.class,
                        () -> BlockingCall.run(() -> {
                            throw new IllegalStateException();
                        }));
                return null;
            });
            startVirtual(saves);
            saves.get();
        }
    }
}
