package io.tollgate.kafka.config;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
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

    private Set<Capability> byManual(Conditions conditions, Phase phase) {
        Set<Capability> allowed = EnumSet.noneOf(Capability.class);
        apply(true, "the mode is `" + conditions.mode().word() + "`", allowed);
        apply(!conditions.hasShare(), "the heap budget is 0", allowed);
        boolean packs = allowed.contains(Capability.PACK) || conditions.hasPacked();
        apply(phase == Phase.LOADING && packs, "the broker is starting up, and packs or has packed before", allowed);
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
