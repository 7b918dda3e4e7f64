package io.tollgate.kafka.sim;

import static io.tollgate.kafka.sim.FloodedBroker.STEPS_IN_WINDOW;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.sim.FakeRequests.Sender;
import java.util.List;

/**
 * The light clients beside the floods of a {@link FloodRun}. They add little state, so each of
 * their requests must pass, unless a {@link FloodExcuse} applies.
 */
final class LightClients {
    /** The ID of a producer that keeps writing. */
    private static final long STEADY = 7;
    /** The ID of a producer that keeps committing transactions. */
    private static final long COMMITTER = 8;

    /** The budgets that a light client may add in a window, divided by the replicas. */
    private static final double LIGHT = 1.0 / 300;
    /** A new transactional ID and one transaction are charged fewer bytes than this. */
    private static final int JOB_BYTES = 2_000;

    /**
     * Leaks from up to this many addresses must not get another address refused. This bound is the
     * test's own, because its budgets are far smaller than those that heap.md has a number for.
     */
    private static final int FEW_ADDRESSES = 20;

    /** The committer's transactional ID, and its transaction in two windows that overlap. */
    static final int COMMITTER_BYTES = 1_700;

    private final FloodedBroker flooded;
    private final Scenario scenario;
    private final SimulatedBroker broker;
    private final List<FakeLog> quiet;
    private final List<Flooder> flooders;
    private final FloodExcuses excuses;

    LightClients(FloodedBroker flooded, List<Flooder> flooders, FloodExcuses excuses) {
        this.flooded = flooded;
        this.flooders = flooders;
        this.excuses = excuses;
        scenario = flooded.scenario;
        broker = flooded.broker;
        quiet = flooded.quiet;
    }

    /** The job that keeps committing gets its transactional ID, before any flood begins. */
    void start() {
        assertTrue(broker.init(Sender.of("committer", 1), COMMITTER));
    }

    /** A light client is never refused, unless it shares a flood's user and address. */
    void send() {
        long step = flooded.step;
        if (step % (STEPS_IN_WINDOW / 4) == 0) {
            assertTrue(step == 0 || quiet.get(0).has(STEADY), "a quiet topic has lost a producer that keeps writing");
            assertTrue(broker.produce(Sender.of("steady", 1), STEADY, quiet), "a known producer is refused");
        }
        if (step % (STEPS_IN_WINDOW / 16) == 0) {
            commitAgain();
        }
        // Each of the others comes once. A client with one entry is always light.
        double lightBytes = LIGHT * flooded.budgetOfPools() / scenario.maxReplicas();
        if (step % (STEPS_IN_WINDOW / 2) == 1) {
            Sender neighbour = Sender.of("neighbour-" + step, 1);
            assertTrue(broker.produce(neighbour, broker.newProducerId(), quiet), "another user is refused");
            Sender otherHost = Sender.of(flooders.get(0).user(0), 100 + (int) step);
            if (!broker.produce(otherHost, broker.newProducerId(), quiet)) {
                excuses.use(FloodExcuse.MANY_ADDRESSES, hasLeakWithChangingAddresses(), "another address is refused");
            }
        }
        if (step % STEPS_IN_WINDOW == scenario.budgetEntries() % STEPS_IN_WINDOW && JOB_BYTES <= lightBytes) {
            Sender job = Sender.of("job-" + step, 1);
            long producerId = broker.newProducerId();
            assertTrue(broker.init(job, producerId), "another user's transactional ID is refused");
            assertTrue(broker.begin(job, producerId, quiet), "another user's transaction is refused");
            broker.commit(producerId, quiet);
        }
    }

    /**
     * heap.md says that such a leak can get another application of the same user refused.
     * RedeploymentsTest checks how many addresses that takes in a heap of a real size.
     */
    private boolean hasLeakWithChangingAddresses() {
        return flooders.stream().anyMatch(Flooder::wasRedeployed)
                && flooders.stream().mapToInt(Flooder::addresses).sum() > FEW_ADDRESSES;
    }

    /** However often it commits, it holds one transaction. In a toy budget, even that is much. */
    private void commitAgain() {
        boolean passes = broker.begin(Sender.of("committer", 1), COMMITTER, quiet);
        broker.commit(COMMITTER, quiet);
        if (!passes) {
            boolean isLarge = !scenario.isLight(COMMITTER_BYTES, flooded.budgetOfPools());
            excuses.use(FloodExcuse.JOB_IS_LARGE_FOR_THE_BUDGET, isLarge, "a job that keeps committing is refused");
        }
    }
}
