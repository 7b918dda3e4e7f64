//! The rows of the report. To add one, add it to a list here.

use super::results::Source::{self, Criterion, Jmh, Nothing, Ours};

/// What a row must meet.
#[derive(Clone, Copy)]
pub enum Target {
    /// At most so many times the peer's number.
    TimesPeer(f64),
    /// At least so many times the peer's number.
    AtLeastTimesPeer(f64),
}

/// One comparison.
pub struct Row {
    pub name: &'static str,
    pub unit: &'static str,
    pub ours: Source,
    pub peer: &'static str,
    pub peers: Source,
    pub target: Option<Target>,
}

/// Nanoseconds, ours at most `times` the peer's.
const fn against(name: &'static str, ours: Source, peer: &'static str, peers: Source, times: f64) -> Row {
    Row { name, unit: "ns", ours, peer, peers, target: Some(Target::TimesPeer(times)) }
}

/// Nanoseconds, for information.
const fn beside(name: &'static str, ours: Source, peer: &'static str, peers: Source) -> Row {
    Row { name, unit: "ns", ours, peer, peers, target: None }
}

/// What a second thread gains, ours nearly as much as fastbloom.
const fn gain(name: &'static str, ours: Source, peers: Source) -> Row {
    Row { name, unit: "x", ours, peer: FASTBLOOM, peers, target: Some(Target::AtLeastTimesPeer(0.95)) }
}

/// Another unit, for information.
const fn also(
    name: &'static str,
    unit: &'static str,
    ours: Source,
    peer: &'static str,
    peers: Source,
) -> Row {
    Row { name, unit, ours, peer, peers, target: None }
}

const FASTBLOOM: &str = "fastbloom contains";
const CHASE: &str = "a dependent cache miss";

/// Rows with a target.
#[rustfmt::skip]
pub const TARGETS: &[Row] = &[
    against("Known, newest of 4 x 1,000", Criterion("newest/tollgate/1000"), FASTBLOOM, Criterion("newest/fastbloom/1000"), 1.0),
    against("Known, newest of 4 x 1,000", Criterion("newest/tollgate/1000"), "fastbloom with XXH3", Criterion("newest/fastbloom_xxh3/1000"), 1.1),
    against("Known, newest of 4 x 250,000", Criterion("newest/tollgate/250000"), FASTBLOOM, Criterion("newest/fastbloom/250000"), 1.0),
    against("Known, newest of 4 x 250,000", Criterion("newest/tollgate/250000"), "fastbloom with XXH3", Criterion("newest/fastbloom_xxh3/250000"), 1.0),
    against("Known, newest of 4 x 4,000,000", Criterion("newest/tollgate/4000000"), FASTBLOOM, Criterion("newest/fastbloom/4000000"), 1.0),
    against("Known, newest of 4 x 4,000,000, in cache misses", Criterion("newest/tollgate/4000000"), CHASE, Criterion("newest/pointer_chase/4000000"), 1.5),
    against("Known from Java, newest of 4 x 1,000", Jmh("KnownNewest.tollgateTrack", Some(1_000)), "Caffeine cache", Jmh("KnownNewest.caffeine", Some(1_000)), 1.0),
    gain("Known, two threads over one, 4 x 1,000", Ours("contention", "known_1000_tollgate_ratio"), Ours("contention", "known_1000_fastbloom_ratio")),
    gain("Known, two threads over one, 4 x 250,000", Ours("contention", "known_250000_tollgate_ratio"), Ours("contention", "known_250000_fastbloom_ratio")),
    against("Known, 10,000 principals of 4 IDs", Criterion("principals/tollgate/10000"), "papaya HashMap of pairs", Criterion("principals/papaya/10000"), 1.2),
    against("Throttled, 4 x 250,000", Criterion("throttled/tollgate/250000"), "fastbloom, an absent ID in four layers", Criterion("throttled/fastbloom_layers/250000"), 1.5),
    against("sliding rate of the statistics, one event", Criterion("sliding_record/tollgate"), "Kafka's Sensor with a Rate", Jmh("RateRecord.kafkaSensor", None), 1.0 / 5.0),
    against("windowed rate, grid, one event", Criterion("windowed_record/grid"), "Kafka's Sensor with a Rate", Jmh("RateRecord.kafkaSensor", None), 1.0 / 5.0),
    against("windowed rate, overlap, one event", Criterion("windowed_record/overlap"), "Kafka's Sensor with a Rate", Jmh("RateRecord.kafkaSensor", None), 1.0 / 5.0),
    against("windowed rate, sliding, one event", Criterion("windowed_record/sliding"), "Kafka's Sensor with a Rate", Jmh("RateRecord.kafkaSensor", None), 1.0 / 5.0),
    against("token bucket, one charge", Criterion("bucket_charge/tollgate"), "governor check", Criterion("bucket_charge/governor"), 1.0),
    against("Known, 10,000 long-lived IDs under 100 per hour", Criterion("long_lived/quota_100/10000"), "no quota", Criterion("long_lived/no_quota/10000"), 1.5),
];

