//! The replay that follows if Kafka rejects a producer snapshot as too long.
//!
//! The files do not show which Kafka will start. So a [`Restart`] assumes one that replays, and this
//! module adds what holds for the others.

use serde::Serialize;

use super::Restart;
use crate::kafka_log::producer_snapshot::{LIMITED_VERSIONS, MAX_ENTRIES};
use crate::report::Report;
use crate::text::{count, duration, thousands};

/// The object `restart.replay` of the JSON output.
#[derive(Serialize)]
pub struct Replay {
    partitions: u64,
    /// The entries that come from the replay, and so stay whatever the expiration is.
    pub entries: u64,
    other_versions: OtherVersions,
}

/// The fields of the same names in [`Restart`], for a Kafka that loads a snapshot of any length.
#[derive(Serialize)]
struct OtherVersions {
    entries: u64,
    fits: Option<bool>,
    producer_id_expiration_ms: Option<u64>,
    wait_ms: u64,
}

impl Replay {
    pub fn new(partitions: u64, entries: u64, without_replay: &Restart) -> Self {
        let &Restart { entries: kept, fits, producer_id_expiration_ms, wait_ms, .. } = without_replay;
        let other_versions = OtherVersions { entries: kept, fits, producer_id_expiration_ms, wait_ms };
        Self { partitions, entries, other_versions }
    }

    pub fn report(&self, report: &mut Report) {
        report.paragraph(format!(
            "The restart meets a snapshot of over {} entries in {}. {LIMITED_VERSIONS} delete such a snapshot, and \
             replay the log. They then keep {} entries from it, expired or not, and forget the producers whose \
             batches are gone. This report assumes such a version, and later ones may do the same.",
            thousands(MAX_ENTRIES),
            count(self.partitions, "partition"),
            thousands(self.entries)
        ));
        report.paragraph(self.other_versions.text());
    }
}

impl OtherVersions {
    fn text(&self) -> String {
        let verdict = match (self.fits, self.producer_id_expiration_ms) {
            (None, _) => String::new(),
            (Some(true), _) => " That fits into the heap.".to_owned(),
            (Some(false), None) => " That needs a larger heap, too.".to_owned(),
            (Some(false), Some(expiration_ms)) if self.wait_ms == 0 => {
                format!(" For it, an expiration of {} is enough.", duration(expiration_ms))
            }
            (Some(false), Some(expiration_ms)) => format!(
                " For it, an expiration of {} is enough, after a stop of {}.",
                duration(expiration_ms),
                duration(self.wait_ms)
            ),
        };
        format!("A Kafka without that limit keeps {} entries in all.{verdict}", thousands(self.entries))
    }
}
