//! Writes what a principal remembers into a snapshot, and reads it.
//!
//! What is saved has *parts*: the slices of the table's periods, and then the layers, each the
//! newest first. A restore that is short of memory keeps only the first ones.

use super::table::SavedTable;
use super::{Keys, SmallSet, Table, SLICES};
use crate::memory::Budget;
use crate::ring::{KeyHash, Layer, Ring, SavedLayer, Window};
use crate::snapshot::{Reader, Writer};
use crate::sync::Arc;

/// A principal's keys in a snapshot, before they take memory.
pub(crate) struct SavedKeys<'a> {
    /// Each key of the exact set, and when it was recorded.
    entries: Vec<[u64; 2]>,
    /// The newest first.
    layers: Vec<SavedLayer<'a>>,
    table: SavedTable<'a>,
    /// The bytes of each part that has not expired.
    costs: Vec<u64>,
    /// How many of these parts are slices of the table.
    live_slices: usize,
}

impl Keys {
    pub(crate) fn write(&self, writer: &mut Writer, window: Window) {
        self.settle();
        // Keys move on while the bits are copied, so all counts are read first.
        let counts: Vec<_> = self.ring.counts().collect();
        writer.byte(self.ring.live(window).is_empty().into());
        writer.list(self.small.entries().map(<[_; 2]>::from), Writer::numbers);
        writer.list(counts.into_iter(), |writer, (layer, counts)| {
            layer.write(writer, counts.moved, || counts.recorded);
        });
        Table::write(self.table.as_deref(), writer, window);
    }
}

impl<'a> SavedKeys<'a> {
    /// `converted` turns the time of a record into the one that it gets under the new settings.
    pub(crate) fn read(
        reader: &mut Reader<'a>,
        window: Window,
        converted: impl Fn(u64) -> u64,
    ) -> Option<Self> {
        let _has_no_live_layer = reader.flag()?;
        let mut entries: Vec<[u64; 2]> = reader.list(Reader::numbers)?;
        let mut layers = reader.list(SavedLayer::read)?;
        layers.reverse();
        let mut table = if reader.version < 5 { SavedTable::default() } else { SavedTable::read(reader)? };
        let of_set = entries.iter_mut().map(|[_, recorded_ms]| recorded_ms);
        let of_layers = layers.iter_mut().map(|layer| &mut layer.start_ms);
        for time_ms in of_set.chain(of_layers).chain(&mut table.starts_ms) {
            *time_ms = converted(*time_ms);
        }
        let mut costs = table.costs(window);
        let live_slices = costs.len();
        let retained = layers.iter().take_while(|layer| window.is_retained(layer.start_ms));
        costs.extend(retained.map(|layer| Layer::bytes_for(layer.shape)));
        Some(Self { entries, layers, table, costs, live_slices })
    }

    /// All layers, expired ones too. A period of the table counts as one.
    pub(crate) fn layers(&self) -> usize {
        self.table.starts_ms.len() + self.layers.len()
    }

    /// How many of those the first `parts` hold whole.
    pub(crate) fn layers_in(&self, parts: usize) -> usize {
        let slices = parts.min(self.live_slices);
        slices / SLICES + (parts - slices)
    }

    /// The bytes of a part. `None` if it has expired, or there is no such part.
    pub(crate) fn cost_of(&self, part: usize) -> Option<u64> {
        self.costs.get(part).copied()
    }

    /// The exact set and the first `parts`, for which the budget must have room.
    pub(crate) fn restore(&self, parts: usize, window: Window, seed: u64, budget: &Budget) -> Option<Keys> {
        let slices = parts.min(self.live_slices);
        let table = self.table.restore(slices, window, budget);
        let empty = |start_ms, shape| {
            Some(Layer::reserved(start_ms, shape, budget.reserve(Layer::bytes_for(shape))?))
        };
        let layers: Vec<_> =
            self.layers[..parts - slices].iter().map(|saved| saved.restore(empty)).collect::<Option<_>>()?;
        let mut small = SmallSet::new();
        for &[key, recorded_ms] in &self.entries {
            let hash = KeyHash::new(key, seed);
            // Older releases left a key in the set when they recorded it again in a layer.
            let mut newer = layers.iter().take_while(|layer| layer.start_ms > recorded_ms);
            let is_in_layer = newer.any(|layer| layer.contains(hash));
            // And a key may have moved to the table while the snapshot was written.
            let is_in_table = table.as_ref().is_some_and(|table| table.recorded_ms(hash).is_some());
            let then = Window { now_ms: recorded_ms, ..window };
            // A forged snapshot may hold more entries than a set, and loses them.
            if window.is_retained(recorded_ms)
                && !is_in_layer
                && !is_in_table
                && small.has_room_for(key, then)
            {
                small.record(key, then);
            }
        }
        let mut keys = Keys::holding(Ring::of(&layers), small);
        keys.table = table.map(Arc::new);
        Some(keys)
    }
}
