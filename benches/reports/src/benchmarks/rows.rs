//! The rows of the report. To add one, add it to a list here.

use super::results::Source::{self, BothThreads, Jmh, JmhCpu, Ours, Quotient};

/// The highest value that is aimed at.
#[derive(Clone, Copy)]
pub enum Target {
    Ratio(f64),
    /// Tollgate's own figure, where it does not depend on the machine.
    Figure(f64),
}

/// One comparison.
#[derive(Clone, Copy)]
pub struct Row {
    pub name: &'static str,
    pub unit: &'static str,
    pub ours: Source,
    pub peer: &'static str,
    pub peers: Source,
    pub target: Option<Target>,
    /// The size for which the ratio holds, if README.md shows the row.
    pub size_in_readme: Option<&'static str>,
}

impl Row {
    /// Nanoseconds, without a target.
    const fn new(name: &'static str, ours: Source, peer: &'static str, peers: Source) -> Self {
        Self { name, unit: "ns", ours, peer, peers, target: None, size_in_readme: None }
    }

    const fn at_most(self, ratio: f64) -> Self {
        Self { target: Some(Target::Ratio(ratio)), ..self }
    }

    const fn figure_at_most(self, figure: f64) -> Self {
        Self { target: Some(Target::Figure(figure)), ..self }
    }

    const fn in_readme(self, size: &'static str) -> Self {
        Self { size_in_readme: Some(size), ..self }
    }

    const fn in_unit(self, unit: &'static str) -> Self {
        Self { unit, ..self }
    }
}

const fn track(key: &'static str) -> Source {
    Ours("track", key)
}

const fn library(key: &'static str) -> Source {
    Ours("library", key)
}

const fn simple(key: &'static str) -> Source {
    Ours("simple", key)
}

const fn rate(key: &'static str) -> Source {
    Ours("rate", key)
}

const fn contention(key: &'static str) -> Source {
    Ours("contention", key)
}

/// Two threads make twice the calls, so 1 is ideal.
const fn two_over_one(two: &'static str, one: &'static str) -> Source {
    Quotient("contention", two, one)
}

const fn from_java(benchmark: &'static str) -> Source {
    Jmh(benchmark, Some(250_000))
}

const FASTBLOOM: &str = "fastbloom";
const RING: &str = "fastbloom in a ring";
const SBBF_RING: &str = "sbbf-rs in a ring";
pub const DASHMAP: &str = "governor with DashMap";
const MAPS: &str = "a DashMap of maps";
const MOKA: &str = "governor with moka";
const PAPAYA: &str = "papaya";
const FOUR_LOOKUPS: &str = "four look-ups in fastbloom";
const INSERT: &str = "fastbloom's insert";
const REPLACE: &str = "papaya's remove and insert";
const APART: &str = "an engine for each thread";
const SENSOR: &str = "Kafka's Sensor with a Rate";
const SENSOR_TIME: Source = Jmh("RateRecord.kafkaSensor", None);

