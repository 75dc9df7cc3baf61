#ifndef NODE_API_PROMOTION_SITUATION_H
#define NODE_API_PROMOTION_SITUATION_H

#include "base/bytes.h"
#include "base/digest.h"

#include <jansson.h>

/* The one answer to "what is the state of this image in its stage, and what may I do with it?". The
 * board, the pages of a stage and of an image, and the command line show it, and derive nothing of
 * their own. The caller owns each result. */

struct catalog_txn;
struct exchange;
struct pipeline;
struct stage;

/* An image in a repository from which the caller may pull. Everything is borrowed. */
struct placed_image {
    struct exchange *exchange;
    struct catalog_txn *txn;
    const struct pipeline *pipeline; /* This and the stage are NULL if the repository is in none. */
    const struct stage *stage;
    struct bytes repository;
    struct digest digest;
};

/* Each action is tried out, so lists ask only for those that they show. */
enum situation_actions { SITUATION_PROMOTIONS, SITUATION_ALL_ACTIONS };

/* The schema Situation of docs/openapi.yaml. */
json_t *situation_json(const struct placed_image *image, enum situation_actions actions);
/* Finds an action of a situation, such as "rollback". to: the stage that it leads to, or NULL. The
 * result is borrowed; NULL: the image has no such action. */
const json_t *situation_action(const json_t *situation, const char *action, const char *to);

/* The schema StageSituation: the holds that cover a stage, and the caller's rights on all of it. */
json_t *stage_situation_json(struct exchange *exchange, struct catalog_txn *txn,
                             const struct pipeline *pipeline, const struct stage *stage);

#endif