/// Rows without a target.
#[rustfmt::skip]
pub const FURTHER: &[Row] = &[
    beside("Known, newest of 4 x 1,000", Criterion("newest/tollgate/1000"), "a load from arc-swap", Criterion("floor/load")),
    beside("Known, newest of 4 x 1,000", Criterion("newest/tollgate/1000"), "that load and the hash", Criterion("floor/load_and_hash")),
    beside("Known, during a flood without a quota", Ours("contention", "known_during_flood_ns"), "after it", Ours("contention", "known_after_flood_ns")),
    beside("Known, newest of 4 x 4,000,000", Criterion("newest/tollgate/4000000"), "fastbloom with XXH3", Criterion("newest/fastbloom_xxh3/4000000")),
    beside("Known, newest of 4 x 1,000", Criterion("newest/tollgate/1000"), CHASE, Criterion("newest/pointer_chase/1000")),
    beside("Known, newest of 4 x 250,000", Criterion("newest/tollgate/250000"), CHASE, Criterion("newest/pointer_chase/250000")),
    beside("contains, oldest of 4 x 1,000", Criterion("oldest/tollgate/1000"), FASTBLOOM, Criterion("oldest/fastbloom/1000")),
    beside("contains, oldest of 4 x 250,000", Criterion("oldest/tollgate/250000"), FASTBLOOM, Criterion("oldest/fastbloom/250000")),
    beside("contains, oldest of 4 x 4,000,000", Criterion("oldest/tollgate/4000000"), FASTBLOOM, Criterion("oldest/fastbloom/4000000")),
    beside("Admitted, 250,000 a period, rotations included", Criterion("admitted/tollgate/250000"), "fastbloom insert", Criterion("admitted/fastbloom/250000")),
    beside("Known, one principal of 16 IDs", Criterion("small/tollgate/16"), "", Nothing),
    beside("Known, one principal of 64 IDs", Criterion("small/tollgate/64"), "", Nothing),
    beside("token bucket for amounts, one charge", Criterion("bucket_charge/tollgate_amounts"), "governor check", Criterion("bucket_charge/governor")),
    beside("token bucket, one refusal", Criterion("bucket_refuse/tollgate"), "governor check", Criterion("bucket_refuse/governor")),
    also("Admitted, two threads over one", "x", Ours("contention", "admitted_tollgate_ratio"), "", Nothing),
    beside("Admitted, while 100 other threads sleep", Ours("contention", "admitted_beside_100_ns"), "none", Ours("contention", "admitted_beside_0_ns")),
    also("track, slowest near a rotation, median of all", "µs", Ours("latency", "tollgate_rotation_us"), "the timer alone", Ours("latency", "timer_p99.99_us")),
    also("track across rotation, p99.99", "µs", Ours("latency", "tollgate_p99.99_us"), FASTBLOOM, Ours("latency", "fastbloom_p99.99_us")),
    also("track across rotation, p50", "µs", Ours("latency", "tollgate_p50_us"), FASTBLOOM, Ours("latency", "fastbloom_p50_us")),
    also("track across rotation, p50", "µs", Ours("latency", "tollgate_p50_us"), "the timer alone", Ours("latency", "timer_p50_us")),
    also("track across rotation, p99", "µs", Ours("latency", "tollgate_p99_us"), FASTBLOOM, Ours("latency", "fastbloom_p99_us")),
    also("track across rotation, p99.9", "µs", Ours("latency", "tollgate_p99.9_us"), FASTBLOOM, Ours("latency", "fastbloom_p99.9_us")),
    also("track across rotation, p99.99", "µs", Ours("latency", "tollgate_p99.99_us"), "the timer alone", Ours("latency", "timer_p99.99_us")),
    also("track across rotation, slowest of all", "µs", Ours("latency", "tollgate_max_us"), "the timer alone", Ours("latency", "timer_max_us")),
    beside("Known from Java, newest of 4 x 250,000", Jmh("KnownNewest.tollgateTrack", Some(250_000)), "Caffeine cache", Jmh("KnownNewest.caffeine", Some(250_000))),
];
