#include "node/api/lists/lists.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "node/api/lists/page.h"
#include "node/api/lists/scan_reader.h"
#include "node/api/lists/tag_history.h"
#include "node/api/lists/tagged.h"
#include "node/api/lists/versions.h"
#include "node/api/operation.h"
#include "node/api/read.h"
#include "node/core/log_time.h"
#include "node/http/remote_name.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/attachment.h"
#include "promotion/scans/image_scan.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/artifact_kind.h"
#include "store/catalog/content/newest.h"
#include "store/catalog/content/tag_expiries.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/name.h"
#include "store/catalog/stamps.h"
#include "store/catalog/table.h"

/* GET /repositories/{name}/tags: each tag with the details for a table. */

#define ALSO_MAX 20
/* Tags of other types that one answer may skip. */
#define PASSED_MAX 5000u
/* A page ends early when it has read this much of scan reports. */
#define SCAN_COST_MAX ((size_t)16 * 1024 * 1024)

enum order { BY_TIME, BY_NAME, BY_VERSION };
static const char *const orders[] = {"newest", "name", "version", NULL};

struct listing {
    struct exchange *exchange;
    struct catalog_txn *txn;
    struct bytes repository;
    struct bytes type; /* Only tags of this type; empty: all. */
    struct page page;
    struct newest_place last; /* The last one examined. */
    struct image_scan *scan;  /* NULL: vulnerabilities were not asked for. */
    size_t passed;
    bool is_more;
    json_t *list;
};

static bool has_type(struct listing *listing, struct bytes name)
{
    struct tag_record tag;

    return listing->type.size == 0 ||
           (catalog_tag(listing->txn, listing->repository, name, &tag) == OK &&
            text_contains(artifact_kind(listing->txn, listing->repository, &tag.digest),
                          listing->type));
}

/* The time that orders the tag; null if it is not known for sure. */
static json_t *pushed_json(struct listing *listing, struct bytes name)
{
    struct tag_record tag;

    return catalog_tag(listing->txn, listing->repository, name, &tag) == OK && !tag.date.is_loose
               ? stamp_json(listing->txn, tag_order_ms(&tag))
               : json_null();
}

static json_t *tag_json(struct listing *listing, struct bytes tag)
{
    struct tag_interval now;
    uint64_t ends_ms;
    json_t *entry;

    if (catalog_tag_interval(listing->txn, listing->repository, tag, &now) != OK) {
        return json_null();
    }
    ends_ms = catalog_tag_expiry(listing->txn, listing->repository, tag);
    entry = json_pack("{s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o*, s:o*}", "tag", json_of_text(tag),
                      "digest", json_of_digest(&now.digest), "since",
                      stamp_json(listing->txn, now.from_ms), "pushed", pushed_json(listing, tag),
                      "by", json_of_text(now.from_actor), "promotion",
                      json_of_text_or_null(now.from_promotion), "also_in",
                      also_in_json(listing->exchange, listing->txn, listing->repository, tag,
                                   &now.digest, ALSO_MAX),
                      "ends", ends_ms > 0 ? json_of_time(ends_ms) : NULL, "vulnerabilities",
                      listing->scan != NULL ? image_scan_json(listing->scan, &now.digest) : NULL);
    image_measures_add(listing->txn, listing->repository, &now.digest, entry);
    return entry;
}

/* List the tag if it is wanted. False: the page ends here. */
static bool examine(struct listing *listing, const struct newest_place *place)
{
    if (attachment_tag_is(place->name) || !text_contains(place->name, listing->page.q)) {
        return true;
    }
    if (!has_type(listing, place->name)) {
        listing->last = *place;
        listing->is_more = ++listing->passed == PASSED_MAX;
        return !listing->is_more;
    }
    listing->is_more = json_array_size(listing->list) == listing->page.n ||
                       (listing->scan != NULL && listing->scan->cost > SCAN_COST_MAX);
    if (!listing->is_more) {
        json_array_append_new(listing->list, tag_json(listing, place->name));
        listing->last = *place;
    }
    return !listing->is_more;
}

