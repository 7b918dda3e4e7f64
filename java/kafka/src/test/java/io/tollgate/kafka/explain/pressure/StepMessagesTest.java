package io.tollgate.kafka.explain.pressure;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tollgate.kafka.admit.heap.Accounts;
import io.tollgate.kafka.admit.heap.Ledger;
import io.tollgate.kafka.admit.heap.Requester;
import io.tollgate.kafka.config.Source;
import io.tollgate.kafka.keep.plan.Amounts;
import io.tollgate.kafka.keep.plan.Kind;
import io.tollgate.kafka.keep.plan.Plan;
import io.tollgate.kafka.keep.plan.Policy;
import io.tollgate.kafka.keep.state.Usage;
import io.tollgate.kafka.sim.Simulation;
import java.net.InetAddress;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Whom the warnings about packing, moving and refusing name. */
class StepMessagesTest {
    private static final Plan PLAN = Plan.of(Policy.OFF, new Usage().snapshot());
    private final Ledger ledger = new Ledger();

    private void add(String user, int addresses, long bytesEach) {
        for (int address = 0; address < addresses; address++) {
            ledger.charge(new Requester(user, address, false), Amounts.NONE.plus(Kind.PACKED, bytesEach), PLAN, 0);
        }
    }

    private String culprits() {
        return StepMessages.topSource(
                ledger.bytesByUser(Kind.PACKED, PLAN, 0), user -> ledger.heaviestAddress(user, Kind.PACKED, PLAN, 0));
    }

    @ParameterizedTest
    @CsvSource({"10.200.0.255, 10.200.0.255", "2001:db8:0:f::7, 2001:db8:0:f::/64"})
    void the_heaviest_address_is_named(String address, String named) throws Exception {
        add("shop", 10, 1);
        Requester heavy = new Requester("shop", Source.of(InetAddress.getByName(address)), false);
        ledger.charge(heavy, Amounts.NONE.plus(Kind.PACKED, 90), PLAN, 0);
        assertEquals("user shop (100 %), at " + named + " (90 %)", culprits());
    }

    @Test
    void a_user_with_a_small_share_is_not_named_beside_a_flood() {
        add("flood", 10_000, 9);
        add("billing", 1, 9_500);
        assertEquals("user flood (90 %)", culprits());
    }

    @ParameterizedTest
    @CsvSource({"enforce, Only packing goes on", "pack, Only packing goes on", "observe, Nothing is packed"})
    void the_message_without_the_engine_promises_only_what_the_mode_does(String mode, String promise) {
        Policy policy = Simulation.policy(Simulation.settings(Map.of("producer.id.quota.mode", mode)), 1 << 30, 0);
        assertEquals(promise, StepMessages.withoutEngine(policy.allowed(), "").split(" \\(")[0]);
    }

    @Test
    void the_message_names_no_user_if_each_pod_has_a_user() {
        add("billing", 1, 40);
        for (int pod = 0; pod < 2_000; pod++) {
            add("pod-" + pod, 1, 1);
        }
        assertEquals("2001 users, of whom none stands out", culprits());
    }

    @Test
    void a_flood_that_finds_no_account_is_not_blamed_on_those_who_have_one() {
        add("billing", Accounts.MAX / 2, 1);
        add("search", Accounts.MAX / 2, 1);
        add("flood", 1, 1_000_000);
        assertEquals("at least 3 users, of whom none stands out", culprits());
    }
}
