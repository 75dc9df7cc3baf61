#ifndef BASE_PASSWORD_H
#define BASE_PASSWORD_H

#include "base/bytes.h"
#include "base/error.h"

/* Password hashes: scrypt with N=2^14, r=8, p=1 (16 MiB and some 50 ms each: call it in libuv's
 * pool), and helpers for checking them. Any thread. */

constexpr int PASSWORD_SALT_SIZE = 16;
constexpr int PASSWORD_HASH_SIZE = 32;
constexpr int PASSWORD_SIZE_MAX = 1024;

/* ERROR_INVALID: empty or over PASSWORD_SIZE_MAX. */
enum error password_hash(struct bytes password, const uint8_t salt[PASSWORD_SALT_SIZE],
                         uint8_t hash[PASSWORD_HASH_SIZE]);
/* Compares in constant time. */
bool password_hash_equal(const uint8_t a[PASSWORD_HASH_SIZE], const uint8_t b[PASSWORD_HASH_SIZE]);
/* The same for texts; the time shows only their sizes. */
bool password_equal(struct bytes a, struct bytes b);
/* HMAC-SHA256; the key is not empty. */
void password_mac(struct bytes key, struct bytes text, uint8_t mac[32]);

#endif
