/*
 * Tollgate for C++17 and later: the objects of tollgate.h as types that free themselves. There is
 * only this header; link the same library.
 *
 * SPDX-License-Identifier: Apache-2.0
 *
 *     tollgate::LayeredBloomFilter seen(1'000'000, 1h, 0.001);
 *     if (seen.insert(order)) { ... it is new ... }
 *
 *     tollgate::KeyLimiter devices(tollgate::KeyLimiterConfig().key_limit(3));
 *     if (!devices.check("alice", device)) { ... refuse ... }
 *
 * These two read the clock and clean up by themselves. The limiter uses the Engine, which has
 * sources and statistics. Its caller passes the time, calls sweep, and repeats a call that answers
 * Kind::Stale with a new handle.
 *
 * Failures. Each function that can fail comes twice: `name` throws tollgate::Error, `try_name`
 * returns a tollgate::Result. Without exceptions (-fno-exceptions, or TOLLGATE_NO_EXCEPTIONS
 * defined before this header) there is only `try_name`. Functions that can't fail are noexcept. If
 * there is no memory, std::bad_alloc is thrown, as usual in C++.
 *
 * These types work without an Engine: WindowedRate (how fast do events come), TokenBucket and Gcra
 * (how long must this one wait), DispatchEstimator (how much to read).
 *
 * Memory. The calls that decide (insert, check, track, track_many, touch, remember, contains,
 * is_live) are noexcept, and this header allocates nothing for them. The library may allocate when
 * it records an ID or cleans up, and at a thread's first call. insert_many and contains_many
 * allocate their answers.
 *
 * Threads. Any number of threads may call const functions at once. That is everything except
 * moving, releasing and destroying an object. Settings, such as a Config, are plain values. A
 * Snapshot never changes.
 *
 * Ownership. Plain values are copied, all other objects are moved. An object that was moved from
 * may be destroyed and assigned to. Its calls answer like the C functions for NULL:
 * Status::NullPointer, Kind::Fault, false, 0 or NaN. But insert, insert_many, check and remaining
 * let each key pass.
 *
 * Times are of the type tollgate::Time. Strings are UTF-8, except that a KeyView takes any bytes.
 */

#ifndef TOLLGATE_HPP
#define TOLLGATE_HPP

#if defined(_MSVC_LANG) ? _MSVC_LANG < 201703L : __cplusplus < 201703L
#error "tollgate.hpp needs C++17 or later; tollgate.h serves older ones"
#endif

#include "tollgate.h"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <functional>
#include <iterator>
#include <memory>
#include <optional>
#include <ratio>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#if !defined(TOLLGATE_NO_EXCEPTIONS) && (defined(__cpp_exceptions) || defined(_CPPUNWIND))
#define TOLLGATE_HAS_EXCEPTIONS 1
#include <stdexcept>
#else
#define TOLLGATE_HAS_EXCEPTIONS 0
#endif

// X11's headers define this macro.
#pragma push_macro("Status")
#undef Status

