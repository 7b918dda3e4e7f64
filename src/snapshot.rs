//! The format of snapshots, and functions that read and write their files.
//!
//! A restored engine knows what the old one knew, for what is left of the window. A snapshot that
//! is cut or damaged anywhere is refused, and the host starts with an empty engine.
//!
//! All numbers are little-endian. A u64 length precedes strings and lists.
//!
//! ```text
//! "TOLLGATE"  version u32  seed u64  taken_ms u64  lead_ms u64  period_ms u64  is_limiter u8
//! principals: [ name, label, has_own_key_limit u8, key_limit u64, has_spare_slot u8,
//!               last_call u64,
//!               known admitted throttled re_recorded ghost_hits u64,
//!               balance, is_quota_in_force u8,
//!               open u8,
//!               small: [ key u64, recorded_ms u64 ],
//!               layers: [ start_ms capacity growth recorded moved salt u64, words: [ u64 ] ],
//!               first_keys room_keys room_bytes u64 (what the table has paid for),
//!               periods: [ start_ms u64 ] (of the table),
//!               pages: [ first u64, keys: [ age << 53 | fingerprint u64 ] ] ]
//! XXH3-64 of all before
//!
//! balance: tokens f64 (NaN: no quota), reserve f64, per_hour burst f64 (of these tokens),
//!          is_own_quota u8, taken: [ last_ms u64, count u64 ] (of a windowed quota)
//! ```
//!
//! The bits of a layer only mean something under the seed with which they were set. So the snapshot
//! holds the seed, and a restored engine goes on with it: keep the file as secret as the seed.
//! Times are by the host's clock, so use one that goes on when the host restarts.
//!
//! The principals with limits of their own come first. A label has the bytes of a limiter's tenant
//! whose name is a hash, and is otherwise empty.
//!
//! The settings may differ from those of the old engine. With a shorter window less is live. A new
//! layer count or false-positive rate holds for new layers. What no longer fits is left out and
//! counted ([`Restored`]): the oldest layers first, and principals only if their names do not fit.
//! Expired principals get only the room that the live ones leave, and do not count as left out.
//! Under a key limit, the largest principals lose a part of a period. After such a restore, a few
//! new keys can be refused for memory even though `forget` has just ended others.
//!
//! The periods of a table follow each other without a gap. If those of a snapshot have gaps, or
//! another length, a restore rounds their times. An unused key may then stay up to a period longer.
//!
//! The list `small` is written empty. Older releases list up to 64 keys there, which a restore
//! moves to the table. Their times are rounded in the same way.
//!
//! # Limits after a restore
//!
//! While the host is down, each principal's tokens refill at the rate of the quota that it had.
//!
//! A principal keeps its own limits, and the memory that it had reserved. If it finds no room, the
//! restore fails. All other principals get the defaults of the new settings.
//!
//! # Older versions
//!
//! The layout above is version 8. Versions 2 to 7 lack what the later ones have added:
//!
//! - **Version 3** added salted layers, and `lead_ms`, the correction for a clock that was set.
//!   Older layers go on without a salt until they expire, and the correction is 0.
//! - **Version 4** added `reserve`, the tokens kept for other sources. Without it, the reserve
//!   starts empty.
//! - **Version 5** added the tables of key limits (`periods`, `pages`). Older keys move to a table
//!   when they are used again. It also added `period_ms`. Without that, keys can expire up to one
//!   old period early under a shorter window. Last, it added `salt` and `has_spare_slot`. Without
//!   them, the salt is computed again, and no principal has a spare slot.
//! - **Version 6** added the quota of the saved tokens (`per_hour`, `burst`, `is_own_quota`). Older
//!   tokens refill under the default quota.
//! - **Version 7** added the reserved memory (`first_keys`, `room_keys`, `room_bytes`). Without
//!   that, a table gets room for its keys.
//! - **Version 8** added `is_limiter`, `label`, the own key limit and `is_quota_in_force`. From an
//!   older snapshot, a principal gets only its own quota, or its last one if it was exempt. A
//!   limiter refuses such a snapshot only if it has layers and no table.
//!
//! Older versions also have parts that version 8 lacks:
//!
//! - `is_overflow u8` follows the name. It marks the one principal that all names without room
//!   shared. Its keys belong to no name, so a restore keeps only its counters, in the totals.
//! - Version 7 has a flag in place of `is_quota_in_force`. If that is set, `since_ms until_ms
//!   admitted u64` and the balance of an own quota follow. An unused u64 follows the principals.

