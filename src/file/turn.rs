//! Lets the saves of one process to one path run one at a time, in the order in which they came.
//!
//! A plain lock would not do. A timer that saves without a pause could keep the save at shutdown
//! waiting for ever. And the child of a `fork()` would wait for a thread that it does not have.

use crate::sync::{Arc, OnceLock, Swap};
use std::path::PathBuf;

/// The saves that run or wait, the oldest first. An empty list is `None`, so that a leak checker
/// finds nothing when the host ends.
static SAVES: OnceLock<Swap<Vec<Arc<Save>>>> = OnceLock::new();

struct Save {
    process: u32,
    path: PathBuf,
    ended: OnceLock<()>,
}

/// The next save to the path begins when this is dropped.
pub(super) struct Turn(Arc<Save>);

impl Turn {
    pub(super) fn wait_for(path: PathBuf) -> Self {
        let own = Arc::new(Save { process: std::process::id(), path, ended: OnceLock::new() });
        let previous = change(|saves| {
            // The child of a `fork()` also finds those of its parent.
            saves.retain(|save| save.process == own.process);
            let previous = saves.iter().rfind(|save| save.path == own.path).cloned();
            saves.push(Arc::clone(&own));
            previous
        });
        if let Some(previous) = previous {
            previous.ended.wait();
        }
        Self(own)
    }
}

impl Drop for Turn {
    fn drop(&mut self) {
        change(|saves| saves.retain(|save| !Arc::ptr_eq(save, &self.0)));
        self.0.ended.get_or_init(|| ());
    }
}

/// Edits a copy of the list, and begins again if another save was faster.
fn change<T>(edit: impl Fn(&mut Vec<Arc<Save>>) -> T) -> T {
    let cell = SAVES.get_or_init(|| Swap::new(None));
    loop {
        let loaded = cell.load();
        let mut saves = loaded.as_deref().cloned().unwrap_or_default();
        let result = edit(&mut saves);
        if cell.replace(&loaded, (!saves.is_empty()).then(|| Arc::new(saves))) {
            return result;
        }
    }
}
