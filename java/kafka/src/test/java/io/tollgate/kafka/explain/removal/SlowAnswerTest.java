package io.tollgate.kafka.explain.removal;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class SlowAnswerTest {
    private final AtomicLong nowMs = new AtomicLong();
    private final AtomicInteger runs = new AtomicInteger();
    private final Semaphore mayEnd = new Semaphore(0);
    private final SlowAnswer answer = new SlowAnswer(this::workForASecond, nowMs::get, 10);

    private String workForASecond(Runnable pause) {
        int run = runs.incrementAndGet();
        mayEnd.acquireUninterruptibly();
        nowMs.addAndGet(1_000);
        return "run " + run;
    }

    private void finish(String expected) {
        mayEnd.release();
        while (!answer.get().equals(Optional.of(expected))) {
            Thread.onSpinWait();
        }
    }

    @Test
    void callers_share_one_run_and_never_get_an_old_answer() {
        assertEquals(Optional.empty(), answer.get());
        assertEquals(Optional.empty(), answer.get());
        finish("run 1");

        nowMs.addAndGet(19_000);
        answer.get();
        assertEquals(1, runs.get(), "it rests for twenty times as long as it has worked");

        nowMs.addAndGet(1_000);
        assertEquals(Optional.of("run 1"), answer.get());
        nowMs.addAndGet(SlowAnswer.MAX_AGE_MS);
        assertEquals(Optional.empty(), answer.get());
        finish("run 2");
    }
}
