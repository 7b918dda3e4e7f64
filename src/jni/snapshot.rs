//! The native methods of `io.tollgate.NativeEngine` that save an engine and restore it.

use super::boundary::{behind_or_defect, cold, count, give, time, Refused};
use crate::snapshot::{read_file, write_file};
use crate::{Config, Engine};
use jni::objects::{JByteArray, JClass, JLongArray, JString};
use jni::sys::{jint, jlong};
use jni::{Env, EnvUnowned};
use std::path::Path;

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_NativeEngine_snapshot<'frame>(
    mut env: EnvUnowned<'frame>,
    _: JClass<'frame>,
    handle: jlong,
    now_ms: jlong,
) -> JByteArray<'frame> {
    cold(&mut env, |env| {
        // SAFETY: 0 or live; see src/jni/boundary.rs.
        let engine: &Engine = unsafe { behind_or_defect(handle) }?;
        let snapshot = engine.snapshot(time(now_ms));
        if jint::try_from(snapshot.len()).is_err() {
            return Err(Refused::Full(
                "the snapshot is too large for an array: use writeSnapshot".to_owned(),
            ));
        }
        Ok(env.byte_array_from_slice(&snapshot)?)
    })
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_NativeEngine_writeSnapshot<'frame>(
    mut env: EnvUnowned<'frame>,
    _: JClass<'frame>,
    handle: jlong,
    path: JString<'frame>,
    now_ms: jlong,
) {
    cold(&mut env, |env| {
        // SAFETY: 0 or live; see src/jni/boundary.rs.
        let engine: &Engine = unsafe { behind_or_defect(handle) }?;
        let path = path.try_to_string(env)?;
        let snapshot = engine.snapshot(time(now_ms));
        write_file(Path::new(&path), &snapshot).map_err(|failed| Refused::Io(format!("{path}: {failed}")))
    });
}

/// Returns the handle of a restored engine, and writes the `counts` of a `Restored` in their order.
fn restore(
    env: &Env<'_>,
    config: &Config,
    snapshot: &[u8],
    now_ms: jlong,
    counts: &JLongArray<'_>,
) -> Result<jlong, Refused> {
    let (engine, restored) = Engine::restore(config.clone(), snapshot, time(now_ms))
        .map_err(|damaged| Refused::Io(damaged.to_string()))?;
    let numbers =
        [restored.principals, restored.layers, restored.principals_left_out, restored.layers_left_out];
    counts.set_region(env, 0, &numbers.map(count))?;
    Ok(give(engine))
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_NativeEngine_restore<'frame>(
    mut env: EnvUnowned<'frame>,
    _: JClass<'frame>,
    config: jlong,
    snapshot: JByteArray<'frame>,
    now_ms: jlong,
    counts: JLongArray<'frame>,
) -> jlong {
    cold(&mut env, |env| {
        // SAFETY: 0 or live; see src/jni/config.rs.
        let config: &Config = unsafe { behind_or_defect(config) }?;
        let snapshot = env.convert_byte_array(&snapshot)?;
        restore(env, config, &snapshot, now_ms, &counts)
    })
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_NativeEngine_restoreFile<'frame>(
    mut env: EnvUnowned<'frame>,
    _: JClass<'frame>,
    config: jlong,
    path: JString<'frame>,
    now_ms: jlong,
    counts: JLongArray<'frame>,
) -> jlong {
    cold(&mut env, |env| {
        // SAFETY: 0 or live; see src/jni/config.rs.
        let config: &Config = unsafe { behind_or_defect(config) }?;
        let path = path.try_to_string(env)?;
        let snapshot =
            read_file(Path::new(&path)).map_err(|failed| Refused::Io(format!("{path}: {failed}")))?;
        restore(env, config, &snapshot, now_ms, &counts)
    })
}
