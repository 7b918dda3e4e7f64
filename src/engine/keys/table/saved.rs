//! Writes a principal's table into a snapshot, and restores it.
//!
//! A snapshot holds the live keys, but not their counts: a restore counts the keys that it finds.
//! So calls that run while the snapshot is written cannot make the two disagree.
//!
//! A restore that is short of memory keeps only the newest keys. For that, it divides the keys of
//! each period into slices, by the low bits of their fingerprints. Slices are numbered from the
//! newest period to the oldest.
//!
//! A restored key never expires too soon, and at most one period too late.
//!
//! Terms are defined in [`engine`](crate::engine#terms) and
//! [`table`](crate::engine::keys::table#terms).

use super::capacity::{Capacity, Resize, bytes_beyond_prepaid};
use super::page::{self, Entry, FINGERPRINT_BITS, FINGERPRINTS, MAX_BUCKETS, Page};
use super::periods::{Counts, Grid};
use super::tree::Pages;
use super::{Table, fingerprint_of};
use crate::config::MAX_MEMORY_BYTES;
use crate::engine::keys::EXACT_KEYS;
use crate::ring::{KeyHash, Window};
use crate::snapshot::{Reader, Writer};
use crate::sync::Arc;
use std::borrow::Cow;

/// The maximum number of saved periods whose keys are restored. It exceeds the 64 periods that a
/// window can have, because the saved engine may have had shorter periods.
const MAX_PERIODS: usize = 512;

/// The number of slices into which a restore divides the keys of one period, so that it can keep a
/// part of a period that does not fit whole.
pub(crate) const SLICES_PER_PERIOD: usize = 32;

/// A table as read from a snapshot. It borrows the snapshot's bytes, and has reserved no memory.
#[derive(Default)]
pub(crate) struct SavedTable<'a> {
    /// The start time of each saved period, the newest first.
    pub(crate) starts_ms: Vec<u64>,
    pages: Vec<SavedPage<'a>>,
    /// The number of keys for which the principal reserves memory at its creation.
    pub(crate) prepaid_keys: u8,
    /// The capacity that the table had when it was saved. `None` before snapshot version 7.
    capacity: Option<Capacity>,
}

/// A page as read from a snapshot. It covers the fingerprints `first..end`.
struct SavedPage<'a> {
    first: u64,
    end: u64,
    /// One little-endian word for each key: the index of its period in [`SavedTable::starts_ms`] in
    /// the high bits, and its fingerprint in the low 53.
    words: Cow<'a, [[u8; 8]]>,
}

impl SavedPage<'_> {
    /// Whether the keys fit into one page.
    fn fits(&self) -> bool {
        page::min_buckets(self.words.len() as u64) < MAX_BUCKETS
    }

    /// Returns the fingerprint and the slice number of each key in the newest `slices` slices.
    /// Skips keys outside the page's range.
    fn keys(&self, slices: usize) -> impl Iterator<Item = (u64, usize)> + '_ {
        let keys = self.words.iter().map(|&word| {
            let word = u64::from_le_bytes(word);
            let age = (word >> FINGERPRINT_BITS) as usize;
            (word % FINGERPRINTS, age * SLICES_PER_PERIOD + word as usize % SLICES_PER_PERIOD)
        });
        keys.filter(move |(fingerprint, slice)| {
            *slice < slices && (self.first..self.end).contains(fingerprint)
        })
    }
}

impl Table {
    /// Writes a table's capacity, live periods and live keys. A missing or expired table is written
    /// with no periods and no keys. Also writes `prepaid_keys`, the number of keys for which the
    /// principal reserves memory at its creation.
    pub(crate) fn write(table: Option<&Self>, writer: &mut Writer, prepaid_keys: u8, window: Window) {
        writer.numbers([prepaid_keys.into()]);
        writer.numbers(table.map_or([0, 0], |table| [table.capacity.keys, table.capacity.bytes]));
        let Some(table) = table.filter(|table| !table.has_expired(window)) else {
            // The lengths of two empty lists: the periods and the pages.
            writer.numbers([0, 0]);
            return;
        };
        let live = || {
            table
                .counts
                .iter()
                .map(|(period, _)| period)
                .filter(|&period| period >= table.grid.oldest_live(window))
        };
        let oldest = live().min().unwrap_or(1);
        let newest = live().max().unwrap_or(1);
        writer.list(
            (oldest..=newest).rev().map(|period| [table.grid.start_ms(period, window)]),
            Writer::numbers,
        );
        writer.list(table.pages.iter(), |writer, page| {
            writer.numbers([page.fingerprints.start]);
            writer.list(page.entries_since(oldest), |writer, entry| {
                // A concurrent call may have recorded the key in a period after `newest`.
                let age = newest.saturating_sub(entry.period);
                writer.numbers([age << FINGERPRINT_BITS | entry.fingerprint]);
            });
        });
    }
}

