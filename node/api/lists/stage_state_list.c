#include "node/api/lists/stage_state.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "node/access/decision.h"
#include "node/api/list_page.h"
#include "node/api/lists/page.h"
#include "node/api/lists/scan_reader.h"
#include "node/api/lists/stage_state_image.h"
#include "node/api/lists/tagged.h"
#include "node/api/operation.h"
#include "node/api/promotion/promotion.h"
#include "node/api/version_tags.h"
#include "node/http/exchange.h"
#include "node/http/handler/image_tags.h"
#include "promotion/evaluation/regate.h"
#include "promotion/gates/gate_kinds.h"
#include "promotion/policy/pipeline.h"

#include <stdio.h>

/* GET /environments/{stage}/images: the current images of a stage, with their state. */

constexpr unsigned ANSWER_MS = 5000; /* A page ends with the first image after this time. */
constexpr size_t PAGE_SIZE_MAX = 2 * 1024 * 1024; /* Or with the one that exceeds these bytes. */

/* --- one image -------------------------------------------------------------------------------- */

static json_t *counts_json(const struct image_state *state)
{
    json_t *counts = state->has_counts ? json_object() : json_null();

    for (size_t i = 0; i < SEVERITIES && state->has_counts; i++) {
        json_object_set_new(counts, severity_names[i], json_integer(state->counts[i]));
    }
    return counts;
}

static json_t *image_json(const struct stage_listing *listing, const struct regate *image,
                          const struct image_state *state)
{
    static const char *const results[] = {[REGATE_UNCHECKED] = "unchecked",
                                          [REGATE_PASS] = "pass",
                                          [REGATE_UNKNOWN] = "unknown",
                                          [REGATE_FAIL] = "fail"};
    const struct tags_view in = {image->txn, listing->access, image->repository};
    json_t *tags = json_array(), *holders = json_array();

    (void)own_tags_add(image->txn, image->repository, image->digest, tags);
    image_holders_add(image->txn, image->repository, image->digest, image->now_ms, holders);
    return json_pack("{s:o, s:o, s:o, s:o, s:o, s:b, s:o, s:s?, s:s, s:O, s:O*, s:b}", "repository",
                     json_of_text(image->repository), "digest", json_of_digest(image->digest),
                     "version", image_version_json(&in, image->digest), "tags", tags, "runs_in",
                     holders, "is_image", (int)state->is_image, "counts", counts_json(state),
                     "unknown", state->unknown, "verdict", results[state->result], "gates",
                     state->gates, "findings", state->findings, "is_cut", (int)state->is_cut);
}

/* A filter omits an image only if it is known not to match. A missing scan cannot affect the gates
 * of a stage in which no gate reads scans. */
static bool is_wanted(const struct stage_listing *listing, const struct stage *stage,
                      const struct image_state *state)
{
    size_t n_listed = listing->walk.n_listed;

    return !listing->is_summary &&
           (n_listed == 0 || image_state_count(state, n_listed) > 0 || state->unknown != NULL) &&
           (!listing->is_failing || state->result >= REGATE_UNKNOWN ||
            image_state_has_warning(state) ||
            (state->unknown != NULL && stage_has_scan_gate(stage)));
}

static bool list_image(struct stage_walk *walk, const struct image_question *question,
                       const struct image_state *state)
{
    struct stage_listing *listing = container_of(walk, struct stage_listing, walk);

    if (image_state_count(state, walk->n_listed) > 0) {
        listing->n_severe++;
    } else if (walk->n_listed > 0 && state->counts[SEVERITY_UNKNOWN] > 0) {
        listing->n_unrated++;
    }
    if (is_wanted(listing, question->image.stage, state)) {
        listing->size +=
            list_add_item(listing->images, image_json(listing, &question->image, state));
    }
    return json_array_size(listing->images) < listing->n && listing->size < PAGE_SIZE_MAX &&
           clock_monotonic_ms() < listing->deadline_ms;
}

/* --- the query -------------------------------------------------------------------------------- */

static enum error read_flag(struct api_call *call, const char *key, bool *out)
{
    struct bytes value = BYTES_LITERAL("false"), given;

    if (exchange_query(call->exchange, key, 0, &given)) {
        value = given;
    }
    *out = bytes_equal_string(value, "true");
    return *out || bytes_equal_string(value, "false")
               ? OK
               : fail(call->why, ERROR_INVALID, "%s must be true or false", key);
}

static enum error read_severity(struct api_call *call, size_t *n_listed)
{
    struct bytes name;

