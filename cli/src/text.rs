//! Formats numbers, times and names for people.

use std::time::Duration;

use indicatif::{BinaryBytes, DecimalBytes, HumanCount, HumanFloatCount};
use jiff::Timestamp;

/// This is in 1973. An earlier time is probably given in seconds.
pub const EARLIEST_PLAUSIBLE_MS: i64 = 100_000_000_000;

/// `1234567` as `1,234,567`.
pub fn thousands(n: u64) -> String {
    HumanCount(n).to_string()
}

/// `0.5`, `1,000`.
pub fn number(value: f64) -> String {
    HumanFloatCount(value).to_string()
}

/// `8.19 kB`.
pub fn bytes(value: f64) -> String {
    DecimalBytes(value as u64).to_string()
}

/// A size in the Java heap. It is in powers of 1,024, as `-Xmx` is: `1.50 GiB`.
pub fn heap_size(value: f64) -> String {
    BinaryBytes(value as u64).to_string()
}

/// `1 ID`, `2 IDs`.
pub fn count(n: u64, thing: &str) -> String {
    format!("{} {thing}{}", thousands(n), if n == 1 { "" } else { "s" })
}

/// A duration in its two largest units: `45m`, `1day 12h`.
pub fn duration(ms: u64) -> String {
    let text = humantime::format_duration(Duration::from_millis(ms)).to_string();
    text.split(' ').take(2).collect::<Vec<_>>().join(" ")
}

/// A duration that is only an estimate, so in one unit: `40s`, `95m`, `30h`, `4 days`.
pub fn about(ms: u64) -> String {
    let seconds = (ms as f64 / 1e3).max(1.0);
    let (unit_s, name) = match seconds {
        ..120.0 => (1.0, "s"),
        ..7_200.0 => (60.0, "m"),
        ..172_800.0 => (3_600.0, "h"),
        _ => (86_400.0, " days"),
    };
    format!("{}{name}", thousands((seconds / unit_s).round() as u64))
}

/// A time in milliseconds since 1970, in UTC: `2026-11-30 18:25`.
pub fn time(ms: i64) -> String {
    strftime(ms, "%Y-%m-%d %H:%M")
}

pub fn strftime(ms: i64, format: &str) -> String {
    let time = Timestamp::from_millisecond(ms);
    time.map_or_else(|_| format!("{ms} ms"), |time| time.strftime(format).to_string())
}

/// A percentage, rounded down: only the whole is 100 %.
pub fn share(part: u64, all: u64) -> String {
    let permille = 1_000.0 * part as f64 / all.max(1) as f64;
    format!("{:.1} %", permille.floor() / 10.0)
}

/// Replaces control characters: a terminal would obey them, and XML forbids them.
pub fn printable(name: &str) -> String {
    name.replace(char::is_control, "\u{fffd}")
}

/// Escapes a text for HTML and XML, attributes included.
pub fn escape(text: &str) -> String {
    let text = printable(text).replace('&', "&amp;").replace('<', "&lt;");
    text.replace('>', "&gt;").replace('"', "&quot;")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_are_easy_to_read() {
        assert_eq!(count(1, "ID") + &count(1_234_567, " ID"), "1 ID1,234,567  IDs");
        assert_eq!([0.5, 7.0, 1_234.5].map(number), ["0.5", "7", "1,234.5"]);
        assert_eq!([999.0, 8_192.0, 5e7].map(bytes), ["999 B", "8.19 kB", "50.00 MB"]);
        assert_eq!(
            [0, 3_600, 2_700_000, 5_400_000, 86_400_000].map(duration),
            ["0s", "3s 600ms", "45m", "1h 30m", "1day"]
        );
        assert_eq!(
            [1, 119_000, 150_000, 7_200_000, 345_000_000].map(about),
            ["1s", "119s", "3m", "2h", "4 days"]
        );
        assert_eq!([share(0, 0), share(9_999, 10_000), share(3, 3)], ["0.0 %", "99.9 %", "100.0 %"]);
    }

    #[test]
    fn any_time_can_be_written() {
        assert_eq!(time(1_796_063_100_000), "2026-11-30 18:25");
        assert_eq!(time(i64::MAX), "9223372036854775807 ms");
    }

    #[test]
    fn markup_and_control_characters_in_names_are_escaped() {
        assert_eq!(escape("<a b=\"c\">\u{1b}[1m&"), "&lt;a b=&quot;c&quot;&gt;\u{fffd}[1m&amp;");
    }
}
