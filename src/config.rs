//! The settings of an engine, checked once when it is built.
//!
//! An error names the setting, its value and the allowed range. The C and JNI interfaces pass the
//! same text on.

use crate::error::{ConfigError, Double, within};
use crate::quota::{Limiter, LimiterConfig, Quota};
use crate::ring::Window;
use crate::time::ClockKind;
use std::fmt;
use std::hash::{BuildHasher, RandomState};

pub const MIN_WINDOW_MS: u64 = 1_000;
pub const MAX_WINDOW_MS: u64 = 30 * 24 * 3_600_000;
/// With only two layers, each ID that keeps coming would be in both.
pub const MIN_LAYERS: u32 = 3;
pub const MAX_LAYERS: u32 = 64;
pub const MIN_FALSE_POSITIVE_RATE: f64 = 1e-6;
pub const MAX_FALSE_POSITIVE_RATE: f64 = 0.5;
pub const MAX_THROTTLE_MS: u32 = 24 * 3_600_000;
pub const MAX_PRINCIPALS: u32 = 1_000_000;
#[cfg(not(tollgate_loom))]
pub const MIN_MEMORY_BYTES: u64 = 1 << 20;
/// Small under a model checker, so that a few calls fill the memory.
#[cfg(tollgate_loom)]
pub const MIN_MEMORY_BYTES: u64 = 1 << 11;
pub const MAX_MEMORY_BYTES: u64 = 1 << 40;
/// Memory that the registry takes for each principal that may come: its slot and its place in the
/// stack of free slots (32 of 36; the principal pays for the rest), a counter in each of twelve
/// rows (96), and its part of the index (32).
const BYTES_PER_PRINCIPAL_SLOT: u64 = 160;
/// A limiter has no such counters.
const BYTES_PER_TENANT_SLOT: u64 = 64;
/// Memory of an engine without principals.
#[cfg(not(tollgate_loom))]
pub(crate) const BYTES_PER_ENGINE: u64 = 48 << 10;
/// Smaller under a model checker, as [`MIN_MEMORY_BYTES`] is.
#[cfg(tollgate_loom)]
pub(crate) const BYTES_PER_ENGINE: u64 = 1 << 10;

/// The checked settings of an [`Engine`](crate::Engine). [`Config::builder`] creates them.
#[derive(Clone, Debug)]
pub struct Config {
    window_ms: u64,
    /// The window that the host has set, of which a quota's burst is a share.
    quota_window_ms: u64,
    /// Each principal always has a key limit. So none has a layer to evict.
    pub(crate) has_only_tables: bool,
    /// Each slot has counters for the calls that were answered Known.
    pub(crate) counts_known: bool,
    layers: u32,
    false_positive_rate: f64,
    default_quota: Option<Quota>,
    default_key_limit: Option<u64>,
    limiter: Limiter,
    max_throttle_ms: u32,
    max_principals: u32,
    /// The memory limit in bytes, if the user has set one.
    pub(crate) memory_limit: Option<u64>,
    pub(crate) clock_kind: ClockKind,
    seed: Seed,
}

/// Settings get logged, and whoever knows the seed can choose keys that collide.
#[derive(Clone, Copy)]
struct Seed(u64);

impl fmt::Debug for Seed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("<hidden>")
    }
}

impl Config {
    /// Returns a builder with the default settings.
    #[must_use]
    pub fn builder() -> ConfigBuilder {
        ConfigBuilder::default()
    }

    /// Returns the window W in milliseconds. An ID that does not come for that long is forgotten.
    #[must_use]
    pub fn window_ms(&self) -> u64 {
        self.window_ms
    }

    /// Returns the layer count L. IDs are forgotten in steps of W/L.
    #[must_use]
    pub fn layers(&self) -> u32 {
        self.layers
    }

    /// Returns the layer period in milliseconds: W/L, rounded up.
    #[must_use]
    pub fn layer_period_ms(&self) -> u64 {
        self.window_ms.div_ceil(u64::from(self.layers))
    }

    /// Returns the false-positive rate P: the largest share of never-seen IDs that is called Known,
    /// over all layers together.
    #[must_use]
    pub fn false_positive_rate(&self) -> f64 {
        self.false_positive_rate
    }

