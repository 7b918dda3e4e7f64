package io.tollgate;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.KeyLimiter.Insertion;
import io.tollgate.KeyLimiter.Outcome;
import io.tollgate.KeyLimiter.Reason;
import io.tollgate.KeyLimiter.Result;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

class KeyLimiterTest {
    private static final Result ALLOWED = new Result(Reason.NONE, Duration.ZERO);

    private Instant now = Instant.parse("2030-01-01T00:07:00Z");

    private KeyLimiter.Builder builder() {
        return KeyLimiter.builder().clock(() -> now);
    }

    @Test
    void many_keys_get_the_results_of_single_checks() {
        Random random = new Random(1);
        for (int count : new int[] {0, 1, 64, 65, 512, 513, 3_000}) {
            try (var single = builder().keyLimit(count / 3).quota(500, 1).build();
                    var many = builder().keyLimit(count / 3).quota(500, 1).build()) {
                for (int round = 0; round < 3; round++) {
                    long[] numbers = random.longs(count, -count, count + 1).toArray();
                    List<String> texts =
                            Arrays.stream(numbers).mapToObj(n -> "é" + n).toList();
                    byte[][] bytes = texts.stream().map(t -> t.getBytes(UTF_8)).toArray(byte[][]::new);
                    assertArrayEquals(
                            Arrays.stream(numbers)
                                    .mapToObj(key -> single.check(7, key))
                                    .toArray(),
                            many.checkMany(7, numbers));
                    assertArrayEquals(
                            texts.stream().map(key -> single.check("7", key)).toArray(), many.checkMany("7", texts));
                    assertArrayEquals(
                            texts.stream().map(key -> single.check("7", key)).toArray(),
                            many.checkMany(new byte[] {'7'}, bytes));
                    assertEquals(single.usage("7"), many.usage("7"));
                    now = now.plus(Duration.ofMinutes(25));
                }
            }
        }
    }

    @Test
    void a_null_among_many_keys_lets_none_be_checked() {
        try (var limiter = builder().keyLimit(1).build()) {
            assertThrows(NullPointerException.class, () -> limiter.checkMany("acme", Arrays.asList("cpu", null)));
            assertEquals(0, limiter.tenants());
            assertArrayEquals(new Result[] {ALLOWED, ALLOWED}, limiter.checkMany("acme", List.of("", "")));
        }
    }

    @Test
    void at_the_key_limit_only_active_keys_pass() {
        try (var devices = KeyLimiter.builder().keyLimit(1).build()) {
            assertTrue(devices.check("alice", "phone").isAllowed());
            assertFalse(devices.check("alice", "laptop").isAllowed());
            assertEquals(ALLOWED, devices.check("alice", "phone"));
            assertEquals(ALLOWED, devices.check("bob", "laptop"));
            assertFalse(devices.forget("alice", "laptop"));
            assertTrue(devices.forget("alice", "phone"));
            assertEquals(ALLOWED, devices.check("alice", "laptop"));
        }
    }

    @Test
    void own_limits_are_set_and_cleared_by_name_and_by_number() {
        try (var limiter = builder().keyLimit(1).quota(4, 1).build()) {
            limiter.setKeyLimit("acme", Long.MAX_VALUE);
            limiter.setQuota("acme", 100, 0.5);
            assertEquals(50, limiter.remaining("acme"));
            limiter.setUnlimited("acme");
            assertEquals(Long.MAX_VALUE, limiter.remaining("acme"));
            limiter.clearQuota("acme");
            assertEquals(4, limiter.remaining("acme"));
            limiter.clearKeyLimit("acme");
            assertEquals(1, limiter.remaining("acme"));

            limiter.setKeyLimit(7, Long.MAX_VALUE);
            limiter.setQuota(7, 100, 0.5);
            assertEquals(50, limiter.remaining(7));
            limiter.setUnlimited(7);
            assertEquals(Long.MAX_VALUE, limiter.remaining(7));
            limiter.clearQuota(7);
            assertEquals(4, limiter.remaining(7));
            limiter.clearKeyLimit(7);
            assertEquals(1, limiter.remaining(7));
            assertEquals(0, limiter.tenants());
        }
    }

