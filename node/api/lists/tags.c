#include "node/api/lists/tags.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "node/api/lists/config_platforms.h"
#include "node/api/lists/featured.h"
#include "node/api/lists/image_places.h"
#include "node/api/lists/page.h"
#include "node/api/lists/scan_reader.h"
#include "node/api/lists/tag_history.h"
#include "node/api/lists/tagged.h"
#include "node/api/lists/versions.h"
#include "node/api/operation.h"
#include "node/api/promotion/hold_covering.h"
#include "node/api/read.h"
#include "node/core/log_time.h"
#include "node/http/exchange.h"
#include "node/http/remote_name.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/attachment.h"
#include "promotion/retention/tag_end.h"
#include "promotion/scans/image_scan.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/artifact_kind.h"
#include "store/catalog/content/newest.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/content/unlisted_tags.h"
#include "store/catalog/name.h"
#include "store/catalog/stamps.h"
#include "store/catalog/table.h"

/* GET /repositories/{name}/tags: each tag with the details for a table. With ?group=image, an image
 * is listed only once, at the first of its tags that matches, and names its other tags. */

constexpr int ALSO_MAX = 20;
/* Tags of other types, or of images that are listed already, that one answer may skip. */
constexpr unsigned PASSED_MAX = 5000;
/* A page ends early when it has read this much of scan reports. */
constexpr size_t SCAN_COST_MAX = 16 * 1024 * 1024;
/* The most tags that one image names. A page ends early when its images have named as many. */
constexpr unsigned GROUPED_MAX = 1000;

enum order { BY_TIME, BY_NAME, BY_VERSION };
static const char *const orders[] = {"newest", "name", "version", NULL};

struct listing {
    struct exchange *exchange;
    struct catalog_txn *txn;
    struct bytes repository;
    struct bytes type; /* Only tags of this type; empty: all. */
    struct page page;
    enum order order;
    struct newest_place after; /* The end of the previous page; no name: there is none. */
    struct newest_place last;  /* The last one examined. */
    struct image_scan *scan;   /* NULL: vulnerabilities were not asked for. */
    size_t passed;
    bool is_more;
    json_t *list;
    /* For a list of images; otherwise NULL. */
    json_t *met; /* The digests of those that were listed or skipped, as keys. */
    struct image_places *places;
    struct config_platforms *platforms;
    size_t n_grouped;
};

static bool has_type(struct listing *listing, struct bytes name)
{
    struct tag_record tag;

    return listing->type.size == 0 ||
           (catalog_tag(listing->txn, listing->repository, name, &tag) == OK &&
            (text_contains(artifact_kind(listing->txn, listing->repository, &tag.digest),
                           listing->type) ||
             bytes_equal_string(listing->type, artifact_kind_name(listing->txn, listing->repository,
                                                                  &tag.digest))));
}

/* The time that orders the tag; null if it is not known for sure. */
static json_t *pushed_json(struct listing *listing, struct bytes name)
{
    struct tag_record tag;

    return catalog_tag(listing->txn, listing->repository, name, &tag) == OK && !tag.date.is_loose
               ? stamp_json(listing->txn, tag_order_ms(&tag))
               : json_null();
}

/* NULL: the tag does not expire. */
static json_t *ends_json(const struct listing *listing, struct bytes tag)
{
    uint64_t ends_ms = tag_end_of(listing->txn, listing->repository, tag);

    return ends_ms > 0 ? json_of_time(ends_ms) : NULL;
}

/* NULL: the registry's tag list has the tag. */
static json_t *unlisted_json(const struct listing *listing, struct bytes tag)
{
    return tag_is_unlisted(listing->txn, listing->repository, tag) ? json_true() : NULL;
}

static bool is_wanted(const struct listing *listing, struct bytes tag)
{
    return !attachment_tag_is(tag) && text_contains(tag, listing->page.q);
}

/* --- one entry for each image ----------------------------------------------------------------- */

static bool is_on_earlier_page(const struct listing *listing, struct bytes name)
{
    struct tag_record tag;

    if (listing->order == BY_NAME) {
        return bytes_compare(name, listing->after.name) <= 0;
    }
    if (listing->order == BY_VERSION) {
        return versions_compare(name, listing->after.name) <= 0;
    }
    return catalog_tag(listing->txn, listing->repository, name, &tag) == OK &&
           newest_compare(&(struct newest_place){tag_order_ms(&tag), name}, &listing->after) <= 0;
}

