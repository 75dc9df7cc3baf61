#ifndef NODE_REMOTES_TAGS_H
#define NODE_REMOTES_TAGS_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "node/remotes/answer.h"
#include "node/remotes/ask.h"

#include <stdint.h>

/* The current digest of a tag of a remote repository: the upstream's answer, which is valid for the
 * remote's `fresh` time, or the cached one if the upstream does not answer. */

struct remote_tag_request;
struct worker;

typedef void (*remote_tag_cb)(struct remote_tag_request *request);

/* Owned by the caller until the callback. */
struct remote_tag_request {
    void *data; /* The owner's. */
    /* OK: the fields below are set. ERROR_MANIFEST_UNKNOWN: the upstream has no such tag.
     * ERROR_REPOSITORY_UNKNOWN: the repository belongs to no remote. ERROR_DENIED: the remote's
     * settings forbid the name, or the image is blocked. ERROR_UNAVAILABLE: the upstream cannot be
     * asked, and nothing is cached. why is for the client, and contains the remote's name. */
    enum error error;
    struct reason why;
    unsigned retry_s; /* For Retry-After; 0: none. */
    struct digest digest;
    uint64_t size;
    char media_type[REMOTE_TYPE_MAX + 1];
    char warning[REMOTE_WARNING_MAX]; /* The value of a Warning header; "": none. */
    bool is_gone;                     /* As in struct remote_answer (node/remotes/answer.h). */
    /* Private. */
    struct remote_ask ask;
    remote_tag_cb cb;
};

/* repository: the full name, "hub/library/nginx" (remote_repository_whole()). The callback is
 * called on the worker's loop, never before this returns. The manifest itself may not be cached:
 * use remote_manifest_load(). Does not count as a pull: a client that needs nothing else has used
 * the image, but the promoter has not (node/remotes/uses.h). */
void remote_tag(struct worker *worker, struct remote_tag_request *request, struct bytes repository,
                struct bytes tag, remote_tag_cb cb);
/* The same for callers that can wait: a slow upstream does not cause a cached answer. */
void remote_tag_fresh(struct worker *worker, struct remote_tag_request *request,
                      struct bytes repository, struct bytes tag, remote_tag_cb cb);
/* The same, but the upstream is always asked: for `caisson remote refresh`. */
void remote_tag_again(struct worker *worker, struct remote_tag_request *request,
                      struct bytes repository, struct bytes tag, remote_tag_cb cb);

#endif
