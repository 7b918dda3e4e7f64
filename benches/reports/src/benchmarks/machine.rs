//! Describes the machine that measured, without names of hosts.

use std::process::Command;

/// One sentence.
pub fn describe(rounds: usize, jvm: Option<String>) -> String {
    let cores = std::thread::available_parallelism().ok().map(|cores| cores.to_string());
    let last_cache = read("/sys/devices/system/cpu/cpu0/cache/index3/size");
    let [processor, cores, last_cache, rustc, jvm] = [processor(), cores, last_cache, rustc(), jvm]
        .map(|fact| fact.unwrap_or_else(|| "unknown".to_owned()));
    let architecture = std::env::consts::ARCH;
    let plural = if rounds == 1 { "" } else { "s" };
    format!(
        "Measured in {rounds} round{plural} on {cores} cores of {processor} ({architecture}, L3 cache {last_cache}), with Rust {rustc} and {jvm}."
    )
}

fn read(path: &str) -> Option<String> {
    std::fs::read_to_string(path).ok().map(|text| text.trim().to_owned())
}

fn processor() -> Option<String> {
    let text = read("/proc/cpuinfo")?;
    let line = text.lines().find(|line| line.starts_with("model name"))?;
    Some(line.split_once(':')?.1.trim().to_owned())
}

fn rustc() -> Option<String> {
    let said = Command::new("rustc").arg("--version").output().ok()?;
    Some(String::from_utf8(said.stdout).ok()?.split(' ').nth(1)?.to_owned())
}
