//! The native methods of `io.tollgate.NativeEngine` that read counters.

use super::arrays::{write_doubles, write_longs};
use super::boundary::to_jlong;
use super::closable::Object;
use super::principal::ask;
use crate::{Engine, Stats};
use jni::objects::{JDoubleArray, JLongArray, JObject};
use jni::sys::{jint, jlong};

/// `NativeEngine.MAX_SOURCES`.
const MAX_SOURCES: usize = 64;

/// The counts, and then the gauges, in the order of the components of `TollgateStats`.
fn spread(stats: &Stats) -> ([jlong; 8], [f64; 5]) {
    let counts = [
        stats.known,
        stats.admitted,
        stats.throttled,
        stats.re_recorded,
        stats.ghost_hits,
        stats.live_pids,
        stats.layers,
        stats.bytes,
    ];
    let gauges =
        [stats.fill, stats.false_positive_rate, stats.rate_per_hour, stats.tokens, stats.quota_per_hour];
    (counts.map(to_jlong), gauges)
}

native_methods! {
    class NativeEngine;

    fn stats(
        env, engine: Object<Engine>, principal: JObject, id: u64, now_ms: u64, counts: JLongArray,
        gauges: JDoubleArray,
    ) {
        let engine = engine.open()?;
        let stats = spread(&ask(env, &principal, id, |principal| engine.stats(principal, now_ms))?);
        // SAFETY: `NativeAnswers.stats` has made the arrays, with 8 and 5 elements.
        unsafe {
            write_longs(env, &counts, 0, &stats.0);
            write_doubles(env, &gauges, 0, &stats.1);
        }
        Ok(())
    }

    /// Writes the heaviest sources and their counts, and returns their number.
    fn sources(
        env, engine: Object<Engine>, principal: JObject, id: u64, now_ms: u64, sources: JLongArray,
        new_pids: JDoubleArray,
    ) -> jint {
        let engine = engine.open()?;
        let held = ask(env, &principal, id, |principal| engine.sources(principal, now_ms))?;
        let (keys, counts): (Vec<_>, Vec<_>) =
            held.iter().take(MAX_SOURCES).map(|count| (count.source as jlong, count.new_ids)).unzip();
        // SAFETY: `NativeAnswers.sources` has made the arrays, with `MAX_SOURCES` elements.
        unsafe {
            write_longs(env, &sources, 0, &keys);
            write_doubles(env, &new_pids, 0, &counts);
        }
        Ok(keys.len() as jint)
    }

    fn totals(env, engine: Object<Engine>, now_ms: u64, counts: JLongArray, gauges: JDoubleArray) {
        let totals = engine.open()?.totals(now_ms);
        let stats = spread(&totals.stats);
        let rest = [
            totals.principals,
            totals.overflow_interns,
            totals.evicted_layers,
            totals.memory_bytes,
            totals.time_jumps,
        ];
        // SAFETY: `NativeAnswers.totals` has made the arrays, with 13 and 5 elements.
        unsafe {
            write_longs(env, &counts, 0, &stats.0);
            write_longs(env, &counts, 8, &rest.map(to_jlong));
            write_doubles(env, &gauges, 0, &stats.1);
        }
        Ok(())
    }

    fn ignoredSources(_, engine: Object<Engine>) -> jlong {
        Ok(to_jlong(engine.open()?.ignored_sources()))
    }

    fn refusedForMemory(_, engine: Object<Engine>) -> jlong {
        Ok(to_jlong(engine.open()?.refused_for_memory()))
    }
}