impl<'a> SavedTable<'a> {
    /// Reads a table from a snapshot. Returns `None` if the bytes are truncated or inconsistent.
    pub(crate) fn read(reader: &mut Reader<'a>) -> Option<Self> {
        let prepaid_keys = reader.number_since(7)?.clamp(1, EXACT_KEYS) as u8;
        let capacity = Capacity { keys: reader.number_since(7)?, bytes: reader.number_since(7)? };
        if capacity.keys > capacity.bytes / size_of::<u64>() as u64 || capacity.bytes > MAX_MEMORY_BYTES {
            return None;
        }
        let capacity = (reader.version >= 7).then_some(capacity);
        let starts_ms = reader.list(|reader| Some(reader.numbers::<1>()?[0]))?;
        let mut pages = reader.list(|reader| {
            let [first] = reader.numbers()?;
            Some(SavedPage { first, end: FINGERPRINTS, words: reader.slice()?.into() })
        })?;
        for index in 1..pages.len() {
            pages[index - 1].end = pages[index].first;
        }
        let covers_all = pages.first().map_or(starts_ms.is_empty(), |page| page.first == 0);
        let is_sorted = pages.iter().all(|page| page.first < page.end) && starts_ms.iter().rev().is_sorted();
        let fits = pages.iter().all(SavedPage::fits);
        (covers_all && is_sorted && fits).then_some(Self { starts_ms, pages, prepaid_keys, capacity })
    }

    /// Adds the keys that an older snapshot has `listed` beside its table, each with the time at
    /// which it was recorded. Each such time becomes a saved period. Returns `None` if a page
    /// overflows.
    pub(crate) fn add_listed(&mut self, listed: &[(KeyHash, u64)]) -> Option<()> {
        if listed.is_empty() {
            return Some(());
        }
        self.starts_ms.truncate(MAX_PERIODS);
        let old_starts_ms = self.starts_ms.clone();
        self.starts_ms.extend(listed.iter().map(|&(_, recorded_ms)| recorded_ms));
        self.starts_ms.sort_unstable_by(|one, next| next.cmp(one));
        self.starts_ms.dedup();
        if self.pages.is_empty() {
            self.pages.push(SavedPage { first: 0, end: FINGERPRINTS, words: Cow::default() });
        }
        let to_word = |(fingerprint, recorded_ms): (u64, u64)| {
            let age = self.starts_ms.partition_point(|&start_ms| start_ms > recorded_ms) as u64;
            (age << FINGERPRINT_BITS | fingerprint).to_le_bytes()
        };
        for page in &mut self.pages {
            let old = page.keys(old_starts_ms.len() * SLICES_PER_PERIOD);
            let old = old.map(|(fingerprint, slice)| (fingerprint, old_starts_ms[slice / SLICES_PER_PERIOD]));
            let new = listed.iter().map(|&(hash, recorded_ms)| (fingerprint_of(hash), recorded_ms));
            let new = new.filter(|(fingerprint, _)| (page.first..page.end).contains(fingerprint));
            page.words = old.chain(new).map(to_word).collect();
        }
        self.pages.iter().all(SavedPage::fits).then_some(())
    }

    /// Returns the number of saved keys, or `u64::MAX` if the table has more than one page.
    pub(crate) fn single_page_keys(&self) -> u64 {
        match &self.pages[..] {
            [] => 0,
            [page] => page.words.len() as u64,
            _ => u64::MAX,
        }
    }

    /// Plans the change that gives the restored `table` its saved capacity back. Until then, the
    /// table has only the capacity that its keys need.
    pub(crate) fn resize_to_saved(&self, table: &Table, window: Window) -> Resize {
        // An old snapshot holds no capacity, so add only the spare bytes that any table has.
        let Some(Capacity { keys, bytes }) = self.capacity else { return table.add_spare_bytes(window) };
        table.resize(
            Capacity { keys: keys.max(table.capacity.keys), bytes: bytes.max(table.capacity.bytes) },
            window,
        )
    }

