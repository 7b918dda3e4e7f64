package io.tollgate;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Method;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/**
 * Runs a native call that waits for the disk. Not API.
 *
 * <p>A virtual thread keeps its carrier during a native call, and there is only one carrier for
 * each processor. So a few such calls would stop all virtual threads.
 */
final class BlockingCall {
    /** {@code Thread.isVirtual}, or null on Java 17, which has no virtual threads. */
    private static final Method IS_VIRTUAL = findIsVirtual();

    private BlockingCall() {}

    interface Call {
        void run() throws IOException;
    }

    /**
     * Runs the call, and returns when it has ended. A virtual thread hands the call to a new
     * platform thread, and waits without its carrier. An interrupt stays set, and ends no wait.
     */
    static void run(Call call) throws IOException {
        if (!isOnVirtualThread()) {
            call.run();
            return;
        }
        try {
            // Not a pool, because its idle threads would keep this class's loader alive.
            CompletableFuture.runAsync(() -> runUnchecked(call), task -> new Thread(task, "tollgate-save").start())
                    .join();
        } catch (CompletionException failure) {
            if (failure.getCause() instanceof UncheckedIOException io) {
                throw io.getCause();
            }
            if (failure.getCause() instanceof Error error) {
                throw error;
            }
            throw (RuntimeException) failure.getCause();
        }
    }

    private static void runUnchecked(Call call) {
        try {
            call.run();
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    private static boolean isOnVirtualThread() {
        try {
            return IS_VIRTUAL != null && (boolean) IS_VIRTUAL.invoke(Thread.currentThread());
        } catch (ReflectiveOperationException unavailable) {
            return false;
        }
    }

    private static Method findIsVirtual() {
        try {
            return Thread.class.getMethod("isVirtual");
        } catch (NoSuchMethodException missing) {
            return null;
        }
    }
}
