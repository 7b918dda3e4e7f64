//! A purge or a compaction makes no old producer look new, and hides no leak.

use std::process::Command;

use serde_json::json;

use crate::common::batch::Batch;
use crate::common::broker::{LogDir, TRANSACTIONAL, batch};
use crate::common::transaction_log::{State, batch_of};
use crate::common::{advice, directory};

const START_MS: i64 = 1_700_000_000_000;
const HOUR_MS: i64 = 3_600_000;
const COMPLETE_COMMIT: u8 = 4;

#[test]
fn the_files_of_a_real_streams_job_show_no_growth_after_a_purge_and_a_compaction() {
    let log = LogDir(directory("real_streams"));
    let archive = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fixtures/streams/data.tar.gz");
    assert!(Command::new("tar").args(["-xzf", archive, "-C"]).arg(&log.0).status().unwrap().success());
    let answer = advice::json(&log, &["--heap", "1G"]);
    assert_eq!(answer["restart"]["transactional_ids"]["ids"], 4);
    assert_eq!(json!([answer["total"]["new"], answer["total"]["older_than_log"]]), json!([0, 4]));
    assert_eq!(answer["forecast"]["new_entries_per_hour"], 0);
    assert_eq!(answer["forecast"]["new_transactional_id_bytes_per_hour"], 0);
    assert!(advice::text(&log, &[]).contains("Leak: none found."));
}

#[test]
fn a_later_epoch_is_new_only_if_the_log_would_show_its_earlier_transactions() {
    for (first_offset, hours, epoch, new) in [(500, 1, 9, 0), (500, 1, 0, 1), (0, 1, 9, 1), (500, 25, 9, 1)] {
        let log = LogDir::new(directory("purged"), 1);
        let first = Batch { epoch, attributes: TRANSACTIONAL, ..batch(1, 0, START_MS + hours * HOUR_MS) };
        log.segment("orders-0", first_offset, &[batch(-1, -1, START_MS), first]);
        assert_eq!(advice::json(&log, &[])["total"]["new"], new, "{first_offset} {hours} {epoch}");
    }
}

#[test]
fn after_a_compaction_only_ids_that_were_used_once_are_a_leak() {
    // The epoch of a reused ID stays 0 with transaction version 1.
    for (epoch, is_used_again, said) in
        [(0, true, "none found"), (900, false, "none found"), (0, false, "likely"), (1, false, "likely")]
    {
        let commit = |n: i64, updated_ms| {
            let state = State { epoch, status: COMPLETE_COMMIT, updated_ms, ..State::default() };
            Batch { time_ms: updated_ms, ..batch_of(0, &[state.of(&format!("app-{n}"))]) }
        };
        let mut commits: Vec<_> = (0..600).map(|n| commit(n, START_MS + n * 12_000)).collect();
        if is_used_again {
            commits.extend((0..600).map(|n| commit(n, START_MS + 2 * HOUR_MS)));
        }
        let log = LogDir::new(directory("compacted_ids"), 1);
        log.segment("__transaction_state-0", 0, &commits);
        let text = advice::text(&log, &[]);
        assert!(text.contains(&format!("Leak: {said}")), "{epoch} {is_used_again}: {text}");
    }
}
