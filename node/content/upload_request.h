#ifndef NODE_CONTENT_UPLOAD_REQUEST_H
#define NODE_CONTENT_UPLOAD_REQUEST_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/piece.h"
#include "node/content/grace_keep.h"
#include "node/core/control/control.h"

/* One HTTP request that writes to an upload session. It writes the body to the disk and, on the
 * owner, to the relay, in pieces that both share. Back-pressure keeps at most UPLOAD_PENDING_MAX
 * bytes and one piece in memory for the disk. A small upload stays in memory instead, and is not
 * written to any disk or node before it is complete. The request belongs to its exchange and holds
 * it. In every case, the session is checked in before the client gets its answer. */

struct exchange;
struct relay;
struct session;
struct upload_request;
struct worker;

constexpr unsigned UPLOAD_PENDING_MAX = 4 * PIECE_SIZE;
typedef void (*upload_request_cb)(struct upload_request *request);

struct upload_request {
    struct exchange *exchange;
    struct worker *worker;
    struct session *session;
    struct digest digest; /* Set if the request finishes the upload. */
    struct control_propose propose;
    struct grace_keep keep;
    struct control_read read; /* To check the quotas again, once this node has caught up. */
    uint64_t announced;       /* Size of the body by Content-Range; 0: unknown. */
    /* Private. */
    struct relay *relay;
    uint64_t size;              /* Size of the session before this request. */
    uint64_t received;          /* Bytes of the body. */
    uint64_t quota_size;        /* Size of the session at the last check of the quotas. */
    struct piece *filling;      /* The piece being received; NULL: none. */
    struct piece_queue pending; /* For the disk; the first is being written while is_appending. */
    struct piece_queue held;    /* Received while is_holding; the session keeps it at the end. */
    struct buffer content;      /* upload_request_content() */
    bool is_holding;            /* The whole upload is in memory. */
    bool is_relayed;
    upload_request_cb again; /* Called after the second check of the quotas. */
    bool is_catching_up, has_caught_up;
    bool is_appending, is_ended, is_paused, is_stored, is_over;
    enum error cut; /* Why the body was cut short; OK: it was not. */
    enum error error;
    struct reason why;
    upload_request_cb stored;
};

/* Takes ownership of the checked out session. */
struct upload_request *upload_request_create(struct exchange *exchange, struct session *session);
/* Receive the body, then call stored: either all of it is in the session's file and, if relayed, at
 * the relay's targets, or the whole upload is in memory. After a failure, the request answers
 * itself. It also does so if the body is cut short or has another size than announced; these two
 * leave the session unchanged. */
void upload_request_body(struct upload_request *request, bool is_relayed, upload_request_cb stored);
/* Is this a whole blob that can stay in memory? */
bool upload_request_is_small(const struct upload_request *request);
/* Valid after stored: the whole upload, if it is in memory, otherwise empty. It can be sent with
 * one write and one message to each node. Valid until the request ends. */
struct bytes upload_request_content(struct upload_request *request);
/* Do the quotas have room for an upload of this size? False: request->error has the reason; or it
 * is OK, and `again` is called once this node, whose catalog may be behind, has caught up. */
bool upload_request_fits(struct upload_request *request, uint64_t size, upload_request_cb again);
/* Both end the request: the session is checked in, then the client gets its answer. */
void upload_request_fail(struct upload_request *request, enum error error,
                         const struct reason *why);
void upload_request_answer(struct upload_request *request, unsigned status);

/* The query parameter that announces the algorithm of an upload's digest. */
#define UPLOAD_ALGORITHM_QUERY "digest-algorithm"
void upload_take_algorithm(struct session *session, struct exchange *exchange);

#endif
