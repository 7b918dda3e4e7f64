//! False positives at the settings that an operator may choose: rates and layer counts, from empty
//! to overfull, with IDs as Kafka hands them out. Also checks the table of
//! docs/library-measurements.md.

use crate::binomial::most_wrong;
use crate::random::Random;
use std::collections::HashSet;
use tollgate::{Config, ConfigBuilder, Decision, Engine, Principal};

const RATES: [f64; 4] = [0.05, 0.01, 0.001, 0.0001];
const LAYERS: [u32; 4] = [3, 4, 8, 16];
/// Ids per layer, as a share of its capacity. At 4 each period grows.
const FILLS: [f64; 6] = [0.0, 0.25, 0.5, 0.75, 1.0, 4.0];

/// A broker takes IDs from the controller in blocks of this size, and hands them out one by one.
const BLOCK: u64 = 1000;

/// Ids in blocks from random places, none twice. Recorded IDs lie beside those that are asked for.
struct Blocks {
    random: Random,
    used: HashSet<u64>,
}

impl Blocks {
    fn new(seed: u64) -> Self {
        Self { random: Random::new(seed), used: HashSet::new() }
    }

    fn ids(&mut self, count: u64, odd: bool) -> impl Iterator<Item = u64> + '_ {
        let blocks = count.div_ceil(BLOCK);
        let ids = (0..blocks).flat_map(move |_| {
            let start = loop {
                let start = 2 * self.random.below(1 << 40) + u64::from(odd);
                if self.used.insert(start) {
                    break start * BLOCK;
                }
            };
            start..start + BLOCK
        });
        ids.take(count as usize)
    }
}

fn config(rate: f64, layers: u32) -> ConfigBuilder {
    Config::builder().seed(0x7011_6a7e).false_positive_rate(rate).layers(layers).max_memory_bytes(1 << 34)
}

/// An engine without a quota, and a principal whose next layer has room for `per_layer` IDs, a
/// power of two, because that many came in its first period.
fn engine(rate: f64, layers: u32, per_layer: u64, blocks: &mut Blocks) -> (Engine, Principal) {
    let engine = Engine::new(config(rate, layers).build().expect("legal settings"));
    let alice = &engine.intern("alice", 0);
    for pid in blocks.ids(per_layer, false) {
        assert_eq!(engine.remember(alice, pid, 0), Decision::Known);
    }
    (engine, alice.clone())
}

/// Fills each layer to `fill` of its capacity. Returns the share of never-seen IDs that are called
/// known.
fn measured(rate: f64, layers: u32, per_layer: u64, fill: f64, asked: u64) -> f64 {
    let mut blocks = Blocks::new(u64::from(layers) ^ per_layer);
    let (engine, alice) = engine(rate, layers, per_layer, &mut blocks);
    let period = engine.config().layer_period_ms();
    let each = (per_layer as f64 * fill) as u64;
    for layer in 1..=u64::from(layers) {
        for pid in blocks.ids(each, false) {
            assert_eq!(engine.remember(&alice, pid, layer * period), Decision::Known);
        }
    }
    // The first period has expired.
    let now = engine.config().window_ms().max(u64::from(layers) * period);
    let stats = engine.stats(&alice, now);
    assert_eq!(engine.totals(now).evicted_layers, 0);
    if fill > 0.0 {
        assert!(stats.layers >= u64::from(layers), "{} layers", stats.layers);
        let recorded = stats.live_pids as f64 / (each * u64::from(layers)) as f64;
        // An id that an older layer wrongly calls known is counted as moved, not as added.
        assert!(recorded > 1.0 - 2.0 * rate && recorded <= 1.0, "{recorded} of the IDs recorded");
    }
    let wrong = blocks.ids(asked, true).filter(|&pid| engine.contains(&alice, pid, now)).count() as u64;
    let allowed = most_wrong(asked, rate);
    assert!(wrong <= allowed, "P {rate}, L {layers}, fill {fill}: {wrong} of {asked}, {allowed} allowed");
    wrong as f64 / asked as f64
}

/// Bytes per id of one full layer, as the engine counts them.
fn bytes_per_id(rate: f64, layers: u32, per_layer: u64) -> f64 {
    let mut blocks = Blocks::new(1);
    let (engine, alice) = engine(rate, layers, per_layer, &mut blocks);
    let now = engine.config().layer_period_ms();
    let before = engine.stats(&alice, now);
    let mut recorded = 0;
    let full = loop {
        for pid in blocks.ids(if recorded == 0 { per_layer * 9 / 10 } else { 1 }, false) {
            assert_eq!(engine.remember(&alice, pid, now), Decision::Known);
            recorded += 1;
        }
        let stats = engine.stats(&alice, now);
        if stats.fill >= 1.0 {
            break stats;
        }
    };
    assert_eq!(full.layers, before.layers + 1);
    (full.bytes - before.bytes) as f64 / f64::from(recorded)
}

