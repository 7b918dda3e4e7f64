package io.tollgate;

import static io.tollgate.KeyBytes.word;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.BiConsumer;

/**
 * Limits each tenant's active keys, its new keys per hour, or both. Any number of threads may share
 * it.
 *
 * <pre>{@code
 * try (var series = KeyLimiter.builder().keyLimit(1).build()) {
 *     series.check("acme", "cpu").isAllowed(); // true
 *     series.check("acme", "disk").reason();   // KEY_LIMIT
 *     series.check("acme", "cpu").isAllowed(); // true: it is active
 * }
 * }</pre>
 *
 * <p>An active key always passes. It stays active for at least the window after it last passed, and
 * at most a third longer. Tenants never share a limit: one that finds no room is refused.
 *
 * <p>Tenants and keys are strings, bytes or integers. A string and its UTF-8 bytes are the same.
 * The integer 7 and the string "7" are not.
 *
 * <p>After {@link #close} calls throw {@link IllegalStateException}, and calls under way end as
 * usual. The native memory is freed with the last of them. Without {@code close}, the next new
 * object of this library frees it once this one is unreachable. It also goes with the class loader.
 * A call throws {@link TollgateNativeException} after an internal error.
 */
public final class KeyLimiter extends NativeObject {
    // The calls about one key. `mod operation` in src/jni/simple/limiter.rs has the same numbers.
    private static final int INSERT = 0;
    private static final int IS_ACTIVE = 1;
    private static final int FORGET = 2;

    private final InstantSource clock;

    private KeyLimiter(long handle, InstantSource clock) {
        super(handle);
        this.clock = clock;
    }

    /** Returns a builder. Give it a key limit, a quota or both. */
    public static Builder builder() {
        return new Builder();
    }

    /**
     * Lets a key pass if it is active, or if its tenant may have another one. Then it is active. A
     * refused key is neither charged nor remembered.
     */
    public Result check(String tenant, String key) {
        return check(KeyBytes.of(tenant), KeyBytes.of(key));
    }

    /** See {@link #check(String, String)}. */
    public Result check(String tenant, byte[] key) {
        return check(KeyBytes.of(tenant), key);
    }

    /** See {@link #check(String, String)}. */
    public Result check(String tenant, long key) {
        return check(KeyBytes.of(tenant), key);
    }

    /** See {@link #check(String, String)}. */
    public Result check(byte[] tenant, String key) {
        return check(tenant, KeyBytes.of(key));
    }

    /** See {@link #check(String, String)}. */
    public Result check(byte[] tenant, byte[] key) {
        return check(tenant, tenant.length, key, key.length);
    }

    /** See {@link #check(String, String)}. */
    public Result check(byte[] tenant, long key) {
        return check(tenant, tenant.length, null, key);
    }

    /** See {@link #check(String, String)}. */
    public Result check(long tenant, String key) {
        return check(tenant, KeyBytes.of(key));
    }

    /** See {@link #check(String, String)}. */
    public Result check(long tenant, byte[] key) {
        return check(null, tenant, key, key.length);
    }

    /** See {@link #check(String, String)}. */
    public Result check(long tenant, long key) {
        return check(null, tenant, null, key);
    }

    private Result check(byte[] tenantBytes, long tenant, byte[] keyBytes, long key) {
        return Result.of(one(INSERT, tenantBytes, tenant, keyBytes, key));
    }

    /**
     * Does one {@link #check(String, String)} for each key of a tenant, and returns the results in
     * the order of the keys. The keys share the work of a call. Calls of other threads may come in
     * between.
     *
     * @throws NullPointerException if a key is null. Nothing is checked then
     * @throws IllegalArgumentException if the keys' lengths add up to 2^31 or more
     */
    public Result[] checkMany(String tenant, List<String> keys) {
        return checkMany(KeyBytes.of(tenant), keys);
    }

    /** See {@link #checkMany(String, List)}. */
    public Result[] checkMany(String tenant, byte[][] keys) {
        return checkMany(KeyBytes.of(tenant), keys);
    }

    /** See {@link #checkMany(String, List)}. */
    public Result[] checkMany(String tenant, long[] keys) {
        return checkMany(KeyBytes.of(tenant), keys);
    }

    /** See {@link #checkMany(String, List)}. */
    public Result[] checkMany(byte[] tenant, List<String> keys) {
        return checkMany(tenant, tenant.length, ManyKeys.of(keys));
    }

    /** See {@link #checkMany(String, List)}. */
    public Result[] checkMany(byte[] tenant, byte[][] keys) {
        return checkMany(tenant, tenant.length, ManyKeys.of(keys));
    }

