//! The native methods of `io.tollgate.NativeEngine` that save an engine and restore it, and what
//! they share with those of the filter and the limiter.

use super::boundary::{JavaException, JavaResult, to_jlong, with_env};
use super::closable::{Closable, Object};
use super::handles::{Handle, into_handle};
use crate::snapshot::{out_of_memory, read_snapshot_file};
use crate::{Config, Engine, file};
use jni::EnvUnowned;
use jni::objects::{JByteArray, JLongArray, JString};
use jni::sys::{jint, jlong};
use std::io;
use std::path::Path;

/// Copies a snapshot into the heap. If it does not fit, the error advises `file_method`.
pub(super) fn to_array<'frame>(
    env: &EnvUnowned<'frame>,
    snapshot: io::Result<Vec<u8>>,
    file_method: &str,
) -> JavaResult<JByteArray<'frame>> {
    let snapshot = snapshot.map_err(|failed| JavaException::OutOfMemory(failed.to_string()))?;
    let bytes = snapshot.len();
    if jint::try_from(bytes).is_err() {
        let text = format!("the snapshot is too large for an array: use {file_method}");
        return Err(JavaException::IllegalState(text));
    }
    let no_room = format!("the heap has no room for a snapshot of {bytes} bytes: use {file_method}");
    with_env(env, |env| env.byte_array_from_slice(&snapshot).map_err(|_| JavaException::OutOfMemory(no_room)))
}

/// Writes the result of `snapshot` into the file `path`.
pub(super) fn to_file(
    env: &EnvUnowned<'_>,
    path: &JString<'_>,
    snapshot: impl FnOnce() -> io::Result<Vec<u8>>,
) -> JavaResult<()> {
    let path = text_of(env, path)?;
    file::save(Path::new(&path), snapshot).map_err(|failed| JavaException::Io(format!("{path}: {failed}")))
}

pub(super) fn text_of(env: &EnvUnowned<'_>, text: &JString<'_>) -> JavaResult<String> {
    with_env(env, |env| Ok(text.try_to_string(env)?))
}

/// Like `convert_byte_array`, which ends the process if the system has no memory.
pub(super) fn copy_of(env: &EnvUnowned<'_>, array: &JByteArray<'_>) -> JavaResult<Vec<u8>> {
    with_env(env, |env| {
        let length = array.len(env)?;
        let mut bytes = Vec::new();
        let failed =
            |_| JavaException::Io(out_of_memory("a copy of the snapshot", length as u64).to_string());
        bytes.try_reserve_exact(length).map_err(failed)?;
        bytes.resize(length, 0);
        array.get_region(env, 0, bytemuck::cast_slice_mut(&mut bytes))?;
        Ok(bytes)
    })
}

native_methods! {
    class NativeEngine;

    fn snapshot(env, engine: Object<Engine>, now_ms: u64) -> JByteArray<'frame> {
        to_array(env, engine.open()?.try_snapshot(now_ms), "writeSnapshot")
    }

    fn writeSnapshot(env, engine: Object<Engine>, path: JString, now_ms: u64) {
        let engine = engine.open()?;
        to_file(env, &path, || engine.try_snapshot(now_ms))
    }

    /// Restores from `snapshot`, or from `path` if that is not null. Writes the `counts` of a
    /// `Restored` in their order.
    fn restore(
        env, config: Handle<Config>, snapshot: JByteArray, path: JString, now_ms: u64, counts: JLongArray,
    ) -> jlong {
        let snapshot = if path.is_null() {
            copy_of(env, &snapshot)?
        } else {
            let path = text_of(env, &path)?;
            read_snapshot_file(Path::new(&path)).map_err(|failed| JavaException::Io(format!("{path}: {failed}")))?
        };
        let (engine, restored) = Engine::try_restore(config.get()?.clone(), &snapshot, now_ms)
            .map_err(|failed| JavaException::Io(failed.to_string()))?;
        let numbers = [
            restored.principals,
            restored.layers,
            restored.principals_left_out,
            restored.layers_left_out,
            restored.keys_left_out,
        ];
        with_env(env, |env| Ok(counts.set_region(env, 0, &numbers.map(to_jlong))?))?;
        Ok(into_handle(Closable::new(engine)))
    }
}
