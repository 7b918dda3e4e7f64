package io.tollgate.kafka.admit;

import static io.tollgate.kafka.admit.GuardRig.total;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.Tollgate;
import io.tollgate.kafka.admit.seen.OldProducers;
import io.tollgate.kafka.config.LiveQuotas;
import io.tollgate.kafka.config.Parts;
import io.tollgate.kafka.config.Setting;
import io.tollgate.kafka.config.Settings;
import io.tollgate.kafka.log.Lines;
import io.tollgate.kafka.sim.FakeMachine;
import io.tollgate.kafka.wiring.BudgetProbe;
import io.tollgate.kafka.wiring.HeapBudget;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import javax.management.InstanceNotFoundException;
import javax.management.ObjectName;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** How a {@link Guard} and a {@link PackingGuard} start, take new settings, and stop. */
class GuardLifecycleTest {
    private final SteppedJvm jvm = new SteppedJvm();
    private final Parts parts = new Parts();
    private final OldProducers oldProducers = new OldProducers(parts, jvm.heapBytes(), jvm::nowMs);
    private final HeapBudget budget = new HeapBudget(jvm, parts, oldProducers, () -> true);
    private final LiveQuotas liveQuotas = new LiveQuotas();
    private final Lines lines = new Lines();
    private Tollgate engine;
    private BrokerGuard guard;

    private void start(boolean hasEngine) throws Exception {
        Settings settings = Settings.DEFAULTS;
        FakeMachine adapter = new FakeMachine();
        if (hasEngine) {
            engine = settings.engine();
            guard = new Guard(new FakePartitions(), engine, settings, liveQuotas, oldProducers, budget, adapter);
        } else {
            guard = new PackingGuard(settings, budget, adapter);
        }
    }

    @AfterEach
    void close() {
        if (guard != null) {
            guard.close();
        }
        lines.close();
    }

    private void change(Setting setting, String value) throws Exception {
        guard.change(Settings.read(Map.of(setting.key, value)));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void the_heap_budget_follows_its_setting(boolean hasEngine) throws Exception {
        start(hasEngine);
        assertEquals(SteppedJvm.HEAP_BYTES / 4, total("HeapBudgetBytes"));
        change(Setting.HEAP_SHARE, "0.125");
        assertEquals(SteppedJvm.HEAP_BYTES / 8, total("HeapBudgetBytes"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void a_new_mode_shows_in_jmx_and_gets_one_line(boolean hasEngine) throws Exception {
        start(hasEngine);
        change(Setting.MODE, "pack");
        change(Setting.MODE, "pack");
        assertEquals("pack", modeInJmx());
        assertEquals(
                List.of("Tollgate mode changed to pack (producer.id.quota.mode)"),
                lines.soFar().stream()
                        .filter(line -> line.contains("mode changed"))
                        .toList());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void a_new_mode_shows_only_when_the_heap_budget_follows_it(boolean hasEngine) throws Exception {
        start(hasEngine);
        List<String> seen = new ArrayList<>();
        lines.onLine(line -> seen.add(line.substring(0, line.indexOf(" ", 9)) + ": " + modeInJmx() + ", "
                + new BudgetProbe(budget).planner().policy().mode()));
        guard.change(Settings.read(Map.of(Setting.MODE.key, "pack", Setting.HEAP_SHARE.key, "0.125")));
        assertEquals(List.of("Tollgate's: enforce, PACK", "Tollgate mode: pack, PACK"), seen);
    }

    private static Object modeInJmx() {
        return assertDoesNotThrow(() -> ManagementFactory.getPlatformMBeanServer()
                .getAttribute(new ObjectName("kafka.server:type=ProducerIds"), "Mode"));
    }

    @Test
    void old_producers_are_recorded_in_each_mode_but_off() throws Exception {
        start(true);
        change(Setting.MODE, "off");
        assertFalse(oldProducers.isOn());
        change(Setting.MODE, "observe");
        assertTrue(oldProducers.isOn());
    }

    @Test
    void the_faults_in_jmx_include_those_of_the_heap_budget() throws Exception {
        start(true);
        budget.addFault(new IllegalStateException("on purpose"));
        assertEquals(1, total("Faults"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void a_closed_guard_leaves_no_thread_and_no_bean(boolean hasEngine) throws Exception {
        start(hasEngine);
        assertTrue(jvm.threads() > 0);
        guard.close();
        assertEquals(0, jvm.threads());
        assertThrows(InstanceNotFoundException.class, () -> total("Faults"));
    }

    @Test
    void a_closed_guard_frees_its_memory_outside_the_heap_and_applies_no_more_quotas() throws Exception {
        start(true);
        guard.close();
        assertThrows(IllegalStateException.class, () -> engine.totals(0));
        assertFalse(oldProducers.isOn());
        liveQuotas.set("alice", 5.0);
        assertEquals(0, liveQuotas.refused(), "the quota waits for the next engine");
    }

    @Test
    void a_packing_guard_that_fails_to_start_does_not_keep_the_thread_of_a_later_one_running() throws Exception {
        jvm.canStartThreads = false;
        assertThrows(IllegalStateException.class, () -> start(false));
        jvm.canStartThreads = true;
        start(false);
        guard.close();
        assertEquals(0, jvm.threads());
    }
}
