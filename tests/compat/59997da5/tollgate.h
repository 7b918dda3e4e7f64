/*
 * Tollgate limits how many new keys each owner may bring: is this key new to its owner, and if so,
 * may another new one pass?
 *
 * Generated from src/ffi by cbindgen; do not edit.
 * SPDX-License-Identifier: Apache-2.0
 *
 * Start with one of two types. tollgate_bloom_filter tells whether a key has come within a window.
 * tollgate_key_limiter limits each tenant's keys. Both read the clock and clean up by themselves.
 *
 * The limiter uses tollgate_engine. There, a key is a 64-bit ID, such as a producer ID, a session
 * or a login. tollgate_key_of makes one of a string. Its owner is a principal, such as a user or a
 * tenant. A quota limits a principal's new keys per hour, and a key limit its keys at a time.
 * tollgate_intern turns a principal's name into a handle, which goes stale when the idle principal
 * is swept. A call that answers Stale has decided nothing: intern the name again, and repeat it.
 *
 * These types work without an engine: tollgate_windowed_rate (how fast do events come),
 * tollgate_token_bucket and tollgate_gcra (how long must this one wait),
 * tollgate_dispatch_estimator (how much to read).
 *
 * Objects are opaque. The caller owns what a _new, _restore or _starting_at function returns, and
 * frees it with the matching _free. NULL may be freed. The first parameter is the object.
 *
 * Threads. A config is for one thread at a time. Any number of threads may use any other object at
 * once. Free it when no call is under way. A snapshot never changes. Nothing depends on the calling
 * thread, and a stack of 16 kB is enough.
 *
 * NULL. Every function checks its pointers for NULL. It then returns TOLLGATE_STATUS_NULL_POINTER,
 * a packed Fault, or the value that its comment names (0, NaN). It returns the same value after a
 * defect. A pointer that is not NULL must be valid: that can't be checked.
 *
 * Outputs are the last parameters before the error text. They are written only with
 * TOLLGATE_STATUS_OK, except for the answers of the _many functions.
 *
 * Strings. An input is a pointer and a length in bytes, UTF-8, not terminated. NULL with length 0
 * is the empty string. The library copies what it keeps. Outputs are terminated; those that are
 * returned as a pointer are static. Only tollgate_text takes a terminated string.
 *
 * Error text goes to the caller's buffer (error, error_capacity). It is terminated, and cut if it
 * doesn't fit. It is written only when the status is TOLLGATE_STATUS_OUT_OF_RANGE, _FULL, _IO or
 * _DAMAGED. Pass NULL or 0 for no text. 160 bytes hold every text that names no file.
 *
 * Time is an argument, except for a Bloom filter and a key limiter: milliseconds from any origin
 * within a century. Use one clock for one object. An engine survives wrong times. A late time
 * counts as the latest one. A time that is more than a year ahead is ignored. On a busy host, a
 * leap of over ten minutes is ignored until it has lasted five seconds. After a real pause, the
 * calls of those five seconds count as calls from before it. If a clock is set back, expiry and
 * refill go on at its pace after at most fifteen minutes, or after six calls on a host that calls
 * seldom. tollgate_totals.time_jumps counts ignored times, leaps and clocks that were set back.
 * Functions that only read see the same time as the others, but never move it.
 *
 * fork(). The child has a copy of each engine and may use it, even if other threads of the parent
 * were in a call. If the memory was full, new names and IDs can go on waiting for it. To avoid that,
 * create the child's engine after the fork, from a snapshot if it should know what the parent's
 * engine knew. Make no call after vfork().
 *
 * Internal errors. No function exits the process or lets a panic out, and none aborts unless the
 * system has no memory left. After an internal error a function returns TOLLGATE_STATUS_FAULT, a
 * packed Fault, or what it returns for NULL, and writes a line to stderr. Let a Fault pass:
 * Tollgate must not stop a service.
 *
 * Versions. Numbers are never reused. On start, compare tollgate_abi_version() with
 * TOLLGATE_ABI_VERSION.
 */

#ifndef TOLLGATE_H
#define TOLLGATE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define TOLLGATE_VERSION "0.1.0"

/// The version of the ABI that this header describes. Later releases only add functions, so
/// compiled programs go on working with them, and this number stays.
#define TOLLGATE_ABI_VERSION 2

/// The handle of the gate that all principals beyond max_principals share. It is never stale. Do
/// not keep it: there may be room when the name is interned again.
#define TOLLGATE_PRINCIPAL_OVERFLOW 4294967295

/// The key limit that stands for no limit.
#define TOLLGATE_NO_KEY_LIMIT 18446744073709551615ull

/// The result of a call that can fail. Numbers are never reused.
enum tollgate_status
#if defined(__cplusplus) || __STDC_VERSION__ >= 202311L
  : int32_t
#endif // defined(__cplusplus) || __STDC_VERSION__ >= 202311L
 {
    /// The call succeeded, and its outputs are written.
    TOLLGATE_STATUS_OK = 0,
    /// A pointer that must not be NULL is NULL.
    TOLLGATE_STATUS_NULL_POINTER = 1,
    /// A string is not UTF-8.
    TOLLGATE_STATUS_NOT_UTF8 = 2,
    /// A value is out of its range. The error text names the value and the range.
    TOLLGATE_STATUS_OUT_OF_RANGE = 3,
    /// There is no room left, because of max_principals or max_memory_bytes, or in the system.
    TOLLGATE_STATUS_FULL = 4,
    /// The handle is stale, because its principal was idle for a window and was dropped. Intern the
    /// name again.
    TOLLGATE_STATUS_STALE = 5,
    /// The library had an internal error. The engine stays usable.
    TOLLGATE_STATUS_FAULT = 6,
    /// A file could not be read or written. The error text names the file and says why.
    TOLLGATE_STATUS_IO = 7,
    /// The bytes are no snapshot, or a snapshot that is cut or damaged. The error text says which.
    /// Start with an empty engine.
    TOLLGATE_STATUS_DAMAGED = 8,
};
#ifndef __cplusplus
#if __STDC_VERSION__ >= 202311L
typedef enum tollgate_status tollgate_status;
#else
typedef int32_t tollgate_status;
#endif // __STDC_VERSION__ >= 202311L
#endif // __cplusplus

/// Why a limiter has allowed or refused a key. Numbers are never reused.
enum tollgate_verdict_reason
#if defined(__cplusplus) || __STDC_VERSION__ >= 202311L
  : uint8_t
#endif // defined(__cplusplus) || __STDC_VERSION__ >= 202311L
 {
    /// The key is allowed, and is active now.
    TOLLGATE_VERDICT_REASON_ACTIVE = 0,
    /// The tenant has spent its quota of new keys.
    TOLLGATE_VERDICT_REASON_QUOTA = 1,
    /// The tenant has as many active keys as it may have.
    TOLLGATE_VERDICT_REASON_KEY_LIMIT = 2,
    /// The tenant is within its limits, but the memory is full. Raise max_memory_bytes.
    TOLLGATE_VERDICT_REASON_MEMORY = 3,
    /// The tenant is new, and there is no room for it. Raise max_tenants and max_memory_bytes.
    TOLLGATE_VERDICT_REASON_TOO_MANY_TENANTS = 4,
    /// The limiter is NULL or failed inside, or a key is invalid. The key is allowed. Count these.
    TOLLGATE_VERDICT_REASON_FAULT = 255,
};
#ifndef __cplusplus
#if __STDC_VERSION__ >= 202311L
typedef enum tollgate_verdict_reason tollgate_verdict_reason;
#else
typedef uint8_t tollgate_verdict_reason;
#endif // __STDC_VERSION__ >= 202311L
#endif // __cplusplus

/// Why a new key is refused. tollgate_refusal returns it. Numbers are never reused.
enum tollgate_reason
#if defined(__cplusplus) || __STDC_VERSION__ >= 202311L
  : uint8_t
