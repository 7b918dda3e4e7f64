//! Numbers, times and flags as spreadsheets write them. An error says what the value must be.

use jiff::{Timestamp, civil};

use crate::text::{EARLIEST_PLAUSIBLE_MS, printable};

const WHOLE: &str = "a whole number";
const IN_RANGE: &str = "a whole number from 0 to 18446744073709551615";
const UNROUNDED: &str =
    "written with all its digits: a spreadsheet has rounded it, so format the column as a number";
const UNAMBIGUOUS: &str = "written without a separator, which could mean thousands or decimals here";
const TIME: &str = "milliseconds since 1970, or a time such as 2026-11-30T18:25:00Z";
const ZONED: &str = "a time with its zone, such as 2026-11-30T18:25:00Z or 2026-11-30 19:25:00+01:00";
const MILLISECONDS: &str =
    "milliseconds since 1970, up to the year 6428: are these microseconds or nanoseconds?";

/// Removes spaces, and the invisible characters that exports leave around a value.
pub fn trim(text: &str) -> &str {
    text.trim_matches(|c: char| c.is_whitespace() || matches!(c, '\0' | '\u{1a}' | '\u{200b}' | '\u{feff}'))
}

/// The start of a value, for a message.
pub fn quoted(text: &str) -> String {
    let more = if text.chars().nth(100).is_some() { "..." } else { "" };
    format!("'{:.100}{more}'", printable(&text.replace('\t', "\\t")))
}

fn is_digits(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}

/// The digits of `1234567`, `1,234,567`, `1.234.567` or `1 234 567`.
fn ungrouped(text: &str) -> Option<String> {
    let separator = text.chars().find(|c| ",.' \u{a0}\u{202f}\u{2019}".contains(*c));
    let Some(separator) = separator else { return is_digits(text).then(|| text.to_owned()) };
    let (first, others) = text.split_once(separator)?;
    let is_grouped = (1..=3).contains(&first.len())
        && !first.starts_with('0')
        && others.split(separator).all(|group| group.len() == 3);
    Some(text.replace(separator, "")).filter(|digits| is_grouped && is_digits(digits))
}

/// The digits of `1.001E+3`.
fn scientific(mantissa: &str, exponent: &str) -> Result<String, &'static str> {
    let (whole, decimals) = mantissa.split_once(['.', ',']).unwrap_or((mantissa, ""));
    let exponent =
        exponent.parse().ok().filter(|_| is_digits(whole) && is_digits(&[whole, decimals].concat()));
    let (shifted, rest) = decimals.split_at_checked(exponent.ok_or(WHOLE)?).ok_or(UNROUNDED)?;
    rest.trim_matches('0').is_empty().then(|| [whole, shifted].concat()).ok_or(WHOLE)
}

pub fn whole(text: &str) -> Result<u64, &'static str> {
    if let Ok(number) = text.parse() {
        return Ok(number);
    }
    // Excel keeps the digits of ="123" and of '123.
    let text = text.trim_start_matches(['=', '\'']).trim_matches('"');
    let without_zeros = ['.', ','].into_iter().find_map(|point| {
        let (whole, decimals) = text.split_once(point)?;
        ungrouped(whole).filter(|_| decimals.trim_matches('0').is_empty())
    });
    let digits = match (ungrouped(text), without_zeros, text.split_once(['e', 'E'])) {
        (Some(_), Some(_), _) => return Err(UNAMBIGUOUS),
        (Some(digits), ..) | (_, Some(digits), _) => digits,
        (.., Some((mantissa, exponent))) => scientific(mantissa, exponent)?,
        _ if text.strip_prefix('-').is_some_and(is_digits) => return Err(IN_RANGE),
        _ => return Err(WHOLE),
    };
    digits.parse().map_err(|_| IN_RANGE)
}

pub fn time_ms(text: &str) -> Result<u64, &'static str> {
    // A smaller number with a fraction is in seconds or in days.
    let without_fraction = || {
        let (ms, _) = text.split_once(['.', ',']).filter(|(_, fraction)| is_digits(fraction))?;
        ms.parse().ok().filter(|ms| *ms >= EARLIEST_PLAUSIBLE_MS as u64)
    };
    match whole(text).or_else(|must_be| without_fraction().ok_or(must_be)) {
        Ok(ms) if ms <= tollgate::Engine::MAX_TIME_MS => Ok(ms),
        Ok(_) => Err(MILLISECONDS),
        Err(WHOLE | IN_RANGE) => match text.replace(" UTC", "Z").parse::<Timestamp>() {
            Ok(time) => u64::try_from(time.as_millisecond())
                .ok()
                .filter(|&ms| ms <= tollgate::Engine::MAX_TIME_MS)
                .ok_or(TIME),
            Err(_) if text.parse::<civil::DateTime>().is_ok() => Err(ZONED),
            Err(_) => Err(TIME),
        },
        Err(must_be) => Err(must_be),
    }
}

pub fn flag(text: &str) -> Result<bool, &'static str> {
    let is_any = |words: &[&str]| words.iter().any(|word| word.eq_ignore_ascii_case(text));
    if is_any(&["", "0", "false", "f", "no"]) {
        return Ok(false);
    }
    match whole(text) {
        Ok(number @ (0 | 1)) => Ok(number == 1),
        _ if is_any(&["true", "t", "yes"]) => Ok(true),
        _ => Err("0 or 1"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_number_is_read_only_if_it_has_one_meaning() {
        for text in ["1001.0", "1001,000", "1,001", "1.001,00", "1 001", "1'001", "1.001E+3", "=\"1001\""] {
            assert_eq!(whole(text), Ok(1_001), "{text}");
        }
        for text in ["", "1.5", "0.001", "10,01", "1,001.001", "1.0015e3", "1e-3", "e3", "1.\u{e9}e1"] {
            assert_eq!(whole(text), Err(WHOLE), "{text}");
        }
        assert_eq!(["1.000", "12,000"].map(whole), [Err(UNAMBIGUOUS); 2]);
        assert_eq!(["-1", "18446744073709551616"].map(whole), [Err(IN_RANGE); 2]);
    }

    #[test]
    fn a_time_needs_all_its_digits_or_its_zone() {
        for text in ["1796063100000.75", "2026-11-30 18:25:00 UTC", "2026-11-30 19:25:00+01"] {
            assert_eq!(time_ms(text), Ok(1_796_063_100_000), "{text}");
        }
        let wrong = [
            "1.79606E+12",
            "2026-11-30 18:25",
            "01/02/2026",
            "46356.77",
            "1796063100000000",
            "7000-01-01T00:00:00Z",
        ];
        assert_eq!(wrong.map(time_ms), [UNROUNDED, ZONED, TIME, TIME, MILLISECONDS, TIME].map(Err));
    }
}