use crate::file;
use std::fmt;
use std::io;
use std::path::Path;
use xxhash_rust::xxh3::xxh3_64;

pub(crate) const MAGIC: &[u8; 8] = b"TOLLGATE";
/// Raise it when a snapshot holds something new. Read that with [`Reader::number_since`], so that
/// older snapshots still open. List the version above, and in docs/library-formats.md.
pub(crate) const VERSION: u32 = 8;
const OLDEST_VERSION: u32 = 2;

/// Why the bytes of a snapshot were refused.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum SnapshotError {
    /// The bytes are too few, or do not begin like a snapshot.
    NotASnapshot,
    /// The snapshot has a version that this library does not read.
    Version(u32),
    /// The snapshot is cut or changed: its checksum is wrong.
    Damaged,
    /// The snapshot is a limiter's, and an engine was to restore it, or the reverse.
    OtherType,
    /// The settings have no room for all principals that have limits of their own.
    NoRoomForLimits,
}

impl fmt::Display for SnapshotError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NotASnapshot => f.write_str(
                "these bytes are no snapshot of Tollgate: the file is empty, or of another kind; \
                 remove an empty file to start without keys",
            ),
            Self::Version(version) => {
                let known = format!("versions {OLDEST_VERSION} to {VERSION}");
                write!(f, "snapshot version {version}: this library reads {known}; start empty")
            }
            Self::OtherType => f.write_str("this is a snapshot of another type: an Engine and a KeyLimiter each restore only their own"),
            Self::NoRoomForLimits => f.write_str("the snapshot has more names with their own limits than fit: raise their maximum number, or max_memory_bytes"),
            Self::Damaged => {
                f.write_str("the snapshot is cut or damaged: its checksum does not fit; start empty")
            }
        }
    }
}

impl std::error::Error for SnapshotError {}

/// What [`Engine::restore`](crate::Engine::restore) kept, and what it left out.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Restored {
    /// Principals that were restored.
    pub principals: u64,
    /// Layers that were restored. Under a key limit, the keys of a layer period count as one.
    pub layers: u64,
    /// Live principals that were left out, because of `max_principals` or for lack of memory.
    pub principals_left_out: u64,
    /// Layers that were left out, because they have expired under the new window or for lack of
    /// memory. A period under a key limit counts if it has lost any keys.
    pub layers_left_out: u64,
    /// Active keys that were left out, with their principal or for lack of memory. They are new
    /// again. The count is exact under a key limit, and an estimate for keys in Bloom filters.
    pub keys_left_out: u64,
}

impl Restored {
    /// Adds to the keys that were left out. It saturates, because a saved count may be any number.
    pub(crate) fn leave_out_keys(&mut self, keys: u64) {
        self.keys_left_out = self.keys_left_out.saturating_add(keys);
    }
}

/// The numbers with which a snapshot begins.
#[derive(Clone, Copy)]
pub(crate) struct Head {
    pub(crate) seed: u64,
    pub(crate) taken_ms: u64,
    /// How far `taken_ms` is ahead of the host's clock.
    pub(crate) lead_ms: u64,
    /// Older versions have 0.
    pub(crate) period_ms: u64,
    /// Whether a limiter took the snapshot, and not an engine. Older versions have `None`.
    pub(crate) is_limiter: Option<bool>,
}

impl Head {
    pub(crate) fn read(reader: &mut Reader<'_>) -> Option<Self> {
        let [seed, taken_ms] = reader.numbers()?;
        let lead_ms = reader.number_since(3)?;
        let period_ms = reader.number_since(5)?;
        let is_limiter = if reader.version < 8 { None } else { Some(reader.flag()?) };
        Some(Self { seed, taken_ms, lead_ms, period_ms, is_limiter })
    }

