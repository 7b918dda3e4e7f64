// Lets each tenant have 1,000 active series, across restarts. Reads `tenant series` lines.
#include <iostream>
#include <tollgate.hpp>

int main() try {
    const auto now = [] { return std::chrono::system_clock::now(); };
    const char* const file = "series.tollgate";
    const auto config = tollgate::Config().default_key_limit(1000);
    auto saved = tollgate::Engine::try_restore_file(config, file, now());
    if (!saved) {
        std::cerr << "starting empty: " << saved.failure().message() << '\n';
    }
    const tollgate::Engine engine = saved ? std::move(saved->engine) : tollgate::Engine(config);
    int passed = 0, refused = 0;
    for (std::string name, series; std::getline(std::cin >> name >> std::ws, series);) {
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
