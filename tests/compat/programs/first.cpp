#include <iostream>
#include <tollgate.hpp>

int main() {
    tollgate::LayeredBloomFilter seen(1'000'000, std::chrono::hours(1), 0.001);
    if (seen.insert("order-17")) std::cout << "new\n";

    tollgate::KeyLimiter series(tollgate::KeyLimiterConfig().key_limit(1));
    if (series.check("acme", "cpu")) std::cout << "allowed\n";
}
