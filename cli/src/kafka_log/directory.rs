//! Lists the partitions in a log directory (`log.dirs`) and their files.

use super::{File, Finding, FindingKind, note, packed, swap};
use std::collections::{BTreeMap, HashMap};
use std::path::{Path, PathBuf};
use std::{fs, io};

/// A broker with tiered storage (KIP-405) has this directory in the first of its `log.dirs`.
const REMOTE_INDEX_CACHE: &str = "remote-log-index-cache";
/// A broker writes this file when it stops, and deletes it when it starts.
const CLEAN_SHUTDOWN: &str = ".kafka_cleanshutdown";

#[derive(Debug, PartialEq, Eq)]
pub struct LogDirectory {
    pub path: PathBuf,
    /// Cluster ID and node ID, from `meta.properties`.
    pub broker: Option<(String, i32)>,
    /// Otherwise the broker is running, or has crashed.
    pub is_stopped_cleanly: bool,
    /// Sorted by topic and number.
    pub partitions: Vec<PartitionFiles>,
    /// Partitions that serve no clients, such as `*-stray`. The broker still loads them at a start.
    pub leftovers: Vec<PartitionFiles>,
    /// What is not read, sorted by path.
    pub findings: Vec<Finding>,
}

#[derive(Debug, PartialEq, Eq)]
pub struct PartitionFiles {
    pub topic: String,
    pub partition: u32,
    pub path: PathBuf,
    /// `*.log` and complete `*.log.swap`, sorted by offset.
    pub segments: Vec<File>,
    /// `*.snapshot`, sorted by offset.
    pub snapshots: Vec<File>,
    /// The agent's `*.tollgate`, by offset.
    pub packed: BTreeMap<u64, PathBuf>,
}

impl LogDirectory {
    /// Lists a directory. Files that the broker deletes meanwhile are left out.
    pub fn read(path: &Path) -> Result<LogDirectory, String> {
        let entries = entries(path).map_err(|e| format!("can't read {}: {e}", path.display()))?;
        let (mut partitions, mut leftovers, mut findings) = (Vec::new(), Vec::new(), Vec::new());
        for (name, path) in &entries {
            if let Some((topic, number)) = partition(name) {
                partitions.extend(list(topic, number, path, &mut findings));
            } else if name == REMOTE_INDEX_CACHE {
                let text = "The broker has tiered storage. Segments in remote storage are not read.";
                findings.push(note(path, FindingKind::TieredStorage, text));
            } else if let Some((topic, number, why)) = leftover(name) {
                findings.push(note(
                    path,
                    FindingKind::Leftover,
                    &format!("{why} It counts only for a restart."),
                ));
                let mut within = Vec::new();
                leftovers.extend(list(topic, number, path, &mut within));
                findings.extend(within.into_iter().filter(|finding| finding.kind.is_skip()));
            }
        }
        // Other software has directories with such names, too.
        let is_brokers = path.join("meta.properties").is_file()
            || findings.iter().any(|finding| finding.kind == FindingKind::Unreadable)
            || partitions
                .iter()
                .any(|it: &PartitionFiles| !it.segments.is_empty() || !it.snapshots.is_empty());
        if !is_brokers {
            return Err(no_log_directory(path, &entries));
        }
        findings.extend(remote(&partitions, &small_text(&path.join("log-start-offset-checkpoint"))));
        partitions.sort_by(|a, b| (&a.topic, a.partition).cmp(&(&b.topic, b.partition)));
        findings.sort_by(|a, b| a.path.cmp(&b.path));
        let broker = broker(&small_text(&path.join("meta.properties")));
        let is_stopped_cleanly = path.join(CLEAN_SHUTDOWN).exists();
        Ok(LogDirectory {
            path: path.to_owned(),
            broker,
            is_stopped_cleanly,
            partitions,
            leftovers,
            findings,
        })
    }
}

/// Names and paths in a directory, sorted by name.
fn entries(path: &Path) -> io::Result<Vec<(String, PathBuf)>> {
    let mut all = Vec::new();
    for entry in fs::read_dir(path)? {
        let entry = entry?;
        // Kafka's names are all UTF-8.
        all.extend(entry.file_name().into_string().ok().map(|name| (name, entry.path())));
    }
    all.sort();
    Ok(all)
}

