//! Times work on one thread and on two. contention.rs says why it is done in short rounds.

use super::{Round, shuffled};
use std::sync::Barrier;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::time::Instant;

/// When a thread began its work, and when it was done.
type Span = (Instant, Instant);

fn timed(work: impl FnOnce()) -> Span {
    let start = Instant::now();
    work();
    (start, Instant::now())
}

/// From the first start to the last end.
fn nanoseconds(spans: &[Span]) -> f64 {
    let start = spans.iter().map(|span| span.0).min().unwrap();
    let end = spans.iter().map(|span| span.1).max().unwrap();
    (end - start).as_nanos() as f64
}

/// Runs `work` once in each of `threads` threads, which get their number.
fn in_threads<T: Send>(threads: usize, work: impl Fn(usize) -> T + Sync) -> Vec<T> {
    let work = &work;
    std::thread::scope(|scope| {
        let running: Vec<_> = (0..threads).map(|thread| scope.spawn(move || work(thread))).collect();
        running.into_iter().map(|thread| thread.join().unwrap()).collect()
    })
}

/// Nanoseconds in which `threads` threads each do `work` once.
pub fn measure(threads: usize, work: impl Fn(usize) + Sync) -> f64 {
    let barrier = Barrier::new(threads);
    nanoseconds(&in_threads(threads, |thread| {
        barrier.wait();
        timed(|| work(thread))
    }))
}

/// A barrier for two threads. It spins, because a thread that slept may wake on the other's
/// processor.
#[derive(Default)]
struct Meeting(AtomicUsize);

impl Meeting {
    fn wait(&self) {
        let both = (self.0.fetch_add(1, Relaxed) / 2 + 1) * 2;
        while self.0.load(Relaxed) < both {
            std::hint::spin_loop();
        }
    }
}

/// How many of the two threads work, and what they do with their number and a key.
pub type Phase<'a> = (usize, &'a (dyn Fn(usize, &mut Round<'_, u64>) + Sync));

/// The nanoseconds of each phase in each round.
pub fn in_rounds<const N: usize>(rounds: usize, keys: u64, phases: [Phase<'_>; N]) -> Vec<[f64; N]> {
    let orders = [shuffled(0..keys), shuffled(shuffled(0..keys))];
    let meeting = Meeting::default();
    let spans = in_threads(2, |thread| {
        let mut order = Round::new(&orders[thread]);
        let mut run = |(threads, work): Phase<'_>| {
            meeting.wait();
            (thread < threads).then(|| timed(|| work(thread, &mut order)))
        };
        // The first run of a phase fills the caches.
        let mut second_run = |phase| {
            run(phase);
            run(phase)
        };
        (0..rounds).map(|_| phases.map(&mut second_run)).collect::<Vec<_>>()
    });
    let of_phase = |round: usize, phase: usize| {
        nanoseconds(&spans.iter().filter_map(|of_thread| of_thread[round][phase]).collect::<Vec<_>>())
    };
    (0..rounds).map(|round| std::array::from_fn(|phase| of_phase(round, phase))).collect()
}
