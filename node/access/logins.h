#ifndef NODE_ACCESS_LOGINS_H
#define NODE_ACCESS_LOGINS_H

#include "base/bcrypt.h"
#include "base/error.h"
#include "base/list.h"
#include "base/mailbox.h"
#include "base/pool.h"
#include "node/access/attempts.h"
#include "node/access/credentials.h"
#include "node/access/login_gossip.h"

#include <jansson.h>

/* Checks the passwords of users, and the keys of robots and people.
 *
 * A key (node/access/robot_key.h) is looked up in the catalog, and answered at once. The token of a
 * job (node/access/job_login.h) is checked with its issuer's keys.
 *
 * A password takes scrypt in libuv's pool, at most two at once in a node so that logins cannot
 * starve the disk. Results are remembered as an HMAC under a key of this process, together with the
 * user's revision, so that a changed or deleted user is refused with the next request: right
 * passwords as long as there is room, wrong ones for LOGINS_WRONG_MS. Checks of the same password
 * wait for one result. An unknown user takes as long as a wrong password.
 *
 * An imported password (store/catalog/access/imported.h) is first checked by its own hash, and then
 * stored with ours.
 *
 * Wrong passwords delay the next one of the same account and network (node/access/attempts.h).
 * Waiting checks are served in this order: first accounts that recently logged in from the same
 * network, then those whose account and network caused the least work. */

struct directory_logins;
struct timing_mask;
struct login_check;
struct worker;

constexpr int LOGINS_HASHES_MAX = 2;
/* The most waiting checks for accounts that did not log in recently. */
constexpr int LOGINS_QUEUE_MAX = 64;
constexpr int LOGINS_KNOWN_MAX =
    256; /* Repeated passwords; twice as many with accounts that did. */
constexpr int LOGINS_REPEATS_MAX = 10000; /* Checks that wait for another one's result; likewise. */
constexpr int LOGINS_CACHE_MAX = 1024;
constexpr int LOGINS_WRONG_MS = 30000;

struct logins; /* One per node, in its access cache. */

struct logins *logins_open(void);
/* Call only when no check is in progress. */
void logins_close(struct logins *logins);
struct directory_logins *logins_directory(struct logins *logins); /* Borrowed. */
struct timing_mask *logins_timing_mask(struct logins *logins);    /* Likewise. */
/* Take in another node's gossip: the path after LOGIN_GOSSIP_PATH. False: malformed. */
bool logins_hear(struct logins *logins, struct bytes gossip);

/* A directory accepted a password that is not one of ours: it was not a wrong guess. */
void logins_worked(const struct login_check *check);
/* Tell all members about a login. */
void logins_tell(struct worker *worker, const uint8_t pair[16], enum login_gossip_kind kind);

/* OK: the credentials are right. ERROR_UNAUTHORIZED; ERROR_BUSY: try again after retry_ms.
 * ERROR_DENIED: a company's directory knows the user, who may not log in here. ERROR_UNAVAILABLE:
 * the directory, or the issuer of a job's token, does not answer. why has the details, also of
 * ERROR_UNAUTHORIZED for a key and with may_explain. */
typedef void (*login_check_cb)(struct login_check *check, enum error error);

/* A password check; embedded in its owner until the callback. */
struct login_check {
    void *data;          /* The owner's. */
    uint8_t network[16]; /* The client's address, or its network part. */
    uint64_t retry_ms;   /* For the callback with ERROR_BUSY. */
    bool is_delayed;     /* ERROR_BUSY because of wrong passwords, not because the queue is full. */
    struct reason why;
    uint64_t until_ms; /* When the login must be checked again (monotonic clock); 0: never. */
    uint64_t ends_ms;  /* When the token or the key of a job expires. */
    bool is_offline;   /* The directory is silent; the password was right recently. */
    json_t *job;       /* After OK: the job (node/access/job_key.h); the owner frees it. */
    /* Private. */
    struct worker *worker;
    uint64_t begun_ms; /* When the check began, by the monotonic clock. */
    struct credentials credentials;
    uint8_t key[32]; /* The HMAC of a password, or the hash of a key. */
    uint8_t salt[16], hash[32];
    uint64_t revision; /* 0: the user is unknown. */
    /* catalog_last_change() before a directory is asked. If group mappings change afterwards, it is
     * asked again. */
    uint64_t mappings;
    bool is_known, is_right, is_key;
    bool is_limited;                /* The key may do less than its owner. */
    bool is_token;                  /* The password is a job's token (node/access/job_login.h). */
    bool may_explain;               /* As in struct job_login. */
    bool is_person;                 /* is_delayed refers to a person whom a directory knows. */
    bool must_change;               /* A directory's password is right, but temporary or expired. */
    bool is_told;                   /* The reason for refusing the key was logged. */
    char imported[BCRYPT_SIZE + 1]; /* The hash of an imported password; "": it has our own hash. */
    /* Has one of the places for known accounts and repeated passwords. */
    bool is_favored;
    bool is_from_known; /* The account recently logged in from this network. */
    bool is_counted;    /* Counted as a wrong guess so far. */
    struct attempt_origin origin;
    enum error answer;
    struct pool_work work;
    struct task task;
    struct list link;
    struct list repeats; /* The checks of the same password that wait for this one. */
    login_check_cb cb;
};

/* Check check->credentials. True: *status is the result, because it is known or the password is not
 * checked. False: the callback will be called on the worker's loop. */
bool login_check_start(struct worker *worker, struct login_check *check, enum error *status,
                       login_check_cb cb);

/* Check the same credentials again after a refusal and access_refresh() (node/access/access.h),
 * without hashing if the user is unchanged. Returns like login_check_start(); the callback
 * stays. */
bool login_check_again(struct login_check *check, enum error *status);

#endif
