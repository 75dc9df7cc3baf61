#include "node/api/content/lost_tags.h"

#include "base/digest.h"
#include "base/json.h"
#include "node/api/cluster/cluster.h"
#include "node/api/operation.h"
#include "node/api/read.h"
#include "node/content/content.h"
#include "node/content/copy_time.h"
#include "node/content/missing_files.h"
#include "node/core/control/control.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "store/blobs/marks.h"
#include "store/blobs/read.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/image_cursor.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/repositories/blob_commands.h"
#include "store/catalog/table.h"

constexpr unsigned CLAIM_BATCH = 256;
constexpr unsigned TAGS_MAX = 10000; /* Listed at most. */

/* --- files that the log is wrong about -------------------------------------------------------- */

/* Without a quorum, a standby node could report neither the files that it has lost, nor those that
 * it fetched just before the active site failed. The first are searched first. */
struct claim_search {
    struct missing_files missing;
    bool has_seen_all_missing;
    struct blob_store *blobs;
    struct digest after;
    bool is_at_end;
    uint64_t as_of_ms, n_claimed;
    size_t n;
    struct digest digests[CLAIM_BATCH]; /* At first the lost ones, then those that are here. */
};

static void find_missing(void *state)
{
    struct claim_search *search = state;

    missing_files_find(&search->missing);
    search->has_seen_all_missing = search->missing.cursor.algorithm == 0;
}

static void keep_present(struct claim_search *search)
{
    size_t n = 0;

    for (size_t i = 0; i < search->n; i++) {
        if (blob_exists(search->blobs, &search->digests[i]) &&
            blob_claim(search->blobs, &search->digests[i], NULL) == OK) {
            search->digests[n++] = search->digests[i];
        }
    }
    search->n = n;
}

static void find_lost(struct catalog_txn *txn, struct claim_search *search)
{
    struct digest digest, after = search->after;
    struct blob_record blob;
    size_t n_seen = 0;

    BLOB_FOR_EACH (digest, blob, txn, &after) {
        search->after = digest;
        if (catalog_blob_is_lost(txn, &blob)) {
            search->digests[search->n++] = digest;
        }
        /* Short steps let other work have the background thread. */
        if (search->n == CLAIM_BATCH || ++n_seen == 20 * CLAIM_BATCH) {
            return;
        }
    }
    search->is_at_end = true;
}

static void find_present(void *state)
{
    struct claim_search *search = state;
    struct catalog_txn txn;

    catalog_read(search->missing.catalog, &txn);
    find_lost(&txn, search);
    catalog_read_end(&txn);
    keep_present(search);
}

static enum error claim_post(struct api_call *call)
{
    struct claim_search *search = call->state;

    if (search->missing.n > 0) {
        command_blob_holders(call->command, call->id, call->worker->self->id,
                             search->missing.digests, search->missing.n, false, 0);
        search->missing.n = 0;
        call->has_more = true;
    } else if (!search->has_seen_all_missing) {
        search->missing.catalog = call->worker->catalog;
        search->missing.member = call->worker->self->id;
        search->missing.blobs = call->worker->content->blobs;
        call->work = find_missing;
    } else if (search->n > 0) {
        command_blob_holders(call->command, call->id, call->worker->self->id, search->digests,
                             search->n, true, search->as_of_ms);
        search->n_claimed += search->n;
        search->n = 0;
        call->has_more = true;
    } else if (!search->is_at_end) {
        search->blobs = call->worker->content->blobs;
        search->as_of_ms = copy_time_begin(call->worker);
        call->work = find_present;
    } else {
        call->answer = json_pack("{s:I}", "claimed", (json_int_t)search->n_claimed);
    }
    return OK;
}

static void claim_handler(struct exchange *exchange)
{
    static const struct api_operation operation = {
        .state_size = sizeof(struct claim_search), .change = claim_post, .reads_first = true};

    if (member_route(exchange, exchange_parameter(exchange, "node"))) {
        api_continue(exchange, &operation, NULL, NULL);
    }
}