/// The files of a partition; `None` if it is no directory, or was deleted.
fn list(topic: &str, partition: u32, path: &Path, findings: &mut Vec<Finding>) -> Option<PartitionFiles> {
    let is_gone = |path: &Path| fs::symlink_metadata(path).is_err();
    if path.is_file() || is_gone(path) {
        return None;
    }
    let files = entries(path).unwrap_or_else(|e| {
        findings.push(note(path, FindingKind::Unreadable, &format!("The partition can't be read: {e}.")));
        Vec::new()
    });
    let cleaned =
        files.iter().filter_map(|(name, _)| offset(name.strip_suffix(".cleaned")?.split('.').next()?, ""));
    let cleaned_from = cleaned.min().unwrap_or(u64::MAX);
    let (mut segments, mut swaps, mut snapshots) = (Vec::new(), Vec::new(), Vec::new());
    let mut packed = BTreeMap::new();
    for (name, path) in files {
        if let Some(offset) = name.strip_suffix(packed::EXTENSION).and_then(|name| offset(name, ".")) {
            packed.insert(offset, path);
            continue;
        }
        let (files, offset) = match [".log", ".log.swap", ".snapshot"].map(|suffix| offset(&name, suffix)) {
            [Some(offset), ..] => (&mut segments, offset),
            [_, Some(offset), _] => (&mut swaps, offset),
            [.., Some(offset)] => (&mut snapshots, offset),
            _ => {
                findings.extend(unused_file(&name).map(|text| note(&path, FindingKind::Leftover, text)));
                continue;
            }
        };
        match fs::metadata(&path) {
            Ok(it) if it.is_file() => files.push(File { offset, path, bytes: it.len() }),
            // Opening a pipe would wait forever.
            Ok(_) => findings.push(note(&path, FindingKind::Unreadable, "It is not a regular file.")),
            Err(_) if is_gone(&path) => {}
            Err(e) => {
                findings.push(note(&path, FindingKind::Unreadable, &format!("The file can't be read: {e}.")));
            }
        }
    }
    swap::complete(&mut segments, swaps, cleaned_from, findings);
    segments.sort();
    snapshots.sort();
    Some(PartitionFiles {
        topic: topic.to_owned(),
        partition,
        path: path.to_owned(),
        segments,
        snapshots,
        packed,
    })
}

/// Names the partitions whose first offsets are only in remote storage.
fn remote(partitions: &[PartitionFiles], checkpoint: &str) -> Vec<Finding> {
    // After a version and a count, the lines are `TOPIC PARTITION OFFSET`.
    let starts: HashMap<(&str, u32), u64> = checkpoint
        .lines()
        .filter_map(|line| {
            let mut words = line.split_whitespace();
            Some(((words.next()?, words.next()?.parse().ok()?), words.next()?.parse().ok()?))
        })
        .collect();
    let finding = |partition: &PartitionFiles| {
        let start = starts.get(&(partition.topic.as_str(), partition.partition))?;
        // The checkpoint may be a minute old, and the broker may have deleted segments since. The
        // first leader epoch follows the start of the log at once. Its line is `EPOCH OFFSET`.
        let epochs = small_text(&partition.path.join("leader-epoch-checkpoint"));
        let first_epoch = epochs.lines().nth(2).and_then(|line| line.split_once(' ')?.1.parse().ok());
        let start = first_epoch.unwrap_or(0).max(*start);
        let first = partition.segments.first()?.offset;
        let text = format!(
            "The offsets {start} to {} are in remote storage, and are not read.",
            first.checked_sub(1)?
        );
        (start < first).then(|| note(&partition.path, FindingKind::TieredStorage, &text))
    };
    partitions.iter().filter_map(finding).collect()
}

fn no_log_directory(path: &Path, entries: &[(String, PathBuf)]) -> String {
    let shown = path.display();
    let whole = fs::canonicalize(path).unwrap_or_else(|_| path.to_owned());
    match whole.parent() {
        Some(parent) if entries.iter().any(|(name, _)| offset(name, ".log").is_some()) => {
            format!(
                "{shown} is the directory of one partition: use the log directory that holds it, {}",
                parent.display()
            )
        }
        _ => format!(
            "{shown} is not a log directory of a Kafka broker: it has no partitions, such as orders-0 with *.log files. Use \
             the directories that the broker's setting log.dirs names"
        ),
    }
}

fn small_text(path: &Path) -> String {
    // A missing file counts as empty, and so does one that cannot be the broker's.
    let is_small = fs::metadata(path).is_ok_and(|it| it.is_file() && it.len() < 64 << 20);
    if is_small { fs::read_to_string(path).unwrap_or_default() } else { String::new() }
}

