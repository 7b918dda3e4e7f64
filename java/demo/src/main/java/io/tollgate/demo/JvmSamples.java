package io.tollgate.demo;

import io.tollgate.it.agent.Guarded;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.Jmx;
import java.io.IOException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.management.JMException;

/**
 * Reads a broker's producer-ID count and heap over JMX. Reconnects after a failure. A broker whose
 * heap is full may take half a minute to answer, so a thread of its own waits for that.
 */
final class JvmSamples implements AutoCloseable {
    private static final int PATIENCE_MS = 800;
    private static final int LAST_PATIENCE_MS = 60_000;

    /**
     * @param producerIds producer-state entries in all partitions
     * @param packed how many of them are packed; 0 without the agent
     * @param stored how many of those are on disk
     * @param heapAfterGcMb MiB in use after the newest garbage collection; NaN before the first
     * @param refused requests that the agent refused for the heap; 0 without the agent
     */
    record Reading(long producerIds, long packed, long stored, double heapAfterGcMb, long refused) {}

    private final BrokerProcess broker;
    private final ExecutorService thread = Executors.newSingleThreadExecutor(work -> {
        Thread jmx = new Thread(work, "jmx");
        jmx.setDaemon(true);
        return jmx;
    });
    private Future<Reading> pending;
    private Jmx jmx;

    JvmSamples(BrokerProcess broker) {
        this.broker = broker;
    }

    /** @return null if the broker does not answer in time; the next call waits for that answer */
    Reading read() throws InterruptedException {
        return read(PATIENCE_MS);
    }

    /** The results are checked against this reading, so an older answer will not do. */
    Reading readLast() throws InterruptedException {
        pending = null;
        return read(LAST_PATIENCE_MS);
    }

    private Reading read(int patienceMs) throws InterruptedException {
        if (pending == null) {
            pending = thread.submit(this::ask);
        }
        try {
            Reading reading = pending.get(patienceMs, TimeUnit.MILLISECONDS);
            pending = null;
            return reading;
        } catch (TimeoutException e) {
            return null;
        } catch (ExecutionException e) {
            pending = null;
            return null;
        }
    }

    private Reading ask() throws IOException, JMException {
        try {
            if (jmx == null) {
                jmx = broker.openJmx();
            }
            boolean guarded = jmx.has(Guarded.TOTALS);
            return new Reading(
                    jmx.producerIdCount(),
                    guarded ? total("PackedEntries") : 0,
                    guarded ? total("StoredEntries") : 0,
                    jmx.heapAfterGcMb(),
                    guarded ? total("HeapRefusals") : 0);
        } catch (IOException | JMException | RuntimeException e) {
            disconnect();
            throw e;
        }
    }

    private long total(String attribute) throws IOException, JMException {
        return ((Number) jmx.attribute(Guarded.TOTALS, attribute)).longValue();
    }

    private void disconnect() {
        if (jmx != null) {
            jmx.close();
            jmx = null;
        }
    }

    @Override
    public void close() {
        thread.execute(this::disconnect);
        thread.shutdown();
    }
}
