#include "node/registry/model_check.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "node/content/manifest_parse.h"
#include "node/core/worker.h"
#include "node/http/handler/pull_rule.h"
#include "promotion/evidence/attached_layer.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/table.h"

/* Tools put the weights first, and a model has at most a few archives of other files. */
constexpr size_t REFERENCES_TRIED_MAX = 16;

static void try_next(struct model_check *check);

static void loaded_cb(struct manifest_load *load, enum error error, struct bytes beginning)
{
    struct model_check *check = container_of(load, struct model_check, load);

    if (error != OK || layer_may_be_archive(beginning)) {
        check->error = error != OK ? ERROR_UNAVAILABLE : check->error;
        try_next(check);
        return;
    }
    for (size_t i = 0; i < check->manifest->n_references; i++) {
        check->manifest->references[i].is_runnable = false;
    }
    check->cb(check, OK);
}

/* A layer that only the bucket has would have to be downloaded whole. */
static bool find_on_disks(const struct model_check *check, const struct reference *reference,
                          struct pullable *out)
{
    struct catalog_txn txn;
    bool is_found;

    catalog_read(check->worker->catalog, &txn);
    is_found = reference->kind == REFERENCE_LAYER &&
               pullable_find(check->worker, &txn, check->repository, PULLABLE_BLOB,
                             &reference->digest, out, NULL) == OK &&
               (out->blob.n_holders > 0 || !out->blob.has_object);
    catalog_read_end(&txn);
    return is_found;
}

static void try_next(struct model_check *check)
{
    const struct manifest *manifest = check->manifest;
    struct pullable layer;

    while (check->next < manifest->n_references && check->next < REFERENCES_TRIED_MAX) {
        if (find_on_disks(check, &manifest->references[check->next++], &layer)) {
            pullable_load_beginning(check->worker, &check->load, &layer, loaded_cb);
            return;
        }
    }
    check->cb(check, check->error);
}

void model_check_start(struct worker *worker, struct model_check *check, struct bytes repository,
                       struct manifest *manifest, model_check_cb cb)
{
    PRE(manifest->claims_docker_model);
    *check = (struct model_check){
        .worker = worker, .repository = repository, .manifest = manifest, .cb = cb};
    try_next(check);
}
