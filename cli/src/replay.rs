//! `tollgate replay`: whom a quota would have throttled.

use std::io::{self, IsTerminal};
use std::path::PathBuf;

use clap::Args;
use serde::Serialize;

use crate::chart::{Chart, Line};
use crate::id_list::Dropped;
use crate::options::{milliseconds, rate};
use crate::report::{Report, Table};
use crate::simulation::{Outcome, Point, Setting, Simulation};
use crate::text::{EARLIEST_PLAUSIBLE_MS, bytes, count, duration, number, share, thousands, time};
use crate::trace::{TraceError, TraceReader};
use crate::{Success, output};

/// Events between two updates of the progress bar.
const PROGRESS_STEP: u64 = 4_096;
/// Events between two looks at the memory of the engines.
const MEMORY_STEP: u64 = 1 << 18;
/// The engines may take this many times `--memory`. If they forgot IDs to stay below that, the
/// report would not show what a setting needs.
const ENGINE_FACTOR: u64 = 8;
/// The most principals that have a quota at a time. The engine needs the limit before it reads the
/// trace.
const MOST_PRINCIPALS: u32 = 50_000;

#[derive(Args)]
#[command(after_help = "Examples:
  tollgate replay trace.csv --rate 50 --html report.html
  tollgate replay trace.csv --rate 50 --rate 100
  printf 'time_ms,principal,producer_id\\n1796063100000,alice,1\\n1796063100005,alice,2\\n' | tollgate replay - --rate 1

To compare settings, repeat --rate, --window, --layers or --burst. One run tries all combinations.")]
pub struct Arguments {
    /// Trace, sorted by time: CSV with the columns time_ms, principal and producer_id, or JSON
    /// objects with these fields; - is standard input
    trace: PathBuf,
    /// Quota: new producer IDs per hour for each user; with none nobody is throttled
    #[arg(long, default_value = "none", value_parser = rate_or_none)]
    rate: Vec<Option<f64>>,
    /// Longest time that a producer ID is remembered after its last use
    #[arg(long, default_value = "1h", value_parser = milliseconds)]
    window: Vec<u64>,
    /// Number of parts of the window; producer IDs are forgotten one part at a time
    #[arg(long, default_value = "4")]
    layers: Vec<u32>,
    /// Fraction of a window's quota that may come at once: 0 (evenly spaced) to 1 (all of it)
    #[arg(long, default_value = "1")]
    burst: Vec<f64>,
    /// Fraction of new producer IDs that may be mistaken for known ones, and so pass uncharged
    #[arg(long, default_value_t = 0.001)]
    false_positive_rate: f64,
    /// How long the broker keeps an idle producer ID (producer.id.expiration.ms); the IDs that it
    /// still keeps pass uncharged; use 0s for a service that only has the engine
    #[arg(long, value_parser = milliseconds, default_value = "24h")]
    expiration: u64,
    /// Count bad lines and go on, instead of stopping at the first one
    #[arg(long)]
    skip_bad_lines: bool,
    /// Memory for the exact list of producer IDs in MiB; if it is too small, the report says so
    #[arg(long, default_value_t = 512, value_parser = clap::value_parser!(u64).range(1..=1_048_576))]
    memory: u64,
    /// Print JSON
    #[arg(long)]
    json: bool,
    /// Write the report as a web page with charts
    #[arg(long, value_name = "REPORT.html")]
    html: Option<PathBuf>,
}

fn rate_or_none(text: &str) -> Result<Option<f64>, String> {
    if text == "none" { Ok(None) } else { rate(text).map(Some) }
}

/// The fields of the JSON output.
#[derive(Serialize)]
struct Answer {
    trace: String,
    events: u64,
    skipped_lines: u64,
    principals: u64,
    from_ms: u64,
    to_ms: u64,
    /// One for each setting, in the same order.
    outcomes: Vec<Outcome>,
    notes: Vec<String>,
}

impl Arguments {
    fn settings(&self) -> Vec<Setting> {
        let mut settings = Vec::new();
        for &rate_per_hour in &self.rate {
            for &window_ms in &self.window {
                for &layers in &self.layers {
                    for &burst in &self.burst {
                        let false_positive_rate = self.false_positive_rate;
                        settings.push(Setting {
                            rate_per_hour,
                            window_ms,
                            layers,
                            false_positive_rate,
                            burst,
                        });
                    }
                }
            }
        }
        settings
    }
}

