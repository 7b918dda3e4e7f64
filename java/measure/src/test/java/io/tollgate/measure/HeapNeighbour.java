package io.tollgate.measure;

import static io.tollgate.measure.Probed.MILLION;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.agent.Guarded;
import io.tollgate.it.client.ClientRun;
import io.tollgate.measure.LogProbeMBean.Neighbour;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Floods one log, so that it has to pack, while a log with a million entries is busy or stuck. */
class HeapNeighbour {
    /** Two budgets of unpacked entries. */
    private static final int PRODUCERS = 300_000;
    /** A log may wait for the thread that packs its own entries, and that may lack a processor. */
    private static final long MOST_WAIT_MS = 100;

    @Test
    void no_log_waits_for_another(@TempDir Path directory) throws Exception {
        try (Probed guarded = Probed.guarded(directory)) {
            guarded.broker().createTopic("large", 1);
            guarded.broker().createTopic("flooded", 1);
            guarded.probe().fill("large", OneShots.Shape.BUSY, MILLION);
            // For the compiler.
            guarded.probe().floodBeside("flooded", PRODUCERS, "large", Neighbour.IDLE);
            for (Neighbour other : Neighbour.values()) {
                long waitMs = guarded.probe().floodBeside("flooded", PRODUCERS, "large", other);
                ClientRun.tell("  %s: the longest wait was %d ms", other, waitMs);
                assertTrue(waitMs <= MOST_WAIT_MS, other + ": " + waitMs + " ms");
            }
            assertTrue(Guarded.total(guarded.broker(), "PackedEntries") > MILLION);
            Probed.assertNothingLost(guarded.broker());
        }
    }
}