    /// Returns the quota of principals that have none of their own.
    #[must_use]
    pub fn default_quota(&self) -> Option<Quota> {
        self.default_quota
    }

    /// Returns the limit on active keys of principals that have none of their own.
    #[must_use]
    pub fn default_key_limit(&self) -> Option<u64> {
        self.default_key_limit
    }

    /// Returns the kind of limiter that enforces the quotas.
    #[must_use]
    pub fn limiter(&self) -> Limiter {
        self.limiter
    }

    pub(crate) fn limiter_config(&self) -> LimiterConfig {
        LimiterConfig { limiter: self.limiter, window_ms: self.quota_window_ms }
    }

    /// Returns the longest retry time that a caller is told, in milliseconds.
    #[must_use]
    pub fn max_throttle_ms(&self) -> u32 {
        self.max_throttle_ms
    }

    /// Returns how many principals the engine can hold. The keys of further names are refused.
    #[must_use]
    pub fn max_principals(&self) -> u32 {
        self.max_principals
    }

    /// Returns how many bytes of memory the engine may use. Without a limit that is 1 TiB, the most
    /// that an engine can hold.
    #[must_use]
    pub fn max_memory_bytes(&self) -> u64 {
        self.memory_limit.unwrap_or(MAX_MEMORY_BYTES)
    }

    /// Returns what the times of the calls are.
    #[must_use]
    pub fn clock_kind(&self) -> ClockKind {
        self.clock_kind
    }

    /// The settings of a `KeyLimiter`'s engine. There the window is the shortest time for which a
    /// key is known, instead of the longest.
    pub(crate) fn for_key_limiter(self, clock_kind: ClockKind) -> Self {
        let window_ms = Window::keeping(self.window_ms, self.layers).window_ms;
        Self { window_ms, clock_kind, has_only_tables: true, counts_known: false, ..self }
    }

    /// The memory of one row of slots.
    pub(crate) fn bytes_of_slots(&self, slots: u32) -> u64 {
        u64::from(slots) * if self.counts_known { BYTES_PER_PRINCIPAL_SLOT } else { BYTES_PER_TENANT_SLOT }
    }

    /// The window at the time 0.
    pub(crate) fn window(&self) -> Window {
        Window { now_ms: 0, window_ms: self.window_ms, period_ms: self.layer_period_ms() }
    }

    pub(crate) fn with_seed(self, seed: u64) -> Self {
        Self { seed: Seed(seed), ..self }
    }

    pub(crate) fn seed(&self) -> u64 {
        self.seed.0
    }
}

/// Builds a [`Config`].
///
/// # Examples
/// ```
/// let config = tollgate::Config::builder().window_ms(600_000).build()?;
/// assert_eq!(config.layer_period_ms(), 150_000);
///
/// let error = tollgate::Config::builder().layers(2).build().unwrap_err();
/// assert_eq!(error.to_string(), "layers = 2: must be 3 to 64");
/// # Ok::<(), tollgate::ConfigError>(())
/// ```
#[derive(Clone, Debug)]
pub struct ConfigBuilder {
    /// All settings but the seed, not checked yet.
    config: Config,
    seed: Option<Seed>,
}

impl Default for ConfigBuilder {
    fn default() -> Self {
        let config = Config {
            window_ms: 3_600_000,
            quota_window_ms: 3_600_000,
            has_only_tables: false,
            counts_known: true,
            layers: 4,
            false_positive_rate: 0.001,
            default_quota: None,
            default_key_limit: None,
            limiter: Limiter::TokenBucket,
            max_throttle_ms: 30_000,
            max_principals: 10_000,
            memory_limit: None,
            clock_kind: ClockKind::Real,
            seed: Seed(0),
        };
        Self { config, seed: None }
    }
}

impl ConfigBuilder {
    /// Sets the window W in milliseconds. Default: 3,600,000, which is one hour.
    #[must_use]
    pub fn window_ms(mut self, window_ms: u64) -> Self {
        self.config.window_ms = window_ms;
        self.config.quota_window_ms = window_ms;
        self
    }

    /// Sets the layer count L. Default: 4.
    #[must_use]
    pub fn layers(mut self, layers: u32) -> Self {
        self.config.layers = layers;
        self
    }