#endif // defined(__cplusplus) || __STDC_VERSION__ >= 202311L
 {
    /// The key would pass by now, the handle is stale, or the engine is NULL.
    TOLLGATE_REASON_NONE = 0,
    /// The quota is spent, or the source must leave the rest to others.
    TOLLGATE_REASON_QUOTA = 1,
    /// The key limit is reached, or the source must leave the rest to others.
    TOLLGATE_REASON_KEY_LIMIT = 2,
    /// The key limit has room, but the engine's memory is full. Raise max_memory_bytes.
    TOLLGATE_REASON_MEMORY = 3,
    /// The name found no room, and shares a quota and a key limit with all such names. Raise
    /// max_principals, and max_memory_bytes with it.
    TOLLGATE_REASON_OVERFLOW = 4,
};
#ifndef __cplusplus
#if __STDC_VERSION__ >= 202311L
typedef enum tollgate_reason tollgate_reason;
#else
typedef uint8_t tollgate_reason;
#endif // __STDC_VERSION__ >= 202311L
#endif // __cplusplus

/// What was decided: the low byte of a packed decision. tollgate_decision_kind reads it. Numbers
/// are never reused.
enum tollgate_kind
#if defined(__cplusplus) || __STDC_VERSION__ >= 202311L
  : uint8_t
#endif // defined(__cplusplus) || __STDC_VERSION__ >= 202311L
 {
    /// The ID was seen within the window. Let it pass.
    TOLLGATE_KIND_KNOWN = 0,
    /// The ID is new. The quota was charged, and the ID is remembered from now on. Let it pass.
    TOLLGATE_KIND_ADMITTED = 1,
    /// The ID is new, and the quota is spent or the key limit is reached. Nothing was charged or
    /// remembered. Refuse it.
    TOLLGATE_KIND_THROTTLED = 2,
    /// The handle is stale, because its principal was idle for a window and was dropped. Intern the
    /// name again and repeat the call.
    TOLLGATE_KIND_STALE = 3,
    /// The ID is new, and nothing was changed. Only tollgate_touch answers this.
    TOLLGATE_KIND_NEW = 4,
    /// The engine is NULL or failed inside. Let the ID pass, and count the fault.
    TOLLGATE_KIND_FAULT = 255,
};
#ifndef __cplusplus
#if __STDC_VERSION__ >= 202311L
typedef enum tollgate_kind tollgate_kind;
#else
typedef uint8_t tollgate_kind;
#endif // __STDC_VERSION__ >= 202311L
#endif // __cplusplus

/// The kind of limiter that enforces the quotas of an engine. It decides what a burst means.
/// Numbers are never reused.
enum tollgate_limiter
#if defined(__cplusplus) || __STDC_VERSION__ >= 202311L
  : uint32_t
#endif // defined(__cplusplus) || __STDC_VERSION__ >= 202311L
 {
    /// Tokens come at the quota's rate, up to the burst. After an idle time a burst passes, and
    /// then IDs at the rate.
    TOLLGATE_LIMITER_TOKEN_BUCKET = 0,
    /// In any stretch of time that is long enough to refill the burst, at most one burst of IDs
    /// passes. With a burst of 1 that is at most a window's worth in any window.
    TOLLGATE_LIMITER_WINDOWED = 1,
};
#ifndef __cplusplus
#if __STDC_VERSION__ >= 202311L
typedef enum tollgate_limiter tollgate_limiter;
#else
typedef uint32_t tollgate_limiter;
#endif // __STDC_VERSION__ >= 202311L
#endif // __cplusplus

/// Which time a sample covers, and how it counts. Numbers are never reused.
enum tollgate_policy
#if defined(__cplusplus) || __STDC_VERSION__ >= 202311L
  : uint32_t
#endif // defined(__cplusplus) || __STDC_VERSION__ >= 202311L
 {
    /// Samples follow one another without gaps, from the first event on.
    TOLLGATE_POLICY_GRID = 0,
    /// A sample starts at its first event, and counts as long as its last event is in the window.
    /// Kafka does this.
    TOLLGATE_POLICY_OVERLAP = 1,
    /// The window slides, and the oldest sample counts by the share of it that is still inside. So
    /// the rate never rises without an event.
    TOLLGATE_POLICY_SLIDING = 2,
};
#ifndef __cplusplus
#if __STDC_VERSION__ >= 202311L
typedef enum tollgate_policy tollgate_policy;
#else
typedef uint32_t tollgate_policy;
#endif // __STDC_VERSION__ >= 202311L
#endif // __cplusplus

/// A layered Bloom filter whose keys expire. Any number of threads may use it at once.
///
/// A key stays for at least the window after its last insert, and at most a third longer. If more
/// keys come than expected, the filter grows. At its memory limit it forgets its oldest keys early.
typedef struct tollgate_bloom_filter tollgate_bloom_filter;

/// Settings for a new engine. Only one thread at a time may use them.
typedef struct tollgate_config tollgate_config;

/// Estimates how many entries to read for one consumer, from what it was sent. Any number of
/// threads may use it at once.
typedef struct tollgate_dispatch_estimator tollgate_dispatch_estimator;

/// An engine. Any number of threads may use it at once.
typedef struct tollgate_engine tollgate_engine;

/// A strict token bucket: it gives one token at a time, and never goes below zero. The quotas of an
/// engine use it. Any number of threads may use it at once.
typedef struct tollgate_gcra tollgate_gcra;

/// Limits each tenant's active keys, its new keys per hour, or both. Any number of threads may use
/// it at once.
///
/// An active key always passes. It stays active for at least the window after it last passed, and
/// at most a third longer. Tenants never share a limit: one that finds no room is refused.
typedef struct tollgate_key_limiter tollgate_key_limiter;

/// Settings for a new tollgate_key_limiter. Only one thread at a time may use them.
typedef struct tollgate_key_limiter_config tollgate_key_limiter_config;

/// What an engine, a filter or a limiter remembered at one moment, as bytes. It never changes, so
/// any number of threads may read it.
typedef struct tollgate_snapshot tollgate_snapshot;

/// A token bucket for amounts, whose level may go below zero (KIP-599). Any number of threads may
/// use it at once.
typedef struct tollgate_token_bucket tollgate_token_bucket;

/// Measures events per second, over N samples of W milliseconds each. Any number of threads may use
/// it at once.
typedef struct tollgate_windowed_rate tollgate_windowed_rate;

/// A key or a tenant. Make it with tollgate_text, tollgate_bytes or tollgate_integer.
///
/// It only refers to its bytes, which must live until the call that takes it has returned. A string
/// and its bytes are the same key. The integer 7 and the string "7" are not.
typedef struct tollgate_key {
    /// The bytes, or NULL for an integer.
    const void *bytes;
    /// The number of bytes, or the integer.
    uint64_t number;
} tollgate_key;

/// Replaces the system's monotonic clock, in a test for example. It returns milliseconds from any
/// origin. If it goes back, time stands still until it has caught up.
///
/// Each thread that uses the filter or limiter calls it, so it must be thread-safe. It must return:
/// no exception and no longjmp. Its `context` must live until the filter or limiter is freed.
typedef uint64_t (*tollgate_clock)(void *context);

/// The answer of tollgate_key_limiter_check.
typedef struct tollgate_verdict {
    /// Whether the key may pass. A refused key was neither charged nor remembered.
    bool allowed;
    /// If both the quota and the key limit refuse, this is the one that lasts longer.
    tollgate_verdict_reason reason;
    /// The time until a refused key would pass, at least 1, and 0 for an allowed key. If there is
    /// no room for the key or its tenant, it is a third of the window. Under a key limit of 0 no
    /// key ever passes, and it is four thirds of the window.
    uint64_t retry_after_ms;
} tollgate_verdict;

