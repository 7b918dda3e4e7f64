//! Adds layers and the table to a principal's keys, and drops the parts that have expired.

use super::exact_set::ExactSet;
use super::table::Table;
use super::{Exact, Keys};
use crate::ring::{Layer, Window};

impl Keys {
    /// A table that it replaces must have no live key.
    pub(crate) fn set_table(&mut self, table: Table, window: Window) {
        let set = self.set().filter(|set| set.has_live_key(window)).cloned();
        self.exact = Exact::Table(table, set.map(Box::new));
    }

    pub(crate) fn add_layer(&mut self, layer: &Layer, window: Window) {
        debug_assert!(self.ring.is_next(layer, window));
        self.drop_expired(window);
        self.ring.add(layer.clone());
    }

    /// Whether they take memory beyond their principal's own.
    pub(crate) fn has_grown(&self) -> bool {
        !self.ring.is_empty()
            || matches!(&self.exact, Exact::Table(table, set) if table.has_grown() || set.is_some())
    }

    /// Whether [`drop_expired`](Self::drop_expired) would free memory.
    pub(crate) fn has_expired_parts(&self, window: Window) -> bool {
        let has_expired_layer = self.ring.expired(window) > 0;
        let Exact::Table(table, set) = &self.exact else { return has_expired_layer };
        has_expired_layer
            || table.has_expired(window)
            || set.as_ref().is_some_and(|set| !set.has_live_key(window))
    }

    /// Drops the layers and the keys of the exact set that are past their ghost period. A table and
    /// a set beside it go with their last live key.
    pub(crate) fn drop_expired(&mut self, window: Window) {
        self.ring.keep_newest(self.ring.len() - self.ring.expired(window), window);
        match &mut self.exact {
            Exact::Set(set) => set.drop_expired(window),
            Exact::Table(table, set) if table.has_expired(window) => {
                self.exact = Exact::Set(set.take().map_or_else(ExactSet::new, |set| *set));
            }
            Exact::Table(_, set) => _ = set.take_if(|set| !set.has_live_key(window)),
        }
    }
}
