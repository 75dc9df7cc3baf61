#ifndef NODE_CONTENT_UPLOAD_TABLE_H
#define NODE_CONTENT_UPLOAD_TABLE_H

#include "base/bytes.h"
#include "base/list.h"
#include "node/content/uploads.h"
#include "node/core/control/periodic.h"

#include <uv.h>

/* The table of a node's upload sessions, and the rules for dropping some if there are too many. An
 * upload without requests for a while is abandoned: its client was killed, or restarted. So is one
 * whose last request was cut short. Abandoned uploads make room for new ones; uploads that are
 * being sent are never dropped. For node/content/uploads.c, which calls all functions with its lock
 * held, except session_make() and session_free(), and for uploads_left.c and upload_takeover.c. */

struct blob_store;

constexpr int UPLOADS_FORGOTTEN = 256;

struct uploads {
    struct blob_store *blobs;
    uv_loop_t *loop;
    uint64_t self, idle_ms, abandoned_ms, free_min, bytes_per_actor;
    unsigned per_actor;
    bool is_per_actor_stated;
    size_t total_max;
    char name[64];
    uv_mutex_t lock;
    char note[UPLOADS_NOTE_MAX]; /* uploads_set_note() */
    struct list sessions, accounts;
    struct list finished; /* Sessions with stored content, oldest first; not counted in n. */
    struct list dropped;  /* Unlinked sessions, which the sweep frees with their bytes. */
    size_t n, n_finished, n_dropped;
    size_t reserved;             /* Memory of all sessions. */
    uint64_t streaming_until_ms; /* uploads_are_streaming() */
    /* Canceled copies of other nodes' uploads, to refuse requests that were already on their way
     * and would create them again. Also the canceled uploads of clients, for uploads_presence(). */
    char forgotten[UPLOADS_FORGOTTEN][UPLOAD_UUID_SIZE + 1];
    size_t next_forgotten;
    bool is_inviting, has_invited; /* uploads_invite() */
    struct periodic sweep;
};

/* A new session without data, not in the table yet. */
struct session *session_make(struct uploads *uploads, const char *uuid, struct bytes repository,
                             struct bytes actor);
/* Free an unlinked session; disk work runs on loop, or at once if loop is NULL. */
void session_free(struct session *session, uv_loop_t *loop);
/* Add a checked out session to the table; remove it from the table and its account. */
void session_link(struct session *session);
void session_unlink(struct session *session);
/* Return the session in one list, or in the whole table, or NULL. A client's session is found by
 * any id of its upload, and a copy only by its own. */
struct session *session_in(struct list *sessions, struct bytes uuid, bool is_copy);
struct session *session_named(struct uploads *uploads, struct bytes uuid, bool is_copy);
/* Returns the largest copy of the upload that has at least UPLOAD_LARGE bytes, or NULL. */
struct session *uploads_largest_copy(struct uploads *uploads, struct bytes uuid);
/* Is it a client's upload on this node, not a copy of another node's? */
bool session_is_begun_here(const struct session *session);
/* Count the session for a user, and set the bytes that it uses. */
void session_open_account(struct session *session, struct bytes user);
void session_charge(struct session *session, uint64_t bytes);

/* Make room for a new session, which is already linked: drop abandoned uploads of a user who has
 * more than per_actor. If the whole table is full, call uploads_drop_copy(); if there is no such
 * copy, drop the longest idle upload of the user with the most uploads. False: the user has too
 * many that are not abandoned, or the table is full and nothing can be dropped. */
bool uploads_make_place(const struct session *session);
/* Drop an abandoned copy of another node's upload: that node may have dropped the upload without
 * telling, and otherwise sends the copy again. False: there is none. */
bool uploads_drop_copy(struct uploads *uploads);
/* Drop abandoned uploads of the session's user until the others use at most most bytes. */
void uploads_drop_bytes(const struct session *session, uint64_t most);
/* Remember a canceled upload; was this one canceled recently? */
void uploads_note_forgotten(struct uploads *uploads, struct bytes uuid);
bool uploads_has_forgotten(const struct uploads *uploads, struct bytes uuid);
/* Unlink sessions that were idle too long, and append them and the dropped ones to old. is_full:
 * also take abandoned uploads. */
void uploads_take_old(struct uploads *uploads, bool is_full, struct list *old);

#endif
