//! The native methods of `io.tollgate.NativeEngine` for the engine, its principals and single keys.

use super::boundary::{
    call_no_throw, call_with_env, drop_handle, to_amount, to_jlong, to_time_ms, try_borrow_handle, Unused,
    FAULT, STALE,
};
use super::closable::{engine_into_handle, if_open, open, Closable};
use crate::ffi::packed::KIND_FAULT;
use crate::{Config, Engine, PrincipalId};
use jni::objects::{JByteArray, JClass, JObject, JObjectArray, JString};
use jni::sys::{jboolean, jint, jlong};
use jni::EnvUnowned;

/// `NativeEngine.ABI_VERSION`. Raise both whenever a signature or a packed value of src/jni
/// changes.
const ABI_VERSION: jint = 6;

// `Tollgate.OVERFLOW`.
const _: () = assert!(PrincipalId::OVERFLOW.raw() as jint == -1);

/// Makes a call that must not throw, and returns its decision packed into a word.
///
/// # Safety
/// As for [`open`].
#[inline(always)]
unsafe fn packed(handle: jlong, call: impl FnOnce(&Engine) -> u64) -> jlong {
    // SAFETY: this function's own contract.
    unsafe { if_open(handle, KIND_FAULT, call) as jlong }
}

#[inline(always)]
pub(super) fn principal(raw: jint) -> PrincipalId {
    PrincipalId::from_raw(raw as u32)
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_NativeEngine_abiVersion(_: Unused, _: Unused) -> jint {
    ABI_VERSION
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_NativeEngine_create<'frame>(
    mut env: EnvUnowned<'frame>,
    _: JClass<'frame>,
    config: jlong,
) -> jlong {
    call_with_env(&mut env, |_| {
        // SAFETY: 0 or live; see src/jni/config.rs.
        let config: &Config = unsafe { try_borrow_handle(config) }?;
        Ok(engine_into_handle(Engine::new(config.clone())))
    })
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_NativeEngine_free(_: Unused, _: Unused, handle: jlong) {
    // SAFETY: 0, or from `create` or a restore, and the Cleaner that calls this runs once, when no
    // call can be under way.
    unsafe { drop_handle::<Closable>(handle) };
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_NativeEngine_close(_: Unused, _: Unused, handle: jlong) {
    // SAFETY: 0 or live; see src/jni/boundary.rs.
    unsafe { call_no_throw(handle, (), |cell: &Closable| cell.store(None)) };
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_NativeEngine_track(
    _: Unused,
    _: Unused,
    handle: jlong,
    id: jint,
    pid: jlong,
    now_ms: jlong,
) -> jlong {
    // SAFETY: 0 or live; see src/jni/boundary.rs.
    unsafe { packed(handle, |engine| engine.track(principal(id), pid as u64, to_time_ms(now_ms)).pack()) }
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_NativeEngine_trackExpecting(
    _: Unused,
    _: Unused,
    handle: jlong,
    id: jint,
    pid: jlong,
    per_window: jlong,
    now_ms: jlong,
) -> jlong {
    // SAFETY: 0 or live; see src/jni/boundary.rs.
    unsafe {
        packed(handle, |engine| {
            engine
                .track_expecting(principal(id), pid as u64, to_amount(per_window), to_time_ms(now_ms))
                .pack()
        })
    }
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_NativeEngine_trackFrom(
    _: Unused,
    _: Unused,
    handle: jlong,
    id: jint,
    source: jlong,
    pid: jlong,
    now_ms: jlong,
) -> jlong {
    // SAFETY: 0 or live; see src/jni/boundary.rs.
    unsafe {
        packed(handle, |engine| {
            engine.track_from(principal(id), source as u64, pid as u64, to_time_ms(now_ms)).pack()
        })
    }
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_NativeEngine_touch(
    _: Unused,
    _: Unused,
    handle: jlong,
    id: jint,
    pid: jlong,
    now_ms: jlong,
) -> jlong {
    // SAFETY: 0 or live; see src/jni/boundary.rs.
    unsafe { packed(handle, |engine| engine.touch(principal(id), pid as u64, to_time_ms(now_ms)).pack()) }
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_NativeEngine_remember(
    _: Unused,
    _: Unused,
    handle: jlong,
    id: jint,
    pid: jlong,
    now_ms: jlong,
) -> jlong {
    // SAFETY: 0 or live; see src/jni/boundary.rs.
    unsafe { packed(handle, |engine| engine.remember(principal(id), pid as u64, to_time_ms(now_ms)).pack()) }
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_NativeEngine_forget<'frame>(
    mut env: EnvUnowned<'frame>,
    _: JClass<'frame>,
    handle: jlong,
    id: jint,
    key: jlong,
    now_ms: jlong,
) -> jboolean {
    call_with_env(&mut env, |_| {
        // SAFETY: 0 or live; see src/jni/boundary.rs.
        let engine = unsafe { open(handle) }?;
        Ok(engine.forget(principal(id), key as u64, to_time_ms(now_ms)))
    })
}

/// Returns the number of a `Refusal`, or 0 for none.
#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_NativeEngine_refusal<'frame>(
    mut env: EnvUnowned<'frame>,
    _: JClass<'frame>,
    handle: jlong,
    id: jint,
    has_source: jboolean,
    source: jlong,
    key: jlong,
    now_ms: jlong,
) -> jint {
    call_with_env(&mut env, |_| {
        // SAFETY: 0 or live; see src/jni/boundary.rs.
        let engine = unsafe { open(handle) }?;
        let source = has_source.then_some(source as u64);
        let refusal = engine.refusal(principal(id), source, key as u64, to_time_ms(now_ms));
        Ok(refusal.map_or(0, |refusal| refusal as jint))
    })
}

/// Makes a call that must not throw, and returns milliseconds, [`STALE`] or [`FAULT`].
///
/// # Safety
/// As for [`open`].
unsafe fn wait(handle: jlong, call: impl FnOnce(&Engine) -> Option<u64>) -> jlong {
    // SAFETY: this function's own contract.
    unsafe { if_open(handle, FAULT, |engine| call(engine).map_or(STALE, to_jlong)) }
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_NativeEngine_waitMs(
    _: Unused,
    _: Unused,
    handle: jlong,
    id: jint,
    ahead: jint,
    now_ms: jlong,
) -> jlong {
    // SAFETY: 0 or live; see src/jni/boundary.rs.
    unsafe { wait(handle, |engine| engine.wait_ms(principal(id), ahead as u32, to_time_ms(now_ms))) }
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_NativeEngine_waitMsFrom(
    _: Unused,
    _: Unused,
    handle: jlong,
    id: jint,
    source: jlong,
    ahead: jint,
    now_ms: jlong,
) -> jlong {
    let ask =
        |engine: &Engine| engine.wait_ms_from(principal(id), source as u64, ahead as u32, to_time_ms(now_ms));
    // SAFETY: 0 or live; see src/jni/boundary.rs.
    unsafe { wait(handle, ask) }
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_NativeEngine_contains(
    _: Unused,
    _: Unused,
    handle: jlong,
    id: jint,
    pid: jlong,
    now_ms: jlong,
) -> jboolean {
    // SAFETY: 0 or live; see src/jni/boundary.rs.
    unsafe {
        if_open(handle, false, |engine: &Engine| {
            engine.contains(principal(id), pid as u64, to_time_ms(now_ms))
        })
    }
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_NativeEngine_isLive(
    _: Unused,
    _: Unused,
    handle: jlong,
    id: jint,
) -> jboolean {
    // SAFETY: 0 or live; see src/jni/boundary.rs.
    unsafe { if_open(handle, false, |engine: &Engine| engine.is_live(principal(id))) }
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_NativeEngine_intern<'frame>(
    mut env: EnvUnowned<'frame>,
    _: JClass<'frame>,
    handle: jlong,
    name: JString<'frame>,
    now_ms: jlong,
) -> jint {
    call_with_env(&mut env, |env| {
        // SAFETY: 0 or live; see src/jni/boundary.rs.
        let engine = unsafe { open(handle) }?;
        let name = name.try_to_string(env)?;
        Ok(engine.intern(&name, to_time_ms(now_ms)).raw() as jint)
    })
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_NativeEngine_keyOf<'frame>(
    mut env: EnvUnowned<'frame>,
    _: JClass<'frame>,
    handle: jlong,
    bytes: JByteArray<'frame>,
) -> jlong {
    call_with_env(&mut env, |env| {
        // SAFETY: 0 or live; see src/jni/boundary.rs.
        let engine = unsafe { open(handle) }?;
        let bytes = env.convert_byte_array(&bytes)?;
        Ok(engine.key_of(&bytes) as jlong)
    })
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_NativeEngine_name<'frame>(
    mut env: EnvUnowned<'frame>,
    _: JClass<'frame>,
    handle: jlong,
    id: jint,
) -> JString<'frame> {
    call_with_env(&mut env, |env| {
        // SAFETY: 0 or live; see src/jni/boundary.rs.
        let engine = unsafe { open(handle) }?;
        match engine.name(principal(id)) {
            Some(name) => Ok(JString::from_str(env, &*name)?),
            None => Ok(JString::null()),
        }
    })
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_NativeEngine_sweep<'frame>(
    mut env: EnvUnowned<'frame>,
    _: JClass<'frame>,
    handle: jlong,
    now_ms: jlong,
) -> jint {
    call_with_env(&mut env, |_| {
        // SAFETY: 0 or live; see src/jni/boundary.rs.
        let engine = unsafe { open(handle) }?;
        Ok(jint::try_from(engine.sweep(to_time_ms(now_ms)).principals).unwrap_or(jint::MAX))
    })
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_NativeEngine_principals<'frame>(
    mut env: EnvUnowned<'frame>,
    _: JClass<'frame>,
    handle: jlong,
) -> JObject<'frame> {
    call_with_env(&mut env, |env| {
        // SAFETY: 0 or live; see src/jni/boundary.rs.
        let engine = unsafe { open(handle) }?;
        let mut names = Vec::new();
        engine.for_each_principal(|_, name| names.push(name.to_owned()));
        let array = JObjectArray::<JString>::new(env, names.len(), JString::null())?;
        for (index, name) in names.iter().enumerate() {
            // Each local reference is given back at once, so that a thousand names do not fill the
            // frame.
            let element = JString::from_str(env, name)?;
            array.set_element(env, index, &element)?;
            env.delete_local_ref(element);
        }
        Ok(array.into())
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::ptr::null_mut;

    #[test]
    fn hot_calls_answer_a_null_handle_with_a_fault() {
        let none = null_mut();
        assert_eq!(Java_io_tollgate_NativeEngine_track(none, none, 0, 1, 2, 3), 255);
        assert_eq!(Java_io_tollgate_NativeEngine_trackFrom(none, none, 0, 1, 2, 3, 4), 255);
        assert_eq!(Java_io_tollgate_NativeEngine_waitMsFrom(none, none, 0, 1, 2, 3, 4), FAULT);
        assert_eq!(Java_io_tollgate_NativeEngine_touch(none, none, 0, 1, 2, 3), 255);
        assert_eq!(Java_io_tollgate_NativeEngine_remember(none, none, 0, 1, 2, 3), 255);
        assert_eq!(Java_io_tollgate_NativeEngine_waitMs(none, none, 0, 1, 2, 3), FAULT);
        assert!(!Java_io_tollgate_NativeEngine_contains(none, none, 0, 1, 2, 3));
        assert!(!Java_io_tollgate_NativeEngine_isLive(none, none, 0, 1));
        Java_io_tollgate_NativeEngine_free(none, none, 0);
    }
}
