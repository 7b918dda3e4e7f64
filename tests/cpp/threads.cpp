// Many threads use one engine. Each ID is admitted once, while another thread sweeps, reads
// statistics, changes quotas and takes snapshots.
#include <atomic>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "check.hpp"

using namespace std::chrono_literals;
using tollgate::Config;
using tollgate::Engine;
using tollgate::Principal;

namespace {

constexpr std::uint64_t PIDS = 3000;
constexpr int TRACKERS = 4;

/// Brings every ID. Each thread starts at a different one.
void track_all(const Engine& engine, int thread, std::atomic<int>& waiting, std::vector<std::atomic<int>>& admitted) {
    waiting--;
    while (waiting > 0) { // so that all are under way at once
        std::this_thread::yield();
    }
    const Principal alice = must(engine.try_intern("alice", 0ms));
    for (std::uint64_t i = 0; i < PIDS; i++) {
        const std::uint64_t pid = (i + static_cast<std::uint64_t>(thread) * 17) % PIDS;
        const auto decision = engine.track(alice, pid, std::chrono::milliseconds(i / 100));
        if (decision.admitted()) {
            admitted[pid]++;
        } else if (!decision.known()) {
            std::printf("failed: ID %llu: kind %d\n", static_cast<unsigned long long>(pid),
                        static_cast<int>(decision.kind()));
            std::exit(1);
        }
    }
}

/// Makes other calls meanwhile, and lets other principals come and go.
void stir(const Engine& engine, const std::atomic<bool>& done) {
    for (int round = 0; !done; round++) {
        const auto now = std::chrono::milliseconds(round % 30);
        const std::string name = "other-" + std::to_string(round % 50);
        const Principal other = *engine.try_intern(name, now);
        (void)engine.track(other, static_cast<std::uint64_t>(round), now);
        (void)engine.try_set_quota(name, {static_cast<double>(round % 9 + 1), 0.5}, now);
        (void)engine.try_stats(other, now);
        (void)engine.try_totals(now);
        (void)other.name();
        (void)engine.sweep(now);
        if (round % 16 == 0) {
            const auto snapshot = *engine.try_snapshot(now);
            const auto restored = Engine::try_restore({}, snapshot.bytes(), now);
            if (!restored.ok() || !engine.try_principals().ok()) {
                std::printf("failed: %s\n", std::string(restored.failure().message()).c_str());
                std::exit(1);
            }
        }
    }
}

/// All threads bring the same keys, and read one replaced clock.
void share_a_filter_and_a_limiter() {
    std::atomic<std::uint64_t> ms{0};
    const auto now = [&] { return tollgate::Time::from_ms(ms.fetch_add(1, std::memory_order_relaxed)); };
    const auto filter =
        must(tollgate::LayeredBloomFilter::try_make(100, 1h, 1e-6, tollgate::BloomFilterConfig().clock(now)));
    const auto limiter =
        must(tollgate::KeyLimiter::try_make(tollgate::KeyLimiterConfig().key_limit(100).max_tenants(10).clock(now)));
    std::atomic<int> inserted{0};
    std::atomic<int> allowed{0};
    std::vector<std::thread> threads;
    for (int thread = 0; thread < TRACKERS; thread++) {
        threads.emplace_back([&] {
            for (int key = 0; key < 500; key++) {
                inserted.fetch_add(filter.insert(key), std::memory_order_relaxed);
                allowed.fetch_add(limiter.check("alice", key).allowed(), std::memory_order_relaxed);
            }
        });
    }
    for (auto& thread : threads) {
        thread.join();
    }
    CHECK(inserted <= 500 && inserted >= 497);
    CHECK(allowed == 100 * TRACKERS);
}

} // namespace

int main() {
    const auto engine = std::make_unique<Engine>(*Engine::try_make(Config().false_positive_rate(1e-6)));
    std::vector<std::atomic<int>> admitted(PIDS);
    std::atomic<bool> done{false};
    std::atomic<int> waiting{TRACKERS};
    std::thread stirring([&] { stir(*engine, done); });
    std::vector<std::thread> trackers;
    for (int thread = 0; thread < TRACKERS; thread++) {
        trackers.emplace_back([&, thread] { track_all(*engine, thread, waiting, admitted); });
    }
    for (auto& tracker : trackers) {
        tracker.join();
    }
    done = true;
    stirring.join();

    std::uint64_t sum = 0;
    for (const auto& times : admitted) {
        CHECK(times <= 1);
        sum += static_cast<std::uint64_t>(times);
    }
    // A few IDs may be wrongly called known.
    CHECK(sum <= PIDS && sum >= PIDS - 3);
    CHECK(must(engine->try_stats(must(engine->try_intern("alice", 30ms)), 30ms)).admitted == sum);
    share_a_filter_and_a_limiter();
    std::printf("threads: %d checks\n", checks.load());
}
