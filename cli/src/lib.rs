//! `tollgate`, the operator's tool: what the agent does with a heap, what a quota costs, which one
//! to set, and whom it would have throttled. Each command has its own module. This file reads the
//! command line.

#![allow(
    missing_docs,
    clippy::missing_errors_doc,
    clippy::missing_panics_doc,
    clippy::must_use_candidate,
    reason = "public for the tests and reports of this repository, not as an API"
)]

mod advise;
mod budget;
pub mod chart;
mod id_list;
pub mod kafka_log;
mod key_limit;
mod manual;
mod options;
pub mod output;
mod properties;
mod replay;
pub mod report;
pub mod simulation;
mod size;
mod table;
pub mod text;
pub mod trace;
#[cfg(test)]
mod vectors;

use std::path::PathBuf;
use std::process::ExitCode;

use clap::{CommandFactory, FromArgMatches, Parser, Subcommand};
use clap_complete::Shell;

/// How a command succeeded.
enum Success {
    Complete,
    /// Some of the input was skipped. Messages name it.
    Partial,
}

#[derive(Parser)]
#[command(name = "tollgate", version, about)]
#[command(after_help = "Examples:
  tollgate size --heap 6G
  tollgate size --rate 1000 --principals 200 --partitions 50
  tollgate advise /var/lib/kafka/data --html report.html --trace trace.csv
  tollgate replay trace.csv --rate 50 --rate 100

Exit status:
  0    success
  1    failure; a message says why
  2    success, but some of the input was skipped; messages name it
  130  stopped by Ctrl-C or SIGTERM; no output file is incomplete

The manual pages explain the reports, the fields of JSON and the forms of input. If they are not
installed, `tollgate man DIR` writes them.")]
struct Cli {
    #[command(subcommand)]
    command: Command,
}

#[derive(Subcommand)]
enum Command {
    /// Show what the agent does with a heap, and how much memory a quota needs
    Size(size::Arguments),
    /// Find leaks of producer IDs in a broker's log directories, and show when its heap is full
    Advise(advise::Arguments),
    /// Show whom a quota would have throttled, from a trace that `tollgate advise --trace` wrote
    Replay(replay::Arguments),
    /// Print a script that completes commands and options in your shell
    #[command(after_help = "Examples:
  mkdir -p ~/.local/share/bash-completion/completions
  tollgate completions bash > ~/.local/share/bash-completion/completions/tollgate
  mkdir -p ~/.zfunc
  tollgate completions zsh > ~/.zfunc/_tollgate
  mkdir -p ~/.config/fish/completions
  tollgate completions fish > ~/.config/fish/completions/tollgate.fish")]
    Completions { shell: Shell },
    /// Write the manual pages
    #[command(after_help = "Example:\n  tollgate man ~/.local/share/man/man1")]
    Man {
        /// Directory for tollgate.1 and a page for each command; without it, prints tollgate.1
        dir: Option<PathBuf>,
    },
}

/// Runs what the command line asks for. `--version` shows the commit of the build, if there is one.
pub fn run(commit: Option<&str>) -> ExitCode {
    let mut parser = Cli::command();
    if let Some(commit) = commit {
        parser = parser.version(&*format!("{} (commit {commit})", env!("CARGO_PKG_VERSION")).leak());
    }
    let command = match parser.try_get_matches().and_then(|matches| Cli::from_arg_matches(&matches)) {
        Ok(cli) => cli.command,
        Err(message) => {
            // clap's own status for a wrong command line is 2, which means "skipped" here.
            let status = if message.use_stderr() { ExitCode::FAILURE } else { ExitCode::SUCCESS };
            let _ = message.print();
            return status;
        }
    };
    output::announce_interrupts();
    let done = match command {
        Command::Size(arguments) => size::run(&arguments).map(|()| Success::Complete),
        Command::Advise(arguments) => advise::run(&arguments),
        Command::Replay(arguments) => replay::run(&arguments),
        Command::Completions { shell } => completions(shell).map(|()| Success::Complete),
        Command::Man { dir } => manual::run(Cli::command(), dir.as_deref()).map(|()| Success::Complete),
    };
    match done {
        Ok(Success::Complete) => ExitCode::SUCCESS,
        Ok(Success::Partial) => ExitCode::from(2),
        Err(message) => {
            eprintln!("tollgate: {message}");
            ExitCode::FAILURE
        }
    }
}

fn completions(shell: Shell) -> Result<(), String> {
    let mut script = Vec::new();
    clap_complete::generate(shell, &mut Cli::command(), "tollgate", &mut script);
    output::print(script)
}
