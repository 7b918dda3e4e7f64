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

/// What was set for one name.
#[derive(Clone)]
struct OwnQuota {
    quota: Option<Quota>,
    /// All later quotas of the name share it.
    place: Arc<Place>,
}

/// What a name with its own quota takes.
struct Place {
    _one_of_the_names: Reservation,
    _memory: NameMemory,
}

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
        let stored = self.quotas.own.update(&name.into(), |before| {
            let place = match before {
                Some(before) => Arc::clone(&before.place),
                None => Arc::new(self.reserve_place(name)?),
            };
            Some(OwnQuota { quota, place })
        });
        if stored.is_none() {
            return Err(self.too_many_names());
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
        for slot in &self.registry.slots {
            slot.change(|old| Some(self.with_quota(old)));
        }
    }

    fn reserve_place(&self, name: &str) -> Option<Place> {
        Some(Place {
            _one_of_the_names: self.quotas.places.reserve(1)?,
            _memory: self.reserve_for_name(BYTES_PER_OWN_QUOTA + name.len() as u64)?,
        })
    }

    fn too_many_names(&self) -> ConfigError {
        let names = self.config.max_principals();
        let bytes = self.config.max_memory_bytes();
        ConfigError {
            field: "names with a quota",
            value: "too many".to_owned(),
            range: format!(
                "at most max_principals = {names}, and fit into half of max_memory_bytes = {bytes}"
            ),
        }
    }

    pub(super) fn apply_quota_of(&self, name: &str) {
        fence(SeqCst); // before the name and its quota are read
        if let Some(id) = self.registry.find(name) {
            self.apply_quota(id);
        }
    }

    /// For a principal that can be found. It is no longer new afterwards.
    pub(super) fn apply_quota(&self, id: PrincipalId) {
        self.registry.change(id, |old| Some(Principal { is_new: false, ..self.with_quota(old) }));
    }

    /// The quota and the time are read after the value, and the value is replaced even if it has
    /// that quota. So a thread that has read an older quota fails with its swap.
    fn with_quota(&self, old: &Principal) -> Principal {
        let own = match old.id {
            PrincipalId::OVERFLOW => None,
            _ => self.quotas.own.get(&old.shared.name, |own| own.quota),
        };
        let quota = own.unwrap_or_else(|| self.quotas.default.load().as_deref().copied());
        let config = self.config.limiter_config();
        let now_ms = self.time.latest_ms();
        let mut next = old.successor();
        next.gate = old.gate.changed(quota, own.is_some(), config, now_ms);
        if let Some(sources) = &mut next.sources {
            let times = next.gate.period_ms(config.window_ms) / old.gate.period_ms(config.window_ms);
            Arc::make_mut(sources).counts.stretch(times, now_ms);
        }
        next
    }
}
