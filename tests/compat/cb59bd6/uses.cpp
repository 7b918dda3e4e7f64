// Uses what is new in tollgate.hpp. Prints a line for each use: "+ use", or "- use" if the answer is
// wrong. Without exceptions it leaves out what needs them.
#include <chrono>
#include <cstdio>
#include <tollgate.hpp>

#define USE(...) std::printf("%c %s\n", (__VA_ARGS__) ? '+' : '-', #__VA_ARGS__)

int main() {
    using namespace std::chrono_literals;
    using tollgate::Kind;
    const tollgate::Time now(1000ms);
    auto made = tollgate::Engine::try_make(tollgate::Config().seed(7).default_key_limit(2).monotonic_clock(true));
    const tollgate::Engine gate = *std::move(made);
    const tollgate::Principal alice = *gate.try_intern("alice", now);
    const tollgate::Principal bob = *gate.try_intern("bob", now);
    USE(gate.key_of("a key") == 2832980885504960113u);

    const std::uint64_t keys[] = {1, 2, 3};
    tollgate::Decision decisions[3];
    USE(decisions[0].kind() == Kind::Fault);
    gate.track_many(alice, keys, 3, now, decisions);
    USE(decisions[1].kind() == Kind::Admitted && decisions[2].kind() == Kind::Throttled);
    USE(gate.try_set_key_limit("alice", 3, now).ok() && *gate.try_key_limit(alice) == 3);
    gate.track_many_from(alice, 9, keys, 3, now, decisions);
    USE(decisions[1].kind() == Kind::Known && decisions[2].kind() == Kind::Admitted);
    USE(gate.try_clear_key_limit("alice", now).ok() && *gate.try_key_limit(alice) == 2);
    USE(gate.try_set_default_key_limit(tollgate::no_key_limit, now).ok() && *gate.try_key_limit(alice) == UINT64_MAX);

    USE(gate.try_set_quota("bob", {1, 1}, now).ok());
    USE(*gate.try_wait_ms(bob, 0, now) == 0ms && *gate.try_wait_ms(bob, 5, now) > 0ms);
    USE(*gate.try_wait_ms_from(bob, 9, 0, now) == 0ms);
#ifdef __cpp_exceptions
    USE(gate.wait_ms(bob, 5, now) > 0ms && gate.wait_ms_from(bob, 9, 0, now) == 0ms);
    gate.set_key_limit("bob", 5, now);
    USE(gate.key_limit(bob) == 5);
    gate.clear_key_limit("bob", now);
    gate.set_default_key_limit(6, now);
    USE(gate.key_limit(bob) == 6);
#endif
}
