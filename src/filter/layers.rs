//! The list of a principal's layers.

use super::layer::Layer;
use crate::sync::Arc;
use std::ops::Deref;

/// The newest first. Clones share the list. Most principals have no layer, and then allocate none.
#[derive(Clone)]
pub(crate) struct Layers(Option<Arc<[Layer]>>);

impl Layers {
    pub(super) fn of(layers: &[Layer]) -> Self {
        Self((!layers.is_empty()).then(|| layers.into()))
    }

    /// Copies the list if it is shared.
    pub(super) fn make_mut(&mut self) -> &mut [Layer] {
        self.0.as_mut().map_or(&mut [], Arc::make_mut)
    }
}

impl Deref for Layers {
    type Target = [Layer];

    #[inline(always)]
    fn deref(&self) -> &[Layer] {
        self.0.as_deref().unwrap_or(&[])
    }
}
