#ifndef NODE_CONTENT_UPLOADS_H
#define NODE_CONTENT_UPLOADS_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/list.h"
#include "base/piece.h"
#include "node/content/upload_id.h"
#include "store/catalog/content/holders.h"

#include <uv.h>

/* The upload sessions of this node, in one table that all workers share under a lock. A request
 * checks out the session that it works on and checks it in afterwards, so the session's fields
 * belong to one thread at a time. A second request for the session gets ERROR_BUSY. The
 * session's disk operations run on the loop of the request that has it. Idle sessions are
 * removed periodically, by the rules in node/content/upload_table.h. */

struct blob_store;
struct upload_account;
struct uploads;
struct worker;

constexpr int UPLOAD_TARGETS_MAX = 8;
#define UPLOAD_USER_HEADER       "X-Caisson-Uploader" /* The user who owns the upload. */
#define UPLOAD_REPOSITORY_HEADER "X-Caisson-Upload-Repository"
#define UPLOAD_PRESENCE_HEADER   "X-Caisson-Upload-Presence"  /* enum upload_presence */
#define UPLOAD_ALGORITHM_HEADER  "X-Caisson-Upload-Algorithm" /* Sent with a hand-over. */
/* From this size in bytes on, an upload takes too long to send again after a node has failed. */
constexpr uint64_t UPLOAD_LARGE = 16 * 1024 * 1024;
constexpr int UPLOADS_PER_ACTOR = 100;
constexpr unsigned UPLOADS_IDLE_MS = 60 * 60 * 1000;
constexpr unsigned UPLOADS_ABANDONED_MS = 60 * 1000;
constexpr unsigned UPLOADS_FINISHED_MS = 10 * 60 * 1000;
constexpr unsigned UPLOADS_FREE_MIN = 256 * 1024 * 1024;
constexpr int UPLOADS_NOTE_MAX = 288;
/* The bytes above free_min that content from other registries must leave free for uploads. */
#define UPLOADS_ROOM(free_min) ((free_min) / 4)
/* The number of bytes that may be kept in memory for one upload, and for all uploads on this
 * node. */
constexpr unsigned UPLOAD_KEPT_MAX = 1024 * 1024;
constexpr unsigned UPLOADS_KEPT_MAX = 64 * 1024 * 1024;

struct uploads_options {
    uv_loop_t *loop; /* The loop on which idle sessions are removed. */
    struct blob_store *blobs;
    uint64_t self;    /* This member's id. */
    const char *name; /* Its name, for messages. */
    uint64_t idle_ms; /* 0 means UPLOADS_IDLE_MS. */
    /* An upload that is idle for this long is considered abandoned. It is then removed early if
     * its user starts more uploads or disk space is low. 0 means UPLOADS_ABANDONED_MS. */
    uint64_t abandoned_ms;
    uint64_t free_min; /* The free bytes that new uploads require. 0 means UPLOADS_FREE_MIN. */
    /* The number of open uploads that a user may have before abandoned ones are removed. At ten
     * times as many, new ones are refused. 0 means UPLOADS_PER_ACTOR, and that new ones are refused
     * only beyond the user's share of the total (base/shares.h). */
    unsigned per_actor;
    /* The limit in bytes for one user's unfinished uploads on this disk. 0 means three quarters
     * of the space that would be free without them, so that some space always remains for other
     * users. */
    uint64_t bytes_per_actor;
    /* The limit for the open uploads of all users, each of which has a file. 0 means 10,000.
     * Above the limit, the user with the most uploads loses the one that has been idle longest. */
    size_t total;
};

/*   OPEN --copies are durable--> STORED --the log has it--> FINISHED
 *     `--a write fails, a quota refuses, or it is canceled--> SPENT */
enum session_state : uint8_t {
    SESSION_OPEN, /* Receives data. */
    /* The content is durable here under its digest, but is not in the log yet, because an
     * attempt to finish the upload failed. */
    SESSION_STORED,
    /* The content is in the log. The session is kept so that a repeated PUT also gets 201. */
    SESSION_FINISHED,
    SESSION_SPENT, /* The upload failed. The session is removed at check-in. */
};

/* A node that receives a copy as the bytes arrive (node/content/relay.h). */
struct session_target {
    uint64_t member;
    bool is_alive; /* It was not dropped. */
    uint64_t size; /* The bytes that it has confirmed, which may be fewer than the session has. */
    /* Its id for the upload. A member refuses an id after it was dropped, so it then gets a new
     * one. */
    struct upload_id id;
};

