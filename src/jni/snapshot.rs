//! The native methods of `io.tollgate.NativeEngine` that save an engine and restore it.

use super::boundary::{JavaException, call_with_env, to_jlong, to_time_ms, try_borrow_handle};
use super::closable::{engine_into_handle, open};
use crate::snapshot::{out_of_memory, read_snapshot_file};
use crate::{Config, Engine};
use jni::objects::{JByteArray, JClass, JLongArray, JString};
use jni::sys::{jint, jlong};
use jni::{Env, EnvUnowned};
use std::io;
use std::path::Path;

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_NativeEngine_snapshot<'frame>(
    mut env: EnvUnowned<'frame>,
    _: JClass<'frame>,
    handle: jlong,
    now_ms: jlong,
) -> JByteArray<'frame> {
    call_with_env(&mut env, |env| {
        // SAFETY: 0 or live; see src/jni/boundary.rs.
        let engine = unsafe { open(handle) }?;
        to_array(env, engine.try_snapshot(to_time_ms(now_ms)), "writeSnapshot")
    })
}

/// Copies a snapshot into the heap. If it does not fit, the error advises `file_method`.
pub(super) fn to_array<'frame>(
    env: &mut Env<'frame>,
    snapshot: io::Result<Vec<u8>>,
    file_method: &str,
) -> Result<JByteArray<'frame>, JavaException> {
    let snapshot = snapshot.map_err(|failed| JavaException::OutOfMemory(failed.to_string()))?;
    let bytes = snapshot.len();
    if jint::try_from(bytes).is_err() {
        return Err(JavaException::Full(format!(
            "the snapshot is too large for an array: use {file_method}"
        )));
    }
    env.byte_array_from_slice(&snapshot).map_err(|_| {
        JavaException::OutOfMemory(format!(
            "the heap has no room for a snapshot of {bytes} bytes: use {file_method}"
        ))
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
    call_with_env(&mut env, |env| {
        // SAFETY: 0 or live; see src/jni/boundary.rs.
        let engine = unsafe { open(handle) }?;
        let path = path.try_to_string(env)?;
        let written = engine.save(&path, to_time_ms(now_ms));
        written.map_err(|failed| JavaException::Io(format!("{path}: {failed}")))
    });
}

/// Like `convert_byte_array`, which ends the process if the system has no memory.
pub(super) fn copy_of(env: &Env<'_>, array: &JByteArray<'_>) -> Result<Vec<u8>, JavaException> {
    let length = array.len(env)?;
    let mut bytes = Vec::new();
    let failed = |_| JavaException::Io(out_of_memory("a copy of the snapshot", length as u64).to_string());
    bytes.try_reserve_exact(length).map_err(failed)?;
    bytes.resize(length, 0);
    array.get_region(env, 0, bytemuck::cast_slice_mut(&mut bytes))?;
    Ok(bytes)
}

/// Returns the handle of a restored engine, and writes the `counts` of a `Restored` in their order.
fn restore(
    env: &Env<'_>,
    config: &Config,
    snapshot: &[u8],
    now_ms: jlong,
    counts: &JLongArray<'_>,
) -> Result<jlong, JavaException> {
    let (engine, restored) = Engine::try_restore(config.clone(), snapshot, to_time_ms(now_ms))
        .map_err(|failed| JavaException::Io(failed.to_string()))?;
    let numbers = [
        restored.principals,
        restored.layers,
        restored.principals_left_out,
        restored.layers_left_out,
        restored.keys_left_out,
    ];
    counts.set_region(env, 0, &numbers.map(to_jlong))?;
    Ok(engine_into_handle(engine))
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
    call_with_env(&mut env, |env| {
        // SAFETY: 0 or live; see src/jni/config.rs.
        let config: &Config = unsafe { try_borrow_handle(config) }?;
        let snapshot = copy_of(env, &snapshot)?;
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
    call_with_env(&mut env, |env| {
        // SAFETY: 0 or live; see src/jni/config.rs.
        let config: &Config = unsafe { try_borrow_handle(config) }?;
        let path = path.try_to_string(env)?;
        let snapshot = read_snapshot_file(Path::new(&path))
            .map_err(|failed| JavaException::Io(format!("{path}: {failed}")))?;
        restore(env, config, &snapshot, now_ms, &counts)
    })
}
