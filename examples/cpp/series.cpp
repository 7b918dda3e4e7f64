// Lets each tenant have 1,000 active series, across restarts. Reads `tenant series` lines.
#include <filesystem>
#include <iostream>
#include <tollgate.hpp>

int main() try {
    const auto now = [] { return std::chrono::system_clock::now(); };
    const char* const file = "series.tollgate";
    const auto config = tollgate::Config().default_key_limit(1000);
    // A damaged file is an error, and stays as it is.
    const tollgate::Engine engine = std::filesystem::exists(file)
                                        ? tollgate::Engine::restore_file(config, file, now()).engine
                                        : tollgate::Engine(config);
    std::chrono::system_clock::time_point swept;
    int passed = 0, refused = 0;
    for (std::string name, series; std::getline(std::cin >> name >> std::ws, series);) {
        if (std::chrono::abs(now() - swept) >= std::chrono::minutes(15)) {
            swept = now();
            engine.sweep(swept); // idle tenants make room for new ones
        }
        const tollgate::Principal tenant = engine.intern(name, now());
        if (engine.track(tenant, engine.key_of(series), now()).throttled()) {
            refused++;
        } else {
            passed++;
        }
    }
    std::cout << passed << " passed, " << refused << " refused\n";
    engine.snapshot(now()).write(file);
} catch (const std::exception& error) {
    std::cerr << error.what() << '\n';
    return 1;
}
