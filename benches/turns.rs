//! How the two sides of a row are timed, so that another run gives the same ratio.
//!
//! The sides take short turns on the same keys, so a busy neighbour slows both. The best turn of
//! each counts, which leaves out the turns that another program has interrupted. `make bench`
//! repeats that in several processes, because each lays its memory out differently.
//!
//! Each answer is checked, so a row that takes another path than its name says panics.

use std::hint::black_box;
use std::time::Instant;

/// So each side finds its own data in the caches.
const TURNS_IN_A_ROW: usize = 4;

/// One side of a row. It handles some keys, and returns how many of its answers were true.
pub type Side<'a, K> = &'a mut dyn FnMut(&[K]) -> usize;

/// Prints one row as `tollgate-reports benchmarks` reads it.
pub fn print(what: &str, peer: &str, unit: &str, [ours, peers]: [f64; 2]) {
    println!("{what}\t{peer}\t{unit}\t{ours}\t{peers}");
}

/// Returns how many `items` get the answer `true`.
#[inline]
pub fn count<T>(items: &[T], mut answer: impl FnMut(&T) -> bool) -> usize {
    items.iter().filter(|&item| answer(black_box(item))).count()
}

/// Returns the nanoseconds for a key in one turn. `true_percent` of the answers must be true.
pub fn turn<K>(side: Side<'_, K>, keys: &[K], true_percent: usize) -> f64 {
    let began = Instant::now();
    let true_answers = side(keys);
    let nanoseconds = began.elapsed().as_nanos() as f64;
    let wrong = true_answers.abs_diff(keys.len() * true_percent / 100);
    // False positives, and tokens that have come meanwhile.
    assert!(wrong <= keys.len() / 100, "{wrong} of {} answers are wrong", keys.len());
    nanoseconds / keys.len() as f64
}

/// Returns each side's nanoseconds for a key, in its best turn of `per_turn` keys.
pub fn best<K, const N: usize>(
    keys: &[K],
    per_turn: usize,
    true_percent: usize,
    mut sides: [Side<'_, K>; N],
) -> [f64; N] {
    let mut best = [f64::MAX; N];
    for row in keys.chunks(TURNS_IN_A_ROW * per_turn) {
        for (side, best) in sides.iter_mut().zip(&mut best) {
            for keys in row.chunks_exact(per_turn) {
                *best = best.min(turn(*side, keys, true_percent));
            }
        }
    }
    best
}

/// Returns each side's mean nanoseconds for a key that must pass. This is for keys that change the
/// state, because the best turn would leave out the growth of tables.
pub fn mean<K, const N: usize>(keys: &[K], mut sides: [Side<'_, K>; N]) -> [f64; N] {
    const TURNS: usize = 10;
    let mut means = [0.0; N];
    for part in keys.chunks(keys.len().div_ceil(TURNS)) {
        for (side, mean) in sides.iter_mut().zip(&mut means) {
            *mean += turn(*side, part, 100) * part.len() as f64 / keys.len() as f64;
        }
    }
    means
}
