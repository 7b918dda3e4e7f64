//! Traces and lists of principals give the same result in each form, or a message with the cause.

use std::collections::BTreeMap;
use std::fs;
use std::io::{self, Cursor, Read};

use crate::common::broker::{LogDir, batch};
use crate::common::form::any_form;
use crate::common::{START, directory, tollgate};
use proptest::prelude::*;
use tollgate_cli::trace::{TraceError, TraceReader};

const NAME: &str = "[a-c\u{eb}]([a-z ,;|\t\"#=\u{eb}]{0,8}[a-z\"])?";
const HEADER: &str = "time_ms,principal,producer_id\n";

fn open(bytes: impl Into<Vec<u8>>) -> Result<TraceReader, String> {
    TraceReader::new(Box::new(Cursor::new(bytes.into())), "t", None)
}

/// The first message about a trace.
fn message(reader: Result<TraceReader, String>) -> String {
    match reader.map(|mut reader| reader.find_map(Result::err).expect("a message")) {
        Err(message) | Ok(TraceError::BadLine(message) | TraceError::Unreadable(message)) => message,
    }
}

proptest! {
    #![proptest_config(crate::common::seeded(600))]

    #[test]
    fn a_trace_is_read_back_from_any_form(
        form in any_form(),
        mut events in prop::collection::vec((START..2 * START, NAME, 0..1u64 << 40, any::<bool>()), 1..8),
    ) {
        events.sort();
        let number = |number: u64| format!("{number}{}", form.decimals);
        let rows = events.iter().map(|it| vec![number(it.0), it.1.clone(), number(it.2), number(it.3.into())]);
        let mut reader = open(form.save(&["time_ms", "principal", "producer_id", "held"], rows)).unwrap();
        let read: Vec<_> = reader.by_ref().map(Result::unwrap).collect();
        let name = |number: u32| reader.principals()[number as usize].clone();
        let read: Vec<_> = read.iter().map(|it| (it.time_ms, name(it.principal), it.producer_id, it.is_held)).collect();
        prop_assert_eq!(read, events);
    }

    #[test]
    fn reading_anything_ends(
        start in prop::sample::select(&["", HEADER, "[", "{"]),
        text in "([,;\"\r\n {}\\[\\]#.eE01\u{feff}\u{e9}]|time|user){0,80}",
        bytes in prop::collection::vec(any::<u8>(), 0..20),
    ) {
        if let Ok(reader) = open([start.as_bytes(), text.as_bytes(), &bytes].concat()) {
            prop_assert!(reader.take(200).count() < 200);
        }
    }
}

proptest! {
    #![proptest_config(crate::common::seeded(60))]

    #[test]
    fn a_list_of_principals_is_read_back_from_any_form(form in any_form(), names in prop::collection::vec(NAME, 1..4)) {
        let log = LogDir::new(directory("tables_principals"), 1);
        // The number of IDs tells which topics a principal got.
        let mut expected = BTreeMap::new();
        for (topic, name) in names.iter().enumerate() {
            let batches: Vec<_> = (1 << topic..2 << topic).map(|id| batch(id, 0, 1_700_000_000_000)).collect();
            log.segment(&format!("t{topic}-0"), 0, &batches);
            *expected.entry(name.as_str()).or_default() += 1 << topic;
        }
        let rows = names.iter().enumerate().map(|(topic, name)| vec![format!("t{topic}*"), name.clone()]);
        let file = log.0.join("users.csv");
        fs::write(&file, form.save(&["topic", "principal"], rows)).unwrap();
        let output = tollgate("advise").arg(&log.0).args(["--json", "--principals"]).arg(file).output().unwrap();
        prop_assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        let answer: serde_json::Value = serde_json::from_slice(&output.stdout).unwrap();
        let rows = answer["principals"].as_array().unwrap().iter();
        let read: BTreeMap<_, _> = rows.map(|it| (it["name"].as_str().unwrap(), it["new"].as_u64().unwrap())).collect();
        prop_assert_eq!(read, expected);
    }
}