    /// Sets the false-positive rate P of the whole filter. Default: 0.001.
    ///
    /// When the memory is full, the real rate can rise above P, or the engine does not remember
    /// the keys that it admits.
    ///
    /// A refused key costs its sender nothing, so a flood can try millions of them. Under a quota,
    /// the filters therefore get spare bits that keep the real rate far below P, unless a
    /// principal has very many keys.
    #[must_use]
    pub fn false_positive_rate(mut self, rate: f64) -> Self {
        self.config.false_positive_rate = rate;
        self
    }

    /// Sets the quota of principals that have none of their own.
    ///
    /// By default there is none: new keys are counted, but no quota throttles them. A name beyond
    /// [`max_principals`](Self::max_principals) is refused all the same.
    #[must_use]
    pub fn default_quota(mut self, quota: Option<Quota>) -> Self {
        self.config.default_quota = quota;
        self
    }

    /// Sets the limit on active keys of principals that have none of their own. Default: no limit.
    ///
    /// [`Engine::set_key_limit`](crate::Engine::set_key_limit) explains it.
    #[must_use]
    pub fn default_key_limit(mut self, limit: Option<u64>) -> Self {
        self.config.default_key_limit = limit;
        self
    }

    /// Sets the kind of limiter that enforces all quotas. Default: [`Limiter::TokenBucket`].
    #[must_use]
    pub fn limiter(mut self, limiter: Limiter) -> Self {
        self.config.limiter = limiter;
        self
    }

    /// Sets the longest retry time that a caller is told, in milliseconds. Default: 30,000.
    #[must_use]
    pub fn max_throttle_ms(mut self, max_throttle_ms: u32) -> Self {
        self.config.max_throttle_ms = max_throttle_ms;
        self
    }

    /// Sets how many principals the engine can hold, beside as many with limits of their own.
    /// Default: 10,000. The keys of further names are refused, even if there is no other limit.
    ///
    /// The maximum is a million, or one for each 640 bytes of a memory limit if that is fewer.
    #[must_use]
    pub fn max_principals(mut self, max_principals: u32) -> Self {
        self.config.max_principals = max_principals;
        self
    }

    /// Sets a memory limit in bytes. By default there is none: the engine grows with its keys for
    /// as long as the system has memory, and forgets no key early.
    ///
    /// At the limit, the largest principals without a key limit forget their oldest keys early.
    /// After that, new keys under a key limit are refused. Principals may take half of the limit,
    /// including those with limits of their own.
    ///
    /// Under a key limit, two small parts of a principal are not counted. Keys from before the
    /// limit, or from an older release's snapshot, take up to 1 kB until they have come again or
    /// expired. More than 8 layers take up to 400 bytes.
    #[must_use]
    pub fn max_memory_bytes(mut self, max_memory_bytes: u64) -> Self {
        self.config.memory_limit = Some(max_memory_bytes);
        self
    }

    /// Says what the times of the calls are. Default: [`ClockKind::Real`].
    ///
    /// A growing `time_jumps` in the totals shows that some call uses another clock or unit.
    #[must_use]
    pub fn clock_kind(mut self, kind: ClockKind) -> Self {
        self.config.clock_kind = kind;
        self
    }

    /// Promises that time only goes forward, which is the kind [`ClockKind::EventTime`]. Default:
    /// `false`. Do not promise it for a clock that begins again at a restore.
    #[must_use]
    pub fn monotonic_clock(self, is_monotonic: bool) -> Self {
        self.clock_kind(if is_monotonic { ClockKind::EventTime } else { ClockKind::Real })
    }

    /// Sets the seed of the hash. Default: random.
    ///
    /// Set it only if a run must be repeatable: whoever knows the seed can choose IDs that collide.
    #[must_use]
    pub fn seed(mut self, seed: u64) -> Self {
        self.seed = Some(Seed(seed));
        self
    }

