#ifndef PROMOTION_RELEASES_OBJECTION_H
#define PROMOTION_RELEASES_OBJECTION_H

#include "base/digest.h"
#include "promotion/record/promotion.h"

/* What the record of a repository has against an image that would enter it. CI systems repeat jobs,
 * so a request may be an old decision that was overruled since. The check "history" reports it. */

struct catalog_txn;
struct stage;

/* If several apply, the last one counts. */
enum objection_kind {
    OBJECTION_NONE,
    OBJECTION_OLDER,    /* The head of the main channel is later. */
    OBJECTION_REJECTED, /* A promotion of the image was rejected since it last arrived. */
    /* The remaining ones go backward. */
    OBJECTION_REBUILT,     /* Its full version is that of another image. */
    OBJECTION_LOWERS_TAG,  /* A channel would move to an older release. */
    OBJECTION_RETURNS_TAG, /* A channel would return to a release that it has left. */
    OBJECTION_REPLACED,
    OBJECTION_WITHDRAWN,
};

/* What a build needs to be a new release. */
enum renewal { RENEWAL_NAME, RENEWAL_VERSION, RENEWAL_COMMIT, RENEWAL_BOTH };

struct objection {
    enum objection_kind kind;
    /* The image was replaced or withdrawn under another name than this one, which only warns. */
    bool is_renewed;
    bool has_new_name; /* The ledger has no release of the image with this name. */
    bool is_by_label;  /* Only the image's label "revision" ties it to the withdrawn release. */
    enum renewal renewal;
    struct digest earlier; /* The image that has left, which need not be the item's. */
    bool is_image_current; /* Only its name has left. */
    char promotion[PROMOTION_ID_SIZE + 1]; /* That was rejected or withdrew it; it may be cut. */
    bool is_withdrawn_by_name;
    char tag[TAG_MAX_SIZE + 1]; /* That would move. Empty: the main channel has none. */
    /* The names of the release and of the one that stands against it; empty: there is none. */
    char name[TAG_MAX_SIZE + 1], other[TAG_MAX_SIZE + 1];
};

/* The answer with which a requester states that the label "revision" is inherited from a base
 * image. Approvers see it, and it is part of the plan. */
#define ANSWER_LABEL           "revision-label"
#define ANSWER_LABEL_INHERITED "inherited"

/* The item is planned or stored for the stage. The promotion gives its kind, time and answers, and
 * need not contain the item. NULL stands for a manual request that is made now. */
void objection_find(struct catalog_txn *txn, const struct stage *stage,
                    const struct promotion *promotion, const struct promotion_item *item,
                    struct objection *out);
/* Would the commit undo a release or a rollback? A pipeline refuses that, unless it has
 * forward_only: false. */
bool objection_goes_back(const struct objection *objection);

/* Compares two items for the same repository. Positive: a is the later release. 0: they are the
 * same, or the order is unknown. */
int items_compare(struct catalog_txn *txn, const struct stage *stage,
                  const struct promotion_item *a, const struct promotion_item *b);
/* Does the first item belong after the second? items_compare() decides, or else the order of the
 * requests. A promotion that is not stored yet is the latest request. */
bool item_follows(struct catalog_txn *txn, const struct stage *stage,
                  const struct promotion *waiting, const struct promotion_item *item,
                  const struct promotion *other, const struct promotion_item *other_item);
/* Would the item enter directly below a release that was requested after it, or lose to one? Then
 * this writes the name of that release. A higher line does not overtake a backport. */
bool item_is_overtaken(struct catalog_txn *txn, const struct stage *stage,
                       const struct promotion *promotion, const struct promotion_item *item,
                       char by[TAG_MAX_SIZE + 1]);
/* Would a manual promotion of the item give it the stage's channel without being asked to? */
bool item_takes_main(struct catalog_txn *txn, const struct stage *stage,
                     const struct promotion_item *item);
/* Is a name of the item withdrawn in this repository of an earlier stage? */
bool item_is_withdrawn_in(struct catalog_txn *txn, const struct stage *stage,
                          struct bytes repository, const struct promotion_item *item);

#endif
