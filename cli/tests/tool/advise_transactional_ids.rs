//! What `tollgate advise` says about transactional IDs. java/it compares it with a real broker.

use std::fs;
use std::ops::Range;

use crate::common::batch::Batch;
use crate::common::broker::{LogDir, batch, segment};
use crate::common::transaction_log::{Record, State, batch_of, tombstone};
use crate::common::{directory, tollgate};
use serde_json::{Value, json};

const AT: &str = "2023-11-14T22:13:20Z";
const AT_MS: i64 = 1_700_000_000_000;
const HOUR_MS: i64 = 3_600_000;
const FIRST: &str = "__transaction_state-0";
const ONGOING: u8 = 1;
const COMPLETE_COMMIT: u8 = 4;
const BUFFER: u64 = 5 << 20;
/// With this, a heap of 64 MiB leaves them 9.33 MiB.
const SMALL_CLEANER: &str = "log.cleaner.dedupe.buffer.size=2097152";

struct Said {
    status: Option<i32>,
    answer: Value,
    /// `restart.transactional_ids` of the answer.
    ids: Value,
    text: String,
    page: String,
}

impl Said {
    fn assert_says(&self, sentences: &[&str]) {
        for said in sentences {
            assert!(self.text.contains(said) && self.page.contains(said), "{said}: {}", self.text);
        }
    }

    /// With the agent, and without it.
    fn starts(&self) -> [bool; 2] {
        let starts =
            ["/restart/with_agent/fits", "/restart/fits"].map(|it| self.answer.pointer(it).unwrap() == true);
        let promises = ["With the agent, the broker starts", "They fit into the heap"];
        assert_eq!(promises.map(|it| self.text.contains(it)), starts, "{}", self.text);
        starts
    }
}

fn log(test: &str) -> LogDir {
    LogDir::new(directory(test).join("data"), 1)
}

fn advise(log: &LogDir, settings: &str, arguments: &[&str]) -> Said {
    let (file, page) = (log.0.with_file_name("server.properties"), log.0.with_file_name("report.html"));
    fs::write(&file, format!("{SMALL_CLEANER}\n{settings}")).unwrap();
    let run = |more: &[&str]| {
        tollgate("advise")
            .args([&log.0, &file])
            .args(["--at", AT])
            .args(arguments)
            .args(more)
            .output()
            .unwrap()
    };
    let output = run(&["--json", "--html", page.to_str().unwrap()]);
    assert!(output.stderr.is_empty(), "{}", String::from_utf8_lossy(&output.stderr));
    let answer: Value = serde_json::from_slice(&output.stdout).unwrap();
    let text = String::from_utf8(run(&[]).stdout).unwrap();
    Said {
        status: output.status.code(),
        ids: answer["restart"]["transactional_ids"].clone(),
        answer,
        text: text.split_whitespace().collect::<Vec<_>>().join(" "),
        page: fs::read_to_string(page).unwrap(),
    }
}

fn idle_since(updated_ms: i64) -> State {
    State { updated_ms, ..State::default() }
}

/// An ID with this name takes 1,000 bytes, and about 640 if it is packed.
fn name(number: i64) -> String {
    format!("{number:x<600}")
}

fn batches(numbers: Range<i64>, record: impl Fn(i64) -> Record) -> Vec<Batch> {
    numbers.map(record).collect::<Vec<_>>().chunks(100).map(|records| batch_of(0, records)).collect()
}

/// 10,000 IDs, evenly over so many hours.
fn flood(hours: i64) -> Vec<Batch> {
    batches(0..10_000, |n| idle_since(AT_MS - n * hours * HOUR_MS / 10_000).of(&name(n)))
}

fn mib(bytes: &Value) -> u64 {
    bytes.as_u64().unwrap() >> 20
}

