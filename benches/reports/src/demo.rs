//! The report of the demo: the same load on a stock broker and on one with the agent.

use std::path::Path;

use serde::Deserialize;
use tollgate_cli::chart::{self, Axis, Chart, Line, Unit};
use tollgate_cli::output;
use tollgate_cli::report::{Report, Table};
use tollgate_cli::text::{bytes, thousands};

/// `report.json`
#[derive(Deserialize)]
struct Results {
    kafka_version: String,
    stock: Broker,
    guarded: Guarded,
    stock_well_behaved: Client,
}

#[derive(Deserialize)]
struct Broker {
    /// `running` or `out of memory`
    outcome: String,
    /// Whether the process of the stock broker still ran at the end.
    #[serde(default)]
    process_runs: bool,
    producer_ids: u64,
    heap_after_gc_mb: f64,
}

#[derive(Deserialize)]
struct Guarded {
    #[serde(flatten)]
    broker: Broker,
    refused: u64,
    packed_entries: u64,
    packed_bytes: u64,
    stored_entries: u64,
    store_bytes: u64,
    /// Whether the broker recognised a retry of the flood's first batch.
    retry_recognised: bool,
    well_behaved: Client,
    /// The agent's log lines about packing and about the move to disk.
    warning: String,
    /// `None` if the broker has failed.
    after_restart: Option<AfterRestart>,
}

#[derive(Deserialize)]
struct AfterRestart {
    producer_ids: u64,
    /// Messages of the well-behaved client and of the restarting service.
    stored: u64,
    retry_recognised: bool,
}

#[derive(Deserialize)]
struct Client {
    sent: u64,
    acknowledged: u64,
    errors: u64,
    retries: u64,
    p50_ms: Option<f64>,
    p99_ms: Option<f64>,
}

/// `samples.json`
#[derive(Deserialize)]
struct Samples {
    java_version: String,
    processors: u32,
    /// Whether all clients had to use 127.0.0.1.
    #[serde(default)]
    one_address: bool,
    load: Load,
    budget_entries: u64,
    stock: Run,
    guarded: Run,
}

#[derive(Deserialize)]
struct Load {
    quick: bool,
    heap_mb: u32,
    warm_up_s: f64,
}

#[derive(Deserialize)]
struct Run {
    /// When the broker acknowledged the last message before it failed.
    ended_at_s: Option<f64>,
    raw: Raw,
    restarts: Restarts,
    samples: Vec<Sample>,
}

#[derive(Deserialize)]
struct Raw {
    sent: u64,
    accepted: u64,
}

#[derive(Deserialize)]
struct Restarts {
    started: u64,
    delivered: u64,
    retries: u64,
    median_ms: Option<f64>,
    slowest_ms: Option<f64>,
}

/// The measurements at one time, in seconds. A value is missing if the broker did not answer.
#[derive(Deserialize)]
struct Sample {
    t: f64,
    producer_ids: Option<f64>,
    /// The producer IDs on disk.
    stored: Option<f64>,
    heap_after_gc_mb: Option<f64>,
    p99_ms: Option<f64>,
}

pub fn write(directory: &Path) -> Result<(), String> {
    let results: Results = crate::read_json(&directory.join("report.json"))?;
    let samples: Samples = crate::read_json(&directory.join("samples.json"))?;
    let title =
        format!("One flood of producer IDs, two brokers, no setting (Kafka {})", results.kafka_version);
    output::write(&directory.join("demo.svg"), &chart::picture(&title, &charts(&results, &samples))?)?;
    output::write(&directory.join("report.html"), &report(&title, &results, &samples).html()?)
}

/// What the flood cost the clients of the guarded broker.
fn price(guarded: &Guarded) -> String {
    match guarded.refused {
        0 => "refused nobody".to_owned(),
        refused => format!("refused {} requests", thousands(refused)),
    }
}

fn retry(is_recognised: bool) -> String {
    if is_recognised { "recognised" } else { "not recognised" }.to_owned()
}

