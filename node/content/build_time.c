#include "node/content/build_time.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/json.h"
#include "node/content/first_image.h"
#include "node/content/manifest_parse.h"
#include "node/core/log_time.h"
#include "node/core/worker.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/table.h"

#define ANNOTATION "org.opencontainers.image.created"
constexpr uint64_t FIRST_IMAGE_MS = 1356998400000; /* 2013, the year of Docker's first release. */

bool build_time_is_credible(uint64_t time_ms, uint64_t now_ms)
{
    return time_ms >= FIRST_IMAGE_MS && time_ms <= now_ms;
}

static void consider(struct build_time *request, struct bytes object, const char *key)
{
    json_t *root = first_image_parse(object);
    uint64_t time_ms;

    if (clock_parse(json_member_bytes(root, key), &time_ms) == OK &&
        build_time_is_credible(time_ms, request->now_ms) && time_ms > request->time_ms) {
        request->time_ms = time_ms;
    }
    json_decref(root);
}

static void loaded_cb(struct manifest_load *load, enum error error, struct bytes content)
{
    struct build_time *request = container_of(load, struct build_time, load);

    if (error == OK) {
        consider(request, content, "created");
    }
    request->cb(request);
}

void build_time_find(struct worker *worker, struct build_time *request, struct bytes repository,
                     const struct manifest *manifest, void (*cb)(struct build_time *request))
{
    struct first_image image;
    struct catalog_txn txn;

    request->time_ms = 0;
    request->now_ms = agreed_time_ms(worker);
    request->cb = cb;
    consider(request, buffer_view(&manifest->annotations), ANNOTATION);
    catalog_read(worker->catalog, &txn);
    image = first_image_find(&txn, repository, manifest);
    consider(request, image.annotations, ANNOTATION);
    catalog_read_end(&txn);
    if (image.config.algorithm != 0) {
        blob_load_start(worker, &request->load, repository, &image.config, IMAGE_CONFIG_MAX,
                        loaded_cb);
    } else {
        cb(request);
    }
}
