#ifndef NODE_HTTP_TRANSFERS_H
#define NODE_HTTP_TRANSFERS_H

#include <stdint.h>

/* Decides which requests a planned stop waits for: transfers that are making progress. A transfer
 * is a request that uploads a blob, or whose answer has begun and has a known size. Between nodes,
 * it must be for a client. Event streams, long polls and repairs are therefore no transfers.
 *
 * All times are of clock_monotonic_ms(). Call these functions on the listener's loop. */

struct connection;
struct http_listener;

/* A transfer has stalled when it has moved next to nothing for this long. */
constexpr unsigned TRANSFER_STALL_MS = 8000;

/* The transfers that are making progress at one moment. */
struct transfers {
    unsigned n_uploads, n_downloads;
    bool has_early;    /* One of them began before the wait did, or a request is awaited. */
    char example[240]; /* One of them, for the log; "": none. */
};

/* Begin to wait for the listener's transfers, for at most limit_ms. From now on, the listener cuts
 * those that stall, and keeps the others even if it is closed. is_alone: no other node could
 * continue a push. */
void transfers_await(struct http_listener *listener, uint64_t limit_ms, bool is_alone);
/* Add the listener's transfers to *out. listener may be NULL. */
void transfers_count(struct http_listener *listener, struct transfers *out);

/* Returns true if the port is closed, but the stop waits for another request on this idle
 * connection. Its client may have stalled within a push, and does not repeat a POST or PUT that it
 * sends on a closed connection. */
bool transfers_awaits_request(const struct connection *connection);
/* Call this when the connection's exchange has been answered. */
void transfers_note_answer(struct connection *connection);
/* Note the bytes that the connection has moved. The listener calls this in each sweep. */
void transfers_note_progress(struct connection *connection, uint64_t now_ms);
/* Returns true if a stop has waited long enough for the connection, and logs why if it has a
 * transfer. is_due: the port is closed, and the time for other requests is over. */
bool transfers_give_up_on(const struct connection *connection, uint64_t now_ms, bool is_due);

#endif