    /// Whether the saved keys fit into the memory that the principal reserves at its creation, so
    /// that the table needs no more.
    pub(crate) fn is_prepaid(&self) -> bool {
        self.single_page_keys() <= self.prepaid_keys.into()
    }

    /// Returns the number of slices in the saved periods that are still live.
    pub(crate) fn live_slices(&self, window: Window) -> usize {
        self.starts_ms.iter().take_while(|&&start_ms| window.is_live(start_ms)).take(MAX_PERIODS).count()
            * SLICES_PER_PERIOD
    }

    /// Returns the number of keys in the newest `slices` slices.
    pub(crate) fn keys_in(&self, slices: usize) -> u64 {
        self.pages.iter().map(|page| page.keys(slices).count() as u64).sum()
    }

    /// Returns the bytes that each live slice adds to the memory that the table must reserve.
    /// Restoring the newest `n` slices takes the sum of the first `n` numbers.
    pub(crate) fn slice_bytes(&self, window: Window) -> Vec<u64> {
        let mut buckets = vec![0; self.live_slices(window)];
        for page in &self.pages {
            let mut counts = vec![0; buckets.len()];
            page.keys(buckets.len()).for_each(|(_, slice)| counts[slice] += 1);
            let mut keys = 0;
            for (buckets, count) in buckets.iter_mut().zip(counts) {
                keys += count;
                *buckets += page::min_buckets(keys);
            }
        }
        let prepaid_bytes = Capacity::new(self.prepaid_keys.into(), 1).bytes;
        let mut bytes_before = 0;
        let added_bytes = |buckets| {
            let bytes = bytes_beyond_prepaid(
                page::bytes_for(self.pages.len() as u64, buckets),
                prepaid_bytes,
                window,
            );
            bytes - std::mem::replace(&mut bytes_before, bytes)
        };
        buckets.into_iter().map(added_bytes).collect()
    }

    /// Builds a table from the newest `slices` slices, or returns `None` if `slices` is 0.
    /// `taken_ms` is the time of the snapshot, after which no key was recorded. The caller must
    /// still reserve the table's memory.
    pub(crate) fn restore(&self, slices: usize, taken_ms: u64, window: Window) -> Option<Table> {
        let starts_ms = &self.starts_ms[..slices.div_ceil(SLICES_PER_PERIOD)];
        let times_ms = || starts_ms.iter().copied();
        // A table's periods follow each other without a gap, on a grid. Saved periods from an older
        // release or another window length may not line up with any grid. So treat each key as
        // recorded at the end of its saved period, or at `taken_ms` if that is earlier.
        let period_on = |grid: Grid, recorded_ms: u64| {
            grid.current(window.at(recorded_ms.saturating_add(window.period_ms - 1).min(taken_ms)))
        };
        // Try a grid aligned to each saved start, and take the one that delays expiry the least.
        let longest_delay_ms = |&grid: &Grid| {
            times_ms()
                .map(|time_ms| grid.start_ms(period_on(grid, time_ms), window).saturating_sub(time_ms))
                .max()
        };
        let grid = times_ms()
            .map(|time_ms| Grid::aligned_to(time_ms.min(taken_ms), window))
            .min_by_key(longest_delay_ms)?;

        let ring = grid.counted_periods(window);
        let build = |saved: &SavedPage<'_>| {
            let keys = saved
                .keys(slices)
                .map(|(fingerprint, slice)| (fingerprint, starts_ms[slice / SLICES_PER_PERIOD]));
            let entry =
                |(fingerprint, recorded_ms)| Entry { fingerprint, period: period_on(grid, recorded_ms) };
            let live = keys.map(entry).filter(|entry| entry.period >= ring.start);
            let buckets = page::min_buckets(saved.keys(slices).count() as u64);
            Arc::new(Page::new(saved.first..saved.end, buckets, ring.clone(), live))
        };
        let pages: Vec<_> = self.pages.iter().map(build).collect();

