use super::limiter::{builder, reason};
use super::{LONGEST_MS, TestClock, WINDOW_MS};
use crate::limiter::tenant::NameBuffer;
use crate::time::source::Clock;
use crate::{ClockKind, Key, KeyLimiter, Quota, Reason};
use std::fs;
use std::io::ErrorKind;

#[test]
fn the_time_until_a_restore_counts_unless_a_real_clock_went_back() {
    const SAVED_MS: u64 = 10 * WINDOW_MS;
    let at = |now_ms| {
        let clock = TestClock::default();
        clock.pass(now_ms);
        (builder(&clock).clock_kind(ClockKind::Real).key_limit(1), clock)
    };
    let limiter = at(SAVED_MS).0.build().unwrap();
    limiter.check("acme", 1).unwrap();
    let snapshot = limiter.snapshot().unwrap();
    for (now_ms, left_ms) in [(0, LONGEST_MS), (SAVED_MS + WINDOW_MS, LONGEST_MS - WINDOW_MS)] {
        let (settings, clock) = at(now_ms);
        let limiter = settings.restore(&snapshot).unwrap();
        clock.pass(left_ms - 1);
        assert_eq!(reason(&limiter, "acme", 2), Some(Reason::KeyLimit));
        clock.pass(1);
        assert_eq!(reason(&limiter, "acme", 2), None);
    }
}

#[test]
fn a_date_that_was_set_before_the_save_expires_nothing() {
    let settings = KeyLimiter::builder().max_tenants(1).key_limit(1);
    let mut started_in_1970 = settings.clone();
    started_in_1970.clock = Some(Clock::starting_at(0));
    let limiter = started_in_1970.build().unwrap();
    limiter.check("acme", 1).unwrap();
    assert!(settings.restore(&limiter.snapshot().unwrap()).unwrap().forget("acme", 1));
}

#[test]
fn a_file_may_be_missing_but_not_damaged() {
    let path = std::env::temp_dir().join(format!("tollgate-limiter-{}", std::process::id()));
    let settings = builder(&TestClock::default()).quota(Quota::per_hour(1.0, 1.0).unwrap());
    let limiter = settings.clone().restore_file(&path).unwrap();
    assert!(limiter.check(b"\xff", "phone").is_ok() && limiter.check(7, 7).is_ok());
    limiter.save(&path).unwrap();
    let limiter = settings.clone().restore_file(&path).unwrap();
    assert_eq!(["laptop", "phone"].map(|key| reason(&limiter, b"\xff", key)), [Some(Reason::Quota), None]);
    assert_eq!(
        settings.clone().max_tenants(1).restore_file(&path).unwrap().restored().principals_left_out,
        1
    );
    fs::write(&path, &limiter.snapshot().unwrap()[..50]).unwrap();
    assert_eq!(settings.restore_file(&path).unwrap_err().kind(), ErrorKind::InvalidData);
    fs::remove_file(&path).unwrap();
}

#[test]
fn tenants_keep_their_names_from_version_to_version() {
    let name_of = |tenant| NameBuffer::default().name_of(tenant, 7).text().to_owned();
    assert_eq!(name_of(Key::Text("acme")), "acme");
    assert_eq!(name_of(Key::Integer(130)).as_bytes(), [0, 2, 1, 0, 0, 0, 0, 0, 0, 0, 0]);
    let hashed = [0, 83, 36, 80, 93, 122, 119, 42, 115, 11, 0, 42, 72, 32, 36, 42, 109, 60, 9, 106, 1];
    assert_eq!(name_of(Key::Bytes(b"\xff")).as_bytes(), hashed);
}

/// Each tenant of the sample has 70 integers and one string, saved at time 0. Never write it again.
#[test]
fn a_stored_file_keeps_its_tenants_and_keys() {
    let settings = builder(&TestClock::default()).key_limit(71);
    let long = "x".repeat(65);
    let tenants = [Key::Text("acme"), Key::Integer(u64::MAX), Key::Text(&long), Key::Bytes(b"\xff")];
    let limiter = settings.restore(super::STORED_LIMITER).unwrap();
    for tenant in tenants {
        assert_eq!(reason(&limiter, tenant, 70), Some(Reason::KeyLimit), "{tenant:?}");
        assert!((0..70).all(|key| limiter.forget(tenant, key)) && limiter.forget(tenant, "phone"));
    }
}

const TODAY_MS: u64 = 1_800_000_000_000;

#[test]
fn a_replay_from_before_the_save_loses_no_key() {
    let at = |now_ms| {
        let clock = TestClock::default();
        clock.pass(now_ms);
        (builder(&clock).key_limit(1), super::bloom_filter::builder(100, &clock), clock)
    };
    let (limiters, filters, _) = at(TODAY_MS);
    let (limiter, filter) = (limiters.build().unwrap(), filters.build().unwrap());
    assert!(limiter.check("acme", 1).is_ok() && filter.insert(1));
    for start_ms in [0, TODAY_MS - 5 * WINDOW_MS] {
        let (limiters, filters, clock) = at(start_ms);
        let limiter = limiters.restore(&limiter.snapshot().unwrap()).unwrap();
        let filter = filters.restore(&filter.snapshot().unwrap()).unwrap();
        clock.pass(TODAY_MS - 5 * WINDOW_MS - start_ms);
        while clock.pass(10_000) <= TODAY_MS + WINDOW_MS {
            _ = (limiter.check("globex", 1), filter.insert(2));
            assert!(limiter.is_active("acme", 1) && filter.contains(1), "from {start_ms}");
        }
        clock.pass(LONGEST_MS - WINDOW_MS);
        assert!(!limiter.is_active("acme", 1) && !filter.contains(1), "from {start_ms}");
    }
}

#[test]
fn a_date_that_was_set_back_since_the_save_stops_no_expiry() {
    let mut settings = KeyLimiter::builder().key_limit(1);
    settings.clock = Some(Clock::starting_at(TODAY_MS + 5 * WINDOW_MS));
    let limiter = settings.clone().build().unwrap();
    limiter.check("acme", 1).unwrap();
    let snapshot = limiter.engine.snapshot(TODAY_MS + 5 * WINDOW_MS);
    let clock = Clock::starting_at(TODAY_MS);
    settings.clock = Some(clock.clone());
    let limiter = settings.restore(&snapshot).unwrap();
    let is_active =
        |after_ms| limiter.is_active_at(Key::Text("acme"), Key::Integer(1), clock.now_ms() + after_ms);
    assert!(is_active(0) && !is_active(LONGEST_MS));
}
