//! The tool has the thresholds in tests/vectors/heap.csv. A test of the agent reads that file, too.

use std::fs;

use crate::common::broker::LogDir;
use crate::common::{advice, directory};

const VECTORS: &str = include_str!("../../../tests/vectors/heap.csv");

#[test]
fn the_thresholds_are_those_of_the_agent() {
    let log = LogDir::new(directory("heap_vectors"), 1);
    let file = log.0.join("server.properties");
    let mut rows =
        VECTORS.lines().filter(|line| !line.starts_with('#')).map(|line| line.split(',').collect::<Vec<_>>());
    let names = rows.next().unwrap();
    assert!(rows.clone().count() >= 20);
    for row in rows {
        let [heap, share, cleaner, ..] = row[..] else { panic!("{row:?}") };
        let settings =
            format!("producer.id.quota.heap.share={share}\nlog.cleaner.dedupe.buffer.size={cleaner}\n");
        fs::write(&file, settings).unwrap();
        let answer = advice::json(&log, &[file.to_str().unwrap(), "--heap", heap]);
        let found: Vec<_> = names.iter().map(|name| answer["agent"][name].to_string()).collect();
        assert_eq!(found, row, "{names:?}");
    }
}

#[test]
fn a_cleaner_that_is_off_takes_nothing_and_a_share_without_a_budget_is_left_out() {
    let log = LogDir::new(directory("heap_settings"), 1);
    let file = log.0.join("server.properties");
    for share in ["0", "0.91", "NaN", "a quarter"] {
        fs::write(&file, format!("log.cleaner.enable=False\nproducer.id.quota.heap.share={share}")).unwrap();
        let answer = advice::json(&log, &[file.to_str().unwrap(), "--heap", "1G"]);
        assert_eq!(
            [&answer["agent"]["heap_share"], &answer["agent"]["cleaner_bytes"]],
            [0.25, 0.0],
            "{share}"
        );
    }
}
