package io.tollgate.kafka.keep.plan;

/**
 * The constants of the policy. {@link Plan} explains the policy, and defines its terms.
 *
 * <p>Nearly all sizes follow from one setting, the <i>budget</i>. With the defaults, and in a heap
 * that is large enough, they are these parts of the heap:
 *
 * <table>
 *   <caption>The default sizes</caption>
 *   <tr><td>1.6 %<td>the slack. A kind of state that takes less is never refused
 *   <tr><td>6.25 %<td>idle sensors are removed
 *   <tr><td>12.5 %<td>packed entries move to disk, beyond the stock limit
 *   <tr><td>25 %<td>the budget. Entries and finished transactional IDs are packed
 *   <tr><td>50 %<td>the refusal threshold. The heaviest clients are refused
 *   <tr><td>62.5 %<td>the ceiling, which the refusals are to hold
 * </table>
 *
 * <p>The operator's tool has a copy of some of these constants. The tables in tests/vectors check
 * both copies.
 */
public final class Tuning {
    // The thresholds, which Limits computes.

    /** The maximum refusal threshold, as a multiple of the budget. */
    static final double MAX_REFUSAL_FACTOR = 2;

    /**
     * The maximum ceiling, as a multiple of the budget. The garbage collector
     * and Kafka's producer snapshots need the rest of the heap.
     */
    static final double MAX_CEILING_FACTOR = 2.5;

    /**
     * The cap on the refusal threshold's distance from the budget, as a fraction of {@code
     * available heap - budget}. It takes effect in a small heap.
     */
    static final double REFUSAL_SPARE_HEAP_RATIO = 1.0 / 2;

    /** The cap on the headroom, as a fraction of {@code available heap - refusal threshold}. */
    static final double HEADROOM_SPARE_HEAP_RATIO = 1.0 / 4;

    /** The minimum headroom, as a fraction of the budget, so that even a small heap has some. */
    static final double MIN_HEADROOM_RATIO = 1.0 / 4;

    /**
     * The fraction of the heap that unpacked entries must leave free during startup. Log recovery
     * creates garbage faster than G1 collects it, and Kafka may need 8 MiB in one piece meanwhile.
     */
    static final double STARTUP_FREE_HEAP_RATIO = 1.0 / 4;

    /**
     * The minimum budget for a restart, as a fraction of the heap. It is also the default share. A
     * smaller share lowers the stock limit in proportion.
     */
    static final double MIN_SHARE_FOR_LOADS = 0.25;

    // What is packed, moved and removed, which Plan decides.

    /**
     * The <i>slack</i>, as a fraction of the budget: an amount of memory too small to matter. It is
     * the hysteresis around each {@link SizeLimit}, and the lowest such limit. A kind of state that
     * takes less is never rate-limited.
     */
    static final double SLACK_RATIO = 1.0 / 16;

    /**
     * The change in any kind of state that triggers a new plan, as a fraction of the budget. It is
     * well below the hysteresis of the limits, so an outdated plan is still close enough.
     */
    static final double REPLAN_RATIO = 1.0 / 64;

    /**
     * The window for the working set, in milliseconds. Producers that write at least once in this
     * time stay unpacked, as far as the heap allows.
     */
    public static final long WORKING_SET_WINDOW_MS = 3 * 3_600_000;

    /**
     * The limit on packed entries in the heap: {@code budget / 2}. When pinned state leaves less
     * than a budget below the refusal threshold, they get half of what it leaves.
     */
    static final int PACKED_DIVISOR = 2;

    /** The limit on sensors: {@code budget / 4}. */
    static final int SENSOR_BUDGET_DIVISOR = 4;

    /**
     * A second limit on sensors: half of what producer state leaves below the refusal threshold. So
     * only active sensors cause refusals.
     */
    static final int SENSOR_FREE_DIVISOR = 2;

    /** The distance below the refusal threshold at which idle verifications go, in slacks. */
    static final int NEAR_REFUSALS_SLACKS = 2;

    /** How often each log's end offset is sampled within {@link Policy#windowMs}. */
    static final int SAMPLES_PER_WINDOW = 16;

    // How the headroom is divided into pools while the broker refuses.

    /**
     * The size of one pool, as a fraction of the headroom for this broker's own clients. The four
     * pools take 80 %. The rest is for in-flight requests, and for {@link
     * #NEW_ADDRESS_POOL_FACTOR}.
     */
    public static final double POOL_RATIO = 1.0 / 5;

    /**
     * The maximum that a light client may have added recently, as a fraction of its pool's free
     * bytes. The fuller the pool, the fewer clients count as light, so the pool never runs empty.
     */
    public static final double LIGHT_CLIENT_RATIO = 1.0 / 6;

    /**
     * The bytes that an IP address can add even when the pool of addresses is drained. That is
     * enough for an application to start: about 18 transactional IDs, or 500 packed entries.
     */
    public static final long NEW_ADDRESS_BYTES = 8_000;

    /**
     * The factor by which new IP addresses may overdraw the pool of addresses. A leaking job
     * changes its addresses with each deployment, and so drains that pool. With the overdraft,
     * thousands of other applications can still start.
     */
    public static final double NEW_ADDRESS_POOL_FACTOR = 1.5;

    private Tuning() {}
}
