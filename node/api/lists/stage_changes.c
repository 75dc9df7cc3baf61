#include "node/api/lists/stage_changes.h"

#include "base/background.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "node/access/decision.h"
#include "node/api/lists/page.h"
#include "node/api/lists/scan_reader.h"
#include "node/api/lists/tagged.h"
#include "node/api/operation.h"
#include "node/api/pattern.h"
#include "node/api/promotion/promotion.h"
#include "node/api/promotion/visible.h"
#include "node/core/log_time.h"
#include "node/http/exchange.h"
#include "node/http/remote_name.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/repository_map.h"
#include "promotion/record/promotion.h"
#include "promotion/releases/difference.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/name.h"
#include "store/catalog/table.h"

#include <stdio.h>

constexpr unsigned PATIENCE_MS = 10000; /* After this time, a request compares no more scans. */
constexpr unsigned ROWS_AHEAD = 32;     /* For which findings are loaded together. */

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

/* The pair of a row that is about to be listed. Its images are still to be set. */
static struct change_pair new_pair(const struct step *step, struct bytes source,
                                   struct bytes target)
{
    return (struct change_pair){
        .txn = step->call->txn,
        .exchange = step->call->exchange,
        .access = &step->access,
        .before = {target, .is_known = access_view_may(&step->access, ACTION_PULL, target)},
        .after = {source, .is_known = access_view_may(&step->access, ACTION_PULL, source)}};
}

static json_t *add_row(const struct step *step, struct change_pair *pair, struct bytes name,
                       const char *change, const struct release_image *before,
                       const struct release_image *after)
{
    json_t *row;

    pair->before.digest = before->digest;
    pair->after.digest = after->digest;
    row = change_row(pair, name, change, before, after);
    json_array_append_new(step->changes->rows, row);
    return row;
}

