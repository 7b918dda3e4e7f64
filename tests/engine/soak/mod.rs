//! Eight threads call 200 principals at random, and move time at random. An oracle checks each
//! answer in a way that holds for every order in which overlapping calls may have happened.
//!
//! | IDs | asked for by | shows |
//! |---|---|---|
//! | hot | all threads at once, in one step | one call admits; the threads did race |
//! | pool | any thread at any time | no id is forgotten or admitted twice (oracle.rs) |
//! | own | one thread | no id is forgotten; at most the share P of new IDs is known |
//!
//! Principals are of five kinds (`Kind`); tokens.rs says what each may have admitted. In turn a
//! quarter of them is silent for one and a half windows. So principals become idle, racing sweeps
//! drop them, and they are made anew.
//!
//! `SECONDS` and `SEED` in the environment set the length and the seed; `make soak` runs the long
//! one. A seed repeats what each thread does, not how the threads interleave.

mod oracle;
mod tokens;
mod worker;

use crate::binomial::most_wrong;
use crate::in_step::InStep;
use crate::random::Random;
use oracle::{Cell, Clock, START_MS};
use std::hash::{BuildHasher, RandomState};
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::SeqCst};
use std::time::Instant;
use tokens::{Change, most_admitted, most_admitted_ever};
use tollgate::{Config, Engine, Limiter, Principal, Quota, Totals};
use worker::{Tally, Worker};

const THREADS: u64 = 8;
const PRINCIPALS: usize = 200;
const NAMES: &str = "user-";
const WINDOW_MS: u64 = 4000;
const LAYER_PERIOD_MS: u64 = WINDOW_MS / 4;
const SURE_MS: u64 = WINDOW_MS - LAYER_PERIOD_MS;
const RATE: f64 = 0.001;
const MEMORY: u64 = 1 << 30;
/// A loaded machine may need more than the given seconds to show all that a run must show.
const LEAST_WINDOWS: u64 = 8;
const MOST_SECONDS_MORE: u64 = 60;
/// Threads may be two steps apart.
const HOT_SLOTS: usize = 4;

/// The quota of a principal.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Kind {
    Unlimited,
    Constant,
    Changing,
    Default,
    OnAndOff,
}

fn kind_of(principal: usize) -> Kind {
    [Kind::Unlimited, Kind::Constant, Kind::Changing, Kind::Default, Kind::OnAndOff][principal % 5]
}

/// Half of each kind stays within the table of 64.
fn pool_size(principal: usize) -> u64 {
    if (principal / 5).is_multiple_of(2) { 20 } else { 300 }
}

fn per_window(ids: u64, burst: f64) -> Quota {
    Quota::per_hour((ids * 3_600_000 / WINDOW_MS) as f64, burst).expect("a rate above 0")
}

fn constant_quota(principal: usize) -> Quota {
    per_window(10 + principal as u64, [1.0, 0.5, 0.0][principal / 5 % 3])
}

/// The first quota of those that change.
fn first_quota() -> Quota {
    per_window(40, 1.0)
}

/// Half of the seeds use windowed quotas.
fn limiter(seed: u64) -> Limiter {
    if seed.is_multiple_of(2) { Limiter::TokenBucket } else { Limiter::Windowed }
}

fn may_change(random: &mut Random) -> Quota {
    per_window([20, 40, 80][random.below(3) as usize], 1.0)
}

/// Each quarter in turn is silent for one and a half windows, and then none for as long.
fn is_silent(principal: usize, now: u64) -> bool {
    (now / (WINDOW_MS * 3 / 2)) % 5 == principal as u64 / (PRINCIPALS as u64 / 4)
}

/// An id that all threads ask for in one step.
#[derive(Default)]
struct Hot {
    cell: Cell,
    admitted: AtomicU64,
    /// Threads that `touch` told New and `track` then told Known.
    known: AtomicU64,
}

impl Hot {
    /// Checks the step at its end, and frees the slot for another id.
    fn close(&self, soak: &Soak) {
        let (admitted, known) = (self.admitted.swap(0, SeqCst), self.known.swap(0, SeqCst));
        soak.no_winner.fetch_add(u64::from(admitted == 0 && known > 0), SeqCst);
        self.cell.reset();
    }
}

struct Soak {
    seed: u64,
    seconds: u64,
    since: Instant,
    engine: Engine,
    clock: Clock,
    names: Vec<String>,
    principals: Vec<Principal>,
    pools: Vec<Vec<Cell>>,
    hot: [Hot; HOT_SLOTS],
    in_step: InStep,
    last_step: AtomicU64,
    /// Steps in which a new id was known to all threads and admitted by none: an admission was
    /// lost, or a false positive came between.
    no_winner: AtomicU64,
    shown: AtomicU64,
    /// A race was seen.
    raced: AtomicBool,
    /// What each principal has admitted so far.
    admitted: Vec<AtomicU64>,
    /// When the last `track` of each principal began.
    tracked_ms: Vec<AtomicU64>,
    failed: AtomicBool,
    violations: Mutex<Vec<String>>,
}

