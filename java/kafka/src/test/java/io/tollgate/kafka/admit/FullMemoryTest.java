package io.tollgate.kafka.admit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.admit.FakePartitions.Request;
import io.tollgate.kafka.config.Setting;
import io.tollgate.kafka.log.Lines;
import java.util.List;
import org.junit.jupiter.api.Test;

class FullMemoryTest extends ProduceRig {
    private final SteppedJvm jvm = new SteppedJvm();

    private static long warnings(Lines lines) {
        return lines.soFar().stream()
                .filter(line -> line.startsWith("Tollgate has no room for the addresses"))
                .count();
    }

    @Test
    void addresses_without_room_are_counted_and_logged() throws Exception {
        broker.properties.put(Setting.MAX_USERS.key, "1000");
        broker.properties.put(Setting.MAX_MEMORY.key, "1048576");
        try (Lines lines = new Lines()) {
            guard(5, "enforce", jvm);
            // As after a restart: users with an old producer ID take room, but count no address.
            for (int user = 0; user < 1000; user++) {
                assertTrue(passes(new Request("user" + user, List.of(batch(0, 1, user)))));
            }
            jvm.advance(10_000);
            assertEquals(0, total("IgnoredAddresses"));
            assertEquals(0, warnings(lines));
            assertTrue(passes(new Request("user1", List.of(batch(0, 2, 0)))));
            assertTrue(passes(new Request("user2", List.of(batch(0, 3, 0)))));
            assertTrue(total("IgnoredAddresses") > 0);
            jvm.advance(20_000);
            assertEquals(1, warnings(lines));
        }
    }
}