/* Is this the first time that the list comes to the tag's image, on any of its pages? */
static bool meets_image(struct listing *listing, struct bytes name)
{
    char key[DIGEST_TEXT_MAX];
    struct tag_record tag;
    struct bytes other;

    if (catalog_tag(listing->txn, listing->repository, name, &tag) != OK) {
        return false;
    }
    digest_format(&tag.digest, key);
    if (json_object_get(listing->met, key) != NULL) {
        return false;
    }
    json_object_set_new(listing->met, key, json_true());
    if (listing->after.name.size == 0) {
        return true;
    }
    TAG_OF_FOR_EACH (other, listing->txn, listing->repository, &tag.digest) {
        if (is_wanted(listing, other) && is_on_earlier_page(listing, other)) {
            return false;
        }
    }
    return true;
}

static json_t *grouped_tag_json(const struct listing *listing, struct bytes tag)
{
    return json_pack("{s:o, s:b, s:o*, s:o*}", "tag", json_of_text(tag), "is_match",
                     (int)is_wanted(listing, tag), "ends", ends_json(listing, tag), "is_unlisted",
                     unlisted_json(listing, tag));
}

/* The tag that the entry is listed by comes first. */
static void add_group(struct listing *listing, struct bytes first, const struct digest *digest,
                      json_t *entry)
{
    json_t *tags = json_pack("[o]", grouped_tag_json(listing, first));
    json_int_t n = 1;
    struct bytes tag;

    TAG_OF_FOR_EACH (tag, listing->txn, listing->repository, digest) {
        if (!attachment_tag_is(tag) && !bytes_equal(tag, first) && ++n <= GROUPED_MAX) {
            json_array_append_new(tags, grouped_tag_json(listing, tag));
        }
    }
    listing->n_grouped += json_array_size(tags);
    json_object_update_new(entry, json_pack("{s:o, s:I, s:o}", "tags", tags, "tag_count", n,
                                            "places", image_places_json(listing->places, digest)));
    if (bytes_equal_string(json_member_bytes(entry, "type"), "image")) {
        config_platforms_add(listing->platforms, listing->txn, listing->repository, digest,
                             json_object_get(entry, "platforms"));
    }
}

/* --- entries ---------------------------------------------------------------------------------- */

static json_t *tag_json(struct listing *listing, struct bytes tag)
{
    struct tag_interval now;
    json_t *entry;

    if (catalog_tag_interval(listing->txn, listing->repository, tag, &now) != OK) {
        return json_null();
    }
    entry = json_pack("{s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o*, s:o*, s:o*}", "tag",
                      json_of_text(tag), "digest", json_of_digest(&now.digest), "since",
                      stamp_json(listing->txn, now.from_ms), "pushed", pushed_json(listing, tag),
                      "by", json_of_text(now.from_actor), "promotion",
                      json_of_text_or_null(now.from_promotion), "also_in",
                      also_in_json(listing->exchange, listing->txn, listing->repository, tag,
                                   &now.digest, ALSO_MAX),
                      "ends", ends_json(listing, tag), "is_unlisted", unlisted_json(listing, tag),
                      "vulnerabilities",
                      listing->scan != NULL ? image_scan_json(listing->scan, &now.digest) : NULL);
    image_measures_add(listing->txn, listing->repository, &now.digest, entry);
    if (listing->met != NULL) {
        add_group(listing, tag, &now.digest, entry);
    }
    if (listing->met != NULL || query_is(listing->exchange, "featured", "true")) {
        quarantine_mark(listing->txn, listing->repository, &now.digest,
                        agreed_time_ms(exchange_worker(listing->exchange)), entry);
    }
    return entry;
}

/* List the tag if it is wanted. False: the page ends here. */
static bool examine(struct listing *listing, const struct newest_place *place)
{
    if (!is_wanted(listing, place->name)) {
        return true;
    }
    if (!has_type(listing, place->name) ||
        (listing->met != NULL && !meets_image(listing, place->name))) {
        listing->last = *place;
        listing->is_more = ++listing->passed == PASSED_MAX;
        return !listing->is_more;
    }
    listing->is_more = json_array_size(listing->list) == listing->page.n ||
                       listing->n_grouped >= GROUPED_MAX ||
                       (listing->scan != NULL && listing->scan->cost > SCAN_COST_MAX);
    if (!listing->is_more) {
        json_array_append_new(listing->list, tag_json(listing, place->name));
        listing->last = *place;
    }
    return !listing->is_more;
}