impl Soak {
    fn new(seconds: u64, seed: u64) -> Self {
        let config = Config::builder()
            .seed(seed)
            .window_ms(WINDOW_MS)
            .false_positive_rate(RATE)
            .max_principals(256)
            .max_memory_bytes(MEMORY)
            .limiter(limiter(seed))
            .default_quota(Some(first_quota()));
        let engine = Engine::new(config.build().expect("legal settings"));
        let soak = Self {
            seed,
            seconds,
            since: Instant::now(),
            principals: (0..PRINCIPALS).map(|n| engine.intern(&format!("{NAMES}{n}"), START_MS)).collect(),
            engine,
            clock: Clock::new(),
            names: (0..PRINCIPALS).map(|n| format!("{NAMES}{n}")).collect(),
            pools: (0..PRINCIPALS).map(|n| (0..pool_size(n)).map(|_| Cell::default()).collect()).collect(),
            hot: Default::default(),
            in_step: InStep::new(THREADS),
            last_step: AtomicU64::new(u64::MAX),
            no_winner: AtomicU64::new(0),
            shown: AtomicU64::new(0),
            raced: AtomicBool::new(false),
            admitted: (0..PRINCIPALS).map(|_| AtomicU64::new(0)).collect(),
            tracked_ms: (0..PRINCIPALS).map(|_| AtomicU64::new(0)).collect(),
            failed: AtomicBool::new(false),
            violations: Mutex::new(Vec::new()),
        };
        for (principal, name) in soak.names.iter().enumerate() {
            let quota = match kind_of(principal) {
                Kind::Unlimited | Kind::OnAndOff => None,
                Kind::Constant => Some(constant_quota(principal)),
                Kind::Changing => Some(first_quota()),
                Kind::Default => continue,
            };
            soak.engine.set_quota(name, quota, START_MS).expect("room for all names");
        }
        soak
    }

    /// The principal of a step's hot id. Mostly one without a quota, so that a call can be
    /// admitted.
    fn hot_principal(&self, step: u64) -> usize {
        let mut random = Random::new(self.seed ^ step);
        let principal = random.below(PRINCIPALS as u64) as usize;
        if random.below(4) == 0 { principal } else { principal / 5 * 5 }
    }

    fn violation(&self, what: String) {
        self.failed.store(true, SeqCst);
        self.violations.lock().expect("no thread panics with it").push(what);
    }

    fn check_bounds(&self, totals: &Totals) {
        if totals.memory_bytes > MEMORY || totals.evicted_layers > 0 || totals.overflow_interns > 0 {
            self.violation(format!("a limit was passed: {totals:?}"));
        }
    }

    /// Time moves at random, so a few windows may pass with too few calls to use up a quota. This
    /// asks for more than the check at the end, because time moves on during the last steps.
    fn has_used_a_quota(&self) -> bool {
        let now = self.clock.now();
        (0..PRINCIPALS).filter(|&principal| kind_of(principal) == Kind::Constant).any(|principal| {
            let most = most_admitted_ever(constant_quota(principal), START_MS, now, WINDOW_MS);
            self.admitted[principal].load(SeqCst) as f64 > 0.6 * most
        })
    }

    /// Called by thread 0 before `step`. Decides whether it is the last one, and prints a line
    /// every ten seconds.
    fn watch(&self, step: u64, tally: &Tally) {
        let seconds = self.since.elapsed().as_secs();
        let windows = (self.clock.now() - START_MS) / WINDOW_MS;
        let shown = windows >= LEAST_WINDOWS && self.raced.load(SeqCst) && self.has_used_a_quota()
            || seconds >= self.seconds + MOST_SECONDS_MORE;
        if seconds >= self.seconds && shown || self.failed.load(SeqCst) {
            self.last_step.store(step, SeqCst);
        }
        if seconds / 10 > self.shown.load(SeqCst) {
            self.shown.store(seconds / 10, SeqCst);
            let totals = self.engine.totals(self.clock.now());
            eprintln!(
                "{seconds:>4} s: {} windows, {} hot ids, {} races seen by one thread of {THREADS}; {} principals, {} layers, {} KiB",
                windows,
                step,
                tally.races,
                totals.principals,
                totals.stats.layers,
                totals.memory_bytes >> 10
            );
        }
    }

    fn run(&self) -> Tally {
        std::thread::scope(|scope| {
            let threads: Vec<_> =
                (0..THREADS).map(|thread| scope.spawn(move || Worker::new(self, thread).run())).collect();
            let mut tally = Tally::default();
            threads.into_iter().for_each(|thread| tally.add(thread.join().expect("a thread panicked")));
            tally
        })
    }

