#include "node/api/lists/stage_changes.h"

#include "base/background.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "node/access/decision.h"
#include "node/api/lists/current_release.h"
#include "node/api/lists/page.h"
#include "node/api/lists/scan_reader.h"
#include "node/api/lists/tagged.h"
#include "node/api/operation.h"
#include "node/api/pattern.h"
#include "node/api/promotion/promotion.h"
#include "node/api/promotion/visible.h"
#include "node/api/read.h"
#include "node/content/image_version.h"
#include "node/core/log_time.h"
#include "node/http/exchange.h"
#include "node/http/remote_name.h"
#include "node/scans/blob_load.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/repository_map.h"
#include "promotion/record/attachment.h"
#include "promotion/record/promotion.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/newest.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/name.h"
#include "store/catalog/table.h"

#include <stdio.h>

#define PATIENCE_MS    10000u /* After this time, a request compares no more scans. */
#define ROWS_AHEAD     32u    /* For which findings are loaded together. */
#define LATER_TAGS_MAX 1000u  /* To skip in the search for the image before a promotion. */

/* One step of a request. */
struct step {
    struct api_call *call;
    struct stage_changes *changes;
    struct access_view access;
    struct pipeline *pipeline;
    const struct stage *from, *to; /* NULL for a promotion. */
    uint64_t n;
};

/* --- rows ------------------------------------------------------------------------------------- */

static json_t *side_json(const struct change_side *side)
{
    return side->is_known && side->digest.algorithm == 0
               ? json_null()
               : json_pack("{s:o, s:n, s:n}", "digest",
                           side->is_known ? json_of_digest(&side->digest) : json_null(), "version",
                           "commit");
}

static struct change_side side_of(const struct step *step, const json_t *row,
                                  const char *repository_key, const char *image_key)
{
    const json_t *image = json_object_get(row, image_key);
    struct change_side side = {.repository = json_member_bytes(row, repository_key)};

    side.is_known = access_view_may(&step->access, ACTION_PULL, side.repository) &&
                    (json_is_null(image) ||
                     digest_parse(json_member_bytes(image, "digest"), &side.digest) == OK);
    return side;
}

/* The text that the stage's wildcard matches, as on the board. */
static struct bytes service_name(const struct stage *stage, struct bytes repository)
{
    struct bytes capture;

    return stage != NULL && repository_pattern_match(&stage->repos, repository, &capture) &&
                   capture.size > 0
               ? capture
               : repository;
}

static json_t *add_row(const struct step *step, struct bytes name, const struct change_side *after,
                       const struct change_side *before)
{
    json_t *row = json_pack("{s:o, s:o, s:o, s:o, s:o}", "name", json_of_text(name), "source",
                            json_of_text(after->repository), "target",
                            json_of_text(before->repository), "before", side_json(before), "after",
                            side_json(after));

    json_array_append_new(step->changes->rows, row);
    return row;
}

static void names_loaded_cb(struct manifest_load *load, enum error error, struct bytes content)
{
    struct api_call *call = load->data;
    struct package_lists *lists = &((struct stage_changes *)call->state)->packages;

    lists->texts[lists->wanted] =
        error == OK ? json_stringn_nocheck((const char *)content.data, content.size) : json_null();
    lists->is_wanted = false;
    api_resume_view(call);
}

static void paused_cb(void *data)
{
    struct api_call *call = data;
    struct stage_changes *changes = call->state;

    if (changes->packages.is_wanted) {
        changes->load.data = call;
        scan_blob_load(call->worker, &changes->load,
                       &changes->packages.blobs[changes->packages.wanted], names_loaded_cb);
    } else {
        api_resume_view(call);
    }
}

static void wait_for_blobs(struct api_call *call)
{
    scan_reader_load(((struct stage_changes *)call->state)->reader, paused_cb, call);
}

static struct change_pair pair_of(const struct step *step, const json_t *row)
{
    return (struct change_pair){.txn = step->call->txn,
                                .access = &step->access,
                                .pipeline = step->pipeline,
                                .source = scan_reader_source(step->changes->reader),
                                .now_ms = agreed_time_ms(step->call->worker),
                                .before = side_of(step, row, "target", "before"),
                                .after = side_of(step, row, "source", "after"),
                                .has_details = step->changes->has_details};
}