struct session {
    char uuid[UPLOAD_UUID_SIZE + 1];
    /* The request that has checked out the session changes this without the table's lock. The
     * sweep and status requests read it meanwhile, on other workers. */
    _Atomic enum session_state state;
    struct upload *upload; /* NULL once the content is stored. */
    /* All bytes received so far, while they are few enough to keep in memory. The upload's file
     * is then empty. */
    struct piece_queue kept;
    struct digest digest;
    uint64_t size;
    struct session_target targets[UPLOAD_TARGETS_MAX];
    size_t n_targets;
    size_t n_vacant;               /* Targets that are missing, or were dropped and not replaced. */
    bool is_own;                   /* This node should have the content. */
    uint64_t holders[HOLDERS_MAX]; /* In SESSION_STORED, the members that have a durable copy. */
    size_t n_holders;
    uint64_t as_of_ms; /* The time since which they have it, on the log's clock. */
    /* Private. */
    struct list link;
    struct uploads *uploads;
    char *repository, *actor; /* In a copy, these are "" and the sending node. */
    char *copied_repository;  /* In a copy, the upload's repository; otherwise NULL. */
    /* NULL if the session belongs to no user, as with a whole copy from another node. */
    struct upload_account *account;
    uint64_t charged;            /* Bytes of this session in its account. */
    size_t reserved;             /* Memory reserved for kept. */
    uint64_t kept_free;          /* Free disk space that it must leave. */
    uint64_t begun_ms;           /* Wall clock. */
    uint64_t used_ms, told_size; /* told_size is the size at the last check-in. */
    uint64_t asked_ms;           /* The time of the last request, including status requests. */
    bool is_busy, is_canceled;
    /* The last request was interrupted. Only the request that has checked out the session uses
     * this field. */
    bool is_cut;
    _Atomic bool is_wanted; /* A takeover waits for the request that has checked it out. */
    bool is_awaited;        /* A stop waits for it: node/content/uploads_left.h. */
    bool is_tentative;      /* See session_create_tentative(). */
    bool is_filed;          /* In the list of finished sessions. */
};

struct uploads *uploads_open(const struct uploads_options *options);
/* Call only when no session is checked out. */
void uploads_close(struct uploads *uploads, void (*closed_cb)(void *data), void *data);

/* Returns the free space threshold, which is the number of bytes that uploads must leave free. */
uint64_t uploads_kept_free(const struct uploads *uploads);
/* Sets a note that explains why the disk is filling up, for the errors of the functions below.
 * Pass "" if there is no particular reason. */
void uploads_set_note(struct uploads *uploads, const char *note);
/* Appends that note to a message about a full disk. */
void uploads_add_note(struct uploads *uploads, struct reason *why);
/* Returns ERROR_FULL if the free space is below the threshold. The reason contains this node's
 * name and the free bytes. */
enum error uploads_check_space(struct uploads *uploads, struct reason *why);
/* Like uploads_check_space(), for a manifest. Half of the threshold is reserved for manifests,
 * because a manifest completes a push. */
enum error uploads_check_last_space(struct uploads *uploads, struct reason *why);
/* Call this before writing `more` bytes to a session. Returns ERROR_FULL like
 * uploads_check_space(), and if the session's user would take too much of the free space. Returns
 * ERROR_DENIED only for a limit that an administrator has set. */
enum error session_take_room(struct session *session, uint64_t more, struct reason *why);
/* Returns true if a client's upload, or a copy of one, has just delivered a full piece of data. */
bool uploads_are_streaming(struct uploads *uploads);
/* Returns the size of an open session in bytes. */
uint64_t session_size(const struct session *session);
/* Reserves memory for this many bytes of the session. Returns false and changes nothing if the
 * session would exceed UPLOAD_KEPT_MAX, or if all uploads together would exceed
 * UPLOADS_KEPT_MAX. */
[[nodiscard]] bool session_reserve(struct session *session, size_t bytes);
/* Frees the bytes in memory. Call this once they are on disk or are no longer needed. */
void session_drop_kept(struct session *session);
/* These set the reason, and return ERROR_UPLOAD_UNKNOWN and ERROR_BUSY. */
enum error upload_fail_unknown(struct reason *why);
enum error upload_fail_busy(struct reason *why);
/* Creates a session and checks it out. Returns ERROR_FULL if disk space is low. Returns
 * ERROR_TOO_LARGE if the user has too many uploads, or if too many requests are writing to
 * uploads. */
enum error session_create(struct uploads *uploads, const struct upload_id *id,
                          struct bytes repository, struct bytes actor, struct session **out,
                          struct reason *why);
/* Like session_create(), for an upload that began on another member and may move here. The session
 * holds the upload's place while the members are asked. It is removed at its check-in, unless
 * session_confirm() was called. Returns ERROR_BUSY if this node already has a session for the
 * upload. */
