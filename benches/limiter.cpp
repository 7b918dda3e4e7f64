// Measures the limiter's batches through the C functions and the C++ class, as limiter.rs does for
// Rust. turns.rs has the method.

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <functional>
#include <mutex>
#include <numeric>
#include <print>
#include <random>
#include <shared_mutex>
#include <span>
#include <stdexcept>
#include <string>
#include <tollgate.hpp>
#include <unordered_map>
#include <vector>

namespace {

using Clock = std::chrono::steady_clock;
using namespace std::chrono_literals;

constexpr std::size_t tenant_count = 1'000;
/// The key limit, the quota for an hour, and the keys of a batch.
constexpr std::size_t key_count = 1'000;
constexpr std::size_t batches_per_turn = 50;
constexpr std::size_t turns_in_a_row = 4;

/// The limiter of maps.rs, with the standard library's maps and locks.
class MapOfMaps {
public:
    /// Returns the time to wait, or 0 if the key may pass.
    Clock::duration check(const std::string& name, std::uint64_t key) {
        const auto now = Clock::now();
        Tenant& tenant = find(name);
        const std::scoped_lock lock(tenant.mutex);
        if (const auto known = tenant.keys.find(key); known != tenant.keys.end() && now < known->second) {
            known->second = now + window;
            return {};
        }
        if (tenant.next_expiry <= now) {
            std::erase_if(tenant.keys, [&](const auto& entry) { return entry.second <= now; });
            tenant.next_expiry = now + window;
            for (const auto& entry : tenant.keys) {
                tenant.next_expiry = std::min(tenant.next_expiry, entry.second);
            }
        }
        const auto full = std::max(tenant.full, now) + window / static_cast<std::int64_t>(key_count);
        auto wait = full - (now + window);
        if (tenant.keys.size() >= key_count) {
            wait = std::max(wait, tenant.next_expiry - now);
        }
        if (wait > 0s) {
            return wait;
        }
        tenant.full = full;
        tenant.keys[key] = now + window;
        return {};
    }

private:
    static constexpr Clock::duration window = 1h;

    struct Tenant {
        std::mutex mutex;
        /// Each key with the time of its expiry.
        std::unordered_map<std::uint64_t, Clock::time_point> keys;
        Clock::time_point next_expiry;
        /// When the token bucket is full again.
        Clock::time_point full;
    };

    Tenant& find(const std::string& name) {
        {
            const std::shared_lock lock(mutex_);
            if (const auto found = tenants_.find(name); found != tenants_.end()) {
                return found->second;
            }
        }
        const std::scoped_lock lock(mutex_);
        return tenants_[name];
    }

    std::shared_mutex mutex_;
    std::unordered_map<std::string, Tenant> tenants_;
};

struct Batch {
    std::string tenant;
    std::vector<std::uint64_t> keys;
};

/// One side of a row. It returns how many keys of the batch pass.
using Side = std::function<std::ptrdiff_t(const Batch&)>;

/// Returns a batch for each tenant. Each has the keys from `first` on, in random order.
std::vector<Batch> draw(std::uint64_t first, std::mt19937_64& random) {
    std::vector<Batch> batches;
    for (std::size_t tenant = 0; tenant < tenant_count; tenant++) {
        auto& batch = batches.emplace_back("tenant-" + std::to_string(tenant), std::vector<std::uint64_t>(key_count));
        std::ranges::iota(batch.keys, first);
        std::ranges::shuffle(batch.keys, random);
    }
    std::ranges::shuffle(batches, random);
    return batches;
}

/// Returns the nanoseconds for a key in one turn. `passing` keys of each batch must pass.
double turn(const Side& side, std::span<const Batch> batches, std::size_t passing) {
    const auto began = Clock::now();
    for (const Batch& batch : batches) {
        if (side(batch) != static_cast<std::ptrdiff_t>(passing)) {
            throw std::runtime_error("a wrong answer for " + batch.tenant);
        }
    }
    const std::chrono::duration<double, std::nano> time = Clock::now() - began;
    return time.count() / static_cast<double>(batches.size() * key_count);
}

/// Returns each side's nanoseconds for a key, in its best turn.
std::array<double, 3> best(const std::array<Side, 3>& sides, std::span<const Batch> batches, std::size_t passing) {
    std::array<double, 3> least{1e18, 1e18, 1e18};
    for (std::size_t row = 0; row < 10; row++) {
        for (std::size_t side = 0; side < sides.size(); side++) {
            for (std::size_t index = 0; index < turns_in_a_row; index++) {
                const auto first = (row * turns_in_a_row + index) * batches_per_turn % batches.size();
                least[side] = std::min(least[side], turn(sides[side], batches.subspan(first, batches_per_turn), passing));
            }
        }
    }
    return least;
}

} // namespace

int main() {
    const auto config = tollgate::KeyLimiterConfig().key_limit(key_count).quota({key_count, 1.0});
    // Each side has its own limiter, so that none fills the caches for another.
    const tollgate::KeyLimiter for_c(config);
    const tollgate::KeyLimiter for_cpp(config);
    MapOfMaps maps;
    std::vector<tollgate_key> c_keys(key_count);
    std::vector<tollgate_verdict> c_verdicts(key_count);
    const Side in_c = [&](const Batch& batch) {
        std::ranges::transform(batch.keys, c_keys.begin(), tollgate_integer);
        const auto tenant = tollgate_text(batch.tenant.c_str());
        tollgate_key_limiter_check_many(for_c.handle(), tenant, c_keys.data(), key_count, c_verdicts.data());
        return std::ranges::count_if(c_verdicts, &tollgate_verdict::allowed);
    };
    const Side in_cpp = [&](const Batch& batch) {
        return std::ranges::count_if(for_cpp.check_many(batch.tenant, batch.keys), &tollgate::Verdict::allowed);
    };
    const Side of_maps = [&](const Batch& batch) {
        return std::ranges::count_if(batch.keys, [&](std::uint64_t key) { return maps.check(batch.tenant, key) == 0s; });
    };
    const std::array sides{in_c, in_cpp, of_maps};
    std::mt19937_64 random(1);
    const auto active = draw(0, random);
    for (const Side& side : sides) {
        turn(side, active, key_count);
    }
    const auto print = [](const char* kind, const std::array<double, 3>& times) {
        std::println("Limiter in C: check 1,000 {} keys at once\ta map of maps\tns\t{}\t{}", kind, times[0], times[2]);
        std::println("Limiter in C++: check 1,000 {} keys at once\ta map of maps\tns\t{}\t{}", kind, times[1], times[2]);
    };
    print("active", best(sides, active, key_count));
    print("refused", best(sides, draw(key_count, random), 0));
}
