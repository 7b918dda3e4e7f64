//! Parsers for the options that several commands share.

use tollgate::ConfigError;

/// The message for a value that the engine refused. It names the option instead of the engine's
/// field.
pub fn refused(error: &ConfigError) -> String {
    let option = match error.field {
        "quota" => "rate".to_owned(),
        "window_ms" => "window".to_owned(),
        field => field.replace('_', "-"),
    };
    format!("--{option} = {}: must be {}", error.value, error.range)
}

/// A duration such as `90m` or `24h`, in milliseconds.
pub fn milliseconds(text: &str) -> Result<u64, String> {
    let duration =
        humantime::parse_duration(text).map_err(|e| format!("{e}; write a duration as 90m or 24h"))?;
    Ok(u64::try_from(duration.as_millis()).unwrap_or(u64::MAX))
}

/// New producer IDs per hour. Takes `1,000` too, because the tool prints numbers like that, but not
/// `1,5`.
pub fn rate(text: &str) -> Result<f64, String> {
    let (whole, _) = text.split_once('.').unwrap_or((text, ""));
    let mut groups = whole.split(',');
    let has_good_commas = groups.next().is_some_and(|first| !first.is_empty())
        && groups.all(|group| group.len() == 3 && group.bytes().all(|byte| byte.is_ascii_digit()));
    let rate = text.replace(',', "").parse().ok().filter(|_| has_good_commas);
    rate.ok_or_else(|| format!("'{text}' is not a rate; write 50 or 1,000"))
}

/// The size of a heap in bytes. As in Java's `-Xmx`, all units are powers of 1,024.
pub fn heap(text: &str) -> Result<u64, String> {
    let size = text.trim().trim_start_matches("-Xmx").to_ascii_lowercase();
    let (number, unit) = size.split_at(size.find(char::is_alphabetic).unwrap_or(size.len()));
    let unit = unit.trim_end_matches('b').trim_end_matches('i');
    let power = ["", "k", "m", "g", "t"].iter().position(|known| *known == unit);
    let bytes = number
        .trim()
        .parse::<f64>()
        .ok()
        .zip(power)
        .map(|(n, power)| (n * 1_024f64.powi(power as i32)) as u64);
    bytes
        .filter(|bytes| (1 << 20..=16 << 40).contains(bytes))
        .ok_or_else(|| "must be a size from 1m to 16t, such as 512m or 6G".to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_heap_is_written_as_for_java_or_kubernetes() {
        for text in ["1536m", "-Xmx1536M", "1.5G", "1.5 GB", "1536Mi", "1.5GiB", "1610612736"] {
            assert_eq!(heap(text), Ok(1_536 << 20), "{text}");
        }
        for text in ["", "6", "G", "-1G", "1,5G", "6x", "17t", "nan", "--json"] {
            assert!(heap(text).is_err(), "{text}");
        }
    }

    #[test]
    fn a_rate_may_have_commas_between_thousands_only() {
        for (text, value) in [("50", 50.0), ("0.5", 0.5), ("1,000", 1e3), ("12,345,678.25", 12_345_678.25)] {
            assert_eq!(rate(text), Ok(value), "{text}");
        }
        for text in ["", "abc", "1,5", "1,00", ",100", "1,,000", "1,000,", "1,+00"] {
            assert!(rate(text).is_err(), "{text}");
        }
    }
}
