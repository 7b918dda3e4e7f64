//! The name by which a call finds or creates a principal.
//!
//! A limiter hashes a tenant that is long or is not text, and the hash is the principal's name. The
//! principal then keeps the tenant's own bytes as its *label*, so that a list can show them.
//!
//! Terms are defined in [`engine`](crate::engine#terms).

use crate::memory::{Budget, Reservation};
use crate::sync::{ARC_BYTES, Arc};

/// A principal's name, and the label that it gets.
#[derive(Clone, Copy)]
pub(crate) struct Name<'a> {
    /// The name in UTF-8. A lookup only compares it, so C and Java need not prove that first.
    pub(crate) bytes: &'a [u8],
    pub(crate) label: Option<&'a [u8]>,
}

impl<'a> From<&'a str> for Name<'a> {
    fn from(text: &'a str) -> Self {
        Self { bytes: text.as_bytes(), label: None }
    }
}

impl<'a> Name<'a> {
    pub(crate) fn text(self) -> &'a str {
        str::from_utf8(self.bytes).expect("a name is UTF-8")
    }
}

/// The bytes of a tenant whose principal is named by their hash.
pub(crate) struct Label {
    pub(crate) bytes: Box<[u8]>,
    _memory: Reservation,
}

impl Label {
    /// Copies a label, or returns `None` if there is no memory for it. It does not count as name
    /// memory, so that as many long tenants fit as short ones.
    pub(crate) fn new(bytes: &[u8], budget: &Budget) -> Option<Arc<Self>> {
        let memory = budget.reserve(ARC_BYTES + (size_of::<Self>() + bytes.len()) as u64)?;
        Some(Arc::new(Self { bytes: bytes.into(), _memory: memory }))
    }
}
