package io.tollgate.kafka.explain.pressure;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tollgate.kafka.admit.heap.Accounts;
import io.tollgate.kafka.admit.heap.Ledger;
import io.tollgate.kafka.admit.heap.Requester;
import io.tollgate.kafka.keep.plan.Amounts;
import io.tollgate.kafka.keep.plan.Kind;
import io.tollgate.kafka.keep.plan.Plan;
import io.tollgate.kafka.keep.plan.Policy;
import io.tollgate.kafka.keep.state.Usage;
import io.tollgate.kafka.report.TopClients;
import io.tollgate.kafka.sim.Simulation;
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
            ledger.charge(
                    new Requester(user, null, address, false), Amounts.NONE.plus(Kind.PACKED, bytesEach), PLAN, 0);
        }
    }

    private String culprits() {
        return StepMessages.culprits(
                ledger.bytesByUser(Kind.PACKED, PLAN, 0),
                0,
                user -> user == TopClients.ALL_USERS ? "clients of all" : "clients of " + user);
    }

    @Test
    void a_user_with_a_small_share_is_not_named_beside_a_flood() {
        add("flood", 10_000, 9);
        add("billing", 1, 9_500);
        assertEquals("Top source by bytes: user flood (90 %; clients of flood).", culprits());
    }

    @ParameterizedTest
    @CsvSource({"enforce, Only packing goes on", "pack, Only packing goes on", "observe, Nothing is packed"})
    void the_message_without_the_engine_promises_only_what_the_mode_does(String mode, String promise) {
        Policy policy = Simulation.policy(Simulation.settings(Map.of("producer.id.quota.mode", mode)), 1 << 30, 0);
        assertEquals(promise, StepMessages.withoutEngine(policy.allowed(), "").split(" \\(")[0]);
    }

    @Test
    void the_message_names_the_application_if_each_pod_has_a_user() {
        add("billing", 1, 40);
        for (int pod = 0; pod < 2_000; pod++) {
            add("pod-" + pod, 1, 1);
        }
        assertEquals("Of 2001 users, none stands out. By bytes: clients of all.", culprits());
    }

    @Test
    void a_flood_that_finds_no_account_is_not_blamed_on_those_who_have_one() {
        add("billing", Accounts.MAX / 2, 1);
        add("search", Accounts.MAX / 2, 1);
        add("flood", 1, 1_000_000);
        assertEquals("Of at least 3 users, none is known to stand out. By bytes: clients of all.", culprits());
    }
}
