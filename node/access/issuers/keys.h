#ifndef NODE_ACCESS_ISSUERS_KEYS_H
#define NODE_ACCESS_ISSUERS_KEYS_H

#include "base/bytes.h"
#include "base/error.h"
#include "base/list.h"
#include "base/mailbox.h"

/* Fetches the key sets of issuers into the replicated state (command_provider_keys()), so that all
 * nodes agree on them, and nodes without internet access can check tokens, too.
 *
 *   discovery document --> check its issuer --> jwks_uri --> the log, if the keys have changed
 *
 * A set is fetched at once if a token names a key that is not in it. Anyone can send such a token,
 * so after KEYS_BURST of these fetches, or a failure, a node makes only one in KEYS_PAUSE_MS. The
 * leader also fetches it every KEYS_REFRESH_MS, which removes keys that are no longer published. */

struct issuers; /* One per node: the times of fetches, and the waiting checks. */
struct worker;

constexpr unsigned KEYS_BURST = 5;
constexpr unsigned KEYS_PAUSE_MS = 10000;
constexpr unsigned KEYS_REFRESH_MS = 3600000;
constexpr unsigned KEYS_TIMEOUT_MS =
    8000; /* For each of the two requests: docker waits 15 s for a login. */

struct issuers *issuers_open(void);
/* Call it once all workers have ended. */
void issuers_close(struct issuers *issuers);
struct jwk_cache;
struct jwk_cache *issuers_keys(struct issuers *issuers); /* Borrowed. */
/* Refresh the sets while this node leads. Call both on the worker's loop, or before it runs. */
void issuers_watch_start(struct issuers *issuers, struct worker *worker);
void issuers_watch_stop(struct issuers *issuers);

/* Embedded in its owner until the callback, which runs on the worker's loop. */
struct keys_wait;
typedef void (*keys_wait_cb)(struct keys_wait *wait);
struct keys_wait {
    void *data;     /* The owner's. */
    bool is_urgent; /* Fetch regardless of the limit, and do not count toward it. */
    /* Private. */
    struct list link;
    struct worker *worker;
    struct task task;
    keys_wait_cb cb;
};
/* Fetch an issuer's keys, or join a fetch under way. Returns false if the limit is reached, or
 * the keys are fixed; cb is then not called. */
bool keys_fetch(struct worker *worker, struct bytes issuer, struct keys_wait *wait,
                keys_wait_cb cb);
/* The reason why this node's last fetch failed; false if it did not. */
bool keys_problem(struct issuers *issuers, struct bytes issuer, struct reason *why);

#endif
