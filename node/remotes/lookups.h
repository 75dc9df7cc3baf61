#ifndef NODE_REMOTES_LOOKUPS_H
#define NODE_REMOTES_LOOKUPS_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/list.h"
#include "base/map.h"
#include "node/remotes/ask.h"

#include <stdint.h>

/* This node's cache of what upstreams answered; lookups.c has its states. A direct lookup is
 * fetched from the upstream (fetch_from_upstream.h), others from the repository's fetch owner
 * (fetch_from_owner.h), so that the whole cluster asks once. Everything belongs to the home
 * worker. */

struct remote_answer;
struct remotes;

constexpr unsigned LOOKUPS_MAX = 20000;

struct lookup {
    struct remotes *remotes;
    enum remote_lookup kind;
    bool is_direct;
    char *repository;
    char reference[REMOTE_REFERENCE_MAX + 1];
    bool must_revalidate; /* The upstream must be asked: see REMOTE_ASK_REVALIDATE. */
    bool is_patient;      /* The caller that started the fetch has set REMOTE_ASK_FRESH. */
    void *fetch;          /* Running request for the answer; NULL: none. */
    /* confirmed_ms: the log's time of the upstream's last answer. */
    uint64_t asked_ms, confirmed_ms;
    /* Private. */
    struct map_link link;
    struct list age, waiting;
    bool is_expired;   /* The answer is stale before its time is over. */
    bool serves_stale; /* The answer is for callers that arrive before the fetch ends. */
    uint64_t revision; /* The remote's revision when the answer arrived. */
    /* The tag's digest in the log when its fetch owner was asked; algorithm 0: none. */
    struct digest logged;
    uint64_t answered_ms;
    struct remote_answer *answer; /* The last answer, fresh or not; NULL: none. */
};

struct lookups *lookups_open(struct remotes *remotes);
/* Answer all waiting callers, and free all lookups. Fetches must have ended. */
void lookups_close(struct lookups *lookups);
/* Cancel all fetches, each of which answers its lookup. */
void lookups_cancel(struct lookups *lookups);
/* Answer a caller now, or once the answer is available. */
void lookups_take(struct lookups *lookups, struct remote_ask *ask);
/* Call every REMOTES_TICK_MS. */
void lookups_tick(struct lookups *lookups);

/* Give the answer (taken) to all waiting callers, and to later ones as long as it is fresh. Ends
 * the fetch, and may free the lookup. */
void lookup_answer(struct lookup *lookup, struct remote_answer *answer_taken);
/* The same while the fetch continues: callers that arrive before its end get this answer. */
void lookup_answer_stale(struct lookup *lookup, struct remote_answer *answer_taken);
/* The last answer, however old; NULL: none. */
const struct remote_answer *lookup_last(const struct lookup *lookup);

/* Tags of the repository that name this manifest according to the upstream; at most max names,
 * borrowed until the next change of a lookup. */
size_t lookups_tags_at(struct lookups *lookups, const char *repository, const struct digest *digest,
                       struct bytes *out, size_t max);
/* The failure with which this node did not get the manifest, as long as it is too early to ask
 * again; otherwise NULL. It is borrowed until the next change of a lookup. */
const struct remote_answer *lookups_recent_failure(struct lookups *lookups, const char *repository,
                                                   const struct digest *digest);
/* The size of a blob, from a manifest that was served but could not be stored. False: no such
 * manifest refers to it. */
bool lookups_blob_size(struct lookups *lookups, const char *repository, const struct digest *digest,
                       uint64_t *size);

#endif
