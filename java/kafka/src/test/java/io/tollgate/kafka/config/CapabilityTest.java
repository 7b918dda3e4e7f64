package io.tollgate.kafka.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The agent does what the table in docs/settings.md says, under all conditions. */
class CapabilityTest {
    private final List<String> page = Files.readAllLines(Path.of("../../docs/settings.md"));

    CapabilityTest() throws IOException {}

    @ParameterizedTest
    @EnumSource
    void each_case_is_as_the_manual_says(Mode mode) {
        for (int bits = 0; bits < 1 << 4; bits++) {
            Conditions conditions =
                    new Conditions(mode, (bits & 1) != 0, (bits & 2) != 0, (bits & 4) != 0, (bits & 8) != 0);
            for (Phase phase : Phase.values()) {
                assertEquals(
                        byManual(conditions, phase), Capability.allowed(conditions, phase), phase + " " + conditions);
            }
        }
    }

    private static Conditions conditionsWith(Setting setting, String value) throws Exception {
        return Conditions.of(Settings.read(Map.of(setting.key, value)), new Parts(), true, false);
    }

    @Test
    void a_share_of_0_switches_off_the_heap_budget_and_not_the_quota() throws Exception {
        assertEquals(
                Set.of(Capability.WATCH, Capability.THROTTLE),
                Capability.allowed(conditionsWith(Setting.HEAP_SHARE, "0"), Phase.RUNNING));
    }

    @Test
    void packed_entries_on_the_disks_let_a_broker_pack_during_startup_even_in_mode_off() throws Exception {
        Conditions conditions = conditionsWith(Setting.MODE, "off").withPackedDisks();
        assertTrue(Capability.allowed(conditions, Phase.LOADING).contains(Capability.PACK));
    }

    private Set<Capability> byManual(Conditions conditions, Phase phase) {
        Set<Capability> allowed = EnumSet.noneOf(Capability.class);
        apply(true, "the mode is `" + conditions.mode().word() + "`", allowed);
        apply(!conditions.hasShare(), "the heap budget is 0", allowed);
        apply(
                phase == Phase.LOADING && conditions.hasPacked(),
                "the broker is starting up, and has packed before",
                allowed);
        apply(!conditions.fits(), "packing is incompatible with this Kafka version", allowed);
        apply(!conditions.hasEngine(), "the native library does not load", allowed);
        return allowed;
    }

    private void apply(boolean holds, String condition, Set<Capability> allowed) {
        String row = page.stream()
                .filter(line -> line.startsWith("| " + condition + " |"))
                .findAny()
                .orElseThrow(() -> new AssertionError("no row: " + condition));
        String[] cells = row.split("\\|");
        for (Capability capability : Capability.values()) {
            String cell = cells[2 + capability.ordinal()].strip();
            if (holds && cell.equals("yes")) {
                allowed.add(capability);
            } else if (holds && cell.equals("no")) {
                allowed.remove(capability);
            }
        }
    }
}
