// A program for Windows: it has the macros of windows.h, and saves under a name that is not ASCII.
#include <windows.h>

#include <bits/stdc++.h>

// With Microsoft's compiler, windows.h defines these two. MinGW's C++ library turns them off, and
// cannot be compiled with them. So all its headers come first.
#define max(a, b) ((a) > (b) ? (a) : (b))
#define min(a, b) ((a) < (b) ? (a) : (b))

#include <tollgate.hpp>

static void check(bool holds, const char* what) {
    if (!holds) {
        std::printf("failed: %s\n", what);
        std::exit(1);
    }
}

int main() {
    const char* const file = "B\xc3\xbcro.tollgate";
    const auto config = tollgate::KeyLimiterConfig().key_limit(3);
    for (int start = 0; start < 5; start++) {
        const auto limiter = tollgate::KeyLimiter::restore_file(config, file);
        check(bool(limiter.check("acme", start)) == (start < 3), "the key limit holds across restarts");
        limiter.save(file);
    }
    check(GetFileAttributesW(L"B\u00fcro.tollgate") != INVALID_FILE_ATTRIBUTES, "a path is UTF-8");

    const tollgate::LayeredBloomFilter seen(100'000, std::chrono::hours(1), 0.000001);
    std::atomic<int> new_keys{0};
    std::vector<std::thread> threads;
    for (int thread = 0; thread < 4; thread++) {
        threads.emplace_back([&] {
            for (int key = 0; key < 1000; key++) new_keys += seen.insert(key);
        });
    }
    for (auto& thread : threads) thread.join();
    check(new_keys == 1000, "each key is new for one thread");
    std::puts("windows.cpp: passed");
}
