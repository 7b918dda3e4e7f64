package io.tollgate.measure;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.agent.Guarded;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.client.ClientRun;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import org.junit.jupiter.api.Test;

/**
 * Looks for a large cost outside the hook, which {@link HookCost} would miss. Brokers differ by
 * about a tenth, so this cannot show a smaller one. {@code make test-cost} runs it.
 *
 * <p>Three brokers run side by side: a stock one, a second stock one and a guarded one. They are
 * measured in turn, in slices of two seconds and in an order that changes. Each slice is compared
 * with the slice of the stock broker in the same turn. The difference between the two stock brokers
 * shows how exact this method is. Each round starts new brokers, because no two JVMs compile alike.
 *
 * <p>{@code make test} does not run this, because it takes a quarter of an hour and needs the
 * machine for itself.
 */
class AgentCost {
    private static final int ROUNDS = Integer.getInteger("tollgate.cost.rounds", 4);
    private static final int TURNS = Integer.getInteger("tollgate.cost.turns", 6);
    private static final Duration SLICE = Duration.ofSeconds(2);
    private static final int WARM_SLICES = 3;
    private static final int STOCK = 0;
    private static final int GUARDED = 2;
    private static final double WITHIN = 0.01;

    @Test
    void known_producers_show_no_cost_beyond_the_noise() throws Exception {
        List<CostRow> rows = CostShape.ALL.stream().map(CostRow::new).toList();
        Random random = new Random(7);
        Allocations allocations = null;
        for (int round = 1; round <= ROUNDS; round++) {
            List<CostSide> sides = new ArrayList<>();
            try {
                sides.add(CostSide.start(BrokerProcess.builder("cost-stock")));
                sides.add(CostSide.start(BrokerProcess.builder("cost-stock-again")));
                sides.add(CostSide.start(Guarded.broker("cost-guarded").property(Guarded.RATE, "1000")));
                for (int i = 0; i < WARM_SLICES; i++) {
                    turn(sides, random, null);
                }
                for (int turn = 0; turn < TURNS; turn++) {
                    turn(sides, random, rows);
                }
                if (round == ROUNDS) {
                    CostSide guarded = sides.get(GUARDED);
                    allocations =
                            Allocations.during(guarded, () -> guarded.run(CostShape.SMALL, SLICE.multipliedBy(2)));
                }
                BrokerProcess guarded = sides.get(GUARDED).broker();
                assertEquals(CostShape.ALL.size(), Guarded.total(guarded, "Admitted"));
                assertEquals(0, Guarded.total(guarded, "Throttled"));
                assertEquals(0, Guarded.total(guarded, "Faults"));
            } finally {
                sides.forEach(CostSide::close);
            }
            ClientRun.tell("  round %d of %d", round, ROUNDS);
            rows.forEach(row -> ClientRun.tell("    %s", row.line()));
        }
        ClientRun.tell("  %s", allocations);
        assertTrue(allocations.samples() > 100, "too few samples: " + allocations);
        // KnownRequestIT counts exactly, and finds nothing. But in some JVMs the compiler leaves an
        // iterator for each request, which is 0.3 per cent.
        assertTrue(
                allocations.ofOurs() <= WITHIN * allocations.samples(),
                "allocated for known producers: " + allocations);
        for (CostRow row : rows) {
            assertTrue(
                    !row.isWorseThan(WITHIN),
                    String.format(Locale.ROOT, "more than %.0f %%: %s", 100 * WITHIN, row.line()));
        }
    }

    /** @param rows to which the measurements are added; null for a warm-up */
    private static void turn(List<CostSide> sides, Random random, List<CostRow> rows) throws Exception {
        for (CostShape shape : CostShape.ALL) {
            List<Integer> order = new ArrayList<>(List.of(0, 1, 2));
            Collections.shuffle(order, random);
            CostSide.Slice[] slices = new CostSide.Slice[sides.size()];
            for (int side : order) {
                slices[side] = sides.get(side).run(shape, SLICE);
            }
            if (rows != null) {
                rows.get(CostShape.ALL.indexOf(shape)).add(slices[STOCK], slices[1], slices[GUARDED]);
            }
        }
    }
}