    if (!exchange_query(call->exchange, "severity", 0, &name)) {
        return OK;
    }
    for (size_t i = 0; i < SEVERITIES; i++) {
        if (bytes_equal_string(name, severity_names[i])) {
            *n_listed = i + 1;
            return OK;
        }
    }
    return fail(call->why, ERROR_INVALID,
                "severity must be critical, high, medium, low or unknown");
}

static enum error read_query(struct api_call *call, struct stage_listing *listing)
{
    struct stage_walk *walk = &listing->walk;
    struct list_position after;
    struct page page;
    enum error error = page_read(call, PAGE_DEFAULT, PAGE_MAX, &page);

    error = error != OK ? error : read_severity(call, &walk->n_listed);
    error = error != OK ? error : read_flag(call, "all", &walk->is_all);
    error = error != OK ? error : read_flag(call, "failing", &listing->is_failing);
    error = error != OK ? error : read_flag(call, "summary", &listing->is_summary);
    if (error != OK) {
        return error;
    }
    if (page.last.size > 0) {
        if (!list_position_read(page.last, DIGEST_TEXT_MAX, &after) ||
            digest_parse(after.name, &walk->digest) != OK) {
            return page_invalid(call);
        }
        snprintf(walk->repository, sizeof walk->repository, BYTES_FMT, BYTES_ARG(after.repository));
    }
    walk->visit = list_image;
    walk->counts_others = true;
    listing->n = page.n;
    listing->deadline_ms = clock_monotonic_ms() + ANSWER_MS;
    listing->images = json_array();
    return OK;
}

/* --- the response ----------------------------------------------------------------------------- */

static json_t *totals_json(const struct stage_listing *listing)
{
    const struct stage_totals *totals = &listing->walk.totals;
    json_t *object =
        json_pack("{s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:i}", "images", (json_int_t)totals->images,
                  "failing", (json_int_t)totals->failing, "unknown", (json_int_t)totals->unknown,
                  "unreadable", (json_int_t)totals->unreadable, "not_checked",
                  (json_int_t)totals->not_checked, "severe", (json_int_t)listing->n_severe,
                  "unrated", (json_int_t)listing->n_unrated, "hidden", (int)totals->has_hidden);
    char key[32];

    json_object_set_new(object, "warned", json_integer((json_int_t)totals->warned));
    json_object_set_new(object, "incomplete", json_integer((json_int_t)totals->incomplete));
    for (size_t i = 0; i < SEVERITIES; i++) {
        snprintf(key, sizeof key, "with_%s", severity_names[i]);
        json_object_set_new(object, key, json_integer((json_int_t)totals->with[i]));
    }
    return object;
}

/* A page ends only after a visited image, so its position names no hidden repository. */
static json_t *position_json(const struct stage_walk *walk)
{
    char digest[DIGEST_TEXT_MAX];

    digest_format(&walk->digest, digest);
    return list_position_json(
        &(struct list_position){0, bytes_of_string(walk->repository), bytes_of_string(digest)});
}

static void take_step(struct api_call *call, const struct pipeline *pipeline,
                      const struct stage *stage)
{
    struct stage_listing *listing = call->state;
    struct access_view access;
    enum stage_progress progress;

    exchange_view_access(call->exchange, call->txn, &access);
    listing->access = &access;
    progress = stage_walk_step(
        &listing->walk, &(struct stage_step){call->worker, call->txn, pipeline, stage, &access});
    listing->access = NULL;
    if (progress == STAGE_PAUSED) {
        call->wait = scan_reader_wait;
        return;
    }
    call->answer = json_pack("{s:s, s:s, s:o, s:o, s:o, s:o}", "pipeline", pipeline->name, "stage",
                             stage->name, "evidence_gates", regate_ids_json(stage), "images",
                             listing->images, "totals", totals_json(listing), "last",
                             progress == STAGE_DONE ? json_null() : position_json(&listing->walk));
    listing->images = NULL;
}

enum error stage_images_get(struct api_call *call)
{
    struct stage_listing *listing = call->state;
    struct pipeline *pipeline = NULL;
    const struct stage *stage = NULL;
    enum error error = listing->images == NULL ? read_query(call, listing) : OK;

    error = error != OK ? error : query_stage(call, &pipeline, &stage);
    if (error == OK) {
        take_step(call, pipeline, stage);
    }
    pipeline_release(pipeline);
    return error;
}

void stage_images_release(void *state)
{
    struct stage_listing *listing = state;

    stage_walk_release(&listing->walk);
    json_decref(listing->images);
}
