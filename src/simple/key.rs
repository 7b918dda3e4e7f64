//! What can be a key or a tenant.

use crate::Engine;
use std::borrow::Cow;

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
    pub(super) fn number(self, engine: &Engine) -> u64 {
        match self {
            Self::Integer(number) => number,
            Self::Text(text) => engine.key_of(text.as_bytes()),
            Self::Bytes(bytes) => engine.key_of(bytes),
        }
    }
}

/// An integer, a string or bytes that can be a key or a tenant.
///
/// Integers are widened to 64 bits, so `-1_i32`, `-1_i64` and `u64::MAX` are the same key.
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
impl_as_key!(str, String, Box<str>, Cow<'_, str> => |text| Key::Text(text));
impl_as_key!([u8], Vec<u8> => |bytes| Key::Bytes(bytes));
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
