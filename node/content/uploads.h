#ifndef NODE_CONTENT_UPLOADS_H
#define NODE_CONTENT_UPLOADS_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/list.h"
#include "base/piece.h"
#include "store/catalog/content/holders.h"

#include <uv.h>

/* The upload sessions of this node: one table for all workers, with a lock. A request checks out
 * the session that it works on (a second request gets ERROR_BUSY) and checks it in afterwards, so
 * that its fields belong to one thread at a time; its disk work runs on the loop of that request.
 * Idle sessions are swept; node/content/upload_table.h has the rules. */

struct blob_store;
struct upload_account;
struct uploads;

#define UPLOAD_UUID_SIZE     49 /* 16 hex digits of the owner's id, '-', 32 random ones. */
#define UPLOAD_TARGETS_MAX   8
#define UPLOAD_USER_HEADER   "X-Caisson-Uploader" /* The user who owns the upload. */
#define UPLOADS_PER_ACTOR    100
#define UPLOADS_IDLE_MS      (60u * 60 * 1000)
#define UPLOADS_ABANDONED_MS (60u * 1000)
#define UPLOADS_FINISHED_MS  (10u * 60 * 1000)
#define UPLOADS_FREE_MIN     (256u * 1024 * 1024)
#define UPLOADS_NOTE_MAX     288
/* Space above free_min that content from other registries must leave for uploads. */
#define UPLOADS_ROOM(free_min) ((free_min) / 4)
/* Bytes that may stay in memory: of one upload, and of all uploads on this node. */
#define UPLOAD_KEPT_MAX  (1024u * 1024)
#define UPLOADS_KEPT_MAX (64u * 1024 * 1024)

struct uploads_options {
    uv_loop_t *loop; /* Runs the sweep. */
    struct blob_store *blobs;
    uint64_t self;    /* This member's id. */
    const char *name; /* Its name, for messages. */
    uint64_t idle_ms; /* 0: UPLOADS_IDLE_MS. */
    /* After this idle time an upload is abandoned, and dropped earlier if its user begins more
     * uploads or space is short; 0: UPLOADS_ABANDONED_MS. */
    uint64_t abandoned_ms;
    uint64_t free_min; /* Free space required for new uploads; 0: UPLOADS_FREE_MIN. */
    /* Open uploads of a user before abandoned ones are dropped; 0: UPLOADS_PER_ACTOR. */
    unsigned per_actor;
    /* Bytes of one user's unfinished uploads on this disk; 0: three quarters of the space that
     * would be free without them, so that other users always find some. */
    uint64_t bytes_per_actor;
    /* Open uploads of all users; 0: 10,000. Each has a file. If there are more, the user with the
     * most uploads loses the one that was idle longest. */
    size_t total;
};

/*   OPEN --copies are durable--> STORED --the log has it--> FINISHED
 *     `--a write fails, a quota refuses, or it is canceled--> SPENT */
enum session_state {
    SESSION_OPEN, /* Receives data. */
    /* Content durable here under digest, but not in the log yet (a failed finish). */
    SESSION_STORED,
    SESSION_FINISHED, /* In the log; kept so that a repeated PUT gets its 201. */
    SESSION_SPENT,    /* Failed: dropped at check-in. */
};

/* A node that receives a copy as the bytes arrive (node/content/relay.h). */
struct session_target {
    uint64_t member;
    bool is_alive; /* It has every byte of the session so far. */
};

struct session {
    char uuid[UPLOAD_UUID_SIZE + 1];
    enum session_state state;
    struct upload *upload; /* NULL once the content is stored. */
    /* All bytes so far, if there are few: the upload's file is then empty. */
    struct piece_queue kept;
    struct digest digest;
    uint64_t size;
    struct session_target targets[UPLOAD_TARGETS_MAX];
    size_t n_targets;
    bool is_own;                   /* This node should have the content. */
    uint64_t holders[HOLDERS_MAX]; /* SESSION_STORED: the members that have it durably. */
    size_t n_holders;
    uint64_t as_of_ms; /* The time from which they have it, in the log's time. */
    /* Private. */
    struct list link;
    struct uploads *uploads;
    char *repository, *actor;
    struct upload_account *account; /* NULL: belongs to no user (whole copies from other nodes). */
    uint64_t charged;               /* Bytes of this session in its account. */
    size_t reserved;                /* Memory reserved for kept. */
    uint64_t kept_free;             /* Free disk space that it must leave. */
    uint64_t begun_ms;              /* Wall clock. */
    uint64_t used_ms, told_size;    /* told_size: size at the last check-in. */
    uint64_t asked_ms;              /* The last request; status requests count, too. */
    bool is_busy, is_canceled;
    /* The last request ended early; only used by the request that has the session. */
    bool is_cut;
    bool is_filed; /* In the list of finished sessions. */
};

