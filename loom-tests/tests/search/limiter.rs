//! The calls of a limiter about one tenant, which they also create and reset.

use crate::model::{Answer, Model, Step};
use crate::order::{self, Event};
use crate::scenario::{below, one_of};
use crate::story;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::Duration;
use tollgate::KeyLimiter;
use tollgate_loom_tests::{WINDOW, quota, shuffle_in_runs};

const TENANT: &str = "acme";
const KEYS: usize = 4;

struct Host {
    limiter: KeyLimiter,
    moments: AtomicU64,
}

impl Host {
    /// Makes one call for each step, but a single one for all `Check` steps in a row.
    fn run(&self, steps: impl IntoIterator<Item = Step>) -> Vec<Event> {
        let key_to_check = |step: &Step| if let Step::Check(key) = *step { Some(key) } else { None };
        let steps = Vec::from_iter(steps);
        let mut events = Vec::new();
        for call in steps.chunk_by(|one, next| key_to_check(one).and(key_to_check(next)).is_some()) {
            let began = self.moments.fetch_add(1, Relaxed);
            let answers = if key_to_check(&call[0]).is_some() {
                let answers = self.limiter.check_many(TENANT, call.iter().filter_map(key_to_check));
                answers.iter().map(|answer| Answer::Is(answer.is_ok())).collect()
            } else {
                vec![self.answer(call[0])]
            };
            let ended = self.moments.fetch_add(1, Relaxed);
            events.extend(call.iter().zip(answers).map(|(&step, answer)| Event {
                began,
                ended,
                step,
                answer,
            }));
        }
        events
    }

    fn answer(&self, step: Step) -> Answer {
        match step {
            Step::Track(key) => match self.limiter.insert(TENANT, key) {
                Ok(true) => Answer::Admitted,
                Ok(false) => Answer::Known,
                Err(_) => Answer::Throttled,
            },
            Step::Forget(key) => Answer::Is(self.limiter.forget(TENANT, key)),
            Step::Contains(key) => Answer::Is(self.limiter.is_active(TENANT, key)),
            Step::LiveKeys => Answer::Count(self.limiter.usage(TENANT).active_keys),
            Step::MustWait => Answer::Is(self.limiter.remaining(TENANT) == 0),
            Step::Reset => {
                self.limiter.reset(TENANT);
                Answer::Done
            }
            _ => unreachable!("a limiter has no such call"),
        }
    }
}

fn any_steps(count: usize) -> Vec<Step> {
    let any = |_| {
        let key = below(KEYS) as u64;
        let other = one_of(&[Step::Forget(key), Step::Contains(key), Step::LiveKeys, Step::MustWait]);
        if below(6) == 0 {
            return (0..2 + below(2)).map(|_| Step::Check(below(KEYS) as u64)).collect();
        }
        vec![one_of(&[Step::Track(key), Step::Track(key), Step::Reset, other, other])]
    };
    (0..count).flat_map(any).collect()
}

#[test]
fn calls_of_a_limiter_with_resets() {
    shuffle_in_runs(15_000, || {
        let limit = one_of(&[1, 2, 3]);
        let tokens = one_of(&[2, 4]);
        // Each racer may hold a slot that it adds or frees.
        let settings = KeyLimiter::builder().max_tenants(4).key_limit(limit).quota(quota(tokens).unwrap());
        let limiter =
            settings.window(Duration::from_millis(WINDOW)).clock(|| Duration::ZERO).build().unwrap();
        let empty_bytes = limiter.memory_bytes();
        let host = Arc::new(Host { limiter, moments: AtomicU64::new(0) });
        let mut threads = vec![host.run(any_steps(below(4)))];
        let spawn = |_| {
            let host = Arc::clone(&host);
            let steps = any_steps(1 + below(4));
            shuttle::thread::spawn(move || host.run(steps))
        };
        let racers: Vec<_> = (0..3).map(spawn).collect();
        threads.extend(racers.into_iter().map(|racer| racer.join().unwrap()));
        threads.push(host.run((0..KEYS as u64).map(Step::Track).chain([Step::LiveKeys, Step::Reset])));
        assert!(
            order::exists(Model::new(Some(limit), Some(tokens)), &threads),
            "no order gives these answers:\n{}",
            story(&threads)
        );
        assert_eq!((host.limiter.tenants(), host.limiter.memory_bytes()), (0, empty_bytes));
    });
}
