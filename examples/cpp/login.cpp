// Allows each user three new devices an hour. A device is remembered for ten minutes.
#include <cstdio>
#include <exception>
#include <tollgate.hpp>

int main() try {
    using namespace std::chrono_literals;
    const tollgate::KeyLimiter limiter(tollgate::KeyLimiterConfig().window(10min).quota({3.0, 0.0}));
    for (const int device : {4711, 4711, 815}) {
        if (const auto verdict = limiter.check("alice", device)) {
            std::puts("welcome");
        } else {
            std::printf("refused, again in %lld ms\n", static_cast<long long>(verdict.retry_after()->count()));
        }
    }
} catch (const std::exception& error) {
    std::fprintf(stderr, "%s\n", error.what()); // names the setting, its value and the range
    return 1;
}