    pub(crate) fn write(self, writer: &mut Writer) {
        writer.numbers([self.seed, self.taken_ms, self.lead_ms, self.period_ms]);
        if let Some(is_limiter) = self.is_limiter {
            writer.byte(is_limiter.into());
        }
    }

    /// A key may have come until the end of the period in which it was recorded. If periods are
    /// shorter now, the record moves to the last of them, or the key would be forgotten too soon.
    pub(crate) fn converted(self, recorded_ms: u64, new_period_ms: u64) -> u64 {
        let last_seen_ms = recorded_ms.saturating_add(self.period_ms).min(self.taken_ms);
        recorded_ms.max(last_seen_ms.saturating_sub(new_period_ms))
    }
}

/// Writes a snapshot. Each part of the engine adds its own numbers, so only the bytes take memory.
pub(crate) struct Writer {
    bytes: Vec<u8>,
    /// The system had no memory. Nothing more is written then.
    has_failed: bool,
}

impl Writer {
    /// Reserves `expected_bytes` at once, if it can. The system provides them as they are filled.
    pub(crate) fn new(version: u32, expected_bytes: u64) -> Self {
        let mut writer = Self { bytes: Vec::new(), has_failed: false };
        // A snapshot may need far less.
        let _ = writer.bytes.try_reserve_exact(expected_bytes as usize);
        writer.extend(MAGIC);
        writer.extend(&version.to_le_bytes());
        writer
    }

    #[inline]
    fn extend(&mut self, bytes: &[u8]) {
        self.has_failed = self.has_failed || self.bytes.try_reserve(bytes.len()).is_err();
        if !self.has_failed {
            self.bytes.extend_from_slice(bytes);
        }
    }

    pub(crate) fn byte(&mut self, byte: u8) {
        self.extend(&[byte]);
    }

    pub(crate) fn numbers<const N: usize>(&mut self, numbers: [u64; N]) {
        self.extend(numbers.map(u64::to_le_bytes).as_flattened());
    }

    pub(crate) fn list<T>(&mut self, items: impl Iterator<Item = T>, mut write: impl FnMut(&mut Self, T)) {
        self.number_before(|writer| items.map(|item| write(writer, item)).fold(0, |count, ()| count + 1));
    }

    /// Puts the number that `write` returns before all that it writes.
    pub(crate) fn number_before(&mut self, write: impl FnOnce(&mut Self) -> u64) {
        let start = self.bytes.len();
        self.numbers([0]);
        let number = write(self);
        if !self.has_failed {
            self.bytes[start..start + 8].copy_from_slice(&number.to_le_bytes());
        }
    }

    /// `None` if the system had no memory.
    pub(crate) fn finish(mut self) -> Option<Vec<u8>> {
        self.numbers([xxh3_64(&self.bytes)]);
        (!self.has_failed).then_some(self.bytes)
    }
}

/// Prepares a snapshot for a restore under a clock that is `ms` behind the one that took it.
pub(crate) fn add_to_lead(snapshot: &mut [u8], ms: i64) {
    /// After the version, the seed and the time.
    const LEAD_AT: usize = MAGIC.len() + size_of::<u32>() + 2 * size_of::<u64>();
    let (content, checksum) = snapshot.split_last_chunk_mut().expect("a snapshot has a checksum");
    let lead = content[LEAD_AT..].first_chunk_mut().expect("a snapshot has a lead");
    *lead = u64::from_le_bytes(*lead).wrapping_add_signed(ms).to_le_bytes();
    *checksum = xxh3_64(content).to_le_bytes();
}

/// The error for a system that does not give the memory for something.
pub(crate) fn out_of_memory(what: &str, bytes: u64) -> io::Error {
    let why = format!("not enough memory for {what}: it needs up to {bytes} bytes");
    io::Error::new(io::ErrorKind::OutOfMemory, why)
}

/// Reads what [`Writer`] wrote. `None` if there are fewer bytes than asked for.
#[derive(Clone)]
pub(crate) struct Reader<'a> {
    pub(crate) rest: &'a [u8],
    pub(crate) version: u32,
}

