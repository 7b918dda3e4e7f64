//! The memory limit holds for the process: large layers come from the system, and go back to it.
//!
//! A program of its own. A test with many small allocations gives megabytes back when its thread
//! ends, which is after it has released any lock.

#![cfg(target_os = "linux")]

use std::ops::Range;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, Barrier, Mutex};
use std::time::Duration;
use tollgate::{Config, Engine, LayeredBloomFilter, LayeredBloomFilterBuilder, Quota};

const MIB: i64 = 1 << 20;
const PERIOD_MS: u64 = 20 * 60_000;
/// A key takes about nine bytes in an engine, which rounds a layer up to at most twice its keys.
const LAYER_BYTES_PER_KEY: u64 = 14;
/// The period of an engine's clock that the tests call 0.
const FIRST_PERIOD: u64 = 3;

/// Each test holds this lock, because it measures the whole process.
static ALONE: Mutex<()> = Mutex::new(());

fn resident_bytes() -> i64 {
    // Unlike statm, this file is exact.
    let rollup = std::fs::read_to_string("/proc/self/smaps_rollup").unwrap();
    let line = rollup.lines().find_map(|line| line.strip_prefix("Anonymous:")).unwrap();
    line.trim_end_matches("kB").trim().parse::<i64>().unwrap() << 10
}

/// A filter, or an engine with one principal. Both keep a key for four periods.
enum Host {
    Filter(Box<LayeredBloomFilter>, LayeredBloomFilterBuilder, Arc<AtomicU64>),
    Engine(Box<Engine>),
}

impl Host {
    /// Their first layers have about `layer_bytes`, and are nearly empty.
    fn both(layer_bytes: i64) -> [Self; 2] {
        let period = Arc::new(AtomicU64::new(0));
        let shown = Arc::clone(&period);
        let builder =
            LayeredBloomFilter::builder(layer_bytes as u64 * 11 / 10, Duration::from_hours(1), 0.001)
                .max_memory_bytes(6 * layer_bytes as u64)
                .clock(move || Duration::from_millis(shown.load(Relaxed) * PERIOD_MS));
        let filter = Box::new(builder.clone().build().unwrap());
        [
            Self::Filter(filter, builder, period),
            Self::Engine(Box::new(engine_with_a_layer(layer_bytes as u64))),
        ]
    }

    fn insert(&self, keys: Range<u64>, period: u64) {
        match self {
            Self::Filter(filter, _, shown) => {
                shown.store(period, Relaxed);
                keys.for_each(|key| _ = filter.insert(key));
            }
            Self::Engine(engine) => {
                let now_ms = (FIRST_PERIOD + period) * PERIOD_MS;
                let alice = &engine.intern("alice", now_ms);
                keys.for_each(|key| _ = engine.track(alice, key, now_ms));
            }
        }
    }

    fn counted_bytes(&self) -> i64 {
        match self {
            Self::Filter(filter, ..) => filter.memory_bytes() as i64,
            Self::Engine(engine) => engine.totals(0).memory_bytes as i64,
        }
    }

    fn restored(&self) -> Self {
        match self {
            Self::Filter(filter, builder, period) => {
                let restored = builder.clone().restore(&filter.snapshot().unwrap()).unwrap();
                Self::Filter(Box::new(restored), builder.clone(), Arc::clone(period))
            }
            Self::Engine(engine) => Self::Engine(Box::new(restored(engine, engine.config().clone()))),
        }
    }
}

fn restored(engine: &Engine, config: Config) -> Engine {
    let now_ms = FIRST_PERIOD * PERIOD_MS;
    Engine::restore(config, &engine.snapshot(now_ms), now_ms).unwrap().0
}

