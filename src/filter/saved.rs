//! Writes a filter's snapshot, and reads it. Numbers are little-endian.
//!
//! ```text
//! "TGFILTER"  version u32  lost_keys u64  XXH3-64 of these 20 bytes
//! a snapshot of an engine (src/snapshot.rs), whose overflow principal has all keys
//! ```
//!
//! So after its own header, a filter uses the [format of an engine](crate::snapshot), as if it were
//! an engine with one nameless principal (user). That principal has the filter's Bloom filter
//! [layers](crate::ring#terms). Its other fields, such as a quota, get placeholder values.
//!
//! `lost_keys` is the number of keys that the filter has evicted before they expired. Each later
//! version keeps the header's checksum in the same place, so that a file that is too new does not
//! look damaged.

use super::exact_keys::ExactKeys;
use super::growth::Losses;
use super::{LayeredBloomFilter, Settings, State};
use crate::ring::{Layer, Ring, SavedLayer};
use crate::snapshot::SnapshotError;
use crate::snapshot::{self, Head, Reader, Writer, out_of_memory};
use std::error::Error;
use std::io;
use xxhash_rust::xxh3::xxh3_64;

pub(super) const MAGIC: &[u8; 8] = b"TGFILTER";
/// The version of the filter's own header.
const VERSION: u32 = 1;
/// The version of the engine's format that follows the header in version 1. The later versions add
/// nothing that a filter uses.
const SNAPSHOT_VERSION: u32 = 5;
/// The two numbers that stand for an empty hash table of keys in the engine's format: the lengths
/// of its lists of periods and of pages. An engine's principal may have such a table, but a filter
/// never does.
const NO_TABLE: [u64; 2] = [0, 0];

fn header(version: u32, lost_keys: u64) -> Vec<u8> {
    let mut header = [&MAGIC[..], &version.to_le_bytes(), &lost_keys.to_le_bytes()].concat();
    header.extend(xxh3_64(&header).to_le_bytes());
    header
}

pub(super) fn write(filter: &LayeredBloomFilter, now_ms: u64) -> io::Result<Vec<u8>> {
    let (taken_ms, lead_ms) = filter.time.with_lead_at(now_ms);
    let lead_ms = lead_ms.wrapping_add_signed(filter.settings.clock.drift_ms());
    let window = filter.window_at(taken_ms);
    let loaded = filter.state.load();
    let state = State::of(&loaded);
    let ring = state.counted_ring();
    let max_bytes = filter.memory_bytes();

    let mut writer = Writer::new(SNAPSHOT_VERSION, max_bytes);
    Head { seed: filter.seed, taken_ms, lead_ms, period_ms: window.period_ms, is_limiter: None }
        .write(&mut writer);
    write_principal(&mut writer, taken_ms, ring.live(window).is_empty());
    writer.list(filter.exact_keys.not_in(&ring, filter.seed, window), Writer::numbers);
    writer.list(ring.counts(), |writer, (layer, counts)| {
        let is_newest = layer.is(&ring[0]);
        layer.write(writer, counts.moved, || {
            if is_newest { recorded_by_now(filter, layer) } else { counts.recorded }
        });
    });
    writer.numbers(NO_TABLE);
    let mut bytes = writer.finish().ok_or_else(|| out_of_memory("a snapshot", max_bytes))?;
    add_header(&mut bytes, state.losses.keys)?;
    Ok(bytes)
}

/// Returns how many keys have been recorded in `layer` by now. If the filter has dropped the layer
/// meanwhile, the count is unknown, so this returns the maximum: the layer's capacity.
///
/// A snapshot calls this after it has copied the layer's bits. The count must cover the keys that
/// came during the copy, or a restored filter would overfill the layer.
fn recorded_by_now(filter: &LayeredBloomFilter, layer: &Layer) -> u64 {
    let ring = State::of(&filter.state.load()).counted_ring();
    let index = ring.iter().position(|held| held.is(layer));
    index.map_or(layer.info.shape.capacity, |index| ring.recorded_in(index))
}

/// Writes the number of principals, which is 1, and the fields of that principal that come before
/// its keys. The engine's format requires these fields, but a filter uses none of them.
fn write_principal(writer: &mut Writer, last_call_ms: u64, has_no_live_layer: bool) {
    let (principals, name_length) = (1, 0);
    writer.numbers([principals, name_length]);
    let (is_overflow, has_spare_slot) = (1, 0);
    writer.byte(is_overflow);
    writer.byte(has_spare_slot);
    writer.numbers([last_call_ms]);
    let counters = [0; 5];
    writer.numbers(counters);
    let no_quota = [f64::NAN.to_bits(), f64::NAN.to_bits(), 0];
    writer.numbers(no_quota);
    writer.byte(has_no_live_layer.into());
}

/// A parsed snapshot. Its layers still borrow their bits from the snapshot's bytes, so no memory is
/// allocated for them yet.
struct Saved<'a> {
    head: Head,
    /// The keys that the snapshot lists one by one, outside its layers, as `[key, recorded_ms]`.
    exact_keys: Vec<[u64; 2]>,
    /// The saved layers, the oldest first.
    layers: Vec<SavedLayer<'a>>,
}

