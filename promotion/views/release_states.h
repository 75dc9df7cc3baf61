#ifndef PROMOTION_VIEWS_RELEASE_STATES_H
#define PROMOTION_VIEWS_RELEASE_STATES_H

#include "base/bytes.h"

#include <jansson.h>

/* Explains why the releases of a repository are current, replaced or withdrawn, and since which
 * revision of the stage. */

struct catalog_txn;
struct digest;
struct environment_instant;
struct release_states;
struct stage;

/* The transaction, the stage and the name are borrowed until release_states_close(). */
struct release_states *release_states_open(struct catalog_txn *txn, const struct stage *stage,
                                           struct bytes repository,
                                           const struct environment_instant *instant);
/* It accepts NULL. */
void release_states_close(struct release_states *states);

/* The schema ReleaseState of docs/openapi.yaml, for an image that has or had a tag in the
 * repository. The caller owns the result. */
json_t *release_states_json(struct release_states *states, const struct digest *digest);

#endif