/// An engine sizes a layer by the keys that came before. So a burst comes first, and a restore into
/// little memory then leaves out the burst's own layers.
fn engine_with_a_layer(layer_bytes: u64) -> Engine {
    let config = |bytes| {
        let config = Config::builder().seed(1).window_ms(4 * PERIOD_MS).monotonic_clock(true);
        // Under such a quota, the layers grow through the size of a 64th of the memory.
        let config = config.default_quota(Quota::per_hour(1e12, 1.0).ok());
        config.max_principals(1).false_positive_rate(1e-6).max_memory_bytes(bytes).build().unwrap()
    };
    let engine = Engine::new(config(64 * layer_bytes));
    let alice = &engine.intern("alice", 0);
    (0..layer_bytes / LAYER_BYTES_PER_KEY).for_each(|key| _ = engine.track(alice, !key, 0));
    let burst_bytes = engine.totals(0).memory_bytes;
    let _ = engine.track(alice, 1 << 40, FIRST_PERIOD * PERIOD_MS);
    let newest_bytes = engine.totals(0).memory_bytes - burst_bytes;
    restored(&restored(&engine, config(newest_bytes + (64 << 10))), engine.config().clone())
}

/// Each period's layer is made by another thread, which has an arena of its own in glibc. The keys
/// touch each page of it.
#[test]
fn the_process_holds_what_is_counted_whichever_thread_has_made_a_layer() {
    const THREADS: u64 = 16;
    const KEYS: u64 = 4 * MIB as u64 / LAYER_BYTES_PER_KEY;
    let _alone = ALONE.lock().unwrap();
    for host in Host::both(4 * MIB) {
        let before = resident_bytes();
        let together = Barrier::new(THREADS as usize);
        let work = |thread| {
            for period in 0..2 * THREADS {
                if period % THREADS == thread {
                    host.insert(period * KEYS..(period + 1) * KEYS, period);
                }
                together.wait();
            }
        };
        std::thread::scope(|scope| (0..THREADS).for_each(|thread| _ = scope.spawn(move || work(thread))));
        let (counted, real) = (host.counted_bytes(), resident_bytes() - before);
        assert!(
            counted > 15 * MIB && real.abs_diff(counted) < 3 << 20,
            "{real} bytes resident, {counted} counted"
        );
        drop(host);
        assert!(resident_bytes() - before < 3 * MIB);
    }
}

#[test]
fn an_expired_layer_goes_back_in_steps_while_the_process_does_not_grow() {
    let _alone = ALONE.lock().unwrap();
    for host in Host::both(40 * MIB) {
        let before = resident_bytes();
        host.insert(0..60_000, 0);
        // The engine retains a layer for a fifth period.
        host.insert(60_000..60_001, 3);
        let mut held = resident_bytes() - before;
        assert!(held > 35 * MIB, "{held}");
        for key in 0..25 {
            host.insert(key..key + 1, 5);
            let freed = held - (resident_bytes() - before);
            assert!((-2 * MIB - 65_536..=4 * MIB).contains(&freed), "one call has freed {freed} bytes");
            held -= freed;
        }
        // With huge pages, each key may have taken two mebibytes.
        let has_huge_pages = std::fs::read_to_string("/sys/kernel/mm/transparent_hugepage/enabled")
            .is_ok_and(|setting| setting.contains("[always]"));
        assert!(held < if has_huge_pages { 43 * MIB } else { MIB }, "{held}");
    }
}

#[test]
fn lookups_give_an_expired_layer_back_in_steps() {
    let _alone = ALONE.lock().unwrap();
    let [host, _] = Host::both(40 * MIB);
    let Host::Filter(filter, _, period) = &host else { unreachable!() };
    let before = resident_bytes();
    host.insert(0..60_000, 0);
    let mut held = resident_bytes() - before;
    assert!(held > 35 * MIB, "{held}");
    period.store(4, Relaxed);
    for key in 0..25 {
        assert!(!filter.contains(key));
        let freed = held - (resident_bytes() - before);
        assert!(freed <= 4 * MIB, "one call has freed {freed} bytes");
        held -= freed;
    }
    assert!(held < MIB, "{held}");
}

#[test]
fn a_restore_touches_no_page_that_stays_empty() {
    let _alone = ALONE.lock().unwrap();
    for host in Host::both(64 * MIB) {
        host.insert(0..3, 0);
        let before = resident_bytes();
        let restored = host.restored();
        let grown = resident_bytes() - before;
        assert!(restored.counted_bytes() > 60 * MIB && grown < 8 * MIB, "{grown}");
    }
}