        let periods = times_ms().map(|time_ms| (period_on(grid, time_ms), 0));
        let keys = pages.iter().flat_map(|page| page.entries_since(0)).map(|entry| (entry.period, 1));
        let counts = Counts::new(ring, periods.chain(keys));
        let mut table = Table::new(Pages::new(&pages), grid, counts, self.prepaid_keys.into());
        table.capacity.keys = table.capacity.keys.max(table.live_count(window));
        table.capacity.bytes = table.capacity.bytes.max(table.pages.bytes());
        Some(table)
    }
}

#[cfg(all(test, not(tollgate_loom)))]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    /// An older release had both for a principal that had just got a key limit.
    #[test]
    fn listed_keys_join_the_pages_of_a_table_and_each_key_keeps_its_time() {
        let hash = |key: u64| KeyHash::new(key, 0);
        let recorded_ms = |key: u64| key % 4 * 10;
        let page = |first, end| {
            let keys = (0..100).step_by(2).filter(|&key| (first..end).contains(&fingerprint_of(hash(key))));
            let age = |key| u64::from(recorded_ms(key) == 0);
            let word = |key| (age(key) << FINGERPRINT_BITS | fingerprint_of(hash(key))).to_le_bytes();
            SavedPage { first, end, words: keys.map(word).collect() }
        };
        let pages = vec![page(0, FINGERPRINTS / 2), page(FINGERPRINTS / 2, FINGERPRINTS)];
        let mut saved = SavedTable { starts_ms: vec![20, 0], pages, prepaid_keys: 64, capacity: None };
        let listed: Vec<_> = (1..100).step_by(2).map(|key| (hash(key), recorded_ms(key))).collect();
        saved.add_listed(&listed).unwrap();

        let window = Window { now_ms: 39, window_ms: 40, period_ms: 10 };
        let table = saved.restore(saved.live_slices(window), 39, window).unwrap();
        assert_eq!(table.live_count(window), 100);
        for key in 0..100 {
            assert_eq!(table.find(hash(key), window).unwrap().recorded_ms, recorded_ms(key), "key {key}");
        }
    }

    proptest! {
        #![proptest_config(ProptestConfig {
            cases: 20_000,
            rng_seed: RngSeed::Fixed(1),
            ..Default::default()
        })]

        /// Saves one key for each period. The key may have been recorded at any moment of its
        /// period.
        #[test]
        fn keys_of_periods_with_gaps_expire_not_too_soon_and_at_most_a_period_late(
            window_ms in 20..60_u64,
            layers in 3..9_u64,
            gaps_ms in prop::collection::vec(0..12_u64, 1..12),
            idle_ms in 0..20_u64,
            down_ms in 0..20_u64,
        ) {
            let period_ms = window_ms.div_ceil(layers);
            let mut starts_ms = Vec::new();
            for gap_ms in gaps_ms {
                starts_ms.insert(0, starts_ms.first().map_or(0, |last_ms| last_ms + period_ms) + gap_ms);
            }
            let hash = |age: u64| KeyHash::new(age, 0);
            let word = |age| (age << FINGERPRINT_BITS | fingerprint_of(hash(age))).to_le_bytes();
            let words: Vec<_> = (0..starts_ms.len() as u64).map(word).collect();
            let saved = SavedTable {
                starts_ms,
                pages: vec![SavedPage { first: 0, end: FINGERPRINTS, words: words.into() }],
                prepaid_keys: 64,
                capacity: None,
            };

            let taken_ms = saved.starts_ms[0] + idle_ms;
            let restored = Window { now_ms: taken_ms + down_ms, window_ms, period_ms };
            let table = saved.restore(saved.live_slices(restored), taken_ms, restored);
            for now_ms in restored.now_ms..taken_ms + 2 * window_ms {
                let window = restored.at(now_ms);
                let mut live_keys = 0;
                for (age, &start_ms) in (0..).zip(&saved.starts_ms) {
                    let stored = table.as_ref().and_then(|table| table.find(hash(age), window));
                    if stored.is_some_and(|stored| window.is_live(stored.recorded_ms)) {
                        prop_assert!(now_ms < start_ms + window_ms + period_ms, "too late");
                        live_keys += 1;
                    } else {
                        let last_use_ms = taken_ms.min(start_ms + period_ms - 1);
                        prop_assert!(now_ms > last_use_ms + window_ms - period_ms, "too soon");
                    }
                }
                prop_assert_eq!(table.as_ref().map_or(0, |table| table.live_count(window)), live_keys);
            }
        }
    }
}