impl<'a> Saved<'a> {
    /// Parses the engine's snapshot that follows the header. Returns `None` if it does not have the
    /// layout that a filter writes.
    fn read(mut reader: Reader<'a>) -> Option<Self> {
        /// The size in bytes of the principal's placeholder fields, from the length of its name up
        /// to its keys. A filter uses none of them, so the reader skips them.
        const PRINCIPAL_BYTES: usize = 10 * size_of::<u64>() + 3;
        let head = Head::read(&mut reader)?;
        let has_one_principal = reader.numbers()? == [1];
        reader.rest.split_off(..PRINCIPAL_BYTES)?;
        let exact_keys = reader.list(Reader::numbers)?;
        let layers = reader.list(SavedLayer::read)?;
        let is_whole = reader.version == SNAPSHOT_VERSION
            && has_one_principal
            && reader.numbers()? == NO_TABLE
            && reader.rest.is_empty();
        is_whole.then_some(Self { head, exact_keys, layers })
    }
}

/// Restores a filter from the snapshot `bytes`. It keeps the newest unexpired layers that fit into
/// the memory limit, and counts the keys of the other unexpired layers as lost.
pub(super) fn read(settings: Settings, bytes: &[u8]) -> io::Result<LayeredBloomFilter> {
    let (mut lost_keys, snapshot) = split(bytes)?;
    let reader = Reader::new(snapshot).map_err(invalid_data)?;
    // If the checksum is right but the layout is not, another program has written these bytes.
    let Saved { head, exact_keys, mut layers } =
        Saved::read(reader).ok_or_else(|| invalid_data(SnapshotError::Damaged))?;

    let mut filter = LayeredBloomFilter::empty(settings, head.seed);
    filter.time.resume(head.taken_ms, head.lead_ms, filter.settings.clock.now_ms());
    let window = filter.window_at(filter.time.latest_ms());
    let converted = |recorded_ms| head.converted(recorded_ms, window.period_ms);
    for layer in &mut layers {
        layer.start_ms = converted(layer.start_ms);
    }

    let mut kept = Vec::new();
    let mut bytes = 0;
    for layer in layers.iter().rev().take_while(|layer| window.is_live(layer.start_ms)) {
        bytes += Layer::bytes_for(layer.shape);
        if bytes > filter.settings.growth.limit() {
            lost_keys = lost_keys.saturating_add(layer.counts.lost_with_layer());
            continue;
        }
        let restored = layer.restore(|start_ms, shape| Layer::new(start_ms, shape, &filter.releases));
        kept.push(restored.ok_or_else(|| out_of_memory("a restore", snapshot.len() as u64))?);
    }
    filter.state.store(Some(State::new(Ring::of(&kept), Losses::restored(lost_keys), window)));
    let exact_keys = exact_keys.into_iter().map(|[key, recorded_ms]| [key, converted(recorded_ms)]);
    filter.exact_keys = ExactKeys::new(exact_keys.filter(|&[_, recorded_ms]| window.is_live(recorded_ms)));
    Ok(filter)
}

/// Inserts the filter's header in front of an engine's `snapshot`, in place, so that the bytes need
/// no second buffer.
fn add_header(snapshot: &mut Vec<u8>, lost_keys: u64) -> io::Result<()> {
    let header = header(VERSION, lost_keys);
    let bytes = (header.len() + snapshot.len()) as u64;
    snapshot.try_reserve_exact(header.len()).map_err(|_| out_of_memory("a snapshot", bytes))?;
    snapshot.splice(..0, header);
    Ok(())
}

/// Checks the header of a filter's snapshot. Returns the header's count of lost keys, and the
/// engine's snapshot that follows the header.
fn split(bytes: &[u8]) -> io::Result<(u64, &[u8])> {
    let Some(fields) = bytes.strip_prefix(MAGIC) else {
        if !bytes.starts_with(snapshot::MAGIC) {
            return Err(invalid_data(SnapshotError::NotASnapshot));
        }
        return Err(invalid_data(
            "this is a snapshot of a KeyLimiter or an Engine, not of a LayeredBloomFilter",
        ));
    };
    let damaged = || invalid_data(SnapshotError::Damaged);
    let (version, fields) = fields.split_first_chunk().ok_or_else(damaged)?;
    let version = u32::from_le_bytes(*version);
    let lost_keys = u64::from_le_bytes(*fields.first_chunk().ok_or_else(damaged)?);
    let snapshot = bytes.strip_prefix(&header(version, lost_keys)[..]).ok_or_else(damaged)?;
    if version != VERSION {
        let why = format!("filter snapshot version {version}: this library reads version {VERSION}");
        return Err(invalid_data(why));
    }
    Ok((lost_keys, snapshot))
}

/// Returns an error if `bytes` are a filter's snapshot. A `KeyLimiter` calls this before it
/// restores, to tell the user clearly that the snapshot is of the wrong type.
pub(crate) fn refuse_for_limiter(bytes: &[u8]) -> io::Result<()> {
    if bytes.starts_with(MAGIC) {
        return Err(invalid_data("this is a snapshot of a LayeredBloomFilter, not of a KeyLimiter"));
    }
    Ok(())
}

fn invalid_data(why: impl Into<Box<dyn Error + Send + Sync>>) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, why)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_later_version_is_not_called_damaged() {
        let error = split(&header(2, 0)).unwrap_err();
        assert_eq!(error.to_string(), "filter snapshot version 2: this library reads version 1");
    }
}