/* Have the findings of the next rows loaded together with those of the current one. */
static void read_ahead(const struct step *step)
{
    struct stage_changes *changes = step->changes;
    size_t i = changes->n_described + 1;

    if (i <= changes->n_expected) {
        return;
    }
    for (; i < json_array_size(changes->rows) && i < changes->n_described + ROWS_AHEAD; i++) {
        const struct change_pair pair = pair_of(step, json_array_get(changes->rows, i));

        change_expect(&pair, changes->reader);
    }
    changes->n_expected = i;
}

/* False: blobs must be loaded first. */
static bool describe_row(const struct step *step, json_t *row)
{
    struct stage_changes *changes = step->changes;
    struct change_pair pair = pair_of(step, row);

    if (json_object_get(row, "change") == NULL) {
        change_describe(&pair, row);
        if (step->to != NULL && step->to->from == step->from && change_plan(&pair, step->to, row)) {
            pair = pair_of(step, row);
        }
    }
    if (pair.has_details && json_object_get(row, "packages") == NULL) {
        json_t *packages = change_packages(&pair, &changes->packages);

        if (packages == NULL) {
            return false;
        }
        json_object_set_new(row, "packages", packages);
    }
    json_object_set_new(row, "vulnerabilities",
                        clock_monotonic_ms() <= changes->deadline_ms
                            ? change_vulnerabilities(&pair, changes->reader)
                            : json_pack("{s:n, s:n, s:s}", "added", "fixed", "unknown",
                                        "comparing the scans took too long: try again"));
    if (scan_reader_lacks(changes->reader)) {
        read_ahead(step);
        return false;
    }
    return true;
}

/* Describe the next rows, and answer after the last one. */
static void describe_rows(const struct step *step)
{
    struct stage_changes *changes = step->changes;

    while (changes->n_described < json_array_size(changes->rows) && !background_is_canceled() &&
           describe_row(step, json_array_get(changes->rows, changes->n_described))) {
        changes->n_described++;
        scan_reader_forget(changes->reader);
    }
    if (changes->n_described == json_array_size(changes->rows)) {
        step->call->answer = changes->answer;
        changes->answer = changes->rows = NULL;
    } else {
        step->call->wait = wait_for_blobs;
    }
}

static void begin_step(struct api_call *call, struct step *step)
{
    struct stage_changes *changes = call->state;

    *step = (struct step){.call = call, .changes = changes};
    exchange_view_access(call->exchange, call->txn, &step->access);
    if (changes->reader == NULL) {
        struct bytes named = api_query(call, "repository");

        changes->reader = scan_reader_open(call->worker);
        scan_reader_serve(changes->reader, call->exchange);
        changes->deadline_ms = clock_monotonic_ms() + PATIENCE_MS;
        changes->only = named.size > 0 ? exchange_repository(call->exchange, named) : named;
    }
}

/* document: the members of the answer that describe the request. */
static void begin_answer(struct stage_changes *changes, json_t *document_taken)
{
    changes->answer = document_taken;
    changes->rows = json_array();
    json_object_set_new(changes->answer, "services", changes->rows);
}

/* Does the service fit ?repository=? */
static bool is_named(const struct step *step, struct bytes name, struct bytes source,
                     struct bytes target)
{
    struct bytes only = step->changes->only;

    return only.size == 0 || bytes_equal(only, source) || bytes_equal(only, target) ||
           bytes_equal(api_query(step->call, "repository"), name);
}

static enum error end_list(const struct step *step)
{
    struct stage_changes *changes = step->changes;

    changes->is_listed = true;
    if (changes->only.size > 0 && json_array_size(changes->rows) == 0) {
        return fail(step->call->why, ERROR_NOT_FOUND,
                    "the repository is not part of this comparison, has no tagged image, or you "
                    "do not have permission to pull from it");
    }
    changes->has_details = json_array_size(changes->rows) == 1 &&
                           (changes->only.size > 0 || step->to == NULL);
    return OK;
}

void stage_changes_release(void *state)
{
    struct stage_changes *changes = state;

    scan_reader_close(changes->reader);
    json_decref(changes->answer);
    json_decref(changes->packages.texts[0]);
    json_decref(changes->packages.texts[1]);
}

/* --- two stages ------------------------------------------------------------------------------- */

/* *release is zero if the caller sees no image. */
static struct change_side current_image(const struct step *step, struct bytes repository,
                                        struct current_release *release)
{
    struct change_side side = {.repository = repository};

