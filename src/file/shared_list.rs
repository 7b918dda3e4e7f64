//! A short list for a `static`. It takes no lock, so the child of a `fork()` can use it.

use crate::sync::{Arc, OnceLock, Swap};

/// An empty list is `None` in the cell, so that a leak checker finds nothing when the host ends.
pub(super) struct SharedList<T>(OnceLock<Swap<Vec<T>>>);

impl<T: Clone> SharedList<T> {
    pub(super) const fn new() -> Self {
        Self(OnceLock::new())
    }

    pub(super) fn any(&self, matches: impl Fn(&T) -> bool) -> bool {
        self.0.get().is_some_and(|cell| cell.load().as_deref().is_some_and(|items| items.iter().any(matches)))
    }

    /// Edits a copy of the list, and begins again if another thread was faster.
    pub(super) fn change<R>(&self, edit: impl Fn(&mut Vec<T>) -> R) -> R {
        let cell = self.0.get_or_init(|| Swap::new(None));
        loop {
            let loaded = cell.load();
            let mut items = loaded.as_deref().cloned().unwrap_or_default();
            let result = edit(&mut items);
            if cell.replace(&loaded, (!items.is_empty()).then(|| Arc::new(items))) {
                return result;
            }
        }
    }
}
