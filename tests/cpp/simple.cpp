// LayeredBloomFilter and KeyLimiter. Compiled with exceptions and without.
#include <arpa/inet.h>
#include <array>
#include <forward_list>
#include <iterator>
#include <set>
#include <sstream>
#include <string>
#include <unistd.h>
#if __cplusplus >= 202002L
#include <ranges>
#endif

#include "check.hpp"

using namespace std::chrono_literals;
using tollgate::BloomFilterConfig;
using tollgate::KeyLimiter;
using tollgate::KeyLimiterConfig;
using tollgate::KeyView;
using tollgate::LayeredBloomFilter;
using tollgate::Outcome;
using tollgate::Status;
using Reason = tollgate::Verdict::Reason;

// These would lose bits, or stand for an address.
static_assert(!std::is_convertible_v<double, KeyView> && !std::is_convertible_v<bool, KeyView>);
static_assert(!std::is_convertible_v<const std::uint8_t*, KeyView>);
static_assert(!std::is_convertible_v<std::vector<int>, KeyView>);
// Three outcomes do not fit into an `if`.
static_assert(!std::is_constructible_v<bool, tollgate::Insertion> && !std::is_convertible_v<Outcome, bool>);
static_assert(!std::is_copy_constructible_v<KeyLimiter> && std::is_nothrow_move_assignable_v<KeyLimiter>);

