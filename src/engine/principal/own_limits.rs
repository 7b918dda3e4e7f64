//! The limits that a principal has in place of the engine's defaults.

use crate::quota::Quota;

/// The limits that were set for one principal. A field that is `None` means that the default
/// applies.
#[derive(Clone, Copy, Default, PartialEq)]
pub(crate) struct OwnLimits {
    /// The principal's own quota. `Some(None)` means no quota, even if there is a default.
    pub(crate) quota: Option<Option<Quota>>,
    pub(crate) key_limit: Option<u64>,
}

impl OwnLimits {
    /// Returns `true` if any limit is set.
    pub(crate) fn any(self) -> bool {
        self != Self::default()
    }

    /// Returns these limits, with those of `other` where none is set.
    pub(crate) fn or(self, other: Self) -> Self {
        Self { quota: self.quota.or(other.quota), key_limit: self.key_limit.or(other.key_limit) }
    }
}
