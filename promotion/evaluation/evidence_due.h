#ifndef PROMOTION_EVALUATION_EVIDENCE_DUE_H
#define PROMOTION_EVALUATION_EVIDENCE_DUE_H

#include "base/digest.h"
#include "store/catalog/name.h"

#include <jansson.h>
#include <stdint.h>

/* Finds the evidence of images in stages that must be verified although nobody asks for it: it is
 * new, or its finding is void or expires soon. Each function adds tasks to wanted, which may be all
 * zero, and sets its pipeline. All tasks of one wanted need the keys of the same pipeline. */

struct catalog_txn;
struct evidence_wanted;
struct pipeline;
struct stage;

/* True if the pipeline has keys, or if gates judge the evidence in this stage. */
bool evidence_is_read_in(const struct pipeline *pipeline, const struct stage *stage);

/* A manifest that has changed in a repository (store/catalog/changes.h). */
struct changed_manifest {
    uint64_t repository; /* change_head() of its name. */
    struct digest digest;
};

/* Add what is due about the manifest, and about the image that it is attached to. Returns false,
 * and adds nothing, if wanted has tasks of another pipeline. */
[[nodiscard]] bool evidence_due_of_change(struct catalog_txn *txn,
                                          const struct changed_manifest *change, uint64_t now_ms,
                                          struct evidence_wanted *wanted);

/* A walk over all manifests, with or without a tag, in all pipelines with keys. It leaves out
 * remotes, which may lack the layers of attachments. It starts as all zeros. */
struct due_walk {
    bool is_done;
    /* Private. It continues after this manifest; algorithm 0: after the repository. */
    char repository[NAME_MAX_SIZE + 1];
    struct digest digest;
};

/* Examine the next manifest, or skip the next repository. Returns false like the function above.
 * settled: see evidence_wanted_add_due(). */
[[nodiscard]] bool evidence_due_of_next(struct catalog_txn *txn, struct due_walk *walk,
                                        uint64_t now_ms, json_t *settled,
                                        struct evidence_wanted *wanted);

#endif
