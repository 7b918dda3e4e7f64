//! Limits how many new keys may pass per hour.
//!
//! | file | holds |
//! |---|---|
//! | terms | a quota, and the kinds of limiter |
//! | state | a principal's quota in force with its limiter, and the rules of a change |
//! | bucket, windowed_limiter | the two limiters |
//! | shared_bucket, sources | a bucket that several sources share, and how many keys each brought |
//! | gcra | a token bucket in one atomic word, for hosts |
//!
//! All but `gcra` are plain values. The engine publishes them as parts of a principal.

mod bucket;
mod gcra;
pub(crate) mod shared_bucket;
pub(crate) mod sources;
pub(crate) mod state;
mod terms;
pub(crate) mod windowed_limiter;

pub use bucket::Refill;
pub use gcra::{Charge, Gcra};
pub(crate) use shared_bucket::Spent;
pub use sources::SourceCount;
pub(crate) use terms::LimiterConfig;
pub use terms::{Limiter, Quota};
