#ifndef NODE_DOWNLOAD_SOURCE_H
#define NODE_DOWNLOAD_SOURCE_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/log.h"
#include "node/content/pace.h"
#include "node/core/peers/peers.h"
#include "store/catalog/members.h"

#include <stdint.h>

/* Provides the bytes of a blob from a member that has it, from the member that downloads it for the
 * cluster, or from the origin if that is this node. Only the origin's own answer ends the
 * attempts. After any other failure, the next node is asked for the rest. On the home worker. */

struct downloads;
struct source;

struct source_events {
    /* In order, without gaps or repetitions; never more than the blob's size. */
    void (*piece)(struct source *source, struct bytes piece);
    /* The last event. OK: all bytes arrived. ERROR_BLOB_UNKNOWN: the origin has no such blob.
     * ERROR_DIGEST: the origin sent wrong content to the member that was asked; the received bytes
     * are useless. ERROR_CANCELED: source_cancel(). ERROR_UNAVAILABLE: the origin refuses.
     * ERROR_IO: the nodes that were tried could not get an answer. ERROR_FULL: see is_elsewhere.
     * why is for the client. */
    void (*done)(struct source *source, enum error error, const struct reason *why);
};

enum source_state {
    SOURCE_CHOOSING,  /* Between two requests. */
    SOURCE_AT_MEMBER, /* A member is being asked. */
    SOURCE_MOVING,    /* That request is being canceled, so that the next can begin. */
    SOURCE_CANCELING, /* That request is being canceled for good. */
    SOURCE_AT_ORIGIN,
    SOURCE_OVER,
};

/* Who waits for the blob. */
struct source_demand {
    /* Another member relies on this node, which therefore asks the origin. Only a node that started
     * recently asks other members before, for content that they have or get from the origin. */
    bool is_direct;
    bool is_own; /* A client or job of this node, for which others step in if this node fails. */
    bool must_be_stored; /* A member without room must refuse, and not only pass it on. */
    struct log_origin client;
};

/* Embedded in its owner, who keeps it until done(). */
struct source {
    struct source_demand demand; /* The owner may add to it. */
    bool is_upstream;            /* This node contacts the origin, or did. */
    bool is_relayed;             /* Some bytes came from a member. */
    /* For the origin. */
    struct downloads *downloads;
    const char *repository;
    struct digest digest;
    uint64_t size, offset, end; /* The bytes from offset up to end are missing. */
    bool is_paused;
    void *request; /* Its own. */
    /* Private. */
    const struct source_events *events;
    uint64_t members[2 * MEMBERS_MAX], begun_at, asked_ms;
    size_t n, next;
    /* Positions in members: the end of the holders, the first of those that should only send
     * content that they have, and this node. */
    size_t n_holders, first_held_only, self;
    struct pace pace;
    bool is_elsewhere;
    enum error trouble_error; /* Why this node failed, once next is past it. */
    struct reason trouble;
    enum source_state state;
    bool is_second; /* The member did not answer, and is asked a second time. */
    struct peer_request peer;
    struct buffer error_body; /* Body of a member's error answer. */
};

struct source_blob {
    const char *repository; /* Must stay valid until done(). */
    struct digest digest;
    uint64_t size, offset, end; /* The bytes from offset up to end are wanted, at least one. */
    bool is_unshared;           /* Use copies of members, but let none download it. */
    bool is_elsewhere;          /* This node has no room, so another one must download it. */
};

/* done() may be called before this returns. */
void source_start(struct source *source, struct downloads *downloads,
                  const struct source_blob *blob, const struct source_demand *demand,
                  const struct source_events *events);
/* Another member relies on this node to download the blob: go on as with is_direct. done() may be
 * called before this returns. */
void source_go_upstream(struct source *source);
/* May another member begin to rely on this node? ERROR_IO: it has failed at the origin. */
enum error source_check_relied_on(const struct source *source, struct reason *why);
/* Call regularly: replaces a request that crawls, unless the link is congested. done() may be
 * called before this returns. */
void source_tick(struct source *source, bool is_congested);
/* Pause and resume the pieces; a few may still arrive after a pause. */
void source_pause(struct source *source, bool is_paused);
/* done() follows, perhaps before this returns. */
void source_cancel(struct source *source);

/* For the origin: the next bytes, no more than are missing. */
void source_take(struct source *source, struct bytes piece);
/* For the origin: it has received bytes that were not missing. They count for the pace. */
void source_count(struct source *source, size_t size);
/* For the origin: true if some bytes of the blob are not to be fetched. */
bool source_is_partial(const struct source *source);
/* For the origin: its request has ended, as in done(). ERROR_IO: another node may succeed. */
void source_end(struct source *source, enum error error, const struct reason *why);

#endif
