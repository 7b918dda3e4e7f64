package io.tollgate.kafka.admit.heap;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.broker.Opening;
import io.tollgate.kafka.keep.plan.Limits;
import org.junit.jupiter.api.Test;

class ChargedPartitionsTest {
    @Test
    void a_busy_producer_is_seldom_charged_again_while_a_flood_fills_the_table() {
        Limits limits = Limits.of(4 << 20, 0.25, 0);
        ChargedPartitions charged = new ChargedPartitions(1);
        Opening busy = new Opening(0, "orders", 0);
        int charges = 0;
        // At 80 bytes each, these openings take more than the whole headroom. The busy producer
        // comes halfway, when the flood has filled the table once.
        for (int flooding = 1; flooding <= 10_000; flooding++) {
            charged.add(new Opening(flooding, "flooded", 0), limits, 0);
            if (flooding > 5_000 && !charged.contains(busy)) {
                charged.add(busy, limits, 0);
                charges++;
            }
        }
        assertTrue(charges >= 1 && charges <= 4, charges + " charges for 5,000 transactions");
    }
}
