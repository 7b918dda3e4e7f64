//! Writes what a principal remembers into a snapshot, and reads it.

use super::hash::KeyHash;
use super::keys::Keys;
use super::layer::{Layer, SavedLayer};
use super::small::SmallSet;
use super::window::Window;
use crate::memory::Budget;
use crate::snapshot::{Reader, Writer};

impl Keys {
    pub(crate) fn write(&self, writer: &mut Writer, window: Window) {
        self.settle();
        writer.0.push(self.live_layers(window).is_empty().into());
        writer.list(self.small.entries().map(<[_; 2]>::from), Writer::numbers);
        let oldest_first = self.layers.iter().enumerate().rev();
        writer.list(oldest_first, |writer, (index, layer)| layer.write(writer, self.recorded_in(index)));
    }

    /// Reads what is retained and fits, the newest layers first. Also returns how many were saved.
    pub(crate) fn read(
        reader: &mut Reader<'_>,
        window: Window,
        seed: u64,
        budget: &Budget,
    ) -> Option<(Self, usize)> {
        let _has_no_live_layer = reader.flag()?;
        let entries = reader.list(Reader::numbers)?;
        let saved_layers = reader.list(SavedLayer::read)?;
        let layers = restore_layers(&saved_layers, window, budget);
        let mut small = SmallSet::new();
        for [key, recorded_ms] in entries {
            // Older releases left a key in the set when they recorded it again in a layer.
            let mut newer = layers.iter().take_while(|layer| layer.start_ms > recorded_ms);
            let has_moved = newer.any(|layer| layer.contains(KeyHash::new(key, seed)));
            let then = Window { now_ms: recorded_ms, ..window };
            // A forged snapshot may hold more entries than a set, and loses them.
            if window.is_retained(recorded_ms) && !has_moved && small.has_room_for(key, then) {
                small.record(key, then);
            }
        }
        Some((Self::holding(layers, small), saved_layers.len()))
    }
}

fn restore_layers(oldest_first: &[SavedLayer<'_>], window: Window, budget: &Budget) -> Vec<Layer> {
    let mut layers = Vec::new();
    for saved in oldest_first.iter().rev().take_while(|saved| window.is_retained(saved.start_ms)) {
        let Some(memory) = budget.reserve(Layer::bytes_for(saved.shape)) else { break };
        layers.push(saved.restore(memory));
    }
    layers
}
