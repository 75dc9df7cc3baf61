#include "node/api/lists/lists.h"

#include "base/bytes.h"
#include "base/error.h"
#include "node/access/decision.h"
#include "node/api/lists/page.h"
#include "node/api/lists/tagged.h"
#include "node/api/operation.h"
#include "node/api/pattern.h"
#include "node/api/read.h"
#include "node/api/version_tags.h"
#include "node/http/exchange.h"
#include "node/http/remote_name.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/repository_map.h"
#include "promotion/view.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/newest.h"
#include "store/catalog/content/quota.h"
#include "store/catalog/content/rules.h"
#include "store/catalog/name.h"
#include "store/catalog/table.h"

/* GET /repositories: the repositories that the caller may pull from, by name or by their newest
 * tag. */

struct listing {
    struct catalog_txn *txn;
    const struct stage *stage; /* Only its repositories; NULL: all. */
    struct pipeline *latest;   /* For repository_stage(). */
    struct bytes glob;
    struct access_view access;
    struct page page;
    struct newest_place last; /* The last one in the list. */
    bool is_more;
    json_t *list;
};

static json_t *text_or_null(struct bytes text)
{
    return text.size > 0 ? view_text(text) : json_null();
}

/* By the caller's rights, the stage's rule, and the read-only mode. */
static bool may_write(const struct listing *listing, unsigned action, struct bytes name)
{
    struct decision decision = {.view = &listing->access, .action = action, .repository = name};

    return decision_take(&decision, STEP_CALLER, STEP_READ_ONLY) == DECISION_STEPS;
}

static json_t *repository_json(struct listing *listing, struct bytes name)
{
    struct catalog_txn *txn = listing->txn;
    const struct stage *stage = listing->stage;
    struct write_rule rule;
    struct usage usage;

    catalog_usage(txn, name, &usage);
    catalog_write_rule(txn, name, &rule);
    if (stage == NULL && rule.mode == WRITE_PROMOTION_ONLY) { /* Only such stages have channels. */
        stage = repository_stage(txn, name, &listing->latest);
    }
    return json_pack("{s:o, s:I, s:I, s:o, s:o, s:o, s:b, s:b, s:b}", "name", view_text(name),
                     "tags", (json_int_t)usage.tags, "bytes", (json_int_t)usage.bytes, "newest",
                     newest_tag_json(&(struct tags_view){txn, &listing->access, name}, stage),
                     "pipeline", text_or_null(rule.pipeline), "stage", text_or_null(rule.stage),
                     "may_promote", access_view_may(&listing->access, ACTION_PROMOTE, name),
                     "may_push", may_write(listing, ACTION_PUSH, name), "may_delete",
                     may_write(listing, ACTION_DELETE, name));
}

static bool is_in_stage(const struct listing *listing, struct bytes name)
{
    struct bytes capture;

    return listing->stage == NULL ||
           repository_pattern_match(&listing->stage->repos, name, &capture);
}

/* List the repository if it is wanted. False: the page is full without it. */
static bool examine(struct listing *listing, const struct newest_place *place)
{
    if (!text_contains(place->name, listing->page.q) ||
        !repository_glob_match(listing->glob, place->name) || !is_in_stage(listing, place->name) ||
        !access_view_may(&listing->access, ACTION_PULL, place->name)) {
        return true;
    }
    listing->is_more = json_array_size(listing->list) == listing->page.n;
    if (!listing->is_more) {
        json_array_append_new(listing->list, repository_json(listing, place->name));
        listing->last = *place;
    }
    return !listing->is_more;
}

static json_t *page_json(struct listing *listing, bool is_newest, const struct newest_place *after)
{
    struct newest_place place;
    struct bytes name;
    json_t *last = NULL;

    listing->list = json_array();
    if (is_newest) {
        NEWEST_REPOSITORY_FOR_EACH (place, listing->txn, after) {
            if (!examine(listing, &place)) {
                break;
            }
        }
    } else {
        REPOSITORY_FOR_EACH (name, listing->txn, listing->page.last) {
            if (!examine(listing, &(struct newest_place){.name = name})) {
                break;
            }
        }
    }
    if (listing->is_more && listing->last.name.size > 0) {
        last = is_newest ? place_json(&listing->last) : view_text(listing->last.name);
    }
    return json_pack("{s:o, s:o?}", "repositories", listing->list, "last", last);
}

/* The stage of ?pipeline=&stage=, if there is one. The caller releases the pipeline in any case. */
static enum error read_stage(struct api_call *call, struct pipeline **pipeline,
                             const struct stage **stage)
{
    struct bytes name;
    enum error error;

    if (!exchange_query(call->exchange, "stage", 0, &name)) {
        return OK;
    }
    error = query_pipeline(call, pipeline);
    if (error != OK) {
        return error;
    }
    *stage = pipeline_stage(*pipeline, name);
    return *stage != NULL ? OK : fail(call->why, ERROR_NOT_FOUND, "the pipeline has no such stage");
}

enum error repositories_get(struct api_call *call)
{
    struct listing listing = {.txn = call->txn};
    struct newest_place after = {0, BYTES_NONE};
    struct bytes order = api_query(call, "order"), glob = api_query(call, "repositories");
    bool is_newest = bytes_equal_string(order, "newest");
    struct pipeline *pipeline = NULL;
    enum error error = page_read(call, PAGE_DEFAULT, PAGE_MAX, &listing.page);

    error = error != OK ? error : repositories_check(glob, call->why);
    if (error != OK) {
        return error;
    }
    /* It may be the name of a repository. */
    listing.glob = glob.size > 0 ? exchange_repository(call->exchange, glob) : BYTES_LITERAL("**");
    if (order.size > 0 && !is_newest && !bytes_equal_string(order, "name")) {
        return fail(call->why, ERROR_INVALID, "order must be newest or name");
    }
    if (is_newest && !place_read(listing.page.last, &after)) {
        return page_invalid(call);
    }
    error = read_stage(call, &pipeline, &listing.stage);
    if (error == OK) {
        exchange_view_access(call->exchange, call->txn, &listing.access);
        call->answer = page_json(&listing, is_newest, &after);
        if (glob.size > 0) { /* Earlier versions ignore it, and clients must be able to tell. */
            json_object_set_new(call->answer, "pattern", view_text(glob));
        }
    }
    pipeline_release(listing.latest);
    pipeline_release(pipeline);
    return error;
}
