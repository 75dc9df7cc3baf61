#ifndef PROMOTION_EVALUATION_EVIDENCE_ROUTE_H
#define PROMOTION_EVALUATION_EVIDENCE_ROUTE_H

#include "promotion/policy/pipeline.h"
#include "promotion/record/promotion.h"

/* The way by which a late attachment reaches the source of a promotion, whose gates read only that
 * repository: one sync for each stage in between. The leader opens these syncs
 * (promotion/lifecycle/evidence_sync.h), and the advice of a gate explains them. */

/* The repositories of one image. Stop 0 is the promotion's source, and each further stop is in the
 * stage from which the previous one takes images. */
struct evidence_route {
    const struct pipeline *pipeline; /* Borrowed. */
    struct digest root;
    struct {
        const struct stage *stage;
        char repository[NAME_MAX_SIZE + 1];
    } stops[STAGES_MAX];
    size_t n_stops;
};

/* The state of the sync from one stop to the one before it in the route. */
enum hop_state {
    HOP_BROKEN,   /* One of the two repositories lacks the image. */
    HOP_IDLE,     /* It would bring nothing. */
    HOP_DUE,      /* It would bring attachments, and nobody has requested it. */
    HOP_OPEN,     /* It was requested, and has not ended. */
    HOP_DECLINED, /* It cannot be planned, or one with these attachments has ended already. */
};

struct evidence_hop {
    enum hop_state state;
    char sync[PROMOTION_ID_SIZE + 1]; /* The id, if it is HOP_OPEN. */
};

/* promotion: planned with this pipeline. item: one that enters its stage. */
void evidence_route_find(const struct pipeline *pipeline, const struct promotion *promotion,
                         const struct promotion_item *item, struct evidence_route *out);
/* The hop from the stop into + 1, which the route must have, to the stop into. */
struct evidence_hop evidence_route_hop(struct catalog_txn *txn, const struct evidence_route *route,
                                       size_t into);

#endif
