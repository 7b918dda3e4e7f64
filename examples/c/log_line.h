/* Parses one line of a login log: `time user ip [device]`. Part of login_guard. */
#ifndef LOG_LINE_H
#define LOG_LINE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct login {
    uint64_t time_ms; /* since 1970 */
    const char *user; /* in the line, not terminated */
    size_t user_length;
    const char *ip;   /* in the line, terminated */
    uint64_t address; /* its key; see key_of_ip */
    const char *device;   /* in the line, not terminated */
    size_t device_length; /* 0 without a device */
};

/* Parses a line of `length` bytes. There must be room for a terminator after them. Returns NULL, or
 * a static string that says what is wrong. */
const char *parse_login(char *line, size_t length, struct login *login);

/* The key of an IPv4 or IPv6 address. Returns -1 if `ip` is neither.
 *
 * The key of an IPv4 address is its 32 bits. The key of an IPv6 address is its first 64 bits, the
 * network. The device chooses the other half and changes it daily, and an attacker has 2^64 of
 * them. An IPv4 address mapped into IPv6 (::ffff:192.0.2.1) has the key of that IPv4 address. Keys
 * of the two kinds cannot collide: an IPv6 network below 2^32 lies in ::/32, which is not routed.
 * The engine hashes each key with its secret seed, so nothing needs to be mixed here. */
int key_of_ip(const char *ip, uint64_t *key);

/* Milliseconds as RFC 3339 in UTC, such as 2026-03-02T08:00:00.000Z. */
#define TIME_TEXT 32
void format_time(uint64_t time_ms, char text[TIME_TEXT]);

#endif
