// Calls that decide on a known or throttled ID allocate nothing. This program counts every malloc
// of the process, also the library's, and every operator new. It replaces the malloc of glibc, so
// it does not work with sanitizers or valgrind, which replace it too.
#include <atomic>
#include <cerrno>
#include <new>

#include "check.hpp"

extern "C" {
void* __libc_malloc(std::size_t size);
void* __libc_calloc(std::size_t count, std::size_t size);
void* __libc_realloc(void* old, std::size_t size);
void* __libc_memalign(std::size_t alignment, std::size_t size);

static std::atomic<long> mallocs;
static std::atomic<long> news;

void* malloc(std::size_t size) {
    mallocs++;
    return __libc_malloc(size);
}
void* calloc(std::size_t count, std::size_t size) {
    mallocs++;
    return __libc_calloc(count, size);
}
void* realloc(void* old, std::size_t size) {
    mallocs++;
    return __libc_realloc(old, size);
}
void* memalign(std::size_t alignment, std::size_t size) {
    mallocs++;
    return __libc_memalign(alignment, size);
}
void* aligned_alloc(std::size_t alignment, std::size_t size) {
    mallocs++;
    return __libc_memalign(alignment, size);
}
int posix_memalign(void** place, std::size_t alignment, std::size_t size) {
    mallocs++;
    *place = __libc_memalign(alignment, size);
    return *place == nullptr ? ENOMEM : 0;
}
}

void* operator new(std::size_t size) {
    news++;
    if (void* place = malloc(size)) {
        return place;
    }
    std::abort();
}
void operator delete(void* place) noexcept {
    std::free(place);
}
void operator delete(void* place, std::size_t) noexcept {
    std::free(place);
}

using namespace std::chrono_literals;
using tollgate::Config;
using tollgate::Engine;
using tollgate::Principal;

namespace {

struct Count {
    long mallocs;
    long news;
};

/// Counts what `call` allocates.
template <class Call>
Count allocated(Call call) {
    const Count before{mallocs.load(), news.load()};
    call();
    return {mallocs.load() - before.mallocs, news.load() - before.news};
}

template <class Call>
bool allocates_nothing(Call call) {
    const Count count = allocated(call);
    if (count.mallocs != 0 || count.news != 0) {
        std::printf("%ld mallocs, %ld news\n", count.mallocs, count.news);
    }
    return count.mallocs == 0 && count.news == 0;
}

constexpr int CALLS = 10'000;

/// Makes all calls that decide. The principal remembers IDs 0 to `pids` - 1 and has no quota left.
void decide(const Engine& engine, const Principal& principal, std::uint64_t pids) {
    int counted = 0;
    // The first Known of a thread may allocate, because the thread gets its counters then.
    CHECK(engine.track(principal, 0, 0ms).known());
    CHECK(allocates_nothing([&] {
        for (std::uint64_t i = 0; i < CALLS; i++) {
            counted += engine.track(principal, i % pids, std::chrono::milliseconds(i % 7)).known();
        }
    }));
    CHECK(counted == CALLS);
    CHECK(allocates_nothing([&] {
        for (std::uint64_t i = 0; i < CALLS; i++) {
            const auto decision = engine.track(principal, (1U << 30) + i, 7ms);
            counted += decision.retry_after() > 0ms;
        }
    }));
    CHECK(counted > 2 * CALLS - CALLS / 100); // throttled, except for false positives
    CHECK(allocates_nothing([&] {
        for (std::uint64_t i = 0; i < CALLS; i++) {
            counted += engine.touch(principal, i, 7ms).known() && engine.contains(principal, i % pids, 7ms);
        }
    }));
    // Known keys, and new ones that are throttled.
    std::vector<std::uint64_t> keys;
    for (std::uint64_t i = 0; i < 300; i++) {
        keys.push_back(i % 2 == 0 ? i % pids : (1U << 30) + i);
    }
    std::vector<tollgate::Decision> decisions(keys.size());
    CHECK(allocates_nothing([&] { engine.track_many(principal, keys.data(), keys.size(), 7ms, decisions.data()); }));
    CHECK(decisions[0].known());
    CHECK(allocates_nothing([&] { counted += engine.remember(principal, pids - 1, 7ms).known(); }));
    CHECK(allocates_nothing([&] { counted += engine.contains(Principal(principal), 0, 7ms); }));
    // The only allocations are the C object and the count of its C++ copies.
    CHECK(allocated([&] { counted += engine.try_intern("alice", 7ms).ok(); }).mallocs == 2);
    CHECK(allocates_nothing([&] { counted += engine.try_stats(principal, 7ms).ok(); }));
    CHECK(counted > 2 * CALLS);
}

/// The key is too long for a std::string without an allocation, so a copy would show.
void filter_and_limiter() {
    const std::string key(100, 'x');
    const auto now = [] { return 0ms; };
    const auto filter =
        must(tollgate::LayeredBloomFilter::try_make(100, 1h, 0.001, tollgate::BloomFilterConfig().clock(now)));
    const auto limiter =
        must(tollgate::KeyLimiter::try_make(tollgate::KeyLimiterConfig().key_limit(1).max_tenants(1).clock(now)));
    const auto repeat = [&] {
        CHECK(!filter.insert(key) && filter.contains(key.c_str()));
        CHECK(limiter.check(key, key) && !limiter.check(key, 7));
    };
    CHECK(filter.insert(key) && limiter.check(key, key));
    repeat();
    CHECK(allocates_nothing(repeat));
}

} // namespace

int main() {
    // The counters must see C++, C and the library. Otherwise the rest would prove nothing.
    int* volatile kept = nullptr;
    CHECK(allocated([&] { kept = new int(1); }).news == 1);
    delete kept;
    void* volatile raw = nullptr;
    CHECK(allocated([&] { raw = std::malloc(100); }).mallocs == 1);
    std::free(raw);
    const Engine engine = must(Engine::try_make(Config().default_quota({100'000.0, 1.0})));
    const Count interning = allocated([&] { CHECK(engine.try_intern("alice", 0ms).ok()); });
    CHECK(interning.mallocs > interning.news);
    const Principal alice = must(engine.try_intern("alice", 0ms));

    // First with the small set, then with the filter. Each time the quota is used up.
    for (std::uint64_t pid = 0; pid < 50; pid++) {
        CHECK(engine.track(alice, pid, 0ms).admitted());
    }
    CHECK(engine.try_set_quota("alice", {1e-6, 0.0}, 0ms).ok());
    (void)engine.track(alice, 50, 0ms);
    decide(engine, alice, 50);
    CHECK(engine.try_set_unlimited("alice", 7ms).ok());
    for (std::uint64_t pid = 0; pid < 5000; pid++) {
        (void)engine.track(alice, pid, 7ms);
    }
    CHECK(engine.try_set_quota("alice", {1e-6, 0.0}, 7ms).ok());
    (void)engine.track(alice, 1U << 31, 7ms);
    decide(engine, alice, 5000);
    filter_and_limiter();
    std::printf("allocations: %d checks\n", checks.load());
}
