use tollgate::rate::{Charge, Gcra, Policy, Refill, TokenBucket, WindowedRate};

fn main() {
    let rate = WindowedRate::new(Policy::Sliding, 2, 1000).unwrap(); // 2 samples of a second
    rate.record(10, 500);
    assert_eq!(rate.per_second(500), 5.0);

    let events = Gcra::full(Refill::per_hour(3600.0, 1.0).unwrap(), 0); // one a second, no burst
    assert_eq!(events.charge(0), Charge::Taken);
    assert_eq!(events.charge(400), Charge::Refused { wait_ms: 600 });

    let bytes = TokenBucket::full(30.0, 60.0, 0).unwrap(); // 30 a second, 60 at once
    assert_eq!(bytes.charge(90.0, 0), 1000); // takes them, and asks for a pause of 1,000 ms

    let estimator = tollgate::rate::DispatchEstimator::new(true); // use the average
    estimator.record_push(100, 1); // 100 messages in one entry
    assert_eq!(estimator.entries_to_read(1000, 500), 10); // 1,000 permits, at most 500 entries
}
