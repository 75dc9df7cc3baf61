#ifndef NODE_CONTENT_RELAY_H
#define NODE_CONTENT_RELAY_H

#include <stdbool.h>
#include <stdint.h>

/* Forwards the body of one client request (a PATCH, PUT or POST) to the session's targets as it
 * arrives: PUT /internal/v1/uploads/{uuid}?offset=N, one request per target and client request. A
 * target that fails or makes no progress is dropped from the session (its is_alive becomes false);
 * at the end another member gets the whole copy instead (node/content/copies.h). At most RELAY_FULL
 * bytes and one piece are queued for each target. */

struct piece;
struct relay;
struct session;
struct worker;

#define RELAY_FULL (1024u * 1024)
/* How long a target may keep a client waiting without progress. */
#define RELAY_SILENT_MS 3000

/* Choose the targets of a new session: as many members as a write quorum needs in addition to this
 * node, so that it sends only one stream while a client waits. The other copies follow after the
 * answer. is_for_all: all members that should have the content. Members that are down are left out;
 * one in a second zone comes first, and those that recently delayed uploads come last. */
void relay_choose(struct worker *worker, struct session *session, bool is_for_all);

struct relay_events {
    /* The result of relay_is_full() may have changed. */
    void (*changed)(void *data);
    /* The targets have been idle for a while: send a piece even if it is not full. */
    void (*hungry)(void *data);
};

/* NULL: no target is alive. The relay borrows the session until relay_finish() calls back, or until
 * relay_abort(). */
struct relay *relay_start(struct worker *worker, struct session *session, uint64_t offset,
                          const struct relay_events *events, void *data);
void relay_write(struct relay *relay, struct piece *piece);
bool relay_is_full(const struct relay *relay);
/* The body is complete. done is called, and the relay ends, once each target has received all of it
 * or was dropped. */
void relay_finish(struct relay *relay, void (*done)(void *data), void *data);
/* The body was cut short, or the session has ended: cut the requests to the targets, which discard
 * the bytes of this client request. The caller must not use the relay any more. */
void relay_abort(struct relay *relay);
/* Like session_checkin(); if that ends the upload, also tells its targets to forget it. */
void relay_checkin(struct worker *worker, struct session *session);

#endif
