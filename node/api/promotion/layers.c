#include "node/api/promotion/layers.h"

#include "node/bucket/bucket.h"
#include "node/content/content.h"
#include "node/content/repair.h"
#include "node/core/worker.h"
#include "promotion/evaluation/evaluate.h"
#include "promotion/evaluation/storage.h"
#include "promotion/gates/gates.h"

#include <string.h>

/* Without the bucket's own reason, which may name accounts: it is for administrators. */
struct obstacle {
    const char *text, *next;
};

/* NULL: none is known. */
static const struct obstacle *obstacle_of(struct worker *worker)
{
    static const struct obstacle down = {"this node cannot read the bucket",
                                         "it continues automatically when the bucket responds "
                                         "again; `caisson bucket show` shows the reason"};
    static const struct obstacle full = {"the disk of this node has no room for them",
                                         "free up space on the disks, or promote fewer images at a "
                                         "time; see `caisson cluster status`"};
    struct repair_status repair = {0};
    struct bucket_status bucket;

    bucket_status(worker->bucket, &bucket);
    if (worker->content->repair != NULL) {
        repair_status(worker->content->repair, &repair);
    }
    return bucket.exists && !bucket.is_up ? &down : repair.is_full ? &full : NULL;
}

bool layers_are_coming(struct worker *worker, const struct evaluation *evaluation)
{
    return evaluation->is_fetching && obstacle_of(worker) == NULL;
}

void layers_explain(struct worker *worker, const struct evaluation *evaluation, json_t *document)
{
    if (layers_are_coming(worker, evaluation)) {
        json_object_set_new(document, "is_fetching", json_true());
        return;
    }
    for (size_t i = 0; i < evaluation->n_gates; i++) {
        const struct gate_outcome *gate = &evaluation->gates[i];
        json_t *view = json_array_get(json_object_get(document, "gates"), i);
        const struct obstacle *obstacle =
            strcmp(gate->code, STORAGE_CODE_FETCHING) == 0 ? obstacle_of(worker) : NULL;

        if (obstacle == NULL) {
            continue;
        }
        json_object_set_new(view, "detail", json_sprintf("%s; but %s", gate->text, obstacle->text));
        json_object_set_new(view, "short", json_string(obstacle->text));
        json_object_set_new(view, "fix", json_string(obstacle->next));
        if (strcmp(evaluation->code, gate->code) == 0) {
            json_object_set_new(document, "summary",
                                json_sprintf("gate %s: %s; but %s; %s", gate->id, gate->text,
                                             obstacle->text, obstacle->next));
        }
    }
}
