//! A light fence and a heavy one. A pair of them orders memory as two `SeqCst` fences do.
//!
//! A full fence costs as much as the crossing of JNI. So on Linux the heavy fence pays for both:
//! `membarrier` makes each running thread of the process execute a full fence. The light one then
//! only has to keep the compiler from reordering. Without that system call, both are full fences.
//!
//! A sandbox may refuse the call, also from some moment on. So each new object tries it, and keeps
//! the pair that it has found. An object cannot change its pair, because only a heavy fence could
//! tell that no call still relies on the old one.

use crate::sync::{Ordering::SeqCst, compiler_fence, fence};

/// The pair of fences of one object.
#[derive(Clone, Copy)]
pub(super) struct Fences {
    uses_membarrier: bool,
}

/// Returns the fastest pair that the system allows now.
impl Default for Fences {
    fn default() -> Self {
        Self { uses_membarrier: membarrier() }
    }
}

impl Fences {
    #[inline(always)]
    pub(super) fn light(self) {
        if self.uses_membarrier { compiler_fence(SeqCst) } else { fence(SeqCst) }
    }

    /// Returns `false` if the system has refused the fence.
    pub(super) fn heavy(self) -> bool {
        fence(SeqCst);
        !self.uses_membarrier || membarrier()
    }
}

cfg_select! {
    target_os = "linux" => {
        use rustix::thread::MembarrierCommand::{PrivateExpedited, RegisterPrivateExpedited};

        /// Returns whether the system has run the fence. A process's first call takes about 10 ms.
        fn membarrier() -> bool {
            [RegisterPrivateExpedited, PrivateExpedited].into_iter().try_for_each(rustix::thread::membarrier).is_ok()
        }
    }
    _ => {
        fn membarrier() -> bool {
            false
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sync::AtomicU64;
    use crate::sync::Ordering::{Acquire, Relaxed, Release};

    /// A model checker cannot see `membarrier`, so this tries the processor: each of two threads
    /// writes a word and reads the other's. Without the fences, both often miss.
    #[test]
    fn of_two_threads_that_write_and_then_read_one_sees_the_other() {
        const ROUNDS: u64 = 20_000;
        let fences = Fences::default();
        let words = [const { crossbeam_utils::CachePadded::new(AtomicU64::new(0)) }; 2];
        let arrived = AtomicU64::new(0);
        let misses = |own: usize, fence: fn(Fences)| {
            let has_missed = |round: u64| {
                arrived.fetch_add(1, Release);
                let waiting = crossbeam_utils::Backoff::new();
                while arrived.load(Acquire) < 2 * round {
                    waiting.snooze();
                }
                // Varies which thread is ahead, and by how much.
                (0..(round >> (5 * own)) % 32).for_each(|step| _ = std::hint::black_box(step));
                words[own].store(round, Relaxed);
                fence(fences);
                words[1 - own].load(Relaxed) < round
            };
            (1..=ROUNDS).map(has_missed).collect::<Vec<_>>()
        };
        let (of_light, of_heavy) = std::thread::scope(|scope| {
            let other = scope.spawn(|| misses(0, Fences::light));
            let own = misses(1, |fences| assert!(fences.heavy()));
            (other.join().unwrap(), own)
        });
        assert_eq!(of_light.iter().zip(of_heavy).filter(|&(&light, heavy)| light && heavy).count(), 0);
    }
}