    /// Checks that no principal admitted more than its quota gave. Returns the largest share of a
    /// constant quota that was used.
    fn check_tokens(&self, tally: &Tally, now: u64) -> f64 {
        let mut changes: Vec<Vec<Change>> = vec![
            vec![Change {
                quota: first_quota(),
                before: START_MS,
                after: START_MS,
                may_start_full: true
            }];
            PRINCIPALS
        ];
        for &(principal, change) in &tally.changes {
            changes[principal].push(change);
        }
        let ever: Vec<_> = self.admitted.iter().map(|admitted| admitted.load(SeqCst)).collect();
        for (principal, &admitted) in ever.iter().enumerate() {
            let most = match kind_of(principal) {
                // A higher quota refills a bucket first. A window can admit the difference at once.
                Kind::Changing if limiter(self.seed) == Limiter::TokenBucket => {
                    most_admitted(&changes[principal], now, WINDOW_MS)
                }
                Kind::Changing | Kind::Default => {
                    most_admitted_ever(per_window(80, 1.0), START_MS, now, WINDOW_MS)
                }
                _ => continue,
            };
            assert!(
                admitted as f64 <= most,
                "principal {principal} admitted {admitted}, at most {most} could be"
            );
        }
        let mut most_used = 0.0f64;
        for principal in (0..PRINCIPALS).filter(|&principal| kind_of(principal) == Kind::Constant) {
            let most = most_admitted_ever(constant_quota(principal), START_MS, now, WINDOW_MS);
            assert!(
                ever[principal] as f64 <= most,
                "principal {principal} admitted {}, at most {most} could be",
                ever[principal]
            );
            most_used = most_used.max(ever[principal] as f64 / most);
        }
        most_used
    }
}

/// A number from the environment.
fn from_env(name: &str) -> Option<u64> {
    let value = std::env::var(name).ok()?;
    Some(value.parse().unwrap_or_else(|_| panic!("{name} = {value}: must be a whole number")))
}

fn soak(seconds: u64) {
    let seed = from_env("SEED").unwrap_or_else(|| RandomState::new().hash_one(0));
    eprintln!("soak: {seconds} s, SEED={seed}, {:?}", limiter(seed));
    let soak = Soak::new(seconds, seed);
    let empty = Engine::new(soak.engine.config().clone()).totals(START_MS).memory_bytes;
    let tally = soak.run();
    let violations = soak.violations.lock().expect("no thread panics with it");
    assert!(
        violations.is_empty(),
        "{} violations: {:#?}",
        violations.len(),
        &violations[..violations.len().min(5)]
    );

    let now = soak.clock.now();
    let totals = soak.engine.totals(now);
    soak.check_bounds(&totals);
    let most_used = soak.check_tokens(&tally, now);
    let allowed = most_wrong(tally.never_seen, RATE);
    let no_winner = soak.no_winner.load(SeqCst);
    eprintln!(
        "soak: {} windows; {} known, {} admitted, {} throttled; {} races, {} ids that had to be known;\n      \
         {} never seen, {} called known, {allowed} allowed; {} principals and {} layers dropped by sweeps;\n      \
         {} quota changes, {:.0} % of a constant quota used; {} recorded again, {} ghosts",
        (now - START_MS) / WINDOW_MS,
        tally.known,
        tally.admitted,
        tally.throttled,
        tally.races,
        tally.held,
        tally.never_seen,
        tally.wrong,
        tally.dropped,
        tally.layers_dropped,
        tally.quota_changes,
        100.0 * most_used,
        totals.stats.re_recorded,
        totals.stats.ghost_hits,
    );

    // At most P of the new IDs are known, and somebody admits each hot id.
    assert!(
        tally.wrong <= allowed,
        "{} called known of {}, {allowed} allowed",
        tally.wrong,
        tally.never_seen
    );
    let steps = soak.last_step.load(SeqCst);
    assert!(no_winner <= most_wrong(steps, RATE), "{no_winner} hot ids of {steps} were admitted by nobody");
    // Every answer is counted, unless a call slept for a window and its principal was gone by then.
    assert_eq!(totals.stats.known, tally.known);
    let counted = totals.stats.admitted;
    let least = tally.admitted - tally.slept;
    assert!((least..=tally.admitted).contains(&counted), "{counted} admissions counted");
    assert!(totals.stats.throttled <= tally.throttled);

    // Without these the checks above would show nothing.
    assert!(tally.races > 0, "the threads never raced");
    assert!(tally.held > 0 && tally.throttled > 0 && tally.quota_changes > 0);
    assert!(tally.dropped > 0 && tally.layers_dropped > 0, "sweeps found nothing");
    assert!(totals.stats.re_recorded > 0 && totals.stats.ghost_hits > 0, "no layer rotated");
    assert!(most_used > 0.5, "no quota was used up");

    // After two windows all is gone that has no quota of its own, and its memory is free.
    let later = now + 2 * WINDOW_MS;
    soak.names.iter().for_each(|name| soak.engine.clear_quota(name, later));
    soak.engine.sweep(later);
    let after = soak.engine.totals(later);
    assert_eq!((after.principals, after.stats.layers, after.stats.live_pids), (0, 0, 0));
    assert_eq!(after.memory_bytes, empty);
}

#[test]
fn eight_threads_for_three_seconds() {
    soak(3);
}

#[test]
#[ignore = "a minute, or SECONDS; make soak runs it"]
fn eight_threads_for_a_minute() {
    soak(from_env("SECONDS").unwrap_or(60));
}
