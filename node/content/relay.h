#ifndef NODE_CONTENT_RELAY_H
#define NODE_CONTENT_RELAY_H

/* Forwards the body of one client request (a PATCH, PUT or POST) to the session's targets as it
 * arrives: PUT /internal/v1/uploads/{uuid}?offset=N, one request per target and client request. A
 * target that fails or stalls for too long is dropped from the session. In a large upload, another
 * member, or the same one once it is back, takes its place, and catches up from the upload's file
 * while the client is slowed down. Otherwise one gets the whole copy at the end
 * (node/content/copies.h). At most RELAY_FULL bytes and one piece are queued for each target. */

struct piece;
struct relay;
struct session;
struct worker;

constexpr unsigned RELAY_FULL = 1024 * 1024;
/* How long a target may stall, unless it has earned more (PEER_PATIENCE_MS). */
constexpr int RELAY_SILENT_MS = 3000;

struct relay_events {
    /* The result of relay_is_full() may have changed. */
    void (*changed)(void *data);
    /* The targets have been idle for a while: send a piece even if it is not full. */
    void (*hungry)(void *data);
};

/* NULL: there is nothing to send. The relay borrows the session until relay_finish() calls back, or
 * until relay_abort(). is_last: the request ends the upload, so the targets must get all of it. */
struct relay *relay_start(struct worker *worker, struct session *session, bool has_body,
                          bool is_last, const struct relay_events *events, void *data);
void relay_write(struct relay *relay, struct piece *piece);
/* Call it after each append to the session's file. */
void relay_note_stored(struct relay *relay);
bool relay_is_full(const struct relay *relay);
/* The body is complete and in the file. done is called, and the relay ends, once each target has
 * confirmed its bytes or was dropped. */
void relay_finish(struct relay *relay, void (*done)(void *data), void *data);
/* The body was cut short, or the session has ended: cut the requests to the targets, which discard
 * the bytes of this client request. The caller must not use the relay any more. */
void relay_abort(struct relay *relay);

#endif
