#![no_main]

#[path = "../bodies/packed_file.rs"]
mod packed_file;

libfuzzer_sys::fuzz_target!(|data: &[u8]| packed_file::packed_file(data));
