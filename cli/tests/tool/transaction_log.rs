//! The reader of the records in `__transaction_state`, with random records and random damage.

use proptest::prelude::*;
use proptest::sample::Index;
use tollgate_cli::kafka_log::BatchHeader;
use tollgate_cli::kafka_log::records::{self, Fault, MOST_BYTES, Record};
use tollgate_cli::kafka_log::transaction_log::{Change, Transaction, change};

use crate::common::batch::Batch;
use crate::common::seeded;
use crate::common::transaction_log::{EMPTY, State, batch_of, compress, tombstone};

/// An ID, and its state unless it is deleted.
type Written = (String, Option<State>);

fn written() -> impl Strategy<Value = Vec<Written>> {
    let topics = prop::collection::vec(("[a-z]{1,200}", 0..200u32), 0..3);
    let state = (0..=1i16, any::<i16>(), 0..=7u8, any::<i64>(), topics).prop_map(
        |(version, epoch, status, updated_ms, topics)| State { version, epoch, status, updated_ms, topics },
    );
    let id = prop::collection::vec(any::<char>(), 0..50).prop_map(String::from_iter);
    prop::collection::vec((id, prop::option::of(state)), 1..6)
}

fn encode(codec: u16, written: &[Written]) -> Batch {
    let record = |(id, state): &Written| state.as_ref().map_or_else(|| tombstone(id), |state| state.of(id));
    batch_of(codec, &written.iter().map(record).collect::<Vec<_>>())
}

fn read(batch: &Batch, each: impl FnMut(Record<'_>)) -> Result<(), Fault> {
    let header = Batch { body: Vec::new(), ..batch.clone() }.bytes();
    records::read(&BatchHeader::parse(header.first_chunk().unwrap()).unwrap(), &batch.body, each)
}

fn meant((id, state): &Written) -> Change<'_> {
    let Some(state) = state else { return Change::Remove(id.into()) };
    let topics = if state.status == EMPTY { &[][..] } else { &state.topics };
    let transaction = Transaction {
        is_open: matches!(state.status, 1..=3 | 6..),
        is_empty: state.status == EMPTY,
        epoch: state.epoch,
        updated_ms: state.updated_ms,
        topics: topics.len() as u64,
        topic_bytes: topics.iter().map(|(name, _)| name.len() as u64).sum(),
        partitions: topics.iter().map(|(_, partitions)| u64::from(*partitions)).sum(),
    };
    Change::Put(id.into(), transaction)
}

proptest! {
    #![proptest_config(seeded(200))]

    #[test]
    fn each_record_comes_back_with_each_codec(codec in 0..5u16, written in written()) {
        let mut expected = written.iter().map(meant);
        let result = read(&encode(codec, &written), |record| assert_eq!(change(&record).ok(), expected.next()));
        prop_assert_eq!((result, expected.next()), (Ok(()), None));
    }

    #[test]
    fn damaged_bytes_give_all_records_or_a_fault(
        codec in 0..5u16,
        written in written(),
        damage in prop::collection::vec((any::<Index>(), any::<u8>()), 1..6),
    ) {
        let mut batch = encode(codec, &written);
        for (at, byte) in damage {
            *at.get_mut(&mut batch.body) = byte;
        }
        let mut records = 0;
        let result = read(&batch, |record| {
            records += 1;
            let _ = change(&record);
        });
        prop_assert!(result.is_err() || records == written.len());
    }

    #[test]
    fn a_cut_batch_is_a_fault(written in written(), cut in any::<Index>()) {
        let mut batch = encode(0, &written);
        batch.body.truncate(cut.index(batch.body.len()));
        prop_assert_eq!(read(&batch, |_| ()), Err(Fault::Damaged("a record does not fit into it")));
    }

    #[test]
    fn a_value_claims_no_more_partitions_than_it_has_bytes(
        version in 0..=1u8,
        rest in prop::collection::vec(prop::sample::select(&[0, 0, 0, 1, 2, 0x7f, 0x80, 0xff][..]), 0..60),
    ) {
        let value = [&[0, version][..], &[1; 15], &rest].concat();
        match change(&Record { key: Some(&tombstone("a").0), value: Some(&value) }) {
            Ok(Change::Put(_, it)) => prop_assert!(4 * it.partitions + it.topic_bytes + 16 < rest.len() as u64),
            other => prop_assert_eq!(other, Err("the value of a record is no state of a transaction")),
        }
    }
}

#[test]
fn snappy_may_come_without_its_framing() {
    let mut batch = batch_of(0, &[tombstone("a")]);
    batch.body = snap::raw::Encoder::new().compress_vec(&batch.body).unwrap();
    batch.attributes = 2;
    let mut keys = Vec::new();
    read(&batch, |record| keys.push(record.key.unwrap().to_vec())).unwrap();
    assert_eq!(keys, [tombstone("a").0]);
}

#[test]
fn a_small_batch_may_not_unpack_to_any_size() {
    let gzip = compress(1, &vec![0; 1 << 20]).repeat((MOST_BYTES >> 20) + 1);
    // A block of snappy begins with its length when it is unpacked.
    let snappy = vec![0xff, 0xff, 0xff, 0xff, 0x07];
    for (attributes, body) in [(1, gzip), (2, snappy)] {
        assert_eq!(read(&Batch { attributes, body, ..Batch::new(0, 0) }, |_| ()), Err(Fault::TooLarge));
    }
}
