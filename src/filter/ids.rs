//! What a principal remembers at one moment.
//!
//! | a principal with | new IDs go to |
//! |---|---|
//! | up to 64 live IDs | the exact set |
//! | more | the newest layer; the exact set stays for reading until its IDs have expired |
//!
//! Expiry is by age, so it needs no write. A layer is live for a window W from its start. For one
//! more period it is a ghost, in which only new IDs are looked up. After that, the next change
//! drops it. All layers of a period have the same start and expire together. So an ID recorded at
//! `t < start + W/L` is known until `start + W`, which is after `t + W(L-1)/L`.
//!
//! # The pending ID
//! A value is published in one step, but the bits of an ID that it adds to a layer can't be set in
//! the same step. So the value names that ID, and it counts as recorded. Whoever replaces the value
//! first sets the bits ([`settle`](Ids::settle)).

use super::hash::{Hasher, Lookup, PidHash};
use super::layer::Layer;
use super::shape::{Shape, Sizing};
use super::small::{SmallSet, SMALL_CAPACITY};
use super::window::Window;
use crate::memory::Reservation;
use crate::snapshot::{Reader, Restored, Writer};
use crate::stats::Stats;
use crate::sync::Arc;

#[derive(Clone)]
pub(crate) struct Ids {
    /// `None` is the empty set.
    small: Option<Arc<SmallSet>>,
    newest: Option<Arc<Layer>>,
    /// The newest first.
    older: Option<Arc<[Arc<Layer>]>>,
    /// An ID of the newest layer whose bits may not be set yet.
    pending: Option<PidHash>,
}

/// Whether an ID is known.
pub(crate) enum Found<'a> {
    /// Recorded within the last layer period.
    Recent,
    /// Recorded earlier, in this layer or in the exact set. It must be recorded again, or it is
    /// forgotten while it is in use.
    Older(Option<&'a Layer>),
    Absent,
}

/// How many IDs more than it has room for a layer takes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Overfill {
    None,
    /// As many again, while another thread makes the next layer.
    Double,
    /// Any number, because there is no memory for another layer. An overfull one has more false
    /// positives, which let traffic pass.
    Any,
}

impl Ids {
    /// Allocates the exact set, because its memory counts from now on.
    pub(crate) fn new() -> Self {
        Self { small: Some(Arc::new(SmallSet::new())), newest: None, older: None, pending: None }
    }

    /// The newest first.
    fn layers(&self) -> impl DoubleEndedIterator<Item = &Arc<Layer>> {
        self.newest.iter().chain(self.older.as_deref().unwrap_or_default())
    }

    fn live_layers(&self, now_ms: u64, window: Window) -> impl Iterator<Item = &Arc<Layer>> {
        self.layers().take_while(move |layer| window.is_live(layer.start_ms(), now_ms))
    }

    /// Whether an ID is in the newest layer, and that is of this period. So it is for nearly all
    /// calls. Wait-free.
    #[inline]
    pub(crate) fn is_in_newest(&self, lookup: Lookup, window: Window) -> bool {
        self.newest.as_ref().is_some_and(|newest| {
            window.is_recent(newest.start_ms(), lookup.now_ms) && newest.contains(lookup.hash)
        })
    }

