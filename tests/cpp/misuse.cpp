// Does on purpose what tollgate.h forbids. The argument names the misuse. The sanitizers and
// valgrind must report each misuse, or their silence about the other programs would mean nothing.
// "none" does nothing wrong.
#include <cstdio>
#include <cstring>
#include <thread>
#include <tollgate.hpp>

namespace {

template <class Call>
void twice(Call call) {
    std::thread other(call);
    call();
    other.join();
}

/// A config is for one thread at a time. Here two threads race inside the library.
void config_race() {
    tollgate_config* config = tollgate_config_new();
    twice([=] { tollgate_config_set_layers(config, 4); });
    tollgate_config_free(config);
}

/// Two threads pass the same output, so the library's writes into the caller's memory race.
void output_race() {
    tollgate_config* config = tollgate_config_new();
    tollgate_filter_size size;
    twice([&] { tollgate_config_size(config, 1000, &size, nullptr, 0); });
    tollgate_config_free(config);
}

/// A race in the program itself.
void program_race() {
    int plain = 0;
    twice([&] { plain++; });
    std::printf("%d\n", plain);
}

/// The capacity is larger than the buffer, so the library writes past its end, on the stack.
void overflow() {
    char error[8];
    tollgate_config* config = tollgate_config_new();
    volatile std::size_t capacity = 160;
    tollgate_config_set_default_quota(config, -1.0, 0.0, error, capacity);
    tollgate_config_free(config);
}

/// The count is larger than the array, so the library writes past its end, on the heap.
void heap_overflow() {
    const auto engine = *tollgate::Engine::try_make({});
    for (const char* name : {"a", "b", "c", "d"}) {
        const auto now = tollgate::Time::from_ms(0);
        (void)engine.track(*engine.try_intern(name, now), 1, now);
    }
    auto* listed = new tollgate_principal*[2];
    std::size_t count = 0;
    tollgate_list_principals(engine.handle(), listed, 4, &count);
    delete[] listed;
}

void used_after_free() {
    tollgate_engine* engine = (*tollgate::Engine::try_make({})).release();
    tollgate_engine_free(engine);
    std::printf("%d\n", static_cast<int>(tollgate_key_of(engine, "a", 1)));
}

void leak() {
    (void)(*tollgate::Engine::try_make({})).release();
}

void none() {
    const auto engine = *tollgate::Engine::try_make({});
    const auto now = tollgate::Time::from_ms(0);
    const auto alice = *engine.try_intern("a", now);
    twice([&] { (void)engine.track(alice, 1, now); });
}

} // namespace

int main(int count, char** arguments) {
    const struct {
        const char* name;
        void (*misuse)();
    } misuses[] = {{"config_race", config_race},
                   {"output_race", output_race},
                   {"program_race", program_race},
                   {"overflow", overflow},
                   {"heap_overflow", heap_overflow},
                   {"used_after_free", used_after_free},
                   {"leak", leak},
                   {"none", none}};
    for (const auto& [name, misuse] : misuses) {
        if (count == 2 && std::strcmp(arguments[1], name) == 0) {
            misuse();
            return 0;
        }
    }
    return 2;
}
