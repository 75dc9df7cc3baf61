#ifndef NODE_ACCESS_KNOWN_LOGIN_H
#define NODE_ACCESS_KNOWN_LOGIN_H

#include "base/bytes.h"
#include "store/catalog/access/auth_context.h"
#include "store/catalog/command.h"

#include <stdint.h>

/* A cache of one entry: the last successful login of a connection. Clients send the same header
 * with each request: it is decoded and hashed only once, and the catalog then tells whether its key
 * or password is still valid. Each connection has its own, and wipes it when it ends. */

struct catalog_txn;
struct login_check;

constexpr int KNOWN_LOGIN_HEADER = 320; /* Longer headers are checked each time. */

struct known_login {
    uint8_t header[KNOWN_LOGIN_HEADER];
    size_t header_size; /* 0: there was no login. */
    uint8_t user[ACTOR_MAX];
    size_t user_size;
    uint64_t revision; /* The revision of the user whose password was right; 0 for a key. */
    uint64_t until_ms; /* When a directory must be asked again (monotonic clock); 0: never. */
    bool is_key, is_limited;
    uint8_t key_hash[32];
    struct credential credential; /* The owner's. */
};

/* Replace the stored login. check: a successful check of this header. */
void known_login_keep(struct known_login *login, struct bytes header,
                      const struct login_check *check);
/* Is this the header of the stored login? Takes the same time for all headers of one size. */
bool known_login_is(const struct known_login *login, struct bytes header);
/* True if the key is still valid, or the user unchanged since the password was right. False: check
 * the login again. */
bool known_login_counts(const struct known_login *login, struct catalog_txn *txn, uint64_t now_ms);
struct bytes known_login_user(const struct known_login *login);

#endif
