//! Unusual headers that a broker stores. `OddLogsIT` sends some to real brokers.

use crate::common::batch::Batch;
use crate::common::broker::segment;
use crate::common::seen::{REAL, walk};
use proptest::prelude::*;

fn any_batch() -> impl Strategy<Value = Batch> {
    (any::<(i64, i16, i32, i64, u16)>(), 0..5u16, 0..200usize).prop_map(
        |((producer_id, epoch, sequence, time_ms, bits), codec, body)| Batch {
            producer_id,
            epoch,
            sequence,
            time_ms,
            attributes: bits << 3 | codec,
            ..Batch::new(0, body)
        },
    )
}

proptest! {
    #![proptest_config(crate::common::seeded(300))]

    #[test]
    fn any_producer_time_and_attributes_are_read(
        batches in prop::collection::vec(any_batch(), 1..20),
        check_crc: bool,
    ) {
        let seen = walk(&segment(0, &batches), check_crc);
        prop_assert_eq!((seen.batches.len(), seen.findings), (batches.len(), vec![]));
        for ((_, it), sent) in seen.batches.iter().zip(batches) {
            prop_assert_eq!(
                (it.producer_id, it.producer_epoch, it.base_sequence, it.max_timestamp_ms, it.attributes),
                (sent.producer_id, sent.epoch, sent.sequence, sent.time_ms, sent.attributes)
            );
        }
    }
}

#[test]
fn an_odd_header_with_a_wrong_checksum_is_damage_also_without_check_crc() {
    for at in [21, 22, 43, 51, 53] {
        let mut bytes = REAL.to_vec();
        bytes[at] ^= 0x80;
        let seen = walk(&bytes, false);
        assert_eq!((seen.batches.len(), seen.skips().len()), (9, 1), "{at}");
    }
}