    /** See {@link #checkMany(String, List)}. */
    public Result[] checkMany(byte[] tenant, long[] keys) {
        return checkMany(tenant, tenant.length, ManyKeys.of(keys));
    }

    /** See {@link #checkMany(String, List)}. */
    public Result[] checkMany(long tenant, List<String> keys) {
        return checkMany(null, tenant, ManyKeys.of(keys));
    }

    /** See {@link #checkMany(String, List)}. */
    public Result[] checkMany(long tenant, byte[][] keys) {
        return checkMany(null, tenant, ManyKeys.of(keys));
    }

    /** See {@link #checkMany(String, List)}. */
    public Result[] checkMany(long tenant, long[] keys) {
        return checkMany(null, tenant, ManyKeys.of(keys));
    }

    private Result[] checkMany(byte[] tenantBytes, long tenant, ManyKeys keys) {
        long[] packed = new long[keys.count()];
        boolean hasRefused = many(tenantBytes, tenant, keys, packed);
        return hasRefused ? Result.ofAll(packed) : Result.allAllowed(packed.length);
    }

    /** Inserts the keys, fills {@code packed}, and returns whether any key was refused. */
    private boolean many(byte[] tenantBytes, long tenant, ManyKeys keys, long[] packed) {
        return many(
                openHandle(),
                tenantBytes,
                tenant,
                keys.bytes(),
                keys.chars(),
                keys.size(),
                keys.longest(),
                keys.numbers(),
                keys.count(),
                ClockReading.of(clock),
                packed);
    }

    /**
     * Does the same as {@link #check(String, String)}, but tells three outcomes apart.
     *
     * <pre>{@code
     * Insertion insertion = orders.insert("acme", id);
     * switch (insertion.outcome()) {
     *     case NEW -> handle(id);
     *     case REPEAT -> drop(id);
     *     case REFUSED -> retry(id, insertion.result().retryAfter());
     * }
     * }</pre>
     *
     * <p>If several threads bring one new key at once, it is new to exactly one. After {@link
     * #forget(String, String)}, the key is new again.
     */
    public Insertion insert(String tenant, String key) {
        return insert(KeyBytes.of(tenant), KeyBytes.of(key));
    }

    /** See {@link #insert(String, String)}. */
    public Insertion insert(String tenant, byte[] key) {
        return insert(KeyBytes.of(tenant), key);
    }

    /** See {@link #insert(String, String)}. */
    public Insertion insert(String tenant, long key) {
        return insert(KeyBytes.of(tenant), key);
    }

    /** See {@link #insert(String, String)}. */
    public Insertion insert(byte[] tenant, String key) {
        return insert(tenant, KeyBytes.of(key));
    }

    /** See {@link #insert(String, String)}. */
    public Insertion insert(byte[] tenant, byte[] key) {
        return insert(tenant, tenant.length, key, key.length);
    }

    /** See {@link #insert(String, String)}. */
    public Insertion insert(byte[] tenant, long key) {
        return insert(tenant, tenant.length, null, key);
    }

    /** See {@link #insert(String, String)}. */
    public Insertion insert(long tenant, String key) {
        return insert(tenant, KeyBytes.of(key));
    }

    /** See {@link #insert(String, String)}. */
    public Insertion insert(long tenant, byte[] key) {
        return insert(null, tenant, key, key.length);
    }

    /** See {@link #insert(String, String)}. */
    public Insertion insert(long tenant, long key) {
        return insert(null, tenant, null, key);
    }

    private Insertion insert(byte[] tenantBytes, long tenant, byte[] keyBytes, long key) {
        return Insertion.of(one(INSERT, tenantBytes, tenant, keyBytes, key));
    }

    /**
     * Does one {@link #insert(String, String)} for each key of a tenant, and returns the answers in
     * the order of the keys. Otherwise it works and fails like {@link #checkMany(String, List)}.
     */
    public Insertion[] insertMany(String tenant, List<String> keys) {
        return insertMany(KeyBytes.of(tenant), keys);
    }

    /** See {@link #insertMany(String, List)}. */
    public Insertion[] insertMany(String tenant, byte[][] keys) {
        return insertMany(KeyBytes.of(tenant), keys);
    }

    /** See {@link #insertMany(String, List)}. */
    public Insertion[] insertMany(String tenant, long[] keys) {
        return insertMany(KeyBytes.of(tenant), keys);
    }

    /** See {@link #insertMany(String, List)}. */
    public Insertion[] insertMany(byte[] tenant, List<String> keys) {
        return insertMany(tenant, tenant.length, ManyKeys.of(keys));
    }

