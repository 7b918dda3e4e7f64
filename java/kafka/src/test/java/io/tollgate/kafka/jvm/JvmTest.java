package io.tollgate.kafka.jvm;

import static org.junit.jupiter.api.Assertions.assertNotEquals;

import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class JvmTest {
    /** Kafka's test kit fails a test if a thread outlives its brokers. */
    @Test
    void the_file_thread_does_not_wait_for_more_work() throws Exception {
        Thread thread = CompletableFuture.supplyAsync(
                        Thread::currentThread, Jvm.real().background())
                .get();
        while (thread.isAlive()) {
            assertNotEquals(Thread.State.TIMED_WAITING, thread.getState());
            Thread.yield();
        }
    }
}
