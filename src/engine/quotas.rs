//! Keeps the default quota and the quotas of names, and applies them to principals.
//!
//! One thread stores a quota and then looks for its principals. Another one stores a principal and
//! then looks for its quota. Each has a sequentially consistent fence in between, so at least one
//! of them finds what the other has stored, and applies the quota.

use super::names::Names;
use super::{Engine, Principal, PrincipalId};
use crate::memory::{Budget, NameMemory, Reservation};
use crate::sync::{fence, Arc, Ordering::SeqCst, Swap};
use crate::{config::Config, error::ConfigError, quota::Quota};

/// The bytes of a name with its own quota: key, value, and their place in the map.
const BYTES_PER_OWN_QUOTA: u64 = 256;

/// A name's quota, and its place and memory, which all later quotas of the name share.
type OwnQuota = (Option<Quota>, Arc<(Reservation, NameMemory)>);

pub(super) struct Quotas {
    default: Swap<Quota>,
    /// Their principals may come and go.
    own: Names<OwnQuota>,
    /// Its limit is a number of names, not of bytes.
    places: Budget,
}

impl Quotas {
    pub(super) fn new(config: &Config) -> Self {
        Self {
            default: Swap::new(config.default_quota()),
            own: Names::new(config.max_principals(), config.seed()),
            places: Budget::new(config.max_principals().into()),
        }
    }
}

impl Engine {
    /// Sets the quota of a name, whether it is interned or not. `None` means no limit.
    ///
    /// The quota holds from the next call. It starts with the tokens that the last quota left, even
    /// if the name had no limit in between.
    ///
    /// # Errors
    /// Returns an error if `max_principals` names have a quota already, or if there is no memory
    /// for one more.
    pub fn set_quota(&self, name: &str, quota: Option<Quota>, now_ms: u64) -> Result<(), ConfigError> {
        self.time.advance(now_ms);
        let reserve = || {
            let place = self.quotas.places.reserve(1)?;
            Some(Arc::new((place, self.reserve_for_name(BYTES_PER_OWN_QUOTA + name.len() as u64)?)))
        };
        let next = |own: Option<&OwnQuota>| Some((quota, own.map(|own| own.1.clone()).or_else(reserve)?));
        if self.quotas.own.update(&name.into(), next).is_none() {
            let (names, bytes) = (self.config.max_principals(), self.config.max_memory_bytes());
            let range =
                format!("at most max_principals = {names}, and fit into half of max_memory_bytes = {bytes}");
            return Err(ConfigError { field: "names with a quota", value: "too many".to_owned(), range });
        }
        self.apply_quota_of(name);
        Ok(())
    }

    /// Removes the quota of a name, which puts it back under the default quota.
    pub fn clear_quota(&self, name: &str, now_ms: u64) {
        self.time.advance(now_ms);
        self.quotas.own.update(&name.into(), |_| None);
        self.apply_quota_of(name);
    }

    /// Sets the quota of the overflow gate, and of all names that have none of their own. `None`
    /// means no limit.
    ///
    /// This visits every principal. When it returns, the quota holds for all of them.
    pub fn set_default_quota(&self, quota: Option<Quota>, now_ms: u64) {
        self.time.advance(now_ms);
        self.quotas.default.store(quota);
        fence(SeqCst); // before the slots are read
        self.registry.slots.iter().for_each(|slot| _ = slot.change(|old| Some(self.with_quota(old))));
    }

    pub(super) fn apply_quota_of(&self, name: &str) {
        fence(SeqCst); // before the name and its quota are read
        self.registry.find(name).inspect(|&id| self.apply_quota(id));
    }

    /// For a principal that can be found. It is no longer new afterwards.
    pub(super) fn apply_quota(&self, id: PrincipalId) {
        self.registry.change(id, |old| Some(Principal { is_new: false, ..self.with_quota(old) }));
    }

    /// The quota and the time are read after the value, and the value is replaced even if it has
    /// that quota. So a thread that has read an older quota fails with its swap.
    fn with_quota(&self, old: &Principal) -> Principal {
        let own =
            self.quotas.own.get(&old.shared.name, |own| own.0).filter(|_| old.id != PrincipalId::OVERFLOW);
        let quota = own.unwrap_or_else(|| self.quotas.default.load().as_deref().copied());
        let (terms, now_ms) = (self.config.limiter_config(), self.time.latest_ms());
        let gate = old.gate.changed(quota, own.is_some(), terms, now_ms);
        let times = gate.period_ms(terms.window_ms) / old.gate.period_ms(terms.window_ms);
        let sources = old.sources.as_ref().map(|it| Arc::new((it.0.stretched(times, now_ms), it.1.clone())));
        Principal { gate, sources, ..old.clone() }
    }
}