    pub(crate) fn find(&self, lookup: Lookup, window: Window) -> Found<'_> {
        let Lookup { pid, hash, now_ms } = lookup;
        let is_pending = self.pending == Some(hash);
        // A loop, because adapters are not inlined here. If the ID is pending, it is in the newest
        // layer.
        for layer in self.layers() {
            if !window.is_live(layer.start_ms(), now_ms) {
                break;
            }
            if is_pending || layer.contains(hash) {
                let is_recent = window.is_recent(layer.start_ms(), now_ms);
                return if is_recent { Found::Recent } else { Found::Older(Some(layer)) };
            }
        }
        match self.small.as_ref().and_then(|small| small.recorded_ms(pid)) {
            Some(recorded_ms) if window.is_recent(recorded_ms, now_ms) => Found::Recent,
            Some(recorded_ms) if window.is_live(recorded_ms, now_ms) => Found::Older(None),
            _ => Found::Absent,
        }
    }

    /// Whether an absent ID is in what expired less than a period ago. If so, it was forgotten too
    /// soon.
    pub(crate) fn is_ghost(&self, lookup: Lookup, window: Window) -> bool {
        let Lookup { pid, hash, now_ms } = lookup;
        let is_ghost = |start_ms| window.is_ghost(start_ms, now_ms);
        self.layers().any(|layer| is_ghost(layer.start_ms()) && layer.contains(hash))
            || self.small.as_ref().and_then(|small| small.recorded_ms(pid)).is_some_and(is_ghost)
    }

    /// The newest layer, if it is of this period.
    pub(crate) fn recent_layer(&self, now_ms: u64, window: Window) -> Option<&Layer> {
        self.newest.as_deref().filter(|newest| window.is_recent(newest.start_ms(), now_ms))
    }

    /// The layer that takes an ID now, if there is one.
    pub(crate) fn writable(&self, now_ms: u64, window: Window, overfill: Overfill) -> Option<&Layer> {
        self.recent_layer(now_ms, window).filter(|newest| match overfill {
            Overfill::None => !newest.is_full(),
            Overfill::Double => newest.recorded() / 2 < newest.shape().capacity,
            Overfill::Any => true,
        })
    }

    /// What is remembered after an ID is recorded. `None` if that takes another layer. `made` is
    /// one that was made for this ID.
    pub(crate) fn with(
        &self,
        lookup: Lookup,
        window: Window,
        overfill: Overfill,
        made: Option<&Arc<Layer>>,
    ) -> Option<Self> {
        let Lookup { pid, hash, now_ms } = lookup;
        if self.writable(now_ms, window, overfill).is_some() {
            return Some(Self { pending: Some(hash), ..self.clone() });
        }
        if self.live_layers(now_ms, window).next().is_none() {
            let with = |small: &SmallSet| small.with(pid, now_ms, window);
            if let Some(small) = self.small.as_deref().map_or_else(|| with(&SmallSet::new()), with) {
                return Some(Self { small: Some(Arc::new(small)), pending: None, ..self.clone() });
            }
        }
        let growth =
            self.recent_layer(now_ms, window).map_or(0, |newest| newest.shape().growth.saturating_add(1));
        if let Some(layer) = made.filter(|layer| layer.shape().growth == growth) {
            // Nobody else has seen it.
            layer.insert(hash);
            let kept = self.pruned(now_ms, window).0;
            let older = kept.newest.is_some().then(|| kept.layers().cloned().collect());
            return Some(Self { newest: Some(Arc::clone(layer)), older, ..kept });
        }
        let pending = self.newest.as_ref().map(|_| hash);
        (overfill == Overfill::Any).then(|| Self { pending, ..self.clone() })
    }

    /// Sets the bits of the pending ID. Doing that twice does no harm.
    pub(crate) fn settle(&self) {
        if let (Some(hash), Some(newest)) = (self.pending, &self.newest) {
            newest.set(hash);
        }
    }

    pub(crate) fn is_pending(&self) -> bool {
        self.pending.is_some()
    }

    /// The newest layer, to count an ID there.
    pub(crate) fn newest(&self) -> Option<&Layer> {
        self.newest.as_deref()
    }

    /// Without what has expired: layers past their ghost period, and an exact set past that of its
    /// last entry. Also returns the number of layers dropped. The pending ID must be settled.
    pub(crate) fn pruned(&self, now_ms: u64, window: Window) -> (Self, usize) {
        let is_of_use = |start_ms: u64| window.is_of_use(start_ms, now_ms);
        let kept = self.layers().take_while(|layer| is_of_use(layer.start_ms())).count();
        let dropped = self.layers().count() - kept;
        let holds = |small: &Arc<SmallSet>| small.entries().any(|(_, recorded_ms)| is_of_use(recorded_ms));
        let small = self.small.clone().filter(holds);
        let next = if dropped == 0 { self.clone() } else { self.newest_layers(kept) };
        (Self { small, pending: None, ..next }, dropped)
    }

    fn newest_layers(&self, count: usize) -> Self {
        let mut layers = self.layers().take(count).cloned();
        let (newest, older) = (layers.next(), layers.collect::<Arc<[_]>>());
        let older = Some(older).filter(|older| !older.is_empty());
        Self { small: self.small.clone(), newest, older, pending: None }
    }

    pub(crate) fn oldest(&self) -> Option<&Arc<Layer>> {
        self.layers().next_back()
    }

    /// Without the oldest layer. `None` if there is none. The pending ID must be settled.
    pub(crate) fn without_oldest(&self) -> Option<Self> {
        self.newest.is_some().then(|| self.newest_layers(self.layers().count() - 1))
    }

    pub(crate) fn layer_bytes(&self) -> u64 {
        self.layers().map(|layer| layer.bytes()).sum()
    }

    /// The part of the statistics that follows from what is remembered.
    pub(crate) fn stats(&self, now_ms: u64, window: Window, hasher: Hasher) -> Stats {
        // An ID that was recorded again in a layer must not count twice.
        let is_moved = |pid, recorded_ms| {
            let mut later = self.layers().take_while(|layer| layer.start_ms() > recorded_ms).peekable();
            later.peek().is_some() && {
                let hash = hasher.hash(pid);
                later.any(|layer| layer.contains(hash))
            }
        };
        let counts = |&(pid, recorded_ms): &(u64, u64)| {
            window.is_live(recorded_ms, now_ms) && !is_moved(pid, recorded_ms)
        };
        let small_live = self.small.iter().flat_map(|small| small.entries()).filter(counts).count() as u64;
        let fill = small_live as f64 / SMALL_CAPACITY as f64;
        let mut stats = Stats { live_pids: small_live, bytes: self.layer_bytes(), fill, ..Stats::default() };
        let mut passes = 1.0;
        for (index, layer) in self.live_layers(now_ms, window).enumerate() {
            stats.layers += 1;
            stats.live_pids = stats.live_pids.saturating_add(layer.newest_here());
            if index == 0 {
                stats.fill = layer.recorded() as f64 / layer.shape().capacity as f64;
            }
            passes *= 1.0 - layer.false_positive_rate();
        }
        stats.false_positive_rate = 1.0 - passes;
        stats
    }

    /// Start and shape of the next layer. Within a period, each layer has twice the capacity of the
    /// one before. A new period starts with what the busiest live period needed.
    pub(crate) fn next_layer(
        &self,
        sizing: &Sizing,
        start_capacity: u64,
        now_ms: u64,
        window: Window,
    ) -> (u64, Shape) {
        if let Some(newest) = self.recent_layer(now_ms, window) {
            let Shape { capacity, growth, .. } = newest.shape();
            return (newest.start_ms(), sizing.shape(capacity.saturating_mul(2), growth.saturating_add(1)));
        }
        // A set that overflowed has its 64 IDs to record again, and more will come.
        let is_of_use = |(_, recorded_ms)| window.is_of_use(recorded_ms, now_ms);
        let has_overflowed = self.small.iter().flat_map(|small| small.entries()).any(is_of_use);
        let from_small = if has_overflowed { 2 * SMALL_CAPACITY as u64 } else { 0 };
        let needed = self.most_recorded_in_a_period(now_ms, window).max(from_small);
        (now_ms, sizing.shape(Sizing::grid_capacity(start_capacity, needed), 0))
    }

    /// Only live periods count, so that two windows after a burst nothing is left of its size.
    fn most_recorded_in_a_period(&self, now_ms: u64, window: Window) -> u64 {
        let live: Vec<_> = self.live_layers(now_ms, window).collect();
        live.chunk_by(|one, next| one.start_ms() == next.start_ms())
            .map(|period| period.iter().fold(0u64, |sum, layer| sum.saturating_add(layer.recorded())))
            .max()
            .unwrap_or(0)
    }

    pub(crate) fn write(&self, writer: &mut Writer, now_ms: u64, window: Window) {
        self.settle();
        writer.0.push(self.live_layers(now_ms, window).next().is_none().into());
        writer.list(self.small.iter().flat_map(|small| small.entries()).map(<[_; 2]>::from), Writer::numbers);
        writer.list(self.layers().rev(), |writer, layer| layer.write(writer));
    }

    /// Reads what is still of use and fits into the memory, the newest layers first.
    pub(crate) fn read(
        reader: &mut Reader<'_>,
        now_ms: u64,
        window: Window,
        reserve: impl Fn(u64) -> Option<Reservation>,
        restored: &mut Restored,
    ) -> Option<Self> {
        let (_open, small, saved) =
            (reader.flag()?, reader.list(Reader::numbers)?, reader.list(Layer::read)?);
        // A forged snapshot may hold more entries than a set, and loses them.
        let small = small.into_iter().filter(|&[_, at_ms]| window.is_of_use(at_ms, now_ms));
        let small =
            small.fold(SmallSet::new(), |set, [pid, at_ms]| set.with(pid, at_ms, window).unwrap_or(set));
        let of_use = saved.iter().rev().take_while(|(start_ms, ..)| window.is_of_use(*start_ms, now_ms));
        let layers: Vec<_> =
            of_use.map_while(|(_, bytes, make)| reserve(*bytes).map(make).map(Arc::new)).collect();
        restored.layers += layers.len() as u64;
        restored.layers_left_out += (saved.len() - layers.len()) as u64;
        Some(Self {
            small: Some(small.into()),
            newest: layers.first().cloned(),
            older: layers.get(1..).map(Arc::from),
            pending: None,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::memory::Budget;

    const WINDOW: Window = Window { window_ms: 400, period_ms: 100 };

    /// Records an ID, and makes a layer if that takes one.
    fn with(ids: &Ids, lookup: Lookup) -> Ids {
        ids.with(lookup, WINDOW, Overfill::None, None).unwrap_or_else(|| {
            let (sizing, budget) = (Sizing::new(1e-6, 4, u64::MAX), Arc::new(Budget::new(1 << 30)));
            let (start_ms, shape) = ids.next_layer(&sizing, 1, lookup.now_ms, WINDOW);
            let bytes = Budget::reserve(&budget, Layer::bytes_for(shape)).unwrap();
            let made = Arc::new(Layer::new(start_ms, shape, bytes));
            ids.with(lookup, WINDOW, Overfill::None, Some(&made)).unwrap()
        })
    }

    fn lookup(pid: u64, now_ms: u64) -> Lookup {
        Lookup { pid, hash: Hasher::new(3).hash(pid), now_ms }
    }

    #[test]
    fn an_id_is_known_before_its_bits_are_set_and_after_its_value_is_replaced() {
        let grown = (0..70).fold(Ids::new(), |ids, pid| {
            ids.settle();
            with(&ids, lookup(pid, 0))
        });
        let (one, two) = (lookup(100, 0), lookup(200, 0));
        let first = with(&grown, one);
        assert!(!first.is_in_newest(one, WINDOW) && matches!(first.find(one, WINDOW), Found::Recent));
        let forgets = with(&first, two);
        assert!(matches!(forgets.find(one, WINDOW), Found::Absent), "nobody has settled it");
        first.settle();
        assert!(matches!(forgets.find(one, WINDOW), Found::Recent));
        assert!(matches!(grown.find(one, WINDOW), Found::Recent), "layers are shared");
    }

    #[test]
    fn an_id_goes_from_the_set_to_a_layer_and_expires_with_it() {
        let small = with(&Ids::new(), lookup(1, 0));
        assert!(matches!(small.find(lookup(1, 99), WINDOW), Found::Recent));
        assert!(matches!(small.find(lookup(1, 399), WINDOW), Found::Older(None)));
        let grown = (100..164).fold(small, |ids, pid| {
            ids.settle();
            with(&ids, lookup(pid, 50))
        });
        assert!(matches!(grown.find(lookup(1, 399), WINDOW), Found::Older(None)), "the set stays");
        let again = with(&grown, lookup(1, 399));
        again.settle();
        for (now_ms, is_known, is_ghost) in [(798, true, false), (799, false, true), (899, false, false)] {
            let later = lookup(1, now_ms);
            assert_eq!(!matches!(again.find(later, WINDOW), Found::Absent), is_known, "{now_ms}");
            assert_eq!(again.is_ghost(later, WINDOW), is_ghost, "{now_ms}");
        }
        assert!(again.pruned(899, WINDOW).0.newest().is_none());
    }
}
