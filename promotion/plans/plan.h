#ifndef PROMOTION_PLANS_PLAN_H
#define PROMOTION_PLANS_PLAN_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "promotion/record/promotion.h"

/* The plan of a promotion, derived from the replicated state alone: the target of each image, all
 * content that moves with it, the tags to set and the digests they must name until then. The plan
 * hash covers all of it. Approvals are given to a plan hash, so a changed plan voids them. */

struct catalog_txn;
struct pipeline;

/* One image of a request. Bytes are borrowed. */
struct promotion_request_item {
    struct bytes source;
    struct digest root; /* Algorithm 0: use the image that tag names. */
    struct bytes tag;   /* A tag of the source; empty if root is given. */
    /* The tags to set in the target; none: the source's tag, if any. */
    struct bytes tags[PROMOTION_TAGS_MAX];
    size_t n_tags;
    bool keeps_release; /* As in struct promotion_item. */
    /* For an item that leaves, from LEVEL_12 on: the name of the release, or its digest to mean
     * all releases of the image. Empty: those that came after the rollback's revision. */
    struct bytes release;
};

/* The digest that the requester expects under a tag of the target (algorithm 0: no such tag).
 * Without it, the plan expects the digest that the tag names at the time of the request. */
struct promotion_expect {
    struct bytes target, tag;
    struct digest digest;
};

struct promotion_request {
    struct bytes pipeline, to, reason;
    struct bytes answers; /* As in struct promotion. */
    enum promotion_kind kind;
    /* As in struct promotion. The tags of an item that leaves are the ones to delete. */
    struct promotion_request_item *items;
    size_t n_items, n_leaving;
    struct rollback_terms rollback;
    struct promotion_expect *expects;
    size_t n_expects;
};

/* Fill in the promotion's stages, items and hashes. It must be initialised with as many items as
 * the request has, including those that leave, and borrows from the request. ERROR_INVALID and the
 * errors of closure_find() and stage_tags_check(), with a sentence. */
enum error plan_make(struct catalog_txn *txn, const struct pipeline *pipeline,
                     const struct promotion_request *request, struct promotion *out,
                     struct reason *why);

/* Plan a loaded promotion again: the same request, but the current policy, closures and channels.
 * Changes its stages, targets and hashes, and perhaps its items (plan_heads.h). Errors as for
 * plan_make(). */
enum error plan_again(struct catalog_txn *txn, const struct pipeline *pipeline,
                      struct promotion *promotion, struct reason *why);

/* True if the target already has all content and attachments of this planned promotion. */
bool plan_brings_nothing(struct catalog_txn *txn, const struct promotion *promotion);

/* The number of attachments' layers that a node has to read before this planned promotion may move
 * them (promotion/record/layer_forms.h). */
size_t plan_count_unread(const struct promotion *promotion);
/* ERROR_CONFLICT with a sentence if there are any. */
enum error plan_check_read(const struct promotion *promotion, struct reason *why);

#endif
