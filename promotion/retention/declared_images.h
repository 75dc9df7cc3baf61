#ifndef PROMOTION_RETENTION_DECLARED_IMAGES_H
#define PROMOTION_RETENTION_DECLARED_IMAGES_H

#include "base/bytes.h"
#include "base/digest_set.h"
#include "base/error.h"

/* The images of one repository that the tagged Helm charts of its stage declare in their own
 * annotations (promotion/gates/chart_list.h).
 *
 * The catalog has no index of charts. To keep the work bounded, a repository is only searched
 * if one of its first few tags names a chart. */

struct catalog_txn;
struct pipeline;
struct stage;

/* Adds the images to out. The repository must belong to the stage. Returns false if the search
 * stopped at its limit in a stage that is known to use charts, so that any image may be needed. */
[[nodiscard]] bool declared_images_find(struct catalog_txn *txn, const struct pipeline *pipeline,
                                        const struct stage *stage, struct bytes repository,
                                        struct digest_set *out);

#endif
