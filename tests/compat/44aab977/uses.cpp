// Uses what is new in tollgate.hpp. Prints a line for each use: "+ use", or "- use" if the answer is
// wrong. Without exceptions it leaves out what needs them.
#include <chrono>
#include <cstdio>
#include <string>
#include <tollgate.hpp>
#include <vector>

#define USE(...) std::printf("%c %s\n", (__VA_ARGS__) ? '+' : '-', #__VA_ARGS__)

using namespace std::literals;
using tollgate::KeyLimiter;
using tollgate::KeyLimiterConfig;
using tollgate::LayeredBloomFilter;
using tollgate::Status;
using Reason = tollgate::Verdict::Reason;

static int count_allowed(const KeyLimiter& limiter, tollgate::KeyView tenant, int from, int to) {
    int count = 0;
    for (int key = from; key < to; key++) count += limiter.check(tenant, key).reason() == Reason::Active;
    return count;
}

static int count_forgotten(const KeyLimiter& limiter, tollgate::KeyView tenant, int from, int to) {
    int count = 0;
    for (int key = from; key < to; key++) count += limiter.forget(tenant, key);
    return count;
}

static void filter() {
    auto now = 0ms;
    const auto config = tollgate::BloomFilterConfig().max_memory_bytes(1 << 20).clock([&] { return now; });
    const LayeredBloomFilter seen = *LayeredBloomFilter::try_make(1000, 3min, 0.000001, config);
    const std::vector<std::uint8_t> bytes{'7'};
    USE(LayeredBloomFilter::try_make(0, 1h, 0.001).status() == Status::OutOfRange);
    USE(seen.insert("7") && !seen.insert("7"s) && !seen.contains(7));
    USE(seen.contains("7"sv) && seen.contains(bytes) && seen.contains(tollgate::Bytes(bytes)));
    USE(seen.insert(-1) && seen.contains(UINT64_MAX) && noexcept(seen.insert(1)));
    USE(seen.memory_bytes() > 0 && seen.lost_keys() == 0);
    USE(tollgate_bloom_filter_contains(seen.handle(), tollgate::KeyView("7").raw()));
    USE(LayeredBloomFilter::adopt(nullptr).insert(1));
    now += 3min;
    USE(seen.contains("7"));
    now += 1min;
    USE(!seen.contains("7"));
#ifdef __cpp_exceptions
    USE(LayeredBloomFilter(1000, 1h, 0.001).insert(1) && LayeredBloomFilter(1000, 1h, 0.001, config).insert(1));
#endif
}

static void limiter() {
    const auto config = KeyLimiterConfig().key_limit(1).window(30min).max_tenants(1).max_memory_bytes(1 << 20);
    const KeyLimiter devices = *KeyLimiter::try_make(config);
    USE(int(Reason::Active) == 0 && int(Reason::Quota) == 1 && int(Reason::KeyLimit) == 2);
    USE(int(Reason::Memory) == 3 && int(Reason::TooManyTenants) == 4 && int(Reason::Fault) == 255);
    USE(KeyLimiter::try_make(KeyLimiterConfig()).status() == Status::OutOfRange);

    const tollgate::Verdict first = devices.check("alice", 1);
    const tollgate::Verdict stranger = devices.check("bob", 1);
    USE(first && first.allowed() && first.reason() == Reason::Active && !first.retry_after());
    USE(!stranger && stranger.reason() == Reason::TooManyTenants && stranger.retry_after() == 10min);
    USE(devices.check("alice", 2).reason() == Reason::KeyLimit && noexcept(devices.check(1, 1)));
    USE(devices.forget("alice", 1) && !devices.forget("alice", 1) && devices.check("alice", 2));
    USE(devices.tenants() == 1 && devices.refused_for_room() == 1 && devices.memory_bytes() > 0);
    USE(!tollgate::Verdict(tollgate_key_limiter_check(devices.handle(), tollgate_text("alice"), tollgate_integer(3))));
    USE(KeyLimiter::adopt(nullptr).check("alice", 1).reason() == Reason::Fault);

    const tollgate::Snapshot snapshot = *devices.try_snapshot();
    USE(KeyLimiter::try_restore(config, snapshot.bytes())->forget("alice", 2));
    USE(KeyLimiter::try_restore(config, "no snapshot"sv).status() == Status::Damaged);
    USE(devices.try_save("cpp.saved").ok() && KeyLimiter::try_restore_file(config, "cpp.saved")->forget("alice", 2));
    USE(KeyLimiter::try_restore_file(config, "missing")->tenants() == 0);
#ifdef __cpp_exceptions
    const tollgate::Snapshot taken = devices.snapshot();
    USE(KeyLimiter(config).tenants() == 0 && KeyLimiter::restore(config, taken.bytes()).forget("alice", 2));
    devices.save("throwing.saved");
    USE(KeyLimiter::restore_file(config, "throwing.saved").forget("alice", 2));
#endif
}

// limiter.c says what the file holds.
static void stored_file() {
    auto now = 1796004202000ms;
    const auto config = KeyLimiterConfig().key_limit(2000).quota({3600, 1}).clock([&] { return now; });
    const auto stored = KeyLimiter::try_restore_file(config, "limiter.tollgate");
    USE(stored.ok());
    if (!stored) return;
    const tollgate::Restored kept = stored->restored();
    USE(stored->tenants() == 7 && kept.principals == 7 && kept.principals_left_out == 0 && kept.layers_left_out == 0);
    USE(stored->check("full", 2000).reason() == Reason::KeyLimit && count_allowed(*stored, "full", 0, 2000) == 2000);
    USE(count_allowed(*stored, "spent", 0, 100) == 7 && stored->check("spent", 100).reason() == Reason::Quota);
    USE(stored->forget(-7, "phone") && stored->forget("zoë", "clé") && stored->forget("\377\0"sv, "\377\0"sv));
    USE(stored->forget(std::string(64, 'x'), 1) && stored->forget(std::string(65, 'x'), -1));
    now += 55min;
    const auto aged = KeyLimiter::try_restore_file(config, "limiter.tollgate");
    USE(aged && count_forgotten(*aged, "full", 0, 1000) == 0 && count_forgotten(*aged, "full", 1000, 2000) == 1000);
}

int main() {
    filter();
    limiter();
    stored_file();
}