    /** See {@link #insertMany(String, List)}. */
    public Insertion[] insertMany(byte[] tenant, byte[][] keys) {
        return insertMany(tenant, tenant.length, ManyKeys.of(keys));
    }

    /** See {@link #insertMany(String, List)}. */
    public Insertion[] insertMany(byte[] tenant, long[] keys) {
        return insertMany(tenant, tenant.length, ManyKeys.of(keys));
    }

    /** See {@link #insertMany(String, List)}. */
    public Insertion[] insertMany(long tenant, List<String> keys) {
        return insertMany(null, tenant, ManyKeys.of(keys));
    }

    /** See {@link #insertMany(String, List)}. */
    public Insertion[] insertMany(long tenant, byte[][] keys) {
        return insertMany(null, tenant, ManyKeys.of(keys));
    }

    /** See {@link #insertMany(String, List)}. */
    public Insertion[] insertMany(long tenant, long[] keys) {
        return insertMany(null, tenant, ManyKeys.of(keys));
    }

    private Insertion[] insertMany(byte[] tenantBytes, long tenant, ManyKeys keys) {
        long[] packed = new long[keys.count()];
        many(tenantBytes, tenant, keys, packed);
        Insertion[] all = new Insertion[packed.length];
        Arrays.setAll(all, i -> Insertion.of(packed[i]));
        return all;
    }

    private long one(int operation, byte[] tenantBytes, long tenant, byte[] keyBytes, long key) {
        return one(
                openHandle(),
                operation,
                tenantBytes,
                tenant,
                word(tenantBytes, 0),
                word(tenantBytes, 1),
                word(tenantBytes, 2),
                word(tenantBytes, 3),
                word(tenantBytes, 4),
                keyBytes,
                key,
                word(keyBytes, 0),
                word(keyBytes, 1),
                word(keyBytes, 2),
                word(keyBytes, 3),
                word(keyBytes, 4),
                ClockReading.of(clock));
    }

    /** Returns whether a key is active. This admits, charges and renews nothing. */
    public boolean isActive(String tenant, String key) {
        return isActive(KeyBytes.of(tenant), KeyBytes.of(key));
    }

    /** See {@link #isActive(String, String)}. */
    public boolean isActive(String tenant, byte[] key) {
        return isActive(KeyBytes.of(tenant), key);
    }

    /** See {@link #isActive(String, String)}. */
    public boolean isActive(String tenant, long key) {
        return isActive(KeyBytes.of(tenant), key);
    }

    /** See {@link #isActive(String, String)}. */
    public boolean isActive(byte[] tenant, String key) {
        return isActive(tenant, KeyBytes.of(key));
    }

    /** See {@link #isActive(String, String)}. */
    public boolean isActive(byte[] tenant, byte[] key) {
        return isActive(tenant, tenant.length, key, key.length);
    }

    /** See {@link #isActive(String, String)}. */
    public boolean isActive(byte[] tenant, long key) {
        return isActive(tenant, tenant.length, null, key);
    }

    /** See {@link #isActive(String, String)}. */
    public boolean isActive(long tenant, String key) {
        return isActive(tenant, KeyBytes.of(key));
    }

    /** See {@link #isActive(String, String)}. */
    public boolean isActive(long tenant, byte[] key) {
        return isActive(null, tenant, key, key.length);
    }

    /** See {@link #isActive(String, String)}. */
    public boolean isActive(long tenant, long key) {
        return isActive(null, tenant, null, key);
    }

    private boolean isActive(byte[] tenantBytes, long tenant, byte[] keyBytes, long key) {
        return one(IS_ACTIVE, tenantBytes, tenant, keyBytes, key) != 0;
    }

    /**
     * Ends a key, such as a session at its logout. Its place under the key limit is free at once.
     * The quota gets nothing back.
     *
     * @return false if the key was not active
     */
    public boolean forget(String tenant, String key) {
        return forget(KeyBytes.of(tenant), KeyBytes.of(key));
    }

    /** See {@link #forget(String, String)}. */
    public boolean forget(String tenant, byte[] key) {
        return forget(KeyBytes.of(tenant), key);
    }

    /** See {@link #forget(String, String)}. */
    public boolean forget(String tenant, long key) {
        return forget(KeyBytes.of(tenant), key);
    }

    /** See {@link #forget(String, String)}. */
    public boolean forget(byte[] tenant, String key) {
        return forget(tenant, KeyBytes.of(key));
    }

