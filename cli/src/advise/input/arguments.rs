//! The command line of `tollgate advise`.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use clap::Args;
use jiff::Timestamp;
use tollgate::Quota;

use super::principals::Principals;
use crate::kafka_log::LogDirectory;
use crate::{options, output};

#[derive(Args)]
#[command(after_help = "Examples:
  tollgate advise /var/lib/kafka/data
  tollgate advise config/server.properties --heap 6G
  tollgate advise /var/lib/kafka/data --html report.html --trace trace.csv

The broker can keep running: its log directories are only read. If the agent has packed
producers, its files (*.tollgate) are read, too. What a restart needs includes the
transactional IDs in __transaction_state.

To see what a running agent does, use: java -jar tollgate-kafka-agent.jar status")]
pub struct Arguments {
    /// All log directories of one broker, as in its setting log.dirs, or its server.properties
    #[arg(value_name = "LOG_DIR", required = true)]
    pub directories: Vec<PathBuf>,
    /// CSV file that maps topics to users, with lines such as orders,alice or payments-*,bob
    /// [default: the quota must hold if all topics have one user]
    #[arg(long, value_name = "FILE.csv")]
    principals: Option<PathBuf>,
    /// Treat the whole broker as one user
    #[arg(long, conflicts_with = "principals")]
    one_principal: bool,
    /// Show the effect of this quota, too; can be repeated
    #[arg(long = "rate", value_name = "RATE", value_parser = options::rate)]
    pub rates: Vec<f64>,
    /// How long the broker keeps an idle producer ID [default: producer.id.expiration.ms of the
    /// server.properties, or 24h]
    #[arg(long, value_parser = options::milliseconds)]
    pub expiration: Option<u64>,
    /// The broker's heap as in -Xmx, such as 6G, to see when the agent packs entries, moves them
    /// to disk or refuses clients, and whether a restart fits, with the agent and without it
    #[arg(long, value_name = "SIZE", allow_hyphen_values = true, value_parser = options::heap)]
    pub heap: Option<u64>,
    /// Count the IDs that the broker still keeps at this time, such as 2026-11-30T18:00:00Z,
    /// instead of at the time of the newest batch
    #[arg(long, hide = true, value_parser = humantime::parse_rfc3339_weak)]
    at: Option<SystemTime>,
    /// Print JSON
    #[arg(long)]
    pub json: bool,
    /// Write the report as a web page with charts
    #[arg(long, value_name = "REPORT.html")]
    pub html: Option<PathBuf>,
    /// Write a trace for `tollgate replay`
    #[arg(long, value_name = "TRACE.csv")]
    pub trace: Option<PathBuf>,
    /// Read the records too, and check the checksum of each batch
    #[arg(long)]
    pub check_crc: bool,
    /// Number of partitions to read at once [default: the number of CPUs]
    #[arg(long, value_parser = clap::value_parser!(u64).range(1..=256))]
    pub threads: Option<u64>,
    /// Memory for producer IDs and transactional IDs in MiB; if it is too small, the counts become
    /// estimates
    #[arg(long, default_value_t = 512, value_parser = clap::value_parser!(u64).range(1..=1_048_576))]
    pub memory: u64,
}

impl Arguments {
    pub fn at_ms(&self) -> Result<Option<i64>, String> {
        let at = self.at.map(Timestamp::try_from).transpose().map_err(|e| format!("--at: {e}"))?;
        Ok(at.map(Timestamp::as_millisecond))
    }

    pub fn principals(&self) -> Result<Principals, String> {
        match &self.principals {
            Some(path) => Principals::read(path),
            None if self.one_principal => Ok(Principals::One),
            None => Ok(Principals::Topics),
        }
    }

    /// Finds mistakes before the logs are read, which can take long.
    pub fn check(&self, directories: &[LogDirectory]) -> Result<(), String> {
        for rate in &self.rates {
            Quota::per_hour(*rate, 1.0).map_err(|e| options::refused(&e))?;
        }
        for output in self.html.iter().chain(&self.trace) {
            check_outside(output, directories)?;
            output::check_writable(output)?;
        }
        Ok(())
    }
}

/// Nothing is written to the directories of a broker.
fn check_outside(output: &Path, directories: &[LogDirectory]) -> Result<(), String> {
    // If the path is a link, the file will be where the link leads.
    let target = fs::canonicalize(output).unwrap_or_else(|_| output.to_owned());
    let parent = target.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new("."));
    let Ok(parent) = fs::canonicalize(parent) else { return Ok(()) };
    let is_inside = |directory: &&LogDirectory| {
        fs::canonicalize(&directory.path).is_ok_and(|whole| parent.starts_with(whole))
    };
    match directories.iter().find(is_inside) {
        Some(directory) => Err(format!(
            "can't write {}: it is inside the log directory {}; use another place",
            output.display(),
            directory.path.display()
        )),
        None => Ok(()),
    }
}
