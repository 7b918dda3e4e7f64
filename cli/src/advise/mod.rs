//! `tollgate advise`: finds leaks in what a broker has written to its log directories, says what
//! they do to its heap, and recommends a quota.
//!
//! Each step has a folder:
//!
//! 1. [`input`] finds the broker's directories and settings.
//! 2. [`scan`] reads its producers and transactional IDs from the files.
//! 3. [`census`] counts them: in all, and for each principal.
//! 4. [`forecast`] says when the heap is full, and what the agent would do.
//! 5. [`quota`] chooses a quota, and runs the engine over the same producers to try it.
//! 6. [`restart`] says what the broker would load.
//! 7. [`answer`] prints all that, in JSON or as a report.

mod answer;
mod census;
mod forecast;
mod input;
mod quota;
mod restart;
mod scan;
mod times;

use std::path::Path;
use std::thread;
use std::time::Instant;

use jiff::Timestamp;

use answer::{Advice, Answer};
use census::Census;
use forecast::Forecast;
use forecast::past::Past;
pub use input::arguments::Arguments;
use input::broker::Broker;
use quota::{Recommendation, impact};
use restart::{Restart, id_room};
use scan::Scan;
use scan::coordinator::{self, Coordinator};
use scan::reading::Options;

use crate::budget::{Budget, Outlook, Thresholds};
use crate::text::{printable, thousands};
use crate::trace::TraceWriter;
use crate::{Success, output};

/// The command that asks a running agent.
const STATUS: &str = "java -jar tollgate-kafka-agent.jar status";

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
    let budget = arguments.heap.map(|heap| {
        let id_bytes = id_room::size_in(heap, coordinator.all.heap_bytes);
        Budget::with_ids(heap, broker.budget_settings, id_bytes, coordinator.packed_share())
    });
    let past = Past { entries: &scan.history, ids: &coordinator.history, budget };
    let forecast = Forecast::new(&census, &coordinator, &past);
    let recommendation = Recommendation::new(&census, &forecast);
    let candidates = match &recommendation {
        Some(recommended) => impact::try_quotas(&census, recommended, &arguments.rates)?,
        None => Vec::new(),
    };
    let advice = Advice {
        candidates,
        recommendation,
        agent: budget.map(|budget| Outlook {
            thresholds: Thresholds::new(budget, census.partitions_per_id())
                .in_mode(broker.budget_off.clone(), broker.only_packs),
            verdict: forecast.verdict(&census, budget),
        }),
        forecast,
        restart: Restart::new(&scan, &coordinator, &broker, budget),
    };

    if let Some(path) = &arguments.trace {
        write_trace(path, &census, advice.recommendation.as_ref())?;
    }
    report(arguments, &Answer::new(&broker, &census, &past, advice, started.elapsed()))?;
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
    if arguments.json { output::print_json(answer) } else { output::print(report.text().trim_start()) }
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
    if is_plain { path } else { format!("'{}'", path.replace('\'', r"'\''")) }
}