#[test]
fn the_latest_record_of_an_id_counts_in_each_partition_that_the_broker_may_lead() {
    let log = log("latest");
    let idle = idle_since(AT_MS);
    let open =
        State { version: 1, status: ONGOING, topics: vec![("orders".to_owned(), 200)], ..idle.clone() };
    let done = State { status: COMPLETE_COMMIT, ..idle.clone() };
    log.segment(FIRST, 0, &[batch_of(0, &[idle.of("a"), idle.of("b"), idle.of("c"), open.of("d")])]);
    log.segment(
        FIRST,
        4,
        &[batch_of(4, &[tombstone("b"), tombstone("c"), tombstone("never"), done.of("d")])],
    );
    log.segment(FIRST, 8, &[batch_of(2, &[idle.of("c")])]);
    log.segment("__transaction_state-7", 0, &[batch_of(3, &[open.of("\u{e9}e"), idle.of("\u{3b1}f")])]);
    for other in ["__transaction_state-8.0f-stray", "__transaction_state-7.0f-future", "orders-0"] {
        log.segment(other, 0, &[batch_of(0, &[idle.of("not loaded")])]);
    }
    let said = advise(&log, "", &[]);
    let transaction = 64 + 6 + 200 * 80;
    let bytes = 5 * 400 + 3 + 2 + 4 + transaction;
    assert_eq!(["ids", "ids_in_transaction", "heap_bytes"].map(|it| &said.ids[it]), [5, 1, bytes]);
    assert_eq!(said.ids["peak_heap_bytes"], bytes + 401 + transaction + BUFFER);
    assert_eq!((said.status, &said.ids["fits"]), (Some(0), &Value::Null));
    said.assert_says(&["also loads 5 transactional IDs"]);
    assert_eq!(advise(&log, "", &["--heap", "31G"]).ids["heap_bytes"], bytes);
    assert_eq!(advise(&log, "", &["--heap", "32G"]).ids["heap_bytes"], bytes * 7 / 5);
}

#[test]
fn too_many_ids_get_the_least_heap_and_the_longest_expiration_that_fit() {
    let log = log("too_many");
    log.segment(FIRST, 0, &flood(20));
    let said = advise(&log, "", &["--heap", "64m"]);
    assert_eq!(said.starts(), [false, false]);
    said.assert_says(&[
        "The transactional IDs do not fit",
        "Unpacked, they need 14.54 MiB while they load, and this heap leaves them 9.33 MiB.",
        "Start the broker with at least -Xmx72m, or -Xmx67m with the agent.",
        "transactional.id.expiration.ms=21600000",
        "transaction.remove.expired.transaction.cleanup.interval.ms=10000",
        "gets an error at its next transaction",
    ]);
    assert!(said.answer["restart"]["producer_id_expiration_ms"].is_null());
    assert_eq!(mib(&said.ids["advice"]["broker_heap_bytes"]), 72);
    assert_eq!(said.answer["restart"]["least_broker_heap_bytes"], f64::from(72 << 20));
    let kept: Vec<_> = said.ids["choices"].as_array().unwrap().iter().map(|it| &it["ids"]).collect();
    assert_eq!(kept, [10_000, 10_000, 3_000, 500]);
    assert_eq!(advise(&log, "", &["--heap", "66m"]).starts(), [false, false]);
    assert_eq!(advise(&log, "", &["--heap", "71m"]).starts(), [true, false]);
    let enough = advise(&log, "", &["--heap", "72m"]);
    assert_eq!((enough.starts(), &enough.ids["advice"]), ([true, true], &Value::Null));
}

#[test]
fn the_agent_packs_flinks_names_into_a_heap_that_is_too_small_without_it() {
    let log = log("flink");
    let name = |n: i64| format!("orders-sink-{}-{}", n % 50, n / 50);
    log.segment(FIRST, 0, &batches(0..50_000, |n| idle_since(AT_MS).of(&name(n))));
    let said = advise(&log, "", &["--heap", "64m"]);
    assert_eq!(said.starts(), [true, false]);
    said.assert_says(&["Start the broker with at least -Xmx88m, or -Xmx64m with the agent."]);
    let each = (said.ids["peak_packed_bytes"].as_u64().unwrap() - BUFFER) / 50_000;
    assert!((24..32).contains(&each), "{each}");
    assert_eq!(said.answer["forecast"]["packs_in_ms"], 0);
    assert_eq!(said.answer["agent"]["refuses_transactional_ids"], false);
    assert_eq!(advise(&log, "", &["--heap", "88m"]).starts(), [true, true]);
}

