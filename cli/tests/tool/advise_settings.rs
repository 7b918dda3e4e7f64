//! A setting in server.properties holds in each part of the report: in text, JSON and HTML.

use std::fs;

use crate::common::batch::Batch;
use crate::common::broker::{LogDir, batch};
use crate::common::{advice, directory};
use serde_json::{Value, json};

const AT: &str = "2023-11-14T22:13:20Z";
const AT_MS: i64 = 1_700_000_000_000;
const NO_CLEANER: &str = "log.cleaner.enable=false";

/// The JSON, and the text and the page. The log has one new ID a minute, each in ten partitions.
fn advise(name: &str, settings: &str, heap: &str) -> (Value, [String; 2]) {
    let home = directory(name);
    let log = LogDir::new(home.join("data"), 1);
    let batches: Vec<Batch> = (0..1_000).map(|id| batch(id, 0, AT_MS - (999 - id) * 60_000)).collect();
    for partition in 0..10 {
        log.segment(&format!("flood-{partition}"), 0, &batches);
    }
    let (file, page) = (home.join("server.properties"), home.join("report.html"));
    fs::write(&file, settings).unwrap();
    let arguments = [file.to_str().unwrap(), "--at", AT, "--heap", heap, "--html", page.to_str().unwrap()];
    let text = advice::text(&log, &arguments);
    (advice::json(&log, &arguments), [text, fs::read_to_string(page).unwrap()])
}

#[test]
fn the_buffer_and_the_share_hold_for_the_agent_and_for_both_starts() {
    let settings = "log.cleaner.dedupe.buffer.size=2097152\nproducer.id.quota.heap.share=0.0002";
    let (answer, reports) = advise("buffer", settings, "256m");
    let (agent, restart) = (&answer["agent"], &answer["restart"]);
    assert_eq!(
        json!([agent["cleaner_bytes"], agent["budget_bytes"], agent["store_entries"]]),
        json!([2_097_152, 53_687, 1_677])
    );
    assert_eq!(json!([restart["with_agent"]["entries"], restart["fits"]]), json!([10_000, true]));
    for report in reports {
        for said in
            ["heap.share=0.0002 ", "buffer.size=2097152.", "buffer.size is 2097152.", "keeps all 10,000"]
        {
            assert!(report.contains(said), "{said}: {report}");
        }
        assert!(!report.contains("134217728") && !report.contains("share=0.25"), "{report}");
    }
    let (by_default, _) = advise("buffer", "", "256m");
    assert_eq!(json!([by_default["agent"]["disk_bytes"], by_default["restart"]["fits"]]), json!([0, false]));
}

#[test]
fn the_idle_time_of_an_older_agent_is_ignored() {
    let share = "producer.id.quota.heap.share=0.0002";
    let (without, _) = advise("idle", share, "256m");
    for value in ["0", "43200000", "1h", "${env:IDLE}"] {
        let (answer, reports) =
            advise("idle", &format!("{share}\nproducer.id.quota.min.idle.ms={value}"), "256m");
        for part in ["agent", "forecast", "restart", "unknown_settings"] {
            assert_eq!(answer[part], without[part], "{value}");
        }
        assert!(reports.iter().all(|report| !report.contains("min.idle")), "{value}");
    }
}