static json_t *last_json(const struct listing *listing, enum order order)
{
    if (!listing->is_more || listing->last.name.size == 0) {
        return json_null();
    }
    return order == BY_TIME ? place_json(&listing->last) : json_of_text(listing->last.name);
}

/* --- one tag, and the three orders; each returns "last" --------------------------------------- */

static json_t *list_one(struct listing *listing, struct bytes tag)
{
    struct tag_record record;

    if (catalog_tag(listing->txn, listing->repository, tag, &record) == OK) {
        json_array_append_new(listing->list, tag_json(listing, tag));
    }
    return json_null();
}

static json_t *list_by_time(struct listing *listing, const struct newest_place *after)
{
    struct newest_place place;

    NEWEST_TAG_FOR_EACH (place, listing->txn, listing->repository, after) {
        if (!examine(listing, &place)) {
            break;
        }
    }
    return last_json(listing, BY_TIME);
}

static json_t *list_by_name(struct listing *listing)
{
    struct bytes tag;

    TAG_FOR_EACH (tag, listing->txn, listing->repository, listing->page.last) {
        if (!examine(listing, &(struct newest_place){.name = tag})) {
            break;
        }
    }
    return last_json(listing, BY_NAME);
}

static json_t *list_by_version(struct listing *listing)
{
    struct bytes after = listing->page.last, tag;
    struct versions *versions = versions_open(listing->txn, listing->repository);
    json_t *last;

    if (versions == NULL) { /* Read one more than the page, to see whether there are more. */
        size_t n = listing->page.n + 1 + (listing->type.size > 0 ? PASSED_MAX : 0);

        versions = versions_select(listing->txn, listing->repository, listing->page.q, after, n);
    }
    VERSION_FOR_EACH (tag, versions, after) {
        if (!examine(listing, &(struct newest_place){.name = tag})) {
            break;
        }
    }
    last = last_json(listing, BY_VERSION); /* Its name is borrowed from the versions. */
    versions_close(versions);
    return last;
}

enum error tags_get(struct api_call *call)
{
    struct listing listing = {.exchange = call->exchange,
                              .txn = call->txn,
                              .repository = call->name,
                              .type = api_query(call, "type")};
    struct image_scan scan = {
        .txn = call->txn, .repository = call->name, .now_ms = agreed_time_ms(call->worker)};
    struct newest_place after = {0, BYTES_NONE};
    struct scan_reader **reader = call->state;
    struct pipeline *pipeline = NULL;
    struct bytes only = api_query(call, "tag");
    size_t order = BY_TIME;
    json_t *last;
    enum error error = page_read(call, PAGE_DEFAULT, PAGE_MAX, &listing.page);

    error = error != OK ? error : page_order(call, orders, &order);
    if (error != OK) {
        return error;
    }
    if (order == BY_TIME ? !place_read(listing.page.last, &after)
                         : listing.page.last.size > TAG_MAX_SIZE) {
        return page_invalid(call);
    }
    if (catalog_repository_exists(call->txn, call->name) != OK) {
        return repository_unknown(call, exchange_named(call->exchange));
    }
    if (query_is(call->exchange, "vulnerabilities", "counts")) {
        (void)repository_stage(call->txn, call->name, &pipeline);
        *reader = *reader != NULL ? *reader : scan_reader_open(call->worker);
        scan.source = scan_reader_source(*reader);
        scan.pipeline = pipeline;
        listing.scan = &scan;
    }
    listing.list = json_array();
    last = only.size > 0      ? list_one(&listing, only)
           : order == BY_TIME ? list_by_time(&listing, &after)
           : order == BY_NAME ? list_by_name(&listing)
                              : list_by_version(&listing);
    pipeline_release(pipeline);
    call->answer = json_pack("{s:o, s:o, s:o}", "name",
                             json_of_text(exchange_named(call->exchange)), "tags", listing.list,
                             "last", last);
    if (*reader != NULL && scan_reader_lacks(*reader)) {
        call->wait = scan_reader_wait;
        return OK;
    }
    return query_is(call->exchange, "history", "true") ? tag_history_add(call, only, &listing.page)
                                                       : OK;
}
