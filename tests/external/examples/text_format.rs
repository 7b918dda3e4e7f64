//! The parser of examples/rust/limit_series.

#[path = "../../../examples/rust/limit_series/text_format.rs"]
mod parser;

use parser::{Line, parse};
use proptest::collection::btree_map;
use proptest::prelude::*;
use proptest::test_runner::RngSeed;
use std::collections::BTreeMap;

/// A series as Prometheus sees it.
#[derive(Clone, Debug, PartialEq)]
struct Series {
    name: String,
    labels: BTreeMap<String, String>,
}

/// Few letters and many marks, so that two series are often nearly the same.
fn series() -> impl Strategy<Value = Series> {
    let labels = btree_map("[ab][a_1]?", r#"[an"\\\n,={} é#]{1,3}"#, 0..3);
    ("[a:][a1]?", labels).prop_map(|(name, labels)| Series { name, labels })
}

/// One of the ways to write a sample of the series.
fn spelling(series: &Series) -> impl Strategy<Value = String> + use<> {
    let name = series.name.clone();
    let labels: Vec<_> = series.labels.clone().into_iter().collect();
    let number = r"(1|-0\.5|1\.5E-7|NaN|\+Inf)( -?[0-9]{1,13})?";
    let choices = (Just(labels).prop_shuffle(), "[ \t]{0,2}", any::<[bool; 3]>(), number);
    choices.prop_map(move |(mut labels, gap, [has_empty_label, has_last_comma, has_braces], number)| {
        if has_empty_label {
            labels.insert(0, ("empty".to_owned(), String::new()));
        }
        if labels.is_empty() && !has_braces {
            return format!("{gap}{name} {gap}{number}{gap}");
        }
        let write = |(label, value): &(String, String)| {
            let escaped = value.replace('\\', r"\\").replace('"', "\\\"").replace('\n', r"\n");
            format!("{gap}{label}{gap}={gap}\"{escaped}\"{gap}")
        };
        let list = labels.iter().map(write).collect::<Vec<_>>().join(",");
        let comma = if has_last_comma && !labels.is_empty() { "," } else { "" };
        format!("{gap}{name}{gap}{{{list}{comma}{gap}}} {number}{gap}")
    })
}

fn spelled(series: impl Strategy<Value = Series>) -> impl Strategy<Value = (Series, String, String)> {
    series.prop_flat_map(|series| {
        let spellings = (spelling(&series), spelling(&series));
        spellings.prop_map(move |(one, other)| (series.clone(), one, other))
    })
}

proptest! {
    #![proptest_config(ProptestConfig {
        rng_seed: RngSeed::Fixed(1),
        failure_persistence: None,
        ..ProptestConfig::default()
    })]

    #[test]
    fn two_lines_have_the_same_name_only_if_they_are_the_same_series(
        lines in prop::collection::vec(spelled(series()), 10)
    ) {
        for (series, line, _) in &lines {
            prop_assert!(matches!(parse(line), Line::Sample(_)), "{line}");
            for (other_series, _, other_line) in &lines {
                prop_assert_eq!(parse(line) == parse(other_line), series == other_series);
            }
        }
    }

    #[test]
    fn a_line_that_is_cut_before_its_number_is_no_sample((_, line, _) in spelled(series())) {
        let end_of_labels = line.rfind('}').unwrap_or(0);
        for (end, _) in line.char_indices() {
            let parsed = parse(&line[..end]);
            prop_assert!(end > end_of_labels || !matches!(parsed, Line::Sample(_)), "{}", &line[..end]);
        }
    }

    #[test]
    fn no_text_causes_a_panic(line in r#"(a\{a=")?[a1"\\,={} é#\t]{0,20}"#) {
        parse(&line);
    }
}

#[test]
fn quotes_exemplars_and_timestamps_do_not_change_a_series() {
    let plain = parse(r#"a{b="1"} 1"#);
    assert!(matches!(plain, Line::Sample(_)));
    for line in [r#"{"a",b="1"} 1"#, r#"{"b"="1","a"} 1 17.25"#, r##"a{b="1"} 1 # {id="#}"} 0.3 17.5"##] {
        assert_eq!(parse(line), plain, "{line}");
    }
    let dotted = parse(r#"{"a.b","c.d"="1"} 1"#);
    assert!(matches!(dotted, Line::Sample(_)) && dotted != parse(r#"{"a.b,c.d=\"1\""} 1"#));
}

#[test]
fn a_value_cannot_pose_as_two_labels() {
    assert_ne!(parse(r#"a{b="1",c="2"} 1"#), parse(r#"a{b="1\",c=\"2"} 1"#));
}

#[test]
fn malformed_lines_are_no_samples() {
    let bad_labels = [
        r#"a{b="1",b=""} 1"#,
        r#"a{b="\t"} 1"#,
        r#"a{b="1" c="2"} 1"#,
        r#"a{b:c="1"} 1"#,
        "a{,} 1",
        r#"a{"b"} 1"#,
        r#"{b="1"} 1"#,
    ];
    for line in ["a", "a-1", "1a 1", "{} 1", "a one", "a 1 noon", "a 1 # b", "a # {} 1", "a 1 2 3"]
        .iter()
        .chain(&bad_labels)
    {
        assert_eq!(parse(line), Line::Malformed, "{line}");
    }
    assert_eq!([parse(""), parse(" # HELP a b")], [Line::Comment, Line::Comment]);
}