pub fn run(arguments: &Arguments) -> Result<Success, String> {
    let mut simulation = Simulation::new(&arguments.settings(), arguments.expiration, MOST_PRINCIPALS)?;
    simulation.limit((arguments.memory as usize) << 20);
    arguments.html.as_deref().map_or(Ok(()), output::check_writable)?;
    let answer = read(arguments, simulation)?;
    // Nobody may read the notes of a report that goes to a file or to a program.
    if !io::stdout().is_terminal() {
        answer.notes.iter().for_each(|note| eprintln!("tollgate: warning: {note}"));
    }
    let report = answer.report();
    if let Some(path) = &arguments.html {
        output::write(path, &report.html()?)?;
    }
    if arguments.json {
        output::print_json(&answer)?;
    } else {
        output::print(report.text())?;
    }
    Ok(if answer.skipped_lines > 0 { Success::Partial } else { Success::Complete })
}

fn read(arguments: &Arguments, mut simulation: Simulation) -> Result<Answer, String> {
    let mut trace = TraceReader::open(&arguments.trace)?;
    let bar = output::progress(trace.total_bytes, "events replayed");
    let (mut events, mut skipped_lines, mut times) = (0, 0, None);
    while let Some(read) = trace.next() {
        match read {
            Ok(event) => {
                events += 1;
                times = Some((times.map_or(event.time_ms, |(from_ms, _)| from_ms), event.time_ms));
                simulation.event(&event, &trace.principals()[event.principal as usize]);
                if events % MEMORY_STEP == 0 {
                    check_memory(simulation.engine_bytes(), arguments.memory)?;
                }
            }
            Err(TraceError::BadLine(message)) if arguments.skip_bad_lines => {
                skipped_lines += 1;
                if skipped_lines == 1 {
                    eprintln!("tollgate: skipped {message}");
                }
            }
            Err(TraceError::BadLine(message)) => {
                return Err(format!("{message} (--skip-bad-lines skips such lines)"));
            }
            Err(TraceError::Unreadable(message)) => return Err(message),
        }
        if (events + skipped_lines) % PROGRESS_STEP == 0 {
            bar.set_position(trace.total_bytes.map_or(events, |_| trace.bytes_read()));
        }
    }
    bar.finish_and_clear();
    let (from_ms, to_ms) = times.ok_or_else(|| format!("{} has no events", arguments.trace.display()))?;
    let mut notes = trace.notes();
    notes.extend(full_list(simulation.dropped()));
    if (from_ms as i64) < EARLIEST_PLAUSIBLE_MS {
        notes.push(format!(
            "The trace begins at {}. Times must be in milliseconds: are these seconds?",
            time(from_ms as i64)
        ));
    }
    if trace.principals().len() > MOST_PRINCIPALS as usize {
        notes.push(format!(
            "At most {} users had a quota at a time. Any others had none.",
            thousands(MOST_PRINCIPALS.into())
        ));
    }
    Ok(Answer {
        trace: arguments.trace.display().to_string(),
        events,
        skipped_lines,
        principals: trace.principals().len() as u64,
        from_ms,
        to_ms,
        outcomes: simulation.finish(trace.principals()),
        notes,
    })
}

fn check_memory(engine_bytes: u64, memory_mib: u64) -> Result<(), String> {
    if engine_bytes <= (ENGINE_FACTOR * memory_mib) << 20 {
        return Ok(());
    }
    Err(format!(
        "the engines need {}, more than {ENGINE_FACTOR} times --memory {memory_mib}: raise it, or use a lower --rate, a \
         shorter --window or fewer settings",
        bytes(engine_bytes as f64)
    ))
}

fn full_list(Dropped { refused, passed }: Dropped) -> Option<String> {
    let effect = match (refused, passed) {
        (0, 0) => return None,
        (_, 0) => "All were throttled, so no decision changed, but one that came back counts as another ID",
        _ => "One that came back counts as new, so too many may be charged, throttled or taken for known",
    };
    Some(format!(
        "The exact list was full, and dropped {}. {effect}. For exact counts, raise --memory.",
        count(refused + passed, "idle ID")
    ))
}

fn quota(setting: &Setting) -> String {
    setting.rate_per_hour.map_or("none".to_owned(), number)
}

