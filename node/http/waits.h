#ifndef NODE_HTTP_WAITS_H
#define NODE_HTTP_WAITS_H

#include "base/list.h"

#include <stddef.h>
#include <stdint.h>
#include <uv.h>

/* Lets a request wait for room in a pool that is full, so that load delays work but does not fail
 * it. Each account has a line for each pool, in the order of arrival. The pool's own rule
 * (base/shares.h) keeps one account from taking the room of the others.
 *
 *   no room --> waiting --room--> called --> goes on, or finds no room and gets its place back
 *                  `--WAIT_MS are over, the client has left, or the port closes--> 429
 *
 * Some pools are shared among threads, and some get room when a client reads, so no event announces
 * room. A timer asks the pool instead, and runs only while a request waits.
 *
 * Call these functions on the exchange's loop. */

struct exchange;
struct wait_line;

/* In total for one request. containerd gives up after 30 s without an answer, but repeats a request
 * after a 429. */
constexpr unsigned WAIT_MS = 20000;

enum wait_pool {
    WAIT_BODIES,
    WAIT_ANSWERS,
    WAIT_LONG_READS,
    WAIT_BLOBS,
    WAIT_BUCKET_TESTS,
    WAIT_POOLS
};

struct wait_limit {
    enum wait_pool pool;
    /* May the request go on? amount is its own need. promised is that of the account's requests
     * that were just called, and may not have taken their room yet. Both are in the pool's unit. */
    bool (*has_room)(struct exchange *exchange, size_t amount, size_t promised);
    /* Answers with 429. Retry-After is already set. */
    void (*refuse)(struct exchange *exchange);
};

/* Returns true if earlier requests of the caller's account wait for the pool. The request must then
 * wait even if there is room, or else they might never get any. */
bool exchange_is_in_line(const struct exchange *exchange, const struct wait_limit *limit);

/* For a handler that has found no room. To the handler, this is like a refusal: it cleans up, and
 * its further answers are dropped. When there is room, the rights are checked again and the handler
 * starts over. So a waiting request holds no more than its head. A request that cannot be repeated
 * is refused at once. */
void exchange_put_off(struct exchange *exchange, const struct wait_limit *limit, size_t amount);
bool exchange_is_put_off(const struct exchange *exchange);
/* Only a GET or HEAD that has changed nothing can start over. */
bool exchange_is_repeatable(const struct exchange *exchange);

/* Stops the request's connection until limit->has_room() returns true, and then calls go_on. Here,
 * has_room() must also take the room. is_first: the request already holds some of the pool, and
 * goes before those that hold none, since they may be waiting for it. */
void exchange_wait_for_room(struct exchange *exchange, const struct wait_limit *limit,
                            size_t amount, bool is_first, void (*go_on)(struct exchange *exchange));

/* The requests that wait for the pool on this node. Any thread may call this. */
size_t waits_count(enum wait_pool pool);

/* --- for the server --------------------------------------------------------------------------- */

enum wait_state {
    WAIT_NONE, /* The request runs. */
    WAIT_IN_LINE,
    WAIT_CALLED, /* The connection's next step lets it go on... */
    WAIT_OVER    /* ...or refuses it. */
};

/* Embedded in each exchange. All zeros is a request that has never waited. */
struct room_wait {
    enum wait_state state;
    /* Private. */
    const struct wait_limit *limit; /* The last one for which it has waited. */
    struct wait_line *line;         /* NULL: link is in no list. */
    struct list link;
    size_t amount;
    uint64_t rank;      /* A line is sorted by this. */
    uint64_t since_ms;  /* When it began to wait, or was called (uv_now()). */
    uint64_t waited_ms; /* Before that. */
    bool is_put_off;    /* The exchange looks answered, although nothing was sent. */
    void (*go_on)(struct exchange *exchange);
};

/* One for each listener. */
struct waits {
    uv_timer_t timer; /* Its data is the owner's. */
    /* Private. */
    struct list lines;
    size_t n_waiting;
};

void waits_init(struct waits *waits, uv_loop_t *loop);
/* Call when the last connection is gone. cb gets the timer. */
void waits_close(struct waits *waits, uv_close_cb cb);
/* The connection's step for an exchange whose state is not WAIT_NONE. False: it still waits. */
bool wait_step(struct exchange *exchange);
/* Call when the exchange leaves its connection. */
void wait_end(struct exchange *exchange);

#endif
