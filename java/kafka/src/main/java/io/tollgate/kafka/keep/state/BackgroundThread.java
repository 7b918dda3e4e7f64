package io.tollgate.kafka.keep.state;

import io.tollgate.kafka.jvm.GuardedBy;
import io.tollgate.kafka.jvm.Jvm;
import io.tollgate.kafka.jvm.Ticker;
import io.tollgate.kafka.log.Faults;
import java.util.function.LongSupplier;

/**
 * The <i>background thread</i> ({@code tollgate-heap}), which counts, packs and moves entries.
 *
 * <p>It runs from the first broker's startup to the last broker's shutdown. So Kafka's command line
 * tools, which may load the agent too, get no thread.
 */
public final class BackgroundThread {
    private final Jvm jvm;
    private final Faults faults;

    /** The thread, or null while none runs. */
    @GuardedBy("this")
    private volatile Ticker ticker;

    BackgroundThread(Jvm jvm, Faults faults) {
        this.jvm = jvm;
        this.faults = faults;
    }

    /**
     * Starts the thread, unless it runs.
     *
     * @param tick runs one pass, and returns the milliseconds until the next is due
     */
    public synchronized void start(LongSupplier tick) {
        if (ticker == null) {
            ticker = jvm.startTicker("tollgate-heap", tick, faults::add);
        }
    }

    public synchronized void stop() {
        if (ticker != null) {
            ticker.close();
            ticker = null;
        }
    }

    /** Lets the next pass begin at once, if the thread runs. This method takes no lock. */
    public void wake() {
        Ticker running = ticker;
        if (running != null) {
            running.wake();
        }
    }
}
