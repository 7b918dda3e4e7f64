package io.tollgate.measure;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.agent.Guarded;
import io.tollgate.it.client.ClientRun;
import java.io.IOException;
import java.time.Duration;
import javax.management.JMException;
import org.junit.jupiter.api.Test;

/**
 * Counts what the agent allocates for known producers, in a broker whose JVM compiles as in
 * production. {@code make test-cost} runs it.
 */
class AgentCost {
    private static final Duration SLICE = Duration.ofSeconds(2);
    /** Only the optimizing compiler removes short-lived objects, and it waits for many calls. */
    private static final long WARM_REQUESTS = 200_000;

    private static final long SAMPLED_REQUESTS = 50_000;
    private static final double LARGEST_SHARE = 0.01;

    @Test
    void the_agent_allocates_next_to_nothing_for_known_producers() throws Exception {
        Allocations allocations;
        try (CostSide side = CostSide.start(Guarded.broker("cost-guarded").property(Guarded.RATE, "1000"))) {
            for (CostShape shape : CostShape.ALL) {
                side.run(shape, SLICE);
            }
            send(side, WARM_REQUESTS);
            allocations = Allocations.during(side, () -> send(side, SAMPLED_REQUESTS));
            assertEquals(CostShape.ALL.size(), Guarded.total(side.broker(), "Admitted"));
            assertEquals(0, Guarded.total(side.broker(), "Throttled"));
            assertEquals(0, Guarded.total(side.broker(), "Faults"));
        }
        ClientRun.tell("  %s", allocations);
        assertTrue(allocations.samples() > 100, "too few samples: " + allocations);
        // KnownRequestIT counts exactly, and finds nothing. But in some JVMs the compiler leaves an
        // iterator for each request, which is 0.3 per cent.
        assertTrue(
                allocations.ofOurs() <= LARGEST_SHARE * allocations.samples(),
                "allocated for known producers: " + allocations);
    }

    private static void send(CostSide side, long requests) throws IOException, JMException {
        long goal = Guarded.total(side.broker(), "Known") + requests;
        while (Guarded.total(side.broker(), "Known") < goal) {
            side.run(CostShape.SMALL, SLICE);
        }
    }
}