    @Test
    void is_active_takes_each_type_and_renews_nothing() {
        byte[] acme = "acme".getBytes(UTF_8);
        byte[] cpu = "cpu".getBytes(UTF_8);
        try (var limiter = builder().keyLimit(2).build()) {
            assertFalse(limiter.isActive("acme", "cpu"));
            assertEquals(0, limiter.tenants());
            limiter.check("acme", "cpu");
            limiter.check("acme", 1);
            limiter.check(7, "cpu");
            limiter.check(7, 1);
            now = now.plus(Duration.ofMinutes(59));
            assertTrue(limiter.isActive("acme", "cpu") && limiter.isActive("acme", cpu) && limiter.isActive("acme", 1));
            assertTrue(limiter.isActive(acme, "cpu") && limiter.isActive(acme, cpu) && limiter.isActive(acme, 1));
            assertTrue(limiter.isActive(7, "cpu") && limiter.isActive(7, cpu) && limiter.isActive(7, 1));
            now = now.plus(Duration.ofMinutes(21));
            assertFalse(limiter.isActive("acme", "cpu"));
        }
    }

    @Test
    void a_reset_frees_a_tenant_and_is_saved(@TempDir Path directory) throws Exception {
        Path file = directory.resolve("series");
        KeyLimiter.Builder builder = KeyLimiter.builder().quota(500, 1);
        try (var limiter = builder.build()) {
            limiter.check("globex", 1);
            limiter.setKeyLimit(7, 3);
            long bytes = limiter.memoryBytes();
            for (int key = 0; key < 500; key++) {
                assertEquals(ALLOWED, limiter.check("acme", key));
                limiter.check(7, key);
            }
            limiter.reset("acme");
            limiter.reset(7);
            assertEquals(new KeyLimiter.Usage(0, 3, 3, 0, 500, 1, true, false), limiter.usage(7));
            assertEquals(bytes, limiter.memoryBytes());
            limiter.save(file);
        }
        try (var limiter = builder.restoreFile(file)) {
            assertFalse(limiter.isActive("acme", 1));
            assertEquals(3, limiter.usage(7).keyLimit());
            assertEquals(500, limiter.remaining("acme"));
            assertTrue(limiter.isActive("globex", 1));
        }
    }

    @Test
    void the_defaults_change_under_either_clock() {
        for (var builder : List.of(builder(), KeyLimiter.builder())) {
            try (var limiter = builder.keyLimit(1).build()) {
                limiter.check("acme", 1);
                limiter.setDefaultKeyLimit(9);
                assertEquals(8, limiter.remaining("acme"));
                limiter.setDefaultQuota(10, 0.5);
                assertBad("key_limit = -1: must be", () -> limiter.setDefaultKeyLimit(-1));
                assertBad("burst = 2: must be", () -> limiter.setDefaultQuota(1, 2));
                assertEquals(5, limiter.remaining("acme"));
                limiter.clearDefaultQuota();
                limiter.setDefaultKeyLimit(Long.MAX_VALUE);
                assertEquals(Long.MAX_VALUE, limiter.remaining("acme"));
            }
        }
    }

    @Test
    void a_limit_changes_while_its_tenant_is_active() {
        try (var limiter = builder().keyLimit(1).maxTenants(1).build()) {
            assertEquals(ALLOWED, limiter.check("acme", 1));
            limiter.setKeyLimit("acme", 2);
            assertEquals(ALLOWED, limiter.check("acme", 2));
            assertEquals(0, limiter.remaining("acme"));
            now = now.plus(Duration.ofHours(2));
            assertEquals(2, limiter.remaining("acme"));
            assertThrows(IllegalArgumentException.class, () -> limiter.setKeyLimit("acme", -1));
            assertThrows(IllegalArgumentException.class, () -> limiter.setQuota("acme", Double.NaN, 1));
            assertThrows(IllegalStateException.class, () -> limiter.setKeyLimit("globex", 2));
        }
    }

