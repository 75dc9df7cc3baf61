#include "promotion/evaluation/keys_at_push.h"

#include "base/bytes.h"
#include "base/error.h"
#include "promotion/evaluation/evidence_wanted.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/policy.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/kept_evidence.h"
#include "store/catalog/content/result_scope.h"
#include "store/catalog/stamps.h"

/* The pipeline may have had another name when the evidence was pushed. */
static enum error find_document(struct catalog_txn *txn, struct bytes pipeline,
                                const struct evidence_task *task, uint64_t stamp_ms,
                                struct policy_record *out)
{
    struct kept_evidence kept;

    KEPT_EVIDENCE_FOR_EACH_OF (kept, txn, &task->subject, &task->evidence) {
        if (result_reach(txn, &kept.scope, pipeline) != RESULT_FOREIGN) {
            return policy_find_for_result(txn, pipeline, &kept.scope, stamp_ms, out);
        }
    }
    return policy_find_for_result(txn, pipeline, NULL, stamp_ms, out);
}

struct pipeline *keys_at_push(struct catalog_txn *txn, const char *pipeline,
                              const struct evidence_task *task, const struct digest *layer,
                              uint64_t *time_ms)
{
    struct pipeline *then = NULL;
    struct policy_record record;
    struct blob_record blob;

    if (catalog_blob(txn, layer, &blob) != OK ||
        find_document(txn, bytes_of_string(pipeline), task, blob.created_ms, &record) != OK ||
        policy_parse(&record, &then, NULL) != OK) {
        return NULL;
    }
    if (then->trust == NULL) {
        pipeline_release(then);
        return NULL;
    }
    *time_ms = stamp_time(txn, blob.created_ms);
    return then;
}
