// Uses what is new in tollgate.hpp. Prints a line for each use: "+ use", or "- use" if the answer is
// wrong. Without exceptions it leaves out what needs them.
#include <algorithm>
#include <array>
#include <chrono>
#include <cstdio>
#include <numeric>
#include <string>
#include <tollgate.hpp>
#include <vector>

#define USE(...) std::printf("%c %s\n", (__VA_ARGS__) ? '+' : '-', #__VA_ARGS__)

using namespace std::literals;
using tollgate::KeyLimiter;
using tollgate::LayeredBloomFilter;
using tollgate::Status;
using Answers = std::vector<bool>;

static long count_contained(const LayeredBloomFilter& filter, int from, int to) {
    std::vector<int> keys(to - from);
    std::iota(keys.begin(), keys.end(), from);
    const Answers answers = filter.contains_many(keys);
    return std::count(answers.begin(), answers.end(), true);
}

static void filter() {
    const LayeredBloomFilter seen = *LayeredBloomFilter::try_make(300, 1h, 0.000001);
    USE(seen.insert_many(std::vector{"a"s, "b"s, "a"s}) == Answers{true, true, false});
    USE(seen.contains_many(std::array{"b"sv, "c"sv}) == Answers{true, false});
    USE(seen.estimated_keys() == 2 && noexcept(seen.estimated_keys()));
    const tollgate::Snapshot snapshot = *seen.try_snapshot();
    USE(LayeredBloomFilter::try_restore(300, 1h, 0.000001, snapshot.bytes())->contains("a"));
    USE(seen.try_save("missing/cpp.filter").status() == Status::Io);
    USE(seen.try_save("cpp.filter").status() == Status::Ok);
    USE(LayeredBloomFilter::try_restore_file(300, 1h, 0.000001, "cpp.filter")->contains("b"));
    USE(LayeredBloomFilter::try_restore_file(300, 1h, 0.000001, "missing.filter")->estimated_keys() == 0);
#ifdef __cpp_exceptions
    seen.save("thrown.filter");
    USE(LayeredBloomFilter::restore_file(300, 1h, 0.000001, "thrown.filter").contains("a"));
    const tollgate::Snapshot again = seen.snapshot();
    USE(LayeredBloomFilter::restore(300, 1h, 0.000001, again.bytes(), tollgate::BloomFilterConfig()).contains("a"));
#endif
}

static void tenant_limits() {
    const auto config = tollgate::KeyLimiterConfig().key_limit(10).quota({5, 1}).clock([] { return 0ms; });
    const KeyLimiter limiter = *KeyLimiter::try_make(config);
    USE(limiter.remaining("acme") == 5 && noexcept(limiter.remaining(7)));
    USE(limiter.try_set_quota("acme", {8, 1}) && limiter.remaining("acme") == 8);
    USE(limiter.try_set_quota("acme", {-1, 1}).status() == Status::OutOfRange);
    USE(limiter.try_set_unlimited("acme") && limiter.remaining("acme") == 10);
    USE(limiter.try_set_key_limit("acme", 20) && limiter.remaining("acme") == 20);
    limiter.clear_key_limit("acme");
    USE(limiter.remaining("acme") == 10);
    limiter.clear_quota("acme");
    USE(limiter.remaining("acme") == 5);
#ifdef __cpp_exceptions
    limiter.set_quota(7, {8, 1});
    USE(limiter.remaining(7) == 8);
    limiter.set_unlimited(7);
    limiter.set_key_limit(7, 20);
    USE(limiter.remaining(7) == 20);
#endif
}

static void stored_file() {
    const auto saved = 1796004200000ms;
    auto now = saved + 2s;
    const auto config = tollgate::BloomFilterConfig().max_memory_bytes(1 << 20).clock([&] { return now; });
    const LayeredBloomFilter stored = *LayeredBloomFilter::try_restore_file(300, 1h, 0.000001, "filter.tollgate", config);
    USE(count_contained(stored, 0, 1100) == 1100 && count_contained(stored, 1100, 2000) == 0);
    USE(stored.contains(-1) && stored.contains("zoë") && stored.contains("\300\0\2\1"sv));
    USE(stored.estimated_keys() == 1103 && stored.lost_keys() > 100000);
    now = saved + 15min;
    USE(count_contained(stored, 0, 32) == 0 && count_contained(stored, 32, 1100) == 1068);
    now = saved + 55min;
    USE(count_contained(stored, 60, 100) == 40 && count_contained(stored, 0, 1100) == 140);
}

int main() {
    filter();
    tenant_limits();
    stored_file();
}