    /** See {@link #forget(String, String)}. */
    public boolean forget(byte[] tenant, byte[] key) {
        return forget(tenant, tenant.length, key, key.length);
    }

    /** See {@link #forget(String, String)}. */
    public boolean forget(byte[] tenant, long key) {
        return forget(tenant, tenant.length, null, key);
    }

    /** See {@link #forget(String, String)}. */
    public boolean forget(long tenant, String key) {
        return forget(tenant, KeyBytes.of(key));
    }

    /** See {@link #forget(String, String)}. */
    public boolean forget(long tenant, byte[] key) {
        return forget(null, tenant, key, key.length);
    }

    /** See {@link #forget(String, String)}. */
    public boolean forget(long tenant, long key) {
        return forget(null, tenant, null, key);
    }

    private boolean forget(byte[] tenantBytes, long tenant, byte[] keyBytes, long key) {
        return one(FORGET, tenantBytes, tenant, keyBytes, key) != 0;
    }

    /**
     * Returns how many new keys a tenant may bring now, under both its key limit and its quota, or
     * {@link Long#MAX_VALUE} if it has neither. This charges and reserves nothing. A limiter that
     * is full can refuse a key although the tenant has some left.
     */
    public long remaining(String tenant) {
        return remaining(KeyBytes.of(tenant));
    }

    /** See {@link #remaining(String)}. */
    public long remaining(byte[] tenant) {
        return remaining(tenant, tenant.length);
    }

    /** See {@link #remaining(String)}. */
    public long remaining(long tenant) {
        return remaining(null, tenant);
    }

    private long remaining(byte[] tenantBytes, long tenant) {
        return usage(tenantBytes, tenant, null);
    }

    /**
     * Returns a tenant's active keys, limits and refusals. This charges nothing, holds up no other
     * call, and does not keep the tenant from going idle. An unknown tenant has the limits that it
     * would get, and takes no place.
     */
    public Usage usage(String tenant) {
        return usage(KeyBytes.of(tenant));
    }

    /** See {@link #usage(String)}. */
    public Usage usage(byte[] tenant) {
        return usage(tenant, tenant.length);
    }

    /** See {@link #usage(String)}. */
    public Usage usage(long tenant) {
        return usage(null, tenant);
    }

    private Usage usage(byte[] tenantBytes, long tenant) {
        long[] words = new long[TenantUsages.WORDS];
        usage(tenantBytes, tenant, words);
        return TenantUsages.of(words);
    }

    /** Returns what the tenant has remaining, and fills {@code words} unless that is null. */
    private long usage(byte[] tenantBytes, long tenant, long[] words) {
        return usage(
                openHandle(),
                tenantBytes,
                tenant,
                word(tenantBytes, 0),
                word(tenantBytes, 1),
                word(tenantBytes, 2),
                word(tenantBytes, 3),
                word(tenantBytes, 4),
                ClockReading.of(clock),
                words);
    }

    /**
     * Calls {@code visit} with each tenant and its {@link #usage(String) usage}, in no order. Other
     * calls go on, so a tenant that comes or goes may be missing or come twice.
     *
     * <p>A tenant comes as a {@link Long}, a {@link String}, or a {@code byte[]} if it is not
     * UTF-8. It is null if it has over 1,024 bytes, because the limiter keeps only its hash. Each
     * tenant with limits of its own is listed, also if it is idle.
     *
     * <p>This call can be slow, because it first does the cleanup of {@link #tenants}.
     */
    public void forEachTenant(BiConsumer<Object, Usage> visit) {
        Objects.requireNonNull(visit, "visit");
        TenantUsages.forEach(listTenants(openHandle(), ClockReading.of(clock)), visit);
    }

    /**
     * Gives a tenant its own key limit, in place of the default.
     *
     * <p>It holds from the next call until it is cleared, also after a restore. A lower limit ends
     * no active key. The tenant keeps its place, and does not count towards {@link
     * Builder#maxTenants}.
     *
     * @param keys 0 or more. {@link Long#MAX_VALUE} means no limit
     * @throws IllegalArgumentException if a value is out of its range
     * @throws IllegalStateException if {@link Builder#maxTenants} tenants have limits of their own
     *     already, or if the memory is full
     */
    public void setKeyLimit(String tenant, long keys) {
        setKeyLimit(KeyBytes.of(tenant), keys);
    }

    /** See {@link #setKeyLimit(String, long)}. */
    public void setKeyLimit(byte[] tenant, long keys) {
        change(tenant, tenant.length, TenantChange.keyLimit(keys));
    }

