// Remembers logins across a restart: run it twice.
#include <chrono>
#include <cstdio>
#include <exception>
#include <filesystem>
#include <tollgate.hpp>

int main() try {
    const std::filesystem::path file = "logins.tollgate";
    const auto now = std::chrono::system_clock::now(); // continues across the restart
    const tollgate::Config config;
    // A damaged file is an error, and stays as it is.
    const tollgate::Engine gate = std::filesystem::exists(file)
                                      ? tollgate::Engine::restore_file(config, file, now).engine
                                      : tollgate::Engine(config);
    gate.sweep(now); // drops idle users; services also do this every few minutes
    std::puts(gate.track(gate.intern("alice", now), 4711, now).known() ? "known" : "new");
    gate.save(file, now); // and this
} catch (const std::exception& error) {
    std::fprintf(stderr, "%s\n", error.what());
    return 1;
}
