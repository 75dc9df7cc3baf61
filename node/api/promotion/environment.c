#include "node/api/promotion/promotion.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/instant.h"
#include "node/access/decision.h"
#include "node/api/list_page.h"
#include "node/api/operation.h"
#include "node/api/promotion/rollback.h"
#include "node/api/read.h"
#include "node/api/version_tags.h"
#include "node/core/log_time.h"
#include "node/http/exchange.h"
#include "node/http/remote_name.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/repository_map.h"
#include "promotion/record/revisions.h"
#include "promotion/releases/environment.h"
#include "promotion/releases/list_changes.h"
#include "promotion/releases/restored_tags.h"
#include "promotion/releases/rollback_preview.h"
#include "promotion/scans/image_scan.h"
#include "promotion/views/release_states.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/newest.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/name.h"
#include "store/catalog/stamps.h"
#include "store/catalog/table.h"

/* The content of a stage, now or earlier, and the difference between two stages. */

/* --- the query -------------------------------------------------------------------------------- */

/* A client may name its own present, and its clock may be ahead by this much. */
constexpr uint64_t CLIENT_AHEAD_MS = 15 * 60 * 1000;

static enum error find_stage(const struct pipeline *pipeline, struct bytes name,
                             const struct stage **out, struct reason *why)
{
    char names[400];

    *out = pipeline_stage(pipeline, name);
    if (*out != NULL) {
        return OK;
    }
    pipeline_stage_names(pipeline, names, sizeof names);
    return fail(why, ERROR_NOT_FOUND, "stages of pipeline %s: %s", pipeline->name, names);
}

enum error query_stage(struct api_call *call, struct pipeline **pipeline,
                       const struct stage **stage)
{
    enum error error = query_pipeline(call, pipeline);

    return error != OK ? error : find_stage(*pipeline, call->name, stage, call->why);
}

enum error query_instant(struct api_call *call, const struct pipeline *pipeline,
                         const struct stage *stage, struct environment_instant *out)
{
    struct bytes value;
    uint64_t number;

    *out = (struct environment_instant){.is_now = true};
    if (exchange_query(call->exchange, "revision", 0, &value)) {
        if (bytes_to_uint(value, &number) != OK) {
            return fail(call->why, ERROR_INVALID, "revision must be a number");
        }
        return environment_of_revision(call->txn, pipeline, stage, number, out, call->why);
    }
    if (exchange_query(call->exchange, "index", 0, &value)) {
        out->is_now = false;
        return bytes_to_uint(value, &out->index) == OK
                   ? OK
                   : fail(call->why, ERROR_INVALID, "index must be a number");
    }
    if (exchange_query(call->exchange, "at", 0, &value)) {
        const uint64_t now_ms = agreed_time_ms(call->worker);

        out->is_now = false;
        if (instant_parse(value, now_ms, &out->time_ms, NULL) != OK || out->time_ms == 0) {
            return fail(
                call->why, ERROR_INVALID,
                "at must be a time such as 2026-11-23T18:00:00+01:00, or a duration such as 2h");
        }
        if (out->time_ms > now_ms + CLIENT_AHEAD_MS) {
            return fail(
                call->why, ERROR_INVALID,
                "that time is in the future: specify an earlier one, and check its time zone");
        }
        out->time_ms = stamp_at(call->txn, out->time_ms);
    }
    return OK;
}

/* ?repository=. With a wrong name, an empty answer would look as if nothing had changed. A
 * retired service is no wrong name, and the first promotion of a named release may have failed. */
static enum error read_repository(struct api_call *call, struct environment_part *part)
{
    struct bytes named, capture;
    struct list_change last;

    if (!exchange_query(call->exchange, "repository", 0, &named)) {
        return OK;
    }
    if (!repository_name_is_valid(named)) {
        return fail(call->why, ERROR_INVALID,
                    "repository must be a valid repository name, such as prod/web");
    }
    part->only = exchange_repository(call->exchange, named);
    if (!repository_pattern_match(&part->stage->repos, part->only, &capture) ||
        !exchange_may_in(call->exchange, call->txn, ACTION_PULL, part->only) ||
        (catalog_repository_exists(call->txn, part->only) != OK &&
         !list_change_find(call->txn, part->only, &ENVIRONMENT_NOW, &last) &&
         api_query(call, "release").size == 0)) {
        return fail(call->why, ERROR_NOT_FOUND,
                    "stage %s has no repository " BYTES_FMT
                    " that you may read: see caisson stage show",
                    part->stage->name, BYTES_ARG(named));
    }
    return OK;
}