/// What a user chooses by. docs/library-measurements.md and its chart show these. tenants.rs has
/// the targets of the limiter's calls.
#[rustfmt::skip]
pub const ON_PAGE: &[Row] = &[
    Row::new("Engine in Java: track a known producer ID", from_java("KnownNewest.tollgateTrack"), "commons-collections", from_java("KnownNewest.commonsLayered")).in_readme("a million IDs"),

    Row::new("Filter: look up a key", simple("million/present/tollgate"), RING, simple("million/present/fastbloom")).at_most(0.8).in_readme("a million keys"),
    Row::new("Filter: look up a recent key", simple("million/recent/tollgate"), RING, simple("million/recent/fastbloom")).at_most(1.1),
    Row::new("Filter, default clock: look up a recent key", simple("default_clock/recent/tollgate"), RING, simple("default_clock/recent/fastbloom")),
    Row::new("Filter: look up 256 keys at once", simple("million/present_many/tollgate"), RING, simple("million/present_many/fastbloom")).at_most(0.5),
    Row::new("Filter: insert a key again", simple("million/known/tollgate"), RING, simple("million/known/fastbloom")),
    Row::new("Filter: insert, 50 % repeats", simple("million/repeats_50/tollgate"), RING, simple("million/repeats_50/fastbloom")),
    Row::new("Filter, default clock: insert, 50 % repeats", simple("default_clock/repeats_50/tollgate"), RING, simple("default_clock/repeats_50/fastbloom")),
    Row::new("Filter for 10,000 keys: insert, 50 % repeats", simple("small/repeats_50/tollgate"), RING, simple("small/repeats_50/fastbloom")).at_most(1.0),
    Row::new("Filter: insert UUID strings, Zipf", simple("strings/zipf/tollgate"), RING, simple("strings/zipf/fastbloom")),
    Row::new("Filter: insert a new key", simple("million/new/tollgate"), SBBF_RING, simple("million/new/sbbf")),
    Row::new("Filter: insert a new key, on two threads", BothThreads("simple", "filter_new/tollgate_two"), RING, BothThreads("simple", "filter_new/peer_two")).at_most(1.0).in_readme("750,000 keys"),
    Row::new("Filter: memory for a key", simple("bits/expected/tollgate"), RING, simple("bits/expected/fastbloom")).in_unit("bits").figure_at_most(30.0),
    Row::new("Filter in Java: insert a new key", Jmh("FilterNew.tollgate", None), "commons-collections", Jmh("FilterNew.commons", None)).at_most(1.1),

    Row::new("Limiter: allow a new key", simple("tenants/large/alone/new/tollgate"), DASHMAP, simple("tenants/large/alone/new/dashmap")),
    Row::new("Limiter: refuse a key", simple("tenants/large/alone/refused/tollgate"), DASHMAP, simple("tenants/large/alone/refused/dashmap")).in_readme("1,000 tenants of 1,000 keys"),
    Row::new("Limiter: allow an active key, small tenants", simple("tenants/small/alone/known/tollgate"), MAPS, simple("tenants/small/alone/known/maps")),
    Row::new("Limiter: allow an active key", simple("tenants/large/alone/known/tollgate"), MAPS, simple("tenants/large/alone/known/maps")),
    Row::new("Limiter: allow a new key", simple("tenants/large/alone/new/tollgate"), MAPS, simple("tenants/large/alone/new/maps")),
    Row::new("Limiter: refuse a key", simple("tenants/large/alone/refused/tollgate"), MAPS, simple("tenants/large/alone/refused/maps")),
    Row::new("Limiter: memory for a small tenant", simple("tenants/small/alone/bytes/resident"), MAPS, simple("tenants/small/alone/bytes/maps")).in_unit("bytes"),
    Row::new("Limiter: memory for a tenant", simple("tenants/large/alone/bytes/resident"), MAPS, simple("tenants/large/alone/bytes/maps")).in_unit("bytes"),
    Row::new("Limiter in Java: check a key", Jmh("LimiterCheck.tollgate", None), "Bucket4j with Caffeine", Jmh("LimiterCheck.bucket4j", None)).at_most(1.1),
    Row::new("Limiter in Java: tenants come and go, 200 threads", JmhCpu("LimiterLogins.tollgate"), "Caffeine", JmhCpu("LimiterLogins.caffeine")).at_most(1.5),

    Row::new("Engine: track a known key", track("known_250000/single"), FASTBLOOM, track("known_250000/fastbloom")).at_most(1.2),
    Row::new("Engine: track 256 known keys at once", track("known_250000/many"), FASTBLOOM, track("known_250000/fastbloom")).at_most(0.45),
    Row::new("Engine: replace a key, beside 100 idle threads", library("login_beside_sleepers/single"), REPLACE, library("login_beside_sleepers/papaya")),
    Row::new("Engine: a broker's new key, beside 30 idle threads", library("broker/30/new"), "no other threads", library("broker/0/new")).at_most(1.1),
    Row::new("Engine: a broker's new key, beside 200 idle threads", library("broker/200/new"), "no other threads", library("broker/0/new")).at_most(1.1),
    Row::new("Rate: record an event", rate("windowed_record/sliding"), SENSOR, SENSOR_TIME).at_most(0.2),
];

