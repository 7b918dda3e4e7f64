//! Lets the saves of one process to one path run one at a time, in the order in which they came.
//!
//! A plain lock would not do. A timer that saves without a pause could keep the save at shutdown
//! waiting for ever. And the child of a `fork()` would wait for a thread that it does not have.

use super::shared_list::SharedList;
use crate::sync::{Arc, OnceLock};
use std::path::PathBuf;

/// The saves that run or wait, the oldest first.
static SAVES: SharedList<Arc<Save>> = SharedList::new();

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
        let previous = SAVES.change(|saves| {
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
        SAVES.change(|saves| saves.retain(|save| !Arc::ptr_eq(save, &self.0)));
        self.0.ended.get_or_init(|| ());
    }
}
