//! Collects what is odd about the files, in limited memory.

use std::collections::BTreeMap;

use crate::kafka_log::{Finding, FindingKind};

/// Findings of each kind that are listed. All are counted.
const MOST_OF_A_KIND: u64 = 1_000;

#[derive(Default)]
pub struct Findings {
    pub listed: Vec<Finding>,
    pub by_kind: BTreeMap<FindingKind, u64>,
}

impl Findings {
    pub fn add(&mut self, finding: Finding) {
        let count = self.by_kind.entry(finding.kind).or_default();
        *count += 1;
        if *count <= MOST_OF_A_KIND {
            self.listed.push(finding);
        }
    }

    /// Keeps only those that mean that something was not read.
    pub fn skips(mut self) -> Self {
        self.listed.retain(|finding| finding.kind.is_skip());
        self.by_kind.retain(|kind, _| kind.is_skip());
        self
    }

    pub fn merge(&mut self, other: Findings) {
        other.listed.into_iter().for_each(|finding| self.add(finding));
        for (kind, count) in other.by_kind {
            *self.by_kind.entry(kind).or_default() += count.saturating_sub(MOST_OF_A_KIND);
        }
    }
}
