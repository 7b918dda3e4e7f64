//! Turns a tenant, which may be text, bytes or an integer, into the name of a principal in the
//! engine. Snapshots hold these names, so this encoding must never change.
//!
//! | tenant | name |
//! |---|---|
//! | up to 64 bytes of UTF-8 that do not begin with a zero byte | the same |
//! | an integer | a zero byte, and the integer in ten digits of seven bits |
//! | any other bytes | a zero byte, and their keyed hash of 128 bits in twice as many digits |
//!
//! So the three kinds cannot collide. A hashed tenant of up to 1,024 bytes also keeps those bytes,
//! as its principal's label.

use crate::engine::Name;
use crate::key::Key;
use siphasher::sip128::SipHasher13;

const MAX_PLAIN_NAME_BYTES: usize = 64;
const MAX_LABEL_BYTES: usize = 1024;
/// The number of digits that encode a 64-bit integer. Each digit has seven bits, so that it is an
/// ASCII character.
const DIGITS: usize = 10;

/// A buffer for the encoded name of a tenant that is an integer or must be hashed.
#[derive(Default)]
pub(crate) struct NameBuffer([u8; 1 + 2 * DIGITS]);

impl NameBuffer {
    #[inline(always)]
    pub(crate) fn name_of<'a>(&'a mut self, tenant: Key<'a>, seed: u64) -> Name<'a> {
        match tenant {
            Key::Integer(number) => Name { bytes: self.encode([number]), label: None },
            Key::Text(text) if is_plain(text.as_bytes()) => text.into(),
            Key::Text(text) => self.hash(text.as_bytes(), seed),
            Key::Bytes(bytes) if is_plain(bytes) && is_utf8(bytes) => Name { bytes, label: None },
            Key::Bytes(bytes) => self.hash(bytes, seed),
        }
    }

    fn hash<'a>(&'a mut self, bytes: &'a [u8], seed: u64) -> Name<'a> {
        let hash = SipHasher13::new_with_keys(seed, u64::from_le_bytes(*b"A TENANT")).hash(bytes);
        Name {
            bytes: self.encode([hash.h1, hash.h2]),
            label: (bytes.len() <= MAX_LABEL_BYTES).then_some(bytes),
        }
    }

    #[inline]
    fn encode<const N: usize>(&mut self, numbers: [u64; N]) -> &[u8] {
        for (digits, number) in self.0[1..].as_chunks_mut::<DIGITS>().0.iter_mut().zip(numbers) {
            for (place, digit) in digits.iter_mut().enumerate() {
                *digit = (number >> (7 * place)) as u8 & 0x7f;
            }
        }
        &self.0[..=N * DIGITS]
    }
}

/// Decodes a principal's name back into its tenant. Bytes that are UTF-8 become text. Returns
/// `None` if the name is a hash without a label.
pub(crate) fn tenant_of(name: Name<'_>) -> Option<Key<'_>> {
    if let Some(bytes) = name.label {
        return Some(str::from_utf8(bytes).map_or(Key::Bytes(bytes), Key::Text));
    }
    let Some(digits) = name.bytes.strip_prefix(&[0]) else { return Some(Key::Text(name.text())) };
    let number = digits.iter().rev().fold(0, |number, &digit| number << 7 | u64::from(digit));
    (digits.len() == DIGITS).then_some(Key::Integer(number))
}

/// Asks for ASCII first, which is quicker for a short name.
#[inline]
fn is_utf8(name: &[u8]) -> bool {
    name.is_ascii() || str::from_utf8(name).is_ok()
}

#[inline]
fn is_plain(name: &[u8]) -> bool {
    name.len() <= MAX_PLAIN_NAME_BYTES && name.first() != Some(&0)
}
