#ifndef PROMOTION_RETENTION_DELETION_H
#define PROMOTION_RETENTION_DELETION_H

#include "base/bytes.h"
#include "promotion/retention/protection.h"
#include "store/catalog/keep_reason.h"

#include <stdint.h>

/* May this image be deleted automatically? The leader's jobs, apply, previews and explanations all
 * ask here (docs/decisions/0053-retention.md).
 *
 * Every deleter respects every protection (promotion/retention/protection.h) and the wait after a
 * restore. The only exception is DELETER_SPACE. */

struct catalog_txn;
struct digest;
struct reason;
struct untagged_setting;

enum deleter {
    DELETER_RULE,   /* A retention rule no longer keeps the tag (promotion/retention/keep.h). */
    DELETER_EXPIRY, /* The tag has expired. */
    /* The time limit for untagged images, or the end of an undo period. For this deleter, the
     * decision also decides whether the time has come. */
    DELETER_UNTAGGED,
    DELETER_UNUSED, /* An image of a remote was not pulled for the remote's time limit. */
    /* A remote, a cache or a disk is full. Pushes and pulls would fail if this had to wait, and the
     * content can be fetched or built again. So it ignores holds, stages and restores. A lease, or
     * an open promotion, keeps only the manifest that it names with its parts, and not an index
     * that contains it. */
    DELETER_SPACE,
    DELETERS
};

enum deletion_mode {
    DELETION_AUTOMATIC, /* The leader looks for something to delete. */
    /* The same decision. If there are several reasons, it takes the time to find a protection. */
    DELETION_EXPLAINED,
    DELETION_REQUESTED, /* A person has asked for it, so there is no wait after a restore. */
    /* Apply checks a proposal again. It leaves the wait after a restore to the proposer, and allows
     * more below LEVEL_9. */
    DELETION_APPLIED,
};

/* One deleter's questions in one transaction, in which nothing may change meanwhile. Set the first
 * members, zero the others, and call deletion_release() at the end. */
struct deletion {
    struct catalog_txn *txn;
    enum deleter deleter;
    enum deletion_mode mode;
    uint64_t now_ms; /* A time of day. On a node, take it from node/core/deletion_time.h. */
    const struct untagged_setting *draft; /* For previews; may be NULL. */
    /* For DELETER_UNTAGGED: an administrator wants the space of unused images now, so only a
     * pattern's limit of "forever" applies, and no other time limit. Never set in apply. */
    bool ignores_limit;
    /* Read only: the number of searches for a protection. One in a large image counts as many. */
    size_t n_searches;
    /* Private. */
    struct protection protection; /* The protection of the last repository. */
    bool has_protection;
};

/* Such a search costs about as much as this many decisions without one. */
constexpr unsigned DELETION_SEARCH_WORK = 8;

/* Some clients push each platform under the tag, and the index last. So even with ignores_limit, an
 * image is kept this long after it has lost its tag. */
constexpr unsigned DELETION_SETTLE_MS = 10000;

struct keep_decision {
    enum keep_reason reason;
    uint64_t until_ms; /* The time of day at which the reason ends; 0: unknown, or never. */
};

/* repository is borrowed until deletion_release(), and questions about the same one should follow
 * each other. tag is the one that would be removed, or empty. why may be NULL; for a protection, it
 * receives a sentence such as "cluster/prod-eu has a lease on it". */
struct keep_decision deletion_decide(struct deletion *deletion, struct bytes repository,
                                     struct bytes tag, const struct digest *digest,
                                     struct reason *why);
void deletion_release(struct deletion *deletion);

/* The time of day until which nothing is deleted automatically because the cluster was restored,
 * or 0 if that is over. In a backup, the leases have expired and the last pulls are long ago. */
uint64_t deletion_waits_until(struct catalog_txn *txn, uint64_t now_ms);

#endif
