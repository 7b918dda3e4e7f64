//! What a program gets to handle, and what it may write to its log.

use super::{TestClock, WINDOW, limiter::builder};
use crate::{ConfigError, KeyLimiter, LayeredBloomFilter, Quota};
use std::io::ErrorKind;
use std::time::Duration;

/// An empty start would hide that the saved keys are gone.
#[test]
fn a_file_that_cannot_be_read_is_an_error() {
    // Windows reports a path below a file as missing.
    let (name, kind) = if cfg!(windows) {
        ("../saved?", ErrorKind::InvalidFilename)
    } else {
        ("saved", ErrorKind::NotADirectory)
    };
    let path = std::env::current_exe().unwrap().join(name);
    let filter = LayeredBloomFilter::builder(1, WINDOW, 0.01).restore_file(&path);
    assert_eq!(filter.unwrap_err().kind(), kind);
    let limiter = KeyLimiter::builder().key_limit(1).restore_file(&path);
    assert_eq!(limiter.unwrap_err().kind(), kind);
}

/// A program may delete a file that is called damaged.
#[test]
fn a_restore_blames_a_wrong_setting_and_not_the_file() {
    let missing = std::env::current_exe().unwrap().with_extension("missing");
    let filter = LayeredBloomFilter::builder(0, WINDOW, 0.01);
    let limiter = KeyLimiter::builder().key_limit(1).max_tenants(0);
    for (error, field) in [
        (filter.clone().restore(super::STORED_FILTER).unwrap_err(), "expected_keys"),
        (filter.restore_file(&missing).unwrap_err(), "expected_keys"),
        (limiter.clone().restore(super::STORED_LIMITER).unwrap_err(), "max_tenants"),
        (limiter.restore_file(&missing).unwrap_err(), "max_tenants"),
    ] {
        assert_eq!(error.kind(), ErrorKind::InvalidInput);
        assert_eq!(error.downcast::<ConfigError>().unwrap().field, field);
    }
}

#[test]
fn a_refusal_names_its_limit_and_the_wait() {
    let settings = builder(&TestClock::default()).window(Duration::from_mins(1)).max_tenants(1);
    let limiter = settings.key_limit(1).quota(Quota::per_hour(120.0, 0.0).unwrap()).build().unwrap();
    limiter.check("acme", 1).unwrap();
    let refusal = |tenant| limiter.check(tenant, 2).unwrap_err().to_string();
    assert_eq!(refusal("acme"), "the tenant has reached its key limit; retry after 80s");
    assert_eq!(refusal("other"), "the limiter has no room for another tenant; retry after 20s");
    assert!(limiter.forget("acme", 1));
    assert_eq!(refusal("acme"), "the tenant's quota of new keys is spent; retry after 30s");
}

#[test]
fn a_refusal_for_memory_says_so() {
    let settings = builder(&TestClock::default()).max_memory_bytes(1 << 20);
    let limiter = settings.key_limit(1_000_000).build().unwrap();
    let refused = (0..).find_map(|key| limiter.check("acme", key).err()).unwrap();
    assert_eq!(refused.to_string(), "the limiter's memory is full; retry after 1200s");
}

#[test]
fn debug_shows_neither_the_seed_nor_a_tenant() {
    let settings = builder(&TestClock::default()).key_limit(1);
    let limiter = settings.clone().build().unwrap();
    limiter.check("acme", 1).unwrap();
    let filter = LayeredBloomFilter::new(1, WINDOW, 0.01).unwrap();
    let shown = format!("{settings:?} {limiter:?} {filter:?}");
    assert!(shown.contains("refused_for_room: 0") && shown.contains("lost_keys: 0"), "{shown}");
    assert!(!shown.contains("acme"), "{shown}");
    for seed in [limiter.engine.config().seed(), filter.seed] {
        for digits in [format!("{seed}"), format!("{seed:x}"), format!("{seed:X}")] {
            assert!(!shown.contains(&digits), "{shown} has the seed {digits}");
        }
    }
}

#[test]
fn a_restore_fails_if_the_folder_is_missing() {
    let folder = std::env::current_exe().unwrap().with_extension("unmounted");
    let assert_fails = |path: &std::path::Path| {
        let of_filter = LayeredBloomFilter::builder(1, WINDOW, 0.01).restore_file(path).unwrap_err();
        let of_limiter = KeyLimiter::builder().key_limit(1).restore_file(path).unwrap_err();
        for error in [of_filter, of_limiter] {
            assert_eq!(error.kind(), ErrorKind::NotFound);
            assert!(error.to_string().ends_with("create or mount it"), "{error}");
        }
    };
    assert_fails(&folder.join("state"));
    #[cfg(unix)]
    {
        let link = folder.with_extension("link");
        let _ = std::fs::remove_file(&link);
        std::os::unix::fs::symlink(folder.join("state"), &link).unwrap();
        assert_fails(&link);
    }
}
