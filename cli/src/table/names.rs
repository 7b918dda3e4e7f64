//! Numbers the principals of a table, and notices names that are probably meant to be the same.

use hashbrown::HashMap;
use unicode_normalization::UnicodeNormalization;

use super::value::quoted;
use crate::text::{count, thousands};

const MOST_NAMES: usize = 1_000_000;
const MOST_BYTES: usize = 64 << 20;

#[derive(Default)]
pub struct Names {
    pub all: Vec<String>,
    numbers: HashMap<Box<str>, u32>,
    /// By the name without letter case and without a final period.
    alike: HashMap<Box<str>, u32>,
    bytes: usize,
    /// The first pair of similar names, and the number of all.
    similar: Option<(String, u64)>,
}

impl Names {
    /// The index of a name in `all`.
    pub fn number(&mut self, name: &str, line: u64) -> Result<u32, String> {
        if let Some(number) = self.numbers.get(name) {
            return Ok(*number);
        }
        let name: String = name.nfc().collect();
        if let Some(number) = self.numbers.get(&name[..]) {
            return Ok(*number);
        }
        self.bytes += name.len();
        if self.all.len() == MOST_NAMES || self.bytes > MOST_BYTES {
            return Err(format!(
                "principal = {}: at most {} users with {} MiB of names can be read: does this column have the users?",
                quoted(&name),
                thousands(MOST_NAMES as u64),
                MOST_BYTES >> 20
            ));
        }
        let number = self.all.len() as u32;
        let folded = name.trim_end_matches('.').nfkc().flat_map(char::to_lowercase).collect();
        if let Some(other) = self.alike.insert(folded, number) {
            let pair =
                || format!("{} and {} in line {line}", quoted(&self.all[other as usize]), quoted(&name));
            self.similar.get_or_insert_with(|| (pair(), 0)).1 += 1;
        }
        self.numbers.insert(name[..].into(), number);
        self.all.push(name);
        Ok(number)
    }

    pub fn note(&self) -> Option<String> {
        let (pair, all) = self.similar.as_ref()?;
        Some(format!(
            "{pair} look alike, but are different users, as in Kafka ({}).",
            count(*all, "such pair")
        ))
    }
}
