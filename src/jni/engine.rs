//! The native methods of `io.tollgate.NativeEngine` for the engine, its principals and single keys.

use super::boundary::{
    FAULT, JavaException, Unused, call_lazy_env, call_no_throw, call_with_env, drop_handle, to_jlong,
    to_time_ms, try_borrow_handle,
};
use super::closable::{Closable, engine_into_handle, if_open, open};
use super::key::KeyBuffer;
use super::principal::ask;
use crate::ffi::packed::KIND_FAULT;
use crate::{Config, Engine};
use jni::EnvUnowned;
use jni::objects::{JByteArray, JClass, JObject, JObjectArray, JString};
use jni::sys::{jboolean, jint, jlong};

/// `NativeEngine.ABI_VERSION`. Raise both whenever a signature or a packed value of src/jni
/// changes.
const ABI_VERSION: jint = 10;

/// Makes a call that must not throw, and returns its decision packed into a word.
///
/// # Safety
/// As for [`open`].
#[inline(always)]
unsafe fn packed(handle: jlong, call: impl FnOnce(&Engine) -> u64) -> jlong {
    // SAFETY: this function's own contract.
    unsafe { if_open(handle, KIND_FAULT, call) as jlong }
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
    call_lazy_env(&mut env, |_| {
        // SAFETY: 0 or live; see src/jni/config.rs.
        let config: &Config = unsafe { try_borrow_handle(config) }?;
        Ok(engine_into_handle(Engine::new(config.clone())))
    })
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_NativeEngine_free(_: Unused, _: Unused, handle: jlong) {
    // SAFETY: 0, or from `create` or a restore, and Java calls this once, when no call can be under
    // way.
    unsafe { drop_handle::<Closable>(handle) };
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_NativeEngine_close(_: Unused, _: Unused, handle: jlong) {
    // SAFETY: 0 or live; see src/jni/boundary.rs.
    unsafe { call_no_throw(handle, (), Closable::<Engine>::close) };
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_NativeEngine_track(
    env: EnvUnowned<'_>,
    _: Unused,
    handle: jlong,
    principal: JObject<'_>,
    id: jlong,
    pid: jlong,
    now_ms: jlong,
) -> jlong {
    // SAFETY: 0 or live; see src/jni/boundary.rs.
    unsafe {
        packed(handle, |engine| {
            ask(&env, &principal, id, |principal| engine.track(principal, pid as u64, to_time_ms(now_ms)))
                .pack()
        })
    }
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_NativeEngine_trackFrom(
    env: EnvUnowned<'_>,
    _: Unused,
    handle: jlong,
    principal: JObject<'_>,
    id: jlong,
    source: jlong,
    pid: jlong,
    now_ms: jlong,
) -> jlong {
    // SAFETY: 0 or live; see src/jni/boundary.rs.
    unsafe {
        packed(handle, |engine| {
            ask(&env, &principal, id, |principal| {
                engine.track_from(principal, source as u64, pid as u64, to_time_ms(now_ms))
            })
            .pack()
        })
    }
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_NativeEngine_touch(
    env: EnvUnowned<'_>,
    _: Unused,
    handle: jlong,
    principal: JObject<'_>,
    id: jlong,
    pid: jlong,
    now_ms: jlong,
) -> jlong {
    // SAFETY: 0 or live; see src/jni/boundary.rs.
    unsafe {
        packed(handle, |engine| {
            ask(&env, &principal, id, |principal| engine.touch(principal, pid as u64, to_time_ms(now_ms)))
                .pack()
        })
    }
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_NativeEngine_remember(
    env: EnvUnowned<'_>,
    _: Unused,
    handle: jlong,
    principal: JObject<'_>,
    id: jlong,
    pid: jlong,
    now_ms: jlong,
) -> jlong {
    // SAFETY: 0 or live; see src/jni/boundary.rs.
    unsafe {
        packed(handle, |engine| {
            ask(&env, &principal, id, |principal| engine.remember(principal, pid as u64, to_time_ms(now_ms)))
                .pack()
        })
    }
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_NativeEngine_forget<'frame>(
    mut env: EnvUnowned<'frame>,
    _: JClass<'frame>,
    handle: jlong,
    principal: JObject<'_>,
    id: jlong,
    key: jlong,
    now_ms: jlong,
) -> jboolean {
    call_lazy_env(&mut env, |env| {
        // SAFETY: 0 or live; see src/jni/boundary.rs.
        let engine = unsafe { open(handle) }?;
        ask(env, &principal, id, |principal| engine.forget(principal, key as u64, to_time_ms(now_ms)))
            .map_err(JavaException::Forget)
    })
}

/// Returns the number of a `Refusal`, or 0 for none.
#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_NativeEngine_refusal<'frame>(
    mut env: EnvUnowned<'frame>,
    _: JClass<'frame>,
    handle: jlong,
    principal: JObject<'_>,
    id: jlong,
    has_source: jboolean,
    source: jlong,
    key: jlong,
    now_ms: jlong,
) -> jint {
    call_lazy_env(&mut env, |env| {
        // SAFETY: 0 or live; see src/jni/boundary.rs.
        let engine = unsafe { open(handle) }?;
        let source = has_source.then_some(source as u64);
        let refusal = ask(env, &principal, id, |principal| {
            engine.refusal(principal, source, key as u64, to_time_ms(now_ms))
        });
        Ok(refusal.map_or(0, |refusal| refusal as jint))
    })
}

/// Makes a call that must not throw, and returns milliseconds or [`FAULT`].
///
/// # Safety
/// As for [`open`].
unsafe fn wait(handle: jlong, call: impl FnOnce(&Engine) -> u64) -> jlong {
    // SAFETY: this function's own contract.
    unsafe { if_open(handle, FAULT, |engine| to_jlong(call(engine))) }
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_NativeEngine_waitMs(
    env: EnvUnowned<'_>,
    _: Unused,
    handle: jlong,
    principal: JObject<'_>,
    id: jlong,
    ahead: jint,
    now_ms: jlong,
) -> jlong {
    // SAFETY: 0 or live; see src/jni/boundary.rs.
    unsafe {
        wait(handle, |engine| {
            ask(&env, &principal, id, |principal| engine.wait_ms(principal, ahead as u32, to_time_ms(now_ms)))
        })
    }
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_NativeEngine_waitMsFrom(
    env: EnvUnowned<'_>,
    _: Unused,
    handle: jlong,
    principal: JObject<'_>,
    id: jlong,
    source: jlong,
    ahead: jint,
    now_ms: jlong,
) -> jlong {
    let wait_ms = |engine: &Engine| {
        ask(&env, &principal, id, |principal| {
            engine.wait_ms_from(principal, source as u64, ahead as u32, to_time_ms(now_ms))
        })
    };
    // SAFETY: 0 or live; see src/jni/boundary.rs.
    unsafe { wait(handle, wait_ms) }
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_NativeEngine_contains(
    env: EnvUnowned<'_>,
    _: Unused,
    handle: jlong,
    principal: JObject<'_>,
    id: jlong,
    pid: jlong,
    now_ms: jlong,
) -> jboolean {
    // SAFETY: 0 or live; see src/jni/boundary.rs.
    unsafe {
        if_open(handle, false, |engine: &Engine| {
            ask(&env, &principal, id, |principal| engine.contains(principal, pid as u64, to_time_ms(now_ms)))
        })
    }
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_NativeEngine_intern<'frame>(
    mut env: EnvUnowned<'frame>,
    _: JClass<'frame>,
    handle: jlong,
    name: JByteArray<'frame>,
    length: jlong,
    w0: jlong,
    w1: jlong,
    w2: jlong,
    w3: jlong,
    w4: jlong,
    now_ms: jlong,
) -> jlong {
    call_lazy_env(&mut env, |env| {
        // SAFETY: 0 or live; see src/jni/boundary.rs.
        let engine = unsafe { open(handle) }?;
        let mut buffer = KeyBuffer::new();
        let name = buffer.name(env, &name, length, Some([w0, w1, w2, w3, w4]))?;
        Ok(engine.intern(name, to_time_ms(now_ms)).id().0 as jlong)
    })
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_NativeEngine_keyOf<'frame>(
    mut env: EnvUnowned<'frame>,
    _: JClass<'frame>,
    handle: jlong,
    bytes: JByteArray<'frame>,
    length: jlong,
    w0: jlong,
    w1: jlong,
    w2: jlong,
    w3: jlong,
    w4: jlong,
) -> jlong {
    call_lazy_env(&mut env, |env| {
        // SAFETY: 0 or live; see src/jni/boundary.rs.
        let engine = unsafe { open(handle) }?;
        let mut buffer = KeyBuffer::new();
        Ok(engine.key_of(buffer.bytes(env, &bytes, length, Some([w0, w1, w2, w3, w4]))?) as jlong)
    })
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_NativeEngine_sweep<'frame>(
    mut env: EnvUnowned<'frame>,
    _: JClass<'frame>,
    handle: jlong,
    now_ms: jlong,
) -> jint {
    call_lazy_env(&mut env, |_| {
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
        engine.for_each_principal(|principal| names.push(principal));
        let array = JObjectArray::<JString>::new(env, names.len(), JString::null())?;
        for (index, principal) in names.iter().enumerate() {
            // Each local reference is given back at once, so that a thousand names do not fill the
            // frame.
            let element = JString::from_str(env, principal.name())?;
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
        // SAFETY: without an engine, no call uses its environment.
        let env = || unsafe { EnvUnowned::from_raw(std::ptr::dangling_mut()) };
        assert_eq!(Java_io_tollgate_NativeEngine_track(env(), none, 0, JObject::null(), 1, 2, 3), 255);
        assert_eq!(Java_io_tollgate_NativeEngine_trackFrom(env(), none, 0, JObject::null(), 1, 2, 3, 4), 255);
        assert_eq!(
            Java_io_tollgate_NativeEngine_waitMsFrom(env(), none, 0, JObject::null(), 1, 2, 3, 4),
            FAULT
        );
        assert_eq!(Java_io_tollgate_NativeEngine_touch(env(), none, 0, JObject::null(), 1, 2, 3), 255);
        assert_eq!(Java_io_tollgate_NativeEngine_remember(env(), none, 0, JObject::null(), 1, 2, 3), 255);
        assert_eq!(Java_io_tollgate_NativeEngine_waitMs(env(), none, 0, JObject::null(), 1, 2, 3), FAULT);
        assert!(!Java_io_tollgate_NativeEngine_contains(env(), none, 0, JObject::null(), 1, 2, 3));
        Java_io_tollgate_NativeEngine_free(none, none, 0);
    }
}
