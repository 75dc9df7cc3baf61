#include "node/registry/registry.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/memory.h"
#include "node/content/grace_keep.h"
#include "node/content/manifest_load.h"
#include "node/core/route.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/handler/fresh.h"
#include "node/http/handler/pull_rule.h"
#include "node/http/remote_name.h"
#include "node/http/response.h"
#include "node/registry/cached.h"
#include "node/registry/elsewhere.h"
#include "node/registry/lists.h"
#include "node/registry/manifest_answer.h"
#include "node/registry/pull_use.h"
#include "node/registry/request.h"
#include "node/registry/stored.h"
#include "node/remotes/uses.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/table.h"

#include <stdio.h>
#include <stdlib.h>

/* Serves GET and HEAD requests for manifests. A request by tag is linearizable, so the node
 * catches up with the log before it reads the catalog. A request by digest reads this node's
 * catalog directly. If the manifest is missing, the node catches up (a read-index round) and
 * looks again, because another node may just have received it. The bytes are served exactly as
 * they were pushed, regardless of the Accept header. */

struct pull {
    struct exchange *exchange;
    struct reference_name reference;
    struct digest digest;
    char media_type[256];
    uint64_t size;
    bool is_use; /* Retention counts this pull as a use of the image. */
    bool is_attachment, looked_again, grace_is_short;
    bool wants_stored, lacks_parts; /* node/registry/stored.h */
    struct reason why;              /* Why pullable_find() failed. */
    struct pullable found;
    struct manifest_load load;
    struct grace_keep keep;
};

/* Call only with a successful answer: errors must not be cached. */
static void set_lifetime(struct pull *pull)
{
    if (!pull->reference.is_tag && !pull->wants_stored) {
        exchange_set_lasting(pull->exchange);
    }
}

static void note_use(const struct pull *pull)
{
    if (pull->is_use) {
        remote_used(exchange_worker(pull->exchange), exchange_parameter(pull->exchange, "name"),
                    &pull->digest);
    }
}

static void loaded_cb(struct manifest_load *load, enum error error, struct bytes content)
{
    struct pull *pull = load->data;
    struct exchange *exchange = pull->exchange;

    if (error == OK) {
        set_lifetime(pull);
        note_use(pull);
        exchange_answer(exchange, 200, pull->media_type, content);
        if (pull->is_use && !pull->is_attachment) {
            pull_count(exchange, &pull->digest, pull->media_type);
        }
    } else {
        exchange_fail(exchange, error,
                      &(struct reason){"no node that has this manifest can be reached now"});
    }
    exchange_release(exchange);
}

static void answer_head(struct pull *pull)
{
    note_use(pull); /* A restarted pod sends no other request, by tag or by digest. */
    set_lifetime(pull);
    exchange_start(pull->exchange, pull->lacks_parts ? 206 : 200, pull->media_type,
                   (int64_t)pull->size);
    exchange_end(pull->exchange);
}

/* Answer even without a quorum: nothing is collected then, and clients also send HEAD before
 * pulls. */
static void head_kept_cb(struct grace_keep *keep)
{
    struct pull *pull = container_of(keep, struct pull, keep);
    struct exchange *exchange = pull->exchange;

    if (keep->status == ERROR_BLOB_UNKNOWN) {
        exchange_fail(exchange, ERROR_MANIFEST_UNKNOWN, NULL);
    } else {
        answer_head(pull);
    }
    exchange_release(exchange);
}

static void answer_found(struct pull *pull)
{
    struct exchange *exchange = pull->exchange;

    if (!manifest_answer_open(exchange, &pull->digest, !pull->reference.is_tag)) {
        return;
    }
    if (exchange_method(exchange) == HTTP_HEAD_) {
        if (pull->grace_is_short) {
            exchange_hold(exchange);
            grace_keep_start(exchange_worker(exchange), &pull->keep,
                             exchange_parameter(exchange, "name"), &pull->digest, head_kept_cb);
        } else {
            answer_head(pull);
        }
        return;
    }
    pull->load.data = pull;
    exchange_hold(exchange);
    pullable_load_start(exchange_worker(exchange), &pull->load, &pull->found, MANIFEST_SIZE_MAX,
                        loaded_cb);
}

/* OK: digest, media type and size are set. */
static enum error find(struct pull *pull, struct catalog_txn *txn)
{
    struct bytes repository = exchange_parameter(pull->exchange, "name");
    struct tag_record tag;
    enum error error = OK;

