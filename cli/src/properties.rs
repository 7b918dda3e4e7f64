//! Reads a file such as `server.properties` by the rules of `java.util.Properties`.
//!
//! The crate java-properties refuses a whole file for one escaped surrogate pair, which Java takes.

use std::collections::HashMap;
use std::fs::File;
use std::io::Read;
use std::path::Path;

use encoding_rs::Encoding;
use encoding_rs::mem::decode_latin1;

const MOST_BYTES: u64 = 1 << 20;
const SPACES: [char; 3] = [' ', '\t', '\x0c'];

pub struct Property {
    /// Without spaces around it, as Kafka uses it.
    pub value: String,
    pub line: usize,
}

pub struct Properties {
    /// Of several lines with one key, the last counts.
    pub by_key: HashMap<String, Property>,
    /// Java takes a byte order mark for a part of the first key.
    pub has_byte_order_mark: bool,
}

impl Properties {
    pub fn read(path: &Path) -> Result<Self, String> {
        let name = path.display();
        let mut bytes = Vec::new();
        let read = File::open(path).and_then(|file| file.take(MOST_BYTES + 1).read_to_end(&mut bytes));
        if read.map_err(|e| format!("can't read {name}: {e}"))? as u64 > MOST_BYTES {
            return Err(format!("{name} is no directory, and too large for a server.properties: over 1 MiB"));
        }
        Self::parse(&bytes).map_err(|why| format!("{name}, {why}"))
    }

    fn parse(bytes: &[u8]) -> Result<Self, String> {
        let mark = Encoding::for_bom(bytes);
        let text = match mark {
            Some((encoding, _)) => encoding.decode_with_bom_removal(bytes).0,
            None => decode_latin1(bytes),
        };
        let mut by_key = HashMap::new();
        for (line, text) in joined_lines(&text.replace("\r\n", "\n")) {
            let (key, value) = split(&text);
            // The message leaves the value out, because it may be a password.
            let malformed =
                || format!(r"line {line}: \u must have four hexadecimal digits; write a backslash as \\");
            let value = unescape(value).ok_or_else(malformed)?.trim().to_owned();
            by_key.insert(unescape(key).ok_or_else(malformed)?, Property { value, line });
        }
        Ok(Self { by_key, has_byte_order_mark: mark.is_some() })
    }
}

/// The lines without comments, with their numbers. A backslash at the end continues a line.
fn joined_lines(text: &str) -> Vec<(usize, String)> {
    let mut lines: Vec<(usize, String)> = Vec::new();
    let mut is_continued = false;
    for (index, line) in text.split(['\n', '\r']).enumerate() {
        let line = line.trim_start_matches(SPACES);
        if !is_continued {
            if line.is_empty() || line.starts_with(['#', '!']) {
                continue;
            }
            lines.push((index + 1, String::new()));
        }
        is_continued = line.chars().rev().take_while(|c| *c == '\\').count() % 2 == 1;
        if let Some((_, joined)) = lines.last_mut() {
            joined.push_str(&line[..line.len() - usize::from(is_continued)]);
        }
    }
    lines
}

/// The key ends at the first `=`, `:` or space that is not escaped.
fn split(line: &str) -> (&str, &str) {
    let mut is_escaped = false;
    for (at, c) in line.char_indices() {
        if !is_escaped && (c == '=' || c == ':' || SPACES.contains(&c)) {
            let rest = line[at..].trim_start_matches(SPACES);
            return (&line[..at], rest.strip_prefix(['=', ':']).unwrap_or(rest));
        }
        is_escaped = !is_escaped && c == '\\';
    }
    (line, "")
}

fn unescape(text: &str) -> Option<String> {
    let mut units: Vec<u16> = Vec::new();
    let mut chars = text.chars();
    while let Some(c) = chars.next() {
        let meant = match (c == '\\').then(|| chars.next()).flatten() {
            Some('u') => {
                let unit = (0..4).try_fold(0, |unit, _| Some(16 * unit + chars.next()?.to_digit(16)?))?;
                units.push(unit as u16);
                continue;
            }
            Some('t') => '\t',
            Some('n') => '\n',
            Some('r') => '\r',
            Some('f') => '\x0c',
            Some(escaped) => escaped,
            None => c,
        };
        units.extend_from_slice(meant.encode_utf16(&mut [0; 2]));
    }
    Some(String::from_utf16_lossy(&units))
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use proptest::test_runner::{Config, RngSeed};

    fn value(text: &[u8]) -> Option<String> {
        Properties::parse(text).unwrap().by_key.remove("a.b").map(|property| property.value)
    }

    #[test]
    fn each_spelling_that_java_takes_gives_the_same_value() {
        for text in [
            &b"a.b=x:\\u00e9"[..],
            b"a.b=x:\xe9",
            b"\xef\xbb\xbfa.b=x:\xc3\xa9",
            b"a.b=old\r\n \ta.b : x\\:\xe9 \r\n",
            b"a.b x:\xe9\r#a.b=1\r!a.b=2",
            b"# a comment does not go on \\\na\\.b=x\\\r\n   :\xe9\\",
            b"other=\\\\\na.b=x:\xe9\nother=\\\n a.b=1\nface=\\ud83d\\ude00",
        ] {
            assert_eq!(value(text).as_deref(), Some("x:\u{e9}"), "{}", text.escape_ascii());
        }
    }

    #[test]
    fn a_wrong_escape_names_its_line_but_not_the_value() {
        let message = Properties::parse(b"a=\\\n1\npassword=C:\\users").err().unwrap();
        assert!(message.starts_with("line 3: \\u must have") && !message.contains("sers"), "{message}");
    }

    proptest! {
        #![proptest_config(Config { rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..Config::default() })]

        #[test]
        fn an_escaped_value_comes_back_wherever_its_lines_break(
            parts in prop::collection::vec((any::<char>(), prop::sample::select(&["", "\\\n", "\\\r\n \t"][..])), 0..20),
        ) {
            let mut text = "a.b=".to_owned();
            for (c, line_break) in &parts {
                match c {
                    '!'..='~' if !c.is_alphanumeric() => text.extend(['\\', *c]),
                    '!'..='~' => text.push(*c),
                    _ => text.extend(c.encode_utf16(&mut [0; 2]).iter().map(|unit| format!("\\u{unit:04x}"))),
                }
                text.push_str(line_break);
            }
            let meant: String = parts.iter().map(|part| part.0).collect();
            prop_assert_eq!(value(text.as_bytes()), Some(meant.trim().to_owned()));
        }

        #[test]
        fn any_bytes_give_settings_or_name_a_line(
            bytes in prop::collection::vec(prop::sample::select(&b"\\\\u0a=: #\r\n\xff\xfe\xe9"[..]), 0..40),
        ) {
            match Properties::parse(&bytes) {
                Ok(read) => prop_assert!(read.by_key.values().all(|it| (1..=bytes.len()).contains(&it.line))),
                Err(message) => prop_assert!(message.starts_with("line ")),
            }
        }
    }
}
