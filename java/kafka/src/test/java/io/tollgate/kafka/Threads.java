package io.tollgate.kafka;

import org.junit.jupiter.api.function.Executable;

/** Plain threads, so that a scenario does not depend on the tool that schedules them. */
public final class Threads {
    private Threads() {}

    /** Runs each action on a thread of its own, and fails if one of them does. */
    public static void race(Executable... actions) {
        Throwable[] failures = new Throwable[actions.length];
        Thread[] threads = new Thread[actions.length];
        for (int i = 0; i < actions.length; i++) {
            int own = i;
            Runnable action = () -> {
                try {
                    actions[own].execute();
                } catch (Throwable e) {
                    failures[own] = e;
                }
            };
            threads[i] = new Thread(action, "racer-" + i);
        }
        for (Thread thread : threads) {
            thread.start();
        }
        for (Thread thread : threads) {
            try {
                thread.join();
            } catch (InterruptedException e) {
                throw new AssertionError(e);
            }
        }
        for (Throwable failure : failures) {
            if (failure != null) {
                throw new AssertionError(failure);
            }
        }
    }
}