    /** See {@link #setKeyLimit(String, long)}. */
    public void setKeyLimit(long tenant, long keys) {
        change(null, tenant, TenantChange.keyLimit(keys));
    }

    /** Puts a tenant back under the default key limit. */
    public void clearKeyLimit(String tenant) {
        clearKeyLimit(KeyBytes.of(tenant));
    }

    /** See {@link #clearKeyLimit(String)}. */
    public void clearKeyLimit(byte[] tenant) {
        change(tenant, tenant.length, TenantChange.CLEAR_KEY_LIMIT);
    }

    /** See {@link #clearKeyLimit(String)}. */
    public void clearKeyLimit(long tenant) {
        change(null, tenant, TenantChange.CLEAR_KEY_LIMIT);
    }

    /**
     * Gives a tenant its own quota, with the values of {@link Builder#quota}. It lasts and fails
     * like {@link #setKeyLimit(String, long)}. An active tenant keeps what it had left, up to the
     * new burst, and refills at the new rate.
     */
    public void setQuota(String tenant, double perHour, double burst) {
        setQuota(KeyBytes.of(tenant), perHour, burst);
    }

    /** See {@link #setQuota(String, double, double)}. */
    public void setQuota(byte[] tenant, double perHour, double burst) {
        change(tenant, tenant.length, TenantChange.quota(perHour, burst));
    }

    /** See {@link #setQuota(String, double, double)}. */
    public void setQuota(long tenant, double perHour, double burst) {
        change(null, tenant, TenantChange.quota(perHour, burst));
    }

    /**
     * Like {@link #setQuota(String, double, double)}, but the tenant has no quota. Its key limit
     * still holds.
     */
    public void setUnlimited(String tenant) {
        setUnlimited(KeyBytes.of(tenant));
    }

    /** See {@link #setUnlimited(String)}. */
    public void setUnlimited(byte[] tenant) {
        change(tenant, tenant.length, TenantChange.UNLIMITED);
    }

    /** See {@link #setUnlimited(String)}. */
    public void setUnlimited(long tenant) {
        change(null, tenant, TenantChange.UNLIMITED);
    }

    /** Puts a tenant back under the default quota. */
    public void clearQuota(String tenant) {
        clearQuota(KeyBytes.of(tenant));
    }

    /** See {@link #clearQuota(String)}. */
    public void clearQuota(byte[] tenant) {
        change(tenant, tenant.length, TenantChange.CLEAR_QUOTA);
    }

    /** See {@link #clearQuota(String)}. */
    public void clearQuota(long tenant) {
        change(null, tenant, TenantChange.CLEAR_QUOTA);
    }

    /**
     * Ends all keys of a tenant, fills its quota, and frees its memory. Its own limits stay, and
     * its count of refusals begins again.
     *
     * <p>A call that races with this counts wholly after it, or wholly before it. In that case its
     * key ends, and its token comes back.
     */
    public void reset(String tenant) {
        reset(KeyBytes.of(tenant));
    }

    /** See {@link #reset(String)}. */
    public void reset(byte[] tenant) {
        change(tenant, tenant.length, TenantChange.RESET);
    }

    /** See {@link #reset(String)}. */
    public void reset(long tenant) {
        change(null, tenant, TenantChange.RESET);
    }

    private void change(byte[] tenantBytes, long tenant, TenantChange to) {
        long nowMs = ClockReading.of(clock);
        change(openHandle(), tenantBytes, tenant, to.kind(), to.keys(), to.perHour(), to.burst(), nowMs);
    }

    /**
     * Sets the key limit of all tenants that have none of their own. {@link Long#MAX_VALUE} means
     * none.
     *
     * <p>This visits every tenant. When it returns, the limit holds for all of them. A lower limit
     * ends no active key. A snapshot holds no defaults, so give the new ones to the next restore.
     *
     * @throws IllegalArgumentException if the limit is negative
     */
    public void setDefaultKeyLimit(long keys) {
        setDefaultKeyLimit(openHandle(), keys, ClockReading.of(clock));
    }

    /**
     * Like {@link #setDefaultKeyLimit(long)}, for the quota. It takes the values of {@link
     * Builder#quota}.
     *
     * <p>An active tenant keeps what it had left, up to the new burst, and refills at the new rate.
     *
     * @throws IllegalArgumentException if a value is out of its range
     */
    public void setDefaultQuota(double perHour, double burst) {
        changeDefaultQuota(true, perHour, burst);
    }

    /**
     * Removes the quota of all tenants that have none of their own. Their key limits still hold.
     */
    public void clearDefaultQuota() {
        changeDefaultQuota(false, 0, 0);
    }