/// Asks for enough IDs to expect `wrong` wrong answers at the rate P, and for at least `least`.
fn matrix(per_layer: u64, wrong: f64, least: u64, mut at_full: impl FnMut(f64, u32, f64, u64)) {
    for rate in RATES {
        for layers in LAYERS {
            let asked = ((wrong / rate) as u64).max(least);
            for fill in FILLS {
                let measured = measured(rate, layers, per_layer, fill, asked);
                if fill == 0.0 {
                    assert_eq!(measured, 0.0, "an empty filter knows nobody");
                }
                if fill == 1.0 {
                    at_full(rate, layers, measured, asked);
                }
            }
        }
    }
}

/// A cell of docs/library-measurements.md: bytes per id and layer, and the measured rate of full
/// layers.
fn documented(rate: f64, layers: u32) -> (&'static str, f64) {
    let start = format!("| {rate} | ");
    let page = include_str!("../../docs/library-measurements.md");
    let row = page.lines().find_map(|line| line.strip_prefix(&start));
    let row = row.unwrap_or_else(|| panic!("docs/library-measurements.md has no row {start}"));
    let column = [3, 4, 8, 16].iter().position(|it| *it == layers).expect("a column for these layers");
    let cell = row.trim_end_matches(" |").split(" | ").nth(column).expect("four columns");
    let (bytes, measured) = cell.trim_end_matches(')').split_once(" (").expect("two numbers");
    (bytes, measured.parse().unwrap_or_else(|_| panic!("{start}: {measured}")))
}

#[test]
fn false_positives_stay_within_p_at_every_shape_and_fill() {
    matrix(1 << 11, 100.0, 10_000, |_, _, _, _| {});
}

/// The textbook formula gives blocked filters of this size 1.136 %.
#[test]
fn a_hundred_ids_at_one_percent() {
    measured(0.01, 3, 128, 1.0, 1_000_000);
    measured(0.01, 4, 128, 1.0, 1_000_000);
}

#[test]
#[ignore = "half a billion lookups; make slow runs it"]
fn false_positives_at_a_hundred_thousand_ids_a_layer() {
    println!("| P | L | bytes per ID and layer | measured at full |");
    let mut drifted = Vec::new();
    matrix(1 << 17, 1000.0, 1_000_000, |rate, layers, measured, asked| {
        println!("| {rate} | {layers} | {:.2} | {measured:.6} |", bytes_per_id(rate, layers, 1 << 17));
        // Two measurements of one rate differ by chance, and the table rounds.
        let (_, shown) = documented(rate, layers);
        let spread = 5.5 * (2.0 * rate / asked as f64).sqrt() + 1e-6;
        if (measured - shown).abs() > spread {
            drifted.push(format!("P {rate}, L {layers}: {measured} measured, {shown} on the page"));
        }
    });
    assert!(drifted.is_empty(), "{drifted:#?}");
}

#[test]
#[ignore = "up to half a minute; make test-rust-long runs it"]
fn long_the_sizing_table_says_what_the_engine_counts() {
    for rate in RATES {
        for layers in LAYERS {
            let (bytes, measured) = documented(rate, layers);
            assert_eq!(bytes, format!("{:.2}", bytes_per_id(rate, layers, 1 << 17)), "P {rate}, L {layers}");
            assert!(measured > 0.5 * rate && measured <= rate, "P {rate}, L {layers}: {measured}");
        }
    }
}

/// The bound is at most six sigma where many are expected, and holds where few are.
#[test]
fn the_bound_on_wrong_answers_is_a_binomial_one() {
    let sigmas = |asked: u64, rate: f64| {
        let expected = asked as f64 * rate;
        (most_wrong(asked, rate) as f64 - expected) / (expected * (1.0 - rate)).sqrt()
    };
    assert!((5.4..5.6).contains(&sigmas(10_000_000, 0.01)), "{}", sigmas(10_000_000, 0.01));
    // A Poisson number with a mean of 10 is above 31 once in 10 million times.
    assert!((29..=34).contains(&most_wrong(100_000, 0.0001)), "{}", most_wrong(100_000, 0.0001));
    assert_eq!(most_wrong(10, 0.999), 10);
}
