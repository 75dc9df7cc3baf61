#ifndef NODE_CONTENT_REPLICATE_H
#define NODE_CONTENT_REPLICATE_H

#include "base/bytes.h"
#include "base/error.h"

/* Stores small content (manifests, at most REPLICATE_SIZE_MAX bytes) on as many nodes as an
 * acknowledgement needs: written and synced here and on other live members at the same time. Done
 * when write_quorum members have it; later copies are reported to node/content/repair.h, which adds
 * them to the log. */

struct digest;
struct replicate;
struct worker;

constexpr unsigned REPLICATE_SIZE_MAX = 4 * 1024 * 1024;
/* Only the findings of a scan may be larger, up to this size. */
constexpr size_t REPLICATE_LARGE_MAX = 32 * 1024 * 1024;
constexpr int REPLICATE_HOLDERS = 16;
/* OK: enough members have it durably. Propose the holders in the request; the log already knows the
 * others. ERROR_UNAVAILABLE (why has the number of copies), ERROR_FULL, ERROR_IO, ERROR_DIGEST. */
typedef void (*replicate_cb)(struct replicate *request, enum error error, const struct reason *why);

struct replicate {
    void *data; /* The owner's. */
    uint64_t holders[REPLICATE_HOLDERS];
    size_t n_holders;
    uint64_t as_of_ms; /* The time from which they have it: copy_time_begin(). */
    /* Set by replicate_start(): the log knows enough other holders, and only the copy here is
     * checked. The owner may propose at once, without holders, and answers after the callback,
     * which gets OK whatever the check finds. */
    bool is_known;
    /* Private. */
    replicate_cb cb;
};

/* content is copied. If enough members already have it, nothing is sent; a copy here is still read
 * and checked against its digest, so that pushing again repairs it. The callback is called on the
 * worker's loop, never before this returns. */
void replicate_start(struct worker *worker, struct replicate *request, struct bytes repository,
                     const struct digest *digest, struct bytes content, replicate_cb cb);

#endif
