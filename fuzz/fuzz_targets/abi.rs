#![no_main]
#![allow(dead_code, reason = "each target uses a part of the input")]

#[path = "../bodies/abi.rs"]
mod abi;
#[path = "../bodies/input.rs"]
mod input;
#[path = "../bodies/simple_abi.rs"]
mod simple_abi;

libfuzzer_sys::fuzz_target!(|data: &[u8]| {
    abi::abi(data);
    simple_abi::simple_abi(data);
});
