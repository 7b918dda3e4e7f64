//! What can be a key or a tenant.

use crate::ring::key_of;
use crate::sync::Arc;
use std::borrow::Cow;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::rc::Rc;

/// A key or a tenant, as [`AsKey`] returns it.
#[derive(Clone, Copy, Debug)]
pub enum Key<'a> {
    /// 64 bits. The integer 7 and the string "7" are different keys.
    Integer(u64),
    /// A string. It is the same key as its UTF-8 bytes.
    Text(&'a str),
    /// Any bytes.
    Bytes(&'a [u8]),
}

impl Key<'_> {
    #[inline]
    pub(crate) fn number(self, seed: u64) -> u64 {
        match self {
            Self::Integer(number) => number,
            Self::Text(text) => key_of(text.as_bytes(), seed),
            Self::Bytes(bytes) => key_of(bytes, seed),
        }
    }
}

/// Takes as many `keys` as fit into `buffer`, and returns their numbers.
#[inline]
pub(crate) fn fill_numbers<'a>(
    buffer: &'a mut [u64],
    keys: &mut impl Iterator<Item: ToKey>,
    seed: u64,
) -> &'a [u64] {
    let mut count = 0;
    for (number, key) in buffer.iter_mut().zip(keys) {
        *number = key.with_key(|key| key.number(seed));
        count += 1;
    }
    &buffer[..count]
}

/// An integer, a string or bytes that can be a key or a tenant.
///
/// Integers are widened to 64 bits, so `-1_i32`, `-1_i64` and `u64::MAX` are the same key.
/// [`ToKey`] adds IP addresses and integers of 128 bits.
///
/// # Examples
/// ```
/// use tollgate::{AsKey, Key};
///
/// struct DeviceId([u8; 16]);
///
/// impl AsKey for DeviceId {
///     fn as_key(&self) -> Key<'_> {
///         Key::Bytes(&self.0)
///     }
/// }
/// ```
pub trait AsKey {
    /// Returns the integer, string or bytes that identify this value.
    fn as_key(&self) -> Key<'_>;
}

macro_rules! impl_as_key {
    ($($type:ty),+ => |$value:ident| $key:expr) => {$(
        impl AsKey for $type {
            #[inline]
            fn as_key(&self) -> Key<'_> {
                let $value = self;
                $key
            }
        }
    )+};
}

impl_as_key!(u64 => |number| Key::Integer(*number));
impl_as_key!(u8, u16, u32 => |number| Key::Integer(u64::from(*number)));
impl_as_key!(i8, i16, i32, i64, isize, usize => |number| Key::Integer(*number as u64));
impl_as_key!(str, String, Box<str>, Rc<str>, Arc<str>, Cow<'_, str> => |text| Key::Text(text));
impl_as_key!([u8], Vec<u8>, Box<[u8]>, Rc<[u8]>, Arc<[u8]>, Cow<'_, [u8]> => |bytes| Key::Bytes(bytes));
impl_as_key!(Key<'_> => |key| *key);

impl<const N: usize> AsKey for [u8; N] {
    #[inline]
    fn as_key(&self) -> Key<'_> {
        Key::Bytes(self)
    }
}

impl<T: AsKey + ?Sized> AsKey for &T {
    #[inline]
    fn as_key(&self) -> Key<'_> {
        T::as_key(self)
    }
}

/// All that the filter and the limiter take as a key or a tenant: each [`AsKey`], and values whose
/// bytes must be computed first.
///
/// A key is the same in each language, on each processor and in each release:
///
/// | value | is the same key as |
/// |---|---|
/// | `u128`, `i128` | its 16 bytes, big-endian as in a UUID. So `7_u128` is not `7_u64` |
/// | an IPv4 address, also one that is mapped to IPv6 | its 4 bytes in network order |
/// | any other IPv6 address | its 16 bytes in network order |
///
/// `Hash` makes no such promise, so a saved file could not rely on it.
///
/// # Examples
/// ```
/// use tollgate::{Key, ToKey};
///
/// struct Record {
///     partition: u64,
///     offset: u64,
/// }
///
/// impl ToKey for Record {
///     fn with_key<T>(&self, call: impl FnOnce(Key<'_>) -> T) -> T {
///         let bytes = [self.partition, self.offset].map(u64::to_be_bytes);
///         call(Key::Bytes(bytes.as_flattened()))
///     }
/// }
/// ```
pub trait ToKey {
    /// Passes the integer, string or bytes that identify this value to `call`.
    fn with_key<T>(&self, call: impl FnOnce(Key<'_>) -> T) -> T;
}

impl<K: AsKey + ?Sized> ToKey for K {
    #[inline]
    fn with_key<T>(&self, call: impl FnOnce(Key<'_>) -> T) -> T {
        call(self.as_key())
    }
}

/// References are listed, because a rule for all of them would overlap with the one above.
macro_rules! impl_to_key {
    ($($type:ty),+ => |$value:ident, $call:ident| $result:expr) => {$(
        impl ToKey for $type {
            #[inline]
            fn with_key<T>(&self, $call: impl FnOnce(Key<'_>) -> T) -> T {
                let $value = self;
                $result
            }
        }
    )+};
}

impl_to_key!(u128, &u128, i128, &i128 => |number, call| call(Key::Bytes(&number.to_be_bytes())));
impl_to_key!(Ipv4Addr, &Ipv4Addr => |address, call| call(Key::Bytes(&address.octets())));
impl_to_key!(IpAddr, &IpAddr, Ipv6Addr, &Ipv6Addr => |address, call| match address.to_canonical() {
    IpAddr::V4(address) => call(Key::Bytes(&address.octets())),
    IpAddr::V6(address) => call(Key::Bytes(&address.octets())),
});