fn charts(results: &Results, samples: &Samples) -> Vec<Chart> {
    let survived = format!(", which {}", price(&results.guarded));
    let chart = |title: &str, unit, from_s: f64, value: fn(&Sample) -> Option<f64>| {
        let line = |name: &str, run: &Run, if_survived: &str| {
            let end_s = run.ended_at_s.unwrap_or(f64::MAX);
            let during = run.samples.iter().filter(|sample| (from_s..=end_s).contains(&sample.t));
            let name = match run.ended_at_s {
                Some(at) => format!("{name}, which failed after {at:.0} s"),
                None => format!("{name}{if_survived}"),
            };
            let points = during.filter_map(|sample| Some((sample.t, value(sample)?))).collect();
            Line { name, points }
        };
        Chart {
            title: title.to_owned(),
            axis: Axis::Number("seconds"),
            unit,
            lines: vec![
                line("with Tollgate", &samples.guarded, &survived),
                line("stock broker", &samples.stock, ""),
            ],
            limits: Vec::new(),
            is_logarithmic: unit == Unit::Number && from_s > 0.0,
        }
    };
    let mut heap = chart("Heap in use after garbage collection", Unit::Bytes, 0.0, |sample| {
        sample.heap_after_gc_mb.map(|mb| mb * 1e6)
    });
    heap.limits.push(("limit".to_owned(), f64::from(samples.load.heap_mb) * 1e6));
    let mut ids =
        chart("Producer IDs that the broker knows", Unit::Number, 0.0, |sample| sample.producer_ids);
    let points =
        samples.guarded.samples.iter().filter_map(|sample| Some((sample.t, sample.stored?))).collect();
    ids.lines.push(Line { name: "moved to disk".to_owned(), points });
    ids.limits.push(("Tollgate packs from here".to_owned(), samples.budget_entries as f64));
    vec![
        ids,
        heap,
        // Without the time in which both JVMs warm up.
        chart(
            "99th percentile of the latency of a well-behaved client, ms",
            Unit::Number,
            samples.load.warm_up_s,
            |sample| sample.p99_ms,
        ),
    ]
}

fn report(title: &str, results: &Results, samples: &Samples) -> Report {
    let mut report = Report::new(title);
    let (stock, guarded) = (&results.stock, &results.guarded.broker);
    report.paragraph(format!(
        "The stock broker: {}, with {} producer IDs.{} The broker with Tollgate: {}, with {}.",
        stock.outcome,
        thousands(stock.producer_ids),
        if samples.stock.ended_at_s.is_some() && stock.process_runs {
            " Its process still runs, so nothing restarts it."
        } else {
            ""
        },
        guarded.outcome,
        thousands(guarded.producer_ids)
    ));
    report.paragraph(format!(
        "Tollgate packed {} of them, and moved {} of those to disk. It {}. After the flood, a retry of its first batch was {}.",
        thousands(results.guarded.packed_entries),
        thousands(results.guarded.stored_entries),
        price(&results.guarded),
        retry(results.guarded.retry_recognised)
    ));
    charts(results, samples).into_iter().for_each(|chart| report.chart(chart));

    if !results.guarded.warning.is_empty() {
        report.heading("What the log of the broker with Tollgate says");
        results.guarded.warning.lines().for_each(|line| report.paragraph(line));
    }
    report.heading("Results");
    report.table(table(results, samples));
    report.heading("How it was measured");
    report.list(method(samples));
    report
}

