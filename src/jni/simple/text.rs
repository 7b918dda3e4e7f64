//! Turns a Java string into the bytes of its key, for the calls with many keys.
//!
//! A single call gets the same bytes from `KeyBytes.of`, because the JDK encodes one short string
//! faster than JNI passes it. `KeyBytesTest` compares the two.

/// No UTF-8 has this byte.
const NOT_UTF8: u8 = 0xff;

/// A `char` of Java becomes at most so many bytes.
pub(super) const BYTES_PER_CHAR: usize = 3;

/// Writes the string's UTF-8 into `room`, and returns it. A string with an unpaired surrogate has
/// none, and gets other bytes that no other string has.
pub(super) fn bytes_of<'a>(text: &[u16], room: &'a mut [u8]) -> &'a [u8] {
    // This loop has no exit, so that it uses vector instructions.
    let mut bits = 0;
    for (byte, &unit) in room.iter_mut().zip(text) {
        *byte = unit as u8;
        bits |= unit;
    }
    if bits < 0x80 {
        return &room[..text.len()];
    }
    let mut length = 0;
    for decoded in char::decode_utf16(text.iter().copied()) {
        let Ok(character) = decoded else { return marked_utf16(text, room) };
        length += character.encode_utf8(&mut room[length..]).len();
    }
    &room[..length]
}

#[cold]
fn marked_utf16<'a>(text: &[u16], room: &'a mut [u8]) -> &'a [u8] {
    room[0] = NOT_UTF8;
    for (pair, unit) in room[1..].as_chunks_mut().0.iter_mut().zip(text) {
        *pair = unit.to_be_bytes();
    }
    &room[..=size_of_val(text)]
}