#[test]
fn no_part_counts_on_a_budget_that_is_switched_off() {
    for (setting, named) in [
        ("producer.id.quota.mode=observe", "producer.id.quota.mode=observe"),
        ("producer.id.quota.mode = OFF", "producer.id.quota.mode=OFF"),
        ("producer.id.quota.heap.share=0", "producer.id.quota.heap.share=0"),
        ("producer.id.quota.mode=on", "the wrong value 'on' for producer.id.quota.mode"),
    ] {
        let (answer, reports) = advise("off", &format!("{NO_CLEANER}\n{setting}"), "4m");
        let agent = &answer["agent"];
        assert_eq!(
            json!([agent["switched_off_by"], agent["packs"], agent["disk_bytes"]]),
            json!([named, false, 0])
        );
        assert_eq!(answer["restart"]["with_agent"]["fits"], false, "{setting}");
        for report in reports {
            // In the summary, and for the agent, for a restart and for the quota.
            assert_eq!(report.matches(&format!("With {named} in server.properties")).count(), 4, "{report}");
            for promise in [
                "the broker starts",
                "the agent packs",
                "it would pack",
                "changes nothing",
                "which holds",
                "cleanly",
            ] {
                assert!(!report.contains(promise), "{promise}: {report}");
            }
        }
    }
    let (answer, _) = advise(
        "off",
        &format!("{NO_CLEANER}\nproducer.id.quota.mode=Enforce\nproducer.id.quota.heap.share=.25d"),
        "4m",
    );
    assert_eq!(json!([answer["agent"]["switched_off_by"], answer["agent"]["packs"]]), json!([null, true]));
    assert_eq!(answer["restart"]["with_agent"]["fits"], true);
}

#[test]
fn mode_pack_packs_and_starts_like_enforce_but_refuses_nobody() {
    let (answer, reports) = advise("pack", &format!("{NO_CLEANER}\nproducer.id.quota.mode = Pack"), "4m");
    let agent = &answer["agent"];
    assert_eq!(
        json!([agent["switched_off_by"], agent["packs"], agent["only_packs"]]),
        json!([null, true, true])
    );
    assert_eq!(answer["restart"]["with_agent"]["fits"], true);
    for report in reports {
        // In the summary, for the agent and for the quota.
        assert_eq!(report.matches("a running agent refuses nobody").count(), 3, "{report}");
    }
}

#[test]
fn a_wrong_share_leaves_the_heap_protected_by_the_default() {
    let agent =
        advise("wrong", &format!("{NO_CLEANER}\nproducer.id.quota.heap.share=25"), "4m").0["agent"].take();
    let said = ["switched_off_by", "packs", "heap_share"].map(|it| &agent[it]);
    assert_eq!(json!(said), json!([null, true, 0.25]));
}

#[test]
fn a_wrong_value_stays_text_in_the_page() {
    let (_, [_, page]) = advise("markup", "producer.id.quota.mode=<script>", "4m");
    assert!(page.contains("&lt;script&gt;") && !page.contains("<script>"), "{page}");
}

#[test]
fn a_value_from_a_config_provider_is_unknown_and_not_wrong() {
    let settings = "producer.id.quota.mode=${env:MODE}\nproducer.id.expiration.ms=${file:/a:b}000\n\
                    log.dirs=${env:DATA}\nbroker.rack=${env:RACK}";
    let (answer, reports) = advise("provider", settings, "1G");
    assert_eq!(answer["unknown_settings"], json!(["producer.id.quota.mode", "producer.id.expiration.ms"]));
    assert_eq!(
        json!([answer["agent"]["switched_off_by"], answer["expiration_ms"]]),
        json!([null, 86_400_000])
    );
    for report in reports {
        assert!(
            report.contains("Unknown: a config provider sets producer.id.quota.mode, producer"),
            "{report}"
        );
        assert!(!report.contains("wrong value"), "{report}");
    }
}

#[test]
fn the_page_begins_with_a_chart_of_the_state_and_the_thresholds_that_hold() {
    for (settings, refuses) in [("", true), ("producer.id.quota.mode=pack", false)] {
        let (_, [_, page]) = advise("chart", settings, "1G");
        let top = page.split_once("<h2>Summary").unwrap().0;
        assert_eq!(top.matches("<svg").count(), 1);
        assert!(top.contains("without the agent") && top.contains("the heap is full: 848.00 MiB"), "{top}");
        assert!(top.contains("move to disk from: 128.00 MiB"), "{top}");
        assert_eq!(top.contains("refused from: 512.00 MiB"), refuses, "{top}");
    }
}
