package io.tollgate;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The limit on active keys, and strings as keys. */
class KeyLimitTest {
    private static final long HOUR = 3_600_000;

    private static int track(Tollgate gate, String key, long nowMs) {
        return Decision.kind(gate.track(gate.intern("alice", nowMs), gate.keyOf(key), nowMs));
    }

    @Test
    void a_new_key_waits_until_an_old_one_is_forgotten() {
        try (Tollgate gate =
                Tollgate.create(TollgateConfig.builder().defaultKeyLimit(1).build())) {
            assertEquals(Decision.ADMITTED, track(gate, "a", 0));
            assertEquals(Decision.THROTTLED, track(gate, "b", 0));
            long waitMs = gate.waitMs(gate.intern("alice", 0), 0, 0);
            assertEquals(Decision.THROTTLED, track(gate, "b", waitMs - 1));
            assertEquals(Decision.ADMITTED, track(gate, "b", waitMs));
        }
    }

    @Test
    void a_key_that_ends_makes_room_and_a_refusal_has_its_reason() {
        try (Tollgate gate = Tollgate.create(config().defaultKeyLimit(1).build())) {
            Principal alice = gate.intern("alice", 0);
            assertEquals(Refusal.NONE, gate.refusal(alice, 1, 0));
            gate.track(alice, 1, 0);
            assertEquals(Refusal.KEY_LIMIT, gate.refusal(alice, 2, 0));
            assertEquals(Refusal.KEY_LIMIT, gate.refusal(alice, 9, 2, 0));
            assertEquals(List.of(true, false), List.of(gate.forget(alice, 1, 0), gate.forget(alice, 1, 0)));
            gate.setQuota("alice", 1, 1, 0);
            assertEquals(Decision.ADMITTED, Decision.kind(gate.track(alice, 2, 0)));
            gate.forget(alice, 2, 0);
            assertEquals(Refusal.QUOTA, gate.refusal(alice, 3, 0));
            gate.track(gate.intern("bob", 0), 1, 0);
            assertEquals(Refusal.OVERFLOW, gate.refusal(gate.intern("carol", 0), 2, 0));
        }
    }

    @Test
    void forget_without_a_key_limit_throws() {
        try (Tollgate gate = Tollgate.create(TollgateConfig.builder().build())) {
            Principal alice = gate.intern("alice", 0);
            gate.track(alice, 7, 0);
            var error = assertThrows(IllegalStateException.class, () -> gate.forget(alice, 7, 0));
            assertEquals("forget needs a key limit: set one before the principal's first key", error.getMessage());

            // This object has no handle yet, and its name has a limit of its own.
            Principal bob = gate.intern("bob", 0);
            gate.setKeyLimit("bob", 1, 0);
            assertEquals(false, gate.forget(bob, 7, 0));
        }
    }

    @Test
    void a_full_memory_refuses_new_keys_and_says_so() {
        try (Tollgate gate = Tollgate.create(config().defaultKeyLimit(1_000_000).build())) {
            Principal alice = gate.intern("alice", 0);
            long key = 0;
            while (!Decision.isThrottled(gate.track(alice, key, 0))) {
                key++;
            }
            assertEquals(Refusal.MEMORY, gate.refusal(alice, key, 0));
            assertEquals(1, gate.refusedForMemory());
        }
    }

    private static TollgateConfig.Builder config() {
        return TollgateConfig.builder().maxPrincipals(1).maxMemoryBytes(1 << 20);
    }

    @Test
    void limits_change_while_the_engine_runs() {
        try (Tollgate gate = Tollgate.create(TollgateConfig.builder().build())) {
            Principal alice = gate.intern("alice", 0);
            assertEquals(Tollgate.NO_KEY_LIMIT, gate.keyLimit(alice));
            gate.setDefaultKeyLimit(0, 0);
            assertEquals(Decision.THROTTLED, track(gate, "a", 0));
            gate.setKeyLimit("alice", 1, 0);
            assertEquals(1, gate.keyLimit(alice));
            assertEquals(Decision.ADMITTED, track(gate, "a", 0));
            assertEquals(Decision.THROTTLED, track(gate, "b", 0));
            gate.setKeyLimit("alice", Tollgate.NO_KEY_LIMIT, 0);
            assertEquals(Decision.ADMITTED, track(gate, "b", 0));
            gate.clearKeyLimit("alice", 0);
            assertEquals(0, gate.keyLimit(alice));
            assertEquals(Decision.KNOWN, track(gate, "b", 0));
            assertThrows(IllegalArgumentException.class, () -> gate.setKeyLimit("alice", -1, 0));
            assertThrows(IllegalArgumentException.class, () -> gate.setDefaultKeyLimit(Long.MIN_VALUE, 0));
            gate.sweep(3 * HOUR);
            assertEquals(0, gate.keyLimit(alice), "the default holds for a dropped principal");
        }
    }

    @Test
    void a_string_has_the_key_of_its_utf8_under_the_engines_secret() {
        try (Tollgate gate = Tollgate.create(TollgateConfig.builder().build());
                Tollgate other = Tollgate.create(TollgateConfig.builder().build())) {
            for (String text : List.of("", "a\0b", "zo\u00eb \ud83d\ude00", "long".repeat(10_000))) {
                assertEquals(gate.keyOf(text.getBytes(StandardCharsets.UTF_8)), gate.keyOf(text));
                assertNotEquals(other.keyOf(text), gate.keyOf(text));
            }
            assertThrows(NullPointerException.class, () -> gate.keyOf((byte[]) null));
        }
    }

    @Test
    void strings_with_unpaired_surrogates_do_not_collide() {
        List<String> texts = List.of("a?", "a\ud800", "a\ud801", "a\udc00", "??", "\udc00\ud800", "\ud800\udc00");
        try (Tollgate gate = Tollgate.create(TollgateConfig.builder().build())) {
            assertEquals(
                    texts.size(), texts.stream().map(gate::keyOf).distinct().count());
        }
    }
}
