//! Fits the next layer into a memory that one principal has to itself.
//!
//! A layer's size is a guess, and live keys are worth more than empty bits. So the layer is cut to
//! the free memory, and leaves some of it to later periods. Evictions begin only when less than a
//! sixteenth of the memory is free.
//!
//! But a period whose first layer was cut must grow, which takes more bits for a key, and leaves
//! even less to the next period. So a steady stream of keys gets its whole first layer. If keys are
//! being lost anyway, it may even evict for that, or the losses would never end.

use super::keys::Keys;
use super::layer::{Layer, BYTES_BESIDE_BLOCKS};
use super::shape::{Shape, Sizing};
use super::window::Window;

/// A growing period leaves this part of the memory free. Nor are its layers cut to less, because
/// each one slows every lookup.
const HEADROOM_DIVISOR: u64 = 32;
/// A period may bring only a few keys, so its first layer may be tiny.
const LEAST_FIRST_BYTES: u64 = 1024;

/// Whether live keys were evicted within the window.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Losses {
    None,
    /// A single burst may have caused them.
    Recent,
    /// They have gone on for a period or more.
    Lasting,
}

/// The next layer, and how many of the newest ones stay beside it.
pub(crate) struct Fit {
    pub(crate) shape: Shape,
    pub(crate) kept_layers: usize,
}

impl Keys {
    /// All layers together may take `limit` bytes. Expired ones never stay.
    pub(crate) fn fit(
        &self,
        mut wanted: Shape,
        sizing: &Sizing,
        limit: u64,
        losses: Losses,
        window: Window,
    ) -> Fit {
        // A burst can lie in two periods. But evictions may have left fewer than three.
        let lasting_keys = self.demand(window).lasting(match losses {
            Losses::None => 3,
            Losses::Recent => 2,
            Losses::Lasting => 1,
        });
        if wanted.growth == 0 && lasting_keys > wanted.capacity {
            wanted = sizing.first_shape(wanted.capacity, lasting_keys);
        }
        let is_steady = lasting_keys >= wanted.capacity / 2;
        let headroom = limit / HEADROOM_DIVISOR;
        let wanted_bytes = Layer::bytes_for(wanted);
        // It evicts until `least` bytes are available, and leaves up to `spared` bytes free.
        let (least, spared) = match wanted.growth {
            0 if is_steady && losses != Losses::None => (wanted_bytes, 0),
            0 if is_steady => (LEAST_FIRST_BYTES, headroom),
            0 => (LEAST_FIRST_BYTES, limit / 2),
            _ if losses == Losses::Lasting => (wanted_bytes, 0),
            _ => (headroom, headroom),
        };
        let available_beside = |kept: &[Layer]| {
            let free = limit.saturating_sub(kept.iter().map(|layer| layer.info.memory.bytes()).sum());
            free - spared.min(free / 2)
        };
        let mut kept = self.ring.live(window);
        while available_beside(kept) < least.min(wanted_bytes) && !kept.is_empty() {
            kept = &kept[..kept.len() - 1];
        }
        let bytes = available_beside(kept).saturating_sub(BYTES_BESIDE_BLOCKS);
        Fit { shape: wanted.cut_to(bytes), kept_layers: kept.len() }
    }
}
