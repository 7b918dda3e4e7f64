// Lets each tenant have 1,000 active series, across restarts. Reads `tenant series` lines.
#include <iostream>
#include <tollgate.hpp>

int main() try {
    const char* const file = "series.tollgate";
    // A damaged file is an error, and stays as it is.
    const auto limiter = tollgate::KeyLimiter::restore_file(tollgate::KeyLimiterConfig().key_limit(1000), file);
    int passed = 0, refused = 0;
    for (std::string tenant, series; std::getline(std::cin >> tenant >> std::ws, series);) {
        if (limiter.check(tenant, series)) {
            passed++;
        } else {
            refused++;
        }
    }
    std::cout << passed << " passed, " << refused << " refused\n";
    limiter.save(file);
} catch (const std::exception& error) {
    std::cerr << error.what() << '\n';
    return 1;
}
