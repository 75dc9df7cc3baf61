#ifndef NODE_DOWNLOAD_SOURCE_H
#define NODE_DOWNLOAD_SOURCE_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "node/core/peers/peers.h"
#include "store/catalog/members.h"

#include <stdbool.h>
#include <stdint.h>

/* Provides the bytes of a blob from a member that has it, from the member that downloads it for the
 * cluster, or from the origin if that is this node. If a member breaks off or cannot be reached,
 * the next one is asked for the rest, and finally the origin by this node. On the home worker. */

struct downloads;
struct source;

struct source_events {
    /* In order, without gaps or repetitions; never more than the blob's size. */
    void (*piece)(struct source *source, struct bytes piece);
    /* The last event. OK: all bytes arrived. ERROR_BLOB_UNKNOWN: the origin has no such blob.
     * ERROR_DIGEST: the origin sent wrong content to the member that was asked; the received bytes
     * are useless. ERROR_CANCELED: source_cancel(). ERROR_UNAVAILABLE: why is for the client. */
    void (*done)(struct source *source, enum error error, const struct reason *why);
};

enum source_state {
    SOURCE_CHOOSING,  /* Between two requests. */
    SOURCE_AT_MEMBER, /* A member is being asked. */
    SOURCE_MOVING,    /* That request is being canceled, so that the origin can be asked. */
    SOURCE_CANCELING, /* That request is being canceled for good. */
    SOURCE_AT_ORIGIN,
    SOURCE_OVER,
};

/* Embedded in its owner, who keeps it until done(). */
struct source {
    unsigned retry_s; /* Set in done() after an error. */
    bool is_upstream; /* This node contacts the origin, or did. */
    bool is_relayed;  /* Some bytes came from a member. */
    /* For the origin. */
    struct downloads *downloads;
    const char *repository;
    struct digest digest;
    uint64_t size, offset; /* offset: of the next byte. */
    bool is_paused;
    void *request; /* Its own. */
    /* Private. */
    const struct source_events *events;
    uint64_t members[MEMBERS_MAX], begun_at;
    size_t n, next;
    size_t first_held_only; /* Members from here on should only send content that they have. */
    enum source_state state;
    bool is_second; /* The member did not answer, and is asked a second time. */
    struct peer_request peer;
    struct buffer error_body; /* Body of a member's error answer. */
};

struct source_blob {
    const char *repository; /* Must stay valid until done(). */
    struct digest digest;
    uint64_t size, offset; /* offset: the first byte to get, below size. */
    bool is_unshared;      /* Use copies of members, but let none download it. */
};

/* is_direct: ask the origin. Only a node that started recently asks other members before, for
 * content that they have or are receiving from it. done() may be called before this returns. */
void source_start(struct source *source, struct downloads *downloads,
                  const struct source_blob *blob, bool is_direct,
                  const struct source_events *events);
/* Another member relies on this node to download the blob: go on as with is_direct. done() may be
 * called before this returns. */
void source_go_upstream(struct source *source);
/* Pause and resume the pieces; a few may still arrive after a pause. */
void source_pause(struct source *source, bool is_paused);
/* done() follows, perhaps before this returns. */
void source_cancel(struct source *source);

/* For the origin: the next bytes, no more than are missing. */
void source_take(struct source *source, struct bytes piece);
/* For the origin: its request has ended, as in done(). */
void source_end(struct source *source, enum error error, const struct reason *why);

#endif