namespace {

KeyLimiterConfig one_key() {
    return KeyLimiterConfig().key_limit(1).max_tenants(2);
}

void keys_of_each_type() {
    const auto filter = must(LayeredBloomFilter::try_make(100, 1h, 1e-6));
    CHECK(filter.insert("ab") && !filter.insert(std::string("ab")) && filter.contains(std::string_view("abc", 2)));
    CHECK(filter.contains(std::vector<std::uint8_t>{'a', 'b'}));
    CHECK(filter.contains(std::array{std::byte{'a'}, std::byte{'b'}}));
    CHECK(!filter.contains(std::string("ab\0", 3)));
    CHECK(filter.insert(-1) && filter.contains(UINT64_MAX) && !filter.contains(UINT32_MAX));
    // The literal 0 is no null pointer here, and an empty view is no integer.
    CHECK(filter.insert(0) && filter.contains(std::uint8_t{0}));
    CHECK(filter.insert(std::string_view()) && filter.contains(""));
}

void a_filter_forgets_after_its_window() {
    auto now = 0ms;
    const auto config = BloomFilterConfig().clock([&] { return now; });
    const auto filter = must(LayeredBloomFilter::try_make(100, 3min, 0.001, config));
    CHECK(filter.insert("order"));
    now = 3min;
    CHECK(filter.contains("order"));
    now = 4min;
    CHECK(!filter.contains("order") && filter.insert("order"));
    CHECK(filter.memory_bytes() > 0 && filter.lost_keys() == 0);
}

void each_refusal_has_its_reason_and_time() {
    auto now = 0ms;
    const auto limiter = must(KeyLimiter::try_make(one_key().quota({1.0, 0.0}).window(3h).clock([&] { return now; })));
    const auto first = limiter.check("alice", "phone");
    CHECK(first && first.reason() == Reason::Active && !first.retry_after());
    const auto second = limiter.check("alice", "laptop");
    CHECK(!second && second.reason() == Reason::KeyLimit && second.retry_after() == 4h);
    CHECK(limiter.forget("alice", "phone") && !limiter.forget("alice", "phone"));
    const auto third = limiter.check("alice", "laptop");
    CHECK(!third && third.reason() == Reason::Quota && third.retry_after() == 1h);
    now = 1h;
    CHECK(limiter.check("alice", "laptop") && limiter.check("\xff", 1));
    CHECK(limiter.check(3, 1).reason() == Reason::TooManyTenants);
    CHECK(limiter.tenants() == 2 && limiter.refused_for_room() == 1 && limiter.memory_bytes() > 2);
}

void a_clock_lives_as_long_as_its_owner() {
    const auto now = std::make_shared<std::chrono::milliseconds>(0);
    auto limiter = must(KeyLimiter::try_make(one_key().clock([now] { return *now; })));
    auto filter = must(LayeredBloomFilter::try_make(9, 1h, 0.01, BloomFilterConfig().clock([now] { return *now; })));
    CHECK(limiter.check(1, 1) && filter.insert(1));
    {
        const auto moved_limiter = std::move(limiter);
        const auto moved_filter = std::move(filter);
        *now = 2h;
        CHECK(now.use_count() == 3 && moved_limiter.check(1, 2) && moved_filter.insert(1));
    }
    CHECK(now.use_count() == 1);
    CHECK(filter.insert(1) && !filter.contains(1) && filter.memory_bytes() == 0 && filter.lost_keys() == 0);
    CHECK(limiter.check(1, 3) && limiter.check(1, 3).reason() == Reason::Fault && !limiter.forget(1, 2));
    CHECK(limiter.tenants() == 0 && limiter.memory_bytes() == 0 && limiter.refused_for_room() == 0);
    CHECK(limiter.try_snapshot().status() == Status::NullPointer);
    CHECK(limiter.try_save("").status() == Status::NullPointer);
    CHECK(must(KeyLimiter::try_make(one_key().clock(nullptr))).check(1, 1).reason() == Reason::Active);
}

template <class T>
bool fails(const tollgate::Result<T>& result, Status status, const std::string& start) {
    return result.status() == status && result.failure().message().substr(0, start.size()) == start;
}

void filter_and_limiter_name_a_refused_setting() {
    const Status range = Status::OutOfRange;
    CHECK(fails(LayeredBloomFilter::try_make(1, -1h, 0.01), range, "window = 0"));
    CHECK(fails(LayeredBloomFilter::try_make(1, 1h, 2), range, "false_positive_rate = 2:"));
    CHECK(fails(LayeredBloomFilter::try_make(1, 1h, 0.01, BloomFilterConfig().max_memory_bytes(5)), range,
                "max_memory_bytes = 5:"));
    CHECK(fails(KeyLimiter::try_make({}), range, "key_limit = unset:"));
    CHECK(fails(KeyLimiter::try_make(one_key().max_memory_bytes(5)), range, "max_memory_bytes = 5:"));
    CHECK(KeyLimiter::try_make(one_key().quota({1.0, 2.0})).status() == range);
}

void a_file_may_be_missing_but_not_damaged(const std::string& path) {
    const auto limiter = must(KeyLimiter::try_restore_file(one_key(), path));
    CHECK(limiter.check("alice", 1) && limiter.check("bob", 1) && limiter.try_save(path));
    const auto again = must(KeyLimiter::try_restore_file(one_key(), path));
    CHECK(!again.check("alice", 2) && again.check("alice", 1));
    const auto smaller = must(KeyLimiter::try_restore(one_key().max_tenants(1), must(again.try_snapshot()).bytes()));
    CHECK(smaller.restored().principals_left_out == 1 && smaller.restored().keys_left_out == 1);

    CHECK(fails(KeyLimiter::try_restore_file({}, path), Status::OutOfRange, "key_limit"));
    CHECK(fails(KeyLimiter::try_restore_file(one_key(), path + "/below"), Status::Io, path + "/below: "));
    CHECK(fails(limiter.try_save(path + "/below"), Status::Io, path + "/below: "));
    CHECK(limiter.try_save(path + '\0').status() == Status::Io);
    CHECK(limiter.try_save(path + "\xff").status() == Status::NotUtf8);
    CHECK(truncate(path.c_str(), 50) == 0);
    CHECK(fails(KeyLimiter::try_restore_file(one_key(), path), Status::Damaged, path + ": "));
    CHECK(KeyLimiter::try_restore(one_key(), {}).status() == Status::Damaged);
    CHECK(std::remove(path.c_str()) == 0);
}

void many_keys_of_each_type() {
    using Answers = std::vector<bool>;
    auto filter = must(LayeredBloomFilter::try_make(100, 1h, 1e-6));
    CHECK(filter.insert_many(std::vector<std::string>{"a", "b", "a"}) == Answers{true, true, false});
    CHECK(filter.insert_many(std::array{7, 7}) == Answers{true, false});
    const KeyView mixed[] = {"b", 7, "7"};
    CHECK(filter.contains_many(mixed) == Answers{true, true, false});
    CHECK(filter.insert_many(std::vector<int>()).empty() && filter.estimated_keys() == 3);
    const auto moved = std::move(filter);
    CHECK(filter.insert_many(mixed) == Answers(3, true) && filter.contains_many(mixed) == Answers(3, false));
    CHECK(filter.try_snapshot().status() == Status::NullPointer);
}

void many_keys_span_several_chunks() {
    std::vector<int> keys;
    for (int key = 0; key < 1000; key++) {
        keys.push_back(key % 3 == 0 ? 0 : key);
    }
    const auto filter = must(LayeredBloomFilter::try_make(10'000, 1h, 1e-6));
    auto limiter = must(KeyLimiter::try_make(one_key().key_limit(401)));
    const auto are_new = filter.insert_many(keys);
    const auto verdicts = limiter.check_many("acme", keys);
    CHECK(are_new.size() == keys.size() && verdicts.size() == keys.size());
    for (std::size_t index = 0; index < keys.size(); index++) {
        CHECK(are_new[index] == (index == 0 || index % 3 != 0));
        CHECK(verdicts[index].reason() == (keys[index] < 600 ? Reason::Active : Reason::KeyLimit));
    }
    CHECK(limiter.check_many(7, std::vector<std::string>{"", "a"})[1] && limiter.is_active(7, ""));
    CHECK(limiter.check_many(7, std::vector<int>()).empty());
    const auto insertions = limiter.insert_many(7, keys);
    CHECK(insertions.size() == keys.size() && insertions[1].outcome == Outcome::New);
    CHECK(insertions[999].outcome == Outcome::Repeat && insertions[998].outcome == Outcome::Refused);
    const auto moved = std::move(limiter);
    CHECK(limiter.check_many(7, keys).back().reason() == Reason::Fault);
}

/// The words of a stream. Each step of its iterator overwrites the last word.
struct Words {
    std::istringstream text;
    std::istream_iterator<std::string> begin() { return std::istream_iterator<std::string>(text); }
    std::istream_iterator<std::string> end() { return {}; }
};

void many_keys_come_from_any_range() {
    using Answers = std::vector<bool>;
    const auto filter = must(LayeredBloomFilter::try_make(1000, 1h, 1e-6));
    const auto limiter = must(KeyLimiter::try_make(one_key().key_limit(2)));
    CHECK(filter.insert_many(std::set<std::string>{"a", "b"}) == Answers{true, true});
    CHECK(filter.contains_many(std::forward_list<const char*>{"b", "c"}) == Answers{true, false});
    CHECK(filter.insert_many({"a", 7}) == Answers{false, true});
    CHECK(limiter.check_many(1, std::set<int>{1, 2, 3}).back().reason() == Reason::KeyLimit);
    CHECK(limiter.insert_many(1, {2}).front().outcome == Outcome::Repeat);

    std::string text;
    for (int word = 0; word < 300; word++) {
        text += "word-" + std::to_string(word) + " ";
    }
    CHECK(filter.insert_many(Words{std::istringstream(text)}) == Answers(300, true));
    CHECK(filter.contains("word-0") && filter.contains("word-299"));
#if __cplusplus >= 202002L
    // This view is not const, has no size, and yields temporary strings.
    auto odd_words = std::views::iota(0, 300) | std::views::filter([](int word) { return word % 2 == 1; }) |
                     std::views::transform([](int word) { return "word-" + std::to_string(word); });
    CHECK(filter.contains_many(odd_words) == Answers(150, true));
#endif
}

void a_tenant_has_its_own_limits() {
    const auto limiter = must(KeyLimiter::try_make(one_key().quota({4.0, 1.0}).clock([] { return 0ms; })));
    CHECK(limiter.try_set_key_limit("alice", 3) && limiter.check("alice", 1));
    CHECK(limiter.remaining("alice") == 2 && limiter.remaining("bob") == 1);
    CHECK(limiter.try_set_key_limit(7, tollgate::no_key_limit) && limiter.remaining(7) == 4);
    CHECK(limiter.try_set_quota(7, {100.0, 0.5}) && limiter.remaining(7) == 50);
    CHECK(limiter.try_set_unlimited(7) && limiter.remaining(7) == tollgate::no_key_limit);
    CHECK(fails(limiter.try_set_quota(7, {1.0, 2.0}), Status::OutOfRange, "burst = 2:"));
    CHECK(fails(limiter.try_set_key_limit("bob", 2), Status::Full, "tenants with their own limits"));
    limiter.clear_quota(7);
    limiter.clear_key_limit("alice");
    CHECK(limiter.remaining(7) == 4 && limiter.check("alice", 2).reason() == Reason::KeyLimit);
}

void a_reset_frees_a_tenant_and_is_saved(const std::string& path) {
    const auto config = one_key().key_limit(500).quota({500.0, 1.0}).clock([] { return 0ms; });
    const auto limiter = must(KeyLimiter::try_make(config));
    CHECK(limiter.check("bob", 1) && !limiter.is_active("alice", 1));
    const auto bytes = limiter.memory_bytes();
    for (int key = 0; key < 500; key++) {
        CHECK(limiter.check("alice", key) && limiter.is_active("alice", key));
    }
    limiter.reset("alice");
    CHECK(!limiter.is_active("alice", 1) && limiter.memory_bytes() == bytes && limiter.try_save(path));
    const auto again = must(KeyLimiter::try_restore_file(config, path));
    CHECK(!again.is_active("alice", 1) && again.remaining("alice") == 500 && again.is_active("bob", 1));
    CHECK(std::remove(path.c_str()) == 0);
}

void the_defaults_change() {
    const auto limiter = must(KeyLimiter::try_make(one_key()));
    limiter.set_default_key_limit(9);
    CHECK(limiter.remaining("alice") == 9);
    CHECK(limiter.try_set_default_quota({10.0, 0.5}) && limiter.remaining("alice") == 5);
    CHECK(fails(limiter.try_set_default_quota({1.0, 2.0}), Status::OutOfRange, "burst = 2:"));
    limiter.clear_default_quota();
    limiter.set_default_key_limit(tollgate::no_key_limit);
    CHECK(limiter.remaining("alice") == tollgate::no_key_limit);
}

void a_filter_opens_only_a_filters_file(const std::string& path) {
    const auto restore = [&] { return LayeredBloomFilter::try_restore_file(100, 1h, 0.01, path); };
    const auto filter = must(restore());
    CHECK(filter.insert("order") && filter.try_save(path));
    CHECK(fails(KeyLimiter::try_restore_file(one_key(), path), Status::Damaged,
                path + ": this is a snapshot of a LayeredBloomFilter"));
    CHECK(!must(restore()).insert("order"));
    CHECK(fails(LayeredBloomFilter::try_restore_file(0, 1h, 0.01, path), Status::OutOfRange, "expected_keys"));
    CHECK(fails(filter.try_save(path + "/below"), Status::Io, path + "/below: "));
    CHECK(truncate(path.c_str(), 50) == 0);
    CHECK(fails(restore(), Status::Damaged, path + ": the snapshot is cut"));
    CHECK(must(KeyLimiter::try_make(one_key())).try_save(path));
    CHECK(fails(restore(), Status::Damaged, path + ": this is a snapshot of a KeyLimiter"));
    CHECK(std::remove(path.c_str()) == 0);
}

// src/tests/saved_filter.rs lists the sample's keys.
void a_filter_from_rust_has_the_same_keys() {
    const std::string source = __FILE__;
    const std::string path = source.substr(0, source.rfind('/')) + "/../compat/filter-1/908509d0-filter.tollgate";
    std::chrono::milliseconds now = 30min; // the time of the save
    const auto config = BloomFilterConfig().clock([&] { return now; });
    const auto filter = must(LayeredBloomFilter::try_restore_file(1000, 1h, 0.001, path, config));
    CHECK(filter.contains(199) && !filter.contains(200) && filter.contains(-1) && filter.contains("zo\xc3\xab"));
    std::array<std::uint8_t, 4> v4{};
    std::array<std::uint8_t, 16> v6{};
    CHECK(inet_pton(AF_INET, "192.0.2.1", v4.data()) == 1 && filter.contains(v4));
    CHECK(inet_pton(AF_INET6, "2001:db8::1", v6.data()) == 1 && filter.contains(v6));
    now += 1h;
    CHECK(filter.estimated_keys() == 5);
}

void a_limiter_tells_new_keys_and_lists_its_tenants() {
    const KeyLimiter limiter = *KeyLimiter::try_make(one_key().max_tenants(3));
    const std::string hashed(1025, 'x');
    CHECK(limiter.insert("alice", 1).outcome == Outcome::New && limiter.insert(7, 1).outcome == Outcome::New);
    CHECK(limiter.insert(hashed, 1).outcome == Outcome::New);
    const auto [verdict, outcome] = limiter.insert("alice", 1);
    CHECK(verdict && outcome == Outcome::Repeat);
    const auto refused = limiter.insert("alice", 2);
    CHECK(refused.outcome == Outcome::Refused && !refused.verdict && refused.verdict.reason() == Reason::KeyLimit);
    CHECK(limiter.try_usage("alice")->refusals == 1 && limiter.try_usage(hashed)->active_keys == 1);
    CHECK(KeyLimiter::adopt(nullptr).try_usage("alice").status() == Status::NullPointer);
    const tollgate::TenantName expected[] = {std::monostate(), std::uint64_t{7}, std::string_view("alice")};
    unsigned listed = 0;
    limiter.for_each_tenant([&](const tollgate::TenantName& name, const tollgate::TenantUsage& usage) {
        CHECK(name == expected[name.index()] && usage.remaining == 0);
        listed += 1u << name.index();
    });
    CHECK(listed == 7);
}

#if TOLLGATE_HAS_EXCEPTIONS
void throwing_forms_do_the_same(const std::string& path) {
    const LayeredBloomFilter filter(100, 1h, 0.01);
    CHECK(filter.insert(1));
    filter.save(path);
    CHECK(LayeredBloomFilter::restore_file(100, 1h, 0.01, path).contains(1));
    CHECK(LayeredBloomFilter::restore(100, 1h, 0.01, filter.snapshot().bytes()).contains(1));
    const KeyLimiter limiter(one_key());
    limiter.set_key_limit("bob", 9);
    limiter.set_quota("bob", {5.0, 1.0});
    CHECK(limiter.remaining("bob") == 5 && limiter.usage("bob").key_limit == 9);
    CHECK(limiter.usage("bob").has_own_quota && !limiter.usage("alice").has_own_key_limit);
    limiter.set_unlimited("bob");
    CHECK(limiter.remaining("bob") == 9);
    limiter.set_default_quota({3.0, 1.0});
    CHECK(limiter.usage("alice").per_hour > 2.0);
    CHECK(limiter.check("alice", 1));
    limiter.save(path);
    CHECK(!KeyLimiter::restore_file(one_key(), path).check("alice", 2));
    CHECK(!KeyLimiter::restore(one_key(), limiter.snapshot().bytes()).check("alice", 2));
    try {
        limiter.save(path + "/below");
        CHECK(false);
    } catch (const tollgate::Error& error) {
        CHECK(error.status() == Status::Io);
    }
    CHECK(std::remove(path.c_str()) == 0);
}
#endif

} // namespace

void filter_and_limiter() {
    const char* const scratch = std::getenv("TOLLGATE_SMOKE_FILE");
    CHECK(scratch != nullptr);
    const std::string path = std::string(scratch) + ".limiter";
    keys_of_each_type();
    a_filter_forgets_after_its_window();
    each_refusal_has_its_reason_and_time();
    a_clock_lives_as_long_as_its_owner();
    filter_and_limiter_name_a_refused_setting();
    a_file_may_be_missing_but_not_damaged(path);
    many_keys_of_each_type();
    many_keys_span_several_chunks();
    many_keys_come_from_any_range();
    a_tenant_has_its_own_limits();
    a_reset_frees_a_tenant_and_is_saved(path);
    the_defaults_change();
    a_limiter_tells_new_keys_and_lists_its_tenants();
    a_filter_opens_only_a_filters_file(path);
    a_filter_from_rust_has_the_same_keys();
#if TOLLGATE_HAS_EXCEPTIONS
    throwing_forms_do_the_same(path);
#endif
}