enum error session_create_tentative(struct uploads *uploads, struct bytes uuid,
                                    struct bytes repository, struct bytes actor,
                                    struct session **out, struct reason *why);
void session_confirm(struct session *session);
/* Like session_create(), for a whole copy from another node, which is not charged to a user. Set
 * ends_push if the content may be a manifest, for which half of the free space threshold is
 * reserved. */
enum error session_create_copy(struct uploads *uploads, struct bytes node, bool ends_push,
                               struct session **out, struct reason *why);
/* Checks out the session for a copy of another node's upload, and creates it if necessary. It
 * has the same uuid as that upload. actor is the sending node; user and repository are those of the
 * upload. May return ERROR_FULL or ERROR_BUSY. */
enum error session_adopt(struct uploads *uploads, struct bytes uuid, struct bytes actor,
                         struct bytes user, struct bytes repository, struct session **out,
                         struct reason *why);
/* Checks out a session. Returns ERROR_UPLOAD_UNKNOWN if the uuid does not exist or belongs to
 * another repository or actor, and ERROR_BUSY if another request has the session. */
enum error session_checkout(struct uploads *uploads, struct bytes uuid, struct bytes repository,
                            struct bytes actor, struct session **out, struct reason *why);
struct upload_progress {
    struct upload_id id; /* The session's own. */
    uint64_t size;       /* In bytes, after the last request that has ended. */
};
/* Gets the progress of a session without checking it out, so that a status request works while
 * another request writes. The session is looked up as in session_checkout(). */
enum error session_peek(struct uploads *uploads, struct bytes uuid, struct bytes repository,
                        struct bytes actor, struct upload_progress *out, struct reason *why);
/* Returns ERROR_UPLOAD_UNKNOWN if the session was cancelled while it was checked out. */
enum error session_check(struct session *session, struct reason *why);
/* Checks the session in. Returns true if it had failed or was cancelled, in which case it is
 * removed and the disk work runs on loop. The caller must then notify the session's targets.
 * relay_checkin() does both. */
bool session_checkin(struct session *session, uv_loop_t *loop);
/* Removes the copy of another node's upload with its bytes, immediately or when it is checked
 * in. Later requests that would create it again are rejected. */
void session_cancel(struct uploads *uploads, struct bytes uuid, struct bytes actor,
                    uv_loop_t *loop);

/* What a node knows about a client's upload. Members send these numbers to each other. */
enum upload_presence : uint8_t {
    UPLOAD_UNKNOWN = 0,
    /* It is not here, but it has received bytes or has ended, so it must not begin again. */
    UPLOAD_USED = 1,
    UPLOAD_TENTATIVE = 2,   /* A request is trying to move it here. */
    UPLOAD_HERE = 3,        /* It is open or finished on this node. */
    UPLOAD_HANDED_OVER = 4, /* It was here, and now belongs to the member that asked. */
    UPLOAD_LOST = 5,        /* This node answered its POST, and has crashed since. */
    UPLOAD_COPIED = 6,      /* It could continue here: node/content/upload_takeover.h. */
};

/* uuid may be any id of the upload. */
enum upload_presence uploads_presence(struct worker *worker, struct bytes uuid);
/* Removes the actor's upload into the repository if it is empty and no request is working on it, so
 * that the member that asks can continue it. Returns true for at most one caller. Disk work runs on
 * loop. After true, algorithm is the one that the client announced. */
bool uploads_hand_over(struct uploads *uploads, struct bytes uuid, struct bytes repository,
                       struct bytes actor, uv_loop_t *loop, enum digest_algorithm *algorithm);

/* Describes a client's unfinished upload that began on this node, for display to users. */
struct upload_view {
    const char *uuid, *repository, *user; /* Borrowed for the call. */
    uint64_t bytes, begun_ms;             /* begun_ms is relative to the Unix epoch. */
    /* The time since the last request, or 0 if a request is working on the upload. */
    uint64_t idle_ms;
};
typedef void (*uploads_visit)(void *data, const struct upload_view *upload);
/* Visit the user's uploads, or all if user is empty, oldest first. The table is locked
 * meanwhile. */
void uploads_list(struct uploads *uploads, struct bytes user, uploads_visit visit, void *data);
/* Cancels an upload that uploads_list() shows. *out receives the checked-out session, which the
 * caller must mark as spent. *out is NULL if a request is working on the session, in which case
 * that request fails it when more data arrives. Returns ERROR_UPLOAD_UNKNOWN if the uuid does
 * not exist or belongs to another user. */
enum error uploads_cancel(struct uploads *uploads, struct bytes uuid, struct bytes user,
                          struct session **out, struct reason *why);

#endif
