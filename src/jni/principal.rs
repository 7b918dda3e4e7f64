//! Lets the engine decide about an `io.tollgate.Principal`.
//!
//! Java passes the object, and the handle that is in it. To copy the name would take longer than a
//! whole call, so a call first runs without it. Only if the handle is stale does the call run again
//! with the name, and store the new handle in the object.

use super::boundary::{JavaResult, with_env};
use crate::Principal;
use crate::engine::PrincipalId;
use jni::objects::{JObject, JString};
use jni::sys::jlong;
use jni::{EnvUnowned, jni_sig, jni_str};

/// Runs `call` for the Java principal `object`, whose handle is `id`, and returns its answer.
#[inline(always)]
pub(super) fn ask<T>(
    env: &EnvUnowned<'_>,
    object: &JObject<'_>,
    id: u64,
    mut call: impl FnMut(&Principal) -> T,
) -> JavaResult<T> {
    let unnamed = Principal::new(PrincipalId(id), None);
    let answer = call(&unnamed);
    if unnamed.id() == PrincipalId::NONE { ask_by_name(env, object, call) } else { Ok(answer) }
}

/// Runs `call` for the Java principal `object`, whose handle is stale.
#[cold]
#[inline(never)]
pub(super) fn ask_by_name<T>(
    env: &EnvUnowned<'_>,
    object: &JObject<'_>,
    call: impl FnOnce(&Principal) -> T,
) -> JavaResult<T> {
    with_env(env, |env| {
        let name = env.get_field(object, jni_str!("name"), jni_sig!("Ljava/lang/String;"))?.l()?;
        let name = env.cast_local::<JString<'_>>(name)?;
        let principal = Principal::new(PrincipalId::NONE, Some(name.try_to_string(env)?.into()));
        // A call with many keys may come here for each chunk.
        env.delete_local_ref(name);
        let answer = call(&principal);
        env.set_field(object, jni_str!("handle"), jni_sig!("J"), (principal.id().0 as jlong).into())?;
        Ok(answer)
    })
}
