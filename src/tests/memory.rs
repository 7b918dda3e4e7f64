//! The table of bytes for a key in docs/library.md.

use super::{TestClock, WINDOW, WINDOW_MS, limiter};
use crate::LayeredBloomFilter;

const KEYS: u64 = 100_000;

/// The most bytes for a key in three windows. `bring` returns the memory after a key has come.
fn peak(clock: &TestClock, keeps_coming: bool, empty_bytes: u64, bring: impl Fn(u64) -> u64) -> f64 {
    let calls_per_window = if keeps_coming { 4 * KEYS } else { KEYS };
    let bytes = (0..3 * calls_per_window).map(|call| {
        clock.pass(WINDOW_MS / calls_per_window);
        bring(if keeps_coming { call % KEYS } else { call })
    });
    (bytes.max().unwrap() - empty_bytes) as f64 / KEYS as f64
}

fn measured(title: &str, keeps_coming: bool) -> f64 {
    let clock = TestClock::default();
    if let Some(rate) = title.strip_prefix("filter at ") {
        let settings = LayeredBloomFilter::builder(KEYS, WINDOW, rate.parse().unwrap());
        let filter = settings.clock(clock.reader()).build().unwrap();
        return peak(&clock, keeps_coming, filter.memory_bytes(), |key| {
            filter.insert(key);
            filter.memory_bytes()
        });
    }
    let limiter = limiter::builder(&clock).key_limit(u64::MAX).build().unwrap();
    peak(&clock, keeps_coming, limiter.memory_bytes(), |key| {
        limiter.check("acme", key).unwrap();
        limiter.memory_bytes()
    })
}

#[test]
fn a_key_takes_the_bytes_that_the_front_page_says() {
    let page = include_str!("../../docs/library.md");
    for title in ["filter at 0.01", "filter at 0.001", "filter at 0.0001", "limiter"] {
        let cells = page.split_once(&format!("\n| {title} |")).expect(title).1.split('|');
        for (cell, keeps_coming) in cells.zip([false, true]) {
            let shown: f64 = cell.trim().parse().unwrap();
            let bytes = measured(title, keeps_coming);
            assert!((bytes / shown - 1.0).abs() < 0.05, "{title}: {bytes:.1} bytes, and not {shown}");
        }
    }
}