/* --- one stage -------------------------------------------------------------------------------- */

enum selection { ALL_TAGS, CHANGED_TAGS, RESTORED_TAGS };

static bool is_selected(struct catalog_txn *txn, const struct stage *stage,
                        enum selection selection, const struct environment_tag *then)
{
    const struct tag_interval *interval = &then->interval;
    struct tag_record now;

    if (selection == RESTORED_TAGS) {
        return rollback_effect_of(txn, stage, then->repository, interval->tag, interval) ==
               ROLLBACK_RESTORES;
    }
    return selection == ALL_TAGS || catalog_tag(txn, then->repository, interval->tag, &now) != OK ||
           !digest_equal(&now.digest, &interval->digest);
}

static json_t *tag_json(struct catalog_txn *txn, const struct tags_view *in,
                        const struct tag_interval *interval, enum selection selection,
                        bool wants_versions)
{
    json_t *tag = json_pack(
        "{s:o, s:o, s:o, s:o, s:o}", "name", json_of_text(interval->tag), "digest",
        json_of_digest(&interval->digest), "since", stamp_json(txn, interval->from_ms), "by",
        json_of_text(interval->from_actor), "promotion", json_of_text(interval->from_promotion));

    if (wants_versions || selection == RESTORED_TAGS) {
        json_object_set_new(tag, "version", image_version_json(in, &interval->digest));
    }
    if (selection == RESTORED_TAGS) {
        rollback_describe_move(in, interval, tag);
    }
    return tag;
}

/* The cost (struct image_scan) after which a page looks up no more scans. */
constexpr size_t SCAN_COST_MAX = 8 * 1024 * 1024;

/* Add "vulnerability_counts", which is null if the image has no report. The scan has no source, so
 * each count is the highest of any report. */
static void add_counts(struct image_scan *scan, const struct digest *digest, json_t *tag)
{
    json_t *document;

    if (scan->cost > SCAN_COST_MAX) {
        return;
    }
    document = image_scan_json(scan, digest);
    json_object_set(tag, "vulnerability_counts",
                    json_array_size(json_object_get(document, "reports")) > 0
                        ? json_object_get(document, "counts")
                        : json_null());
    json_decref(document);
}

/* Adds the counts to the tags of a prediction, and returns a new reference to it. */
static json_t *with_counts(struct api_call *call, const struct pipeline *pipeline,
                           json_t *repositories)
{
    struct image_scan scan = {
        .txn = call->txn, .pipeline = pipeline, .now_ms = agreed_time_ms(call->worker)};
    struct digest digest;

    for (size_t i = 0; i < json_array_size(repositories); i++) {
        const json_t *repository = json_array_get(repositories, i);
        const json_t *tags = json_object_get(repository, "tags");

        scan.repository = json_member_bytes(repository, "name");
        for (size_t k = 0; k < json_array_size(tags); k++) {
            if (digest_parse(json_member_bytes(json_array_get(tags, k), "digest"), &digest) == OK) {
                add_counts(&scan, &digest, json_array_get(tags, k));
            }
        }
    }
    return json_incref(repositories);
}

static bool has_later_tag(struct catalog_txn *txn, struct bytes repository,
                          const struct environment_instant *instant)
{
    struct newest_place place;
    struct tag_record newest;

    NEWEST_TAG_FOR_EACH (place, txn, repository, &(struct newest_place){}) {
        return catalog_tag(txn, repository, place.name, &newest) != OK ||
               !environment_has_reached(instant, newest.time_ms, newest.index);
    }
    return false;
}

/* *states is NULL for the first tag of a repository. The releases of an earlier instant take the
 * history of all tags, for each page. So the later pages of the present use today's releases,
 * unless one of these may be missing from the pages. */
static void add_state(struct catalog_txn *txn, const struct environment_part *part, bool is_present,
                      const struct environment_tag *tag, struct release_states **states,
                      json_t *out)
{
    if (*states == NULL) {
        *states = release_states_open(
            txn, part->stage, tag->repository,
            is_present && !has_later_tag(txn, tag->repository, &part->instant) ? &ENVIRONMENT_NOW
                                                                               : &part->instant);
    }
    json_object_set_new(out, "release", release_states_json(*states, &tag->interval.digest));
}

/* The number of a position is the log's index at the first page: later pages show the stage as it
 * was then. */