    private void changeDefaultQuota(boolean hasQuota, double perHour, double burst) {
        setDefaultQuota(openHandle(), hasQuota, perHour, burst, ClockReading.of(clock));
    }

    /**
     * Returns the active keys and what is left of each quota, for {@link Builder#restore} in any
     * language. Calls may go on meanwhile. The bytes hold the hash seed, so keep them secret.
     *
     * @throws OutOfMemoryError if the system or the heap has no room for the bytes. The limiter
     *     stays usable
     */
    public byte[] snapshot() {
        return snapshot(openHandle(), ClockReading.of(clock));
    }

    /**
     * Writes a {@link #snapshot} for {@link Builder#restoreFile}, into a file that only its owner
     * can read. On Windows, it gets its folder's permissions instead. After a crash, the file holds
     * either the old snapshot or the new one. On a virtual thread, the call holds up no other.
     *
     * @throws IOException names the file and says why
     */
    public void save(Path file) throws IOException {
        long handle = openHandle();
        String path = file.toFile().getPath();
        long nowMs = ClockReading.of(clock);
        BlockingCall.run(() -> save(handle, path, nowMs));
    }

    /**
     * Counts the tenants.
     *
     * <p>This call can be slow, because it first does the cleanup that is due. After 100,000
     * tenants have expired, that takes about 0.1 s, or 0.9 s if 200 threads have used the library.
     */
    public long tenants() {
        return tenants(openHandle(), ClockReading.of(clock));
    }

    /** Returns how many tenants found no room in the restore that created this limiter, or 0. */
    public long tenantsLeftOut() {
        return tenantsLeftOut(openHandle());
    }

    /**
     * Returns how many active keys found no room in the restore that created this limiter, or 0.
     * They are new again. The count includes the keys of {@link #tenantsLeftOut}.
     */
    public long keysLeftOut() {
        return keysLeftOut(openHandle());
    }

    /**
     * Returns the bytes that count against {@link Builder#maxMemoryBytes} now.
     *
     * <p>This call can be slow, because it first does the cleanup of {@link #tenants}.
     */
    public long memoryBytes() {
        return memoryBytes(openHandle(), ClockReading.of(clock));
    }

    /**
     * Returns how many calls were refused with {@link Reason#TOO_MANY_TENANTS} or {@link
     * Reason#MEMORY}.
     */
    public long refusedForRoom() {
        return refusedForRoom(openHandle());
    }

    /** Why a new key was refused. */
    public enum Reason {
        // In the order of the native library's numbers.

        /** The key was not refused. */
        NONE,
        /** The tenant has spent its quota of new keys. */
        QUOTA,
        /** The tenant has as many active keys as it may have. */
        KEY_LIMIT,
        /** The tenant is within its limits, but {@link Builder#maxMemoryBytes} is reached. */
        MEMORY,
        /** The tenant is new and finds no room. Raise {@link Builder#maxTenants} and the memory. */
        TOO_MANY_TENANTS
    }

    /**
     * The answer of {@link KeyLimiter#check(String, String)}.
     *
     * @param reason why the key was refused. If both limits refuse it, the one that lasts longer
     * @param retryAfter the time until the key would pass, if its tenant makes no other call until
     *     then. It is zero for an allowed key, and a third of the window if the limiter has no
     *     room. Under a key limit of 0 no key ever passes, and it is four thirds of the window
     */
    public record Result(Reason reason, Duration retryAfter) {
        private static final int REASON_BITS = 8;
        private static final int REASON_MASK = (1 << REASON_BITS) - 1;
        private static final Reason[] REASONS = Reason.values();
        private static final Result ALLOWED = new Result(Reason.NONE, Duration.ZERO);

        private static Result of(long packed) {
            Reason reason = REASONS[(int) packed & REASON_MASK];
            if (reason == Reason.NONE) {
                return ALLOWED;
            }
            return new Result(reason, Duration.ofMillis(packed >>> REASON_BITS));
        }

        /** Keys that are refused together have the same answer, and share its object. */
        private static Result[] ofAll(long[] packed) {
            Result[] all = new Result[packed.length];
            long lastPacked = 0;
            Result last = ALLOWED;
            for (int i = 0; i < all.length; i++) {
                boolean passes = (packed[i] & REASON_MASK) == 0;
                if (!passes && packed[i] != lastPacked) {
                    lastPacked = packed[i];
                    last = of(lastPacked);
                }
                all[i] = passes ? ALLOWED : last;
            }
            return all;
        }

