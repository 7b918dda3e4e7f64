//! Chooses the segments of a partition whose compaction was interrupted, as a starting broker does.
//!
//! The log cleaner writes `*.cleaned`, renames that to `*.swap` when it is complete, deletes the
//! old segments, and then removes the suffix. After a crash, a `*.log.swap` may be the only copy.

use super::{File, Finding, FindingKind, Item, Segment, note};

pub(super) const UNFINISHED: &str = "The log cleaner is writing this file. The one that it replaces is read.";

/// Puts complete swap files in place of the segments that they cover. From the offset of the first
/// `*.cleaned` file on, swap files are not complete.
pub(super) fn complete(
    segments: &mut Vec<File>,
    swaps: Vec<File>,
    cleaned_from: u64,
    findings: &mut Vec<Finding>,
) {
    let (swaps, unfinished): (Vec<_>, Vec<_>) =
        swaps.into_iter().partition(|swap| swap.offset < cleaned_from);
    findings.extend(unfinished.iter().map(|file| note(&file.path, FindingKind::Leftover, UNFINISHED)));
    let first = swaps.iter().map(|swap| swap.offset).min();
    let Some((first, last)) = first.zip(swaps.iter().map(last_offset).max()) else { return };
    for file in segments.extract_if(.., |file| (first..=last).contains(&file.offset)) {
        let text = "The log cleaner has replaced this segment. Its *.log.swap is read instead.";
        findings.push(note(&file.path, FindingKind::Leftover, text));
    }
    segments.extend(swaps);
}

/// Damage is reported later, when the file is read for its producers.
fn last_offset(swap: &File) -> u64 {
    let items = Segment::open(&swap.path, false).ok().flatten().into_iter().flatten();
    items.fold(swap.offset, |last, item| match item {
        Item::Batch { header, .. } => header.last_offset().unsigned_abs(),
        Item::Finding(_) => last,
    })
}
