//! The two kinds of clock that a caller can name.

/// What the times of a caller are. The engine, the filter, the limiter and the rates all have a
/// method `clock_kind` that sets it, and they all follow the same rules.
///
/// For both kinds:
///
/// - The origin is up to you. The object's own time never goes back.
/// - A time ahead means that so much time has passed: keys expire, and quotas refill. Nothing can
///   tell a wrong time ahead from a pause.
/// - A late time refills nothing, and ends no key.
/// - A negative time, or one that is over 4,459 years ahead, passes no time. A replaced clock that
///   has *no time yet* shows such a time: `Duration::MAX` in Rust, `UINT64_MAX` in C, and
///   `Long.MIN_VALUE` in Java, which is a stream's first watermark. Keys that come meanwhile stay
///   for a window after its first real time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ClockKind {
    /// A clock that runs at the pace of real time, such as the date or the time since a program's
    /// start. It may be set, and it may begin again at a restore.
    ///
    /// If the clock is set back, time stands still for a few minutes, and then goes on at its
    /// pace. That takes at most two minutes in a rate or a bucket, and ten elsewhere. So one wrong
    /// reading stops no limit for longer. If the clock returns to its earlier time, that is no
    /// pause.
    ///
    /// If the clock is behind the snapshot at a restore, time goes on from the snapshot at once.
    Real,
    /// The time of events, or a stream's watermark. It only goes forward: time stands still until
    /// the events have caught up, however late they are. That also holds across a restore.
    ///
    /// So a single time in the future stops expiry and refill until then. Check the times that
    /// strangers send.
    EventTime,
}
