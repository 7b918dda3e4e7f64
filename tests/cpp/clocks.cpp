// The two kinds of clock, and a clock that has no time yet.
#include "check.hpp"

using namespace std::chrono_literals;
using tollgate::ClockKind;

namespace {

/// Each object begins at a time, and its clock is then set back by a day. Only with a real clock
/// does time go on.
void the_kind_arrives(ClockKind kind) {
    const bool is_real = kind == ClockKind::Real;
    std::chrono::milliseconds now = 48h;
    const auto clock = [&] { return now; };
    const auto engine = must(tollgate::Engine::try_make(tollgate::Config().clock_kind(kind)));
    const auto alice = must(engine.try_intern("alice", now));
    const auto limits = tollgate::KeyLimiterConfig().key_limit(1).max_tenants(1).clock(clock).clock_kind(kind);
    const auto limiter = must(tollgate::KeyLimiter::try_make(limits));
    const auto config = tollgate::BloomFilterConfig().clock(clock).clock_kind(kind);
    const auto filter = must(tollgate::LayeredBloomFilter::try_make(100, 1h, 1e-6, config));
    const auto gcra = must(tollgate::Gcra::try_make(1, 1, now, kind));
    const auto bucket = must(tollgate::TokenBucket::try_make(1, 1, now, kind));
    const auto rate = must(tollgate::WindowedRate::try_make(tollgate::Policy::Sliding, 2, 1s, kind));
    CHECK(engine.track(alice, 1, now).admitted() && limiter.check(1, 1) && filter.insert(1));
    CHECK(!gcra.charge(now) && bucket.charge(1, now) == 0ms);
    rate.record(100, now);
    const auto saved = must(filter.try_snapshot());
    const auto restored = must(tollgate::LayeredBloomFilter::try_restore(100, 1h, 1e-6, saved.bytes(), config));

    bool has_refilled = false;
    for (now = 24h; now < 27h; now += 1min) {
        engine.sweep(now);
        (void)limiter.tenants();
        filter.insert(2);
        restored.insert(2);
        has_refilled |= !gcra.charge(now);
        bucket.charge(0, now);
        rate.record(0, now);
    }
    CHECK(engine.contains(alice, 1, now) != is_real && limiter.is_active(1, 1) != is_real);
    CHECK(filter.contains(1) != is_real && restored.contains(1) != is_real);
    CHECK(has_refilled == is_real && (bucket.tokens(now) > 0) == is_real && (rate.per_second(now) > 0) != is_real);
}

void a_negative_time_is_no_time_yet() {
    auto now = std::chrono::milliseconds::min();
    const auto clock = [&] { return now; };
    const auto limiter = must(tollgate::KeyLimiter::try_make(tollgate::KeyLimiterConfig().key_limit(1).clock(clock)));
    const auto bucket = must(tollgate::TokenBucket::try_make(1, 1, now));
    CHECK(limiter.check(1, 1) && bucket.charge(1, -1ms) == 0ms);
    now = 1000h;
    CHECK(!limiter.check(1, 2) && bucket.charge(1, now) == 1s);
    now += 1h;
    CHECK(limiter.is_active(1, 1));
    now += 1h;
    CHECK(!limiter.is_active(1, 1));
}

} // namespace

void clocks() {
    the_kind_arrives(ClockKind::Real);
    the_kind_arrives(ClockKind::EventTime);
    a_negative_time_is_no_time_yet();
}
