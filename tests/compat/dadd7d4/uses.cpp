// Uses what is new in tollgate.hpp. Prints a line for each use: "+ use", or "- use" if the answer is
// wrong. Without exceptions it leaves out what needs them.
#include <chrono>
#include <cstdio>
#include <optional>
#include <tollgate.hpp>

#define USE(...) std::printf("%c %s\n", (__VA_ARGS__) ? '+' : '-', #__VA_ARGS__)

int main() {
    using namespace std::chrono_literals;
    using tollgate::Kind;
    using tollgate::Refusal;
    const tollgate::Time now(1000ms);
    auto made = tollgate::Engine::try_make(tollgate::Config().seed(7).default_key_limit(1));
    const tollgate::Engine gate = *std::move(made);
    const tollgate::Principal alice = *gate.try_intern("alice", now);
    const tollgate::Principal bob = *gate.try_intern("bob", now);
    USE(int(Refusal::Quota) == 1 && int(Refusal::KeyLimit) == 2 && int(Refusal::Memory) == 3 && int(Refusal::Overflow) == 4);

    USE(gate.track(alice, 1, now).kind() == Kind::Admitted);
    const std::optional<Refusal> why = gate.refusal(alice, std::nullopt, 2, now);
    USE(why == Refusal::KeyLimit && gate.refusal(alice, 9, 2, now) == Refusal::KeyLimit);
    USE(!gate.refusal(alice, std::nullopt, 1, now));
    USE(gate.forget(alice, 1, now) && !gate.forget(alice, 1, now));
    USE(gate.track(alice, 2, now).kind() == Kind::Admitted);

    USE(gate.try_set_key_limit("bob", 5, now).ok() && gate.try_set_quota("bob", {1, 1}, now).ok());
    USE(gate.track(bob, 1, now).kind() == Kind::Admitted && gate.refusal(bob, std::nullopt, 2, now) == Refusal::Quota);
    USE(*gate.try_refused_for_memory() == 0);
#ifdef __cpp_exceptions
    USE(gate.refused_for_memory() == 0);
#endif
}
