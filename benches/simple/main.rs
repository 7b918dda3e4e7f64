//! Measures `LayeredBloomFilter` and `KeyLimiter` as they are called, with the clock and the hash.

mod clock;
#[path = "../common/mod.rs"]
mod common;
mod filter;
mod governors;
mod limiter;
mod maps;
mod rings;
mod streams;
mod threads;
mod timer;

fn main() {
    common::turns::compare(
        "simple",
        &[
            ("filter", threads::filter),
            ("filter_small", || filter::calls::<u64>("small", 10_000)),
            ("filter_million", || filter::calls::<u64>("million", 1_000_000)),
            ("filter_large", filter::large),
            ("filter_strings", || filter::calls::<String>("strings", 1_000_000)),
            ("filter_mixed/small", || filter::mixed("small", 10_000)),
            ("filter_mixed/million", || filter::mixed("million", 1_000_000)),
            ("filter_default_clock", filter::with_default_clock),
            ("filter_zipf", filter::zipf),
            ("filter_probabilistic", filter::beside_probabilistic),
            ("filter_memory", filter::memory),
            ("filter_slowest", filter::slowest),
            ("limiter", threads::limiter),
            ("tenants/small/alone", || limiter::calls("tenants/small/alone", limiter::SMALL, 0)),
            ("tenants/small/sleepers", || limiter::calls("tenants/small/sleepers", limiter::SMALL, 200)),
            ("tenants/large/alone", || limiter::calls("tenants/large/alone", limiter::LARGE, 0)),
            ("tenants/large/sleepers", || limiter::calls("tenants/large/sleepers", limiter::LARGE, 200)),
        ],
    );
}
