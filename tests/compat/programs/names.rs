//! The names that the manual shows outside its programs. rustdoc must find each of them.
//!
//! [ConfigBuilder::window_ms] [ConfigBuilder::layers] [ConfigBuilder::default_key_limit]
//! [ConfigBuilder::default_quota] [ConfigBuilder::limiter] [ConfigBuilder::max_throttle_ms]
//! [ConfigBuilder::false_positive_rate] [ConfigBuilder::max_principals]
//! [ConfigBuilder::max_memory_bytes] [ConfigBuilder::monotonic_clock] [ConfigBuilder::seed]
//! [ConfigBuilder::clock_kind]
//!
//! [ClockKind::Real] [ClockKind::EventTime]
//!
//! [Config::size_of_filter] [Config::memory_for_keys]
//!
//! [snapshot::write_file] [snapshot::read_file]
//!
//! [Engine::new] [Engine::snapshot] [Engine::try_snapshot] [Engine::restore] [Engine::try_restore]
//! [Engine::intern] [Principal::name] [Engine::for_each_principal] [Engine::key_of]
//! [Engine::track] [Engine::track_from] [Engine::track_many] [Engine::track_many_from]
//! [Engine::pin] [Engine::contains] [Engine::touch] [Engine::remember] [Engine::forget]
//! [Engine::refusal] [Engine::wait_ms] [Engine::wait_ms_from] [Engine::set_key_limit]
//! [Engine::clear_key_limit] [Engine::set_default_key_limit] [Engine::key_limit]
//! [Engine::set_quota] [Engine::clear_quota] [Engine::set_default_quota] [Engine::stats]
//! [Engine::totals] [Engine::sources] [Engine::ignored_sources] [Engine::refused_for_memory]
//! [Engine::sweep] [Engine::has_place] [Engine::save]
//!
//! [Pinned::track]
//!
//! [Decision::Throttled::retry_after_ms] [Refusal::Overflow] [Engine::MAX_TIME_MS]
//!
//! [Limiter::TokenBucket] [Limiter::Windowed]
//!
//! [Totals::overflow_interns] [Totals::evicted_layers] [Totals::time_jumps]
//!
//! [KeyLimiter::check] [KeyLimiter::insert] [KeyLimiter::is_active] [KeyLimiter::forget]
//! [KeyLimiter::reset] [KeyLimiter::set_quota] [KeyLimiter::set_key_limit]
//! [KeyLimiter::set_default_quota] [KeyLimiter::set_default_key_limit] [KeyLimiter::usage]
//! [KeyLimiter::for_each_tenant] [KeyLimiter::tenants] [KeyLimiter::memory_bytes]
//! [KeyLimiter::refused_for_room] [KeyLimiter::save] [KeyLimiter::check_many]
//! [KeyLimiter::insert_many] [KeyLimiter::restored]
//!
//! [KeyLimiterBuilder::key_limit] [KeyLimiterBuilder::quota] [KeyLimiterBuilder::max_tenants]
//! [KeyLimiterBuilder::max_memory_bytes] [KeyLimiterBuilder::clock] [KeyLimiterBuilder::restore]
//! [KeyLimiterBuilder::restore_file] [KeyLimiterBuilder::clock_kind]
//!
//! [Refused::reason] [Refused::retry_after]
//!
//! [LayeredBloomFilter::insert] [LayeredBloomFilter::contains] [LayeredBloomFilter::lost_keys]
//! [LayeredBloomFilter::save] [LayeredBloomFilter::snapshot] [LayeredBloomFilter::contains_many]
//!
//! [LayeredBloomFilterBuilder::clock] [LayeredBloomFilterBuilder::max_memory_bytes]
//! [LayeredBloomFilterBuilder::restore] [LayeredBloomFilterBuilder::restore_file]
//! [LayeredBloomFilterBuilder::clock_kind]
//!
//! [rate::Policy::Sliding] [rate::Policy::Overlap] [rate::Policy::Grid]
//!
//! [rate::DispatchEstimator::average]

#![deny(rustdoc::broken_intra_doc_links)]

#[allow(unused_imports)]
use tollgate::*;

fn main() {}
