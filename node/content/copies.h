#ifndef NODE_CONTENT_COPIES_H
#define NODE_CONTENT_COPIES_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"

/* Creates durable copies of one blob or manifest, in parallel on this node and on as many other
 * members as an acknowledgment requires, in as many zones as it requires. Members that already have
 * the bytes (node/content/relay.h) are asked to commit them. If too few of them do, the whole
 * content is sent to other members.
 *
 * A job frees itself. It calls its callback once, and continues until the last member has
 * responded. Copies that finish after the callback are reported to node/content/repair.h. After
 * the callback, each worker keeps at most COPIES_LATE_MAX bytes for slow members. Beyond that
 * limit, repair makes the members fetch their copies themselves. */

struct upload;
struct worker;

/* Uploaded content of up to this many bytes is sent immediately to all members that should store
 * it. For larger content, this node sends only as many copies as the acknowledgment requires
 * while the client waits. The other members fetch their copies (node/content/fetch_call.h). */
constexpr unsigned COPIES_AT_ONCE = 64 * 1024;
constexpr unsigned COPIES_LATE_MAX = 32 * 1024 * 1024;
constexpr int COPIES_MANY = 128;
constexpr unsigned COPIES_MANY_BYTES = 32 * 1024 * 1024;

struct copies_options {
    struct digest digest;
    struct bytes repository; /* Repository whose settings apply. */
    /* The source of the bytes is either upload or content. If neither is set, this node already
     * has the blob. An upload is first committed on this node, unless this node need not store
     * the content and all members that should store it have the bytes. The caller owns the
     * upload again once the callback runs. content is copied and stored on this node. */
    struct upload *upload;
    struct bytes content;
    const char *uuid; /* The id of the client's upload. NULL: the digest was computed here. */
    /* The members that have all of its bytes, and their ids for the upload. */
    const uint64_t *staged;
    const char *const *staged_ids;
    size_t n_staged;
    /* Set this if the caller's command lists no holders. All holders are then reported to
     * node/content/repair.h. */
    bool is_unnamed;
};

/* error and holders have the same meaning as in node/content/replicate.h. The copies on holders
 * are durable even after an error. */
typedef void (*copies_cb)(void *data, enum error error, const uint64_t *holders, size_t n_holders,
                          const struct reason *why);

/* True if this worker is sending so many copies from memory that further content should be written
 * to disk. */
bool copies_are_many(const struct worker *worker);

void copies_start(struct worker *worker, const struct copies_options *options, copies_cb cb,
                  void *data);

#endif