    pull->digest = pull->reference.digest;
    if (pull->reference.is_tag) {
        error = catalog_tag(txn, repository, pull->reference.tag, &tag);
        if (error == OK) {
            pull->digest = tag.digest;
        }
    }
    if (error == OK) {
        error = pullable_find(exchange_worker(pull->exchange), txn, repository, PULLABLE_MANIFEST,
                              &pull->digest, &pull->found, &pull->why);
    }
    if (error == OK) {
        pull->is_use = !pull->wants_stored && pull_is_use(pull->exchange, txn);
        pull->is_attachment = pull->found.manifest.subject.algorithm != 0;
        pull->size = pull->found.manifest.size;
        snprintf(pull->media_type, sizeof pull->media_type, BYTES_FMT,
                 BYTES_ARG(pull->found.manifest.media_type));
        /* Clients that push an index check its manifests with HEAD, and do not push existing
         * ones. */
        if (!pull->reference.is_tag && exchange_method(pull->exchange) == HTTP_HEAD_) {
            struct worker *worker = exchange_worker(pull->exchange);

            grace_note_head(worker, txn, exchange_actor(pull->exchange), repository, &pull->digest);
            pull->grace_is_short = manifest_grace_is_short(worker, txn, repository, &pull->digest);
        }
        pull->lacks_parts = pull->wants_stored && exchange_method(pull->exchange) == HTTP_HEAD_ &&
                            !stored_is_whole(txn, repository, &pull->digest);
    }
    return error;
}

static void look_up(struct exchange *exchange)
{
    struct pull *pull = exchange_data(exchange);
    struct catalog_txn txn;
    enum error error;

    catalog_read(exchange_worker(exchange)->catalog, &txn);
    error = find(pull, &txn);
    if (error == OK || pull->looked_again) {
        catalog_set_index(exchange, &txn);
    }
    catalog_read_end(&txn);
    if (error == OK) {
        answer_found(pull);
    } else if (!pull->looked_again && error != ERROR_DENIED && content_find_elsewhere(exchange)) {
        if (exchange_remote(exchange) == REMOTE_NONE) {
            look_up(exchange);
        } else {
            const struct reference_name reference = pull->reference;

            exchange_set_data(exchange, NULL, NULL); /* The cache sets its own data. */
            free(pull);
            (void)cached_manifest_get(exchange, &reference);
        }
    } else if (!pull->looked_again && error != ERROR_DENIED) {
        pull->looked_again = true;
        exchange_read_fresh(exchange, FRESH_LATEST, look_up);
    } else {
        exchange_fail(exchange, error, pull->why.text[0] != '\0' ? &pull->why : NULL);
    }
}

static void manifest_get_handler(struct exchange *exchange)
{
    struct reference_name reference;
    struct pull *pull;

    if (!reference_read(exchange, &reference) || cached_manifest_get(exchange, &reference)) {
        return;
    }
    pull = memory_zero(sizeof *pull);
    exchange_set_data(exchange, pull, free);
    pull->exchange = exchange;
    pull->reference = reference;
    pull->wants_stored = exchange_wants_stored(exchange);
    pull->looked_again = pull->reference.is_tag;
    exchange_read_fresh(exchange, pull->reference.is_tag ? FRESH_LATEST : FRESH_LOCAL, look_up);
}

static void version_handler(struct exchange *exchange)
{
    exchange_answer(exchange, 200, "application/json", BYTES_LITERAL("{}"));
}

const struct route routes_manifests[] = {
    ROUTE(HTTP_GET_, "/v2/", ACCESS_LOGIN, version_handler),
    ROUTE(HTTP_GET_, "/v2/_catalog", ACCESS_LOGIN, catalog_list_handler),
    ROUTE(HTTP_GET_, "/v2/{virtual}/_catalog", ACCESS_LOGIN, virtual_list_handler),
    ROUTE(HTTP_GET_, "/v2/{name}/manifests/{reference}", ACCESS_PULL, manifest_get_handler),
    ROUTE(HTTP_PUT_, "/v2/{name}/manifests/{reference}", ACCESS_PUSH, manifest_put_handler),
    ROUTE(HTTP_DELETE_, "/v2/{name}/manifests/{reference}", ACCESS_DELETE, manifest_delete_handler),
    ROUTE(HTTP_GET_, "/v2/{name}/tags/list", ACCESS_PULL, tags_list_handler),
    ROUTE(HTTP_GET_, "/v2/{name}/_oci/tag-history/{tag}", ACCESS_PULL, tag_history_handler),
    ROUTE(HTTP_GET_, "/v2/{name}/referrers/{digest}", ACCESS_PULL, referrers_handler),
    /* The same repositories, as a mirror of their registry (node/http/remote_name.h). */
    ROUTE(HTTP_GET_, "/mirror/v2/", ACCESS_PUBLIC, version_handler),
    ROUTE(HTTP_GET_, "/mirror/{remote}/v2/", ACCESS_PUBLIC, version_handler),
    ROUTE(HTTP_GET_, "/mirror/v2/{name}/manifests/{reference}", ACCESS_PULL, manifest_get_handler),
    ROUTE(HTTP_GET_, "/mirror/{remote}/v2/{name}/manifests/{reference}", ACCESS_PULL,
          manifest_get_handler),
    ROUTE(HTTP_GET_, "/mirror/v2/{name}/tags/list", ACCESS_PULL, tags_list_handler),
    ROUTE(HTTP_GET_, "/mirror/{remote}/v2/{name}/tags/list", ACCESS_PULL, tags_list_handler),
    ROUTE(HTTP_GET_, "/mirror/v2/{name}/referrers/{digest}", ACCESS_PULL, referrers_handler),
    ROUTE(HTTP_GET_, "/mirror/{remote}/v2/{name}/referrers/{digest}", ACCESS_PULL,
          referrers_handler),
    {},
};
