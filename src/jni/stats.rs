//! The native methods of `io.tollgate.NativeEngine` that read counters.

use super::arrays::{write_doubles, write_longs};
use super::boundary::{call_lazy_env, to_jlong, to_time_ms};
use super::closable::open;
use super::principal::ask;
use crate::Stats;
use jni::EnvUnowned;
use jni::objects::{JClass, JDoubleArray, JLongArray, JObject};
use jni::sys::{jdouble, jint, jlong};

/// `NativeEngine.MAX_SOURCES`.
const MAX_SOURCES: usize = 64;

/// The counts, and then the gauges, in the order of the components of `TollgateStats`.
fn spread(stats: &Stats) -> ([jlong; 8], [jdouble; 5]) {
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

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_NativeEngine_stats<'frame>(
    mut env: EnvUnowned<'frame>,
    _: JClass<'frame>,
    handle: jlong,
    principal: JObject<'_>,
    id: jlong,
    now_ms: jlong,
    counts: JLongArray<'frame>,
    gauges: JDoubleArray<'frame>,
) {
    call_lazy_env(&mut env, |env| {
        // SAFETY: 0 or live; see src/jni/boundary.rs.
        let engine = unsafe { open(handle) }?;
        let stats = ask(env, &principal, id, |principal| engine.stats(principal, to_time_ms(now_ms)));
        let (c, g) = spread(&stats);
        // SAFETY: `NativeAnswers` passes arrays of these lengths.
        unsafe {
            write_longs(env, &counts, 0, &c);
            write_doubles(env, &gauges, 0, &g);
        }
        Ok(())
    });
}

/// Writes the heaviest sources and their counts, and returns their number.
#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_NativeEngine_sources<'frame>(
    mut env: EnvUnowned<'frame>,
    _: JClass<'frame>,
    handle: jlong,
    principal: JObject<'_>,
    id: jlong,
    now_ms: jlong,
    sources: JLongArray<'frame>,
    new_pids: JDoubleArray<'frame>,
) -> jint {
    call_lazy_env(&mut env, |env| {
        // SAFETY: 0 or live; see src/jni/boundary.rs.
        let engine = unsafe { open(handle) }?;
        let mut held = ask(env, &principal, id, |principal| engine.sources(principal, to_time_ms(now_ms)));
        held.truncate(MAX_SOURCES);
        let keys: Vec<_> = held.iter().map(|count| count.source as jlong).collect();
        let counts: Vec<_> = held.iter().map(|count| count.new_ids).collect();
        // SAFETY: `NativeAnswers` passes arrays of `MAX_SOURCES` elements.
        unsafe {
            write_longs(env, &sources, 0, &keys);
            write_doubles(env, &new_pids, 0, &counts);
        }
        Ok(jint::try_from(held.len()).unwrap_or(jint::MAX))
    })
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_NativeEngine_totals<'frame>(
    mut env: EnvUnowned<'frame>,
    _: JClass<'frame>,
    handle: jlong,
    now_ms: jlong,
    counts: JLongArray<'frame>,
    gauges: JDoubleArray<'frame>,
) {
    call_lazy_env(&mut env, |env| {
        // SAFETY: 0 or live; see src/jni/boundary.rs.
        let engine = unsafe { open(handle) }?;
        let totals = engine.totals(to_time_ms(now_ms));
        let (c, g) = spread(&totals.stats);
        let rest = [
            totals.principals,
            totals.overflow_interns,
            totals.evicted_layers,
            totals.memory_bytes,
            totals.time_jumps,
        ];
        // SAFETY: `NativeAnswers` passes arrays of these lengths.
        unsafe {
            write_longs(env, &counts, 0, &c);
            write_longs(env, &counts, 8, &rest.map(to_jlong));
            write_doubles(env, &gauges, 0, &g);
        }
        Ok(())
    });
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_NativeEngine_ignoredSources<'frame>(
    mut env: EnvUnowned<'frame>,
    _: JClass<'frame>,
    handle: jlong,
) -> jlong {
    call_lazy_env(&mut env, |_| {
        // SAFETY: 0 or live; see src/jni/boundary.rs.
        let engine = unsafe { open(handle) }?;
        Ok(to_jlong(engine.ignored_sources()))
    })
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_NativeEngine_refusedForMemory<'frame>(
    mut env: EnvUnowned<'frame>,
    _: JClass<'frame>,
    handle: jlong,
) -> jlong {
    call_lazy_env(&mut env, |_| {
        // SAFETY: 0 or live; see src/jni/boundary.rs.
        let engine = unsafe { open(handle) }?;
        Ok(to_jlong(engine.refused_for_memory()))
    })
}
