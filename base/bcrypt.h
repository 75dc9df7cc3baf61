#ifndef BASE_BCRYPT_H
#define BASE_BCRYPT_H

#include "base/bytes.h"

/* Password hashes of other programs, as `htpasswd -B` writes them: "$2y$10$" and 53 characters.
 * Only for checking accounts that were imported; our own are in base/password.h. Any thread. */

constexpr int BCRYPT_SIZE = 60;
constexpr int BCRYPT_COST_MAX = 14; /* About a second. */

/* Is text such a hash, with a cost of at most BCRYPT_COST_MAX? */
bool bcrypt_is_one(struct bytes text);
/* Does the password match the hash? Takes 2^cost steps: call it in libuv's pool. False for
 * passwords that bcrypt would read only in part: over 72 bytes, or with a NUL. */
bool bcrypt_check(struct bytes password, struct bytes text);

#endif