    @Test
    void many_keys_get_the_outcomes_of_single_inserts() {
        long[] numbers = new Random(1).longs(2_000, 0, 1_000).toArray();
        List<String> texts = Arrays.stream(numbers).mapToObj(n -> "é" + n).toList();
        byte[][] bytes = texts.stream().map(text -> text.getBytes(UTF_8)).toArray(byte[][]::new);
        try (var single = builder().keyLimit(600).build();
                var many = builder().keyLimit(600).build()) {
            Object[] expected = Arrays.stream(numbers)
                    .mapToObj(key -> single.insert(0, key))
                    .toArray();
            assertArrayEquals(expected, many.insertMany("a", numbers));
            assertArrayEquals(expected, many.insertMany("b", texts));
            assertArrayEquals(expected, many.insertMany("c", bytes));
            assertArrayEquals(expected, many.insertMany(new byte[] {1}, numbers));
            assertArrayEquals(expected, many.insertMany(new byte[] {2}, texts));
            assertArrayEquals(expected, many.insertMany(new byte[] {3}, bytes));
            assertArrayEquals(expected, many.insertMany(1, numbers));
            assertArrayEquals(expected, many.insertMany(2, texts));
            assertArrayEquals(expected, many.insertMany(3, bytes));
            assertTrue(many.isActive("b", texts.get(0)) && many.isActive(1, numbers[0]));
        }
    }

    @Test
    void insert_tells_whether_a_key_was_new_in_all_overloads() {
        byte[] tenant = "acme".getBytes(UTF_8);
        byte[] key = "key".getBytes(UTF_8);
        var fresh = new Insertion(ALLOWED, Outcome.NEW);
        var known = new Insertion(ALLOWED, Outcome.REPEAT);
        try (var limiter = builder().keyLimit(2).build()) {
            assertEquals(fresh, limiter.insert("acme", "key"));
            assertEquals(known, limiter.insert("acme", key));
            assertEquals(known, limiter.insert(tenant, "key"));
            assertEquals(known, limiter.insert(tenant, key));
            assertEquals(fresh, limiter.insert("acme", 3));
            assertEquals(fresh, limiter.insert(4, "key"));
            assertEquals(known, limiter.insert(tenant, 3));
            assertEquals(known, limiter.insert(4, key));
            assertEquals(new Insertion(limiter.check("acme", 5), Outcome.REFUSED), limiter.insert("acme", 5));
            assertEquals(fresh, limiter.insert(4, 3));
            assertTrue(limiter.forget(4, 3));
            assertEquals(fresh, limiter.insert(4, 3));
        }
    }

    @Test
    void tenants_are_listed_with_their_usage() {
        String longest = "x".repeat(1024);
        String hashed = longest + "x";
        try (var limiter = builder().keyLimit(1).build()) {
            limiter.setKeyLimit(-7, Long.MAX_VALUE);
            limiter.setQuota(-7, 10, 0.5);
            limiter.check(-7, 1);
            limiter.check(hashed, 1);
            limiter.check(longest, 1);
            limiter.check(new byte[] {-1}, 1);
            limiter.check("zo\u00eb", 1);
            limiter.check("zo\u00eb", 2);
            var listed = new HashMap<Object, KeyLimiter.Usage>();
            limiter.forEachTenant((tenant, usage) ->
                    listed.put(tenant instanceof byte[] bytes ? Arrays.toString(bytes) : tenant, usage));
            assertEquals(5, listed.size());
            assertEquals(limiter.usage(longest), listed.get(longest));
            assertEquals(limiter.usage(new byte[] {-1}), listed.get("[-1]"));
            assertEquals(new KeyLimiter.Usage(1, Long.MAX_VALUE, 4, 0, 10, 0.5, true, true), listed.get(-7L));
            assertEquals(
                    new KeyLimiter.Usage(1, 1, 0, 1, Double.NaN, Double.NaN, false, false), listed.get("zo\u00eb"));
            assertEquals(listed.get(-7L), limiter.usage(-7));
            assertEquals(listed.get(null), limiter.usage(hashed));
            assertEquals(0, limiter.usage(new byte[0]).activeKeys());
        }
    }

