//! Limits how many new IDs may pass per hour.
//!
//! | file | holds |
//! |---|---|
//! | terms | a quota, and the kinds of limiter |
//! | gate | a principal's quota in force with its limiter, and the rules of a change |
//! | bucket, window | the two limiters |
//! | shared, sources | a bucket that several sources share, and how many IDs each brought |
//! | gcra | a token bucket in one atomic word, for hosts |
//!
//! All but `gcra` are plain values. The engine publishes them as parts of a principal.

mod bucket;
pub(crate) mod gate;
mod gcra;
pub(crate) mod shared;
pub(crate) mod sources;
mod terms;
pub(crate) mod window;

pub use bucket::Refill;
pub use gcra::{Charge, Gcra};
pub use sources::SourceCount;
pub(crate) use terms::Terms;
pub use terms::{Limiter, Quota};