    *release = (struct current_release){.n_others = 0};
    side.is_known = access_view_may(&step->access, ACTION_PULL, repository);
    if (side.is_known && current_release_find(step->call->txn, repository, release)) {
        side.digest = release->current.digest;
    }
    return side;
}

/* The tags of the source's other releases that the target lacks; NULL: there are none. */
static json_t *missing_versions(const struct step *step, const struct current_release *release,
                                const struct change_side *target)
{
    struct manifest_record manifest;
    json_t *tags = NULL;

    for (size_t i = 0; i < release->n_others && target->is_known; i++) {
        if (catalog_manifest(step->call->txn, target->repository, &release->others[i].digest,
                             &manifest) != OK) {
            tags = tags != NULL ? tags : json_array();
            json_array_append_new(tags, json_of_text(release->others[i].tag));
        }
    }
    return tags;
}

/* May the caller pull the source repository that results from filling in the pattern's wildcards?
 * A pattern that is not written for the source stage contributes only its last component. */
static bool may_pull_example(const struct step *step, struct bytes pattern)
{
    const struct repository_pattern *repos = &step->from->repos;
    struct bytes head = BYTES_NONE, capture;
    struct buffer name;
    bool may_pull;

    if (!bytes_starts_with(pattern, repos->prefix)) {
        head = repos->prefix;
        while (head.size > 0 && head.data[head.size - 1] != '/') {
            head.size--;
        }
        while (bytes_find(pattern, '/') >= 0) {
            pattern = bytes_slice(pattern, (size_t)bytes_find(pattern, '/') + 1, pattern.size);
        }
    }
    buffer_init(&name, NAME_MAX_SIZE);
    buffer_append(&name, head);
    for (size_t i = 0; i < pattern.size; i++) {
        buffer_append(&name,
                      pattern.data[i] == '*' ? BYTES_LITERAL("0x0") : bytes_slice(pattern, i, 1));
    }
    may_pull = buffer_status(&name) == OK &&
               repository_pattern_match(repos, buffer_view(&name), &capture) &&
               access_view_may(&step->access, ACTION_PULL, buffer_view(&name));
    buffer_release(&name);
    return may_pull;
}

/* A pattern excludes a hidden repository only if it also stays within the caller's permissions.
 * Otherwise the caller could find hidden names by trying patterns. */
static void note_hidden(const struct step *step, struct bytes source, bool is_matched)
{
    struct stage_changes *changes = step->changes;

    if (!changes->is_in_target && changes->only.size == 0 &&
        !access_view_may(&step->access, ACTION_PULL, source) &&
        (is_matched || !may_pull_example(step, api_query(step->call, "repositories")))) {
        json_object_set_new(changes->answer, "has_hidden", json_true());
    }
}

/* A service is listed at its source if the caller sees an image there, otherwise at its target. */
static void compare_service(const struct step *step, struct bytes source, struct bytes target)
{
    struct stage_changes *changes = step->changes;
    struct bytes name = service_name(step->from, source);
    struct bytes pattern = api_query(step->call, "repositories");
    struct current_release in_source, in_target;
    struct change_side after, before;
    json_t *missing;

    if (!is_named(step, name, source, target) ||
        (pattern.size > 0 && !repository_glob_match(pattern, source) &&
         !repository_glob_match(pattern, target))) {
        note_hidden(step, source, false);
        return;
    }
    /* The first walk has listed these, and finding the current release again takes longer. */
    if (changes->is_in_target && access_view_may(&step->access, ACTION_PULL, source) &&
        newest_digest(step->call->txn, source, &after.digest)) {
        return;
    }
    after = current_image(step, source, &in_source);
    if (!after.is_known) {
        note_hidden(step, source, true);
    }
    if (!changes->is_in_target && after.digest.algorithm == 0) {
        return;
    }
    before = current_image(step, target, &in_target);
    if (after.digest.algorithm == 0 && before.digest.algorithm == 0) {
        return;
    }
    missing = missing_versions(step, &in_source, &before);
    if (digest_equal(&after.digest, &before.digest) && changes->only.size == 0 && missing == NULL) {
        changes->n_same++;
    } else {
        json_object_set_new(add_row(step, name, &after, &before), "other_versions",
                            missing != NULL ? missing : json_array());
    }
}