fn table(results: &Results, samples: &Samples) -> Table {
    let (stock, guarded) = (&results.stock, &results.guarded.broker);
    let mut table = Table::new(1, &["", "stock", "with Tollgate"]);
    let mut row = |name: &str, stock: String, guarded: String| table.row([name.to_owned(), stock, guarded]);
    row("broker", stock.outcome.clone(), guarded.outcome.clone());
    row("producer IDs, over all partitions", thousands(stock.producer_ids), thousands(guarded.producer_ids));
    row("heap at the end", bytes(stock.heap_after_gc_mb * 1e6), bytes(guarded.heap_after_gc_mb * 1e6));
    let flood = |run: &Run| format!("{} of {}", thousands(run.raw.accepted), thousands(run.raw.sent));
    row("requests of the flood that passed", flood(&samples.stock), flood(&samples.guarded));
    row("producer IDs packed", "-".to_owned(), thousands(results.guarded.packed_entries));
    row("heap that they take", "-".to_owned(), bytes(results.guarded.packed_bytes as f64));
    row("packed producer IDs on disk", "-".to_owned(), thousands(results.guarded.stored_entries));
    row("disk space that they take", "-".to_owned(), bytes(results.guarded.store_bytes as f64));
    row("requests refused for the heap", "-".to_owned(), thousands(results.guarded.refused));
    row("retry of the flood's first batch", "-".to_owned(), retry(results.guarded.retry_recognised));
    let ms = |ms: Option<f64>| ms.map_or("-".to_owned(), |ms| format!("{ms:.1} ms"));
    let client = &results.guarded.well_behaved;
    let delivered = |it: &Client| {
        format!("{} of {}, {} errors", thousands(it.acknowledged), thousands(it.sent), it.errors)
    };
    let other = &results.stock_well_behaved;
    row("well-behaved client: delivered", delivered(other), delivered(client));
    row("well-behaved client: sent again", thousands(other.retries), thousands(client.retries));
    row("well-behaved client: median latency", ms(other.p50_ms), ms(client.p50_ms));
    row("well-behaved client: 99th percentile", ms(other.p99_ms), ms(client.p99_ms));
    let (other, restarts) = (&samples.stock.restarts, &samples.guarded.restarts);
    let delivered = |it: &Restarts| format!("{} of {}", it.delivered, it.started);
    row("restarting service: delivered", delivered(other), delivered(restarts));
    row("restarting service: sent again", thousands(other.retries), thousands(restarts.retries));
    row("restarting service: median latency", ms(other.median_ms), ms(restarts.median_ms));
    row("restarting service: slowest", ms(other.slowest_ms), ms(restarts.slowest_ms));
    if let Some(AfterRestart { producer_ids, stored, retry_recognised }) = results.guarded.after_restart {
        let acknowledged = thousands(client.acknowledged + restarts.delivered);
        row("broker restarted: producer IDs", "-".to_owned(), thousands(producer_ids));
        row(
            "broker restarted: messages stored",
            "-".to_owned(),
            format!("{} of {acknowledged}", thousands(stored)),
        );
        row("broker restarted: the same retry", "-".to_owned(), retry(retry_recognised));
    }
    table
}

fn method(samples: &Samples) -> Vec<String> {
    let Load { quick, heap_mb, .. } = samples.load;
    let addresses =
        if samples.one_address { "All have the address 127.0.0.1" } else { "Each has an address of its own" };
    let mut method = vec![
        format!(
            "Two Kafka brokers with {heap_mb} MB of heap ran one after the other, on {} processors with Java {}. The second one had \
             the -javaagent line, and no setting of Tollgate. Both had a small buffer for the log cleaner, to fit into that heap.",
            samples.processors, samples.java_version
        ),
        format!(
            "The agent's budget is a quarter of the heap: {} producer IDs, counted once for each partition. Over that, it packs \
             the entries that were used least recently. When packed entries take half of the budget, they move to disk. A look-up \
             finds them in both places, so nothing is lost.",
            thousands(samples.budget_entries)
        ),
        format!("All clients are one user. {addresses}, and the flood comes from 100 pods."),
        "The well-behaved client has a few producers that live throughout. The restarting service starts an instance each second, \
         with a new producer that sends one message."
            .to_owned(),
        "The flood first makes a real producer for each message. Then it puts a new producer ID into each request, until the stock \
         broker fails: its heap is full, and the well-behaved client gets no acknowledgement for 10 seconds."
            .to_owned(),
        "The broker with Tollgate gets the same flood until a million producer IDs have moved to disk. Then the \
         flood's first batch is sent again. The broker must answer with the offset of the first time."
            .to_owned(),
        "In the end the broker with Tollgate is restarted. It must have all acknowledged messages and all producer IDs, recognise the \
         same retry, and serve a new producer."
            .to_owned(),
    ];
    if quick {
        method.push(
            "This was the short form of the demo: both floods end before the stock broker would fail, so nothing moves to disk."
                .to_owned(),
        );
    } else if samples.stock.ended_at_s.is_none() {
        method.push("This machine was too slow to fill the heap of the stock broker in time.".to_owned());
    }
    method
}