/// These are only in the report.
///
/// *Present*, *recent* and *absent* measure a filter's `contains`. *Known*, *new*, *repeats* and
/// *Zipf* measure its `insert`. *Many* is a batch of 256 keys, *pinned* is `pin` with as many, and
/// *single* is `track`. "4 x 250,000" means four full layers of 250,000 keys each, which is also
/// the size where a row names none.
#[rustfmt::skip]
pub const OTHERS: &[Row] = &[
    Row::new("LayeredBloomFilter, present, 10^6 keys", simple("million/present/tollgate"), SBBF_RING, simple("million/present/sbbf")).at_most(1.3),
    Row::new("LayeredBloomFilter, present, many, 10^6 keys", simple("million/present_many/tollgate"), SBBF_RING, simple("million/present_many/sbbf")),
    Row::new("LayeredBloomFilter, absent, 10^6 keys", simple("million/absent/tollgate"), RING, simple("million/absent/fastbloom")).at_most(0.8),
    Row::new("LayeredBloomFilter, absent, 10^6 keys", simple("million/absent/tollgate"), SBBF_RING, simple("million/absent/sbbf")).at_most(1.3),
    Row::new("LayeredBloomFilter, absent, many, 10^6 keys", simple("million/absent_many/tollgate"), RING, simple("million/absent_many/fastbloom")).at_most(0.5),
    Row::new("LayeredBloomFilter, absent, many, 10^6 keys", simple("million/absent_many/tollgate"), SBBF_RING, simple("million/absent_many/sbbf")),
    Row::new("LayeredBloomFilter, known, 10^6 keys", simple("million/known/tollgate"), SBBF_RING, simple("million/known/sbbf")),
    Row::new("LayeredBloomFilter, known, many, 10^6 keys", simple("million/known_many/tollgate"), RING, simple("million/known_many/fastbloom")).at_most(0.5),
    Row::new("LayeredBloomFilter, known, many, 10^6 keys", simple("million/known_many/tollgate"), SBBF_RING, simple("million/known_many/sbbf")),
    Row::new("LayeredBloomFilter, new, 10^6 keys", simple("million/new/tollgate"), RING, simple("million/new/fastbloom")).at_most(0.85),
    Row::new("LayeredBloomFilter, new, many, 10^6 keys", simple("million/new_many/tollgate"), RING, simple("million/new_many/fastbloom")).at_most(0.55),
    Row::new("LayeredBloomFilter, new, many, 10^6 keys", simple("million/new_many/tollgate"), SBBF_RING, simple("million/new_many/sbbf")),

    Row::new("LayeredBloomFilter, present, 10^6 strings", simple("strings/present/tollgate"), RING, simple("strings/present/fastbloom")).at_most(0.8),
    Row::new("LayeredBloomFilter, present, 10^6 strings", simple("strings/present/tollgate"), SBBF_RING, simple("strings/present/sbbf")).at_most(1.3),
    Row::new("LayeredBloomFilter, recent, 10^6 strings", simple("strings/recent/tollgate"), RING, simple("strings/recent/fastbloom")),
    Row::new("LayeredBloomFilter, present, many, 10^6 strings", simple("strings/present_many/tollgate"), RING, simple("strings/present_many/fastbloom")).at_most(0.5),
    Row::new("LayeredBloomFilter, absent, 10^6 strings", simple("strings/absent/tollgate"), RING, simple("strings/absent/fastbloom")).at_most(0.8),
    Row::new("LayeredBloomFilter, absent, 10^6 strings", simple("strings/absent/tollgate"), SBBF_RING, simple("strings/absent/sbbf")).at_most(1.3),
    Row::new("LayeredBloomFilter, absent, many, 10^6 strings", simple("strings/absent_many/tollgate"), RING, simple("strings/absent_many/fastbloom")).at_most(0.5),
    Row::new("LayeredBloomFilter, known, 10^6 strings", simple("strings/known/tollgate"), RING, simple("strings/known/fastbloom")),
    Row::new("LayeredBloomFilter, known, many, 10^6 strings", simple("strings/known_many/tollgate"), RING, simple("strings/known_many/fastbloom")).at_most(0.5),
    Row::new("LayeredBloomFilter, new, 10^6 strings", simple("strings/new/tollgate"), RING, simple("strings/new/fastbloom")),
    Row::new("LayeredBloomFilter, new, 10^6 strings", simple("probabilistic/new/tollgate"), "probabilistic-rs", simple("probabilistic/new/peer")),
    Row::new("LayeredBloomFilter, new, many, 10^6 strings", simple("strings/new_many/tollgate"), RING, simple("strings/new_many/fastbloom")).at_most(0.5),

    Row::new("LayeredBloomFilter, present, 10^4 keys", simple("small/present/tollgate"), RING, simple("small/present/fastbloom")),
    Row::new("LayeredBloomFilter, present, 10^4 keys", simple("small/present/tollgate"), SBBF_RING, simple("small/present/sbbf")),
    Row::new("LayeredBloomFilter, recent, 10^4 keys", simple("small/recent/tollgate"), RING, simple("small/recent/fastbloom")),
    Row::new("LayeredBloomFilter, absent, 10^4 keys", simple("small/absent/tollgate"), RING, simple("small/absent/fastbloom")),
    Row::new("LayeredBloomFilter, absent, 10^4 keys", simple("small/absent/tollgate"), SBBF_RING, simple("small/absent/sbbf")),
    Row::new("LayeredBloomFilter, new, 10^4 keys", simple("small/new/tollgate"), RING, simple("small/new/fastbloom")).at_most(1.1),

    Row::new("LayeredBloomFilter, present, 3 x 10^7 keys", simple("large/present/tollgate"), RING, simple("large/present/fastbloom")).at_most(0.8),
    Row::new("LayeredBloomFilter, present, 3 x 10^7 keys", simple("large/present/tollgate"), SBBF_RING, simple("large/present/sbbf")).at_most(1.3),
    Row::new("LayeredBloomFilter, recent, 3 x 10^7 keys", simple("large/recent/tollgate"), RING, simple("large/recent/fastbloom")),
    Row::new("LayeredBloomFilter, present, many, 3 x 10^7 keys", simple("large/present_many/tollgate"), RING, simple("large/present_many/fastbloom")).at_most(0.5),
    Row::new("LayeredBloomFilter, absent, 3 x 10^7 keys", simple("large/absent/tollgate"), RING, simple("large/absent/fastbloom")).at_most(0.8),
    Row::new("LayeredBloomFilter, absent, 3 x 10^7 keys", simple("large/absent/tollgate"), SBBF_RING, simple("large/absent/sbbf")).at_most(1.3),
    Row::new("LayeredBloomFilter, absent, many, 3 x 10^7 keys", simple("large/absent_many/tollgate"), RING, simple("large/absent_many/fastbloom")).at_most(0.5),
    Row::new("LayeredBloomFilter, known, 3 x 10^7 keys", simple("large/known/tollgate"), RING, simple("large/known/fastbloom")),
    Row::new("LayeredBloomFilter, known, many, 3 x 10^7 keys", simple("large/known_many/tollgate"), RING, simple("large/known_many/fastbloom")).at_most(0.5),
    Row::new("LayeredBloomFilter, new, 3 x 10^7 keys", simple("large/new/tollgate"), RING, simple("large/new/fastbloom")),
    Row::new("LayeredBloomFilter, new, many, 3 x 10^7 keys", simple("large/new_many/tollgate"), RING, simple("large/new_many/fastbloom")).at_most(0.5),

    Row::new("LayeredBloomFilter, 90 % repeats, 10^4 keys", simple("small/repeats_90/tollgate"), RING, simple("small/repeats_90/fastbloom")).at_most(1.0),
    Row::new("LayeredBloomFilter, 50 % repeats, many, 10^4 keys", simple("small/repeats_50_many/tollgate"), RING, simple("small/repeats_50_many/fastbloom")),
    Row::new("LayeredBloomFilter, 90 % repeats, many, 10^4 keys", simple("small/repeats_90_many/tollgate"), RING, simple("small/repeats_90_many/fastbloom")),
    Row::new("LayeredBloomFilter, 50 % repeats, 10^6 keys", simple("million/repeats_50/tollgate"), SBBF_RING, simple("million/repeats_50/sbbf")),
    Row::new("LayeredBloomFilter, 90 % repeats, 10^6 keys", simple("million/repeats_90/tollgate"), RING, simple("million/repeats_90/fastbloom")),
    Row::new("LayeredBloomFilter, 90 % repeats, 10^6 keys", simple("million/repeats_90/tollgate"), SBBF_RING, simple("million/repeats_90/sbbf")),
    Row::new("LayeredBloomFilter, 50 % repeats, many, 10^6 keys", simple("million/repeats_50_many/tollgate"), RING, simple("million/repeats_50_many/fastbloom")),
    Row::new("LayeredBloomFilter, 50 % repeats, many, 10^6 keys", simple("million/repeats_50_many/tollgate"), SBBF_RING, simple("million/repeats_50_many/sbbf")),
    Row::new("LayeredBloomFilter, 90 % repeats, many, 10^6 keys", simple("million/repeats_90_many/tollgate"), RING, simple("million/repeats_90_many/fastbloom")),
    Row::new("LayeredBloomFilter, 90 % repeats, many, 10^6 keys", simple("million/repeats_90_many/tollgate"), SBBF_RING, simple("million/repeats_90_many/sbbf")),
    Row::new("LayeredBloomFilter, 50 % repeats, 3 x 10^7 keys", simple("large/repeats_50/tollgate"), RING, simple("large/repeats_50/fastbloom")),
    Row::new("LayeredBloomFilter, 90 % repeats, 3 x 10^7 keys", simple("large/repeats_90/tollgate"), RING, simple("large/repeats_90/fastbloom")),
    Row::new("LayeredBloomFilter, 50 % repeats, many, 3 x 10^7 keys", simple("large/repeats_50_many/tollgate"), RING, simple("large/repeats_50_many/fastbloom")),
    Row::new("LayeredBloomFilter, 90 % repeats, many, 3 x 10^7 keys", simple("large/repeats_90_many/tollgate"), RING, simple("large/repeats_90_many/fastbloom")),
    Row::new("LayeredBloomFilter, Zipf, 10^6 strings", simple("strings/zipf/tollgate"), SBBF_RING, simple("strings/zipf/sbbf")),
    Row::new("LayeredBloomFilter, Zipf, many, 10^6 strings", simple("strings/zipf_many/tollgate"), RING, simple("strings/zipf_many/fastbloom")),
    Row::new("LayeredBloomFilter, Zipf, many, 10^6 strings", simple("strings/zipf_many/tollgate"), SBBF_RING, simple("strings/zipf_many/sbbf")),

    Row::new("the same with 5 % more keys than expected", simple("bits/more/tollgate"), RING, simple("bits/more/fastbloom")).in_unit("bits").figure_at_most(33.0),
    Row::new("the slowest insert, at 300 million expected keys", simple("slowest/300_million"), "the same at one million", simple("slowest/million")).in_unit("us").at_most(5.0),
    Row::new("LayeredBloomFilter, known", simple("filter_known/tollgate"), RING, simple("filter_known/peer")).at_most(1.0),
    Row::new("LayeredBloomFilter, known, two threads", simple("filter_known/tollgate_two"), RING, simple("filter_known/peer_two")).at_most(1.0),
    Row::new("LayeredBloomFilter, absent", simple("filter_absent/tollgate"), RING, simple("filter_absent/peer")).at_most(1.0),
    Row::new("LayeredBloomFilter, absent, two threads", simple("filter_absent/tollgate_two"), RING, simple("filter_absent/peer_two")).at_most(1.0),
    Row::new("LayeredBloomFilter, new", simple("filter_new/tollgate"), RING, simple("filter_new/peer")).at_most(1.0),
    Row::new("LayeredBloomFilter, new, two threads", BothThreads("simple", "filter_new/tollgate_two"), "the same on one thread", simple("filter_new/tollgate")).at_most(1.15 / 2.0),
    Row::new("LayeredBloomFilter in Java, known", Jmh("FilterInsert.tollgate", None), "commons-collections", Jmh("FilterInsert.commons", None)).at_most(1.1),
    Row::new("LayeredBloomFilter in Java, known, two threads", Jmh("FilterInsert.tollgateTwoThreads", None), "commons-collections", Jmh("FilterInsert.commonsTwoThreads", None)).at_most(1.1),
    Row::new("LayeredBloomFilter in Java, known, many", Jmh("FilterInsert.tollgateMany", None), "commons-collections", Jmh("FilterInsert.commonsMany", None)).at_most(0.3),
    Row::new("LayeredBloomFilter in Java, new, many", Jmh("FilterNew.tollgateMany", None), "commons-collections", Jmh("FilterNew.commonsMany", None)).at_most(0.3),

    Row::new("KeyLimiter, first use in a period, 200 threads sleep", simple("tenants/large/sleepers/renewed/tollgate"), "the same without them", simple("tenants/large/alone/renewed/tollgate")).at_most(1.5),
    Row::new("KeyLimiter, a tenant's first 64 keys", simple("tenants/large/alone/first/tollgate"), MOKA, simple("tenants/large/alone/first/moka")),
    Row::new("KeyLimiter, a tenant's first 64 keys, 200 threads sleep", simple("tenants/large/sleepers/first/tollgate"), MOKA, simple("tenants/large/sleepers/first/moka")),
    Row::new("KeyLimiter, first use in a period", simple("tenants/large/alone/renewed/tollgate"), MOKA, simple("tenants/large/alone/renewed/moka")),
    Row::new("KeyLimiter, first use in a period, 200 threads sleep", simple("tenants/large/sleepers/renewed/tollgate"), MOKA, simple("tenants/large/sleepers/renewed/moka")),
    Row::new("KeyLimiter, known, 1,000 keys", simple("tenants/large/alone/known/tollgate"), MOKA, simple("tenants/large/alone/known/moka")),
    Row::new("KeyLimiter, new, small tenants", simple("tenants/small/alone/first/tollgate"), MAPS, simple("tenants/small/alone/first/maps")),
    Row::new("KeyLimiter, refused, small tenants", simple("tenants/small/alone/refused/tollgate"), MAPS, simple("tenants/small/alone/refused/maps")),
    Row::new("KeyLimiter, first use in a period", simple("tenants/large/alone/renewed/tollgate"), MAPS, simple("tenants/large/alone/renewed/maps")),
    Row::new("KeyLimiter, forget", simple("tenants/large/alone/forget/tollgate"), MAPS, simple("tenants/large/alone/forget/maps")),
    Row::new("KeyLimiter, known", simple("limiter_known/tollgate"), MOKA, simple("limiter_known/peer")).at_most(0.5),
    Row::new("KeyLimiter, known, two threads", simple("limiter_known/tollgate_two"), MOKA, simple("limiter_known/peer_two")).at_most(0.5),
    Row::new("KeyLimiter, refused", simple("limiter_refused/tollgate"), MOKA, simple("limiter_refused/peer")).at_most(1.0),
    Row::new("KeyLimiter, refused, two threads", simple("limiter_refused/tollgate_two"), MOKA, simple("limiter_refused/peer_two")).at_most(1.0),
    Row::new("KeyLimiter, new", simple("limiter_new/tollgate"), MOKA, simple("limiter_new/peer")).at_most(0.5),
    Row::new("KeyLimiter, new, two threads", simple("limiter_new/tollgate_two"), MOKA, simple("limiter_new/peer_two")).at_most(0.5),
    Row::new("KeyLimiter in Java, mostly known, two threads", Jmh("LimiterCheck.tollgateTwoThreads", None), "Bucket4j with Caffeine", Jmh("LimiterCheck.bucket4jTwoThreads", None)).at_most(1.1),

    Row::new("known, many, 4 x 1,000", track("known_1000/many"), FASTBLOOM, track("known_1000/fastbloom")).at_most(0.6),
    Row::new("known, many, 4 x 4,000,000", track("known_4000000/many"), FASTBLOOM, track("known_4000000/fastbloom")).at_most(0.15),
    Row::new("known, many, 4 x 1,000", track("known_1000/many"), "sbbf-rs", track("known_1000/sbbf")),
    Row::new("known, many, 4 x 250,000", track("known_250000/many"), "sbbf-rs", track("known_250000/sbbf")).at_most(1.0),
    Row::new("known, many, 4 x 4,000,000", track("known_4000000/many"), "sbbf-rs", track("known_4000000/sbbf")).at_most(1.0),
    Row::new("known, pinned, 4 x 1,000", track("known_1000/pinned"), FASTBLOOM, track("known_1000/fastbloom")).at_most(0.75),
    Row::new("known, pinned, 4 x 250,000", track("known_250000/pinned"), FASTBLOOM, track("known_250000/fastbloom")).at_most(0.75),
    Row::new("known, pinned, 4 x 4,000,000", track("known_4000000/pinned"), FASTBLOOM, track("known_4000000/fastbloom")).at_most(0.75),
    Row::new("known, single, 4 x 1,000", track("known_1000/single"), FASTBLOOM, track("known_1000/fastbloom")).at_most(1.2),
    Row::new("known, single, 4 x 4,000,000", track("known_4000000/single"), FASTBLOOM, track("known_4000000/fastbloom")).at_most(1.2),
    Row::new("known, single, 10,000 principals of 4 keys", library("by_handle/single"), PAPAYA, library("by_handle/papaya")).at_most(1.3),
    Row::new("the same by name", library("by_name/single"), "two maps of papaya", library("by_name/papaya")).at_most(1.5),
    Row::new("known, single, one key limit of 1,000", library("known_at_limit/single"), PAPAYA, library("known_at_limit/papaya")),
    Row::new("known, many, 10,000 key limits of 1,000", track("key_limit/many"), PAPAYA, track("key_limit/papaya")).at_most(0.5),
    Row::new("known, 10,000 old keys under 100 an hour", track("long_lived/quota"), "no quota", track("long_lived/no_quota")).at_most(1.5),

    Row::new("known, two threads on one principal", contention("known_250000/shared"), APART, contention("known_250000/apart")).at_most(1.05),
    Row::new("known, two threads on one principal, 4 x 1,000", contention("known_1000/shared"), APART, contention("known_1000/apart")).at_most(1.05),
    Row::new("known, two threads over one", two_over_one("known_250000/shared", "known_250000/alone"), FASTBLOOM, two_over_one("known_250000/fastbloom_shared", "known_250000/fastbloom_alone")).in_unit("x").at_most(1.05),
    Row::new("known, two threads over one, 4 x 1,000", two_over_one("known_1000/shared", "known_1000/alone"), FASTBLOOM, two_over_one("known_1000/fastbloom_shared", "known_1000/fastbloom_alone")).in_unit("x").at_most(1.05),

    Row::new("known from Java, many", from_java("KnownNewest.tollgateMany"), "ConcurrentHashMap's key set", from_java("KnownNewest.concurrentHashMap")).at_most(0.5),
    Row::new("known from Java, single, 4 x 1,000", Jmh("KnownNewest.tollgateTrack", Some(1_000)), "Caffeine", Jmh("KnownNewest.caffeine", Some(1_000))).at_most(1.1),
    Row::new("known from Java, single, 4 x 1,000", Jmh("KnownNewest.tollgateTrack", Some(1_000)), "ConcurrentHashMap's key set", Jmh("KnownNewest.concurrentHashMap", Some(1_000))),

    Row::new("refused by a quota, many", track("refused/many"), FOUR_LOOKUPS, track("refused/fastbloom")),
    Row::new("refused by a quota, single", track("refused/single"), FOUR_LOOKUPS, track("refused/fastbloom")),
    Row::new("refused by a key limit, single", library("refused_at_limit/single"), "a look-up in papaya", library("refused_at_limit/papaya")).at_most(8.22),
    Row::new("only the search within that refusal", library("refused_at_limit/contains"), "a look-up in papaya", library("refused_at_limit/papaya")),
    Row::new("new, many", track("new/many"), INSERT, track("new/fastbloom")).at_most(2.0),
    Row::new("new, single", track("new/single"), INSERT, track("new/fastbloom")).at_most(4.0),
    Row::new("new, many, while 100 threads sleep", track("new_beside_sleepers/many"), "no other threads", track("new/many")).at_most(1.5),
    Row::new("new, single, while 100 threads sleep", track("new_beside_sleepers/single"), "no other threads", track("new/single")).at_most(1.5),
    Row::new("a broker's new key, two threads on one user", library("broker/one_user/two"), "one thread", library("broker/one_user/one")),
    Row::new("a broker's known key, beside 200 idle threads", library("broker/200/known"), "no other threads", library("broker/0/known")),
    Row::new("a broker's refused key, beside 200 idle threads", library("broker/200/refused"), "no other threads", library("broker/0/refused")),
    Row::new("a logout and a login", library("login/single"), REPLACE, library("login/papaya")),
    Row::new("the slowest of a million logins, at ten million keys", Ours("slowest", "ten_million"), "the same at one million", Ours("slowest", "one_million")).in_unit("us"),

    Row::new("memory for a live key", track("bytes_250000/tollgate"), FASTBLOOM, track("bytes_250000/fastbloom")).in_unit("bytes"),
    Row::new("memory for a key under a key limit", track("bytes_key_limit/tollgate"), PAPAYA, track("bytes_key_limit/papaya")).in_unit("bytes").at_most(0.5),

    Row::new("windowed rate, grid, one event", rate("windowed_record/grid"), SENSOR, SENSOR_TIME).at_most(0.2),
    Row::new("windowed rate, overlap, one event", rate("windowed_record/overlap"), SENSOR, SENSOR_TIME).at_most(0.2),
    Row::new("sliding rate of the statistics, one event", rate("sliding_record/tollgate"), SENSOR, SENSOR_TIME).at_most(0.2),
    Row::new("token bucket, one charge", rate("bucket_charge/tollgate"), "governor", rate("bucket_charge/governor")).at_most(1.0),
];
