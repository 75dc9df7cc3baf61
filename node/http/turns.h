#ifndef NODE_HTTP_TURNS_H
#define NODE_HTTP_TURNS_H

#include "base/list.h"

#include <stdint.h>

/* Shares the time of a worker's loop among accounts (exchange_background_client()). In one turn of
 * the loop, the requests of an account run for about a millisecond. Its further requests wait for
 * later turns, and an account that has overrun its time skips as many turns. So other requests wait
 * for one costly request, however many connections its account has. The loop never rests while a
 * request waits, so a client that is alone loses nothing.
 *
 * Pushes and requests for tokens have a share apart from the account's other requests, because all
 * anonymous visitors are one account. Pulls, health checks and the members' own requests never
 * wait here. They are cheap, and files take turns of their own (node/http/fair.h). */

struct exchange;

/* Accounts that get the same share by chance only have fewer turns. */
constexpr unsigned TURN_SHARES_N = 512;

struct turn_account {
    uint64_t used_ns;    /* In the current turn, plus what is left over from earlier ones. */
    uint64_t turn_ms;    /* The loop's time in the turn for which used_ns counts. */
    struct list waiting; /* Its exchanges, oldest first. */
    struct list line;    /* Its place among the others while it has any. */
};

/* One for each listener. */
struct turns {
    struct turn_account accounts[TURN_SHARES_N];
    struct list line;
    bool is_running; /* A step runs, and its time includes that of the steps that it causes. */
};

/* Calls step in the turn of the caller's account, usually before this returns. A step that has to
 * wait runs outside of any view (node/http/view.h), and is dropped if the client leaves. */
void exchange_take_turn(struct exchange *exchange, void (*step)(struct exchange *exchange));

/* --- for the listener ------------------------------------------------------------------------- */

void turns_init(struct turns *turns);
/* Gives each waiting account one turn. Returns true if some still wait. */
bool turns_give(struct turns *turns);

#endif
