use super::WINDOW;
use crate::{KeyLimiter, LayeredBloomFilter, ToKey};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::sync::Arc;

/// As a key of a filter, and as a tenant and a key of a limiter.
#[track_caller]
fn assert_same(value: impl ToKey + Clone, bytes: &[u8]) {
    let filter = LayeredBloomFilter::new(1, WINDOW, 0.01).unwrap();
    assert!(filter.insert(value.clone()) && filter.contains(bytes));
    let limiter = KeyLimiter::builder().max_tenants(1).key_limit(1).build().unwrap();
    assert!(limiter.check(value.clone(), value).is_ok() && limiter.forget(bytes, bytes));
}

#[test]
fn each_value_is_the_bytes_that_another_language_would_pass() {
    let address = |text: &str| text.parse::<IpAddr>().unwrap();
    assert_same(address("192.0.2.1"), &[192, 0, 2, 1]);
    assert_same(address("::ffff:192.0.2.1"), &[192, 0, 2, 1]);
    assert_same(address("2001:db8::1"), b"\x20\x01\x0d\xb8\0\0\0\0\0\0\0\0\0\0\0\x01");
    assert_same(Ipv4Addr::LOCALHOST, &[127, 0, 0, 1]);
    assert_same(Ipv6Addr::UNSPECIFIED, &[0; 16]);
    assert_same(0x3031_3233_3435_3637_3839_6162_6364_6566_u128, b"0123456789abcdef");
    assert_same(-1_i128, &[0xff; 16]);
    assert_same(Arc::<str>::from("zoë"), b"zo\xc3\xab");
    assert_same(Box::<[u8]>::from([0, 0xff]), &[0, 0xff]);
    assert_same(Arc::<[u8]>::from([]), &[]);
}
