//! Whether the transactional IDs fit into a heap at a start, beside the entries.
//!
//! They cannot leave the heap, but the agent packs the finished ones.

use crate::advise::scan::coordinator::Coordinator;
use crate::advise::scan::on_disk::heap_bytes;
use crate::budget::{Budget, Settings, WIDE_POINTERS_FROM, spare_bytes};

pub const MIB: u64 = 1 << 20;
/// The search for a heap ends here, far above any real one.
const MOST_HEAP_MIB: u64 = 1 << 30;

/// The part of a heap that the IDs and the entries may take together. The rest is for the garbage
/// collector, and for the clean-up, which needs heap for each ID that it deletes.
fn room(heap: u64, cleaner_bytes: u64) -> u64 {
    spare_bytes(heap, cleaner_bytes) / 3 * 2
}

/// The least heap above `too_small` that `fits`, in whole MiB.
pub fn least_heap(too_small: u64, fits: impl Fn(u64) -> bool) -> u64 {
    let mut too_small = (too_small / MIB).min(MOST_HEAP_MIB);
    let mut enough = too_small + 1;
    while enough < MOST_HEAP_MIB && !fits(enough * MIB) {
        too_small = enough;
        enough *= 2;
    }
    while enough - too_small > 1 {
        let middle = too_small.midpoint(enough);
        if fits(middle * MIB) {
            enough = middle;
        } else {
            too_small = middle;
        }
    }
    enough * MIB
}

/// The size in this heap of what takes `bytes` with compressed pointers. Wide pointers add two
/// fifths to an ID, and less to its name and its partitions, so this errs on the large side.
pub fn size_in(heap: u64, bytes: u64) -> u64 {
    if heap >= WIDE_POINTERS_FROM { bytes + bytes * 2 / 5 } else { bytes }
}

/// The most that the IDs take while they load.
pub fn peak_bytes(coordinator: &Coordinator, heap: u64) -> u64 {
    size_in(heap, coordinator.all.heap_bytes + coordinator.passing_bytes) + coordinator.buffer_bytes
}

/// The most that the IDs take while they load, if the agent packs them.
pub fn peak_packed_bytes(coordinator: &Coordinator, heap: u64) -> u64 {
    size_in(heap, coordinator.peak_packed_bytes()) + coordinator.buffer_bytes
}

/// What the entries leave to the IDs, and the heaps with which that is enough.
pub struct Fit {
    pub heap: u64,
    pub room_bytes: u64,
    pub heap_without_agent: u64,
    /// `None` if the agent's budget is switched off.
    pub heap_with_agent: Option<u64>,
}

pub struct IdRoom<'a> {
    pub coordinator: &'a Coordinator,
    pub settings: Settings,
    pub has_budget: bool,
    /// What a start without the agent keeps if no setting is changed.
    pub entries: u64,
    /// Those of them with an open transaction.
    pub open_entries: u64,
    /// What only a start with the agent loads.
    pub packed_entries: u64,
}

impl IdRoom<'_> {
    /// Without the agent.
    pub fn fits_beside(&self, heap: u64, entries: u64) -> bool {
        peak_bytes(self.coordinator, heap) <= self.room_beside(heap, entries)
    }

    pub fn fits_with_agent(&self, heap: u64) -> bool {
        peak_packed_bytes(self.coordinator, heap) <= self.room_with_agent(heap)
    }

    /// For both starts. That without the agent keeps at least `staying` entries. To keep all of
    /// them, it needs `heap_for_entries`.
    pub fn fit(&self, heap: u64, staying: u64, heap_for_entries: u64) -> Fit {
        let mut room_bytes = self.room_beside(heap, staying);
        if self.has_budget && self.bears_entries(heap) && !self.fits_with_agent(heap) {
            room_bytes = room_bytes.min(self.room_with_agent(heap));
        }
        let too_small = heap.max(self.settings.cleaner_bytes);
        let starts_without_agent = |heap| heap >= heap_for_entries && self.fits_beside(heap, self.entries);
        let starts_with_agent = |heap| self.bears_entries(heap) && self.fits_with_agent(heap);
        let with_agent =
            || if starts_with_agent(heap) { heap } else { least_heap(too_small, starts_with_agent) };
        Fit {
            heap,
            room_bytes,
            heap_without_agent: least_heap(too_small, starts_without_agent),
            heap_with_agent: self.has_budget.then(with_agent),
        }
    }

    fn room_beside(&self, heap: u64, entries: u64) -> u64 {
        room(heap, self.settings.cleaner_bytes).saturating_sub(heap_bytes(entries) as u64)
    }

    fn room_with_agent(&self, heap: u64) -> u64 {
        let budget = Budget::new(heap, self.settings);
        room(heap, self.settings.cleaner_bytes)
            .saturating_sub(budget.start_bytes(self.packable(), self.open_entries))
    }

    /// Whether a start with the agent has the heap for what the entries pin.
    pub fn bears_entries(&self, heap: u64) -> bool {
        Budget::new(heap, self.settings).bears(self.packable(), self.open_entries)
    }

    /// The entries of a start with the agent that have no open transaction.
    fn packable(&self) -> u64 {
        self.entries + self.packed_entries - self.open_entries
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::advise::scan::id_table::ID_BYTES;
    use crate::vectors::{number, rows};

    #[test]
    fn an_id_with_wide_pointers_takes_what_it_takes_in_the_agent() {
        let sizes = rows(include_str!("../../../../tests/vectors/sizes.csv"));
        let bytes = size_in(WIDE_POINTERS_FROM, ID_BYTES);
        assert!(sizes.contains(&["transactional_id", "8", &bytes.to_string()]), "{bytes}");
    }

    #[test]
    fn the_ids_need_the_heap_that_the_agent_asks_for() {
        for row in rows(include_str!("../../../../tests/vectors/id-room.csv")) {
            let [cleaner_bytes, id_bytes, heap] = row.map(number);
            assert_eq!(room(heap, cleaner_bytes), id_bytes, "{row:?}");
        }
    }
}