impl<'a> Reader<'a> {
    pub(crate) fn new(bytes: &'a [u8]) -> Result<Self, SnapshotError> {
        let start = bytes.strip_prefix(MAGIC).and_then(<[u8]>::first_chunk);
        let version = u32::from_le_bytes(*start.ok_or(SnapshotError::NotASnapshot)?);
        let (content, checksum) = bytes.split_last_chunk().ok_or(SnapshotError::NotASnapshot)?;
        let rest = content.get(MAGIC.len() + 4..).filter(|_| xxh3_64(content).to_le_bytes() == *checksum);
        // The checksum comes first, so that a flipped bit does not look like another version.
        let reader = Self { rest: rest.ok_or(SnapshotError::Damaged)?, version };
        (OLDEST_VERSION..=VERSION).contains(&version).then_some(reader).ok_or(SnapshotError::Version(version))
    }

    pub(crate) fn numbers<const N: usize>(&mut self) -> Option<[u64; N]> {
        let numbers = self.rest.split_off(..8 * N)?.as_chunks().0;
        Some(std::array::from_fn(|n| u64::from_le_bytes(numbers[n])))
    }

    /// A number that snapshots before `version` do not have. 0 stands for it.
    pub(crate) fn number_since(&mut self, version: u32) -> Option<u64> {
        Some(if self.version < version { 0 } else { self.numbers::<1>()?[0] })
    }

    pub(crate) fn flag(&mut self) -> Option<bool> {
        self.rest.split_off_first().filter(|&&byte| byte <= 1).map(|&byte| byte == 1)
    }

    /// The list grows as it is read, so a wrong length allocates nothing.
    pub(crate) fn list<T>(&mut self, mut read: impl FnMut(&mut Self) -> Option<T>) -> Option<Vec<T>> {
        (0..self.numbers::<1>()?[0]).map(|_| read(self)).collect()
    }

    /// A list whose items have `N` bytes, without a copy.
    pub(crate) fn slice<const N: usize>(&mut self) -> Option<&'a [[u8; N]]> {
        let bytes = usize::try_from(self.numbers::<1>()?[0]).ok()?.checked_mul(N)?;
        Some(self.rest.split_off(..bytes)?.as_chunks().0)
    }
}

/// Reads a snapshot from a file. Bytes that are appended after it was opened are left out.
///
/// # Errors
/// Returns the error of the file system, or `OutOfMemory` if the file is larger than the free
/// memory.
pub fn read_file(path: &Path) -> io::Result<Vec<u8>> {
    file::read_if_it_begins_with(&[], path)
}

/// Like [`read_file`], but of any other file it returns only the first bytes. A restore refuses
/// those.
#[cfg(feature = "ffi")]
pub(crate) fn read_snapshot_file(path: &Path) -> io::Result<Vec<u8>> {
    file::read_if_it_begins_with(MAGIC, path)
}

/// Writes a snapshot into a file, in place of an older one.
///
/// Any number of threads and processes may write to one path, and may be killed at any time. The
/// file always holds one whole snapshot. For that the new one is written beside it, synced, and
/// renamed. A later write removes what a killed one has left. A symbolic link stays a link. Only
/// the file's owner may read it, because it holds the hash seed.
///
/// On Windows, the file gets the permissions of its folder instead. There, another program can
/// block a write or a read by holding the file open. The call then tries again for two seconds.
///
/// Root gives the new file to the owner of the old one, or to the owner of the folder if there is
/// no old file. It does so only if it may `chown`, and can still read and replace the file
/// afterwards. In all other cases, the user who writes becomes the owner.
///
/// Each write lists the folder to find what killed ones have left. Where locks are missing or hold
/// only within each host, it can remove the temporary file of a running write. That write then
/// makes a second file, which the others remove only when it is an hour old.
///
/// All of the above also holds for the `save` of an engine, a filter or a limiter. Prefer that call,
/// because it takes its snapshot only when its turn has come. This one cannot know the age of the
/// bytes: the calls of one process write to a path in the order in which they began.
///
/// # Errors
/// Returns the error of the file system. The old file is unchanged then, unless only the sync of
/// its folder failed.
pub fn write_file(path: &Path, snapshot: &[u8]) -> io::Result<()> {
    file::save(path, || Ok(snapshot))
}
