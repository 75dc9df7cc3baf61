#ifndef NODE_API_STANDING_H
#define NODE_API_STANDING_H

#include "base/bytes.h"

#include <jansson.h>

/* How closely a caller is involved in a stage, or in another pattern of repositories. Commands that
 * have to choose a pipeline or an exception go by this, so that those of another team do not change
 * their result. It allows nothing. */

struct catalog_txn;
struct exchange;

enum standing {
    STANDING_NONE,
    STANDING_GUEST,  /* It has only what everybody may do, or may only lease or attach. */
    STANDING_READER, /* It may pull or audit by a grant of its own, or of one of its groups. */
    STANDING_MEMBER, /* It may also change the stage, or has its grant as part of a team. */
    STANDINGS
};

/* Reads the name of a standing in the API. Anything else, also NULL, is STANDING_NONE. */
enum standing standing_of_json(const json_t *name);
/* Returns the name of the standing in a pattern of repositories, which the caller owns. */
json_t *standing_in_json(const struct exchange *exchange, struct catalog_txn *txn,
                         struct bytes pattern);
/* Returns {stage: name of the standing, ...}, which the caller owns. */
json_t *standing_json(const struct exchange *exchange, struct catalog_txn *txn,
                      struct bytes pipeline);

#endif
