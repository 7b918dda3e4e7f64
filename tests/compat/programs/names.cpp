// The names that the manual shows outside its programs.
#include <tollgate.hpp>

using tollgate::Gcra, tollgate::TokenBucket, tollgate::WindowedRate, tollgate::no_key_limit;

struct Config : tollgate::Config {
    using Base = tollgate::Config;
    using Base::window, Base::layers, Base::default_key_limit, Base::default_quota,
    Base::no_default_quota, Base::limiter, Base::max_throttle, Base::false_positive_rate,
    Base::max_principals, Base::max_memory_bytes, Base::monotonic_clock, Base::seed, Base::size,
    Base::clock_kind;
};

struct Snapshot : tollgate::Snapshot {
    using Base = tollgate::Snapshot;
    using Base::bytes, Base::write;
};

struct Principal : tollgate::Principal {
    using Base = tollgate::Principal;
    using Base::name;
};

struct Engine : tollgate::Engine {
    using Base = tollgate::Engine;
    using Base::snapshot, Base::restore, Base::restore_file, Base::intern,
    Base::principals, Base::key_of, Base::track, Base::track_from, Base::track_many,
    Base::track_many_from, Base::contains, Base::touch, Base::remember, Base::forget, Base::refusal,
    Base::wait_ms, Base::wait_ms_from, Base::set_key_limit, Base::clear_key_limit,
    Base::set_default_key_limit, Base::key_limit, Base::set_quota, Base::set_unlimited,
    Base::clear_quota, Base::set_default_quota, Base::clear_default_quota, Base::stats,
    Base::totals, Base::sources, Base::ignored_sources, Base::refused_for_memory, Base::sweep,
    Base::has_place, Base::save;
};

struct KeyLimiter : tollgate::KeyLimiter {
    using Base = tollgate::KeyLimiter;
    using Base::check, Base::insert, Base::is_active, Base::forget, Base::reset, Base::set_quota,
    Base::set_key_limit, Base::set_default_quota, Base::set_default_key_limit, Base::usage,
    Base::for_each_tenant, Base::tenants, Base::memory_bytes, Base::refused_for_room, Base::save,
    Base::restore_file, Base::check_many, Base::insert_many, Base::restored;
};

struct KeyLimiterConfig : tollgate::KeyLimiterConfig {
    using Base = tollgate::KeyLimiterConfig;
    using Base::key_limit, Base::quota, Base::max_tenants, Base::max_memory_bytes, Base::clock,
    Base::clock_kind;
};

struct LayeredBloomFilter : tollgate::LayeredBloomFilter {
    using Base = tollgate::LayeredBloomFilter;
    using Base::insert, Base::contains, Base::lost_keys, Base::save, Base::restore_file,
    Base::insert_many, Base::contains_many;
};

struct DispatchEstimator : tollgate::DispatchEstimator {
    using Base = tollgate::DispatchEstimator;
    using Base::average, Base::record_push, Base::entries_to_read;
};

struct BloomFilterConfig : tollgate::BloomFilterConfig {
    using Base = tollgate::BloomFilterConfig;
    using Base::max_memory_bytes, Base::clock, Base::clock_kind;
};

constexpr auto retry_after = &tollgate::Decision::retry_after;
constexpr auto fault = tollgate::Kind::Fault;
constexpr auto overflow = tollgate::Refusal::Overflow;
constexpr auto real = tollgate::ClockKind::Real;
constexpr auto event_time = tollgate::ClockKind::EventTime;
constexpr auto time_jumps = &tollgate::Totals::time_jumps;

int main() {}
