//! Limits the active series of each job in Prometheus's text format. The job is the principal, and
//! a series is the key.

mod text_format;

use std::error::Error;
use std::io::{self, BufRead, BufWriter, ErrorKind, Read, Write};
use std::path::Path;
use std::process::ExitCode;
use std::time::{SystemTime, UNIX_EPOCH};
use text_format::Line;
use tollgate::{Config, Decision, Engine, snapshot};

const HELP: &str = "\
Usage: limit_series STATE JOB LIMIT < SCRAPE
Copies a scrape in Prometheus's text format or OpenMetrics, without the new series of a job that
has LIMIT. A series counts for up to an hour after its last sample. Malformed lines are left out,
and the run then ends with status 1.
The file STATE keeps the series of all jobs between runs. Only one run at a time may use it.";

/// Longer lines count as malformed, so that no input fills the memory.
const LONGEST_LINE: usize = 64 << 10;

#[derive(Default)]
struct Counts {
    known: u64,
    new: u64,
    refused: u64,
    malformed: u64,
}

fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let result = match arguments.as_slice() {
        [state, job, limit] => run(Path::new(state), job, limit),
        [help] if help == "--help" => writeln!(io::stdout(), "{HELP}").map_err(Into::into),
        _ => Err("expected STATE JOB LIMIT; see --help".into()),
    };
    if let Err(error) = result {
        eprintln!("limit_series: {error}");
        return ExitCode::FAILURE;
    }
    ExitCode::SUCCESS
}

fn run(state: &Path, job: &str, limit: &str) -> Result<(), Box<dyn Error>> {
    let limit = limit.parse().map_err(|_| format!("LIMIT = {limit}: must be a whole number, 0 or more"))?;
    let now_ms = SystemTime::now().duration_since(UNIX_EPOCH)?.as_millis() as u64;
    let engine = open(state, now_ms).map_err(|error| format!("{}: {error}", state.display()))?;
    engine.sweep(now_ms);
    engine.set_key_limit(job, Some(limit), now_ms)?;
    let counts = copy_scrape(&engine, job, now_ms)?;
    snapshot::write_file(state, &engine.snapshot(now_ms))
        .map_err(|error| format!("{}: {error}", state.display()))?;
    let Counts { known, new, refused, malformed } = counts;
    eprintln!("{job}: {known} known, {new} new, {refused} refused, {malformed} malformed");
    if malformed > 0 {
        return Err("lines were left out that are neither Prometheus's text format nor OpenMetrics".into());
    }
    Ok(())
}

/// Starts empty only if there is no such file. A file that is no snapshot may be one that the user
/// named by mistake, so it must not be replaced.
fn open(state: &Path, now_ms: u64) -> Result<Engine, Box<dyn Error>> {
    let config = Config::builder().build()?;
    match snapshot::read_file(state) {
        Ok(bytes) => Ok(Engine::restore(config, &bytes, now_ms)?.0),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(Engine::new(config)),
        Err(error) => Err(error.into()),
    }
}

fn copy_scrape(engine: &Engine, job: &str, now_ms: u64) -> io::Result<Counts> {
    let principal = engine.intern(job, now_ms);
    let mut input = io::stdin().lock();
    let mut output = BufWriter::new(io::stdout().lock());
    let mut counts = Counts::default();
    let mut bytes = Vec::new();
    while let Some(line) = read_line(&mut input, &mut bytes)? {
        match line {
            Line::Comment => {}
            Line::Sample(series) => {
                match engine.track(&principal, engine.key_of(series.as_bytes()), now_ms) {
                    Decision::Throttled { .. } => {
                        counts.refused += 1;
                        continue;
                    }
                    Decision::Admitted => counts.new += 1,
                    Decision::Known => counts.known += 1,
                }
            }
            Line::Malformed => {
                counts.malformed += 1;
                continue;
            }
        }
        output.write_all(&bytes)?;
    }
    output.flush()?;
    Ok(counts)
}

/// Reads the next line into `bytes` and parses it. Returns `None` at the end of the input.
fn read_line(input: &mut impl BufRead, bytes: &mut Vec<u8>) -> io::Result<Option<Line>> {
    bytes.clear();
    if input.by_ref().take(LONGEST_LINE as u64).read_until(b'\n', bytes)? == 0 {
        return Ok(None);
    }
    // Without its line break, the line is too long, or the scrape was cut.
    let Some(line) = bytes.strip_suffix(b"\n") else {
        input.skip_until(b'\n')?;
        return Ok(Some(Line::Malformed));
    };
    Ok(Some(str::from_utf8(line).map_or(Line::Malformed, text_format::parse)))
}