static json_t *repositories_json(struct api_call *call, const struct pipeline *pipeline,
                                 struct environment_part part, enum selection selection,
                                 const struct rollback_choice *choice, struct list_page *page)
{
    struct image_scan scan = {
        .txn = call->txn, .pipeline = pipeline, .now_ms = agreed_time_ms(call->worker)};
    json_t *repositories = json_array(), *tags = NULL;
    const bool is_present = part.instant.is_now;
    uint64_t index = catalog_txn_index(call->txn);
    struct bytes repository = BYTES_NONE;
    struct release_states *states = NULL;
    struct environment_tag tag;
    struct access_view access;
    bool is_visible = false, wants_versions = query_is(call->exchange, "versions", "true");

    exchange_view_access(call->exchange, call->txn, &access);
    if (page->after.repository.size > 0) {
        index = page->after.number;
        part.after_repository = page->after.repository;
        part.after_tag = page->after.name;
        if (is_present) {
            part.instant = (struct environment_instant){.index = index};
        }
    }
    ENVIRONMENT_FOR_EACH (tag, call->txn, &part) {
        if (!bytes_equal(tag.repository, repository)) {
            repository = tag.repository;
            is_visible = exchange_may(call->exchange, ACTION_PULL, repository);
            tags = NULL;
            release_states_close(states);
            states = NULL;
        }
        if (!is_visible || !rollback_covers(call, choice, &tag) ||
            !is_selected(call->txn, part.stage, selection, &tag)) {
            continue;
        }
        if (!list_page_take(page, &(struct list_position){index, repository, tag.interval.tag})) {
            break;
        }
        if (tags == NULL) {
            tags = json_array();
            json_array_append_new(repositories, json_pack("{s:o, s:o}", "name",
                                                          json_of_text(repository), "tags", tags));
        }
        json_array_append_new(tags, tag_json(call->txn,
                                             &(struct tags_view){call->txn, &access, repository},
                                             &tag.interval, selection, wants_versions));
        if (selection == RESTORED_TAGS) {
            scan.repository = repository;
            add_counts(&scan, &tag.interval.digest,
                       json_array_get(tags, json_array_size(tags) - 1));
        } else if (wants_versions) {
            add_state(call->txn, &part, is_present, &tag, &states,
                      json_array_get(tags, json_array_size(tags) - 1));
        }
    }
    release_states_close(states);
    return repositories;
}

enum error environment_get(struct api_call *call)
{
    enum selection selection = query_is(call->exchange, "rollback", "true")  ? RESTORED_TAGS
                               : query_is(call->exchange, "changed", "true") ? CHANGED_TAGS
                                                                             : ALL_TAGS;
    struct environment_part part = {.stage = NULL};
    struct list_page page = {.left = 0};
    struct pipeline *pipeline = NULL;
    struct rollback_choice choice = {.revision = 0};
    json_t *survey = NULL, *chosen = NULL, *predicted = json_array();
    enum error error = query_stage(call, &pipeline, &part.stage);
    bool is_planned;

    error = error != OK ? error : list_page_begin(call, UINT64_MAX, TAG_MAX_SIZE, &page);
    error = error != OK ? error : query_instant(call, pipeline, part.stage, &part.instant);
    error = error != OK ? error : read_repository(call, &part);
    if (error == OK && selection == RESTORED_TAGS && query_is(call->exchange, "choose", "true")) {
        error = rollback_read_choice(call, pipeline, page.after.number, &part, &choice, &chosen);
    }
    is_planned = chosen == NULL || choice.revision != 0 || choice.is_predicted;
    if (error == OK &&
        selection != RESTORED_TAGS) { /* A rollback needs only what is still there. */
        error = environment_check_kept(call->txn, &part, call->why);
    }
    if (error == OK && selection == RESTORED_TAGS && is_planned &&
        page.after.repository.size == 0) {
        error = rollback_survey(call, pipeline, &part, &choice, predicted, &survey);
    }
    if (error == OK) {
        /* The current revision, even for an earlier instant. */
        uint64_t revision =
            promotion_stage_revision(call->txn, bytes_of_string(pipeline->name), call->name);
        json_t *repositories =
            is_planned && !choice.is_predicted
                ? repositories_json(call, pipeline, part, selection, &choice, &page)
                : with_counts(call, pipeline, predicted);

        list_page_end(call, &page,
                      json_pack("{s:s, s:s, s:I, s:I, s:b, s:o, s:o*, s:O*}", "pipeline",
                                pipeline->name, "stage", part.stage->name, "revision",
                                (json_int_t)revision, "raft_index",
                                (json_int_t)catalog_txn_index(call->txn), "is_changed_only",
                                (int)(selection != ALL_TAGS), "repositories", repositories,
                                "rollback", survey, "choice", chosen));
    }
    json_decref(predicted);
    json_decref(chosen);
    pipeline_release(pipeline);
    return error;
}