#[test]
fn a_message_names_the_line_the_value_and_the_cause() {
    let object = r#"{"time":1,"user":"a","producer_id":1}"#;
    for (text, expected) in [
        ("Title\r\nTime;User;ID\r\n", "t: line 2 is 'Time;User;ID' and has no producer_id"),
        (
            "x\r\ntime;user;producer id\r\r1,79795E+12;a;1",
            "t, line 4: time_ms = '1,79795E+12': must be written with all",
        ),
        (
            "time,user,producer_id\n1,\"a\nb\",1\n1,a,1.000",
            "t, line 4: producer_id = '1.000': must be written without",
        ),
        ("time,user,producer_id\n1,\"a,1\n1,\"b\",2", "t, line 2: has an open quote: '1,\"a,1'"),
        ("time,user,producer_id,User\n1,a,1,b", "t, line 2: has principal twice, 'a' and 'b'"),
        (
            "time;producer_id;user;note\n1;1;a;\n1;2;a;b;",
            "t, line 3: has 5 fields, the header has 4: a name with a semicolon",
        ),
        (&object.replace("1}", "1.001}"), "t, line 1: producer_id = '1.001000': must be a whole number"),
        (&object.replace("\"a\"", "null"), "t, line 1: principal = '': must be a name"),
        (&format!("[\n{object},\n{object}"), "t, line 3: the array has no ]"),
        (
            &format!("[\n{object},\n{{time}}]"),
            "t: can't read the JSON object that begins in line 3: key must be a string",
        ),
    ] {
        let message = message(open(text));
        assert!(message.starts_with(expected), "{message}");
    }
}

#[test]
fn an_endless_row_is_refused() {
    for (start, expected) in
        [("", "must name the columns"), (HEADER, "longer than 65536"), ("[{\"", "longer than 65536")]
    {
        let message =
            message(TraceReader::new(Box::new(start.as_bytes().chain(io::repeat(b'x'))), "t", None));
        assert!(message.contains(expected), "{message}");
    }
}

#[test]
fn what_is_not_text_gets_an_error_with_the_line_and_the_cure() {
    let utf16 = |to_bytes: fn(u16) -> [u8; 2]| HEADER.encode_utf16().flat_map(to_bytes).collect();
    for (bytes, line) in [
        (b"PK\x03\x04\x14\0".to_vec(), 1),
        (utf16(u16::to_le_bytes), 1),
        (utf16(u16::to_be_bytes), 1),
        ([HEADER.as_bytes(), b"1,a,1\n1,zo\xeb,2"].concat(), 3),
        (b"\n{\"time\":1,\"user\":\"zo\xeb\",\"producer_id\":1}".to_vec(), 2),
        (b"[\n\n{\"time\":1,\"user\":\"zo\xeb\",\"producer_id\":1}]".to_vec(), 3),
    ] {
        let message = message(open(bytes));
        assert!(message.contains(&format!("line {line}")), "{message}");
        assert!(message.ends_with("save it as CSV in UTF-8"), "{message}");
    }
}

#[test]
fn a_zero_in_a_name_is_text() {
    assert!(open(format!("{HEADER}1,a\0b,1\n")).unwrap().next().unwrap().is_ok());
}

#[test]
fn a_long_line_is_called_long_even_if_the_limit_cuts_a_character() {
    let message = message(open([HEADER, &"\u{eb}".repeat(40_000)].concat()));
    assert_eq!(message, "t, line 2: is longer than 65536 bytes");
}

#[test]
fn similar_names_are_noted() {
    let text = format!("{HEADER}1,zo\u{eb},1\n1,zoe\u{308},2\n\u{feff}{HEADER}1,Zo\u{eb},3\n");
    let mut reader = open(text).unwrap();
    assert_eq!(reader.by_ref().map(|event| event.unwrap().principal).collect::<Vec<_>>(), [0, 0, 1]);
    let notes = reader.notes();
    assert!(notes[0].contains("in line 5 look alike"), "{notes:?}");
}
