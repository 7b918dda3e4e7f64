//! The [`Principal`] that a host keeps, and how a call finds the engine's state for it.
//!
//! A `Principal` is a name, and the handle under which that name was last found. A call tries the
//! handle first. If it is stale, the call looks the name up, and stores the new handle. A call that
//! records a key also creates the principal if it is missing. No other call does.
//!
//! Terms are defined in [`engine`](crate::engine#terms).

use super::principal::PrincipalId;
use super::{Engine, OwnLimits};
use crate::sync::Ordering::{Acquire, Relaxed, Release};
use crate::sync::{Arc, AtomicU64};
use std::fmt;
use std::hash::{Hash, Hasher};

/// An owner of keys and limits, such as a Kafka user. [`Engine::intern`] returns it.
///
/// Keep it for as long as you like, and share it between threads. If the engine has dropped the
/// idle principal, its next key brings it back. In another engine, such as a restored one, it
/// stands for the same name. Two principals are equal if their names are.
pub struct Principal {
    /// The last handle of the name. It is stored with release and loaded with acquire, so that a
    /// thread that gets the handle sees the limits that the principal had when it was listed.
    handle: AtomicU64,
    /// The name. It is `None` only within a call from Java, which copies the name only if the
    /// handle turns out to be stale.
    name: Option<Arc<str>>,
}

impl Principal {
    #[inline(always)]
    pub(crate) fn new(id: PrincipalId, name: Option<Arc<str>>) -> Self {
        Self { handle: AtomicU64::new(id.0), name }
    }

    /// Returns the principal's name.
    #[must_use]
    pub fn name(&self) -> &str {
        self.name.as_deref().unwrap_or_default()
    }

    /// Returns this principal without its name, so that it does not come back after a sweep. That
    /// keeps a model small.
    #[cfg(tollgate_loom)]
    #[must_use]
    pub fn without_name(&self) -> Self {
        Self::new(self.id(), None)
    }

    /// Returns the last handle, or [`PrincipalId::NONE`] if the last lookup of the name failed.
    #[inline(always)]
    pub(crate) fn id(&self) -> PrincipalId {
        PrincipalId(self.handle.load(Acquire))
    }

    /// Looks the name up with `find`, and stores and returns the result.
    fn update(&self, find: impl FnOnce(&str) -> Option<PrincipalId>) -> Option<PrincipalId> {
        let id = self.name.as_deref().and_then(find);
        self.handle.store(id.unwrap_or(PrincipalId::NONE).0, Release);
        id
    }
}

impl Clone for Principal {
    fn clone(&self) -> Self {
        Self::new(self.id(), self.name.clone())
    }
}

impl PartialEq for Principal {
    fn eq(&self, other: &Self) -> bool {
        self.name == other.name
    }
}

impl Eq for Principal {}

impl Hash for Principal {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.name.hash(state);
    }
}

impl fmt::Debug for Principal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Principal").field(&self.name()).finish()
    }
}

impl Engine {
    /// Returns the principal with this name, and advances the engine's time to `now_ms`.
    ///
    /// The principal takes a place in the engine only with its first key or its own limit. So to
    /// read the statistics of `intern(name)` creates nothing, and keeps no principal from going
    /// idle.
    #[must_use]
    pub fn intern(&self, name: &str, now_ms: u64) -> Principal {
        self.time.advance(now_ms);
        let found = self.registry.load(name.as_bytes(), None);
        match found.as_ref().and_then(|(.., loaded)| loaded.as_deref()) {
            Some(published) => Principal::new(published.id(), Some(Arc::clone(published.name()))),
            None => Principal::new(PrincipalId::NONE, Some(name.into())),
        }
    }

    /// Interns a name and gives it a place without a key, so that a test can race from there.
    /// Returns `None` if there is no room.
    #[cfg(any(test, tollgate_loom))]
    #[must_use]
    pub fn place(&self, name: &str, now_ms: u64) -> Option<Principal> {
        let principal = self.intern(name, now_ms);
        (principal.id() != PrincipalId::NONE || self.find_or_add(&principal).is_some()).then_some(principal)
    }

    /// Drops a principal's table with its keys, as if they had expired. That keeps a model small.
    #[cfg(tollgate_loom)]
    pub fn drop_table(&self, principal: &Principal) {
        self.change(principal.id(), |next, _| next.keys.table.take());
    }

    /// Returns the quota of a principal that has a place. Other readers check their view with a
    /// fence, which would hide a missing ordering from a model.
    #[cfg(tollgate_loom)]
    #[must_use]
    pub fn quota_of(&self, principal: &Principal) -> Option<Option<crate::Quota>> {
        self.with_handle(principal, |id| self.view(id, |view| view.quota_state().quota()))
    }

    /// Returns whether the principal has a place in the engine: it has brought a key or got a limit
    /// of its own, and no sweep has dropped it since. This is far faster than
    /// [`stats`](Self::stats), and keeps no principal from going idle.
    #[must_use]
    pub fn has_place(&self, principal: &Principal) -> bool {
        self.with_handle(principal, |id| self.view(id, |_| ())).is_some()
    }

    /// Calls `visit` with each principal that has a place in the engine, in no particular order.
    pub fn for_each_principal(&self, mut visit: impl FnMut(Principal)) {
        for value in self.principals() {
            visit(Principal::new(value.id, Some(value.name)));
        }
    }

    /// Looks up the handle of a principal by its name. Returns `None` if it has no place.
    #[cold]
    pub(super) fn find(&self, principal: &Principal) -> Option<PrincipalId> {
        principal.update(|name| self.registry.load(name.as_bytes(), None).map(|(id, ..)| id))
    }

    /// Looks up the handle of a principal by its name, and creates the principal if it is missing.
    /// If there is no room, drops idle principals first. Returns `None` if that does not help.
    #[cold]
    pub(super) fn find_or_add(&self, principal: &Principal) -> Option<PrincipalId> {
        principal.update(|name| {
            let id = self.retry_with_sweep(|| self.add(name.into(), OwnLimits::default()).ok_or(())).ok();
            if id.is_none() {
                self.overflow_interns.fetch_add(1, Relaxed);
            }
            id
        })
    }

    /// Runs `call` with the principal's handle, and again with a new one while it returns `None`
    /// for a stale handle. Returns `None` if the principal has no place.
    #[inline(always)]
    pub(super) fn with_handle<T>(
        &self,
        principal: &Principal,
        mut call: impl FnMut(PrincipalId) -> Option<T>,
    ) -> Option<T> {
        let mut id = principal.id();
        loop {
            if let Some(result) = call(id) {
                return Some(result);
            }
            id = self.find(principal)?;
        }
    }
}
