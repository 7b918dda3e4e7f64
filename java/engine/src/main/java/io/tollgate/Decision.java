package io.tollgate;

/**
 * Reads the packed decision that {@link Tollgate#track}, {@link Tollgate#touch} and
 * {@link Tollgate#remember} return.
 *
 * <p>Bits 0 to 7 are the kind, bits 32 to 63 the milliseconds until the next try. A {@code long}
 * costs no allocation. No method throws.
 */
public final class Decision {
    /** The ID was used within the window. Let it pass. */
    public static final int KNOWN = 0;
    /** The ID is new, was charged to the quota, and is known from now on. Let it pass. */
    public static final int ADMITTED = 1;
    /**
     * The ID is new, and a limit is reached. Nothing was changed. Refuse it for {@link
     * #retryAfterMs}. {@link Tollgate#refusal} tells the reason.
     */
    public static final int THROTTLED = 2;
    /** From {@link Tollgate#touch}: the ID is new, and nothing was changed. */
    public static final int NEW = 4;
    /** The native side had an internal error. Let the ID pass, and count the fault. */
    public static final int FAULT = 255;

    private Decision() {}

    /**
     * Returns one of the constants above. A kind that this version does not know is {@link #FAULT}.
     */
    public static int kind(long decision) {
        int kind = (int) decision & 0xff;
        return kind <= THROTTLED || kind == NEW ? kind : FAULT;
    }

    public static boolean isKnown(long decision) {
        return kind(decision) == KNOWN;
    }

    public static boolean isAdmitted(long decision) {
        return kind(decision) == ADMITTED;
    }

    public static boolean isThrottled(long decision) {
        return kind(decision) == THROTTLED;
    }

    public static boolean isNew(long decision) {
        return kind(decision) == NEW;
    }

    public static boolean isFault(long decision) {
        return kind(decision) == FAULT;
    }

    /**
     * Returns the milliseconds until a throttled caller may try again, at least 1; 0 for every
     * other kind.
     */
    public static int retryAfterMs(long decision) {
        return isThrottled(decision) ? (int) Math.min(decision >>> 32, Integer.MAX_VALUE) : 0;
    }

    /** Returns a text for logs, such as {@code "known"} or {@code "throttled for 120 ms"}. */
    public static String toString(long decision) {
        return switch (kind(decision)) {
            case KNOWN -> "known";
            case ADMITTED -> "admitted";
            case THROTTLED -> "throttled for " + retryAfterMs(decision) + " ms";
            case NEW -> "new";
            default -> "fault";
        };
    }
}
