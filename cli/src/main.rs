//! `tollgate`: see the library.

use std::process::ExitCode;

fn main() -> ExitCode {
    // scripts/build-cli sets it. In the library, each commit would compile all of it again.
    tollgate_cli::run_with_commit(option_env!("TOLLGATE_COMMIT").filter(|commit| *commit != "unknown"))
}
