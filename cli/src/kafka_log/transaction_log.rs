//! The records of `__transaction_state` (Kafka's `TransactionLogKey` and `TransactionLogValue`).
//!
//! From Kafka 3.5 to 4.4, a key has version 0, and a value version 0 or 1. Version 1 has shorter
//! lengths and tagged fields. Later releases are to add only tagged fields (KIP-915).

use std::borrow::Cow;

use super::cursor::Cursor;
use super::records::Record;

pub const TOPIC: &str = "__transaction_state";

const EMPTY: u8 = 0;
const COMPLETE_COMMIT: u8 = 4;
const COMPLETE_ABORT: u8 = 5;
const LAST_STATE: u8 = 7;

/// What a record does to the coordinator's table.
#[derive(Debug, PartialEq, Eq)]
pub enum Change<'a> {
    Put(Cow<'a, str>, Transaction),
    Remove(Cow<'a, str>),
    /// Has the version. Kafka ignores such a record.
    UnknownKey(i16),
    UnknownValue(Cow<'a, str>, i16),
}

/// The latest transaction of a transactional ID.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Transaction {
    /// It has begun, and is not complete. Kafka does not expire such an ID.
    pub is_open: bool,
    /// The producer was initialized, and has not begun a transaction since.
    pub is_empty: bool,
    pub epoch: i16,
    pub updated_ms: i64,
    pub topics: u64,
    /// The lengths of their names, added up.
    pub topic_bytes: u64,
    pub partitions: u64,
}

/// The error is the cause, for a sentence about the batch.
pub fn change<'a>(record: &Record<'a>) -> Result<Change<'a>, &'static str> {
    const CUT_KEY: &str = "the key of a record is no transactional ID";
    const CUT_VALUE: &str = "the value of a record is no state of a transaction";
    let mut key = Cursor(record.key.ok_or("a record has no key")?);
    let version = key.i16().ok_or(CUT_KEY)?;
    if version != 0 {
        return Ok(Change::UnknownKey(version));
    }
    let id = String::from_utf8_lossy(string(&mut key, false).ok_or(CUT_KEY)?);
    let Some(mut value) = record.value.map(Cursor) else { return Ok(Change::Remove(id)) };
    match value.i16().ok_or(CUT_VALUE)? {
        version @ (0 | 1) => Ok(Change::Put(id, transaction(&mut value, version == 1).ok_or(CUT_VALUE)?)),
        version => Ok(Change::UnknownValue(id, version)),
    }
}

fn transaction(value: &mut Cursor<'_>, is_flexible: bool) -> Option<Transaction> {
    let _producer_id = value.i64()?;
    let epoch = value.i16()?;
    let _timeout_ms = value.i32()?;
    let [state] = value.array().filter(|[state]| *state <= LAST_STATE)?;
    let mut transaction = Transaction::default();
    for _ in 0..array_length(value, is_flexible)? {
        transaction.topics += 1;
        transaction.topic_bytes += string(value, is_flexible)?.len() as u64;
        let partitions = array_length(value, is_flexible)?;
        value.bytes(partitions.checked_mul(size_of::<i32>())?)?;
        transaction.partitions += partitions as u64;
        if is_flexible {
            skip_tagged_fields(value)?;
        }
    }
    // Kafka does not load the partitions of such a record.
    if state == EMPTY {
        transaction = Transaction::default();
    }
    transaction.is_open = ![EMPTY, COMPLETE_COMMIT, COMPLETE_ABORT].contains(&state);
    transaction.is_empty = state == EMPTY;
    transaction.epoch = epoch;
    transaction.updated_ms = value.i64()?;
    let _started_ms = value.i64()?;
    Some(transaction)
}

fn string<'a>(cursor: &mut Cursor<'a>, is_flexible: bool) -> Option<&'a [u8]> {
    let length = if is_flexible {
        usize::try_from(cursor.unsigned_varint()?.checked_sub(1)?)
    } else {
        usize::try_from(cursor.i16()?)
    };
    cursor.bytes(length.ok()?)
}

/// A null array counts as empty.
fn array_length(cursor: &mut Cursor<'_>, is_flexible: bool) -> Option<usize> {
    if is_flexible {
        usize::try_from(cursor.unsigned_varint()?.saturating_sub(1)).ok()
    } else {
        usize::try_from(cursor.i32()?.max(0)).ok()
    }
}

fn skip_tagged_fields(cursor: &mut Cursor<'_>) -> Option<()> {
    for _ in 0..cursor.unsigned_varint()? {
        let _tag = cursor.unsigned_varint()?;
        let length = usize::try_from(cursor.unsigned_varint()?).ok()?;
        cursor.bytes(length)?;
    }
    Some(())
}
