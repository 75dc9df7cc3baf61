#ifndef NODE_REGISTRY_MODEL_CHECK_H
#define NODE_REGISTRY_MODEL_CHECK_H

#include "base/error.h"
#include "node/content/manifest_load.h"

/* Tells a model in Docker's format from an image that only has a model's media types. Docker 27
 * and older pull anything whose types begin with "application/vnd.docker.", so such a manifest
 * counts as an image until its content proves otherwise. No engine can run it if one of its layers
 * is not an archive, which is true of all weights.
 *
 * The result is stored with the manifest's other facts, which never change. So a push fails rather
 * than store a guess. */

struct manifest;
struct model_check;

/* ERROR_UNAVAILABLE: no node could provide a layer that might have been the proof. */
typedef void (*model_check_cb)(struct model_check *check, enum error error);

struct model_check {
    /* Private. */
    struct worker *worker;
    struct bytes repository;
    struct manifest *manifest;
    size_t next; /* In its references. */
    enum error error;
    struct manifest_load load;
    model_check_cb cb;
};

/* The manifest must have claims_docker_model. If that is true, this marks it as not runnable. The
 * name and the manifest are borrowed until cb, which may be called before this returns. No
 * transaction may be open. */
void model_check_start(struct worker *worker, struct model_check *check, struct bytes repository,
                       struct manifest *manifest, model_check_cb cb);

#endif