    @Test
    void all_overloads_agree_on_tenants_and_keys() {
        byte[] tenant = "zo\u00eb".getBytes(UTF_8);
        byte[] key = "key".getBytes(UTF_8);
        try (var limiter = builder().keyLimit(1).build()) {
            assertTrue(limiter.check("zo\u00eb", "key").isAllowed() && limiter.forget(tenant, key));
            assertTrue(limiter.check("zo\u00eb", key).isAllowed() && limiter.forget(tenant, "key"));
            assertTrue(limiter.check("zo\u00eb", 3).isAllowed() && limiter.forget(tenant, 3));
            assertTrue(limiter.check(tenant, "key").isAllowed() && limiter.forget("zo\u00eb", key));
            assertTrue(limiter.check(tenant, key).isAllowed() && limiter.forget("zo\u00eb", "key"));
            assertTrue(limiter.check(tenant, 3).isAllowed() && limiter.forget("zo\u00eb", 3));
            assertTrue(limiter.check(4, "key").isAllowed() && limiter.forget(4, key));
            assertTrue(limiter.check(4, key).isAllowed() && limiter.forget(4, "key"));
            assertTrue(limiter.check(4, 3).isAllowed() && limiter.forget(4, 3));
            assertEquals(2, limiter.tenants());
            assertThrows(NullPointerException.class, () -> limiter.check((byte[]) null, 1));
            assertThrows(NullPointerException.class, () -> limiter.check(1, (String) null));
        }
    }

    @Test
    void a_refused_key_passes_after_its_retry_time() {
        try (var limiter = builder().keyLimit(1).window(Duration.ofDays(30)).build()) {
            limiter.check("alice", 1);
            Duration wait = limiter.check("alice", 2).retryAfter();
            assertTrue(wait.toDays() >= 30 && wait.toDays() <= 40, wait::toString);
            now = now.plus(wait).minusMillis(1);
            assertEquals(new Result(Reason.KEY_LIMIT, Duration.ofMillis(1)), limiter.check("alice", 2));
            now = now.plusMillis(1);
            assertEquals(ALLOWED, limiter.check("alice", 2));
        }
    }

    @Test
    void a_tenant_that_has_left_is_not_counted_although_no_key_has_come_since() {
        try (var limiter = builder().keyLimit(1).build()) {
            long emptyBytes = limiter.memoryBytes();
            limiter.check("alice", 1);
            now = now.plus(Duration.ofDays(1));
            assertEquals(0, limiter.tenants());

            limiter.check("bob", 1);
            now = now.plus(Duration.ofDays(1));
            assertEquals(emptyBytes, limiter.memoryBytes());
        }
    }

    @Test
    void a_quota_spaces_new_keys() {
        try (var limiter = builder().quota(60, 0).build()) {
            assertEquals(ALLOWED, limiter.check("alice", 1));
            assertEquals(new Result(Reason.QUOTA, Duration.ofMinutes(1)), limiter.check("alice", 2));
            now = now.plusSeconds(60);
            assertEquals(ALLOWED, limiter.check("alice", 2));
        }
    }

    @Test
    void by_default_30_000_tenants_get_their_first_key_in() {
        try (var limiter = builder().keyLimit(1).build()) {
            for (int user = 0; user < 30_000; user++) {
                assertEquals(ALLOWED, limiter.check("user-" + user, user));
            }
            assertEquals(30_000, limiter.tenants());
        }
    }

