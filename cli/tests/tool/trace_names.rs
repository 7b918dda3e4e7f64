//! The names in a trace stay text in a spreadsheet, and `replay` reads them back as they were.

use std::fs;
use std::path::Path;

use crate::common::broker::{LogDir, batch};
use crate::common::{directory, tollgate};
use proptest::prelude::*;
use tollgate_cli::trace::{Event, TraceReader, TraceWriter};

fn names_in(trace: &Path) -> Vec<String> {
    let mut reader = TraceReader::open(trace).unwrap();
    reader.by_ref().for_each(|event| assert!(event.is_ok(), "{event:?}"));
    reader.principals().to_vec()
}

fn assert_has_no_formula(trace: &Path) {
    for row in csv::Reader::from_path(trace).unwrap().records() {
        let row = row.unwrap();
        assert!(row.iter().all(|cell| !cell.starts_with(['=', '+', '-', '@'])), "{row:?}");
    }
}

#[test]
fn advise_writes_no_formula() {
    let home = directory("advise");
    let log = LogDir::new(home.join("data"), 1);
    log.segment("orders-0", 0, &[batch(1, 0, 1_700_000_000_000)]);
    log.segment("-A1-0", 0, &[batch(2, 0, 1_700_000_001_000)]);
    fs::write(home.join("users.csv"), "orders,=1+1\n").unwrap();
    let arguments = ["data", "--principals", "users.csv", "--trace", "trace.csv"];
    assert!(tollgate("advise").current_dir(&home).args(arguments).output().unwrap().status.success());
    assert_has_no_formula(&home.join("trace.csv"));
    assert_eq!(names_in(&home.join("trace.csv")), ["=1+1", "-A1"]);
}

#[test]
fn an_older_trace_keeps_its_apostrophes() {
    let trace = directory("older").join("trace.csv");
    fs::write(&trace, "time_ms,principal,producer_id,held\n5,'=1+1,1,0\n5,=1+1,2,0\n").unwrap();
    assert_eq!(names_in(&trace), ["'=1+1", "=1+1"]);
}

#[test]
fn a_spreadsheet_may_remove_the_apostrophe() {
    let trace = directory("saved").join("trace.csv");
    fs::write(&trace, "time_ms;principal;producer_id;held;name_is_escaped\r\n5;=1+1;1;0;1\r\n").unwrap();
    assert_eq!(names_in(&trace), ["=1+1"]);
}

fn name() -> impl Strategy<Value = String> {
    let signs = prop::sample::select(&['=', '+', '-', '@', '\'', '"', ',', ';', '#', 'a', '1'][..]);
    prop::collection::vec(signs, 1..5).prop_map(String::from_iter)
}

proptest! {
    #![proptest_config(crate::common::seeded(100))]

    #[test]
    fn any_name_comes_back(names in prop::collection::btree_set(name(), 1..6)) {
        let names: Vec<String> = names.into_iter().collect();
        let trace = directory("any").join("trace.csv");
        let mut writer = TraceWriter::create(&trace, &names).unwrap();
        for principal in 0..names.len() as u32 {
            writer.write(&Event { time_ms: 5, principal, producer_id: 7, is_held: false }).unwrap();
        }
        writer.finish().unwrap();
        assert_has_no_formula(&trace);
        prop_assert_eq!(names_in(&trace), names);
    }
}