        private static Result[] allAllowed(int count) {
            Result[] all = new Result[count];
            Arrays.fill(all, ALLOWED);
            return all;
        }

        /** Returns whether the key may pass. */
        public boolean isAllowed() {
            return reason == Reason.NONE;
        }
    }

    /** What {@link KeyLimiter#insert(String, String)} has found. */
    public enum Outcome {
        /** The key was not active, and is now. Handle it. */
        NEW,
        /** The key was active already. It is a duplicate. */
        REPEAT,
        /** The key is new, but was neither charged nor remembered. Retry it later. */
        REFUSED
    }

    /**
     * The answer of {@link KeyLimiter#insert(String, String)}.
     *
     * @param result what {@link KeyLimiter#check(String, String)} would have returned. It has the
     *     reason and the wait of a refusal
     * @param outcome whether the key is new, a repeat, or refused
     */
    public record Insertion(Result result, Outcome outcome) {
        private static final long PACKED_REPEAT = 0;
        private static final long PACKED_NEW = 1 << Result.REASON_BITS;
        private static final Insertion REPEAT = new Insertion(Result.ALLOWED, Outcome.REPEAT);
        private static final Insertion NEW = new Insertion(Result.ALLOWED, Outcome.NEW);

        private static Insertion of(long packed) {
            if (packed == PACKED_REPEAT) {
                return REPEAT;
            }
            return packed == PACKED_NEW ? NEW : new Insertion(Result.of(packed), Outcome.REFUSED);
        }
    }

    /**
     * Where a tenant stands against its limits.
     *
     * @param activeKeys the keys that are active now
     * @param keyLimit the key limit in force, or {@link Long#MAX_VALUE}
     * @param remaining what {@link KeyLimiter#remaining(String)} returns
     * @param refusals calls that the key limit or the quota has refused. The count goes on after a
     *     restore, but begins again once the tenant was reset, or was dropped as idle
     * @param perHour the rate of the quota in force, or NaN
     * @param burst the burst of the quota in force, or NaN
     * @param hasOwnKeyLimit whether the key limit is the tenant's own, and not the default
     * @param hasOwnQuota whether the quota is the tenant's own, and not the default
     */
    public record Usage(
            long activeKeys,
            long keyLimit,
            long remaining,
            long refusals,
            double perHour,
            double burst,
            boolean hasOwnKeyLimit,
            boolean hasOwnQuota) {}

    /** The settings of a limiter. They are checked when it is created. Not thread-safe. */
    public static final class Builder {
        // `mod given` in src/jni/simple/limiter.rs has the same bits.
        private static final int KEY_LIMIT = 1;
        private static final int QUOTA = 1 << 1;
        private static final int WINDOW = 1 << 2;
        private static final int MAX_TENANTS = 1 << 3;
        private static final int MAX_MEMORY_BYTES = 1 << 4;

        private int given;
        private long keyLimit;
        private double perHour;
        private double burst;
        private Duration window = Duration.ZERO;
        private int maxTenants;
        private long maxMemoryBytes;
        private InstantSource clock;
        private ClockKind clockKind = ClockKind.EVENT_TIME;

        private Builder() {}

        /** Sets how many active keys each tenant may have. */
        public Builder keyLimit(long keys) {
            keyLimit = keys;
            given |= KEY_LIMIT;
            return this;
        }

        /**
         * Sets how many new keys each tenant may bring.
         *
         * @param perHour new keys per hour, above 0
         * @param burst from 0 (spaced evenly) to 1 (a window's worth at once)
         */
        public Builder quota(double perHour, double burst) {
            this.perHour = perHour;
            this.burst = burst;
            given |= QUOTA;
            return this;
        }

        /**
         * Sets how long an unused key stays active at least: a second to 30 days. Default: an hour.
         */
        public Builder window(Duration window) {
            this.window = Objects.requireNonNull(window, "window");
            given |= WINDOW;
            return this;
        }

        /**
         * Sets how many tenants there may be at a time, up to a million. Default: 100,000, or as
         * many as the memory limit allows, which is one for each 4 KiB.
         */
        public Builder maxTenants(int tenants) {
            maxTenants = tenants;
            given |= MAX_TENANTS;
            return this;
        }

        /**
         * Sets the limit up to which the memory grows, outside the heap. Default: 512 MiB, or 4 KiB
         * for each of {@link #maxTenants} if that is more.
         */
        public Builder maxMemoryBytes(long bytes) {
            maxMemoryBytes = bytes;
            given |= MAX_MEMORY_BYTES;
            return this;
        }

