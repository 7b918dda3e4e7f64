//! The keys and values in a batch (Kafka's `DefaultRecord`).

use super::BatchHeader;
use super::compression::decompress;
pub use super::compression::{Fault, MOST_BYTES};
use super::cursor::Cursor;

pub struct Record<'a> {
    pub key: Option<&'a [u8]>,
    /// `None` deletes the key from a compacted topic.
    pub value: Option<&'a [u8]>,
}

/// Calls `each` for the records in `body`, which is the batch after its header, up to a fault.
pub fn read(header: &BatchHeader, body: &[u8], mut each: impl FnMut(Record<'_>)) -> Result<(), Fault> {
    // Compaction can leave only the header.
    if header.records == 0 {
        return Ok(());
    }
    let records = decompress(header.codec(), body)?;
    let mut records = Cursor(&records);
    for _ in 0..header.records {
        each(record(&mut records).ok_or(Fault::Damaged("a record does not fit into it"))?);
    }
    if !records.0.is_empty() {
        return Err(Fault::Damaged("it has more records than its header says"));
    }
    Ok(())
}

fn record<'a>(records: &mut Cursor<'a>) -> Option<Record<'a>> {
    let mut fields = Cursor(nullable(records)??);
    let _attributes = fields.bytes(1)?;
    let _timestamp_delta = fields.varint()?;
    let _offset_delta = fields.varint()?;
    let key = nullable(&mut fields)?;
    let value = nullable(&mut fields)?;
    Some(Record { key, value })
}

/// Bytes after their length. A negative length stands for null.
fn nullable<'a>(cursor: &mut Cursor<'a>) -> Option<Option<&'a [u8]>> {
    match usize::try_from(cursor.varint()?) {
        Ok(length) => cursor.bytes(length).map(Some),
        Err(_) => Some(None),
    }
}