#[test]
fn the_brokers_settings_hold_for_the_ids() {
    let log = log("settings");
    log.segment(FIRST, 0, &flood(20));
    let starts = |settings| advise(&log, settings, &["--heap", "72m"]).starts();
    assert_eq!(starts("transaction.state.log.load.buffer.size=10000000"), [false, false]);
    assert_eq!(starts("log.cleaner.dedupe.buffer.size=4000000"), [true, false]);
    // A small share does not make the heap smaller.
    assert_eq!(starts("producer.id.quota.heap.share=0.01"), [true, true]);
    // Kafka makes its buffer as large as a batch.
    let tiny = advise(&log, "transaction.state.log.load.buffer.size=1", &[]);
    assert_eq!(tiny.ids["load_buffer_bytes"], flood(20)[0].bytes().len());
    // A start loads expired IDs, too. And the advice never makes the expiration longer.
    let short = advise(&log, "transactional.id.expiration.ms=60000", &["--heap", "64m"]);
    assert_eq!((short.starts(), &short.ids["advice"]["expiration_ms"]), ([false, false], &json!(60_000)));
    advise(&log, "log.cleaner.enable=false", &["--heap", "64m"]).assert_says(&["The log cleaner is off."]);
    let off = advise(&log, "producer.id.quota.mode=off", &["--heap", "64m"]);
    assert!(off.ids["advice"]["broker_heap_bytes_with_agent"].is_null(), "{}", off.ids);
}

#[test]
fn young_ids_get_no_expiration_below_an_hour() {
    let log = log("young");
    log.segment(FIRST, 0, &flood(0));
    assert_eq!(advise(&log, "", &["--heap", "64m"]).ids["advice"]["expiration_ms"], HOUR_MS);
}

#[test]
fn deleted_ids_take_heap_until_their_partition_is_compacted() {
    let log = log("deleted");
    log.segment(FIRST, 0, &flood(20));
    log.segment(FIRST, 10_000, &batches(0..10_000, |n| tombstone(&name(n))));
    let said = advise(&log, "", &["--heap", "64m"]);
    assert_eq!((said.starts(), &said.ids["ids"]), ([false, false], &json!(0)));
    assert_eq!(
        json!([said.ids["advice"]["cure"], said.ids["advice"]["expiration_ms"]]),
        json!(["compaction", null])
    );
    said.assert_says(&["Keep the larger heap or the agent until __transaction_state is compacted"]);
    log.segment(FIRST, 0, &[]);
    assert_eq!(advise(&log, "", &["--heap", "64m"]).starts(), [true, true]);
}

#[test]
fn partitions_load_one_after_the_other() {
    let log = log("in_turn");
    for partition in 0..10 {
        let mut records = batches(0..1_000, |n| idle_since(0).of(&name(n)));
        records.extend(batches(1..1_000, |n| tombstone(&name(n))));
        log.segment(&format!("__transaction_state-{partition}"), 0, &records);
    }
    assert_eq!(advise(&log, "", &[]).ids["peak_heap_bytes"], 10_000 + 999_000 + BUFFER);
}

#[test]
fn no_expiration_helps_with_wide_open_transactions() {
    let log = log("wide");
    let open = State { status: ONGOING, topics: vec![("orders".to_owned(), 1_000)], ..idle_since(0) };
    log.segment(FIRST, 0, &batches(0..100, |n| open.of(&n.to_string())));
    let said = advise(&log, "", &["--heap", "64m"]);
    assert_eq!((said.starts(), &said.ids["advice"]["cure"]), ([false, false], &json!("none")));
    assert_eq!(said.ids["choices"][3]["ids"], 100);
    said.assert_says(&["100 of them have an open transaction"]);
    assert!(!said.text.contains("transactional.id.expiration.ms="), "{}", said.text);
}

#[test]
fn entries_and_ids_share_the_heap() {
    let log = log("shared");
    let entries: Vec<Batch> = (0..10_000).map(|id| batch(id, 0, AT_MS - 2 * HOUR_MS)).collect();
    log.segment("orders-0", 0, &entries);
    assert_eq!(advise(&log, "", &["--heap", "74m"]).starts(), [true, true]);
    log.segment(FIRST, 0, &flood(20));
    let said = advise(&log, "", &["--heap", "74m"]);
    assert_eq!(said.starts(), [true, false]);
    assert_eq!(said.answer["restart"]["producer_id_expiration_ms"], HOUR_MS);
    let said = advise(&log, "", &["--heap", "72m"]);
    assert_eq!(said.starts(), [false, false]);
    let heap = format!("{}m", mib(&said.ids["advice"]["broker_heap_bytes"]));
    assert_eq!(advise(&log, "", &["--heap", &heap]).starts(), [true, true]);
    // The agent packs the entries into its budget.
    assert_eq!(advise(&log, "producer.id.quota.heap.share=0.01", &["--heap", "72m"]).starts(), [true, false]);
}

