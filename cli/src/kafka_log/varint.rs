//! Reads varints: seven bits in each byte, the lowest first. `None` means that a varint is cut
//! short or too long.

pub(super) fn unsigned(bytes: &mut impl Iterator<Item = u8>) -> Option<u64> {
    let mut value = 0;
    for shift in (0..u64::BITS).step_by(7) {
        let byte = bytes.next()?;
        value |= u64::from(byte & 0x7f) << shift;
        if byte < 0x80 {
            return Some(value);
        }
    }
    None
}

/// The lowest bit is the sign (zigzag).
pub(super) fn signed(bytes: &mut impl Iterator<Item = u8>) -> Option<i64> {
    let zigzag = unsigned(bytes)?;
    Some((zigzag >> 1).cast_signed() ^ -(zigzag & 1).cast_signed())
}
