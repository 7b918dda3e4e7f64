//! `tollgate man`: the manual pages. Each has the help of its command, and then the reference that
//! is too long for `--help`.

use std::path::Path;
use std::{fs, io};

use clap::Command;
use clap_mangen::Man;

use crate::output;

/// Writes all pages into `dir`, or prints the first one.
pub fn run(command: Command, dir: Option<&Path>) -> Result<(), String> {
    let command = command.disable_help_subcommand(true);
    match dir {
        Some(dir) => write_all(command, dir).map_err(|e| format!("can't write to {}: {e}", dir.display())),
        None => output::print(page(&command).map_err(|e| e.to_string())?),
    }
}

fn write_all(mut tool: Command, dir: &Path) -> io::Result<()> {
    // This gives each command its full name, such as tollgate-size.
    tool.build();
    fs::create_dir_all(dir)?;
    for command in tool.get_subcommands().chain([&tool]) {
        let name = Man::new(command.clone()).get_filename();
        fs::write(dir.join(name), page(command)?)?;
    }
    Ok(())
}

fn page(command: &Command) -> io::Result<Vec<u8>> {
    let reference = match command.get_name() {
        "size" => include_str!("size.roff"),
        "advise" => include_str!("advise.roff"),
        "replay" => include_str!("replay.roff"),
        _ => "",
    };
    let mut page = Vec::new();
    Man::new(command.clone()).render(&mut page)?;
    page.extend(reference.as_bytes());
    Ok(page)
}
