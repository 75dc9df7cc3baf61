#ifndef NODE_REMOTES_LISTS_H
#define NODE_REMOTES_LISTS_H

#include "base/bytes.h"
#include "base/error.h"
#include "node/remotes/answer.h"
#include "node/remotes/ask.h"

#include <jansson.h>

/* Lists of a remote repository: its tags, and the referrers of an image. Each is valid for
 * ten minutes; the tags only for the remote's `fresh` time, if that is shorter. */

struct digest;
struct remote_list;
struct worker;

typedef void (*remote_list_cb)(struct remote_list *request);

/* Owned by the caller until the callback. */
struct remote_list {
    void *data; /* The owner's. */
    /* As in struct remote_tag_request (node/remotes/tags.h). An upstream failure never gives an
     * empty list: a verifier would interpret that as "unsigned". */
    enum error error;
    struct reason why;
    unsigned retry_s;
    json_t *list; /* Valid during the callback; json_incref() it to keep it. NULL on an error. */
    char warning[REMOTE_WARNING_MAX];
    bool is_gone;
    /* Private. */
    struct remote_ask ask;
    remote_list_cb cb;
};

/* An array of names, in bytewise order without duplicates: the upstream's tags. If its
 * list is cut or unavailable, or the remote is frozen, also the cached ones that are not unlisted.
 */
void remote_tags(struct worker *worker, struct remote_list *request, struct bytes repository,
                 remote_list_cb cb);
/* The same for callers that can wait: the upstream is always asked, and a slow one does not cause a
 * cached answer. */
void remote_tags_again(struct worker *worker, struct remote_list *request, struct bytes repository,
                       remote_list_cb cb);
/* Asks for the tags without waiting, so that the catalog learns which are unlisted. Call from any
 * thread that works for a request. */
void remote_tags_renew(struct worker *worker, struct bytes repository);
/* The names of the remote's repositories in a namespace, or all for "". The upstream is always
 * asked. There is a warning if the list is cut. */
void remote_repositories(struct worker *worker, struct remote_list *request, struct bytes remote,
                         const char *namespace, remote_list_cb cb);
/* An array of descriptors as in an image index, for all content whose subject is the digest. */
void remote_referrers(struct worker *worker, struct remote_list *request, struct bytes repository,
                      const struct digest *subject, remote_list_cb cb);

#endif
