//! The engine through its public calls. It is one program, because each further one would compile
//! the same generic code again.

#[cfg(feature = "ffi")]
mod corpus;
mod false_positives;
mod flood;
mod oracle;
mod rates;
mod rules;
mod snapshot;
mod soak;
mod vectors;

#[path = "../shared/binomial.rs"]
mod binomial;
#[path = "../shared/in_step.rs"]
mod in_step;
#[path = "../shared/random.rs"]
mod random;