static void compare_repository(const struct step *step, struct bytes repository)
{
    bool is_target = step->changes->is_in_target;
    struct buffer other;

    buffer_init(&other, NAME_MAX_SIZE);
    if (repository_pattern_map(is_target ? &step->to->repos : &step->from->repos,
                               is_target ? &step->from->repos : &step->to->repos, repository,
                               &other, NULL) == OK) {
        compare_service(step, is_target ? buffer_view(&other) : repository,
                        is_target ? repository : buffer_view(&other));
    }
    buffer_release(&other);
}

static bool is_page_full(const struct step *step)
{
    return json_array_size(step->changes->rows) >= step->n;
}

/* Continue with the repositories of the source or the target. False: the page is full. */
static bool walk_stage(const struct step *step)
{
    struct stage_changes *changes = step->changes;
    const struct repository_pattern *repos = changes->is_in_target ? &step->to->repos
                                                                   : &step->from->repos;
    struct bytes after = bytes_of_string(changes->after), name, capture;

    if (repos->wildcard == WILDCARD_NONE) {
        if (after.size > 0 || catalog_repository_exists(step->call->txn, repos->text) != OK) {
            return true;
        }
        compare_repository(step, repos->text);
        snprintf(changes->after, sizeof changes->after, BYTES_FMT, BYTES_ARG(repos->text));
        return !is_page_full(step);
    }
    REPOSITORY_FOR_EACH (name, step->call->txn, after.size > 0 ? after : repos->prefix) {
        if (!bytes_starts_with(name, repos->prefix)) {
            break;
        }
        if (repository_pattern_match(repos, name, &capture)) {
            compare_repository(step, name);
        }
        if (is_page_full(step) || background_is_canceled()) {
            snprintf(changes->after, sizeof changes->after, BYTES_FMT, BYTES_ARG(name));
            return false;
        }
    }
    return true;
}

/* A page continues after a repository of either stage. */
static enum error begin_walk(const struct step *step)
{
    struct stage_changes *changes = step->changes;
    struct bytes last = api_query(step->call, "last"), capture;

    changes->is_in_target = last.size > 0 &&
                            !repository_pattern_match(&step->from->repos, last, &capture);
    if ((last.size > 0 && !repository_name_is_valid(last)) ||
        (changes->is_in_target && !repository_pattern_match(&step->to->repos, last, &capture))) {
        return page_invalid(step->call);
    }
    snprintf(changes->after, sizeof changes->after, BYTES_FMT, BYTES_ARG(last));
    begin_answer(changes, json_pack("{s:s, s:s, s:s, s:b, s:b}", "pipeline", step->pipeline->name,
                                    "from", step->from->name, "to", step->to->name, "is_next_stage",
                                    (int)(step->to->from == step->from), "has_hidden", 0));
    return OK;
}

/* This takes one step, so the list never has half of a release set. */
static enum error list_services(const struct step *step)
{
    struct stage_changes *changes = step->changes;
    enum error error = begin_walk(step);
    bool is_at_end;

    if (error != OK) {
        return error;
    }
    is_at_end = walk_stage(step);
    if (is_at_end && !changes->is_in_target) {
        changes->is_in_target = true;
        changes->after[0] = '\0';
        is_at_end = walk_stage(step);
    }
    json_object_set_new(changes->answer, "last",
                        is_at_end ? json_null() : json_string(changes->after));
    json_object_set_new(changes->answer, "coverage",
                        json_pack("{s:I}", "same", (json_int_t)changes->n_same));
    return end_list(step);
}

static enum error read_query(struct step *step)
{
    struct api_call *call = step->call;
    struct page page;
    char names[400];
    enum error error = page_read(call, PAGE_MAX, PAGE_MAX, &page);

    error = error != OK ? error : repositories_check(api_query(call, "repositories"), call->why);
    error = error != OK ? error : query_stage(call, &step->pipeline, &step->to);
    if (error != OK) {
        return error;
    }
    step->n = page.n;
    step->from = pipeline_stage(step->pipeline, api_query(call, "from"));
    if (step->from == NULL) {
        pipeline_stage_names(step->pipeline, names, sizeof names);
        return fail(call->why, ERROR_NOT_FOUND,
                    "the stage to compare with (from) must be a stage of pipeline %s: %s",
                    step->pipeline->name, names);
    }
    return page.n > 0 ? OK : fail(call->why, ERROR_INVALID, "n must be at least 1");
}

enum error stage_changes_get(struct api_call *call)
{
    struct step step;
    enum error error;