impl Answer {
    fn report(&self) -> Report {
        let mut report = Report::new("Whom a quota would have throttled");
        report.paragraph(format!(
            "{} of {}, {} to {} UTC",
            count(self.events, "event"),
            count(self.principals, "user"),
            time(self.from_ms as i64),
            time(self.to_ms as i64)
        ));
        if self.skipped_lines > 0 {
            report.paragraph(format!("{} skipped", count(self.skipped_lines, "bad line")));
        }
        match &self.outcomes[..] {
            [outcome] => self.single(&mut report, outcome),
            outcomes => compare(&mut report, outcomes),
        }
        report.list(self.notes.clone());
        report
    }

    fn single(&self, report: &mut Report, outcome: &Outcome) {
        let Setting { rate_per_hour, window_ms, layers, .. } = outcome.setting;
        let quota = rate_per_hour.map_or("No quota".to_owned(), |rate| {
            format!("A quota of {} new producer IDs per hour for each user", number(rate))
        });
        report.heading(format!("{quota}, window {}, {layers} layers", duration(window_ms)));
        let of_events = |n: u64| format!("{} ({})", thousands(n), share(n, self.events));
        let (ids, principals) =
            (count(outcome.throttled_ids, "ID"), count(outcome.principals_throttled, "user"));
        report.table(Table::facts([
            ("known", of_events(outcome.known)),
            ("new and admitted", of_events(outcome.admitted)),
            ("throttled", format!("{}: {ids} of {principals}", of_events(outcome.throttled))),
            ("new, but taken for known", thousands(outcome.wrongly_known)),
            ("charged again after a pause", thousands(outcome.charged_again)),
            ("memory of the engine at most", bytes(outcome.bytes_most as f64)),
        ]));
        report.heading("Over time");
        report.chart(Chart::over_time(
            format!("Events with new producer IDs per {}", duration(outcome.step_ms)),
            vec![
                line("admitted", outcome, |point| point.admitted),
                line("throttled", outcome, |point| point.throttled),
            ],
        ));
        if !outcome.worst.is_empty() {
            report.heading("Users that are throttled most");
            let mut table = Table::new(1, &["", "events throttled", "IDs throttled", "IDs admitted"]);
            for worst in &outcome.worst {
                let numbers = [worst.throttled, worst.throttled_ids, worst.admitted].map(thousands);
                table.row([worst.principal.clone()].into_iter().chain(numbers));
            }
            report.table(table);
        }
    }
}

fn line(name: impl Into<String>, outcome: &Outcome, value: fn(&Point) -> u64) -> Line {
    let points = outcome.over_time.iter().map(|point| (point.time_ms as f64, value(point) as f64));
    Line { name: name.into(), points: points.collect() }
}

fn compare(report: &mut Report, outcomes: &[Outcome]) {
    let head = [
        "quota",
        "window",
        "layers",
        "burst",
        "admitted",
        "events throttled",
        "IDs",
        "users",
        "taken for known",
        "charged again",
        "memory",
    ];
    let mut table = Table::new(0, &head);
    for outcome in outcomes {
        let setting = &outcome.setting;
        table.row([
            quota(setting),
            duration(setting.window_ms),
            setting.layers.to_string(),
            setting.burst.to_string(),
            thousands(outcome.admitted),
            thousands(outcome.throttled),
            thousands(outcome.throttled_ids),
            thousands(outcome.principals_throttled),
            thousands(outcome.wrongly_known),
            thousands(outcome.charged_again),
            bytes(outcome.bytes_most as f64),
        ]);
    }
    report.table(table);
    report.list(vec![
        "Taken for known: new IDs that passed uncharged, by a mistake of the filter.".to_owned(),
        "Charged again: IDs that came back after a pause, when neither the engine nor a partition knew them. A \
         longer window or more layers bridge more pauses."
            .to_owned(),
    ]);
    report.chart(Chart::over_time(
        format!("Events throttled per {}", duration(outcomes[0].step_ms)),
        outcomes
            .iter()
            .take(4)
            .map(|outcome| {
                let Setting { window_ms, layers, .. } = outcome.setting;
                let name =
                    format!("quota {}, {}, {layers} layers", quota(&outcome.setting), duration(window_ms));
                line(name, outcome, |point| point.throttled)
            })
            .collect(),
    ));
}
