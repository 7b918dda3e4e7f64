//! `tollgate`: see the library.

use std::process::ExitCode;

fn main() -> ExitCode {
    // scripts/build-cli sets this variable. If the library read it, cargo would compile the whole
    // library again for each commit.
    tollgate_cli::run(option_env!("TOLLGATE_COMMIT").filter(|commit| *commit != "unknown"))
}
