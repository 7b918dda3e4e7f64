//! Writes the keys of one principal into a snapshot, and restores them.
//!
//! A restore always keeps a table that fits into the prepaid memory.
//!
//! The other keys need more memory. A restore divides them into a list of parts, and drops the end
//! of the list if memory is short. The list has:
//!
//! 1. The table's slices, the newest first.
//! 2. The layers, the newest first.
//!
//! Terms are defined in [`engine`](crate::engine#terms), [`keys`](crate::engine::keys#terms) and
//! [`table`](crate::engine::keys::table#terms).

use super::table::{SLICES_PER_PERIOD, SavedTable, Table};
use super::{EXACT_KEYS, Keys};
use crate::memory::Budget;
use crate::ring::{KeyHash, Layer, Ring, SavedLayer, Window};
use crate::snapshot::{Head, Reader, Writer};

/// A principal's keys as read from a snapshot, before any memory is reserved for them.
pub(crate) struct SavedKeys<'a> {
    /// The saved layers, the newest first.
    layers: Vec<SavedLayer<'a>>,
    pub(crate) table: SavedTable<'a>,
    /// Whether the snapshot had keys in a table. `table` may have listed ones besides.
    pub(crate) had_table: bool,
    /// The bytes that each part needs.
    part_bytes: Vec<u64>,
    /// The number of slices at the start of the list of parts. Only live periods have slices.
    live_slices: usize,
    /// The number of live parts. Any further parts are layers that expired less than a period ago.
    live_parts: usize,
}

impl Keys {
    pub(crate) fn write(&self, writer: &mut Writer, prepaid_keys: u8, window: Window) {
        // Other threads move keys to newer layers while the bits are copied, so read all counts
        // first.
        let counts: Vec<_> = self.ring.counts().collect();
        writer.byte(self.ring.live(window).is_empty().into());
        // The length of the list `small`, which only older releases fill.
        writer.numbers([0]);
        writer.list(counts.into_iter(), |writer, (layer, counts)| {
            layer.write(writer, counts.moved, || counts.recorded);
        });
        Table::write(self.table(), writer, prepaid_keys, window);
    }
}

impl<'a> SavedKeys<'a> {
    /// Reads a principal's keys, or returns `None` if the bytes are invalid. A snapshot before
    /// version 7 does not say for how many keys the principal reserves memory at creation.
    /// `prepaid_keys_for` then gets the number of saved keys, and returns the number to reserve
    /// for.
    pub(crate) fn read(
        reader: &mut Reader<'a>,
        head: Head,
        window: Window,
        prepaid_keys_for: impl Fn(u64) -> u8,
    ) -> Option<Self> {
        let _has_no_live_layer = reader.flag()?;
        let mut entries: Vec<[u64; 2]> = reader.list(Reader::numbers)?;
        let mut layers = reader.list(SavedLayer::read)?;
        layers.reverse();
        let mut table = if reader.version < 5 { SavedTable::default() } else { SavedTable::read(reader)? };
        let of_list = entries.iter_mut().map(|[_, recorded_ms]| recorded_ms);
        let of_layers = layers.iter_mut().map(|layer| &mut layer.start_ms);
        for time_ms in of_list.chain(of_layers).chain(&mut table.starts_ms) {
            *time_ms = head.converted(*time_ms, window.period_ms);
        }
        let had_table = !table.starts_ms.is_empty();
        // A forged snapshot may list more keys than any release did, and loses them.
        let live = entries.into_iter().filter(|&[_, recorded_ms]| window.is_live(recorded_ms));
        let listed = live.map(|[key, recorded_ms]| (KeyHash::new(key, head.seed), recorded_ms));
        table.add_listed(&listed.take(EXACT_KEYS as usize).collect::<Vec<_>>())?;
        if reader.version < 7 {
            table.prepaid_keys = prepaid_keys_for(table.single_page_keys());
        }
        let mut part_bytes = if table.is_prepaid() { Vec::new() } else { table.slice_bytes(window) };
        let live_slices = part_bytes.len();
        // A layer that expired at least a period ago is not restored, so it gets no part.
        let retained = layers.iter().take_while(|layer| window.is_retained(layer.start_ms));
        part_bytes.extend(retained.map(|layer| Layer::bytes_for(layer.shape)));
        let live_parts =
            live_slices + layers.iter().take_while(|layer| window.is_live(layer.start_ms)).count();
        Some(Self { layers, table, had_table, part_bytes, live_slices, live_parts })
    }

    /// Returns the number of saved layers, plus the number of periods in the saved table unless it
    /// is prepaid. The result of a restore counts both as layers.
    pub(crate) fn layers(&self) -> usize {
        // Expired ones count too. A prepaid table is not divided into parts, and adds nothing.
        self.layers.len() + if self.table.is_prepaid() { 0 } else { self.table.starts_ms.len() }
    }

    /// Returns the number of layers among the first `parts` parts, plus the number of periods whose
    /// slices are all among them.
    pub(crate) fn layers_in(&self, parts: usize) -> usize {
        let slices = parts.min(self.live_slices);
        slices / SLICES_PER_PERIOD + (parts - slices)
    }

    /// Returns the number of live keys that a restore of the first `parts` parts leaves out.
    pub(crate) fn keys_beyond(&self, parts: usize) -> u64 {
        let slices = parts.min(self.live_slices);
        let is_cut = slices < self.live_slices;
        let of_table =
            if is_cut { self.table.keys_in(self.live_slices) - self.table.keys_in(slices) } else { 0 };
        let left_out = self.layers[..self.live_parts - self.live_slices].iter().skip(parts - slices);
        left_out.fold(of_table, |sum, layer| sum.saturating_add(layer.counts.held()))
    }

    /// Returns the number of all live keys, including those that belong to no part.
    pub(crate) fn live_keys(&self, window: Window) -> u64 {
        let prepaid_slices = if self.table.is_prepaid() { self.table.live_slices(window) } else { 0 };
        self.keys_beyond(0).saturating_add(self.table.keys_in(prepaid_slices))
    }

    pub(crate) fn has_layers(&self) -> bool {
        !self.layers.is_empty()
    }

    pub(crate) fn is_expired(&self, part: usize) -> bool {
        part >= self.live_parts
    }

    /// Returns the bytes that the part with this index needs, or `None` if there is no such part.
    pub(crate) fn bytes_of(&self, part: usize) -> Option<u64> {
        self.part_bytes.get(part).copied()
    }

    /// Builds the principal's keys, keeping only the first `parts` parts. Returns `None` if the
    /// layers' memory cannot be reserved.
    ///
    /// The caller must still reserve the table's memory.
    pub(crate) fn restore(&self, parts: usize, head: Head, window: Window, budget: &Budget) -> Option<Keys> {
        let slices = parts.min(self.live_slices);
        let empty = |start_ms, shape| {
            Some(Layer::reserved(start_ms, shape, budget.reserve(Layer::bytes_for(shape))?))
        };
        let layers: Vec<_> =
            self.layers[..parts - slices].iter().map(|saved| saved.restore(empty)).collect::<Option<_>>()?;
        let slices = if self.table.is_prepaid() { self.table.live_slices(window) } else { slices };
        let table = self.table.restore(slices, head.taken_ms.min(window.now_ms), window);
        Some(Keys { ring: Ring::of(&layers), table, pending: None })
    }
}
