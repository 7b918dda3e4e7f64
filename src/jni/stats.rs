//! The native methods of `io.tollgate.NativeEngine` that read counters.

use super::boundary::{call_with_env, to_jlong, to_time_ms};
use super::closable::open;
use super::principal::{ask, copy_of};
use crate::Stats;
use jni::EnvUnowned;
use jni::objects::{JClass, JDoubleArray, JLongArray, JObject};
use jni::sys::{jdouble, jint, jlong};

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
    let unowned = copy_of(&env);
    call_with_env(&mut env, |env| {
        // SAFETY: 0 or live; see src/jni/boundary.rs.
        let engine = unsafe { open(handle) }?;
        let stats = ask(&unowned, &principal, id, |principal| engine.stats(principal, to_time_ms(now_ms)));
        let (c, g) = spread(&stats);
        counts.set_region(env, 0, &c)?;
        gauges.set_region(env, 0, &g)?;
        Ok(())
    });
}

/// Writes the heaviest sources and their counts, as many as the arrays take. Returns their number.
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
    let unowned = copy_of(&env);
    call_with_env(&mut env, |env| {
        // SAFETY: 0 or live; see src/jni/boundary.rs.
        let engine = unsafe { open(handle) }?;
        let mut held =
            ask(&unowned, &principal, id, |principal| engine.sources(principal, to_time_ms(now_ms)));
        held.truncate(sources.len(env)?);
        let keys: Vec<_> = held.iter().map(|count| count.source as jlong).collect();
        let counts: Vec<_> = held.iter().map(|count| count.new_ids).collect();
        sources.set_region(env, 0, &keys)?;
        new_pids.set_region(env, 0, &counts)?;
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
    call_with_env(&mut env, |env| {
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
        counts.set_region(env, 0, &c)?;
        counts.set_region(env, 8, &rest.map(to_jlong))?;
        gauges.set_region(env, 0, &g)?;
        Ok(())
    });
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_NativeEngine_ignoredSources<'frame>(
    mut env: EnvUnowned<'frame>,
    _: JClass<'frame>,
    handle: jlong,
) -> jlong {
    call_with_env(&mut env, |_| {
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
    call_with_env(&mut env, |_| {
        // SAFETY: 0 or live; see src/jni/boundary.rs.
        let engine = unsafe { open(handle) }?;
        Ok(to_jlong(engine.refused_for_memory()))
    })
}
