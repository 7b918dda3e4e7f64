//! Lets the engine decide about an `io.tollgate.Principal`.
//!
//! Java passes the object, and the handle that is in it. To copy the name would take longer than a
//! whole call, so a call first runs without it. Only if the handle is stale does the call run again
//! with the name, and store the new handle in the object.

use super::boundary::call_with_env;
use crate::Principal;
use crate::engine::PrincipalId;
use jni::objects::{JObject, JString};
use jni::sys::jlong;
use jni::{EnvUnowned, jni_sig, jni_str};

/// Returns a second reference to the environment of the running native method.
fn copy_of<'frame>(env: &EnvUnowned<'frame>) -> EnvUnowned<'frame> {
    // SAFETY: the pointer is valid on this thread for all of `'frame`, and the copy can leave
    // neither.
    unsafe { EnvUnowned::from_raw(env.as_raw()) }
}

/// Runs `call` for the Java principal `object`, whose handle is `id`, and returns its answer.
#[inline(always)]
pub(super) fn ask<T>(
    env: &EnvUnowned<'_>,
    object: &JObject<'_>,
    id: jlong,
    mut call: impl FnMut(&Principal) -> T,
) -> T {
    let unnamed = Principal::new(PrincipalId(id as u64), None);
    let answer = call(&unnamed);
    if unnamed.id() != PrincipalId::NONE {
        return answer;
    }
    // Without an answer an exception is pending, so Java sees no result.
    ask_by_name(env, object, call).unwrap_or(answer)
}

#[cold]
#[inline(never)]
fn ask_by_name<T>(
    env: &EnvUnowned<'_>,
    object: &JObject<'_>,
    call: impl FnOnce(&Principal) -> T,
) -> Option<T> {
    let principal = call_with_env(&mut copy_of(env), |env| {
        let name = env.get_field(object, jni_str!("name"), jni_sig!("Ljava/lang/String;"))?.l()?;
        let name = env.cast_local::<JString<'_>>(name)?;
        let principal = Principal::new(PrincipalId::NONE, Some(name.try_to_string(env)?.into()));
        // A call with many keys may come here for each chunk.
        env.delete_local_ref(name);
        Ok(Some(principal))
    })?;
    // Outside of `call_with_env`, so that a panic in a hot call becomes a Fault, not an exception.
    let answer = call(&principal);
    let id = principal.id().0 as jlong;
    call_with_env(&mut copy_of(env), |env| {
        Ok(env.set_field(object, jni_str!("handle"), jni_sig!("J"), id.into())?)
    });
    Some(answer)
}