/// Where a tenant stands against its limits.
typedef struct tollgate_tenant_usage {
    /// The keys that are active now.
    uint64_t active_keys;
    /// The key limit in force, or TOLLGATE_NO_KEY_LIMIT.
    uint64_t key_limit;
    /// The rate of the quota in force, or NaN.
    double per_hour;
    /// The burst of the quota in force, or NaN.
    double burst;
    /// What tollgate_key_limiter_remaining returns.
    uint64_t remaining;
    /// Calls that the key limit or the quota has refused. The count goes on after a restore, but
    /// begins again once the tenant has been idle and was dropped.
    uint64_t refusals;
} tollgate_tenant_usage;

/// Gets one tenant. Both pointers are valid until it returns, and the tenant's bytes are UTF-8 that
/// is not terminated. `tenant` is NULL if the limiter has kept only its hash: if it has over 64
/// bytes, is not UTF-8, or begins with a zero byte.
///
/// It may call the limiter, and must return: no exception and no longjmp.
typedef void (*tollgate_tenant_visitor)(void *context,
                                        const struct tollgate_key *tenant,
                                        const struct tollgate_tenant_usage *usage);

/// What a restore kept, and what it left out.
typedef struct tollgate_restored {
    /// Principals that were restored.
    uint64_t principals;
    /// Layers that were restored. Under a key limit, the keys of a layer period count as one.
    uint64_t layers;
    /// Principals that were left out, because of max_principals or for lack of memory.
    uint64_t principals_left_out;
    /// Layers that were left out, because they have expired under the new window or for lack of
    /// memory.
    uint64_t layers_left_out;
} tollgate_restored;

/// The calculated size of one principal's filter, once it has outgrown the exact set of 64 IDs.
typedef struct tollgate_filter_size {
    /// IDs for which one layer has room.
    uint64_t layer_pids;
    /// Size of one layer in bits.
    uint64_t layer_bits;
    /// Size of one layer in bytes.
    uint64_t layer_bytes;
    /// Layers held at once, including one expired layer that is kept to count ghosts.
    uint64_t layers;
    /// Size of all these layers in bytes.
    uint64_t bytes;
    /// The share of never-seen IDs that would be called Known with all layers full.
    double false_positive_rate;
} tollgate_filter_size;

/// The counters of one principal, or in tollgate_totals of all together.
typedef struct tollgate_stats {
    /// Calls whose key was used within the window. They were answered Known.
    uint64_t known;
    /// New keys that were charged to the quota. Their calls were answered Admitted.
    uint64_t admitted;
    /// Calls refused because the quota was used up. They were answered Throttled. That includes the
    /// refusals under a key limit.
    uint64_t throttled;
    /// Keys that were recorded again, without a charge. These are known keys that moved to the
    /// newest layer, and keys that tollgate_remember recorded. If callers race to record the same
    /// key again, each is counted.
    uint64_t re_recorded;
    /// New keys that had been forgotten less than a layer period before. If this grows, use a
    /// longer window or more layers.
    uint64_t ghost_hits;
    /// Keys remembered now. Exact up to 64, an estimate above. Under a key limit it is exact at any
    /// size.
    uint64_t live_pids;
    /// Live layers of the filter. A principal with up to 64 keys needs none. Neither does one under
    /// a key limit.
    uint64_t layers;
    /// Bytes held for the principal and its keys.
    uint64_t bytes;
    /// How full the newest layer or the exact set is, from 0 to 1. In totals, the highest of any
    /// principal. Races can bring it a little above 1.
    double fill;
    /// The share of new keys that would pass as known now, without a charge. In totals, the highest
    /// of any principal. It is measured on the filter's bits.
    double false_positive_rate;
    /// New keys admitted per hour, over the last window.
    double rate_per_hour;
    /// New keys that may come at once now. NaN without a quota, and in totals.
    double tokens;
    /// The quota in force, in new keys per hour. NaN without a quota, and in totals.
    double quota_per_hour;
} tollgate_stats;

/// The counters of a whole engine.
typedef struct tollgate_totals {
    /// Sums over all principals. The counters include dropped ones.
    struct tollgate_stats stats;
    /// Principals remembered now. The overflow gate does not count.
    uint64_t principals;
    /// Times that a principal found no room. There was no slot or no memory for the name, so
    /// tollgate_intern returned the overflow gate.
    uint64_t overflow_interns;
    /// Layers that were forgotten early to stay within max_memory_bytes. Their keys count as new
    /// again.
    uint64_t evicted_layers;
    /// Bytes that the whole engine holds now, never more than max_memory_bytes.
    uint64_t memory_bytes;
    /// Calls that were ignored as more than a year ahead, and corrections of the clock that the
    /// engine has followed. If this grows, callers use different clocks or units. A leap of over
    /// ten minutes that the engine did not follow at once counts, too.
    uint64_t time_jumps;
} tollgate_totals;

/// How many new IDs a source brought to its principal recently.
typedef struct tollgate_source {
    /// The number that tollgate_track_from was given.
    uint64_t source;
    /// New IDs that were admitted recently. The count falls to 1/e in the time in which the
    /// quota's burst refills.
    double new_pids;
} tollgate_source;