    @Test
    void a_lack_of_room_has_its_own_reasons_and_is_counted() {
        try (var limiter = builder()
                .keyLimit(Long.MAX_VALUE)
                .maxTenants(1)
                .maxMemoryBytes(1 << 20)
                .build()) {
            Result result = limiter.check("alice", 0);
            assertEquals(Reason.TOO_MANY_TENANTS, limiter.check("bob", 0).reason());
            for (long key = 1; key < 1_000_000 && result.isAllowed(); key++) {
                result = limiter.check("alice", key);
            }
            assertEquals(Reason.MEMORY, result.reason());
            assertEquals(2, limiter.refusedForRoom());
            assertTrue(limiter.memoryBytes() > 1 << 18 && limiter.memoryBytes() <= 1 << 20);
        }
    }

    @Test
    void a_restore_into_less_memory_counts_the_keys_left_out() throws Exception {
        try (var saved = builder().keyLimit(200_000).build()) {
            saved.checkMany("acme", LongStream.range(0, 200_000).toArray());
            try (var limiter =
                    builder().keyLimit(200_000).maxMemoryBytes(1 << 20).restore(saved.snapshot())) {
                assertTrue(limiter.keysLeftOut() > 0 && limiter.tenantsLeftOut() == 0);
                assertEquals(200_000, limiter.usage("acme").activeKeys() + limiter.keysLeftOut());
            }
            assertEquals(0, saved.keysLeftOut());
        }
    }

    @Test
    void a_restore_counts_the_time_between_and_the_tenants_left_out() throws Exception {
        byte[] snapshot;
        try (var limiter = builder().keyLimit(1).build()) {
            limiter.check("alice", "phone");
            limiter.check("bob", "phone");
            snapshot = limiter.snapshot();
        }
        try (var limiter = builder().keyLimit(1).maxTenants(1).restore(snapshot)) {
            assertEquals(1, limiter.tenantsLeftOut());
        }
        now = now.plusSeconds(3_000);
        try (var limiter = builder().keyLimit(1).restore(snapshot)) {
            assertEquals(Reason.KEY_LIMIT, limiter.check("alice", "laptop").reason());
            now = now.plusSeconds(2_000);
            assertEquals(ALLOWED, limiter.check("alice", "laptop"));
        }
        assertThrows(IOException.class, () -> builder().keyLimit(1).restore(new byte[0]));
    }

    @Test
    void a_missing_file_is_an_empty_limiter_and_a_damaged_one_an_error(@TempDir Path directory) throws Exception {
        Path file = directory.resolve("devices");
        KeyLimiter.Builder builder = KeyLimiter.builder().keyLimit(1);
        try (var limiter = builder.restoreFile(file)) {
            assertEquals(ALLOWED, limiter.check("alice", "phone"));
            limiter.save(file);
            assertThrows(IOException.class, () -> limiter.save(file.resolve("below")));
        }
        try (var limiter = builder.restoreFile(file)) {
            assertEquals(Reason.KEY_LIMIT, limiter.check("alice", "laptop").reason());
            assertEquals(ALLOWED, limiter.check("alice", "phone"));
        }
        Files.writeString(file, "damaged");
        String message =
                assertThrows(IOException.class, () -> builder.restoreFile(file)).getMessage();
        assertTrue(message.startsWith(file + ": "), message);
    }

    @Test
    void a_bad_setting_is_named_with_its_value_and_range() {
        assertBad("key_limit = unset: must be", builder()::build);
        assertBad("key_limit = unset: must be", () -> builder().restore(new byte[0]));
        assertBad("key_limit = -1: must be", builder().keyLimit(-1)::build);
        assertBad("burst = 2: must be", builder().quota(1, 2)::build);
        assertBad("window = 0ns: must be", builder().keyLimit(1).window(Duration.ZERO)::build);
        assertBad("max_tenants = -1: must be", builder().keyLimit(1).maxTenants(-1)::build);
        assertBad("max_memory_bytes = -1: must be", builder().keyLimit(1).maxMemoryBytes(-1)::build);
    }

    private static void assertBad(String start, Executable create) {
        String message = assertThrows(IllegalArgumentException.class, create).getMessage();
        assertTrue(message.startsWith(start), message);
    }
}