static struct change_pair pair_of(const struct step *step, const json_t *row)
{
    return (struct change_pair){.txn = step->call->txn,
                                .exchange = step->call->exchange,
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
    const struct change_pair pair = pair_of(step, row);

    if (pair.has_details && json_object_get(row, "packages") == NULL) {
        json_t *packages = change_packages(&pair);

        if (scan_reader_lacks(changes->reader)) {
            json_decref(packages);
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
        step->call->wait = scan_reader_wait;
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
}

/* --- two stages ------------------------------------------------------------------------------- */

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

/* A repository that the caller may not pull has no releases. */
static void open_side(const struct step *step, const struct stage *stage,
                      const struct change_side *side, struct releases *out)
{
    if (side->is_known) {
        releases_open(step->call->txn, stage, side->repository, &ENVIRONMENT_NOW, out);
    } else {
        releases_open_empty(step->call->txn, stage, side->repository, &ENVIRONMENT_NOW, out);
    }
}

static void compare_releases(const struct step *step, struct change_pair *pair, struct bytes name,
                             struct releases *source, struct releases *target)
{
    struct release_difference difference = {.change = CHANGE_DIFFERENT};

    if (pair->before.is_known) {
        release_difference_open(source, target, &difference);
    } else {
        difference.after = release_image_of_leader(source);
    }
    if (difference.change == CHANGE_NONE && difference.n_offers == 0 &&
        step->changes->only.size == 0) {
        step->changes->n_same++;
    } else {
        const char *change = difference.change == CHANGE_NONE && difference.n_offers > 0
                                 ? "other_versions"
                                 : release_change_name(difference.change);
        json_t *row = add_row(step, pair, name, change, &difference.before, &difference.after);

        change_add_offers(pair, target, &difference, step->to->from == step->from, row);
    }
    release_difference_close(&difference);
}

/* True only if the repository has a release. This is much faster than opening its releases. */
static bool surely_has_release(struct catalog_txn *txn, struct bytes repository)
{
    struct withdrawal withdrawal;
    struct digest newest;

    if (!newest_digest(txn, repository, &newest)) {
        return false;
    }
    withdrawal = withdrawal_find(txn, repository, &newest);
    return !withdrawal_is_in_force(&withdrawal);
}

/* A service is listed at its source if the caller sees a release there, otherwise at its target. */
static void compare_service(const struct step *step, struct bytes source, struct bytes target)
{
    bool is_in_target = step->changes->is_in_target;
    struct bytes name = service_name(step->from, source);
    struct bytes pattern = api_query(step->call, "repositories");
    struct releases in_source, in_target;
    struct change_pair pair;

    if (!is_named(step, name, source, target) ||
        (pattern.size > 0 && !repository_glob_match(pattern, source) &&
         !repository_glob_match(pattern, target))) {
        note_hidden(step, source, false);
        return;
    }
    pair = new_pair(step, source, target);
    if (!pair.after.is_known) {
        note_hidden(step, source, true);
    } else if (is_in_target && surely_has_release(pair.txn, source)) {
        return;
    }
    open_side(step, step->from, &pair.after, &in_source);
    if ((in_source.list.n == 0) == is_in_target) {
        open_side(step, step->to, &pair.before, &in_target);
        if (in_source.list.n + in_target.list.n > 0) {
            compare_releases(step, &pair, name, &in_source, &in_target);
        }
        releases_close(&in_target);
    }
    releases_close(&in_source);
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

/* One target of a promotion. */
struct target {
    const struct promotion *promotion;
    struct bytes name;        /* The name of the target's service. */
    struct releases releases; /* Before the promotion. */
    bool is_whole;            /* None of them was cut from the history. */
};

static void add_entering(const struct step *step, struct target *target,
                         const struct promotion_item *item)
{
    struct change_pair pair = new_pair(step, item->source, item->target);
    struct release_image before = release_replaced_by(&target->releases, target->promotion, item);
    const struct release_image leader = release_image_of_leader(&target->releases);
    struct release_image after = {.digest = item->root};
    json_t *version = promotion_item_version(pair.txn, &step->access, item), *row;
    const struct stage *stage = target->releases.stage;

    tag_copy(after.name, json_bytes(version));
    pair.before.is_known &= before.digest.algorithm != 0 || target->is_whole;
    row = add_row(step, &pair, target->name,
                  release_change_name(release_change_of(
                      pair.txn, stage != NULL ? stage->from : NULL, item->source, &before, &after)),
                  &before, &after);
    /* Approvers see the image of the promotion even if they may not pull from its source. */
    json_object_update_new(
        json_object_get(row, "after"),
        json_pack("{s:o, s:o}", "digest", json_of_digest(&item->root), "version", version));
    if (pair.before.is_known && before.digest.algorithm == 0 && leader.digest.algorithm != 0) {
        /* Another item of the promotion may take the lead. */
        struct release_image next = release_leading_after(&target->releases, target->promotion);

        json_array_append_new(
            json_object_get(row, "notes"),
            digest_equal(&next.digest, &leader.digest)
                ? json_sprintf("it replaces no release, and %s remains the head",
                               leader.name[0] != '\0' ? leader.name : "another one")
                : json_string("it replaces no release"));
    }
}

/* For a target into which nothing enters: the change of its leader, or else the first release that
 * leaves. */
static void add_leaving(const struct step *step, struct target *target,
                        const struct promotion_item *item)
{
    struct change_pair pair = new_pair(step, item->target, item->target);
    struct release_image before = release_image_of_leader(&target->releases);
    struct release_image after = release_leading_after(&target->releases, target->promotion);

    if (digest_equal(&before.digest, &after.digest)) {
        before = release_image_of(&target->releases, &item->root);
        after = release_image_of(&target->releases, NULL);
    }
    (void)add_row(
        step, &pair, target->name,
        release_change_name(release_change_of(pair.txn, NULL, item->target, &before, &after)),
        &before, &after);
}

static void add_withdrawn(const struct step *step, const struct target *target,
                          const struct promotion_item *item, json_t *row)
{
    const struct release_image image = release_image_of(&target->releases, &item->root);
    bool has_name = image.name[0] != '\0' &&
                    access_view_may(&step->access, ACTION_PULL, item->target);
    char digest[DIGEST_TEXT_MAX];

    digest_format(&item->root, digest);
    if (json_object_get(row, "withdrawn") == NULL) {
        json_object_set_new(row, "withdrawn", json_array());
    }
    json_array_append_new(json_object_get(row, "withdrawn"), json_string(digest));
    json_array_append_new(json_object_get(row, "notes"),
                          has_name ? json_sprintf("this withdraws %s", image.name)
                                   : json_sprintf("this withdraws %.19s", digest));
}

/* Each image that enters has a row. The releases that leave are named in the target's first row. */
static void list_target(struct step *step, const struct promotion *promotion, size_t first)
{
    struct bytes repository = promotion->items[first].target;
    const struct stage *stage = repository_stage(step->call->txn, repository, &step->pipeline);
    json_t *rows = step->changes->rows;
    const size_t first_row = json_array_size(rows);
    struct target target = {.promotion = promotion, .name = service_name(stage, repository)};

    if (!promotion_item_is_visible(&step->access, &promotion->items[first]) ||
        !is_named(step, target.name, promotion->items[first].source, repository)) {
        return;
    }
    target.is_whole =
        releases_open_before(step->call->txn, stage, repository, promotion, &target.releases);
    for (size_t i = first; i < promotion_size(promotion); i++) {
        const struct promotion_item *item = &promotion->items[i];

        if (!bytes_equal(item->target, repository) || item->keeps_release) {
            continue;
        }
        if (i < promotion->n_items) {
            add_entering(step, &target, item);
            continue;
        }
        if (json_array_size(rows) == first_row) {
            add_leaving(step, &target, item);
        }
        add_withdrawn(step, &target, item, json_array_get(rows, first_row));
    }
    releases_close(&target.releases);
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
    for (size_t i = 0; i < promotion_size(promotion); i++) {
        if (promotion_begins_target(promotion, i)) {
            list_target(step, promotion, i);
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
        promotion_destroy(&promotion);
    }
    if (error == OK && json_array_size(step.changes->rows) > 0) {
        (void)repository_stage(call->txn,
                               json_member_bytes(json_array_get(step.changes->rows, 0), "target"),
                               &step.pipeline);
    }
    if (error == OK) {
        describe_rows(&step);
    }
    pipeline_release(step.pipeline);
    return error;
}