struct uploads *uploads_open(const struct uploads_options *options);
/* Call only when no session is checked out. */
void uploads_close(struct uploads *uploads, void (*closed_cb)(void *data), void *data);

/* The free space mark: disk space that uploads must leave free. */
uint64_t uploads_kept_free(const struct uploads *uploads);
/* Why the disk fills up, for the refusals below; "": for no special reason. */
void uploads_set_note(struct uploads *uploads, const char *note);
/* Append that to a sentence about full disks. False: there is none. */
bool uploads_add_note(struct uploads *uploads, struct reason *why);
/* ERROR_FULL below the free space mark; the text has this node's name and the free bytes. */
enum error uploads_check_space(struct uploads *uploads, struct reason *why) MUST_USE;
/* The same for a manifest, which completes a push: half of the mark is reserved for manifests. */
enum error uploads_check_last_space(struct uploads *uploads, struct reason *why) MUST_USE;
/* Call before more bytes are written to a session. ERROR_FULL as above; ERROR_DENIED: its user has
 * too many unfinished bytes on this node. */
enum error session_take_room(struct session *session, uint64_t more, struct reason *why) MUST_USE;
/* Has a client's upload, or a copy of one, just brought a whole piece? */
bool uploads_are_streaming(struct uploads *uploads);
/* Size of an open session. */
uint64_t session_size(const struct session *session);
/* Reserve memory for this many bytes of the session. False, and nothing changes: more than
 * UPLOAD_KEPT_MAX, or all uploads together more than UPLOADS_KEPT_MAX. */
bool session_reserve(struct session *session, size_t bytes) MUST_USE;
/* Drop the bytes in memory, once they are on the disk or not needed. */
void session_drop_kept(struct session *session);
/* A new session, checked out. ERROR_FULL; ERROR_TOO_LARGE: too many uploads of the user, or too
 * many requests that write to uploads. */
enum error session_create(struct uploads *uploads, struct bytes repository, struct bytes actor,
                          struct session **out, struct reason *why) MUST_USE;
/* The same for a whole copy from another node, which does not count for a user. ends_push: it may
 * be a manifest, for which half of the mark is reserved. */
enum error session_create_copy(struct uploads *uploads, struct bytes node, bool ends_push,
                               struct session **out, struct reason *why) MUST_USE;
/* Get the session for a copy of another node's upload, with the same uuid: created if necessary,
 * checked out. actor: the sending node; user: the upload's owner. ERROR_FULL, ERROR_BUSY. */
enum error session_adopt(struct uploads *uploads, struct bytes uuid, struct bytes actor,
                         struct bytes user, struct session **out, struct reason *why) MUST_USE;
/* ERROR_UPLOAD_UNKNOWN: no such uuid, or the upload of another repository or actor. ERROR_BUSY. */
enum error session_checkout(struct uploads *uploads, struct bytes uuid, struct bytes repository,
                            struct bytes actor, struct session **out, struct reason *why) MUST_USE;
/* Like session_checkout(), but without taking the session: for a status request while another
 * request writes. */
enum error session_peek(struct uploads *uploads, struct bytes uuid, struct bytes repository,
                        struct bytes actor, uint64_t *size, struct reason *why) MUST_USE;
/* ERROR_UPLOAD_UNKNOWN: it was canceled meanwhile. */
enum error session_check(struct session *session, struct reason *why) MUST_USE;
/* Return the session. True: it was spent or canceled, and is dropped (disk work runs on loop). The
 * caller must then tell its targets: relay_checkin() does both. */
bool session_checkin(struct session *session, uv_loop_t *loop);
/* Drop another node's upload with its bytes, at once or when it is checked in. Later requests that
 * would create it again are refused. */
void session_cancel(struct uploads *uploads, struct bytes uuid, struct bytes actor,
                    uv_loop_t *loop);

/* A client's unfinished upload that began on this node, for people. */
struct upload_view {
    const char *uuid, *repository, *user; /* Borrowed for the call. */
    uint64_t bytes, begun_ms;             /* Since the epoch. */
    /* Time since the last request; 0: a request is working on it. */
    uint64_t idle_ms;
};
typedef void (*uploads_visit)(void *data, const struct upload_view *upload);
/* Visit the user's uploads, or all if user is empty, oldest first. The table is locked
 * meanwhile. */
void uploads_list(struct uploads *uploads, struct bytes user, uploads_visit visit, void *data);
/* Cancel such an upload. *out is checked out, for the caller to spend; NULL: a request is working
 * on it, and will end it with the next data. ERROR_UPLOAD_UNKNOWN: no such uuid, or another user's
 * upload. */
enum error uploads_cancel(struct uploads *uploads, struct bytes uuid, struct bytes user,
                          struct session **out, struct reason *why) MUST_USE;

/* The owner's member id in a uuid. ERROR_UPLOAD_UNKNOWN: not a uuid of this cluster. */
enum error upload_uuid_owner(struct bytes uuid, uint64_t *owner) MUST_USE;

#endif
