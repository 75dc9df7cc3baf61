#ifndef PROMOTION_EVALUATION_REGATE_H
#define PROMOTION_EVALUATION_REGATE_H

#include "base/bytes.h"

#include <jansson.h>
#include <stdint.h>

/* Evaluates a stage's evidence gates again, for an image that is already in the stage. The gates
 * see a promotion of this one image, with the evidence that its repository has now and without
 * overrides. Nothing is stored, so this is only for views. */

struct catalog_txn;
struct digest;
struct scan_asker;
struct stage;

struct regate {
    struct catalog_txn *txn;
    const struct stage *stage;
    struct bytes repository; /* A repository of the stage. */
    const struct digest *digest;
    uint64_t now_ms;
    const struct scan_asker *asker; /* Supplies excerpts: promotion/gates/scan_judge.h. */
};

/* From best to worst. REGATE_UNCHECKED means that the stage has no evidence gates. */
enum regate_result { REGATE_UNCHECKED, REGATE_PASS, REGATE_UNKNOWN, REGATE_FAIL };

/* Appends {"id", "type", "result", "code", "detail"} to the JSON array gates for each evidence gate
 * that does not pass. The result is "fail", "unknown" or "warn". A warning counts as a pass. */
enum regate_result regate_decide(const struct regate *image, json_t *gates);
/* Returns false if the artifact is known to be a chart or other data, which no scanner reads. */
bool regate_is_image(const struct regate *image);
bool regate_has_gates(const struct stage *stage);
/* The ids of the stage's evidence gates, as a JSON array that the caller owns. */
json_t *regate_ids_json(const struct stage *stage);

#endif
