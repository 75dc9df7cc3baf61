#ifndef NODE_ACCESS_ATTEMPTS_H
#define NODE_ACCESS_ATTEMPTS_H

#include "base/bytes.h"

#include <stdint.h>

/* Throttles logins: counts wrong passwords by account and network, and the work they caused. After
 * ATTEMPTS_FREE wrong passwords in a row, each further one doubles the delay until the next is
 * checked. Repeating one of the last ATTEMPTS_REMEMBERED passwords is not another guess. This
 * module does not know whether an account exists, and stores nothing on disk. Not thread-safe. */

constexpr int ATTEMPTS_FREE = 5;
constexpr int ATTEMPTS_REMEMBERED = 4;
constexpr unsigned ATTEMPTS_DELAY_MAX_MS = 300 * 1000;
constexpr unsigned ATTEMPTS_FORGOTTEN_MS = 900 * 1000; /* After the last wrong password. */

/* The account and the network of an attempt. */
struct attempt_origin {
    uint8_t pair[16];          /* A hash of both, the same at every node. */
    uint16_t account, network; /* Hashes of one. */
};

/* network: an address of 16 bytes. revision: that of the user's record, so that a new password does
 * not inherit the old one's mistakes; 0 for an unknown user. */
void attempt_origin_of(struct bytes user, const uint8_t network[16], uint64_t revision,
                       struct attempt_origin *out);

struct attempts;

struct attempts *attempts_open(void);
void attempts_close(struct attempts *attempts);

/* How long no password of this pair will be checked; 0: check it now. */
uint64_t attempts_wait_ms(const struct attempts *attempts, const uint8_t pair[16], uint64_t now_ms);
/* Called before a password is checked; it counts as wrong until attempts_worked(). mac: of the
 * password. False: it repeats one of the last ones, which does not count twice. */
bool attempts_begin(struct attempts *attempts, const struct attempt_origin *origin,
                    const uint8_t mac[32], uint64_t now_ms);
void attempts_worked(struct attempts *attempts, const uint8_t pair[16], uint64_t now_ms);
/* Another node counted a wrong password. */
void attempts_heard(struct attempts *attempts, const uint8_t pair[16], uint64_t now_ms);
/* Did this pair log in recently? */
bool attempts_is_known(const struct attempts *attempts, const uint8_t pair[16], uint64_t now_ms);
/* How much work the account and the network caused recently; logins with the lowest load are served
 * first. */
unsigned attempts_load(struct attempts *attempts, const struct attempt_origin *origin,
                       uint64_t now_ms);

#endif
