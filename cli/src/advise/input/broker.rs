//! The broker that the command line names: its log directories and its settings.

use std::fs;
use std::path::{Path, PathBuf};

use super::server_properties::{EXPIRATION, ServerProperties, has_placeholder, split_list};
use crate::advise::STATUS;
use crate::budget::Settings;
use crate::kafka_log::LogDirectory;

const DEFAULT_EXPIRATION_MS: u64 = 86_400_000;
/// Kafka 4's default. That of Kafka 3 is 1, and needs less heap.
const DEFAULT_RECOVERY_THREADS: u64 = 2;
const DEFAULT_TRANSACTIONAL_ID_EXPIRATION_MS: u64 = 7 * 86_400_000;
const DEFAULT_LOAD_BUFFER_BYTES: u64 = 5 << 20;

pub struct Broker {
    pub directories: Vec<LogDirectory>,
    /// producer.id.expiration.ms
    pub expiration_ms: u64,
    /// num.recovery.threads.per.data.dir
    pub recovery_threads: u64,
    /// transactional.id.expiration.ms
    pub transactional_id_expiration_ms: u64,
    /// transaction.state.log.load.buffer.size
    pub load_buffer_bytes: u64,
    pub budget_settings: Settings,
    /// The setting that keeps the agent from bounding the heap.
    pub budget_off: Option<String>,
    /// Whether the running agent refuses nobody, because its mode is `pack`.
    pub only_packs: bool,
    /// Settings that a config provider supplies. Their defaults are assumed.
    pub unknown_settings: Vec<&'static str>,
}

impl Broker {
    /// `words` are directories, lists of them, and at most one `server.properties`. What the
    /// command line says wins over that file.
    pub fn find(words: &[PathBuf], expiration_ms: Option<u64>) -> Result<Self, String> {
        let is_file = |path: &PathBuf| fs::metadata(path).is_ok_and(|it| !it.is_dir());
        let (files, paths): (Vec<_>, Vec<_>) =
            words.iter().flat_map(|word| paths_in(word)).partition(is_file);
        if let Some(address) = paths.iter().find(|path| is_address(path)) {
            return Err(format!(
                "{} looks like an address, but advise reads a broker's log directories. To ask a running agent, \
                 use: {STATUS} HOST:JMX_PORT",
                address.display()
            ));
        }
        let settings = match &files[..] {
            [] => ServerProperties::default(),
            [file] => ServerProperties::read(file)?,
            [first, second, ..] => {
                return Err(format!(
                    "{} and {} are both files: give the log directories of one broker, or its server.properties",
                    first.display(),
                    second.display()
                ));
            }
        };
        let directories = match files.first() {
            Some(file) if paths.is_empty() => directories_of(file, &settings)?,
            _ => directories(&paths)?,
        };
        let mut unknown_settings = settings.unknown;
        unknown_settings.retain(|key| *key != EXPIRATION || expiration_ms.is_none());
        Ok(Self {
            directories,
            expiration_ms: expiration_ms.or(settings.expiration_ms).unwrap_or(DEFAULT_EXPIRATION_MS),
            recovery_threads: settings.recovery_threads.unwrap_or(DEFAULT_RECOVERY_THREADS),
            transactional_id_expiration_ms: settings
                .transactional_id_expiration_ms
                .unwrap_or(DEFAULT_TRANSACTIONAL_ID_EXPIRATION_MS),
            load_buffer_bytes: settings.load_buffer_bytes.unwrap_or(DEFAULT_LOAD_BUFFER_BYTES),
            budget_settings: Settings {
                heap_share: settings.heap_share.unwrap_or(Settings::DEFAULT.heap_share),
                cleaner_bytes: settings.cleaner_bytes.unwrap_or(Settings::DEFAULT.cleaner_bytes),
            },
            budget_off: settings.budget_off,
            only_packs: settings.only_packs,
            unknown_settings,
        })
    }
}

fn is_address(path: &Path) -> bool {
    let Some((host, port)) = path.to_str().and_then(|word| word.rsplit_once(':')) else { return false };
    let host = host.split_once("://").map_or(host, |(_, host)| host);
    !host.contains('/') && port.parse::<u16>().is_ok() && !path.exists()
}

/// A word that names nothing may be a pasted `log.dirs`, with its commas.
fn paths_in(word: &Path) -> Vec<PathBuf> {
    let Some(list) = word.to_str().filter(|_| !word.exists()) else { return vec![word.to_owned()] };
    let paths: Vec<PathBuf> = split_list(list.trim_start_matches("log.dirs=")).map(PathBuf::from).collect();
    if paths.is_empty() {
        return vec![word.to_owned()];
    }
    paths
}

fn directories_of(file: &Path, settings: &ServerProperties) -> Result<Vec<LogDirectory>, String> {
    let file = file.display();
    if settings.directories.is_empty() {
        return Err(format!(
            "{file} is no directory, and sets neither log.dirs nor log.dir. Name the broker's log directories: \
             Kafka's default is /tmp/kafka-logs"
        ));
    }
    if settings.directories.iter().any(|path| has_placeholder(&path.to_string_lossy())) {
        return Err(format!(
            "the log directories are unknown, because a config provider sets them in {file}. Name them after the file"
        ));
    }
    directories(&settings.directories).map_err(|why| {
        format!("{why}. That is from log.dirs in {file}. If the directories are elsewhere here, name them after the file")
    })
}

fn directories(paths: &[PathBuf]) -> Result<Vec<LogDirectory>, String> {
    let mut directories: Vec<LogDirectory> = Vec::new();
    let mut whole_paths = Vec::new();
    for path in paths {
        let directory = LogDirectory::read(path)?;
        let whole = fs::canonicalize(path).unwrap_or_else(|_| path.clone());
        if whole_paths.contains(&whole) {
            return Err(format!("{} is given twice", path.display()));
        }
        whole_paths.push(whole);
        let is_others = |other: &&LogDirectory| {
            directory.broker.is_some() && other.broker.is_some() && directory.broker != other.broker
        };
        if let Some(other) = directories.iter().find(is_others) {
            return Err(format!(
                "{} and {} belong to different brokers, and each broker has a quota of its own: run `tollgate advise` once \
                 for each",
                other.path.display(),
                path.display()
            ));
        }
        directories.push(directory);
    }
    Ok(directories)
}
