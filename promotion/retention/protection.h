#ifndef PROMOTION_RETENTION_PROTECTION_H
#define PROMOTION_RETENTION_PROTECTION_H

#include "base/bytes.h"
#include "base/digest_set.h"
#include "base/error.h"
#include "store/catalog/keep_reason.h"

#include <stdint.h>

/* Reasons to keep an image and its tag, however old they are. This is a part of
 * promotion/retention/deletion.h, which is what deleters ask. */

struct catalog_txn;
struct digest;
struct pipeline;
struct releases;
struct stage;

/* A repository, read once for all of its tags. */
struct protection {
    /* Private. Borrowed: the transaction, in which nothing may change meanwhile, and the name. */
    struct catalog_txn *txn;
    struct bytes repository;
    uint64_t now_ms;
    struct pipeline *pipeline; /* NULL: the repository is in none. */
    const struct stage *stage;
    struct releases *releases;     /* NULL: it accepts pushes, or the level is below LEVEL_9. */
    struct digest_set revisions;   /* The releases that its stage can be rolled back to. */
    struct digest_set below_heads; /* The heads of the channels, and what a rollback reaches. */
    /* The same for promotions before LEVEL_9: the tags that were set since then. */
    uint64_t revisions_ms;
    uint64_t window_ms; /* The time of the oldest change that a rollback can undo. */
    bool has_leases, has_holds, is_read_only;
    bool is_unsure; /* Its pipeline cannot be read. */
    /* The manifests in leased indexes, gathered when the first tag needs them. */
    struct buffer parts;
    bool has_parts, has_all_parts;
    /* The images that the charts of its stage declare, gathered in the same way. */
    struct digest_set declared;
    bool has_declared, has_all_declared;
};

void protection_open(struct catalog_txn *txn, struct bytes repository, uint64_t now_ms,
                     struct protection *out);
void protection_close(struct protection *protection);
/* The reason why the tag, which names the digest, has to stay. why: a sentence, "cluster/prod-eu
 * has a lease on it"; unchanged for KEEP_REASON_NONE. */
enum keep_reason protection_find(struct protection *protection, struct bytes tag,
                                 const struct digest *digest, struct reason *why);

#endif