    begin_step(call, &step);
    error = read_query(&step);
    if (error == OK && !step.changes->is_listed) {
        error = list_services(&step);
    }
    if (error == OK) {
        describe_rows(&step);
    }
    pipeline_release(step.pipeline);
    return error;
}

/* --- a promotion ------------------------------------------------------------------------------ */

/* Of the images that the item's tags leave, the one with the highest version, so that a downgrade
 * of any channel shows. NULL: no tag moves. */
static const struct digest *highest_left(const struct step *step, const struct promotion_item *item)
{
    const struct tags_view in = {step->call->txn, &step->access, item->target};
    const struct digest *highest = NULL;

    for (size_t i = 0; i < item->n_tags; i++) {
        const struct digest *left = &item->tags[i].expect;

        if (left->algorithm == 0 || digest_equal(left, &item->root)) {
            continue;
        }
        if (highest != NULL) {
            json_t *own = image_version_json(&in, left), *other = image_version_json(&in, highest);

            left = tag_is_higher(json_bytes(own), json_bytes(other)) ? left : highest;
            json_decref(own);
            json_decref(other);
        }
        highest = left;
    }
    return highest;
}

/* The image that a tag of the item leaves, otherwise the target's current one. For a committed
 * promotion, that is the newest one with a tag from before the commit; without such a tag, the
 * target may still have had an image. */
static struct change_side replaced_image(const struct step *step, const struct promotion *promotion,
                                         const struct promotion_item *item)
{
    static const struct newest_place start = {0, {NULL, 0}};
    struct current_release release;
    struct change_side side = current_image(step, item->target, &release);
    const struct digest *left;
    struct newest_place place;
    struct tag_record tag;
    unsigned n = 0;

    if (!side.is_known) {
        return side;
    }
    if (promotion_is(promotion, KIND_SYNC)) {
        side.digest = item->root;
        return side;
    }
    left = highest_left(step, item);
    if (left != NULL) {
        side.digest = *left;
        return side;
    }
    if (promotion->state != PROMOTION_COMMITTED) {
        return side;
    }
    NEWEST_TAG_FOR_EACH (place, step->call->txn, item->target, &start) {
        if (!attachment_tag_is(place.name) &&
            catalog_tag(step->call->txn, item->target, place.name, &tag) == OK &&
            tag.index < promotion->commit_index) {
            side.digest = tag.digest;
            return side;
        }
        if (++n == LATER_TAGS_MAX) {
            break;
        }
    }
    return (struct change_side){.repository = item->target};
}

static enum error list_items(struct step *step, const struct promotion *promotion)
{
    struct catalog_txn *txn = step->call->txn;

    if (!promotion_is_visible(step->call->exchange, txn, promotion)) {
        return fail(step->call->why, ERROR_NOT_FOUND, PROMOTION_UNKNOWN);
    }
    begin_answer(step->changes,
                 json_pack("{s:o, s:o, s:o, s:b}", "pipeline", json_of_text(promotion->pipeline),
                           "from", json_of_text(promotion->from), "to", json_of_text(promotion->to),
                           "has_hidden",
                           !promotion_is_all_visible(step->call->exchange, txn, promotion)));
    for (size_t i = 0; i < promotion->n_items; i++) {
        const struct promotion_item *item = &promotion->items[i];
        struct bytes name =
            service_name(repository_stage(txn, item->target, &step->pipeline), item->target);

        if (promotion_item_is_visible(&step->access, item) &&
            is_named(step, name, item->source, item->target)) {
            const struct change_side after = {item->source, item->root, true};
            const struct change_side before = replaced_image(step, promotion, item);

            json_object_set_new(json_object_get(add_row(step, name, &after, &before), "after"),
                                "version", promotion_item_version(txn, &step->access, item));
        }
    }
    return end_list(step);
}

enum error promotion_changes_get(struct api_call *call)
{
    struct promotion promotion;
    struct step step;
    enum error error = OK;

    begin_step(call, &step);
    if (!step.changes->is_listed) {
        if (promotion_load(call->txn, call->name, &promotion) != OK) {
            return fail(call->why, ERROR_NOT_FOUND, PROMOTION_UNKNOWN);
        }
        error = list_items(&step, &promotion);
        promotion_release(&promotion);
    }
    if (error == OK) {
        (void)repository_stage(call->txn,
                               json_member_bytes(json_array_get(step.changes->rows, 0), "target"),
                               &step.pipeline);
        describe_rows(&step);
    }
    pipeline_release(step.pipeline);
    return error;
}