    /// Checks the settings and returns them as a [`Config`].
    ///
    /// # Errors
    /// Returns an error that names the first setting that is out of its range.
    pub fn build(self) -> Result<Config, ConfigError> {
        let Self { config, seed } = self;
        within("window_ms", config.window_ms, MIN_WINDOW_MS, MAX_WINDOW_MS, " (milliseconds)")?;
        within("layers", config.layers, MIN_LAYERS, MAX_LAYERS, "")?;
        check_false_positive_rate(config.false_positive_rate)?;
        within("max_throttle_ms", config.max_throttle_ms, 1, MAX_THROTTLE_MS, " (milliseconds)")?;
        let memory = config.max_memory_bytes();
        within("max_memory_bytes", memory, MIN_MEMORY_BYTES, MAX_MEMORY_BYTES, " (bytes)")?;
        let affordable = (memory / 4 / BYTES_PER_PRINCIPAL_SLOT).min(u64::from(MAX_PRINCIPALS));
        let under = config.memory_limit.map(|bytes| format!(" (under max_memory_bytes = {bytes})"));
        within(
            "max_principals",
            u64::from(config.max_principals),
            1,
            affordable,
            &under.unwrap_or_default(),
        )?;
        Ok(config.with_seed(seed.map_or_else(secret_seed, |Seed(seed)| seed)))
    }
}

pub(crate) fn secret_seed() -> u64 {
    if cfg!(any(test, tollgate_loom)) {
        return 0x5eed;
    }
    // The operating system seeds RandomState, so nobody outside can know this number.
    RandomState::new().hash_one(0_u64)
}

pub(crate) fn check_false_positive_rate(rate: f64) -> Result<(), ConfigError> {
    let [least, most] = [MIN_FALSE_POSITIVE_RATE, MAX_FALSE_POSITIVE_RATE].map(Double);
    within("false_positive_rate", Double(rate), least, most, "")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn refused(builder: ConfigBuilder) -> String {
        builder.build().expect_err("out of range").to_string()
    }

    #[test]
    fn defaults_are_the_kips() {
        let config = Config::builder().seed(1).build().unwrap();
        assert_eq!(
            (config.window_ms(), config.layers(), config.false_positive_rate()),
            (3_600_000, 4, 0.001)
        );
        assert_eq!(config.layer_period_ms(), 900_000);
    }

    #[test]
    fn debug_output_does_not_depend_on_the_seed() {
        let shown = |seed| {
            let builder = Config::builder().seed(seed);
            format!("{builder:?} {:?}", builder.clone().build().unwrap())
        };
        assert_eq!(shown(1), shown(2));
    }

    #[test]
    fn each_field_is_named_with_value_and_range() {
        let b = || Config::builder().seed(1);
        assert_eq!(refused(b().window_ms(5)), "window_ms = 5: must be 1000 to 2592000000 (milliseconds)");
        assert_eq!(refused(b().layers(2)), "layers = 2: must be 3 to 64");
        assert_eq!(refused(b().layers(65)), "layers = 65: must be 3 to 64");
        assert_eq!(
            refused(b().max_throttle_ms(0)),
            "max_throttle_ms = 0: must be 1 to 86400000 (milliseconds)"
        );
        assert_eq!(
            refused(b().max_memory_bytes(1)),
            "max_memory_bytes = 1: must be 1048576 to 1099511627776 (bytes)"
        );
        assert_eq!(refused(b().max_principals(0)), "max_principals = 0: must be 1 to 1000000");
        assert_eq!(
            refused(b().max_principals(0).max_memory_bytes(64 << 20)),
            "max_principals = 0: must be 1 to 104857 (under max_memory_bytes = 67108864)"
        );
    }

    #[test]
    fn extreme_doubles_are_shown_short() {
        assert_eq!(
            refused(Config::builder().seed(1).false_positive_rate(1e-300)),
            "false_positive_rate = 1e-300: must be 0.000001 to 0.5"
        );
        let said = Quota::per_hour(-1.5e300, 1.0).unwrap_err().to_string();
        assert_eq!(said, "quota = -1.5e300: must be a finite number above 0 (new IDs per hour)");
    }

    #[test]
    fn false_positive_rates_that_mean_nothing_are_refused() {
        for (rate, shown) in
            [(2.0, "2"), (0.0, "0"), (-0.5, "-0.5"), (f64::NAN, "NaN"), (f64::INFINITY, "inf")]
        {
            assert_eq!(
                refused(Config::builder().seed(1).false_positive_rate(rate)),
                format!("false_positive_rate = {shown}: must be 0.000001 to 0.5")
            );
        }
    }
}