namespace tollgate {
// With and without exceptions the types differ. A program may have parts of both kinds, so each
// kind has its own names for the linker.
#if TOLLGATE_HAS_EXCEPTIONS
inline namespace throwing {
#else
inline namespace nonthrowing {
#endif

/// The version of the C ABI that this header was written for.
inline constexpr std::uint32_t header_abi_version = TOLLGATE_ABI_VERSION;

/// Returns the version of the C ABI that the library was built with. On start, compare it with
/// header_abi_version.
[[nodiscard]] inline std::uint32_t abi_version() noexcept {
    return tollgate_abi_version();
}

/// Returns the release of the library, such as "0.1.0".
[[nodiscard]] inline std::string_view version() noexcept {
    return tollgate_version();
}

// ---- Failures

/// Why a call failed. The numbers are those of tollgate_status, and are never reused.
enum class Status : std::int32_t {
    /// The call succeeded.
    Ok = TOLLGATE_STATUS_OK,
    /// The object was moved from.
    NullPointer = TOLLGATE_STATUS_NULL_POINTER,
    /// A string is not UTF-8.
    NotUtf8 = TOLLGATE_STATUS_NOT_UTF8,
    /// A value is out of its range. The message names the value and the range.
    OutOfRange = TOLLGATE_STATUS_OUT_OF_RANGE,
    /// There is no room left, because of max_principals or max_memory_bytes, or in the system.
    Full = TOLLGATE_STATUS_FULL,
    /// The handle is stale, because its principal was idle for a window and was dropped. Intern the
    /// name again.
    Stale = TOLLGATE_STATUS_STALE,
    /// The library had an internal error. The engine stays usable.
    Fault = TOLLGATE_STATUS_FAULT,
    /// A file could not be read or written. The message names the file and says why.
    Io = TOLLGATE_STATUS_IO,
    /// The bytes are no snapshot, or a snapshot that is cut or damaged. The message says which.
    /// Start with an empty engine.
    Damaged = TOLLGATE_STATUS_DAMAGED,
};

/// Returns the text of a status.
[[nodiscard]] inline std::string_view to_string(Status status) noexcept {
    return tollgate_status_text(static_cast<std::int32_t>(status));
}

/// Why a call failed: a status other than Ok, and the library's message.
class Failure {
public:
    explicit Failure(Status status, std::string text = {}) noexcept : status_(status), text_(std::move(text)) {}

    [[nodiscard]] Status status() const noexcept { return status_; }

    /// Returns the library's message, such as "layers = 2: must be 3 to 64", or else the text of
    /// the status. It is one line, and lives as long as this object.
    [[nodiscard]] std::string_view message() const noexcept {
        return text_.empty() ? to_string(status_) : std::string_view(text_);
    }

private:
    Status status_;
    std::string text_;
};

#if TOLLGATE_HAS_EXCEPTIONS
/// The exception that throwing functions throw. what() is Failure::message().
class Error : public std::runtime_error {
public:
    explicit Error(const Failure& failure)
        : std::runtime_error(std::string(failure.message())), status_(failure.status()) {}

    [[nodiscard]] Status status() const noexcept { return status_; }

private:
    Status status_;
};
#endif

/// Holds a T, or the reason why there is none. Without a T, `*` and `->` are undefined, as with
/// std::optional. With one, failure() is.
template <class T>
class [[nodiscard]] Result {
public:
    Result(T value) noexcept(std::is_nothrow_move_constructible_v<T>)
        : held_(std::in_place_index<0>, std::move(value)) {}
    Result(Failure failure) noexcept : held_(std::in_place_index<1>, std::move(failure)) {}

    [[nodiscard]] bool ok() const noexcept { return held_.index() == 0; }
    explicit operator bool() const noexcept { return ok(); }

    T& operator*() & noexcept { return *std::get_if<0>(&held_); }
    const T& operator*() const& noexcept { return *std::get_if<0>(&held_); }
    T&& operator*() && noexcept { return std::move(*std::get_if<0>(&held_)); }
    T* operator->() noexcept { return std::get_if<0>(&held_); }
    const T* operator->() const noexcept { return std::get_if<0>(&held_); }

    [[nodiscard]] const Failure& failure() const noexcept { return *std::get_if<1>(&held_); }

    /// Returns Status::Ok, or the status of the failure.
    [[nodiscard]] Status status() const noexcept { return ok() ? Status::Ok : failure().status(); }

#if TOLLGATE_HAS_EXCEPTIONS
    /// Returns the T, or throws Error if there is none.
    T value() && {
        if (!ok()) {
            throw Error(failure());
        }
        return std::move(**this);
    }
#endif

private:
    std::variant<T, Failure> held_;
};

/// The result of a call that returns nothing: success, or a failure.
template <>
class [[nodiscard]] Result<void> {
public:
    Result() noexcept = default;
    Result(Failure failure) noexcept : failure_(std::move(failure)) {}

    [[nodiscard]] bool ok() const noexcept { return !failure_; }
    explicit operator bool() const noexcept { return ok(); }
    [[nodiscard]] const Failure& failure() const noexcept { return *failure_; }
    [[nodiscard]] Status status() const noexcept { return ok() ? Status::Ok : failure_->status(); }

#if TOLLGATE_HAS_EXCEPTIONS
    /// Throws Error if the call failed.
    void value() const {
        if (!ok()) {
            throw Error(*failure_);
        }
    }
#endif

private:
    std::optional<Failure> failure_;
};

// ---- Values

/// A moment, in milliseconds since any origin. Keep to one origin for each object.
///
/// It is made from a time_point of any clock, or from a duration since an origin of your own. Finer
/// units are cut to milliseconds. Moments before the origin count as the origin.
///
/// Use one clock for each engine: steady_clock, or system_clock if snapshots outlive the machine's
/// uptime. If a moment is a window later than the last one, all IDs are forgotten. An engine
/// survives wrong times: see "Time" in tollgate.h.
class Time {
public:
    template <class Rep, class Period>
    constexpr Time(std::chrono::duration<Rep, Period> since_origin) noexcept
        : ms_(since_origin.count() > 0
                  ? std::chrono::duration_cast<std::chrono::duration<std::uint64_t, std::milli>>(since_origin).count()
                  : 0) {
        static_assert(!std::chrono::treat_as_floating_point<Rep>::value, "cast to whole milliseconds first");
    }

    template <class Clock, class Duration>
    constexpr Time(std::chrono::time_point<Clock, Duration> moment) noexcept : Time(moment.time_since_epoch()) {}

    /// Creates a moment from a number of milliseconds.
    [[nodiscard]] static constexpr Time from_ms(std::uint64_t ms) noexcept { return Time(ms); }

    [[nodiscard]] constexpr std::uint64_t ms() const noexcept { return ms_; }

private:
    constexpr explicit Time(std::uint64_t ms) noexcept : ms_(ms) {}

    std::uint64_t ms_;
};

/// The handle of a principal, a plain number that can be copied and kept. It is good until the
/// principal was idle for a window and was swept. A default-constructed handle is stale.
class Principal {
public:
    constexpr Principal() noexcept = default;
    constexpr explicit Principal(std::uint32_t raw) noexcept : raw_(raw) {}

    /// Returns the number that the C functions take.
    [[nodiscard]] constexpr std::uint32_t raw() const noexcept { return raw_; }

    /// Returns true for the gate that all principals beyond max_principals share. That handle is
    /// never stale. Do not keep it: there may be room when the name is interned again.
    [[nodiscard]] constexpr bool is_overflow() const noexcept { return raw_ == TOLLGATE_PRINCIPAL_OVERFLOW; }

    friend constexpr bool operator==(Principal a, Principal b) noexcept { return a.raw_ == b.raw_; }
    friend constexpr bool operator!=(Principal a, Principal b) noexcept { return a.raw_ != b.raw_; }

private:
    std::uint32_t raw_ = 0;
};

/// What was decided. The numbers are those of tollgate_kind, and are never reused.
enum class Kind : std::uint8_t {
    /// The ID was seen within the window. Let it pass.
    Known = TOLLGATE_KIND_KNOWN,
    /// The ID is new. The quota was charged, and the ID is remembered from now on. Let it pass.
    Admitted = TOLLGATE_KIND_ADMITTED,
    /// The ID is new, and the quota is spent or the key limit is reached. Nothing was charged or
    /// remembered. Refuse it.
    Throttled = TOLLGATE_KIND_THROTTLED,
    /// The handle is stale, because its principal was idle for a window and was dropped. Intern the
    /// name again and repeat the call.
    Stale = TOLLGATE_KIND_STALE,
    /// The ID is new, and nothing was changed. Only Engine::touch answers this.
    New = TOLLGATE_KIND_NEW,
    /// The engine was moved from or failed inside. Let the ID pass, and count the fault.
    Fault = TOLLGATE_KIND_FAULT,
};

/// Why a new key is refused. The numbers are those of tollgate_reason, and are never reused.
enum class Refusal : std::uint8_t {
    /// The quota is spent, or the source must leave the rest to others.
    Quota = TOLLGATE_REASON_QUOTA,
    /// The key limit is reached, or the source must leave the rest to others.
    KeyLimit = TOLLGATE_REASON_KEY_LIMIT,
    /// The key limit has room, but the engine's memory is full. Raise max_memory_bytes.
    Memory = TOLLGATE_REASON_MEMORY,
    /// The name found no room, and shares a quota and a key limit with all such names. Raise
    /// max_principals, and max_memory_bytes with it.
    Overflow = TOLLGATE_REASON_OVERFLOW,
};

/// The answer to one ID, in a 64-bit word.
class [[nodiscard]] Decision {
public:
    /// Creates a Fault, so that an array of decisions can be made before track_many fills it.
    constexpr Decision() noexcept = default;

    /// Creates a decision from the word that the C functions return.
    constexpr explicit Decision(std::uint64_t packed) noexcept : packed_(packed) {}

    [[nodiscard]] constexpr std::uint64_t packed() const noexcept { return packed_; }
    [[nodiscard]] constexpr Kind kind() const noexcept { return static_cast<Kind>(packed_ & 0xff); }

    [[nodiscard]] constexpr bool known() const noexcept { return kind() == Kind::Known; }
    [[nodiscard]] constexpr bool admitted() const noexcept { return kind() == Kind::Admitted; }
    [[nodiscard]] constexpr bool throttled() const noexcept { return kind() == Kind::Throttled; }
    [[nodiscard]] constexpr bool stale() const noexcept { return kind() == Kind::Stale; }

    /// Returns how long a throttled caller should wait before the next try, from 1 ms to
    /// max_throttle. Returns nothing for other kinds.
    [[nodiscard]] constexpr std::optional<std::chrono::milliseconds> retry_after() const noexcept {
        if (!throttled()) {
            return std::nullopt;
        }
        return std::chrono::milliseconds(static_cast<std::int64_t>(packed_ >> 32));
    }

    friend constexpr bool operator==(Decision a, Decision b) noexcept { return a.packed_ == b.packed_; }
    friend constexpr bool operator!=(Decision a, Decision b) noexcept { return a.packed_ != b.packed_; }

private:
    std::uint64_t packed_ = TOLLGATE_KIND_FAULT;
};

/// How many new IDs may pass per hour, and how many of them at once.
struct Quota {
    /// New IDs per hour, above 0. A rate of 0.5 is one every two hours.
    double per_hour;
    /// From 0 (evenly spaced) to 1 (a window's worth at once).
    double burst;
};

/// The key limit that stands for no limit.
inline constexpr std::uint64_t no_key_limit = TOLLGATE_NO_KEY_LIMIT;

/// The kind of limiter that enforces the quotas of an engine. It decides what a burst means. The
/// numbers are those of tollgate_limiter.
enum class Limiter : std::uint32_t {
    /// Tokens come at the quota's rate, up to the burst. After an idle time a burst passes, and
    /// then IDs at the rate.
    TokenBucket = TOLLGATE_LIMITER_TOKEN_BUCKET,
    /// In any stretch of time that is long enough to refill the burst, at most one burst of IDs
    /// passes. With a burst of 1 that is at most a window's worth in any window.
    Windowed = TOLLGATE_LIMITER_WINDOWED,
};

/// Which time a sample covers, and how it counts. The numbers are those of tollgate_policy.
enum class Policy : std::uint32_t {
    /// Samples follow one another without gaps, from the first event on.
    Grid = TOLLGATE_POLICY_GRID,
    /// A sample starts at its first event, and counts as long as its last event is in the window.
    /// Kafka does this.
    Overlap = TOLLGATE_POLICY_OVERLAP,
    /// The window slides, and the oldest sample counts by the share of it that is still inside. So
    /// the rate never rises without an event.
    Sliding = TOLLGATE_POLICY_SLIDING,
};

/// Refers to bytes that someone else holds, in any contiguous container.
class Bytes {
public:
    constexpr Bytes() noexcept = default;
    constexpr Bytes(const std::uint8_t* data, std::size_t size) noexcept : data_(data), size_(size) {}

    /// Refers to the bytes of a std::vector<std::uint8_t>, a std::string_view, a
    /// std::array<std::byte, N>, a std::span<const std::byte> and so on.
    template <class Container, class Element = std::remove_pointer_t<decltype(std::declval<const Container&>().data())>,
              class = std::enable_if_t<sizeof(Element) == 1 && std::is_trivially_copyable_v<Element> &&
                                       !std::is_same_v<std::remove_cv_t<Element>, bool>>,
              class = decltype(std::declval<const Container&>().size())>
    Bytes(const Container& held) noexcept
        : data_(reinterpret_cast<const std::uint8_t*>(held.data())), size_(held.size()) {}

    [[nodiscard]] constexpr const std::uint8_t* data() const noexcept { return data_; }
    [[nodiscard]] constexpr std::size_t size() const noexcept { return size_; }
    [[nodiscard]] constexpr bool empty() const noexcept { return size_ == 0; }
    [[nodiscard]] constexpr const std::uint8_t* begin() const noexcept { return data_; }
    [[nodiscard]] constexpr const std::uint8_t* end() const noexcept { return data_ + size_; }

private:
    const std::uint8_t* data_ = nullptr;
    std::size_t size_ = 0;
};

/// The calculated size of one principal's filter. Its members are layer_pids, layer_bits,
/// layer_bytes, layers, bytes and false_positive_rate.
using FilterSize = tollgate_filter_size;

/// What a restore kept, and what it left out. Its members are principals, layers,
/// principals_left_out and layers_left_out.
using Restored = tollgate_restored;

/// The counters of one principal, or in Totals of all together.
struct Stats {
    /// Calls whose key was used within the window. They were answered Known.
    std::uint64_t known;
    /// New keys that were charged to the quota. Their calls were answered Admitted.
    std::uint64_t admitted;
    /// Calls refused because the quota was used up. They were answered Throttled. That includes the
    /// refusals under a key limit.
    std::uint64_t throttled;
    /// Keys that were recorded again, without a charge. These are known keys that moved to the
    /// newest layer, and keys that `remember` recorded. If callers race to record the same key
    /// again, each is counted.
    std::uint64_t re_recorded;
    /// New keys that had been forgotten less than a layer period before. If this grows, use a
    /// longer window or more layers.
    std::uint64_t ghost_hits;
    /// Keys remembered now. Exact up to 64, an estimate above. Under a key limit it is exact at any
    /// size.
    std::uint64_t live_pids;
    /// Live layers of the filter. A principal with up to 64 keys needs none. Neither does one under
    /// a key limit.
    std::uint64_t layers;
    /// Bytes held for the principal and its keys.
    std::uint64_t bytes;
    /// How full the newest layer or the exact set is, from 0 to 1. In totals, the highest of any
    /// principal. Races can bring it a little above 1.
    double fill;
    /// The share of new keys that would pass as known now, without a charge. In totals, the highest
    /// of any principal. It is measured on the filter's bits.
    double false_positive_rate;
    /// New keys admitted per hour, over the last window.
    double rate_per_hour;
    /// New keys that may come at once now. Empty without a quota, and in totals.
    std::optional<double> tokens;
    /// The quota in force, in new keys per hour. Empty without a quota, and in totals.
    std::optional<double> quota_per_hour;
};

/// How many new IDs a source brought to its principal recently. `source` is the number that
/// track_from was given. `new_pids` falls to 1/e in the time in which the quota's burst refills.
using Source = tollgate_source;

/// The counters of a whole engine.
struct Totals {
    /// Sums over all principals. The counters include dropped ones.
    Stats stats;
    /// Principals remembered now. The overflow gate does not count.
    std::uint64_t principals;
    /// Times that a principal found no room. There was no slot or no memory for the name, so
    /// `intern` returned the overflow gate.
    std::uint64_t overflow_interns;
    /// Layers that were forgotten early to stay within `max_memory_bytes`. Their keys count as new
    /// again.
    std::uint64_t evicted_layers;
    /// Bytes that the whole engine holds now, never more than `max_memory_bytes`.
    std::uint64_t memory_bytes;
    /// Calls that were ignored as more than a year ahead, and corrections of the clock that the
    /// engine has followed. If this grows, callers use different clocks or units. A leap of over
    /// ten minutes that the engine did not follow at once counts, too.
    std::uint64_t time_jumps;
};

namespace detail {

struct Free {
    void operator()(tollgate_bloom_filter* filter) const noexcept { tollgate_bloom_filter_free(filter); }
    void operator()(tollgate_key_limiter_config* config) const noexcept { tollgate_key_limiter_config_free(config); }
    void operator()(tollgate_key_limiter* limiter) const noexcept { tollgate_key_limiter_free(limiter); }
    void operator()(tollgate_config* config) const noexcept { tollgate_config_free(config); }
    void operator()(tollgate_engine* engine) const noexcept { tollgate_engine_free(engine); }
    void operator()(tollgate_snapshot* snapshot) const noexcept { tollgate_snapshot_free(snapshot); }
    void operator()(tollgate_windowed_rate* rate) const noexcept { tollgate_windowed_rate_free(rate); }
    void operator()(tollgate_token_bucket* bucket) const noexcept { tollgate_token_bucket_free(bucket); }
    void operator()(tollgate_gcra* gcra) const noexcept { tollgate_gcra_free(gcra); }
    void operator()(tollgate_dispatch_estimator* estimator) const noexcept {
        tollgate_dispatch_estimator_free(estimator);
    }
};

template <class Object>
using Owned = std::unique_ptr<Object, Free>;

[[nodiscard]] inline Result<void> done(tollgate_status status) noexcept {
    if (status == TOLLGATE_STATUS_OK) {
        return {};
    }
    return Failure(static_cast<Status>(status));
}

/// Returns decisions as the words that the C functions write.
[[nodiscard]] inline std::uint64_t* words(Decision* decisions) noexcept {
    static_assert(std::is_standard_layout_v<Decision> && sizeof(Decision) == sizeof(std::uint64_t));
    return reinterpret_cast<std::uint64_t*>(decisions);
}

/// Runs `call(error, capacity)` and keeps the error text. Every text fits into 160 bytes and the
/// length of a file's `name`.
template <class Call>
[[nodiscard]] Result<void> with_error_text(std::size_t name, Call call) {
    std::string text(160 + name, '\0');
    const tollgate_status status = call(text.data(), text.size());
    if (status == TOLLGATE_STATUS_OK) {
        return {};
    }
    text.resize(std::strlen(text.c_str()));
    return Failure(static_cast<Status>(status), std::move(text));
}

/// Runs `make(&object, error, capacity)` and owns the object that it creates. Its error text may
/// contain a file's name of length `name`.
template <class T, class Object, class Make>
[[nodiscard]] Result<T> made(Make make, std::size_t name = 0) {
    Object* object = nullptr;
    auto done = with_error_text(name, [&](char* error, std::size_t capacity) { return make(&object, error, capacity); });
    if (!done) {
        return done.failure();
    }
    return T::adopt(object);
}

/// Returns a chrono duration. That is signed, so it only holds half as many milliseconds.
[[nodiscard]] constexpr std::chrono::milliseconds wait(std::uint64_t ms) noexcept {
    const auto most = static_cast<std::uint64_t>(std::chrono::milliseconds::max().count());
    return std::chrono::milliseconds(static_cast<std::int64_t>(ms < most ? ms : most));
}

/// Returns the time to wait after a refused charge, or nothing if the charge was taken.
[[nodiscard]] constexpr std::optional<std::chrono::milliseconds> refusal(std::uint64_t ms) noexcept {
    if (ms == 0) {
        return std::nullopt;
    }
    return wait(ms);
}

[[nodiscard]] inline std::optional<double> number(double value) noexcept {
    // Checks the bits for NaN, because -ffast-math assumes that there is none and drops other
    // checks.
    std::uint64_t bits = 0;
    static_assert(sizeof bits == sizeof value);
    std::memcpy(&bits, &value, sizeof bits);
    if ((bits & 0x7fff'ffff'ffff'ffff) > 0x7ff0'0000'0000'0000) {
        return std::nullopt;
    }
    return value;
}

[[nodiscard]] inline Stats stats(const tollgate_stats& c) noexcept {
    return {c.known,
            c.admitted,
            c.throttled,
            c.re_recorded,
            c.ghost_hits,
            c.live_pids,
            c.layers,
            c.bytes,
            c.fill,
            c.false_positive_rate,
            c.rate_per_hour,
            number(c.tokens),
            number(c.quota_per_hour)};
}

/// A replaced clock, or none. The library keeps its address, so it must not move with its owner.
using SharedClock = std::shared_ptr<std::function<Time()>>;

[[nodiscard]] inline SharedClock share(std::function<Time()> now) {
    return now ? std::make_shared<std::function<Time()>>(std::move(now)) : nullptr;
}

/// The tollgate_clock for a SharedClock.
inline std::uint64_t read_clock(void* context) noexcept {
    return (*static_cast<SharedClock::element_type*>(context))().ms();
}

} // namespace detail

// ---- Objects

/// The settings of a new engine, as a plain value. Setters take any value. If one is out of range,
/// creating the engine fails with a message that names the setting, the value and the range.
class Config {
public:
    /// Sets how long an ID stays known after it last came. Default: one hour.
    Config& window(std::chrono::milliseconds length) noexcept {
        window_ms_ = length.count() > 0 ? static_cast<std::uint64_t>(length.count()) : 0;
        return *this;
    }

    /// Sets the number of layers into which the window is divided. Default: 4.
    Config& layers(std::uint32_t number) noexcept {
        layers_ = number;
        return *this;
    }

    /// Sets the share of never-seen IDs that may be called Known, over all layers together.
    /// Default: 0.001.
    Config& false_positive_rate(double share) noexcept {
        false_positive_rate_ = share;
        return *this;
    }

    /// Sets the quota of principals that have none of their own. Default: no limit.
    Config& default_quota(Quota quota) noexcept {
        default_quota_ = quota;
        return *this;
    }

    /// Removes the default quota again.
    Config& no_default_quota() noexcept {
        default_quota_.reset();
        return *this;
    }

    /// Sets how many keys a principal may have at a time, unless it has a limit of its own: see
    /// Engine::try_set_key_limit. Default: no_key_limit.
    Config& default_key_limit(std::uint64_t keys) noexcept {
        default_key_limit_ = keys;
        return *this;
    }

    /// Sets the kind of limiter that enforces all quotas. Default: Limiter::TokenBucket.
    Config& limiter(Limiter limiter) noexcept {
        limiter_ = limiter;
        return *this;
    }

    /// Sets the longest time that a throttled caller is told to wait. Default: 30 seconds.
    Config& max_throttle(std::chrono::milliseconds wait) noexcept {
        const auto ms = wait.count() > 0 ? static_cast<std::uint64_t>(wait.count()) : 0;
        max_throttle_ms_ = ms < UINT32_MAX ? static_cast<std::uint32_t>(ms) : UINT32_MAX;
        return *this;
    }

    /// Sets how many principals the engine can hold. Further ones share one gate. Default: 10,000.
    Config& max_principals(std::uint32_t number) noexcept {
        max_principals_ = number;
        return *this;
    }

    /// Sets how many bytes of memory the engine may use. Default: 67,108,864. When they are used
    /// up, the oldest layers of the largest principals are dropped early.
    Config& max_memory_bytes(std::uint64_t bytes) noexcept {
        max_memory_bytes_ = bytes;
        return *this;
    }

    /// Promises that the caller's clock never goes back or jumps, like steady_clock. The engine
    /// then takes no time for a correction of the clock. Default: false.
    Config& monotonic_clock(bool is_monotonic) noexcept {
        monotonic_clock_ = is_monotonic;
        return *this;
    }

    /// Sets the seed of the hash. Default: random for each engine. Set it only if a run must be
    /// repeatable: whoever knows the seed can choose IDs that collide.
    Config& seed(std::uint64_t seed) noexcept {
        seed_ = seed;
        return *this;
    }

    /// Calculates the size of a filter that remembers `pids` IDs at once. The IDs are expected to
    /// come evenly over a window. Fails with OutOfRange if a setting is out of range.
    [[nodiscard]] Result<FilterSize> try_size(std::uint64_t pids) const {
        auto config = try_c();
        if (!config) {
            return config.failure();
        }
        FilterSize size{};
        auto done = detail::with_error_text(0, [&](char* error, std::size_t capacity) {
            return tollgate_config_size(config->get(), pids, &size, error, capacity);
        });
        if (!done) {
            return done.failure();
        }
        return size;
    }

#if TOLLGATE_HAS_EXCEPTIONS
    /// Like try_size, but throws.
    [[nodiscard]] FilterSize size(std::uint64_t pids) const { return try_size(pids).value(); }
#endif

private:
    friend class Engine;

    /// Returns these settings as the C functions take them.
    [[nodiscard]] Result<detail::Owned<tollgate_config>> try_c() const {
        detail::Owned<tollgate_config> c(tollgate_config_new());
        auto done = detail::with_error_text(
            0, [&](char* error, std::size_t capacity) { return set(c.get(), error, capacity); });
        if (!done) {
            return done.failure();
        }
        return c;
    }

    tollgate_status set(tollgate_config* c, char* error, std::size_t capacity) const noexcept {
        if (c == nullptr) {
            return TOLLGATE_STATUS_FAULT;
        }
        tollgate_status status = TOLLGATE_STATUS_OK;
        const auto apply = [&](const auto& setting, auto setter) {
            if (setting && status == TOLLGATE_STATUS_OK) {
                status = setter(c, *setting);
            }
        };
        apply(window_ms_, tollgate_config_set_window_ms);
        apply(layers_, tollgate_config_set_layers);
        apply(false_positive_rate_, tollgate_config_set_false_positive_rate);
        apply(max_throttle_ms_, tollgate_config_set_max_throttle_ms);
        apply(max_principals_, tollgate_config_set_max_principals);
        apply(max_memory_bytes_, tollgate_config_set_max_memory_bytes);
        apply(seed_, tollgate_config_set_seed);
        apply(monotonic_clock_, tollgate_config_set_monotonic_clock);
        apply(default_key_limit_, tollgate_config_set_default_key_limit);
        apply(limiter_, [&](tollgate_config* held, Limiter limiter) {
            return tollgate_config_set_limiter(held, static_cast<std::uint32_t>(limiter), error, capacity);
        });
        apply(default_quota_, [&](tollgate_config* held, const Quota& quota) {
            return tollgate_config_set_default_quota(held, quota.per_hour, quota.burst, error, capacity);
        });
        return status;
    }

    std::optional<std::uint64_t> window_ms_;
    std::optional<std::uint32_t> layers_;
    std::optional<double> false_positive_rate_;
    std::optional<Quota> default_quota_;
    std::optional<Limiter> limiter_;
    std::optional<std::uint32_t> max_throttle_ms_;
    std::optional<std::uint32_t> max_principals_;
    std::optional<std::uint64_t> max_memory_bytes_;
    std::optional<std::uint64_t> seed_;
    std::optional<bool> monotonic_clock_;
    std::optional<std::uint64_t> default_key_limit_;
};

/// What an engine remembered at one moment, as bytes. They hold the hash seed, so keep them secret.
class Snapshot {
public:
    /// Returns the bytes, which live as long as this object.
    [[nodiscard]] Bytes bytes() const noexcept {
        std::size_t length = 0;
        const std::uint8_t* data = tollgate_snapshot_bytes(owned_.get(), &length);
        return {data, length};
    }

    /// Writes the bytes into a file, in place of an older one. Whenever the process stops, the file
    /// holds either the old bytes or the new ones, whole. Fails with Io, and the message says why.
    /// The old file is unchanged then, unless only the sync of its folder failed.
    [[nodiscard]] Result<void> try_write(std::string_view path) const {
        return detail::with_error_text(path.size(), [&](char* error, std::size_t capacity) {
            return tollgate_snapshot_write(owned_.get(), path.data(), path.size(), error, capacity);
        });
    }

#if TOLLGATE_HAS_EXCEPTIONS
    /// Like try_write, but throws.
    void write(std::string_view path) const { try_write(path).value(); }
#endif

    /// Returns the C object for C functions. This object still owns it.
    [[nodiscard]] const tollgate_snapshot* handle() const noexcept { return owned_.get(); }

private:
    friend class Engine;
    friend class KeyLimiter;
    friend class LayeredBloomFilter;
    explicit Snapshot(detail::Owned<tollgate_snapshot> owned) noexcept : owned_(std::move(owned)) {}

    detail::Owned<tollgate_snapshot> owned_;
};

struct Restoration;

/// Decides for each principal whether an ID is known, new and admitted, or over the quota.
class Engine {
public:
    /// Creates an engine from settings. Fails with OutOfRange if a setting is out of range.
    [[nodiscard]] static Result<Engine> try_make(const Config& config) {
        return made(config, 0,
                    [](const tollgate_config* c, tollgate_engine** engine, char* error, std::size_t capacity) {
                        return tollgate_engine_new(c, engine, error, capacity);
                    });
    }

    /// Creates an engine that knows what a snapshot holds, for what is left of the window.
    ///
    /// `now` is by the clock of the engine that made the snapshot. The settings may differ from
    /// that engine's. What no longer fits is left out and counted. Set the quotas and key limits of
    /// principals again: a snapshot does not hold them.
    ///
    /// Fails with OutOfRange if a setting is out of range. Fails with Damaged if the bytes are
    /// damaged. In that case, create an empty engine with try_make. Fails with Full if the system
    /// has no memory for the engine.
    [[nodiscard]] static Result<Restoration> try_restore(const Config& config, Bytes snapshot, Time now);

    /// Creates an engine from a file that Snapshot::write wrote. This is like try_restore, but
    /// fails with Io if the file can't be read.
    [[nodiscard]] static Result<Restoration> try_restore_file(const Config& config, std::string_view path, Time now);

    /// Takes over an engine that tollgate_engine_new or a tollgate_engine_restore function gave.
    [[nodiscard]] static Engine adopt(tollgate_engine* engine) noexcept { return Engine(engine); }

    /// Returns the handle of the principal with this name, and creates the principal if there is
    /// none.
    ///
    /// Beyond max_principals, is_overflow() is true for the handle, unless the name has a key limit
    /// of its own. A name keeps its handle until the principal was idle for a window and was swept.
    /// Fails with NotUtf8 if the name is not UTF-8.
    [[nodiscard]] Result<Principal> try_intern(std::string_view name, Time now) const noexcept {
        std::uint32_t raw = 0;
        const auto status = tollgate_intern(owned_.get(), name.data(), name.size(), now.ms(), &raw);
        if (status != TOLLGATE_STATUS_OK) {
            return Failure(static_cast<Status>(status));
        }
        return Principal(raw);
    }

    /// Returns true if the handle still stands for its principal.
    [[nodiscard]] bool is_live(Principal principal) const noexcept {
        return tollgate_is_live(owned_.get(), principal.raw());
    }

    /// Turns any bytes into a key or a source. The hash uses the engine's secret seed, so strangers
    /// cannot make two keys collide. The same bytes give the same key after a restore.
    [[nodiscard]] std::uint64_t key_of(std::string_view bytes) const noexcept {
        return tollgate_key_of(owned_.get(), bytes.data(), bytes.size());
    }

    /// Decides about one ID. The answer is Known, Admitted, Throttled, Stale or Fault.
    Decision track(Principal principal, std::uint64_t pid, Time now) const noexcept {
        return Decision(tollgate_track(owned_.get(), principal.raw(), pid, now.ms()));
    }

    /// Decides about one ID that comes from a source within the principal. The answer is like that
    /// of track.
    ///
    /// A source is any number, such as a hash of the caller's address. Sources share the quota. One
    /// that brought many new IDs recently has to leave as many for the others.
    Decision track_from(Principal principal, std::uint64_t source, std::uint64_t pid, Time now) const noexcept {
        return Decision(tollgate_track_from(owned_.get(), principal.raw(), source, pid, now.ms()));
    }

    /// Decides about `count` keys, and writes as many decisions. The answers are those of one track
    /// for each key, in order, but they come faster. A key that can't be decided gets a Fault.
    void track_many(Principal principal, const std::uint64_t* keys, std::size_t count, Time now,
                    Decision* decisions) const noexcept {
        tollgate_track_many(owned_.get(), principal.raw(), keys, count, now.ms(), detail::words(decisions));
    }

    /// Does the same as track_many for keys that all come from one source. The answers are those of
    /// track_from.
    void track_many_from(Principal principal, std::uint64_t source, const std::uint64_t* keys, std::size_t count,
                         Time now, Decision* decisions) const noexcept {
        tollgate_track_many_from(owned_.get(), principal.raw(), source, keys, count, now.ms(),
                                 detail::words(decisions));
    }

    /// Looks for an ID, but does not admit it if it is new. The answer is Known, New, Stale or
    /// Fault.
    ///
    /// This is for callers that check something else before a new ID is charged. A known ID is
    /// recorded again when that is due. A new one changes nothing.
    Decision touch(Principal principal, std::uint64_t pid, Time now) const noexcept {
        return Decision(tollgate_touch(owned_.get(), principal.raw(), pid, now.ms()));
    }

    /// Records an ID without charging it. The answer is Known, Stale or Fault.
    Decision remember(Principal principal, std::uint64_t pid, Time now) const noexcept {
        return Decision(tollgate_remember(owned_.get(), principal.raw(), pid, now.ms()));
    }

    /// Ends an active key, such as a session at its logout. Its place under the key limit is free
    /// at once. Returns false if it did nothing: see tollgate_forget.
    bool forget(Principal principal, std::uint64_t key, Time now) const noexcept {
        return tollgate_forget(owned_.get(), principal.raw(), key, now.ms());
    }

    /// Returns why track would refuse a key, or with a source track_from. Ask after a Throttled,
    /// with the same arguments. Returns nothing if the key would pass by now. Changes nothing.
    [[nodiscard]] std::optional<Refusal> refusal(Principal principal, std::optional<std::uint64_t> source,
                                                 std::uint64_t key, Time now) const noexcept {
        const auto why = tollgate_refusal(owned_.get(), principal.raw(), source ? &*source : nullptr, key, now.ms());
        if (why == TOLLGATE_REASON_NONE) {
            return std::nullopt;
        }
        return static_cast<Refusal>(why);
    }

    /// Returns true if the ID is known, and false for a stale handle. Changes nothing.
    [[nodiscard]] bool contains(Principal principal, std::uint64_t pid, Time now) const noexcept {
        return tollgate_contains(owned_.get(), principal.raw(), pid, now.ms());
    }

    /// Returns the time until track would admit a new key, if `ahead` others are admitted first and
    /// no more come. 0 means at once. Nothing is charged or counted, and the call does not wait.
    /// Fails with Stale if the handle is stale.
    [[nodiscard]] Result<std::chrono::milliseconds> try_wait_ms(Principal principal, std::uint32_t ahead,
                                                                Time now) const noexcept {
        std::uint64_t ms = 0;
        const auto status = tollgate_wait_ms(owned_.get(), principal.raw(), ahead, now.ms(), &ms);
        if (status != TOLLGATE_STATUS_OK) {
            return Failure(static_cast<Status>(status));
        }
        return detail::wait(ms);
    }

    /// Does the same as try_wait_ms for track_from, where the `ahead` others come from the same
    /// source. If there are any, the result is an estimate.
    [[nodiscard]] Result<std::chrono::milliseconds> try_wait_ms_from(Principal principal, std::uint64_t source,
                                                                     std::uint32_t ahead, Time now) const noexcept {
        std::uint64_t ms = 0;
        const auto status = tollgate_wait_ms_from(owned_.get(), principal.raw(), source, ahead, now.ms(), &ms);
        if (status != TOLLGATE_STATUS_OK) {
            return Failure(static_cast<Status>(status));
        }
        return detail::wait(ms);
    }

    /// Drops expired layers, and principals that were idle for a window. Call it once per layer
    /// period. Returns the number of principals dropped.
    std::uint32_t sweep(Time now) const noexcept { return tollgate_sweep(owned_.get(), now.ms()); }

    /// Sets the quota of one principal. The principal keeps its tokens, but loses those above the
    /// new capacity. Fails with OutOfRange if the quota is out of range, with Full if there is no
    /// room for another quota, and with NotUtf8 if the name is not UTF-8.
    [[nodiscard]] Result<void> try_set_quota(std::string_view name, Quota quota, Time now) const {
        return detail::with_error_text(0, [&](char* error, std::size_t capacity) {
            return tollgate_set_quota(owned_.get(), name.data(), name.size(), quota.per_hour, quota.burst, now.ms(),
                                      error, capacity);
        });
    }

    /// Exempts a principal from every quota, including the default one. It is still counted, and
    /// its key limit still holds. Its next quota starts with the tokens that the last one left.
    /// Fails with Full or NotUtf8, like try_set_quota.
    [[nodiscard]] Result<void> try_set_unlimited(std::string_view name, Time now) const noexcept {
        return detail::done(tollgate_set_unlimited(owned_.get(), name.data(), name.size(), now.ms()));
    }

    /// Removes the quota of one principal, which puts it back under the default quota. Fails with
    /// NotUtf8 if the name is not UTF-8.
    [[nodiscard]] Result<void> try_clear_quota(std::string_view name, Time now) const noexcept {
        return detail::done(tollgate_clear_quota(owned_.get(), name.data(), name.size(), now.ms()));
    }

    /// Sets the quota of all principals that have none of their own. Fails with OutOfRange if the
    /// quota is out of range.
    [[nodiscard]] Result<void> try_set_default_quota(Quota quota, Time now) const {
        return detail::with_error_text(0, [&](char* error, std::size_t capacity) {
            return tollgate_set_default_quota(owned_.get(), quota.per_hour, quota.burst, now.ms(), error, capacity);
        });
    }

    /// Removes the default quota, so that principals without a quota of their own have no limit.
    [[nodiscard]] Result<void> try_clear_default_quota(Time now) const noexcept {
        return detail::done(tollgate_clear_default_quota(owned_.get(), now.ms()));
    }

    /// Sets how many keys one principal may have at a time. A key counts until it is forgotten.
    ///
    /// At the limit, known keys pass and new ones are throttled. A lower limit drops no key. 0
    /// refuses every new key, and no_key_limit exempts the principal from the default limit. A
    /// quota holds as well. Fails with Full or NotUtf8, like try_set_quota.
    [[nodiscard]] Result<void> try_set_key_limit(std::string_view name, std::uint64_t keys, Time now) const noexcept {
        return detail::done(tollgate_set_key_limit(owned_.get(), name.data(), name.size(), keys, now.ms()));
    }

    /// Removes the key limit of one principal, which puts it back under the default limit. Fails
    /// with NotUtf8 if the name is not UTF-8.
    [[nodiscard]] Result<void> try_clear_key_limit(std::string_view name, Time now) const noexcept {
        return detail::done(tollgate_clear_key_limit(owned_.get(), name.data(), name.size(), now.ms()));
    }

    /// Sets the key limit of all principals that have none of their own. no_key_limit removes it.
    [[nodiscard]] Result<void> try_set_default_key_limit(std::uint64_t keys, Time now) const noexcept {
        return detail::done(tollgate_set_default_key_limit(owned_.get(), keys, now.ms()));
    }

    /// Returns the key limit in force for one principal, or no_key_limit. Stats::live_pids says how
    /// many keys it has. Fails with Stale if the handle is stale.
    [[nodiscard]] Result<std::uint64_t> try_key_limit(Principal principal) const noexcept {
        std::uint64_t keys = 0;
        const auto status = tollgate_read_key_limit(owned_.get(), principal.raw(), &keys);
        if (status != TOLLGATE_STATUS_OK) {
            return Failure(static_cast<Status>(status));
        }
        return keys;
    }

    /// Returns the counters of one principal. Fails with Stale if the handle is stale.
    [[nodiscard]] Result<Stats> try_stats(Principal principal, Time now) const noexcept {
        tollgate_stats c{};
        const auto status = tollgate_read_stats(owned_.get(), principal.raw(), now.ms(), &c);
        if (status != TOLLGATE_STATUS_OK) {
            return Failure(static_cast<Status>(status));
        }
        return detail::stats(c);
    }

    /// Returns the counters of the whole engine.
    [[nodiscard]] Result<Totals> try_totals(Time now) const noexcept {
        tollgate_totals c{};
        const auto status = tollgate_read_totals(owned_.get(), now.ms(), &c);
        if (status != TOLLGATE_STATUS_OK) {
            return Failure(static_cast<Status>(status));
        }
        return Totals{detail::stats(c.stats), c.principals, c.overflow_interns, c.evicted_layers, c.memory_bytes,
                      c.time_jumps};
    }

    /// Returns how often a source was ignored, because there was no memory to count it.
    [[nodiscard]] Result<std::uint64_t> try_ignored_sources() const noexcept {
        std::uint64_t calls = 0;
        const auto status = tollgate_read_ignored_sources(owned_.get(), &calls);
        if (status != TOLLGATE_STATUS_OK) {
            return Failure(static_cast<Status>(status));
        }
        return calls;
    }

    /// Returns how often a new key was refused below its key limit, because the memory was full.
    [[nodiscard]] Result<std::uint64_t> try_refused_for_memory() const noexcept {
        std::uint64_t keys = 0;
        const auto status = tollgate_read_refused_for_memory(owned_.get(), &keys);
        if (status != TOLLGATE_STATUS_OK) {
            return Failure(static_cast<Status>(status));
        }
        return keys;
    }

    /// Returns the handles of all principals in no particular order, except the overflow gate.
    [[nodiscard]] Result<std::vector<Principal>> try_principals() const {
        std::vector<std::uint32_t> raw;
        for (;;) {
            std::size_t count = 0;
            const auto status = tollgate_list_principals(owned_.get(), raw.data(), raw.size(), &count);
            if (status != TOLLGATE_STATUS_OK) {
                return Failure(static_cast<Status>(status));
            }
            if (count <= raw.size()) {
                return std::vector<Principal>(raw.begin(), raw.begin() + static_cast<std::ptrdiff_t>(count));
            }
            // Asks for a little more, because new principals may come before the next call.
            raw.resize(count + count / 8 + 8);
        }
    }

    /// Returns the sources that brought most of a principal's new IDs, at most 64, the heaviest
    /// first. Fails with Stale if the handle is stale.
    [[nodiscard]] Result<std::vector<Source>> try_sources(Principal principal, Time now) const {
        std::vector<Source> sources(64);
        std::size_t count = 0;
        const auto status = tollgate_list_sources(owned_.get(), principal.raw(), now.ms(), sources.data(),
                                                  sources.size(), &count);
        if (status != TOLLGATE_STATUS_OK) {
            return Failure(static_cast<Status>(status));
        }
        sources.resize(count);
        return sources;
    }

    /// Returns the name of a principal. Fails with Stale if the handle is stale.
    [[nodiscard]] Result<std::string> try_name(Principal principal) const {
        std::string name(62, '\0');
        for (;;) {
            std::size_t length = 0;
            const auto status =
                tollgate_principal_name(owned_.get(), principal.raw(), name.data(), name.size() + 1, &length);
            if (status != TOLLGATE_STATUS_OK) {
                return Failure(static_cast<Status>(status));
            }
            const bool whole = length <= name.size();
            name.resize(length);
            if (whole) {
                return name;
            }
        }
    }

    /// Takes a snapshot of what the engine remembers. Calls may go on. An ID that is admitted
    /// meanwhile may or may not be in it. Fails with Full if the system has no memory for it.
    [[nodiscard]] Result<Snapshot> try_snapshot(Time now) const noexcept {
        detail::Owned<tollgate_snapshot> snapshot(tollgate_snapshot_new(owned_.get(), now.ms()));
        if (!snapshot) {
            return Failure(owned_ ? Status::Full : Status::NullPointer);
        }
        return Snapshot(std::move(snapshot));
    }

#if TOLLGATE_HAS_EXCEPTIONS
    // The throwing forms of the functions above.

    explicit Engine(const Config& config) : Engine(try_make(config).value()) {}

    [[nodiscard]] static Restoration restore(const Config& config, Bytes snapshot, Time now);
    [[nodiscard]] static Restoration restore_file(const Config& config, std::string_view path, Time now);

    [[nodiscard]] Principal intern(std::string_view name, Time now) const { return try_intern(name, now).value(); }
    void set_quota(std::string_view name, Quota quota, Time now) const { try_set_quota(name, quota, now).value(); }
    void set_unlimited(std::string_view name, Time now) const { try_set_unlimited(name, now).value(); }
    void clear_quota(std::string_view name, Time now) const { try_clear_quota(name, now).value(); }
    void set_default_quota(Quota quota, Time now) const { try_set_default_quota(quota, now).value(); }
    void clear_default_quota(Time now) const { try_clear_default_quota(now).value(); }
    void set_key_limit(std::string_view name, std::uint64_t keys, Time now) const {
        try_set_key_limit(name, keys, now).value();
    }
    void clear_key_limit(std::string_view name, Time now) const { try_clear_key_limit(name, now).value(); }
    void set_default_key_limit(std::uint64_t keys, Time now) const { try_set_default_key_limit(keys, now).value(); }
    [[nodiscard]] std::uint64_t key_limit(Principal principal) const { return try_key_limit(principal).value(); }
    [[nodiscard]] std::chrono::milliseconds wait_ms(Principal principal, std::uint32_t ahead, Time now) const {
        return try_wait_ms(principal, ahead, now).value();
    }
    [[nodiscard]] std::chrono::milliseconds wait_ms_from(Principal principal, std::uint64_t source,
                                                         std::uint32_t ahead, Time now) const {
        return try_wait_ms_from(principal, source, ahead, now).value();
    }
    [[nodiscard]] Stats stats(Principal principal, Time now) const { return try_stats(principal, now).value(); }
    [[nodiscard]] Totals totals(Time now) const { return try_totals(now).value(); }
    [[nodiscard]] std::uint64_t ignored_sources() const { return try_ignored_sources().value(); }
    [[nodiscard]] std::uint64_t refused_for_memory() const { return try_refused_for_memory().value(); }
    [[nodiscard]] std::vector<Principal> principals() const { return try_principals().value(); }
    [[nodiscard]] std::vector<Source> sources(Principal principal, Time now) const {
        return try_sources(principal, now).value();
    }
    [[nodiscard]] std::string name(Principal principal) const { return try_name(principal).value(); }
    [[nodiscard]] Snapshot snapshot(Time now) const { return try_snapshot(now).value(); }
#endif

    /// Returns the C object for C functions. This object still owns it.
    [[nodiscard]] tollgate_engine* handle() const noexcept { return owned_.get(); }

    /// Gives the C object to the caller, who frees it. This object is then like one moved from.
    [[nodiscard]] tollgate_engine* release() noexcept { return owned_.release(); }

private:
    explicit Engine(tollgate_engine* engine) noexcept : owned_(engine) {}

    /// Runs `make(c_config, &engine, error, capacity)` and owns the engine that it creates.
    template <class Make>
    [[nodiscard]] static Result<Engine> made(const Config& config, std::size_t name, Make make) {
        auto c = config.try_c();
        if (!c) {
            return c.failure();
        }
        return detail::made<Engine, tollgate_engine>(
            [&](tollgate_engine** engine, char* error, std::size_t capacity) {
                return make(c->get(), engine, error, capacity);
            },
            name);
    }

    detail::Owned<tollgate_engine> owned_;
};

/// A restored engine, and what the restore kept.
struct Restoration {
    Engine engine;
    Restored restored;
};

inline Result<Restoration> Engine::try_restore(const Config& config, Bytes snapshot, Time now) {
    Restored restored{};
    auto engine =
        made(config, 0, [&](const tollgate_config* c, tollgate_engine** made, char* error, std::size_t capacity) {
            return tollgate_engine_restore(c, snapshot.data(), snapshot.size(), now.ms(), made, &restored, error,
                                           capacity);
        });
    if (!engine) {
        return engine.failure();
    }
    return Restoration{*std::move(engine), restored};
}

inline Result<Restoration> Engine::try_restore_file(const Config& config, std::string_view path, Time now) {
    Restored restored{};
    auto engine = made(config, path.size(),
                       [&](const tollgate_config* c, tollgate_engine** made, char* error, std::size_t capacity) {
                           return tollgate_engine_restore_file(c, path.data(), path.size(), now.ms(), made, &restored,
                                                               error, capacity);
                       });
    if (!engine) {
        return engine.failure();
    }
    return Restoration{*std::move(engine), restored};
}

#if TOLLGATE_HAS_EXCEPTIONS
inline Restoration Engine::restore(const Config& config, Bytes snapshot, Time now) {
    return try_restore(config, snapshot, now).value();
}

inline Restoration Engine::restore_file(const Config& config, std::string_view path, Time now) {
    return try_restore_file(config, path, now).value();
}
#endif

// ---- A filter and a limiter that need no handles, times or sweeps

/// A key or a tenant: an integer, a string or bytes. Like std::string_view, it owns no bytes.
///
/// A string and its bytes are the same key. The integer 7 and the string "7" are not. Integers are
/// widened to 64 bits, so -1 and UINT64_MAX are the same key.
class KeyView {
public:
    template <class Integer, std::enable_if_t<std::is_integral_v<Integer> && !std::is_same_v<Integer, bool> &&
                                                  sizeof(Integer) <= sizeof(std::uint64_t),
                                              int> = 0>
    KeyView(Integer number) noexcept : raw_(tollgate_integer(static_cast<std::uint64_t>(number))) {}

    /// Refers to a terminated string. A null pointer is the empty string.
    KeyView(const char* text) noexcept : raw_(tollgate_text(text)) {}

    KeyView(Bytes bytes) noexcept : raw_(tollgate_bytes(bytes.data(), bytes.size())) {}

    /// Refers to a std::string, a std::string_view, or any other container that Bytes takes.
    template <class Container, std::enable_if_t<std::is_convertible_v<const Container&, Bytes>, int> = 0>
    KeyView(const Container& held) noexcept : KeyView(Bytes(held)) {}

    /// Returns the value that the C functions take.
    [[nodiscard]] tollgate_key raw() const noexcept { return raw_; }

private:
    tollgate_key raw_;
};

/// The optional settings of a LayeredBloomFilter, as a plain value.
class BloomFilterConfig {
public:
    /// Sets the limit up to which the filter grows. 0 is the default: 16 times what the expected
    /// keys take, but at least 64 MiB.
    BloomFilterConfig& max_memory_bytes(std::uint64_t bytes) noexcept {
        max_memory_bytes_ = bytes;
        return *this;
    }

    /// Replaces the system's monotonic clock, in a test for example. `now` returns a duration or a
    /// time_point. It must be thread-safe, and must not throw.
    BloomFilterConfig& clock(std::function<Time()> now) {
        clock_ = detail::share(std::move(now));
        return *this;
    }

private:
    friend class LayeredBloomFilter;

    std::uint64_t max_memory_bytes_ = 0;
    detail::SharedClock clock_;
};

/// A Bloom filter whose keys expire.
///
/// A key stays for at least the window after its last insert, and at most a third longer. If more
/// keys come than expected, the filter grows. At its memory limit it forgets its oldest keys early.
class LayeredBloomFilter {
public:
    /// Creates a filter for `expected_keys` different keys in each window.
    ///
    /// It takes 1 to ten billion keys, a window of a second to 30 days, and a rate of 0.000001 to
    /// 0.5. Otherwise, or if the keys do not fit into memory, it fails with OutOfRange.
    [[nodiscard]] static Result<LayeredBloomFilter> try_make(std::uint64_t expected_keys,
                                                             std::chrono::milliseconds window,
                                                             double false_positive_rate,
                                                             const BloomFilterConfig& config = {}) {
        return made(tollgate_bloom_filter_new_with, expected_keys, window, false_positive_rate, config, 0);
    }

    /// Like try_make, but the filter knows what a snapshot holds.
    ///
    /// The time since the snapshot counts, by the system's date or else by the replaced clock. Keys
    /// that no longer fit count in lost_keys. Fails with Damaged for damaged bytes or a limiter's,
    /// and with Full if the system has no memory.
    [[nodiscard]] static Result<LayeredBloomFilter> try_restore(std::uint64_t expected_keys,
                                                                std::chrono::milliseconds window,
                                                                double false_positive_rate, Bytes saved,
                                                                const BloomFilterConfig& config = {}) {
        return made(tollgate_bloom_filter_restore, expected_keys, window, false_positive_rate, config, 0, saved.data(),
                    saved.size());
    }

    /// Like try_restore, from a file that save wrote. If there is no such file, the filter is
    /// empty. Fails with Io if the file can't be read. The file stays as it is.
    [[nodiscard]] static Result<LayeredBloomFilter> try_restore_file(std::uint64_t expected_keys,
                                                                     std::chrono::milliseconds window,
                                                                     double false_positive_rate, std::string_view path,
                                                                     const BloomFilterConfig& config = {}) {
        return made(tollgate_bloom_filter_restore_file, expected_keys, window, false_positive_rate, config, path.size(),
                    path.data(), path.size());
    }

    /// Takes over a filter that a _new or _restore function of tollgate.h gave.
    [[nodiscard]] static LayeredBloomFilter adopt(tollgate_bloom_filter* filter) noexcept {
        return LayeredBloomFilter(filter);
    }

#if TOLLGATE_HAS_EXCEPTIONS
    // The throwing forms of the try_ functions.

    LayeredBloomFilter(std::uint64_t expected_keys, std::chrono::milliseconds window, double false_positive_rate,
                       const BloomFilterConfig& config = {})
        : LayeredBloomFilter(try_make(expected_keys, window, false_positive_rate, config).value()) {}

    [[nodiscard]] static LayeredBloomFilter restore(std::uint64_t expected_keys,
                                                    std::chrono::milliseconds window,
                                                    double false_positive_rate, Bytes saved,
                                                    const BloomFilterConfig& config = {}) {
        return try_restore(expected_keys, window, false_positive_rate, saved, config).value();
    }
    [[nodiscard]] static LayeredBloomFilter restore_file(std::uint64_t expected_keys,
                                                         std::chrono::milliseconds window,
                                                         double false_positive_rate, std::string_view path,
                                                         const BloomFilterConfig& config = {}) {
        return try_restore_file(expected_keys, window, false_positive_rate, path, config).value();
    }
    [[nodiscard]] Snapshot snapshot() const { return try_snapshot().value(); }
    void save(std::string_view path) const { try_save(path).value(); }
#endif

    /// Adds a key, or starts its window again. Returns true if the key was new. If several threads
    /// bring a new key at once, only one gets true. A false positive gets false.
    bool insert(KeyView key) const noexcept { return tollgate_bloom_filter_insert(owned_.get(), key.raw()); }

    /// Returns true if the key is in the filter, or is a false positive. This does not start the
    /// key's window again.
    [[nodiscard]] bool contains(KeyView key) const noexcept {
        return tollgate_bloom_filter_contains(owned_.get(), key.raw());
    }

    /// Does one insert for each key, in their order, and returns which were new. `keys` is an
    /// array, a std::vector or a std::span of anything that KeyView takes.
    template <class Keys>
    std::vector<bool> insert_many(const Keys& keys) const {
        return many(tollgate_bloom_filter_insert_many, keys);
    }

    /// Returns the answer of contains for each key. It takes what insert_many takes.
    template <class Keys>
    [[nodiscard]] std::vector<bool> contains_many(const Keys& keys) const {
        return many(tollgate_bloom_filter_contains_many, keys);
    }

    /// Takes a snapshot of the filter. Calls may go on, and their keys may be missing.
    /// Fails with Full if the system has no memory for it.
    [[nodiscard]] Result<Snapshot> try_snapshot() const noexcept {
        detail::Owned<tollgate_snapshot> taken(tollgate_bloom_filter_snapshot_new(owned_.get()));
        if (!taken) {
            return Failure(owned_ ? Status::Full : Status::NullPointer);
        }
        return Snapshot(std::move(taken));
    }

    /// Takes a snapshot and writes it into a file, like Snapshot::try_write. Fails with Full or Io.
    [[nodiscard]] Result<void> try_save(std::string_view path) const {
        return detail::with_error_text(path.size(), [&](char* error, std::size_t capacity) {
            return tollgate_bloom_filter_save(owned_.get(), path.data(), path.size(), error, capacity);
        });
    }

    /// Returns about how many different keys the filter holds now. False positives make the count
    /// too low, by up to their rate.
    [[nodiscard]] std::uint64_t estimated_keys() const noexcept {
        return tollgate_bloom_filter_estimated_keys(owned_.get());
    }

    /// Returns the bytes that the filter holds now.
    [[nodiscard]] std::uint64_t memory_bytes() const noexcept {
        return tollgate_bloom_filter_memory_bytes(owned_.get());
    }

    /// Returns about how many keys were forgotten early to stay within the memory limit. While this
    /// is 0, the filter has had no false negative. The count goes on after a restore.
    [[nodiscard]] std::uint64_t lost_keys() const noexcept { return tollgate_bloom_filter_lost_keys(owned_.get()); }

    /// Returns the C object for C functions. This object still owns it, and its clock.
    [[nodiscard]] tollgate_bloom_filter* handle() const noexcept { return owned_.get(); }

private:
    explicit LayeredBloomFilter(tollgate_bloom_filter* filter) noexcept : owned_(filter) {}

    /// Calls `make` with the settings and with `source`, and owns the filter that it creates.
    template <class Make, class... From>
    [[nodiscard]] static Result<LayeredBloomFilter> made(Make make, std::uint64_t expected_keys,
                                                         std::chrono::milliseconds window, double false_positive_rate,
                                                         const BloomFilterConfig& config, std::size_t name,
                                                         From... source) {
        const tollgate_clock read_clock = config.clock_ ? detail::read_clock : nullptr;
        auto filter = detail::made<LayeredBloomFilter, tollgate_bloom_filter>(
            [&](tollgate_bloom_filter** output, char* error, std::size_t capacity) {
                return make(expected_keys, Time(window).ms(), false_positive_rate, config.max_memory_bytes_, read_clock,
                            config.clock_.get(), source..., output, error, capacity);
            },
            name);
        if (filter) {
            filter->clock_ = config.clock_;
        }
        return filter;
    }

    template <class Call, class Keys>
    [[nodiscard]] std::vector<bool> many(Call call, const Keys& keys) const {
        static_assert(!std::is_convertible_v<const Keys&, KeyView>, "a string or bytes are one key, not many");
        std::vector<tollgate_key> raw(std::size(keys));
        for (std::size_t index = 0; index < raw.size(); index++) {
            raw[index] = KeyView(std::data(keys)[index]).raw();
        }
        const auto answers = std::make_unique<bool[]>(raw.size());
        call(owned_.get(), raw.data(), raw.size(), answers.get());
        return std::vector<bool>(answers.get(), answers.get() + raw.size());
    }

    detail::SharedClock clock_;
    detail::Owned<tollgate_bloom_filter> owned_;
};

/// The answer of KeyLimiter::check. It is true if the key may pass.
class [[nodiscard]] Verdict {
public:
    /// The numbers are those of tollgate_verdict_reason, and are never reused.
    enum class Reason : std::uint8_t {
        /// The key is allowed, and is active now.
        Active = TOLLGATE_VERDICT_REASON_ACTIVE,
        /// The tenant has spent its quota of new keys.
        Quota = TOLLGATE_VERDICT_REASON_QUOTA,
        /// The tenant has as many active keys as it may have.
        KeyLimit = TOLLGATE_VERDICT_REASON_KEY_LIMIT,
        /// The tenant is within its limits, but the memory is full. Raise max_memory_bytes.
        Memory = TOLLGATE_VERDICT_REASON_MEMORY,
        /// The tenant is new, and there is no room for it. Raise max_tenants and max_memory_bytes.
        TooManyTenants = TOLLGATE_VERDICT_REASON_TOO_MANY_TENANTS,
        /// The limiter was moved from or failed inside. The key is allowed. Count these.
        Fault = TOLLGATE_VERDICT_REASON_FAULT,
    };

    constexpr explicit Verdict(tollgate_verdict raw) noexcept : raw_(raw) {}

    [[nodiscard]] constexpr bool allowed() const noexcept { return raw_.allowed; }
    constexpr explicit operator bool() const noexcept { return allowed(); }

    /// Returns why the key is allowed or refused. If both limits refuse it, this is the one that
    /// lasts longer.
    [[nodiscard]] constexpr Reason reason() const noexcept { return static_cast<Reason>(raw_.reason); }

    /// Returns the time until a refused key would pass, and nothing for an allowed key. For Memory
    /// and TooManyTenants it is a third of the window. Under a key limit of 0 no key ever passes,
    /// and it is four thirds of the window.
    [[nodiscard]] constexpr std::optional<std::chrono::milliseconds> retry_after() const noexcept {
        return detail::refusal(raw_.retry_after_ms);
    }

private:
    tollgate_verdict raw_;
};

/// The answer of KeyLimiter::insert.
struct [[nodiscard]] Insertion {
    Verdict verdict;
    /// The key has just become active. It is false for a refused key, and true after a Fault.
    bool is_new;
};

/// Where a tenant stands against its limits.
using TenantUsage = tollgate_tenant_usage;

/// A listed tenant: an integer, or UTF-8. It is std::monostate if the limiter has kept only its
/// hash: if it has over 64 bytes, is not UTF-8, or begins with a zero byte.
using TenantName = std::variant<std::monostate, std::uint64_t, std::string_view>;

/// The settings of a new KeyLimiter, as a plain value. Give it a key limit, a quota or both.
/// Setters take any value. If one is out of range, creating the limiter fails.
class KeyLimiterConfig {
public:
    /// Sets how many active keys each tenant may have.
    KeyLimiterConfig& key_limit(std::uint64_t keys) noexcept {
        key_limit_ = keys;
        return *this;
    }

    /// Sets how many new keys each tenant may bring per hour, and how many at once.
    KeyLimiterConfig& quota(Quota new_keys) noexcept {
        quota_ = new_keys;
        return *this;
    }

    /// Sets how long an unused key stays active at least: a second to 30 days. Default: an hour.
    KeyLimiterConfig& window(std::chrono::milliseconds length) noexcept {
        window_ms_ = Time(length).ms();
        return *this;
    }

    /// Sets how many tenants there may be at a time, up to a million. Default: 100,000, or as many
    /// as the memory limit allows, which is one for each 4 KiB.
    KeyLimiterConfig& max_tenants(std::uint32_t number) noexcept {
        max_tenants_ = number;
        return *this;
    }

    /// Sets the limit up to which the memory grows. Default: 512 MiB, or 4 KiB for each of
    /// max_tenants if that is more.
    KeyLimiterConfig& max_memory_bytes(std::uint64_t bytes) noexcept {
        max_memory_bytes_ = bytes;
        return *this;
    }

    /// Replaces the system's monotonic clock, in a test for example. `now` returns a duration or a
    /// time_point. It must be thread-safe, and must not throw.
    KeyLimiterConfig& clock(std::function<Time()> now) {
        clock_ = detail::share(std::move(now));
        return *this;
    }

private:
    friend class KeyLimiter;

    tollgate_status set(tollgate_key_limiter_config* c, char* error, std::size_t capacity) const noexcept {
        tollgate_status status = c ? TOLLGATE_STATUS_OK : TOLLGATE_STATUS_FAULT;
        const auto apply = [&](const auto& setting, auto setter) {
            if (setting && status == TOLLGATE_STATUS_OK) {
                status = setter(c, *setting);
            }
        };
        apply(key_limit_, tollgate_key_limiter_config_set_key_limit);
        apply(window_ms_, tollgate_key_limiter_config_set_window_ms);
        apply(max_tenants_, tollgate_key_limiter_config_set_max_tenants);
        apply(max_memory_bytes_, tollgate_key_limiter_config_set_max_memory_bytes);
        apply(quota_, [&](tollgate_key_limiter_config* held, const Quota& new_keys) {
            return tollgate_key_limiter_config_set_quota(held, new_keys.per_hour, new_keys.burst, error, capacity);
        });
        apply(clock_, [](tollgate_key_limiter_config* held, std::function<Time()>& now) {
            return tollgate_key_limiter_config_set_clock(held, detail::read_clock, &now);
        });
        return status;
    }

    std::optional<std::uint64_t> key_limit_;
    std::optional<Quota> quota_;
    std::optional<std::uint64_t> window_ms_;
    std::optional<std::uint32_t> max_tenants_;
    std::optional<std::uint64_t> max_memory_bytes_;
    detail::SharedClock clock_;
};

/// Limits each tenant's active keys, its new keys per hour, or both.
///
/// An active key always passes. It stays active for at least the window after it last passed, and
/// at most a third longer. Tenants never share a limit: one that finds no room is refused.
class KeyLimiter {
public:
    /// Creates an empty limiter. Fails with OutOfRange if a setting is out of range, or if there is
    /// neither a key limit nor a quota.
    [[nodiscard]] static Result<KeyLimiter> try_make(const KeyLimiterConfig& config) {
        return made(config, 0, tollgate_key_limiter_new);
    }

    /// Like try_make, but the limiter knows what a snapshot holds.
    ///
    /// The time since the snapshot counts, by the system's date or else by the replaced clock.
    /// Fails with Damaged for damaged bytes or a filter's, and with Full if the system has no
    /// memory.
    [[nodiscard]] static Result<KeyLimiter> try_restore(const KeyLimiterConfig& config, Bytes saved) {
        return made(config, 0, [&](const tollgate_key_limiter_config* c, auto... outputs) {
            return tollgate_key_limiter_restore(c, saved.data(), saved.size(), outputs...);
        });
    }

    /// Like try_restore, from a file that save wrote. If there is no such file, the limiter is
    /// empty. Fails with Io if the file can't be read. A damaged file stays as it is.
    [[nodiscard]] static Result<KeyLimiter> try_restore_file(const KeyLimiterConfig& config, std::string_view path) {
        return made(config, path.size(), [&](const tollgate_key_limiter_config* c, auto... outputs) {
            return tollgate_key_limiter_restore_file(c, path.data(), path.size(), outputs...);
        });
    }

    /// Takes over a limiter that tollgate_key_limiter_new, _restore or _restore_file gave.
    [[nodiscard]] static KeyLimiter adopt(tollgate_key_limiter* limiter) noexcept {
        return KeyLimiter(detail::Owned<tollgate_key_limiter>(limiter));
    }

    /// Allows a key if it is active, or if its tenant may have another one. Then it is active.
    Verdict check(KeyView tenant, KeyView key) const noexcept {
        return Verdict(tollgate_key_limiter_check(owned_.get(), tenant.raw(), key.raw()));
    }

    /// Like check, but also tells whether the key was new. Of the threads that bring one new key at
    /// once, exactly one gets that answer.
    Insertion insert(KeyView tenant, KeyView key) const noexcept {
        bool is_new = false;
        const Verdict verdict(tollgate_key_limiter_insert(owned_.get(), tenant.raw(), key.raw(), &is_new));
        return {verdict, is_new};
    }

    /// Ends a key, such as a session at its logout. Its place under the key limit is free at once.
    /// The quota gets nothing back. Returns false if the key was not active.
    bool forget(KeyView tenant, KeyView key) const noexcept {
        return tollgate_key_limiter_forget(owned_.get(), tenant.raw(), key.raw());
    }

    /// Returns how many new keys a tenant may bring now, under both its key limit and its quota, or
    /// no_key_limit if it has neither. This charges and reserves nothing. A limiter that is full
    /// can refuse a key although the tenant has some left.
    [[nodiscard]] std::uint64_t remaining(KeyView tenant) const noexcept {
        return tollgate_key_limiter_remaining(owned_.get(), tenant.raw());
    }

    /// Returns a tenant's active keys, limits and refusals. This charges nothing, holds up no other
    /// call, and does not keep the tenant from going idle.
    [[nodiscard]] Result<TenantUsage> try_usage(KeyView tenant) const noexcept {
        TenantUsage usage{};
        const auto status = tollgate_key_limiter_read_usage(owned_.get(), tenant.raw(), &usage);
        if (status != TOLLGATE_STATUS_OK) {
            return Failure(static_cast<Status>(status));
        }
        return usage;
    }

    /// Calls `visit(const TenantName&, const TenantUsage&)` for each tenant, in no order. A tenant
    /// that comes or goes may be missing or come twice. `visit` must not throw, or keep the name.
    template <class Visit>
    void for_each_tenant(Visit visit) const noexcept {
        const auto call = [](void* context, const tollgate_key* tenant, const TenantUsage* usage) noexcept {
            TenantName name;
            if (tenant != nullptr && tenant->bytes == nullptr) {
                name = tenant->number;
            } else if (tenant != nullptr) {
                const auto length = static_cast<std::size_t>(tenant->number);
                name = std::string_view(static_cast<const char*>(tenant->bytes), length);
            }
            (*static_cast<Visit*>(context))(std::as_const(name), *usage);
        };
        tollgate_key_limiter_for_each_tenant(owned_.get(), call, &visit);
    }

    /// Gives a tenant its own key limit, in place of the config's. no_key_limit means none.
    ///
    /// It holds from the next call until it is cleared. A lower limit ends no active key. A
    /// restore sets no limits, so set them again after it. Fails with Full if max_tenants
    /// tenants have limits of their own already, or if the memory is full.
    [[nodiscard]] Result<void> try_set_key_limit(KeyView tenant, std::uint64_t keys) const {
        return detail::with_error_text(0, [&](char* error, std::size_t capacity) {
            return tollgate_key_limiter_set_key_limit(owned_.get(), tenant.raw(), keys, error, capacity);
        });
    }

    /// Puts a tenant back under the config's key limit.
    void clear_key_limit(KeyView tenant) const noexcept {
        tollgate_key_limiter_clear_key_limit(owned_.get(), tenant.raw());
    }

    /// Like try_set_key_limit, for a quota. An active tenant keeps what it had left, up to the new
    /// burst, and refills at the new rate. Also fails with OutOfRange.
    [[nodiscard]] Result<void> try_set_quota(KeyView tenant, Quota quota) const {
        return detail::with_error_text(0, [&](char* error, std::size_t capacity) {
            return tollgate_key_limiter_set_quota(owned_.get(), tenant.raw(), quota.per_hour, quota.burst,
                                                  error, capacity);
        });
    }

    /// Like try_set_quota, but the tenant has no quota. Its key limit still holds.
    [[nodiscard]] Result<void> try_set_unlimited(KeyView tenant) const {
        return detail::with_error_text(0, [&](char* error, std::size_t capacity) {
            return tollgate_key_limiter_set_unlimited(owned_.get(), tenant.raw(), error, capacity);
        });
    }

    /// Puts a tenant back under the config's quota.
    void clear_quota(KeyView tenant) const noexcept {
        tollgate_key_limiter_clear_quota(owned_.get(), tenant.raw());
    }

    /// Takes a snapshot of the active keys, and of what is left of each quota. Calls may go on.
    /// Fails with Full if the system has no memory for it.
    [[nodiscard]] Result<Snapshot> try_snapshot() const noexcept {
        detail::Owned<tollgate_snapshot> taken(tollgate_key_limiter_snapshot_new(owned_.get()));
        if (!taken) {
            return Failure(owned_ ? Status::Full : Status::NullPointer);
        }
        return Snapshot(std::move(taken));
    }

    /// Takes a snapshot and writes it into a file, like Snapshot::try_write. Fails with Full or Io.
    [[nodiscard]] Result<void> try_save(std::string_view path) const {
        return detail::with_error_text(path.size(), [&](char* error, std::size_t capacity) {
            return tollgate_key_limiter_save(owned_.get(), path.data(), path.size(), error, capacity);
        });
    }

    /// Returns what the restore has kept and left out. A tenant counts as a principal. All counts
    /// are 0 if there was no restore.
    [[nodiscard]] Restored restored() const noexcept {
        Restored counts{};
        tollgate_key_limiter_read_restored(owned_.get(), &counts);
        return counts;
    }

    /// Counts the tenants, including idle ones that are not dropped yet.
    [[nodiscard]] std::uint64_t tenants() const noexcept { return tollgate_key_limiter_tenants(owned_.get()); }

    /// Returns the bytes that count against max_memory_bytes now.
    [[nodiscard]] std::uint64_t memory_bytes() const noexcept {
        return tollgate_key_limiter_memory_bytes(owned_.get());
    }

    /// Returns how many calls were refused because of max_tenants or max_memory_bytes.
    [[nodiscard]] std::uint64_t refused_for_room() const noexcept {
        return tollgate_key_limiter_refused_for_room(owned_.get());
    }

#if TOLLGATE_HAS_EXCEPTIONS
    // The throwing forms of the functions above.

    explicit KeyLimiter(const KeyLimiterConfig& config) : KeyLimiter(try_make(config).value()) {}

    [[nodiscard]] static KeyLimiter restore(const KeyLimiterConfig& config, Bytes saved) {
        return try_restore(config, saved).value();
    }
    [[nodiscard]] static KeyLimiter restore_file(const KeyLimiterConfig& config, std::string_view path) {
        return try_restore_file(config, path).value();
    }
    [[nodiscard]] TenantUsage usage(KeyView tenant) const { return try_usage(tenant).value(); }
    void set_key_limit(KeyView tenant, std::uint64_t keys) const { try_set_key_limit(tenant, keys).value(); }
    void set_quota(KeyView tenant, Quota quota) const { try_set_quota(tenant, quota).value(); }
    void set_unlimited(KeyView tenant) const { try_set_unlimited(tenant).value(); }
    [[nodiscard]] Snapshot snapshot() const { return try_snapshot().value(); }
    void save(std::string_view path) const { try_save(path).value(); }
#endif

    /// Returns the C object for C functions. This object still owns it, and its clock.
    [[nodiscard]] tollgate_key_limiter* handle() const noexcept { return owned_.get(); }

private:
    explicit KeyLimiter(detail::Owned<tollgate_key_limiter> owned) noexcept : owned_(std::move(owned)) {}

    /// Runs `make(c_config, &limiter, error, capacity)` and owns the limiter that it creates.
    template <class Make>
    [[nodiscard]] static Result<KeyLimiter> made(const KeyLimiterConfig& config, std::size_t name, Make make) {
        const detail::Owned<tollgate_key_limiter_config> c(tollgate_key_limiter_config_new());
        auto limiter = detail::made<KeyLimiter, tollgate_key_limiter>(
            [&](tollgate_key_limiter** output, char* error, std::size_t capacity) {
                const tollgate_status status = config.set(c.get(), error, capacity);
                return status == TOLLGATE_STATUS_OK ? make(c.get(), output, error, capacity) : status;
            },
            name);
        if (limiter) {
            limiter->clock_ = config.clock_;
        }
        return limiter;
    }

    detail::SharedClock clock_;
    detail::Owned<tollgate_key_limiter> owned_;
};

// ---- How fast, and how much to read

/// Measures events per second over N samples of the same length, by one of three policies.
class WindowedRate {
public:
    /// Creates a rate over `samples` samples (1 to 1,000) of 1 ms to thirty days each. Fails with
    /// OutOfRange if a value is out of range.
    [[nodiscard]] static Result<WindowedRate> try_make(Policy policy, std::uint32_t samples,
                                                       std::chrono::milliseconds sample) {
        const auto ms = sample.count() > 0 ? static_cast<std::uint64_t>(sample.count()) : 0;
        return detail::made<WindowedRate, tollgate_windowed_rate>(
            [&](tollgate_windowed_rate** rate, char* error, std::size_t capacity) {
                return tollgate_windowed_rate_new(static_cast<std::uint32_t>(policy), samples, ms, rate, error,
                                                  capacity);
            });
    }

    /// Takes over a rate that tollgate_windowed_rate_new gave.
    [[nodiscard]] static WindowedRate adopt(tollgate_windowed_rate* rate) noexcept { return WindowedRate(rate); }

#if TOLLGATE_HAS_EXCEPTIONS
    /// Like try_make, but throws.
    WindowedRate(Policy policy, std::uint32_t samples, std::chrono::milliseconds sample)
        : WindowedRate(try_make(policy, samples, sample).value()) {}
#endif

    /// Counts `amount` events, bytes or whatever is measured.
    void record(std::uint64_t amount, Time now) const noexcept {
        tollgate_windowed_rate_record(owned_.get(), amount, now.ms());
    }

    /// Returns the rate per second.
    [[nodiscard]] double per_second(Time now) const noexcept {
        return tollgate_windowed_rate_per_second(owned_.get(), now.ms());
    }

    /// Returns the time over which per_second measures, at least 1 ms.
    [[nodiscard]] std::chrono::milliseconds window(Time now) const noexcept {
        return detail::wait(tollgate_windowed_rate_window_ms(owned_.get(), now.ms()));
    }

    /// Returns Kafka's throttle time: the excess over the limit, as a share of the limit, times the
    /// window.
    ///
    /// At or below the limit it is 0. Above a limit of 0 or less it is the longest duration.
    /// Samples leave the window as a whole, so the rate may still be above the limit after that
    /// time: ask again.
    [[nodiscard]] std::chrono::milliseconds throttle(double per_second_limit, Time now) const noexcept {
        return detail::wait(tollgate_windowed_rate_throttle_ms(owned_.get(), per_second_limit, now.ms()));
    }

    /// Returns the C object for C functions. This object still owns it.
    [[nodiscard]] tollgate_windowed_rate* handle() const noexcept { return owned_.get(); }

    /// Gives the C object to the caller, who frees it. This object is then like one moved from.
    [[nodiscard]] tollgate_windowed_rate* release() noexcept { return owned_.release(); }

private:
    explicit WindowedRate(tollgate_windowed_rate* rate) noexcept : owned_(rate) {}

    detail::Owned<tollgate_windowed_rate> owned_;
};

/// A token bucket for amounts, whose level may go below zero (KIP-599).
class TokenBucket {
public:
    /// Creates a bucket that is full at `now`. It holds `capacity` tokens, and gets `per_second`
    /// new ones a second. Fails with OutOfRange unless both are finite and above 0.
    [[nodiscard]] static Result<TokenBucket> try_make(double per_second, double capacity, Time now) {
        return detail::made<TokenBucket, tollgate_token_bucket>(
            [&](tollgate_token_bucket** bucket, char* error, std::size_t error_capacity) {
                return tollgate_token_bucket_new(per_second, capacity, now.ms(), bucket, error, error_capacity);
            });
    }

    /// Takes over a bucket that tollgate_token_bucket_new gave.
    [[nodiscard]] static TokenBucket adopt(tollgate_token_bucket* bucket) noexcept { return TokenBucket(bucket); }

#if TOLLGATE_HAS_EXCEPTIONS
    /// Like try_make, but throws.
    TokenBucket(double per_second, double capacity, Time now)
        : TokenBucket(try_make(per_second, capacity, now).value()) {}
#endif

    /// Takes `amount`, whatever the level. Returns the time until the level is back at zero, or 0
    /// if it is not below.
    std::chrono::milliseconds charge(double amount, Time now) const noexcept {
        return detail::wait(tollgate_token_bucket_charge(owned_.get(), amount, now.ms()));
    }

    /// Takes `amount` and returns nothing, even if that brings the level below zero. But if the
    /// level is below zero already, takes nothing and returns the time until it is zero.
    [[nodiscard]] std::optional<std::chrono::milliseconds> charge_strict(double amount, Time now) const noexcept {
        return detail::refusal(tollgate_token_bucket_charge_strict(owned_.get(), amount, now.ms()));
    }

    /// Returns the level in tokens. It is at most the capacity, and below zero while the bucket
    /// owes.
    [[nodiscard]] double tokens(Time now) const noexcept {
        return tollgate_token_bucket_tokens(owned_.get(), now.ms());
    }

    /// Returns the C object for C functions. This object still owns it.
    [[nodiscard]] tollgate_token_bucket* handle() const noexcept { return owned_.get(); }

    /// Gives the C object to the caller, who frees it. This object is then like one moved from.
    [[nodiscard]] tollgate_token_bucket* release() noexcept { return owned_.release(); }

private:
    explicit TokenBucket(tollgate_token_bucket* bucket) noexcept : owned_(bucket) {}

    detail::Owned<tollgate_token_bucket> owned_;
};

/// A strict token bucket: it gives one token at a time, and never goes below zero. The quotas of an
/// engine use it.
class Gcra {
public:
    /// Creates a bucket that is full at `now`. It holds `capacity` tokens, and gets `per_hour` new
    /// ones an hour. Fails with OutOfRange unless both are finite and above 0. A capacity below 1
    /// counts as 1.
    [[nodiscard]] static Result<Gcra> try_make(double per_hour, double capacity, Time now) {
        return detail::made<Gcra, tollgate_gcra>([&](tollgate_gcra** gcra, char* error, std::size_t error_capacity) {
            return tollgate_gcra_new(per_hour, capacity, now.ms(), gcra, error, error_capacity);
        });
    }

    /// Takes over a bucket that tollgate_gcra_new gave.
    [[nodiscard]] static Gcra adopt(tollgate_gcra* gcra) noexcept { return Gcra(gcra); }

#if TOLLGATE_HAS_EXCEPTIONS
    /// Like try_make, but throws.
    Gcra(double per_hour, double capacity, Time now) : Gcra(try_make(per_hour, capacity, now).value()) {}
#endif

    /// Takes one token and returns nothing. If there is none, returns the time until there is one.
    [[nodiscard]] std::optional<std::chrono::milliseconds> charge(Time now) const noexcept {
        return detail::refusal(tollgate_gcra_charge(owned_.get(), now.ms()));
    }

    /// Returns the tokens with fractions, from 0 to the capacity.
    [[nodiscard]] double tokens(Time now) const noexcept { return tollgate_gcra_tokens(owned_.get(), now.ms()); }

    /// Returns the C object for C functions. This object still owns it.
    [[nodiscard]] tollgate_gcra* handle() const noexcept { return owned_.get(); }

    /// Gives the C object to the caller, who frees it. This object is then like one moved from.
    [[nodiscard]] tollgate_gcra* release() noexcept { return owned_.release(); }

private:
    explicit Gcra(tollgate_gcra* gcra) noexcept : owned_(gcra) {}

    detail::Owned<tollgate_gcra> owned_;
};

/// Estimates how many entries to read for one consumer, from what it was sent.
class DispatchEstimator {
public:
    /// Creates an estimator that knows nothing yet. `precise` says whether its average decides how
    /// much is read.
    [[nodiscard]] static Result<DispatchEstimator> try_make(bool precise) noexcept {
        tollgate_dispatch_estimator* estimator = nullptr;
        const auto status = tollgate_dispatch_estimator_new(precise, &estimator);
        if (status != TOLLGATE_STATUS_OK) {
            return Failure(static_cast<Status>(status));
        }
        return DispatchEstimator(estimator);
    }

    /// Creates an estimator with an average to start from. Fails with OutOfRange if that is not
    /// finite or is below 1.
    [[nodiscard]] static Result<DispatchEstimator> try_starting_at(bool precise, double messages_per_entry) {
        return detail::made<DispatchEstimator, tollgate_dispatch_estimator>(
            [&](tollgate_dispatch_estimator** estimator, char* error, std::size_t capacity) {
                return tollgate_dispatch_estimator_starting_at(precise, messages_per_entry, estimator, error,
                                                               capacity);
            });
    }

    /// Takes over an estimator that tollgate_dispatch_estimator_new or _starting_at gave.
    [[nodiscard]] static DispatchEstimator adopt(tollgate_dispatch_estimator* estimator) noexcept {
        return DispatchEstimator(estimator);
    }

    /// Records that `entries` with `messages` in all were sent to the consumer. Without messages or
    /// entries, nothing changes.
    void record_push(std::uint64_t messages, std::uint64_t entries) const noexcept {
        tollgate_dispatch_estimator_record_push(owned_.get(), messages, entries);
    }

    /// Returns the average messages per entry, or nothing while it is unknown.
    [[nodiscard]] std::optional<double> average() const noexcept {
        return detail::number(tollgate_dispatch_estimator_average(owned_.get()));
    }

    /// Returns true if the average decides how much is read.
    [[nodiscard]] bool is_precise() const noexcept { return tollgate_dispatch_estimator_is_precise(owned_.get()); }

    /// Returns how many entries to read for `permits` messages. Without permits that is 0.
    /// Otherwise it is from 1 to `read_batch_size`, where 0 counts as 1.
    [[nodiscard]] std::uint32_t entries_to_read(std::int64_t permits, std::uint32_t read_batch_size) const noexcept {
        return tollgate_dispatch_estimator_entries_to_read(owned_.get(), permits, read_batch_size);
    }

    /// Returns the average as JSON, such as `{"avgMessagesPerEntry":12.5,"precise":true}`. The
    /// average is null while it is unknown.
    [[nodiscard]] Result<std::string> try_to_json() const {
        std::string json(127, '\0');
        std::size_t length = 0;
        const auto status =
            tollgate_dispatch_estimator_to_json(owned_.get(), json.data(), json.size() + 1, &length);
        if (status != TOLLGATE_STATUS_OK) {
            return Failure(static_cast<Status>(status));
        }
        json.resize(length);
        return json;
    }

#if TOLLGATE_HAS_EXCEPTIONS
    /// Like try_make, but throws.
    explicit DispatchEstimator(bool precise) : DispatchEstimator(try_make(precise).value()) {}

    /// Like try_starting_at, but throws.
    [[nodiscard]] static DispatchEstimator starting_at(bool precise, double messages_per_entry) {
        return try_starting_at(precise, messages_per_entry).value();
    }
    /// Like try_to_json, but throws.
    [[nodiscard]] std::string to_json() const { return try_to_json().value(); }
#endif

    /// Returns the C object for C functions. This object still owns it.
    [[nodiscard]] tollgate_dispatch_estimator* handle() const noexcept { return owned_.get(); }

    /// Gives the C object to the caller, who frees it. This object is then like one moved from.
    [[nodiscard]] tollgate_dispatch_estimator* release() noexcept { return owned_.release(); }

private:
    explicit DispatchEstimator(tollgate_dispatch_estimator* estimator) noexcept : owned_(estimator) {}

    detail::Owned<tollgate_dispatch_estimator> owned_;
};

} // inline namespace
} // namespace tollgate

template <>
struct std::hash<tollgate::Principal> {
    std::size_t operator()(tollgate::Principal principal) const noexcept {
        return std::hash<std::uint32_t>()(principal.raw());
    }
};

#pragma pop_macro("Status")

#endif // TOLLGATE_HPP
