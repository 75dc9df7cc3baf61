#ifndef NODE_API_PROMOTION_HOLD_COVERING_H
#define NODE_API_PROMOTION_HOLD_COVERING_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>
#include <stdint.h>

/* Finds the holds that cover a stage or an image, whether the caller may see them or not. */

struct api_call;
struct catalog_txn;
struct digest;
struct hold;
struct stage;

/* Does the hold stop some promotions to this stage of the pipeline? */
bool hold_covers_stage(const struct hold *hold, struct bytes pipeline, const struct stage *stage);

/* The hold is borrowed from the transaction. */
typedef void (*hold_visit)(void *data, const struct hold *hold);
/* Visits the quarantines that would stop a promotion of the image. Returns false if its content
 * could not be listed. */
bool quarantines_of_image(struct catalog_txn *txn, struct bytes repository,
                          const struct digest *digest, uint64_t now_ms, hold_visit visit,
                          void *data);

/* For the rows of lists: sets "is_quarantined" in the object if a quarantine covers the image. */
void quarantine_mark(struct catalog_txn *txn, struct bytes repository, const struct digest *digest,
                     uint64_t now_ms, json_t *object);

/* For the list of holds, which is call->answer. If the query names a pipeline and a stage, or a
 * digest, add "covering": [{"id", "kind"}], the holds that stop some promotions to that stage, or
 * the quarantines that stop promotions of that image. It includes holds that the list hides, whose
 * ids a refused promotion shows too. A stage that the caller does not see adds nothing.
 * ERROR_DIGEST: the digest is malformed. */
enum error hold_covering_add(struct api_call *call);

#endif
