//! Takes the fields of Kafka's formats from bytes in memory. `None` means that they do not fit.

use std::iter;

use super::varint;

pub(super) struct Cursor<'a>(pub &'a [u8]);

impl<'a> Cursor<'a> {
    pub fn bytes(&mut self, length: usize) -> Option<&'a [u8]> {
        self.0.split_off(..length)
    }

    pub fn array<const N: usize>(&mut self) -> Option<[u8; N]> {
        self.bytes(N)?.try_into().ok()
    }

    pub fn i16(&mut self) -> Option<i16> {
        self.array().map(i16::from_be_bytes)
    }

    pub fn i32(&mut self) -> Option<i32> {
        self.array().map(i32::from_be_bytes)
    }

    pub fn i64(&mut self) -> Option<i64> {
        self.array().map(i64::from_be_bytes)
    }

    pub fn unsigned_varint(&mut self) -> Option<u64> {
        varint::unsigned(&mut iter::from_fn(|| self.0.split_off_first().copied()))
    }

    pub fn varint(&mut self) -> Option<i64> {
        varint::signed(&mut iter::from_fn(|| self.0.split_off_first().copied()))
    }
}