#[test]
fn the_agent_counts_the_ids_as_state_that_cannot_go() {
    let log = log("agent");
    log.segment(FIRST, 0, &flood(20));
    log.segment("orders-0", 0, &(0..10_000).map(|id| batch(id, 0, AT_MS)).collect::<Vec<_>>());
    let with_share =
        |share| advise(&log, &format!("producer.id.quota.heap.share={share}"), &["--heap", "1G"]);
    let does = |said: &Said| {
        [
            said.answer["forecast"]["packs_in_ms"] == 0,
            said.answer["agent"]["refuses_transactional_ids"] == true,
        ]
    };
    assert_eq!(does(&with_share(0.02)), [false, false]);
    assert_eq!(does(&with_share(0.004)), [true, false]);
    let refuses = with_share(0.0025);
    assert_eq!(does(&refuses), [true, true]);
    refuses
        .assert_says(&["Transactional IDs take 9.54 MiB", "It would refuse new transactional IDs already"]);
    assert!(!refuses.text.contains("refuse nobody"), "{}", refuses.text);
    // The IDs leave the entries only a sixteenth of the budget, but a start keeps them all.
    let tiny = with_share(0.0001).answer;
    assert_eq!([&tiny["agent"]["store_entries"], &tiny["restart"]["with_agent"]["entries"]], [419, 10_000]);
}

#[test]
fn beyond_its_memory_the_tool_estimates_and_says_so() {
    let log = log("memory");
    let mut records = batches(0..40_000, |n| idle_since(AT_MS).of(&n.to_string()));
    records.extend(batches(0..10_000, |n| tombstone(&n.to_string())));
    log.segment(FIRST, 0, &records);
    let said = advise(&log, "", &["--memory", "1"]);
    assert!(said.ids["ids"].as_u64().unwrap().abs_diff(30_000) < 1_500, "{}", said.ids);
    let loaded = (said.ids["peak_heap_bytes"].as_u64().unwrap() - BUFFER) / 405;
    assert!(loaded.abs_diff(40_000) < 2_000, "{}", said.ids);
    said.assert_says(&["Only one in 8 transactional IDs fitted", "raise --memory"]);
}

#[test]
fn an_odd_batch_is_named_with_its_cause_and_the_others_are_counted() {
    let log = log("odd");
    let idle = idle_since(AT_MS);
    let of = |record: Record| batch_of(0, &[record]);
    let good = of(idle.of("b"));
    for (odd, cause, ids, status) in [
        (of((vec![0, 9, 1], None)), "A key has the unknown version 9", 2, 0),
        (of(State { version: 2, ..idle.clone() }.of("b")), "A value has the unknown version 2", 3, 2),
        (of((vec![0, 0, 0, 9], None)), "the key of a record is no transactional ID", 2, 2),
        (of(State { status: 8, ..idle.clone() }.of("b")), "is no state of a transaction", 2, 2),
        (Batch { attributes: 4, ..good.clone() }, "its records can't be decompressed", 2, 2),
        (Batch { records: 2, ..good.clone() }, "a record does not fit into it", 3, 2),
        (
            Batch { attributes: 2, body: vec![0xff, 0xff, 0xff, 0x7f], ..good.clone() },
            "more than 32 MiB",
            2,
            2,
        ),
    ] {
        log.segment(FIRST, 0, &[of(idle.of("a")), odd, of(idle.of("c"))]);
        let said = advise(&log, "", &[]);
        assert_eq!((said.status, &said.ids["ids"]), (Some(status), &json!(ids)), "{cause}");
        said.assert_says(&[cause, &format!("00000.log at byte {}", good.bytes().len())]);
        assert_eq!(said.text.contains("a restart may need more heap"), status == 2, "{}", said.text);
    }
}

#[test]
fn a_wrong_checksum_is_reported_once_with_or_without_check_crc() {
    let log = log("checksum");
    let records = ["a", "b", "c"].map(|id| batch_of(0, &[idle_since(AT_MS).of(id)]));
    let mut bytes = segment(0, &records);
    bytes[2 * records[0].bytes().len() - 5] ^= 1;
    log.write(FIRST, "00000000000000000000.log", &bytes);
    for arguments in [&[][..], &["--check-crc"]] {
        let said = advise(&log, "", arguments);
        assert_eq!(
            json!([said.ids["ids"], said.ids["has_gaps"], said.answer["skipped"]]),
            json!([2, true, 1])
        );
        said.assert_says(&["its checksum is wrong"]);
    }
}
