// Uses what is new in tollgate.hpp. Prints a line for each use: "+ use", or "- use" if the answer is
// wrong. Without exceptions it leaves out what needs them.
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <tollgate.hpp>
#include <variant>

#define USE(...) std::printf("%c %s\n", (__VA_ARGS__) ? '+' : '-', #__VA_ARGS__)

using namespace std::literals;
using tollgate::KeyLimiter;
using tollgate::TenantName;
using tollgate::TenantUsage;

static std::uint64_t listed_keys(const KeyLimiter& limiter, TenantName wanted) {
    std::uint64_t keys = 0;
    limiter.for_each_tenant([&](const TenantName& name, const TenantUsage& usage) {
        if (name == wanted) keys += usage.active_keys;
    });
    return keys;
}

static void insert_and_usage() {
    const auto config = tollgate::KeyLimiterConfig().key_limit(10).quota({4, 0.5}).clock([] { return 0ms; });
    const KeyLimiter limiter = *KeyLimiter::try_make(config);
    const tollgate::Insertion first = limiter.insert("acme", 1);
    USE(first.verdict && first.is_new && noexcept(limiter.insert(7, 1)));
    USE(!limiter.insert("acme", 1).is_new && limiter.insert("acme", "phone").is_new);
    const auto [verdict, is_new] = limiter.insert("acme", 3);
    USE(!verdict && !is_new);
    const auto [active_keys, key_limit, per_hour, burst, remaining, refusals] = *limiter.try_usage("acme");
    USE(active_keys == 2 && key_limit == 10 && per_hour == 4 && burst == 0.5 && remaining == 0 && refusals == 1);
    USE(listed_keys(limiter, "acme"sv) == 2);
    USE(limiter.check(7, 1) && listed_keys(limiter, std::uint64_t{7}) == 1);
    USE(limiter.check("\377", 1) && listed_keys(limiter, std::monostate()) == 1);
#ifdef __cpp_exceptions
    USE(limiter.usage(7).remaining == 1);
#endif
}

static bool has_keys(const KeyLimiter& limiter, tollgate::KeyView tenant, std::uint64_t count) {
    for (std::uint64_t key = 0; key < count; key++) {
        const auto [verdict, is_new] = limiter.insert(tenant, key);
        if (!verdict || is_new) return false;
    }
    return true;
}

static void stored_file() {
    const auto clock = [] { return 1796004200000ms + 2s; };
    const auto config = tollgate::KeyLimiterConfig().key_limit(1000000).max_memory_bytes(1 << 20).clock(clock);
    const KeyLimiter stored = *KeyLimiter::try_restore_file(config, "limiter.tollgate");
    USE(stored.tenants() == 70 && stored.memory_bytes() <= 1 << 20);
    int whole_tenants = 0;
    for (int tenant = 1; tenant <= 65; tenant++) whole_tenants += has_keys(stored, tenant, tenant);
    USE(whole_tenants == 65 && has_keys(stored, 300, 300) && has_keys(stored, 2000, 2000));
    const std::uint64_t flood = stored.try_usage("flood")->active_keys;
    USE(stored.forget("flood size", flood) && has_keys(stored, "flood", flood));
    USE(stored.try_set_quota("own quota", {3600, 1}) && stored.remaining("own quota") == 2);
    USE(stored.try_usage("own quota")->refusals == 3);
}

int main() {
    insert_and_usage();
    stored_file();
}
