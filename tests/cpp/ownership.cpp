// Ownership: moves, objects that were moved from, and the C objects inside.
#include <type_traits>
#include <utility>
#include <vector>

#include "check.hpp"

using namespace std::chrono_literals;
using tollgate::Config;
using tollgate::Engine;
using tollgate::Kind;
using tollgate::Principal;
using tollgate::Snapshot;
using tollgate::Status;

namespace {

static_assert(moves_only<Engine> && moves_only<Snapshot>);
static_assert(std::is_copy_constructible_v<Config> && !std::is_convertible_v<Config, Engine>);
static_assert(sizeof(Engine) == sizeof(void*) && sizeof(Snapshot) == sizeof(void*));

void moved_from_answers_as_null_does(const Engine& gone, const Principal& alice) {
    const auto status = [](auto result) { return result.status(); };
    CHECK(gone.handle() == nullptr);
    CHECK(gone.track(alice, 2, 3ms).kind() == Kind::Fault);
    CHECK(gone.touch(alice, 2, 3ms).kind() == Kind::Fault);
    CHECK(gone.remember(alice, 2, 3ms).kind() == Kind::Fault);
    CHECK(!gone.contains(alice, 2, 3ms) && gone.sweep(3ms) == 0);
    CHECK(status(gone.try_intern("x", 0ms)) == Status::NullPointer);
    CHECK(status(gone.try_set_quota("x", {1.0, 0.0}, 0ms)) == Status::NullPointer);
    CHECK(status(gone.try_set_unlimited("x", 0ms)) == Status::NullPointer);
    CHECK(status(gone.try_clear_quota("x", 0ms)) == Status::NullPointer);
    CHECK(status(gone.try_set_default_quota({1.0, 0.0}, 0ms)) == Status::NullPointer);
    CHECK(status(gone.try_clear_default_quota(0ms)) == Status::NullPointer);
    CHECK(status(gone.try_stats(alice, 0ms)) == Status::NullPointer);
    CHECK(status(gone.try_totals(0ms)) == Status::NullPointer);
    CHECK(status(gone.try_principals()) == Status::NullPointer);
    CHECK(status(gone.try_snapshot(0ms)) == Status::NullPointer);
}

void engines_move() {
    Engine first = must(Engine::try_make({}));
    const Principal alice = must(first.try_intern("alice", 0ms));
    CHECK(first.track(alice, 1, 0ms).admitted());

    Engine second = std::move(first);
    moved_from_answers_as_null_does(first, alice);
    CHECK(second.track(alice, 1, 0ms).known());

    // This frees the engine that `first` held. Valgrind and the sanitizers check that.
    first = must(Engine::try_make({}));
    CHECK(!first.contains(alice, 1, 0ms));
    first = std::move(second);
    CHECK(first.track(alice, 1, 0ms).known() && second.handle() == nullptr);
    Engine& same = first;
    first = std::move(same);
    CHECK(first.track(alice, 1, 0ms).known());

    std::vector<Engine> engines;
    engines.push_back(std::move(first));
    for (int i = 0; i < 10; i++) {
        engines.push_back(must(Engine::try_make({})));
    }
    CHECK(engines.front().track(alice, 1, 0ms).known());
    std::swap(engines.front(), engines.back());
    CHECK(engines.back().track(alice, 1, 0ms).known() && !engines.front().contains(alice, 1, 0ms));
}

void engines_come_from_c_and_go_to_c() {
    Engine engine = must(Engine::try_make({}));
    const Principal alice = must(engine.try_intern("alice", 0ms));
    CHECK(tollgate_decision_kind(tollgate_track(engine.handle(), alice.handle(), 5, 0)) == TOLLGATE_KIND_ADMITTED);
    tollgate_engine* raw = engine.release();
    CHECK(raw != nullptr && engine.handle() == nullptr);
    const Engine back = Engine::adopt(raw);
    CHECK(back.track(alice, 5, 0ms).known());
}

void a_principal_outlives_its_engine() {
    Engine engine = must(Engine::try_make({}));
    CHECK(engine.track(must(engine.try_intern("alice", 0ms)), 1, 0ms).admitted());
    const Principal alice = must(engine.try_principals()).at(0);
    // In the next engine, Bob takes the first place.
    engine = must(Engine::try_make({}));
    CHECK(engine.track(must(engine.try_intern("bob", 0ms)), 1, 0ms).admitted());
    CHECK(alice.name() == "alice" && engine.track(alice, 1, 0ms).admitted());
}

void a_principal_is_never_empty() {
    const Engine engine = must(Engine::try_make({}));
    Principal first = must(engine.try_intern("alice", 0ms));
    const Principal second = std::move(first);
    CHECK(engine.track(first, 1, 0ms).admitted() && engine.track(second, 1, 0ms).known());
}

void snapshots_move() {
    const Engine engine = must(Engine::try_make({}));
    Snapshot first = must(engine.try_snapshot(0ms));
    const auto* data = first.bytes().data();
    Snapshot second = std::move(first);
    CHECK(second.bytes().data() == data && second.bytes().size() > 0 && second.handle() != nullptr);
    CHECK(first.bytes().empty() && first.bytes().data() == nullptr && first.handle() == nullptr);
    CHECK(first.try_write("unused").status() == Status::NullPointer);
    second = must(engine.try_snapshot(0ms));
    CHECK(second.bytes().size() > 0);
}

void configs_are_values() {
    Config one;
    one.layers(2);
    Config two = one;
    two.layers(4);
    CHECK(Engine::try_make(one).status() == Status::OutOfRange);
    CHECK(Engine::try_make(two).ok() && Engine::try_make(two).ok());
}

} // namespace

void ownership() {
    engines_move();
    engines_come_from_c_and_go_to_c();
    a_principal_outlives_its_engine();
    a_principal_is_never_empty();
    snapshots_move();
    configs_are_values();
}
