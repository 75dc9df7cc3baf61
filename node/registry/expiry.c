#include "node/registry/expiry.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/duration.h"
#include "node/content/first_image.h"
#include "node/content/manifest_load.h"
#include "node/content/manifest_parse.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "promotion/retention/tag_end.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/tag_expiries.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/table.h"

uint64_t expiry_parse(struct bytes text)
{
    uint64_t ms = 0;

    return duration_parse(text, &ms, NULL) == OK ? ms : 0;
}

/* Read the expiry from a JSON object of annotations or labels. */
static uint64_t read_label(const json_t *labels)
{
    return expiry_parse(json_member_bytes(labels, EXPIRY_LABEL_NAME));
}

/* NULL also if the label is not in it. */
static json_t *parse_for_label(struct bytes text)
{
    return first_image_may_have(text, EXPIRY_LABEL_NAME) ? first_image_parse(text) : NULL;
}

static uint64_t read_annotations(struct bytes text)
{
    json_t *object = parse_for_label(text);
    uint64_t in_ms = read_label(object);

    json_decref(object);
    return in_ms;
}

static void loaded_cb(struct manifest_load *load, enum error error, struct bytes content)
{
    struct expiry *expiry = container_of(load, struct expiry, load);
    json_t *config = error == OK ? parse_for_label(content) : NULL;

    expiry->in_ms = read_label(json_object_get(json_object_get(config, "config"), "Labels"));
    json_decref(config);
    expiry->cb(expiry);
}

void expiry_find(struct worker *worker, struct expiry *expiry, struct bytes repository,
                 const struct manifest *manifest, void (*cb)(struct expiry *expiry))
{
    struct first_image image;
    struct catalog_txn txn;

    expiry->cb = cb;
    catalog_read(worker->catalog, &txn);
    image = first_image_find(&txn, repository, manifest);
    expiry->in_ms = read_annotations(buffer_view(&manifest->annotations));
    expiry->in_ms = expiry->in_ms > 0 ? expiry->in_ms : read_annotations(image.annotations);
    catalog_read_end(&txn);
    if (expiry->in_ms == 0 && image.config.algorithm != 0) {
        blob_load_start(worker, &expiry->load, repository, &image.config, IMAGE_CONFIG_MAX,
                        loaded_cb);
    } else {
        cb(expiry);
    }
}

/* --- who may let a tag expire ----------------------------------------------------------------- */

/* Asks the tag's history after the push, since a read before it could miss another node's push. If
 * this node has not applied the entry yet, the answer is no. */
static bool was_created(struct catalog_txn *txn, struct bytes repository, struct bytes tag,
                        uint64_t index)
{
    bool has_begun = false, was_moved = false;
    struct tag_interval interval;

    INTERVAL_FOR_EACH_BACK (interval, txn, repository, tag, 2) {
        has_begun |= interval.to_index == 0 && interval.from_index == index;
        was_moved |= interval.to_index == index;
    }
    return has_begun && !was_moved;
}

size_t expiry_allowed_tags(struct exchange *exchange, const struct bytes *tags, size_t n,
                           uint64_t index, struct bytes *out)
{
    struct bytes repository = exchange_parameter(exchange, "name");
    struct catalog_txn txn;
    size_t n_allowed = 0;
    bool may_delete;

    catalog_read(exchange_worker(exchange)->catalog, &txn);
    /* ACTION_PUSH includes deleting, and lets a token for pushes do: builds ask for no other. */
    may_delete = exchange_may_in(exchange, &txn, ACTION_PUSH | ACTION_DELETE, repository);
    for (size_t i = 0; i < n; i++) {
        if ((may_delete || was_created(&txn, repository, tags[i], index)) &&
            tag_end_is_covered(&txn, repository, tags[i])) {
            out[n_allowed++] = tags[i];
        }
    }
    catalog_read_end(&txn);
    return n_allowed;
}