/* --- the difference --------------------------------------------------------------------------- */

struct comparison {
    struct api_call *call;
    const struct stage *from, *to;
    bool is_back; /* Second pass: walk over to, for tags that from lacks. */
    json_t *differences;
    struct list_page page; /* The number of a position is is_back. */
};

static json_t *image_json(struct catalog_txn *txn, const struct digest *digest, uint64_t since_ms)
{
    return digest->algorithm == 0 ? json_null()
                                  : json_pack("{s:o, s:o}", "digest", json_of_digest(digest),
                                              "since", stamp_json(txn, since_ms));
}

/* other: the same repository in the other stage. */
static void compare_tag(struct comparison *comparison, const struct environment_tag *here,
                        struct bytes other)
{
    struct api_call *call = comparison->call;
    struct bytes tag = here->interval.tag;
    bool is_back = comparison->is_back;
    struct tag_record there;
    json_t *ours, *theirs;

    if (catalog_tag(call->txn, other, tag, &there) != OK) {
        there = (struct tag_record){};
    } else if (is_back || digest_equal(&there.digest, &here->interval.digest)) {
        return; /* The first pass compares the tags that both have. */
    }
    if (!exchange_may_in(call->exchange, call->txn, ACTION_PULL, here->repository) ||
        !exchange_may_in(call->exchange, call->txn, ACTION_PULL, other) ||
        !list_page_take(&comparison->page,
                        &(struct list_position){is_back, here->repository, tag})) {
        return;
    }
    ours = image_json(call->txn, &here->interval.digest, here->interval.from_ms);
    theirs = image_json(call->txn, &there.digest, there.time_ms);
    json_array_append_new(comparison->differences,
                          json_pack("{s:o, s:o, s:o, s:o, s:o}", "from",
                                    json_of_text(is_back ? other : here->repository), "to",
                                    json_of_text(is_back ? here->repository : other), "tag",
                                    json_of_text(tag), "left", is_back ? theirs : ours, "right",
                                    is_back ? ours : theirs));
}

static void compare_pass(struct comparison *comparison, bool is_back)
{
    const struct list_position *after = &comparison->page.after;
    const struct stage *there = is_back ? comparison->from : comparison->to;
    struct environment_part part = {.stage = is_back ? comparison->to : comparison->from,
                                    .instant.is_now = true};
    struct environment_tag tag;
    struct buffer other;

    if (is_back == (after->number != 0)) {
        part.after_repository = after->repository;
        part.after_tag = after->name;
    }
    comparison->is_back = is_back;
    buffer_init(&other, NAME_MAX_SIZE);
    ENVIRONMENT_FOR_EACH (tag, comparison->call->txn, &part) {
        buffer_clear(&other);
        if (repository_pattern_map(&part.stage->repos, &there->repos, tag.repository, &other,
                                   NULL) == OK) {
            compare_tag(comparison, &tag, buffer_view(&other));
        }
        if (list_page_is_full(&comparison->page)) {
            break;
        }
    }
    buffer_release(&other);
}

enum error environment_diff(struct api_call *call)
{
    struct comparison comparison = {.call = call};
    struct pipeline *pipeline = NULL;
    enum error error = query_pipeline(call, &pipeline);

    error = error != OK
                ? error
                : find_stage(pipeline, api_query(call, "from"), &comparison.from, call->why);
    error = error != OK ? error
                        : find_stage(pipeline, api_query(call, "to"), &comparison.to, call->why);
    error = error != OK ? error : list_page_begin(call, UINT64_MAX, TAG_MAX_SIZE, &comparison.page);
    if (error == OK) {
        comparison.differences = json_array();
        if (comparison.page.after.number == 0) {
            compare_pass(&comparison, false);
        }
        if (!list_page_is_full(&comparison.page)) {
            compare_pass(&comparison, true);
        }
        list_page_end(call, &comparison.page,
                      json_pack("{s:s, s:s, s:s, s:o}", "pipeline", pipeline->name, "from",
                                comparison.from->name, "to", comparison.to->name, "differences",
                                comparison.differences));
    }
    pipeline_release(pipeline);
    return error;
}