#ifdef __cplusplus
extern "C" {
#endif // __cplusplus

/// Returns the text of a status, also for an unknown number. It is static, terminated and never
/// NULL.
const char *tollgate_status_text(int32_t status);

/// Returns the TOLLGATE_ABI_VERSION that the library was built with. On start, compare it with the
/// header's.
uint32_t tollgate_abi_version(void);

/// Returns the release of the library, such as "0.1.0". The text is static, terminated and never
/// NULL.
const char *tollgate_version(void);

/// Returns the key for a terminated string, which need not be UTF-8. NULL is the empty string.
struct tollgate_key tollgate_text(const char *text);

/// Returns the key for any bytes. NULL with a length above 0 gives an invalid key, which each call
/// answers like NULL.
struct tollgate_key tollgate_bytes(const void *bytes,
                                   size_t length);

/// Returns the key for an integer.
struct tollgate_key tollgate_integer(uint64_t number);

/// Creates a filter for `expected_keys` different keys in each window.
///
/// It takes 1 to ten billion keys, a window of a second to 30 days, and a rate of 0.000001 to 0.5.
/// Otherwise, or if the keys do not fit into memory, returns TOLLGATE_STATUS_OUT_OF_RANGE, and the
/// error text names the value. Free the filter with tollgate_bloom_filter_free.
tollgate_status tollgate_bloom_filter_new(uint64_t expected_keys,
                                          uint64_t window_ms,
                                          double false_positive_rate,
                                          struct tollgate_bloom_filter **filter,
                                          char *error,
                                          size_t error_capacity);

/// Does the same as tollgate_bloom_filter_new, with a memory limit and a clock.
///
/// A limit of 0 is the default: 16 times what the expected keys take, but at least 64 MiB. A clock
/// of NULL is the system's.
tollgate_status tollgate_bloom_filter_new_with(uint64_t expected_keys,
                                               uint64_t window_ms,
                                               double false_positive_rate,
                                               uint64_t max_memory_bytes,
                                               tollgate_clock read_clock,
                                               void *context,
                                               struct tollgate_bloom_filter **filter,
                                               char *error,
                                               size_t error_capacity);

/// Frees a filter. No other call on it may be under way or come later. NULL does nothing.
void tollgate_bloom_filter_free(struct tollgate_bloom_filter *filter);

/// Adds a key, or starts its window again. Returns true if the key was new.
///
/// If several threads bring a new key at once, only one gets true. A false positive gets false.
/// Returns true for NULL, so that a fault drops nothing as a duplicate.
bool tollgate_bloom_filter_insert(const struct tollgate_bloom_filter *filter,
                                  struct tollgate_key key);

/// Returns true if the key is in the filter or is a false positive, and false for NULL. This does
/// not start the key's window again.
bool tollgate_bloom_filter_contains(const struct tollgate_bloom_filter *filter,
                                    struct tollgate_key key);

/// Returns about how many different keys the filter holds now, or 0 for NULL. False positives make
/// the count too low, by up to their rate.
uint64_t tollgate_bloom_filter_estimated_keys(const struct tollgate_bloom_filter *filter);

/// Returns the bytes that the filter holds now, or 0 for NULL.
uint64_t tollgate_bloom_filter_memory_bytes(const struct tollgate_bloom_filter *filter);

/// Returns about how many keys were forgotten early to stay within the memory limit, or 0 for NULL.
/// While this is 0, the filter has had no false negative. The count goes on after a restore.
uint64_t tollgate_bloom_filter_lost_keys(const struct tollgate_bloom_filter *filter);

/// Does one tollgate_bloom_filter_insert for each of `count` keys, in their order, and writes as
/// many answers. The keys share the work of a call, and their cache misses overlap.
///
/// For NULL, and if any key is invalid, it inserts nothing, calls each key new, and returns
/// TOLLGATE_STATUS_NULL_POINTER. If the arrays overlap or cannot be that long, it only returns
/// TOLLGATE_STATUS_OUT_OF_RANGE.
tollgate_status tollgate_bloom_filter_insert_many(const struct tollgate_bloom_filter *filter,
                                                  const struct tollgate_key *keys,
                                                  size_t count,
                                                  bool *are_new);

/// Writes the answer of tollgate_bloom_filter_contains for each of `count` keys. It fails like
/// tollgate_bloom_filter_insert_many, but writes false in place of true.
tollgate_status tollgate_bloom_filter_contains_many(const struct tollgate_bloom_filter *filter,
                                                    const struct tollgate_key *keys,
                                                    size_t count,
                                                    bool *are_contained);

/// Takes a snapshot of a filter, which is about as large. Free it with tollgate_snapshot_free.
///
/// Calls may go on, and a key that comes meanwhile may be missing. The snapshot holds the hash
/// seed, so keep it secret. Returns NULL for NULL, if the system has no memory for it, or after an
/// internal error.
struct tollgate_snapshot *tollgate_bloom_filter_snapshot_new(const struct tollgate_bloom_filter *filter);

/// Takes a snapshot and writes it into a file, like tollgate_snapshot_write. Of two saves to one
/// path, the later one wins. Returns TOLLGATE_STATUS_FULL if the system has no memory for it.
tollgate_status tollgate_bloom_filter_save(const struct tollgate_bloom_filter *filter,
                                           const char *path,
                                           size_t path_length,
                                           char *error,
                                           size_t error_capacity);

/// Does the same as tollgate_bloom_filter_new_with, but the filter knows what a snapshot holds.
///
/// The time since the snapshot counts, by the system's date or else by the replaced clock. Keys
/// that no longer fit count as lost. Returns TOLLGATE_STATUS_DAMAGED for damaged bytes or a
/// limiter's, and TOLLGATE_STATUS_FULL if the system has no memory.
tollgate_status tollgate_bloom_filter_restore(uint64_t expected_keys,
                                              uint64_t window_ms,
                                              double false_positive_rate,
                                              uint64_t max_memory_bytes,
                                              tollgate_clock read_clock,
                                              void *context,
                                              const uint8_t *snapshot,
                                              size_t length,
                                              struct tollgate_bloom_filter **filter,
                                              char *error,
                                              size_t error_capacity);

/// Does the same as tollgate_bloom_filter_restore with a file of tollgate_bloom_filter_save.
///
/// If there is no such file, the filter is empty. Returns TOLLGATE_STATUS_IO if the file can't be
/// read. The file stays as it is.
tollgate_status tollgate_bloom_filter_restore_file(uint64_t expected_keys,
                                                   uint64_t window_ms,
                                                   double false_positive_rate,
                                                   uint64_t max_memory_bytes,
                                                   tollgate_clock read_clock,
                                                   void *context,
                                                   const char *path,
                                                   size_t path_length,
                                                   struct tollgate_bloom_filter **filter,
                                                   char *error,
                                                   size_t error_capacity);

/// Creates settings for a limiter. Give them a key limit, a quota or both, and free them with
/// tollgate_key_limiter_config_free. Returns NULL only after an internal error.
struct tollgate_key_limiter_config *tollgate_key_limiter_config_new(void);

/// Frees settings. Limiters that were created from them stay. NULL does nothing.
void tollgate_key_limiter_config_free(struct tollgate_key_limiter_config *config);

/// Sets how many active keys each tenant may have.
tollgate_status tollgate_key_limiter_config_set_key_limit(struct tollgate_key_limiter_config *config,
                                                          uint64_t keys);

/// Sets how many new keys each tenant may bring.
///
/// `per_hour` is above 0. `burst` goes from 0 (evenly spaced) to 1 (a window's worth at once). If a
/// value is out of range, nothing is set, and the error text says why.
tollgate_status tollgate_key_limiter_config_set_quota(struct tollgate_key_limiter_config *config,
                                                      double per_hour,
                                                      double burst,
                                                      char *error,
                                                      size_t error_capacity);

/// Sets how long an unused key stays active at least: a second to 30 days. Default: 3,600,000.
tollgate_status tollgate_key_limiter_config_set_window_ms(struct tollgate_key_limiter_config *config,
                                                          uint64_t window_ms);

/// Sets how many tenants there may be at a time, up to a million. Default: 100,000, or as many as
/// the memory limit allows, which is one for each 4 KiB.
tollgate_status tollgate_key_limiter_config_set_max_tenants(struct tollgate_key_limiter_config *config,
                                                            uint32_t max_tenants);

/// Sets the limit up to which the memory grows. Default: 512 MiB, or 4 KiB for each of max_tenants
/// if that is more.
tollgate_status tollgate_key_limiter_config_set_max_memory_bytes(struct tollgate_key_limiter_config *config,
                                                                 uint64_t max_memory_bytes);

/// Replaces the system's monotonic clock. `context` may be NULL, but `read_clock` may not.
tollgate_status tollgate_key_limiter_config_set_clock(struct tollgate_key_limiter_config *config,
                                                      tollgate_clock read_clock,
                                                      void *context);

/// Creates an empty limiter from settings, which may be freed or used again afterwards.
///
/// If a setting is out of range, or there is neither a key limit nor a quota, returns
/// TOLLGATE_STATUS_OUT_OF_RANGE, and the error text says why. Free the limiter with
/// tollgate_key_limiter_free.
tollgate_status tollgate_key_limiter_new(const struct tollgate_key_limiter_config *config,
                                         struct tollgate_key_limiter **limiter,
                                         char *error,
                                         size_t error_capacity);

/// Frees a limiter. No other call on it may be under way or come later. NULL does nothing.
void tollgate_key_limiter_free(struct tollgate_key_limiter *limiter);

/// Allows a key if it is active, or if its tenant may have another one. Then it is active. For
/// NULL, the key is allowed with TOLLGATE_VERDICT_REASON_FAULT.
struct tollgate_verdict tollgate_key_limiter_check(const struct tollgate_key_limiter *limiter,
                                                   struct tollgate_key tenant,
                                                   struct tollgate_key key);

/// Like tollgate_key_limiter_check, but also writes whether the key has just become active.
///
/// Of the threads that bring one new key at once, exactly one gets true. A refused key gets false,
/// and TOLLGATE_VERDICT_REASON_FAULT true. `is_new` may be NULL.
struct tollgate_verdict tollgate_key_limiter_insert(const struct tollgate_key_limiter *limiter,
                                                    struct tollgate_key tenant,
                                                    struct tollgate_key key,
                                                    bool *is_new);

/// Ends a key, such as a session at its logout. Its place under the key limit is free at once. The
/// quota gets nothing back. Returns false if the key was not active, and for NULL.
bool tollgate_key_limiter_forget(const struct tollgate_key_limiter *limiter,
                                 struct tollgate_key tenant,
                                 struct tollgate_key key);

/// Counts the tenants, including idle ones that are not dropped yet. Returns 0 for NULL.
uint64_t tollgate_key_limiter_tenants(const struct tollgate_key_limiter *limiter);

/// Returns the bytes that count against max_memory_bytes now, or 0 for NULL.
uint64_t tollgate_key_limiter_memory_bytes(const struct tollgate_key_limiter *limiter);

/// Returns how many calls were refused because of max_tenants or max_memory_bytes, or 0 for NULL.
uint64_t tollgate_key_limiter_refused_for_room(const struct tollgate_key_limiter *limiter);

/// Gives a tenant its own key limit, in place of the config's. TOLLGATE_NO_KEY_LIMIT means none.
///
/// It holds from the next call until it is cleared. A lower limit ends no active key. A restore
/// sets no limits, so set them again after it. Returns TOLLGATE_STATUS_FULL if max_tenants
/// tenants have limits of their own already, or if the memory is full.
tollgate_status tollgate_key_limiter_set_key_limit(const struct tollgate_key_limiter *limiter,
                                                   struct tollgate_key tenant,
                                                   uint64_t keys,
                                                   char *error,
                                                   size_t error_capacity);

/// Puts a tenant back under the config's key limit.
tollgate_status tollgate_key_limiter_clear_key_limit(const struct tollgate_key_limiter *limiter,
                                                     struct tollgate_key tenant);

/// Gives a tenant its own quota, with the values of tollgate_key_limiter_config_set_quota.
///
/// An active tenant keeps what it had left, up to the new burst, and refills at the new rate. The
/// quota lasts and fails like the limit of tollgate_key_limiter_set_key_limit.
tollgate_status tollgate_key_limiter_set_quota(const struct tollgate_key_limiter *limiter,
                                               struct tollgate_key tenant,
                                               double per_hour,
                                               double burst,
                                               char *error,
                                               size_t error_capacity);

/// Like tollgate_key_limiter_set_quota, but the tenant has no quota. Its key limit still holds.
tollgate_status tollgate_key_limiter_set_unlimited(const struct tollgate_key_limiter *limiter,
                                                   struct tollgate_key tenant,
                                                   char *error,
                                                   size_t error_capacity);

/// Puts a tenant back under the config's quota.
tollgate_status tollgate_key_limiter_clear_quota(const struct tollgate_key_limiter *limiter,
                                                 struct tollgate_key tenant);

/// Returns how many new keys a tenant may bring now, under both its key limit and its quota.
///
/// That is TOLLGATE_NO_KEY_LIMIT if it has neither, and for NULL. This charges and reserves
/// nothing. A limiter that is full can refuse a key although the tenant has some left.
uint64_t tollgate_key_limiter_remaining(const struct tollgate_key_limiter *limiter,
                                        struct tollgate_key tenant);

/// Reads a tenant's active keys, limits and refusals.
///
/// This charges nothing, holds up no other call, and does not keep the tenant from going idle. An
/// unknown tenant has the limits that it would get, and takes no place.
tollgate_status tollgate_key_limiter_read_usage(const struct tollgate_key_limiter *limiter,
                                                struct tollgate_key tenant,
                                                struct tollgate_tenant_usage *usage);

/// Calls `visit` with each tenant and its usage, in no order. Other calls go on, so a tenant that
/// comes or goes may be missing or come twice.
tollgate_status tollgate_key_limiter_for_each_tenant(const struct tollgate_key_limiter *limiter,
                                                     tollgate_tenant_visitor visit,
                                                     void *context);

/// Takes a snapshot of the active keys, and of what is left of each quota. Free it with
/// tollgate_snapshot_free.
///
/// Calls may go on. The snapshot holds the hash seed, so keep it secret. Returns NULL for NULL, if
/// the system has no memory for it, or after an internal error.
struct tollgate_snapshot *tollgate_key_limiter_snapshot_new(const struct tollgate_key_limiter *limiter);

/// Takes a snapshot and writes it into a file, like tollgate_snapshot_write. Of two saves to one
/// path, the later one wins. Returns TOLLGATE_STATUS_FULL if the system has no memory for it.
tollgate_status tollgate_key_limiter_save(const struct tollgate_key_limiter *limiter,
                                          const char *path,
                                          size_t path_length,
                                          char *error,
                                          size_t error_capacity);

/// Does the same as tollgate_key_limiter_new, but the limiter knows what a snapshot holds.
///
/// The time since the snapshot counts, by the system's date or else by the replaced clock. Returns
/// TOLLGATE_STATUS_DAMAGED for damaged bytes or a filter's, and TOLLGATE_STATUS_FULL if the system
/// has no memory.
tollgate_status tollgate_key_limiter_restore(const struct tollgate_key_limiter_config *config,
                                             const uint8_t *snapshot,
                                             size_t length,
                                             struct tollgate_key_limiter **limiter,
                                             char *error,
                                             size_t error_capacity);

/// Does the same as tollgate_key_limiter_restore with a file that tollgate_key_limiter_save wrote.
///
/// If there is no such file, the limiter is empty. Returns TOLLGATE_STATUS_IO if the file can't be
/// read. A damaged file stays as it is.
tollgate_status tollgate_key_limiter_restore_file(const struct tollgate_key_limiter_config *config,
                                                  const char *path,
                                                  size_t path_length,
                                                  struct tollgate_key_limiter **limiter,
                                                  char *error,
                                                  size_t error_capacity);

/// Reads what the restore has kept and left out. A tenant counts as a principal. All counts are 0
/// if there was no restore.
tollgate_status tollgate_key_limiter_read_restored(const struct tollgate_key_limiter *limiter,
                                                   struct tollgate_restored *restored);

/// Creates settings with their defaults, which the setters name. Free them with
/// tollgate_config_free. Returns NULL only after an internal error.
struct tollgate_config *tollgate_config_new(void);

/// Frees settings. Engines that were created from them stay. NULL does nothing.
void tollgate_config_free(struct tollgate_config *config);

/// Sets how long an ID stays known after it last came, in milliseconds. Default: 3,600,000.
tollgate_status tollgate_config_set_window_ms(struct tollgate_config *config,
                                              uint64_t window_ms);

/// Sets the number of layers into which the window is divided. Default: 4.
tollgate_status tollgate_config_set_layers(struct tollgate_config *config,
                                           uint32_t layers);

/// Sets the share of never-seen IDs that may be called Known, over all layers together. Default:
/// 0.001.
tollgate_status tollgate_config_set_false_positive_rate(struct tollgate_config *config,
                                                        double share);

/// Sets the quota of principals that have none of their own. Default: no limit.
///
/// `per_hour` is the number of new IDs per hour, above 0. `burst` goes from 0 (evenly spaced) to 1
/// (a window's worth at once). If a value is out of range, nothing is set, and the error text says
/// why.
tollgate_status tollgate_config_set_default_quota(struct tollgate_config *config,
                                                  double per_hour,
                                                  double burst,
                                                  char *error,
                                                  size_t error_capacity);

/// Sets how many keys a principal may have at a time, unless it has a limit of its own: see
/// tollgate_set_key_limit. Default: TOLLGATE_NO_KEY_LIMIT.
tollgate_status tollgate_config_set_default_key_limit(struct tollgate_config *config,
                                                      uint64_t keys);

/// Sets the limiter that enforces all quotas, a tollgate_limiter. Default:
/// TOLLGATE_LIMITER_TOKEN_BUCKET.
///
/// If the number is no tollgate_limiter, nothing is set, and the error text says why.
tollgate_status tollgate_config_set_limiter(struct tollgate_config *config,
                                            uint32_t limiter,
                                            char *error,
                                            size_t error_capacity);

/// Sets the longest time that a throttled caller is told to wait, in milliseconds. Default: 30,000.
tollgate_status tollgate_config_set_max_throttle_ms(struct tollgate_config *config,
                                                    uint32_t max_throttle_ms);

/// Sets how many principals the engine can hold. Further ones share one gate. Default: 10,000.
tollgate_status tollgate_config_set_max_principals(struct tollgate_config *config,
                                                   uint32_t max_principals);

/// Sets how many bytes of memory the engine may use. Default: 67,108,864. When they are used up,
/// the oldest layers of the largest principals are dropped early.
tollgate_status tollgate_config_set_max_memory_bytes(struct tollgate_config *config,
                                                     uint64_t max_memory_bytes);

/// Promises that the caller's clock never goes back or jumps, like CLOCK_MONOTONIC. The engine then
/// takes no time for a correction of the clock. Default: false.
tollgate_status tollgate_config_set_monotonic_clock(struct tollgate_config *config,
                                                    bool is_monotonic);

/// Sets the seed of the hash. Default: random. Set it only if a run must be repeatable: whoever
/// knows the seed can choose IDs that collide.
tollgate_status tollgate_config_set_seed(struct tollgate_config *config,
                                         uint64_t seed);

/// Calculates the size of a filter that remembers `pids` IDs at once under these settings.
///
/// The IDs are expected to come evenly over a window. The settings are checked as in
/// tollgate_engine_new.
tollgate_status tollgate_config_size(const struct tollgate_config *config,
                                     uint64_t pids,
                                     struct tollgate_filter_size *size,
                                     char *error,
                                     size_t error_capacity);

/// Creates an engine from settings, which may be freed or used again afterwards.
///
/// If a setting is out of range, returns TOLLGATE_STATUS_OUT_OF_RANGE, and the error text names the
/// setting, its value and the range. Free the engine with tollgate_engine_free.
tollgate_status tollgate_engine_new(const struct tollgate_config *config,
                                    struct tollgate_engine **engine,
                                    char *error,
                                    size_t error_capacity);

/// Frees an engine. No other call on it may be under way or come later. NULL does nothing.
void tollgate_engine_free(struct tollgate_engine *engine);

/// Gets the handle of the principal with this name, and creates the principal if there is none.
///
/// Beyond max_principals the handle is TOLLGATE_PRINCIPAL_OVERFLOW, unless the name has a key limit
/// of its own. A name keeps its handle until the principal was idle for a window and was swept.
tollgate_status tollgate_intern(const struct tollgate_engine *engine,
                                const char *name,
                                size_t name_length,
                                uint64_t now_ms,
                                uint32_t *principal);

/// Returns true if the handle still stands for its principal, and false for NULL.
bool tollgate_is_live(const struct tollgate_engine *engine,
                      uint32_t principal);

/// Turns any bytes, such as a string, into a key or a source. Returns 0 for NULL, except that
/// `bytes` may be NULL if `length` is 0.
///
/// The hash uses the engine's secret seed, so strangers cannot make two keys collide. The same
/// bytes give the same key after a restore, but another key in an engine with another seed.
uint64_t tollgate_key_of(const struct tollgate_engine *engine,
                         const void *bytes,
                         size_t length);

/// Decides about one ID. Returns a packed Known, Admitted, Throttled, Stale or Fault.
uint64_t tollgate_track(const struct tollgate_engine *engine,
                        uint32_t principal,
                        uint64_t pid,
                        uint64_t now_ms);

/// Decides about one ID that comes from a source within the principal. Returns the same as
/// tollgate_track.
///
/// A source is any number, such as a hash of the caller's address. Sources share the quota. One
/// that brought many new IDs recently has to leave as many for the others. One source alone can
/// have what the quota allows at once, and all sources together twice that. The rate is the same.
/// With a windowed limiter, sources are counted but not held back. Under a key limit, a source that
/// is not alone leaves up to a tenth of the limit to the others.
uint64_t tollgate_track_from(const struct tollgate_engine *engine,
                             uint32_t principal,
                             uint64_t source,
                             uint64_t pid,
                             uint64_t now_ms);

/// Looks for an ID, but does not admit it if it is new. Returns a packed Known, New, Stale or
/// Fault.
///
/// This is for callers that check something else before a new ID is charged. A known ID is
/// recorded again when that is due. A new one changes nothing.
uint64_t tollgate_touch(const struct tollgate_engine *engine,
                        uint32_t principal,
                        uint64_t pid,
                        uint64_t now_ms);

/// Records an ID without charging it. Returns a packed Known, Stale or Fault.
uint64_t tollgate_remember(const struct tollgate_engine *engine,
                           uint32_t principal,
                           uint64_t pid,
                           uint64_t now_ms);

/// Ends an active key, such as a session at its logout. Its place under the key limit is free at
/// once. The quota gets no token back.
///
/// Returns false if it did nothing: for NULL, a stale handle, a key that is not active, or a key in
/// a Bloom filter. Only a principal that had more than 64 keys without a key limit has one.
bool tollgate_forget(const struct tollgate_engine *engine,
                     uint32_t principal,
                     uint64_t key,
                     uint64_t now_ms);

/// Returns why tollgate_track would refuse a key. With a `source` that is not NULL, it answers for
/// tollgate_track_from. Ask after a Throttled, with the same arguments. Changes nothing.
///
/// If both the quota and the key limit refuse, the result is the one with the longer wait.
tollgate_reason tollgate_refusal(const struct tollgate_engine *engine,
                                 uint32_t principal,
                                 const uint64_t *source,
                                 uint64_t key,
                                 uint64_t now_ms);

/// Returns true if the ID is known, and false for NULL or a stale handle. Changes nothing.
bool tollgate_contains(const struct tollgate_engine *engine,
                       uint32_t principal,
                       uint64_t pid,
                       uint64_t now_ms);

/// Drops expired layers, and principals that were idle for a window. Call it once per layer period.
/// Returns the number of principals dropped, or 0 for NULL.
uint32_t tollgate_sweep(const struct tollgate_engine *engine,
                        uint64_t now_ms);

/// Decides about `count` keys of one principal, and writes a packed decision for each.
///
/// The answers are those of one tollgate_track for each key, in order, but they come faster.
/// `decisions` may be the same array as `keys`. If the two overlap in any other way, or no array
/// can be that long, returns TOLLGATE_STATUS_OUT_OF_RANGE. Both may be NULL if `count` is 0.
///
/// A stale handle is no failure: its decisions are Stale. After a failure, each key that was not
/// decided has a packed Fault, if `decisions` is an array.
tollgate_status tollgate_track_many(const struct tollgate_engine *engine,
                                    uint32_t principal,
                                    const uint64_t *keys,
                                    size_t count,
                                    uint64_t now_ms,
                                    uint64_t *decisions);

/// Does the same as tollgate_track_many for keys that all come from one source. The answers are
/// those of tollgate_track_from.
tollgate_status tollgate_track_many_from(const struct tollgate_engine *engine,
                                         uint32_t principal,
                                         uint64_t source,
                                         const uint64_t *keys,
                                         size_t count,
                                         uint64_t now_ms,
                                         uint64_t *decisions);

/// Sets the quota of one principal.
///
/// `per_hour` is the number of new IDs per hour, above 0. `burst` goes from 0 (evenly spaced) to 1
/// (a window's worth at once). The principal keeps its tokens, but loses those above the new
/// capacity. If there is no room for another quota, returns TOLLGATE_STATUS_FULL.
tollgate_status tollgate_set_quota(const struct tollgate_engine *engine,
                                   const char *name,
                                   size_t name_length,
                                   double per_hour,
                                   double burst,
                                   uint64_t now_ms,
                                   char *error,
                                   size_t error_capacity);

/// Exempts a principal from every quota, including the default one. It is still counted, and its
/// key limit still holds. Its next quota starts with the tokens that the last one left.
tollgate_status tollgate_set_unlimited(const struct tollgate_engine *engine,
                                       const char *name,
                                       size_t name_length,
                                       uint64_t now_ms);

/// Removes the quota of one principal, which puts it back under the default quota.
tollgate_status tollgate_clear_quota(const struct tollgate_engine *engine,
                                     const char *name,
                                     size_t name_length,
                                     uint64_t now_ms);

/// Sets the quota of all principals that have none of their own. The arguments are those of
/// tollgate_set_quota.
tollgate_status tollgate_set_default_quota(const struct tollgate_engine *engine,
                                           double per_hour,
                                           double burst,
                                           uint64_t now_ms,
                                           char *error,
                                           size_t error_capacity);

/// Removes the default quota, so that principals without a quota of their own have no limit.
tollgate_status tollgate_clear_default_quota(const struct tollgate_engine *engine,
                                             uint64_t now_ms);

/// Sets how many keys one principal may have at a time. A key counts until it is forgotten.
///
/// At the limit, known keys pass and new ones are throttled. A lower limit drops no key. 0 refuses
/// every new key, and TOLLGATE_NO_KEY_LIMIT exempts the principal from the default limit. A quota
/// holds as well. If there is no room for another setting, returns TOLLGATE_STATUS_FULL.
///
/// If the memory is full, new keys are refused below the limit, and tollgate_refusal says so.
tollgate_status tollgate_set_key_limit(const struct tollgate_engine *engine,
                                       const char *name,
                                       size_t name_length,
                                       uint64_t keys,
                                       uint64_t now_ms);

/// Removes the key limit of one principal, which puts it back under the default limit.
tollgate_status tollgate_clear_key_limit(const struct tollgate_engine *engine,
                                         const char *name,
                                         size_t name_length,
                                         uint64_t now_ms);

/// Sets the key limit of all principals that have none of their own. TOLLGATE_NO_KEY_LIMIT removes
/// it.
tollgate_status tollgate_set_default_key_limit(const struct tollgate_engine *engine,
                                               uint64_t keys,
                                               uint64_t now_ms);

/// Reads the counters of one principal into `stats`.
tollgate_status tollgate_read_stats(const struct tollgate_engine *engine,
                                    uint32_t principal,
                                    uint64_t now_ms,
                                    struct tollgate_stats *stats);

/// Reads the counters of the whole engine into `totals`.
tollgate_status tollgate_read_totals(const struct tollgate_engine *engine,
                                     uint64_t now_ms,
                                     struct tollgate_totals *totals);

/// Reads into `calls` how often a source was ignored, because there was no memory to count it.
tollgate_status tollgate_read_ignored_sources(const struct tollgate_engine *engine,
                                              uint64_t *calls);

/// Reads into `keys` how often a new key was refused below its key limit, because the memory was
/// full.
tollgate_status tollgate_read_refused_for_memory(const struct tollgate_engine *engine,
                                                 uint64_t *keys);

/// Reads into `keys` the key limit in force for one principal, or TOLLGATE_NO_KEY_LIMIT.
/// tollgate_stats.live_pids says how many keys it has.
tollgate_status tollgate_read_key_limit(const struct tollgate_engine *engine,
                                        uint32_t principal,
                                        uint64_t *keys);

/// Reads into `wait_ms` the milliseconds until tollgate_track would admit a new key. 0 means at
/// once.
///
/// The result assumes that `ahead` other new keys are admitted first, and that no more come.
/// Nothing is charged or counted, and the call does not wait.
tollgate_status tollgate_wait_ms(const struct tollgate_engine *engine,
                                 uint32_t principal,
                                 uint32_t ahead,
                                 uint64_t now_ms,
                                 uint64_t *wait_ms);

/// Does the same as tollgate_wait_ms for tollgate_track_from, where the `ahead` others come from
/// the same source. If there are any, the result is an estimate.
tollgate_status tollgate_wait_ms_from(const struct tollgate_engine *engine,
                                      uint32_t principal,
                                      uint64_t source,
                                      uint32_t ahead,
                                      uint64_t now_ms,
                                      uint64_t *wait_ms);

/// Lists the handles of all principals, except the overflow gate.
///
/// `principals` gets at most `capacity` handles, and `count` the number of principals. If that is
/// larger than `capacity`, call again with more room. `principals` may be NULL if `capacity` is 0.
tollgate_status tollgate_list_principals(const struct tollgate_engine *engine,
                                         uint32_t *principals,
                                         size_t capacity,
                                         size_t *count);

/// Lists the sources that brought most of a principal's new IDs, the heaviest first.
///
/// `sources` gets at most `capacity` of them, and `count` their number, which is at most 64.
tollgate_status tollgate_list_sources(const struct tollgate_engine *engine,
                                      uint32_t principal,
                                      uint64_t now_ms,
                                      struct tollgate_source *sources,
                                      size_t capacity,
                                      size_t *count);

/// Writes the name of a principal into `name`. The text is terminated, and cut at a character if it
/// doesn't fit. The length of the whole name in bytes goes into `length`, which may be NULL.
tollgate_status tollgate_principal_name(const struct tollgate_engine *engine,
                                        uint32_t principal,
                                        char *name,
                                        size_t capacity,
                                        size_t *length);

/// Takes a snapshot of what an engine remembers. Free it with tollgate_snapshot_free.
///
/// Calls may go on. An ID that is admitted meanwhile may or may not be in the snapshot. The
/// snapshot holds the hash seed, so keep it secret. Returns NULL for NULL, if the system has no
/// memory for it, or after an internal error.
struct tollgate_snapshot *tollgate_snapshot_new(const struct tollgate_engine *engine,
                                                uint64_t now_ms);

/// Frees a snapshot. NULL does nothing.
void tollgate_snapshot_free(struct tollgate_snapshot *snapshot);

/// Returns the bytes of a snapshot, which are valid until it is freed, or NULL for NULL. Their
/// number goes into `length`.
const uint8_t *tollgate_snapshot_bytes(const struct tollgate_snapshot *snapshot,
                                       size_t *length);

/// Writes a snapshot into a file, in place of an older one.
///
/// The file is always whole, whoever else writes to it and whenever a writer is killed. The calls
/// of one process write to a path in the order in which they began. So if several threads save one
/// engine, each must hold a lock from before its snapshot until this call has returned.
///
/// After TOLLGATE_STATUS_IO the error text says why. The old file is unchanged then, unless only
/// the sync of its folder failed.
tollgate_status tollgate_snapshot_write(const struct tollgate_snapshot *snapshot,
                                        const char *path,
                                        size_t path_length,
                                        char *error,
                                        size_t error_capacity);

/// Creates an engine that knows what a snapshot holds, for what is left of the window.
///
/// `now_ms` is by the clock of the engine that made the snapshot. The settings may differ from that
/// engine's. What no longer fits is left out and counted in `restored`, which may be NULL. Set the
/// quotas and key limits of principals again: a snapshot does not hold them.
///
/// If the bytes are damaged, returns TOLLGATE_STATUS_DAMAGED, and the error text says why. In that
/// case, create an empty engine with tollgate_engine_new. If the system has no memory for the
/// engine, returns TOLLGATE_STATUS_FULL. Free the engine with tollgate_engine_free.
tollgate_status tollgate_engine_restore(const struct tollgate_config *config,
                                        const uint8_t *snapshot,
                                        size_t length,
                                        uint64_t now_ms,
                                        struct tollgate_engine **engine,
                                        struct tollgate_restored *restored,
                                        char *error,
                                        size_t error_capacity);

/// Creates an engine from a file that tollgate_snapshot_write wrote. This is like
/// tollgate_engine_restore, but returns TOLLGATE_STATUS_IO if the file can't be read.
tollgate_status tollgate_engine_restore_file(const struct tollgate_config *config,
                                             const char *path,
                                             size_t path_length,
                                             uint64_t now_ms,
                                             struct tollgate_engine **engine,
                                             struct tollgate_restored *restored,
                                             char *error,
                                             size_t error_capacity);

/// Creates a rate over `samples` samples of `sample_ms` milliseconds each, by a tollgate_policy.
///
/// `samples` may be 1 to 1,000, and `sample_ms` 1 to 2,592,000,000, which is thirty days. If a
/// value is out of range, returns TOLLGATE_STATUS_OUT_OF_RANGE, and the error text names the value
/// and the range. Free the rate with tollgate_windowed_rate_free.
tollgate_status tollgate_windowed_rate_new(uint32_t policy,
                                           uint32_t samples,
                                           uint64_t sample_ms,
                                           struct tollgate_windowed_rate **rate,
                                           char *error,
                                           size_t error_capacity);

/// Frees a rate. No other call on it may be under way or come later. NULL does nothing.
void tollgate_windowed_rate_free(struct tollgate_windowed_rate *rate);

/// Counts `amount` events, bytes or whatever is measured. A sample holds at most 2^40 - 1. NULL
/// does nothing.
void tollgate_windowed_rate_record(const struct tollgate_windowed_rate *rate,
                                   uint64_t amount,
                                   uint64_t now_ms);

/// Returns the rate per second, or NaN for NULL.
double tollgate_windowed_rate_per_second(const struct tollgate_windowed_rate *rate,
                                         uint64_t now_ms);

/// Returns the milliseconds over which tollgate_windowed_rate_per_second measures. That is at least
/// 1, and 0 for NULL.
uint64_t tollgate_windowed_rate_window_ms(const struct tollgate_windowed_rate *rate,
                                          uint64_t now_ms);

/// Returns Kafka's throttle time in milliseconds, rounded, or 0 for NULL.
///
/// It is the excess over `per_second_limit`, as a share of the limit, times the window. At or below
/// the limit it is 0. Above a limit of 0 or less it is UINT64_MAX. Samples leave the window as a
/// whole, so the rate may still be above the limit after that time: ask again.
uint64_t tollgate_windowed_rate_throttle_ms(const struct tollgate_windowed_rate *rate,
                                            double per_second_limit,
                                            uint64_t now_ms);

/// Creates a bucket that is full at `now_ms`. It holds `capacity` tokens, and gets `per_second` new
/// ones a second.
///
/// Both must be finite and above 0. Otherwise returns TOLLGATE_STATUS_OUT_OF_RANGE, and the error
/// text names the value. Free the bucket with tollgate_token_bucket_free.
tollgate_status tollgate_token_bucket_new(double per_second,
                                          double capacity,
                                          uint64_t now_ms,
                                          struct tollgate_token_bucket **bucket,
                                          char *error,
                                          size_t error_capacity);

/// Frees a bucket. No other call on it may be under way or come later. NULL does nothing.
void tollgate_token_bucket_free(struct tollgate_token_bucket *bucket);

/// Takes `amount`, whatever the level. Returns the milliseconds until the level is back at zero, or
/// 0 if it is not below.
///
/// An amount below zero gives tokens back. NaN counts as 0. Returns 0 for NULL.
uint64_t tollgate_token_bucket_charge(const struct tollgate_token_bucket *bucket,
                                      double amount,
                                      uint64_t now_ms);

/// Takes `amount` and returns 0, even if that brings the level below zero.
///
/// But if the level is below zero already, takes nothing and returns the milliseconds until it is
/// zero, at least 1. Returns 0 for NULL.
uint64_t tollgate_token_bucket_charge_strict(const struct tollgate_token_bucket *bucket,
                                             double amount,
                                             uint64_t now_ms);

/// Returns the level in tokens, or NaN for NULL. The level is at most the capacity, and below zero
/// while the bucket owes.
double tollgate_token_bucket_tokens(const struct tollgate_token_bucket *bucket,
                                    uint64_t now_ms);

/// Creates a bucket that is full at `now_ms`. It holds `capacity` tokens, and gets `per_hour` new
/// ones an hour.
///
/// Both must be finite and above 0. Otherwise returns TOLLGATE_STATUS_OUT_OF_RANGE, and the error
/// text names the value. A capacity below 1 counts as 1. Free the bucket with tollgate_gcra_free.
tollgate_status tollgate_gcra_new(double per_hour,
                                  double capacity,
                                  uint64_t now_ms,
                                  struct tollgate_gcra **gcra,
                                  char *error,
                                  size_t error_capacity);

/// Frees a bucket. No other call on it may be under way or come later. NULL does nothing.
void tollgate_gcra_free(struct tollgate_gcra *gcra);

/// Takes one token and returns 0. If there is none, returns the milliseconds until there is one, at
/// least 1. Returns 0 for NULL.
uint64_t tollgate_gcra_charge(const struct tollgate_gcra *gcra,
                              uint64_t now_ms);

/// Returns the tokens with fractions, from 0 to the capacity, or NaN for NULL.
double tollgate_gcra_tokens(const struct tollgate_gcra *gcra,
                            uint64_t now_ms);

/// Creates an estimator that knows nothing yet. If `precise` is false, it keeps the average
/// messages per entry, but the average does not decide how much is read. Free it with
/// tollgate_dispatch_estimator_free.
tollgate_status tollgate_dispatch_estimator_new(bool precise,
                                                struct tollgate_dispatch_estimator **estimator);

/// Creates an estimator like tollgate_dispatch_estimator_new, with an average to start from.
///
/// The average must be finite and at least 1. Otherwise returns TOLLGATE_STATUS_OUT_OF_RANGE, and
/// the error text names it.
tollgate_status tollgate_dispatch_estimator_starting_at(bool precise,
                                                        double messages_per_entry,
                                                        struct tollgate_dispatch_estimator **estimator,
                                                        char *error,
                                                        size_t error_capacity);

/// Frees an estimator. No other call on it may be under way or come later. NULL does nothing.
void tollgate_dispatch_estimator_free(struct tollgate_dispatch_estimator *estimator);

/// Records that `entries` with `messages` in all were sent to the consumer.
///
/// The new average is nine tenths of the old one and a tenth of this push. Without messages or
/// entries, and for NULL, nothing changes.
void tollgate_dispatch_estimator_record_push(const struct tollgate_dispatch_estimator *estimator,
                                             uint64_t messages,
                                             uint64_t entries);

/// Returns the average messages per entry, or NaN while it is unknown and for NULL.
double tollgate_dispatch_estimator_average(const struct tollgate_dispatch_estimator *estimator);

/// Returns true if the average decides how much is read, and false for NULL.
bool tollgate_dispatch_estimator_is_precise(const struct tollgate_dispatch_estimator *estimator);

/// Returns how many entries to read for `permits` messages, or 0 for NULL.
///
/// Without permits that is 0. Otherwise it is from 1 to `read_batch_size`, where 0 counts as 1.
/// While the average is unknown or `precise` is false, each entry counts as one message.
uint32_t tollgate_dispatch_estimator_entries_to_read(const struct tollgate_dispatch_estimator *estimator,
                                                     int64_t permits,
                                                     uint32_t read_batch_size);

/// Writes the average as JSON into `json`, such as `{"avgMessagesPerEntry":12.5,"precise":true}`.
///
/// The average is null while it is unknown. The text is terminated, and cut if it doesn't fit; 80
/// bytes hold every one. The length of the whole text goes into `length`, which may be NULL.
tollgate_status tollgate_dispatch_estimator_to_json(const struct tollgate_dispatch_estimator *estimator,
                                                    char *json,
                                                    size_t capacity,
                                                    size_t *length);

#ifdef __cplusplus
}  // extern "C"
#endif  // __cplusplus

/// Returns what was decided.
static inline tollgate_kind tollgate_decision_kind(uint64_t decision) {
    return (tollgate_kind)(decision & 0xff);
}

/// Returns the milliseconds after which a throttled caller may try again, at least 1. For every
/// other kind it returns 0.
static inline uint32_t tollgate_decision_retry_after_ms(uint64_t decision) {
    return (uint32_t)(decision >> 32);
}

#endif /* TOLLGATE_H */
