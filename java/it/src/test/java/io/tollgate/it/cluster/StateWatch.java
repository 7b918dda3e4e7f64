package io.tollgate.it.cluster;

import io.tollgate.it.agent.Guarded;
import io.tollgate.it.broker.BrokerProcess;
import java.io.IOException;
import javax.management.JMException;

/** Reads a broker's producer state until it is closed, and keeps the highest reading. */
final class StateWatch implements AutoCloseable {
    private static final long EVERY_MS = 100;

    private final BrokerProcess broker;
    private final Thread thread = new Thread(this::run, "state-watch");
    private volatile long mostBytes;

    StateWatch(BrokerProcess broker) {
        this.broker = broker;
        thread.setDaemon(true);
        thread.start();
    }

    private void run() {
        try {
            while (true) {
                read();
                Thread.sleep(EVERY_MS);
            }
        } catch (InterruptedException e) {
            // The watch was closed.
        }
    }

    private void read() {
        try {
            mostBytes = Math.max(mostBytes, Guarded.total(broker, "HeapUsedBytes"));
        } catch (IOException | JMException e) {
            // A busy broker may miss a reading. Tests notice if it misses all of them.
        }
    }

    /** As the agent counts them. */
    long mostBytes() {
        return mostBytes;
    }

    @Override
    public void close() {
        thread.interrupt();
    }
}
