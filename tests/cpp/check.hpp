// Counts checks. The first one that fails prints its place and ends the program.
#pragma once

#include <atomic>
#include <cstdio>
#include <cstdlib>
#include <tollgate.hpp>
#include <type_traits>

inline std::atomic<int> checks{0};

inline void check(bool holds, const char* file, int line, const char* what) {
    checks++;
    if (!holds) {
        std::printf("failed: %s:%d: %s\n", file, line, what);
        std::exit(1);
    }
}

#define CHECK(...) check(static_cast<bool>(__VA_ARGS__), __FILE__, __LINE__, #__VA_ARGS__)

/// The result of a `try_` call that must succeed.
template <class T>
T must(tollgate::Result<T> result) {
    CHECK(result.ok());
    return *std::move(result);
}

template <class T>
constexpr bool moves_only = std::is_nothrow_move_constructible_v<T>&& std::is_nothrow_move_assignable_v<T> &&
                            !std::is_copy_constructible_v<T> && !std::is_copy_assignable_v<T>;
