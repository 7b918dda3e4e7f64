//! `tollgate advise`: finds leaks in what a broker has written to its log directories, says what
//! they do to its heap, and recommends a quota.
//!
//! It has five steps:
//!
//! 1. [`scan`] reads the files of the [`broker`] into [`producers`], and [`coordinator`] counts its
//!    transactional IDs.
//! 2. [`census`] counts them: in all, and for each of the [`principals`].
//! 3. [`recommend`] chooses the quota from what the [`clients`] need.
//! 4. [`impact`] tries it: the engine runs over the same producers.
//! 5. The [`answer`] is printed, in JSON or as a report. With it, [`restart`] says what the broker
//!    would load, [`activity`] what the agent's heap budget would meet, and [`forecast`] when.

mod activity;
mod answer;
mod arguments;
mod arrival;
mod batches;
mod broker;
mod census;
mod charts;
mod clients;
mod coordinator;
mod counts;
mod entry;
mod findings;
mod forecast;
mod growth;
mod habits;
mod hours;
mod id_room;
mod id_table;
mod impact;
mod inflow;
mod need;
mod on_disk;
mod period;
mod principals;
mod producers;
mod reading;
mod reasons;
mod recommend;
mod removal;
mod restart;
mod scan;
mod server_properties;
mod times;
mod transactional_ids;

use std::path::Path;
use std::thread;
use std::time::Instant;

use jiff::Timestamp;

use answer::{Advice, Answer};
pub use arguments::Arguments;
use broker::Broker;
use census::Census;
use coordinator::Coordinator;
use forecast::Forecast;
use reading::Options;
use recommend::Recommendation;
use restart::Restart;
use scan::Scan;

use crate::budget::Budget;
use crate::text::{printable, thousands};
use crate::trace::TraceWriter;
use crate::{output, Success};

pub fn run(arguments: &Arguments) -> Result<Success, String> {
    let started = Instant::now();
    let principals = arguments.principals()?;
    let broker = Broker::find(&arguments.directories, arguments.expiration)?;
    arguments.check(&broker.directories)?;

    let (scan, coordinator) = read(arguments, &broker)?;
    for pattern in principals.unused(&scan.topics) {
        eprintln!("tollgate: --principals: no topic matches '{}'", printable(pattern));
    }
    let census = Census::new(&scan, &principals, arguments.at_ms()?, &broker)?;
    let recommendation = Recommendation::new(&census);
    let candidates = match &recommendation {
        Some(recommended) => impact::try_quotas(&census, recommended, &arguments.rates)?,
        None => Vec::new(),
    };
    let budget = arguments.heap.map(|heap| {
        let id_bytes = id_room::size_in(heap, coordinator.all.heap_bytes);
        Budget::new(heap, broker.budget_settings).beside_transactional_ids(id_bytes)
    });
    let forecast = Forecast::new(&census, &coordinator, budget);
    let advice = Advice {
        candidates,
        recommendation,
        agent: budget.map(|budget| forecast.outlook(&census, budget)),
        forecast,
        restart: Restart::new(&scan.on_disk, &coordinator, &broker, budget),
    };

    if let Some(path) = &arguments.trace {
        write_trace(path, &census, advice.recommendation.as_ref())?;
    }
    report(arguments, &Answer::new(&broker.directories, &census, advice, started.elapsed()))?;
    Ok(if scan.skipped() > 0 { Success::Partial } else { Success::Complete })
}

fn read(arguments: &Arguments, broker: &Broker) -> Result<(Scan, Coordinator), String> {
    let partitions = broker.directories.iter().flat_map(|it| it.partitions.iter().chain(&it.leftovers));
    let read_twice = broker.directories.iter().flat_map(coordinator::partitions);
    let bytes = partitions
        .chain(read_twice)
        .flat_map(|partition| &partition.segments)
        .map(|segment| segment.bytes)
        .sum();
    let bar = output::progress(Some(bytes), "");
    let processors = || thread::available_parallelism().map_or(2, usize::from);
    let options = Options {
        threads: arguments.threads.map_or_else(processors, |threads| threads as usize),
        check_crc: arguments.check_crc,
        start_ms: arguments.at_ms()?.unwrap_or_else(|| Timestamp::now().as_millisecond()),
        memory_bytes: (arguments.memory as usize) << 20,
        expiration_ms: broker.expiration_ms,
        progress: &bar,
    };
    // This comes first, so that its memory is free again for the scan.
    let (coordinator, findings) = Coordinator::read(broker, &options);
    let scan = Scan::new(&broker.directories, &options, findings);
    bar.finish_and_clear();
    Ok((scan, coordinator))
}

fn report(arguments: &Arguments, answer: &Answer) -> Result<(), String> {
    let report = answer.report();
    if let Some(path) = &arguments.html {
        output::write(path, &report.html()?)?;
    }
    if arguments.json {
        output::print_json(answer)
    } else {
        output::print(report.text().trim_start())
    }
}

fn write_trace(path: &Path, census: &Census<'_>, recommended: Option<&Recommendation>) -> Result<(), String> {
    let producers = &census.scan.producers;
    let mut trace = TraceWriter::create(path, &census.names)?;
    let bar = output::progress(None, "events written");
    for event in bar.wrap_iter(producers.events(&census.principal_of)) {
        trace.write(&event)?;
    }
    trace.finish()?;
    let options = recommended.map_or(String::new(), |it| it.options() + " ");
    eprintln!(
        "Replay the trace with: tollgate replay {} {options}--expiration {}ms",
        shell_word(path),
        census.expiration_ms
    );
    if producers.one_in() > 1 {
        let many = thousands(producers.one_in());
        eprintln!("The trace has only one in {many} producer IDs: divide --rate by {many}.");
    }
    Ok(())
}

/// A path as a shell reads it.
fn shell_word(path: &Path) -> String {
    let path = path.display().to_string();
    let is_plain = path.chars().all(|c| c.is_alphanumeric() || "/._-".contains(c));
    if is_plain {
        path
    } else {
        format!("'{}'", path.replace('\'', r"'\''"))
    }
}
