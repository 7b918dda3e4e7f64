//! Writes what a principal remembers into a snapshot, and reads it.
//!
//! What is saved has *parts*: the slices of the table's periods, and then the layers, each the
//! newest first. A restore that is short of memory keeps only the first ones. An exact set or a
//! small table is no part, because its principal has paid for it.

use super::exact_set::ExactSet;
use super::table::{SavedTable, Table, SLICES_PER_PERIOD};
use super::{Exact, Keys};
use crate::memory::Budget;
use crate::ring::{KeyHash, Layer, Ring, SavedLayer, Window};
use crate::snapshot::{Head, Reader, Writer};

/// A principal's keys in a snapshot, before they take memory.
pub(crate) struct SavedKeys<'a> {
    set: ExactSet,
    /// The newest first.
    layers: Vec<SavedLayer<'a>>,
    pub(crate) table: SavedTable<'a>,
    /// The bytes of each part that is live or has just expired.
    part_bytes: Vec<u64>,
    /// How many of these parts are slices of the table.
    live_slices: usize,
    /// How many of these parts are live. The others have expired less than a layer period ago.
    live_parts: usize,
}

impl Keys {
    pub(crate) fn write(&self, writer: &mut Writer, prepaid_keys: u8, window: Window) {
        // Keys move on while the bits are copied, so all counts are read first.
        let counts: Vec<_> = self.ring.counts().collect();
        writer.byte(self.ring.live(window).is_empty().into());
        writer.list(self.set().into_iter().flat_map(ExactSet::entries).map(<[_; 2]>::from), Writer::numbers);
        writer.list(counts.into_iter(), |writer, (layer, counts)| {
            layer.write(writer, counts.moved, || counts.recorded);
        });
        Table::write(self.table(), writer, prepaid_keys, window);
    }
}

impl<'a> SavedKeys<'a> {
    /// `prepaid_keys_for` tells what a principal with so many keys pays for, before version 7.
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
        let of_set = entries.iter_mut().map(|[_, recorded_ms]| recorded_ms);
        let of_layers = layers.iter_mut().map(|layer| &mut layer.start_ms);
        for time_ms in of_set.chain(of_layers).chain(&mut table.starts_ms) {
            *time_ms = head.converted(*time_ms, window.period_ms);
        }
        let mut set = ExactSet::new();
        for [key, recorded_ms] in entries {
            // A forged snapshot may hold more entries than a set, and loses them.
            if window.is_retained(recorded_ms) && set.can_record(key, window.at(recorded_ms)) {
                set.record(key, window.at(recorded_ms));
            }
        }
        if reader.version < 7 {
            // An exact set takes the memory of a full one.
            let keys = if set.has_live_key(window) { u64::MAX } else { table.single_page_keys() };
            table.prepaid_keys = prepaid_keys_for(keys);
        }
        let mut part_bytes = if table.is_prepaid() { Vec::new() } else { table.slice_bytes(window) };
        let live_slices = part_bytes.len();
        let retained = layers.iter().take_while(|layer| window.is_retained(layer.start_ms));
        part_bytes.extend(retained.map(|layer| Layer::bytes_for(layer.shape)));
        let live_parts =
            live_slices + layers.iter().take_while(|layer| window.is_live(layer.start_ms)).count();
        Some(Self { set, layers, table, part_bytes, live_slices, live_parts })
    }

    /// All layers, expired ones too. A period of a large table counts as one.
    pub(crate) fn layers(&self) -> usize {
        self.layers.len() + if self.table.is_prepaid() { 0 } else { self.table.starts_ms.len() }
    }

    /// How many of those the first `parts` hold whole.
    pub(crate) fn layers_in(&self, parts: usize) -> usize {
        let slices = parts.min(self.live_slices);
        slices / SLICES_PER_PERIOD + (parts - slices)
    }

    pub(crate) fn is_expired(&self, part: usize) -> bool {
        part >= self.live_parts
    }

    /// The bytes of a part. `None` if it is no longer retained, or there is no such part.
    pub(crate) fn bytes_of(&self, part: usize) -> Option<u64> {
        self.part_bytes.get(part).copied()
    }

    /// The keys with the first `parts`. The layers reserve their memory here, and the table later.
    pub(crate) fn restore(&self, parts: usize, head: Head, window: Window, budget: &Budget) -> Option<Keys> {
        let slices = parts.min(self.live_slices);
        let empty = |start_ms, shape| {
            Some(Layer::reserved(start_ms, shape, budget.reserve(Layer::bytes_for(shape))?))
        };
        let layers: Vec<_> =
            self.layers[..parts - slices].iter().map(|saved| saved.restore(empty)).collect::<Option<_>>()?;
        let slices = if self.table.is_prepaid() { self.table.live_slices(window) } else { slices };
        let table = self.table.restore(slices, head.taken_ms.min(window.now_ms), window);
        let mut set = self.set.clone();
        for (key, recorded_ms) in self.set.entries() {
            let hash = KeyHash::new(key, head.seed);
            // Older releases left a key in the set when they recorded it again in a layer.
            let mut newer = layers.iter().take_while(|layer| layer.start_ms > recorded_ms);
            // And a key may have moved to the table while the snapshot was written.
            let is_in_table = table.as_ref().is_some_and(|table| table.find(hash, window).is_some());
            if is_in_table || newer.any(|layer| layer.contains(hash)) {
                set.remove(key);
            }
        }
        let mut keys = Keys { ring: Ring::of(&layers), exact: Exact::Set(set), pending: None };
        if let Some(table) = table {
            keys.set_table(table, window);
        }
        Some(keys)
    }
}
