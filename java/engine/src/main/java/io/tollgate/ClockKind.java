package io.tollgate;

/**
 * What the times of a caller are. The engine, the filter, the limiter and the rates all follow the
 * same rules.
 *
 * <p>For both kinds:
 *
 * <ul>
 *   <li>The origin is up to you. The object's own time never goes back.
 *   <li>A time ahead means that so much time has passed: keys expire, and quotas refill. Nothing
 *       can tell a wrong time ahead from a pause.
 *   <li>A late time refills nothing, and ends no key.
 *   <li>A replaced clock that has <i>no time yet</i> shows {@link Long#MIN_VALUE} milliseconds,
 *       which is a stream's first watermark. Keys that come meanwhile stay for a window after its
 *       first real time. Any other negative time throws {@link IllegalArgumentException}.
 * </ul>
 */
public enum ClockKind {
    /**
     * A clock that runs at the pace of real time, such as the date or the time since a program's
     * start. It may be set, and it may begin again at a restore.
     *
     * <p>If the clock is set back, time stands still for a few minutes, and then goes on at its
     * pace. That takes at most two minutes in a rate or a bucket, and ten elsewhere. So one wrong
     * reading stops no limit for longer. If the clock returns to its earlier time, that is no
     * pause.
     *
     * <p>If the clock is behind the snapshot at a restore, time goes on from the snapshot at once.
     */
    REAL,
    /**
     * The time of events, or a stream's watermark. It only goes forward: time stands still until
     * the events have caught up, however late they are. That also holds across a restore.
     *
     * <p>So a single time in the future stops expiry and refill until then. Check the times that
     * strangers send.
     */
    EVENT_TIME;

    /** Returns the form in which the native methods take the kind. */
    boolean isEventTime() {
        return this == EVENT_TIME;
    }
}
