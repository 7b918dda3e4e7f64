// Decisions, quotas and statistics.
#include <algorithm>
#include <string>

#include "check.hpp"

using namespace std::chrono_literals;
using namespace std::string_view_literals;
using tollgate::Config;
using tollgate::Decision;
using tollgate::Engine;
using tollgate::Kind;
using tollgate::Principal;
using tollgate::Status;

namespace {

void settings_arrive() {
    const Engine engine = must(Engine::try_make(Config()
                                                    .window(1h)
                                                    .layers(4)
                                                    .false_positive_rate(0.001)
                                                    .default_quota({2.0, 1.0})
                                                    .max_throttle(500ms)
                                                    .max_principals(2)
                                                    .max_memory_bytes(4 << 20)
                                                    .seed(42)));
    const Principal alice = must(engine.try_intern("alice", 0ms));
    CHECK(engine.track(alice, 1, 0ms).admitted() && engine.track(alice, 2, 0ms).admitted());
    const Decision refused = engine.track(alice, 3, 0ms);
    CHECK(refused.throttled() && refused.retry_after().has_value());
    CHECK(*refused.retry_after() >= 250ms && *refused.retry_after() <= 500ms);

    CHECK(engine.track(must(engine.try_intern("bob", 0ms)), 1, 0ms).admitted());
    for (const char* name : {"carol", "dave"}) {
        const Principal late = must(engine.try_intern(name, 0ms));
        CHECK(engine.track(late, 1, 0ms).throttled());
        CHECK(engine.refusal(late, std::nullopt, 1, 0ms) == tollgate::Refusal::Overflow);
    }
    CHECK(must(engine.try_principals()).size() == 2);
    CHECK(must(engine.try_totals(0ms)).overflow_interns == 2);
    // The same seed gives the same decision, so the setting took effect.
    const Engine twin = must(Engine::try_make(Config().default_quota({2.0, 1.0}).max_throttle(500ms).seed(42)));
    const Principal same = must(twin.try_intern("alice", 0ms));
    CHECK(twin.track(same, 1, 0ms).admitted() && twin.track(same, 2, 0ms).admitted());
    CHECK(twin.track(same, 3, 0ms) == refused && twin.track(same, 4, 0ms) != refused);
}

void pids_are_decided() {
    const Engine engine = must(Engine::try_make({}));
    const Principal bob = must(engine.try_intern("bob", 1s));
    CHECK(engine.touch(bob, 7, 1s).kind() == Kind::New && !engine.contains(bob, 7, 1s));
    CHECK(engine.track(bob, 7, 1s) == Decision(TOLLGATE_KIND_ADMITTED));
    CHECK(engine.track(bob, 7, 1s).known() && engine.touch(bob, 7, 1s).known() && engine.contains(bob, 7, 1s));
    CHECK(engine.remember(bob, UINT64_MAX, 1s).known() && engine.contains(bob, UINT64_MAX, 1s));

    CHECK(engine.sweep(1s + 3h) == 1 && !engine.contains(bob, 7, 1s + 3h));
    // An idle window later the ID is forgotten. A clock that goes back does not change that.
    const Principal again = must(engine.try_intern("bob", 1s + 3h));
    CHECK(again == bob && engine.track(again, 7, 1s).admitted() && engine.track(bob, 7, 1s).known());
}

void a_kept_principal_comes_back_and_is_still_limited() {
    const Engine engine = must(Engine::try_make(Config().default_quota({2.0, 1.0})));
    const Principal kept = must(engine.try_intern("alice", 0ms));
    for (const auto now : {0h, 3h, 6h}) {
        for (std::uint64_t key = 0; key < 10; key++) {
            CHECK(engine.track(kept, key, now).kind() == (key < 2 ? Kind::Admitted : Kind::Throttled));
        }
        CHECK(engine.sweep(now + 3h) == 1);
    }
}

void reading_creates_nothing() {
    const Engine engine = must(Engine::try_make(Config().default_quota({2.0, 1.0}).default_key_limit(3)));
    const Principal unused = must(engine.try_intern("alice", 0ms));
    const tollgate::Stats stats = must(engine.try_stats(unused, 0ms));
    CHECK(stats.bytes == 0 && stats.admitted == 0 && stats.quota_per_hour == 2.0 && stats.tokens == 2.0);
    CHECK(must(engine.try_key_limit(unused)) == 3 && must(engine.try_sources(unused, 0ms)).empty());
    CHECK(must(engine.try_wait_ms(unused, 0, 0ms)) == 0ms && must(engine.try_wait_ms_from(unused, 7, 0, 0ms)) == 0ms);
    CHECK(must(engine.try_principals()).empty() && must(engine.try_totals(0ms)).principals == 0);
}

void many_keys_are_answered_like_single_ones(bool has_source) {
    const Config config = Config().default_quota({300.0, 1.0}).seed(42);
    const Engine single = must(Engine::try_make(config));
    const Engine many = must(Engine::try_make(config));
    const Principal of_single = must(single.try_intern("alice", 0ms));
    const Principal of_many = must(many.try_intern("alice", 0ms));
    std::vector<std::uint64_t> keys;
    std::vector<Decision> expected;
    for (std::uint64_t i = 0; i < 1000; i++) {
        const std::uint64_t key = i * i % 1499;
        keys.push_back(key);
        expected.push_back(has_source ? single.track_from(of_single, 7, key, 1s) : single.track(of_single, key, 1s));
    }
    std::vector<Decision> decisions(keys.size());
    if (has_source) {
        many.track_many_from(of_many, 7, keys.data(), keys.size(), 1s, decisions.data());
    } else {
        many.track_many(of_many, keys.data(), keys.size(), 1s, decisions.data());
    }
    CHECK(decisions == expected && decisions.front().admitted() && decisions.back().throttled());
    CHECK(must(many.try_sources(of_many, 1s)).empty() != has_source);

    many.track_many(of_many, nullptr, 0, 1s, nullptr);
    many.track_many(of_many, keys.data(), 1, -1s, decisions.data());
    CHECK(decisions[0].throttled() && decisions[1] == expected[1]);
    Engine::adopt(nullptr).track_many(of_many, keys.data(), 1, 1s, decisions.data());
    CHECK(decisions[0].kind() == Kind::Fault && Decision().kind() == Kind::Fault);
}

// Calls come with rising times, but a day late. Only an engine without the promise follows them.
void a_monotonic_clock_is_never_corrected(bool is_monotonic) {
    const Engine engine = must(Engine::try_make(Config().default_quota({1.0, 0.0}).monotonic_clock(is_monotonic)));
    const Principal alice = must(engine.try_intern("alice", 48h));
    CHECK(engine.track(alice, 0, 48h).admitted());
    int admitted = 0;
    for (std::uint32_t minute = 1; minute <= 180; minute++) {
        admitted += engine.track(alice, minute, 24h + std::chrono::minutes(minute)).admitted();
    }
    CHECK((admitted == 0) == is_monotonic);
}

void quotas_hold_from_the_next_call() {
    const Engine engine = must(Engine::try_make({}));
    const Principal bob = must(engine.try_intern("bob", 0ms));
    CHECK(!must(engine.try_stats(bob, 0ms)).quota_per_hour && !must(engine.try_stats(bob, 0ms)).tokens);
    CHECK(engine.try_set_quota("bob", {1.0, 0.0}, 0ms).ok());
    CHECK(must(engine.try_stats(bob, 0ms)).quota_per_hour == 1.0 && must(engine.try_stats(bob, 0ms)).tokens == 1.0);
    CHECK(engine.track(bob, 1, 0ms).admitted() && engine.track(bob, 2, 0ms).throttled());
    CHECK(engine.try_set_unlimited("bob", 0ms).ok() && engine.track(bob, 2, 0ms).admitted());
    CHECK(engine.try_set_default_quota({1.0, 0.0}, 0ms).ok() && engine.track(bob, 3, 0ms).admitted());
    CHECK(engine.try_clear_quota("bob", 0ms).ok());
    // The last quota was used up, so the next one starts without tokens.
    CHECK(engine.track(bob, 5, 0ms).throttled());
    CHECK(engine.try_clear_default_quota(0ms).ok() && engine.track(bob, 5, 0ms).admitted());

    const tollgate::Stats stats = must(engine.try_stats(bob, 0ms));
    CHECK(stats.admitted == 4 && stats.throttled == 2 && stats.known == 0 && stats.live_pids == 4);
    CHECK(stats.layers == 0 && stats.bytes > 0 && stats.ghost_hits == 0 && stats.re_recorded == 0);
    CHECK(stats.rate_per_hour > 0.0 && stats.false_positive_rate == 0.0 && stats.fill >= 0.0);
    const tollgate::Totals totals = must(engine.try_totals(0ms));
    CHECK(totals.stats.admitted == 4 && totals.stats.throttled == 2 && totals.principals == 1);
    CHECK(totals.evicted_layers == 0 && totals.memory_bytes > 0 && totals.overflow_interns == 0);
    CHECK(!totals.stats.tokens && !totals.stats.quota_per_hour);
}

void key_limits_hold_from_the_next_call() {
    const Engine engine = must(Engine::try_make(Config().default_key_limit(1)));
    const Principal bob = must(engine.try_intern("bob", 0ms));
    const auto track = [&](std::string_view key) { return engine.track(bob, engine.key_of(key), 0ms); };
    CHECK(track("a").admitted() && track("a").known() && track("a\0"sv).throttled());
    CHECK(engine.try_set_key_limit("bob", tollgate::no_key_limit, 0ms).ok() && track("b").admitted());
    CHECK(must(engine.try_key_limit(bob)) == tollgate::no_key_limit);
    CHECK(engine.has_own_key_limit(bob) && !engine.has_own_quota(bob));
    CHECK(engine.has_place(bob) && !engine.has_place(must(engine.try_intern("nobody", 0ms))));
    CHECK(engine.try_forget(bob, engine.key_of("b"), 0ms).status() == tollgate::Status::NoKeyLimit);
    CHECK(engine.try_clear_key_limit("bob", 0ms).ok() && track("c").throttled() && track("b").known());
    CHECK(engine.try_set_default_key_limit(3, 0ms).ok() && track("c").admitted() && track("d").throttled());
    CHECK(must(engine.try_key_limit(bob)) == 3);
    CHECK(engine.refusal(bob, std::nullopt, 7, 0ms) == tollgate::Refusal::KeyLimit);
    CHECK(must(engine.try_forget(bob, engine.key_of("a"), 0ms)) && !must(engine.try_forget(bob, 7, 0ms)));
    CHECK(!engine.refusal(bob, std::uint64_t{9}, 7, 0ms));
    CHECK(must(engine.try_refused_for_memory()) == 0);
#if TOLLGATE_HAS_EXCEPTIONS
    CHECK(engine.refused_for_memory() == 0);
    engine.set_key_limit("bob", 5, 0ms);
    engine.set_default_key_limit(6, 0ms);
    CHECK(engine.key_limit(bob) == 5);
    engine.clear_key_limit("bob", 0ms);
    CHECK(engine.key_limit(bob) == 6 && engine.forget(bob, engine.key_of("c"), 0ms));
#endif
}

void waits_are_told() {
    const Engine engine = must(Engine::try_make(Config().default_quota({10.0, 1.0})));
    const Principal bob = must(engine.try_intern("bob", 0ms));
    CHECK(must(engine.try_wait_ms(bob, 9, 0ms)) == 0ms && must(engine.try_wait_ms(bob, 11, 0ms)) == 12min);
    for (std::uint64_t key = 0; key < 10; key++) {
        CHECK(engine.track_from(bob, 7, key, 0ms).admitted());
    }
    CHECK(must(engine.try_wait_ms_from(bob, 8, 0, 0ms)) == 0ms && must(engine.try_wait_ms_from(bob, 7, 0, 0ms)) > 0ms);
#if TOLLGATE_HAS_EXCEPTIONS
    CHECK(engine.wait_ms(bob, 1, 0ms) == 12min && engine.wait_ms_from(bob, 8, 0, 0ms) == 0ms);
#endif
}

void sources_without_memory_are_ignored() {
    const Engine engine = must(Engine::try_make(Config().max_principals(1000).max_memory_bytes(1 << 20)));
    for (int n = 0; n < 1000; n++) {
        (void)engine.remember(must(engine.try_intern(std::to_string(n), 0ms)), 0, 0ms);
    }
    CHECK(must(engine.try_totals(0ms)).overflow_interns > 0); // the names have filled the memory
    CHECK(must(engine.try_ignored_sources()) == 0);
    for (const char* name : {"0", "1"}) {
        CHECK(engine.track_from(must(engine.try_intern(name, 0ms)), 7, 1, 0ms).admitted());
    }
    CHECK(must(engine.try_ignored_sources()) > 0);
}

void sources_share_a_quota() {
    const Engine engine = must(Engine::try_make(Config().default_quota({10.0, 1.0})));
    const Principal bob = must(engine.try_intern("bob", 0ms));
    CHECK(must(engine.try_sources(bob, 0ms)).empty());
    for (std::uint64_t pid = 0; pid < 20; pid++) {
        CHECK(engine.track_from(bob, 7, pid, 0ms).admitted() == (pid < 10));
    }
    CHECK(engine.track_from(bob, 8, 20, 0ms).admitted());
    const std::vector<tollgate::Source> sources = must(engine.try_sources(bob, 0ms));
    CHECK(sources.size() == 2 && sources[0].source == 7 && sources[1].source == 8);
    CHECK(sources[0].new_pids > 9.9 && sources[0].new_pids < 10.1);
    // The engine counts 64 sources at most.
    const Engine unlimited = must(Engine::try_make({}));
    const Principal many = must(unlimited.try_intern("many", 0ms));
    for (std::uint64_t source = 0; source < 100; source++) {
        (void)unlimited.track_from(many, source, source, 0ms);
    }
    CHECK(must(unlimited.try_sources(many, 0ms)).size() == 64);
}

void names_are_views() {
    const Engine engine = must(Engine::try_make({}));
    const std::string_view cut("alice and more", 5);
    const Principal alice = must(engine.try_intern(cut, 0ms));
    CHECK(must(engine.try_intern("alice", 0ms)) == alice &&
          must(engine.try_intern(std::string("alice"), 0ms)) == alice);
    CHECK(alice.name() == "alice");
    // Short and long names, and names that contain a NUL.
    for (const std::size_t length : {0U, 1U, 61U, 62U, 63U, 64U, 5000U}) {
        const std::string name(length, 'n');
        CHECK(must(engine.try_intern(name, 0ms)).name() == name);
    }
    CHECK(must(engine.try_intern({}, 0ms)) == must(engine.try_intern("", 0ms)));
    CHECK(must(engine.try_intern("a\0b"sv, 0ms)).name() == "a\0b"sv);
    CHECK(must(engine.try_intern("zo\xc3\xab", 0ms)).name() == "zo\xc3\xab");
}

void all_principals_are_listed() {
    const Engine engine = must(Engine::try_make({}));
    CHECK(must(engine.try_principals()).empty());
    std::vector<std::string> made;
    for (int i = 0; i < 1000; i++) {
        made.push_back(std::to_string(i));
        CHECK(engine.track(must(engine.try_intern(made.back(), 0ms)), 1, 0ms).admitted());
    }
    std::vector<std::string> listed;
    for (const Principal& principal : must(engine.try_principals())) {
        listed.push_back(principal.name());
        CHECK(engine.contains(principal, 1, 0ms));
    }
    std::sort(made.begin(), made.end());
    std::sort(listed.begin(), listed.end());
    CHECK(made == listed);
}

void filters_are_sized() {
    const tollgate::FilterSize size = must(Config().try_size(1000));
    CHECK(size.layer_pids >= 250 && size.layers == 5 && size.layer_bits == 8 * size.layer_bytes);
    CHECK(size.bytes == 5 * size.layer_bytes && size.false_positive_rate > 0 && size.false_positive_rate <= 0.001);
    CHECK(must(Config().layers(8).try_size(1000)).layers == 9);
}

} // namespace

void decisions() {
    settings_arrive();
    pids_are_decided();
    a_kept_principal_comes_back_and_is_still_limited();
    reading_creates_nothing();
    for (const bool choice : {false, true}) {
        many_keys_are_answered_like_single_ones(choice);
        a_monotonic_clock_is_never_corrected(choice);
    }
    quotas_hold_from_the_next_call();
    key_limits_hold_from_the_next_call();
    waits_are_told();
    sources_without_memory_are_ignored();
    sources_share_a_quota();
    names_are_views();
    all_principals_are_listed();
    filters_are_sized();
}
