// Uses what is new in tollgate.hpp. Prints a line for each use: "+ use", or "- use" if the answer is
// wrong. Without exceptions it leaves out what needs them.
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <tollgate.hpp>

#define USE(...) std::printf("%c %s\n", (__VA_ARGS__) ? '+' : '-', #__VA_ARGS__)

using namespace std::literals;
using tollgate::KeyLimiter;

constexpr auto saved = 1796004200000ms;
static auto now = saved + 2s;

static tollgate::KeyLimiterConfig config() {
    return tollgate::KeyLimiterConfig().key_limit(5).quota({4, 1}).clock([] { return now; });
}

static void resets_and_defaults() {
    const KeyLimiter limiter = *KeyLimiter::try_make(config());
    USE(limiter.check("acme", 1) && limiter.is_active("acme", 1) && !limiter.is_active(7, "cpu"));
    limiter.reset("acme");
    USE(!limiter.is_active("acme", 1) && limiter.remaining("acme") == 4);
    USE(limiter.try_set_default_quota({4, 0.5}) && !limiter.try_set_default_quota({4, 2}) && limiter.remaining(7) == 2);
    limiter.clear_default_quota();
    limiter.set_default_key_limit(9);
    USE(limiter.remaining(7) == 9);
    limiter.set_default_key_limit(tollgate::no_key_limit);
    USE(limiter.remaining(7) == UINT64_MAX);
    USE(noexcept(limiter.is_active(7, 1)) && noexcept(limiter.reset(7)));
    USE(noexcept(limiter.set_default_key_limit(1)) && noexcept(limiter.clear_default_quota()));
#ifdef __cpp_exceptions
    limiter.set_default_quota({3, 1});
    USE(limiter.remaining(7) == 3);
#endif
}

// Whether each tenant has just the keys that are multiples of `step`.
static bool has_keys(const KeyLimiter& limiter, int step) {
    for (const int tenant : {1, 2, 5, 7, 8, 64, 65, 5000}) {
        for (int key = 0; key < tenant; key++) {
            if (limiter.is_active(tenant, key) != (key % step == 0)) return false;
        }
    }
    return true;
}

static void stored_file() {
    const KeyLimiter stored = *KeyLimiter::try_restore_file(config(), "limiter.tollgate");
    USE(stored.tenants() == 9 && has_keys(stored, 1));
    USE(stored.remaining("spent") == 1 && stored.remaining("reset") == 4);
    now = saved + 1h;
    USE(has_keys(stored, 2));
}

int main() {
    resets_and_defaults();
    stored_file();
}