        /**
         * Replaces the system's monotonic clock. Its times count as those of events, unless {@link
         * #clockKind} says otherwise.
         *
         * <p>{@link Long#MIN_VALUE} milliseconds mean that it has no time yet. For any other time
         * before 1970, a call throws {@link IllegalArgumentException}.
         */
        public Builder clock(InstantSource clock) {
            this.clock = Objects.requireNonNull(clock, "clock");
            return this;
        }

        /**
         * Says what a replaced {@link #clock} is. Default: {@link ClockKind#EVENT_TIME}. Choose
         * {@link ClockKind#REAL} for a date, or for the time since your program's start.
         */
        public Builder clockKind(ClockKind kind) {
            clockKind = Objects.requireNonNull(kind, "kind");
            return this;
        }

        /**
         * Creates an empty limiter. Loads the native library on the first use.
         *
         * @throws IllegalArgumentException if a setting is out of its range, or if there is no key
         *     limit and no quota
         * @throws TollgateNativeException if the native library cannot be used
         */
        public KeyLimiter build() {
            return create(null, null);
        }

        /**
         * Like {@link #build}, but the limiter knows what a {@link KeyLimiter#snapshot} holds.
         *
         * <p>The time since the snapshot counts, so keys expire and quotas refill while a program
         * is down. That time is measured by the system's date, or else by the replaced clock.
         * {@link KeyLimiter#keysLeftOut} counts the keys that do not fit into the new settings.
         *
         * @throws IOException if the bytes are cut, damaged or no snapshot of a limiter, or if the
         *     system has no memory for the limiter
         */
        public KeyLimiter restore(byte[] snapshot) throws IOException {
            return create(Objects.requireNonNull(snapshot, "snapshot"), null);
        }

        /**
         * Like {@link #restore}, from a file that {@link KeyLimiter#save} wrote. If its folder
         * lacks the file, the limiter is empty.
         *
         * @throws IOException names the file and says why. A damaged file stays as it is
         */
        public KeyLimiter restoreFile(Path file) throws IOException {
            return create(null, file.toFile().getPath());
        }

        /** With a snapshot or a path, the library may throw an IOException. */
        private KeyLimiter create(byte[] snapshot, String path) {
            NativeLibrary.load(null);
            long handle = make(
                    given,
                    keyLimit,
                    perHour,
                    burst,
                    window.getSeconds(),
                    window.getNano(),
                    maxTenants,
                    maxMemoryBytes,
                    snapshot,
                    path,
                    ClockReading.of(clock),
                    clockKind.isEventTime());
            return new KeyLimiter(handle, clock);
        }
    }

    // Implemented in src/jni/simple. A tenant or a key is null and an integer, or an array and its
    // length. t0 to t4 and k0 to k4 are their first words: see KeyBytes.word.

    private static native long make(
            int given,
            long keyLimit,
            double perHour,
            double burst,
            long windowSeconds,
            int windowNanos,
            int maxTenants,
            long maxMemoryBytes,
            byte[] snapshot,
            String path,
            long nowMs,
            boolean isEventTime);

    @Override
    native void release(long handle);

    private native long one(
            long handle,
            int operation,
            byte[] tenantBytes,
            long tenant,
            long t0,
            long t1,
            long t2,
            long t3,
            long t4,
            byte[] keyBytes,
            long key,
            long k0,
            long k1,
            long k2,
            long k3,
            long k4,
            long nowMs);

    private native boolean many(
            long handle,
            byte[] tenantBytes,
            long tenant,
            byte[] keyBytes,
            char[] keyChars,
            int size,
            int longest,
            long[] numbers,
            int count,
            long nowMs,
            long[] answers);

    private native long usage(
            long handle,
            byte[] tenantBytes,
            long tenant,
            long t0,
            long t1,
            long t2,
            long t3,
            long t4,
            long nowMs,
            long[] words);

    private native byte[] listTenants(long handle, long nowMs);

    private native void change(
            long handle,
            byte[] tenantBytes,
            long tenant,
            int kind,
            long keys,
            double perHour,
            double burst,
            long nowMs);

    private native void setDefaultKeyLimit(long handle, long keys, long nowMs);

    private native void setDefaultQuota(long handle, boolean hasQuota, double perHour, double burst, long nowMs);

    private native byte[] snapshot(long handle, long nowMs);

    private native void save(long handle, String path, long nowMs) throws IOException;

    private native long tenants(long handle, long nowMs);

    private native long tenantsLeftOut(long handle);

    private native long keysLeftOut(long handle);

    private native long memoryBytes(long handle, long nowMs);

    private native long refusedForRoom(long handle);
}