fn broker(properties: &str) -> Option<(String, i32)> {
    let value = |key: &str| {
        let value = properties.lines().find_map(|line| line.trim().strip_prefix(key)?.strip_prefix('='))?;
        // java.util.Properties escapes some characters.
        Some(value.replace('\\', ""))
    };
    // Before KRaft, brokers had a `broker.id`.
    let node = value("node.id").or_else(|| value("broker.id"))?.parse().ok()?;
    Some((value("cluster.id").unwrap_or_default(), node))
}

/// The offset in the name of a file: 20 digits before `suffix`.
///
/// Kafka writes them in the script of its JVM's locale, such as Persian. Each script has its ten
/// digits in a row, and the first digit of an offset is always that script's zero.
fn offset(name: &str, suffix: &str) -> Option<u64> {
    let digits = name.strip_suffix(suffix).filter(|digits| digits.chars().count() == 20)?;
    let zero =
        digits.chars().next().filter(|first| *first == '0' || (!first.is_ascii() && first.is_numeric()))?;
    let offset = digits.chars().try_fold(0_i64, |offset, digit| {
        let value = u32::from(digit).checked_sub(zero.into()).filter(|value| *value < 10)?;
        offset.checked_mul(10)?.checked_add(value.into())
    });
    offset.map(i64::unsigned_abs)
}

/// The first offset of a segment, or 0 if its name has none.
pub(super) fn base_offset(path: &Path) -> i64 {
    let name = path.file_name().and_then(|name| name.to_str()).unwrap_or_default();
    offset(name.trim_end_matches(".swap"), ".log").map_or(0, u64::cast_signed)
}

/// Topic and number from the name of a directory, such as `orders-0`.
fn partition(name: &str) -> Option<(&str, u32)> {
    let (topic, number) = name.rsplit_once('-')?;
    let is_legal = |byte: u8| byte.is_ascii_alphanumeric() || b"._-".contains(&byte);
    let is_topic =
        (1..=249).contains(&topic.len()) && topic.bytes().all(is_legal) && topic != "." && topic != "..";
    let is_number = number.bytes().all(|byte| byte.is_ascii_digit());
    number.parse::<i32>().ok().filter(|_| is_topic && is_number).map(|number| (topic, number.unsigned_abs()))
}

/// Topic and number of a directory such as `orders-0.0123abcd-delete`, and why it is left over.
fn leftover(name: &str) -> Option<(&str, u32, &'static str)> {
    let (rest, word) = name.rsplit_once('-')?;
    let (topic, number) = partition(rest.rsplit_once('.')?.0)?;
    let why = match word {
        "delete" => "The broker is about to delete this partition.",
        "stray" => "This partition does not belong to the broker any more.",
        "future" => "The broker is copying this partition to another disk.",
        _ => return None,
    };
    Some((topic, number, why))
}

/// Why a file that looks like a segment or a snapshot is not read.
fn unused_file(name: &str) -> Option<&'static str> {
    let is_data = |name: &str| [".log", ".snapshot"].iter().any(|suffix| name.ends_with(suffix));
    let (stem, extension) = name.rsplit_once('.')?;
    match extension {
        "deleted" if is_data(stem) => Some("The broker is about to delete this file."),
        "cleaned" | "swap" if is_data(stem) => Some(swap::UNFINISHED),
        _ if is_data(name) => Some("The name is not an offset of 20 digits."),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_kafkas_names_of_files_and_directories_are_recognised() {
        for name in ["00000000000000000042.log", "۰۰۰۰۰۰۰۰۰۰۰۰۰۰۰۰۰۰۴۲.log", "٠٠٠٠٠٠٠٠٠٠٠٠٠٠٠٠٠٠٤٢.log"]
        {
            assert_eq!(offset(name, ".log"), Some(42), "{name}");
        }
        for name in ["۰۰۰۰۰۰۰۰۰۰۰۰۰۰۰۰۰۰42.log", "11111111111111111111.log", "aaaaaaaaaaaaaaaaaaab.log"]
        {
            assert_eq!(offset(name, ".log"), None, "{name}");
        }
        for name in
            ["09223372036854775808.log", "42.log", "+0000000000000000042.log", "00000000000000000042.index"]
        {
            assert_eq!(offset(name, ".log"), None, "{name}");
        }
        assert_eq!(partition("a-b.c_d-12"), Some(("a-b.c_d", 12)));
        for name in [
            "orders-2147483648",
            "orders-+1",
            "orders-",
            "-1",
            "lost+found",
            "b l a n k-1",
            "orders-0.1b4f-delete",
        ] {
            assert_eq!(partition(name), None, "{name}");
        }
        assert!(leftover("or.ders-0.1b4f-stray").is_some() && leftover("or.ders-delete").is_none());
    }
}
