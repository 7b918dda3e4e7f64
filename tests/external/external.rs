//! The library from outside: through a C compiler, the example programs, cbindgen and cargo.

mod c_abi;
mod examples;
mod header;
mod languages;
mod program;
mod third_party;
mod version;