/* --- tags ------------------------------------------------------------------------------------- */

struct tag_search {
    struct catalog_txn *txn;
    struct consensus_status log;
    struct bytes repository;
    bool counts_bucket; /* An object in the bucket is as good as a copy. */
};

/* Content without a record was never pushed, as with foreign layers, so it is not missed. */
static bool is_missing(const struct tag_search *search, const struct digest *digest)
{
    struct blob_record blob;

    if (catalog_blob(search->txn, digest, &blob) != OK || blob.is_replaceable || blob.is_unfiled ||
        (blob.has_object && search->counts_bucket)) {
        return false;
    }
    for (size_t i = 0; i < blob.n_holders; i++) {
        if (consensus_is_connected(&search->log, blob.holders[i])) {
            return false;
        }
    }
    return true;
}

static bool has_missing_reference(const struct tag_search *search,
                                  const struct manifest_record *manifest)
{
    struct reference reference;

    REFERENCE_FOR_EACH (reference, manifest) {
        if (!reference.external && is_missing(search, &reference.digest)) {
            return true;
        }
    }
    return false;
}

/* The repository must have the root, but an index may name images that were left out on purpose. An
 * image that is too deep or too large to check does not count as whole. */
static bool is_whole(const struct tag_search *search, const struct digest *root)
{
    struct image_cursor cursor;
    bool has_root = false, has_gap = is_missing(search, root);

    image_cursor_open(&cursor, search->txn, search->repository, root, 0);
    while (!has_gap && image_cursor_next(&cursor)) {
        has_root = true;
        has_gap = has_missing_reference(search, &cursor.at->record);
    }
    return image_cursor_close(&cursor, NULL) == OK && has_root && !has_gap;
}

static json_t *tag_json(const struct tag_search *search, struct bytes tag,
                        const struct digest *digest)
{
    struct tag_interval interval;
    struct digest whole = {};
    bool is_promoted = catalog_tag_interval(search->txn, search->repository, tag, &interval) ==
                           OK &&
                       interval.from_promotion.size > 0;

    INTERVAL_FOR_EACH_BACK (interval, search->txn, search->repository, tag, SIZE_MAX) {
        if (is_whole(search, &interval.digest)) {
            whole = interval.digest;
            break;
        }
    }
    return json_pack("{s:o, s:o, s:o, s:o, s:b}", "repository", json_of_text(search->repository),
                     "tag", json_of_text(tag), "digest", json_of_digest(digest), "whole_digest",
                     json_of_digest(&whole), "is_promoted", (int)is_promoted);
}

static enum error tags_get(struct api_call *call)
{
    struct tag_search search = {
        .txn = call->txn, .counts_bucket = !query_is(call->exchange, "without_bucket", "true")};
    json_t *tags = json_array();
    struct bytes repository, tag;
    struct tag_record record;
    uint64_t n = 0;

    control_status(call->worker->control, &search.log);
    REPOSITORY_FOR_EACH (repository, call->txn, BYTES_NONE) {
        search.repository = repository;
        TAG_RECORD_FOR_EACH (tag, record, call->txn, repository) {
            if (!is_whole(&search, &record.digest) && ++n <= TAGS_MAX) {
                json_array_append_new(tags, tag_json(&search, tag, &record.digest));
            }
        }
    }
    call->answer = json_pack("{s:o, s:I}", "tags", tags, "count", (json_int_t)n);
    return OK;
}

const struct route routes_lost_tags[] = {
    ROUTE(HTTP_POST_, "/api/v1/lost/claim/{node}", ACCESS_ADMIN, claim_handler),
    API_ROUTE(HTTP_GET_, "/api/v1/lost/tags", ACCESS_ADMIN, .view = tags_get, .is_long = true,
              .walks_all = true),
    {},
};
