//! The settings that `advise` takes from a broker's `server.properties`.

use std::collections::HashMap;
use std::ops::RangeInclusive;
use std::path::{Path, PathBuf};

use crate::properties::{Properties, Property};
use crate::table::value::quoted;

const MOST_INT: u64 = i32::MAX as u64;
const MOST_LONG: u64 = i64::MAX as u64;
const MOST_HEAP_SHARE: f64 = 0.9;
const MODE: &str = "producer.id.quota.mode";
const HEAP_SHARE: &str = "producer.id.quota.heap.share";
pub const EXPIRATION: &str = "producer.id.expiration.ms";
const ID_EXPIRATION: &str = "transactional.id.expiration.ms";
const RECOVERY_THREADS: &str = "num.recovery.threads.per.data.dir";
const CLEANER: &str = "log.cleaner.enable";
const CLEANER_BUFFER: &str = "log.cleaner.dedupe.buffer.size";
const LOAD_BUFFER: &str = "transaction.state.log.load.buffer.size";
const WITH_DEFAULTS: [&str; 8] =
    [MODE, HEAP_SHARE, EXPIRATION, ID_EXPIRATION, RECOVERY_THREADS, CLEANER, CLEANER_BUFFER, LOAD_BUFFER];

/// A number is `None` if the file does not set it.
#[derive(Default)]
pub struct ServerProperties {
    pub directories: Vec<PathBuf>,
    pub expiration_ms: Option<u64>,
    pub recovery_threads: Option<u64>,
    pub cleaner_bytes: Option<u64>,
    pub transactional_id_expiration_ms: Option<u64>,
    pub load_buffer_bytes: Option<u64>,
    /// Also `None` if it switches the budget off, or the agent would refuse it.
    pub heap_share: Option<f64>,
    /// The setting that keeps the agent from bounding the heap.
    pub budget_off: Option<String>,
    /// Whether the mode is `pack`.
    pub only_packs: bool,
    /// Settings that a config provider supplies. They count as not set.
    pub unknown: Vec<&'static str>,
}

impl ServerProperties {
    pub fn read(path: &Path) -> Result<Self, String> {
        let Properties { mut by_key, has_byte_order_mark } = Properties::read(path)?;
        let name = path.display();
        if has_byte_order_mark && by_key.values().any(|property| property.line == 1) {
            eprintln!(
                "tollgate: {name} begins with a byte order mark. A broker that starts with this file misses the \
                 setting in line 1. This report uses it."
            );
        }
        let mut unknown = WITH_DEFAULTS.to_vec();
        unknown.retain(|key| by_key.get(*key).is_some_and(|property| has_placeholder(&property.value)));
        by_key.retain(|key, _| !unknown.contains(&key.as_str()));
        let number = |key: &str, range: RangeInclusive<u64>| {
            let Some(Property { value, line }) = by_key.get(key) else { return Ok(None) };
            match value.parse().ok().filter(|number| range.contains(number)) {
                Some(number) => Ok(Some(number)),
                None => Err(format!(
                    "{name}, line {line}: {key} = {}: must be a whole number from {} to {}",
                    quoted(value),
                    range.start(),
                    range.end()
                )),
            }
        };
        let list = by_key.get("log.dirs").or(by_key.get("log.dir")).map_or("", |property| &property.value);
        let text = |key: &str| by_key.get(key).map_or("", |property| property.value.trim());
        let cleaner_bytes = number(CLEANER_BUFFER, 0..=MOST_LONG)?;
        let has_cleaner = !text(CLEANER).eq_ignore_ascii_case("false");
        Ok(Self {
            directories: split_list(list).map(PathBuf::from).collect(),
            expiration_ms: number(EXPIRATION, 1..=MOST_INT)?,
            recovery_threads: number(RECOVERY_THREADS, 1..=MOST_INT)?,
            cleaner_bytes: if has_cleaner { cleaner_bytes } else { Some(0) },
            transactional_id_expiration_ms: number(ID_EXPIRATION, 1..=MOST_INT)?,
            load_buffer_bytes: number(LOAD_BUFFER, 1..=MOST_INT)?,
            heap_share: heap_share(text(HEAP_SHARE)).filter(|share| *share > 0.0),
            budget_off: budget_off(&by_key),
            only_packs: text(MODE).eq_ignore_ascii_case("pack"),
            unknown,
        })
    }
}

/// Whether a value has a `${provider:key}`. Only the broker can resolve it: our environment is not
/// the broker's.
pub fn has_placeholder(value: &str) -> bool {
    let inside = value.split_once("${").and_then(|(_, rest)| rest.split_once('}'));
    inside.is_some_and(|(variable, _)| variable.contains(':'))
}

fn heap_share(text: &str) -> Option<f64> {
    // Java allows these suffixes.
    let number = text.strip_suffix(['d', 'D', 'f', 'F']).unwrap_or(text);
    number.parse().ok().filter(|share| (0.0..=MOST_HEAP_SHARE).contains(share))
}

/// A wrong value is no error here, because the broker starts all the same. The agent takes a wrong
/// mode for `observe`, and uses the default in place of another wrong value.
fn budget_off(by_key: &HashMap<String, Property>) -> Option<String> {
    let value = |key: &str| by_key.get(key).map(|property| &property.value);
    let by_mode = value(MODE).and_then(|mode| match mode.to_ascii_lowercase().as_str() {
        "enforce" | "pack" => None,
        "observe" | "off" => Some(format!("{MODE}={mode}")),
        _ => Some(format!("the wrong value {} for {MODE}", quoted(mode))),
    });
    let no_share = value(HEAP_SHARE).filter(|share| heap_share(share) == Some(0.0));
    by_mode.or(no_share.map(|share| format!("{HEAP_SHARE}={share}")))
}

/// The parts of a value such as that of log.dirs.
pub fn split_list(list: &str) -> impl Iterator<Item = &str> {
    list.split(',').map(str::trim).filter(|part| !part.is_empty())
}
