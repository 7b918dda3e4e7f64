//! Each snapshot of an engine must give the answers that its folder's answers.txt has.
//!
//! A snapshot's name ends in the time of the restore, in milliseconds. Most have four principals
//! and an overflow: one with several layers, one with a few listed keys, one with its own quota,
//! and one whose sources share a quota.

use crate::compat;
use std::fmt::Write;
use std::fs;
use std::path::{Path, PathBuf};
use tollgate::{Config, Decision, Engine, Limiter, Principal, Quota};

const NAMES: [&str; 5] = ["alice", "large", "small, Zoë", "shared", "own quota"];
/// No snapshot has a higher key.
const LAST_KEY: u64 = 3_000;
const MINUTE_MS: u64 = 60_000;

fn files_in(folder: &Path) -> Vec<PathBuf> {
    let mut files: Vec<_> = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()).collect();
    files.sort();
    files
}

fn name_of(file: &Path) -> &str {
    file.file_name().unwrap().to_str().unwrap()
}

/// The known keys now and after each quarter of an hour, the counters, the tokens, and whether two
/// new keys pass (1) or not (2).
fn describe(engine: &Engine, principal: &Principal, now_ms: u64) -> String {
    let stats = engine.stats(principal, now_ms);
    let mut text = "known IDs".to_owned();
    for minute in [0, 15, 30, 45, 60] {
        let is_known = |&key: &u64| engine.contains(principal, key, now_ms + minute * MINUTE_MS);
        write!(text, " {}", (1..=LAST_KEY).filter(is_known).count()).unwrap();
    }
    text += "; counts";
    for count in [stats.known, stats.admitted, stats.throttled, stats.re_recorded, stats.ghost_hits] {
        write!(text, " {count}").unwrap();
    }
    write!(text, "; tokens {:.3}; new IDs", stats.tokens).unwrap();
    let without_source = engine.track(principal, LAST_KEY + 1, now_ms);
    for decision in [without_source, engine.track_from(principal, 3, LAST_KEY + 2, now_ms)] {
        text += match decision {
            Decision::Admitted => " 1",
            Decision::Throttled { .. } => " 2",
            Decision::Known => panic!("a new key is known"),
        };
    }
    text
}

fn answers(snapshot: &[u8], limiter: Limiter, now_ms: u64) -> String {
    let quota = Quota::per_hour(100.0, 0.5).unwrap();
    let config = Config::builder().default_quota(Some(quota)).limiter(limiter).seed(1).build().unwrap();
    let (engine, kept) = Engine::restore(config, snapshot, now_ms).unwrap();
    let mut text = format!(
        "  {} principals and {} layers, without {} and {}\n",
        kept.principals, kept.layers, kept.principals_left_out, kept.layers_left_out
    );
    let mut restored = Vec::new();
    engine.for_each_principal(|principal| restored.push(principal.name().to_owned()));
    for name in NAMES.into_iter().filter(|name| restored.iter().any(|it| it == name)) {
        writeln!(text, "  '{name}': {}", describe(&engine, &engine.intern(name, now_ms), now_ms)).unwrap();
    }
    // The overflow principal's keys belong to no name, but its counters stay in the totals.
    let of_names: u64 =
        restored.iter().map(|name| engine.stats(&engine.intern(name, now_ms), now_ms).admitted).sum();
    writeln!(text, "  'overflow': {} admitted", engine.totals(now_ms).stats.admitted - of_names).unwrap();
    text
}

#[test]
fn each_snapshot_gives_its_recorded_answers_under_both_limiters() {
    let folders: Vec<_> =
        files_in(&compat()).into_iter().filter(|it| name_of(it).starts_with("snapshot-")).collect();
    for folder in &folders {
        let mut found = String::new();
        for file in files_in(folder) {
            let name = name_of(&file);
            let Some((_, time)) = name.split_once('@') else { continue };
            let now_ms = time.trim_end_matches(".tollgate").parse().unwrap();
            let snapshot = fs::read(&file).unwrap();
            assert_eq!(format!("snapshot-{}", snapshot[8]), name_of(folder), "the version of {name}");
            for (limiter, title) in [(Limiter::TokenBucket, "token bucket"), (Limiter::Windowed, "windowed")]
            {
                write!(found, "{name}, {title}\n{}", answers(&snapshot, limiter, now_ms)).unwrap();
            }
        }
        let recorded = fs::read_to_string(folder.join("answers.txt")).unwrap();
        assert!(found == recorded, "{} now answers:\n{found}", name_of(folder));
    }

    let written = Engine::new(Config::builder().seed(1).build().unwrap()).snapshot(0)[8];
    assert_eq!(folders.len(), (2..=written).len(), "each version needs a folder of samples");
}

/// The other test restores it without a key limit.
#[test]
fn a_table_of_version_5_stays_at_its_key_limit() {
    let config = Config::builder().default_key_limit(Some(1_000)).seed(1).build().unwrap();
    let snapshot = crate::sample("snapshot-5/dadd7d4-c@2000.tollgate");
    let (engine, _) = Engine::restore(config, &snapshot, 2_000).unwrap();
    let alice = &engine.intern("alice", 2_000);
    assert!(engine.contains(alice, 1_001, 2_000));
    assert_eq!(engine.refusal(alice, None, 500, 2_000), Some(tollgate::Refusal::KeyLimit));
    assert!(engine.forget(alice, 1, 2_000).unwrap());
    assert_eq!(engine.track(alice, 500, 2_000), Decision::Admitted);
}