static json_t *last_json(const struct listing *listing)
{
    if (!listing->is_more || listing->last.name.size == 0) {
        return json_null();
    }
    return listing->order == BY_TIME ? place_json(&listing->last)
                                     : json_of_text(listing->last.name);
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

static json_t *list_featured(struct listing *listing)
{
    struct bytes tag =
        featured_tag(exchange_worker(listing->exchange), listing->txn, listing->repository);

    return tag.size > 0 ? list_one(listing, tag) : json_null();
}

static json_t *list_by_time(struct listing *listing)
{
    struct newest_place place;

    NEWEST_TAG_FOR_EACH (place, listing->txn, listing->repository, &listing->after) {
        if (!examine(listing, &place)) {
            break;
        }
    }
    return last_json(listing);
}

static json_t *list_by_name(struct listing *listing)
{
    struct bytes tag;

    TAG_FOR_EACH (tag, listing->txn, listing->repository, listing->page.last) {
        if (!examine(listing, &(struct newest_place){.name = tag})) {
            break;
        }
    }
    return last_json(listing);
}

static json_t *list_by_version(struct listing *listing)
{
    struct bytes after = listing->page.last, tag;
    struct versions *versions = versions_open(listing->txn, listing->repository);
    json_t *last;

    if (versions == NULL) { /* Read one more than the page, to see whether there are more. */
        size_t n = listing->page.n + 1 +
                   (listing->type.size > 0 || listing->met != NULL ? PASSED_MAX : 0);

        versions = versions_select(listing->txn, listing->repository, listing->page.q, after, n);
    }
    VERSION_FOR_EACH (tag, versions, after) {
        if (!examine(listing, &(struct newest_place){.name = tag})) {
            break;
        }
    }
    last = last_json(listing); /* Its name is borrowed from the versions. */
    versions_close(versions);
    return last;
}

/* --- the request ------------------------------------------------------------------------------ */

static enum error read_query(struct api_call *call, struct listing *listing)
{
    struct bytes group = api_query(call, "group");
    size_t order = BY_TIME;
    enum error error = page_read(call, PAGE_DEFAULT, PAGE_MAX, &listing->page);

    error = error != OK ? error : page_order(call, orders, &order);
    if (error != OK) {
        return error;
    }
    if (group.size > 0 && !bytes_equal_string(group, "image")) {
        return fail(call->why, ERROR_INVALID, "group must be image");
    }
    listing->order = (enum order)order;
    listing->after.name = listing->page.last;
    if (order == BY_TIME ? !place_read(listing->page.last, &listing->after)
                         : listing->page.last.size > TAG_MAX_SIZE) {
        return page_invalid(call);
    }
    return OK;
}

static void wait_for_platforms(struct api_call *call)
{
    config_platforms_wait(((struct tags_state *)call->state)->platforms, call);
}

enum error tags_get(struct api_call *call)
{
    struct listing listing = {.exchange = call->exchange,
                              .txn = call->txn,
                              .repository = call->name,
                              .type = api_query(call, "type")};
    struct image_scan scan = {.txn = call->txn,
                              .repository = call->name,
                              .now_ms = agreed_time_ms(call->worker),
                              .doubts_unverified = true};
    struct tags_state *state = call->state;
    struct pipeline *pipeline = NULL;
    struct bytes only = api_query(call, "tag");
    json_t *last;
    enum error error = read_query(call, &listing);

    if (error != OK) {
        return error;
    }
    if (catalog_repository_exists(call->txn, call->name) != OK) {
        return repository_unknown(call, exchange_named(call->exchange));
    }
    if (query_is(call->exchange, "vulnerabilities", "counts")) {
        (void)repository_stage(call->txn, call->name, &pipeline);
        state->reader = state->reader != NULL ? state->reader : scan_reader_open(call->worker);
        scan.source = scan_reader_source(state->reader);
        scan.pipeline = pipeline;
        listing.scan = &scan;
    }
    if (query_is(call->exchange, "group", "image")) {
        state->platforms = state->platforms != NULL ? state->platforms
                                                    : config_platforms_open(call->worker);
        listing.platforms = state->platforms;
        listing.places = image_places_open(call->exchange, call->txn);
        listing.met = json_object();
    }
    listing.list = json_array();
    last = only.size > 0                                  ? list_one(&listing, only)
           : query_is(call->exchange, "featured", "true") ? list_featured(&listing)
           : listing.order == BY_TIME                     ? list_by_time(&listing)
           : listing.order == BY_NAME                     ? list_by_name(&listing)
                                                          : list_by_version(&listing);
    pipeline_release(pipeline);
    image_places_close(listing.places);
    json_decref(listing.met);
    call->answer = json_pack("{s:o, s:o, s:o}", "name",
                             json_of_text(exchange_named(call->exchange)), "tags", listing.list,
                             "last", last);
    if (state->reader != NULL && scan_reader_lacks(state->reader)) {
        call->wait = scan_reader_wait;
    } else if (state->platforms != NULL && config_platforms_lack(state->platforms)) {
        call->wait = wait_for_platforms;
    } else if (query_is(call->exchange, "history", "true")) {
        return tag_history_add(call, only, &listing.page);
    }
    return OK;
}

void tags_release(void *data)
{
    struct tags_state *state = data;

    scan_reader_close(state->reader);
    config_platforms_close(state->platforms);
}
