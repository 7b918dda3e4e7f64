//! A light fence and a heavy one. A pair of them orders memory as two `SeqCst` fences do.
//!
//! A full fence costs as much as the crossing of JNI. So on Linux the heavy fence pays for both:
//! `membarrier` makes each running thread of the process execute a full fence. The light one then
//! only has to keep the compiler from reordering. Without that system call, both are full fences.

use crate::sync::{OnceLock, Ordering::SeqCst, compiler_fence, fence};

/// Whether the heavy fence uses `membarrier`. The answer never changes.
static HAS_MEMBARRIER: OnceLock<bool> = OnceLock::new();

/// Asks the system once whether it has `membarrier`. Until then, the light fence is a full one.
pub(super) fn prepare() -> bool {
    *HAS_MEMBARRIER.get_or_init(has_membarrier)
}

#[inline(always)]
pub(super) fn light() {
    if HAS_MEMBARRIER.get() == Some(&true) { compiler_fence(SeqCst) } else { fence(SeqCst) }
}

/// Returns `false` if the system has refused the fence.
pub(super) fn heavy() -> bool {
    fence(SeqCst);
    !prepare() || membarrier()
}

cfg_select! {
    target_os = "linux" => {
        use rustix::thread::MembarrierCommand::{PrivateExpedited, RegisterPrivateExpedited};

        fn has_membarrier() -> bool {
            rustix::thread::membarrier_query().contains_command(PrivateExpedited)
        }

        /// The first registration takes about 10 ms, so a process that closes nothing leaves it
        /// out.
        fn membarrier() -> bool {
            [RegisterPrivateExpedited, PrivateExpedited].into_iter().try_for_each(rustix::thread::membarrier).is_ok()
        }
    }
    _ => {
        fn has_membarrier() -> bool {
            false
        }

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
        prepare();
        let words = [const { crossbeam_utils::CachePadded::new(AtomicU64::new(0)) }; 2];
        let arrived = AtomicU64::new(0);
        let misses = |own: usize, fence: fn()| {
            let has_missed = |round: u64| {
                arrived.fetch_add(1, Release);
                let waiting = crossbeam_utils::Backoff::new();
                while arrived.load(Acquire) < 2 * round {
                    waiting.snooze();
                }
                // Varies which thread is ahead, and by how much.
                (0..(round >> (5 * own)) % 32).for_each(|step| _ = std::hint::black_box(step));
                words[own].store(round, Relaxed);
                fence();
                words[1 - own].load(Relaxed) < round
            };
            (1..=ROUNDS).map(has_missed).collect::<Vec<_>>()
        };
        let (of_light, of_heavy) = std::thread::scope(|scope| {
            let other = scope.spawn(|| misses(0, light));
            let own = misses(1, || assert!(heavy()));
            (other.join().unwrap(), own)
        });
        assert_eq!(of_light.iter().zip(of_heavy).filter(|&(&light, heavy)| light && heavy).count(), 0);
    }
}
