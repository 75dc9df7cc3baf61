#include "promotion/changes/stage_rename.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/policy.h"
#include "promotion/policy/repository_map.h"
#include "promotion/record/hold_records.h"
#include "promotion/record/promotion.h"
#include "promotion/record/revisions.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/replay.h"
#include "store/catalog/stamps.h"

#include <string.h>

struct succession {
    struct catalog_txn *txn;
    struct bytes name; /* The pipeline's name. */
    const struct pipeline *before, *after;
    /* By the positions of an earlier and a later stage. */
    bool overlaps[STAGES_MAX][STAGES_MAX];
    /* By the position of an earlier stage: the one that continues it, or NULL. */
    const struct stage *next[STAGES_MAX];
};

/* --- which stage continues which -------------------------------------------------------------- */

/* The rules in the header, in their order. */
enum match { SAME_PATTERN, SAME_NAME_AND_OVERLAP, ONLY_OVERLAP, SAME_NAME, MATCHES_N };

static bool is_only_overlap(const struct succession *succession, size_t i, size_t k)
{
    size_t n = 0;

    for (size_t other = 0; other < STAGES_MAX; other++) {
        n += (size_t)succession->overlaps[i][other] + succession->overlaps[other][k];
    }
    return succession->overlaps[i][k] && n == 2;
}

static bool matches(const struct succession *succession, enum match match, size_t i, size_t k)
{
    const struct stage *before = &succession->before->stages[i];
    const struct stage *after = &succession->after->stages[k];

    if (match == SAME_PATTERN) {
        return bytes_equal(before->repos.text, after->repos.text);
    }
    if (match == ONLY_OVERLAP) {
        return is_only_overlap(succession, i, k);
    }
    return strcmp(before->name, after->name) == 0 &&
           (match == SAME_NAME || succession->overlaps[i][k]);
}

static struct succession find_succession(struct catalog_txn *txn, const struct pipeline *before,
                                         const struct pipeline *after)
{
    struct succession succession = {txn, bytes_of_string(after->name), before, after};
    enum match first = replays_below(txn, LEVEL_9) ? SAME_NAME : SAME_PATTERN;
    bool is_taken[STAGES_MAX] = {false};

    for (size_t i = 0; i < before->n_stages; i++) {
        for (size_t k = 0; k < after->n_stages; k++) {
            succession.overlaps[i][k] =
                repository_pattern_overlap(&before->stages[i].repos, &after->stages[k].repos);
        }
    }
    for (enum match match = first; match < MATCHES_N; match++) {
        for (size_t i = 0; i < before->n_stages; i++) {
            for (size_t k = 0; k < after->n_stages && succession.next[i] == NULL; k++) {
                if (!is_taken[k] && matches(&succession, match, i, k)) {
                    succession.next[i] = &after->stages[k];
                    is_taken[k] = true;
                }
            }
        }
    }
    return succession;
}

static bool is_renamed(const struct succession *succession, size_t i)
{
    return succession->next[i] != NULL &&
           strcmp(succession->next[i]->name, succession->before->stages[i].name) != 0;
}

/* Returns an empty name unless the earlier stage of this name is renamed. */
static struct bytes new_name_of(const struct succession *succession, struct bytes name)
{
    for (size_t i = 0; i < succession->before->n_stages; i++) {
        if (bytes_equal_string(name, succession->before->stages[i].name) &&
            is_renamed(succession, i)) {
            return bytes_of_string(succession->next[i]->name);
        }
    }
    return BYTES_NONE;
}

/* --- checking --------------------------------------------------------------------------------- */

/* The hold of a rollback is left out, since nobody asked for it. */
static bool names_stage(const struct succession *succession, const struct hold *hold, size_t i)
{
    return hold->kind != HOLD_AUTOMATIC &&
           bytes_equal_string(hold->stage, succession->before->stages[i].name) &&
           (hold->pipeline.size == 0 || bytes_equal(hold->pipeline, succession->name));
}

/* A hold without a pipeline also covers the stages of other pipelines, so it keeps its name. */
static enum error check_hold(const struct succession *succession, const struct hold *hold, size_t i,
                             struct reason *why)
{
    struct bytes name = hold->pipeline.size > 0 && is_renamed(succession, i)
                            ? bytes_of_string(succession->next[i]->name)
                            : hold->stage;

    for (size_t k = 0; k < succession->after->n_stages; k++) {
        const char *other = succession->after->stages[k].name;

        if (succession->overlaps[i][k] && !bytes_equal_string(name, other)) {
            return fail(why, ERROR_CONFLICT,
                        "a %s of stage " BYTES_FMT " would not cover the repositories that move "
                        "to stage %s: wait until it ends, or lift it with caisson hold "
                        "delete " BYTES_FMT,
                        hold_kind_name(hold->kind), BYTES_ARG(hold->stage), other,
                        BYTES_ARG(hold->id));
        }
    }
    return OK;
}

enum error stage_rename_check(struct catalog_txn *txn, const struct pipeline *pipeline,
                              uint64_t now_ms, struct reason *why)
{
    struct succession succession;
    struct pipeline *before = NULL;
    enum error error = OK;
    struct hold hold;

    if (replays_below(txn, LEVEL_9) || table_count(txn, TABLE_HOLDS) == 0 ||
        policy_load(txn, bytes_of_string(pipeline->name), &before, NULL) != OK) {
        return OK;
    }
    succession = find_succession(txn, before, pipeline);
    HOLD_FOR_EACH_PLANNED (hold, txn, now_ms) {
        for (size_t i = 0; i < before->n_stages && error == OK; i++) {
            error = names_stage(&succession, &hold, i) ? check_hold(&succession, &hold, i, why)
                                                       : OK;
        }
    }
    pipeline_release(before);
    return error;
}

/* --- applying --------------------------------------------------------------------------------- */

/* Stages may swap names, so all series are read before one is assigned, and all old names are freed
 * before one is taken. */
static void move_revisions(const struct succession *succession, uint64_t time_ms)
{
    struct revision_series series[STAGES_MAX];
    size_t n = succession->before->n_stages;

    for (size_t i = 0; i < n; i++) {
        struct bytes name = bytes_of_string(succession->before->stages[i].name);

        series[i] = revisions_series(succession->txn, succession->name, name, REVISIONS_NOW);
        if (is_renamed(succession, i)) {
            revisions_assign(succession->txn, succession->name, name, time_ms, NULL);
        }
    }
    for (size_t i = 0; i < n; i++) {
        if (is_renamed(succession, i)) {
            revisions_assign(succession->txn, succession->name,
                             bytes_of_string(succession->next[i]->name), time_ms, &series[i]);
        }
    }
}

static void move_holds(const struct succession *succession, uint64_t time_ms)
{
    struct buffer ids; /* The table must not change while it is read. */
    struct hold hold;

    buffer_init(&ids, SIZE_MAX / 8);
    HOLD_FOR_EACH_PLANNED (hold, succession->txn, time_ms) {
        if (bytes_equal(hold.pipeline, succession->name) &&
            new_name_of(succession, hold.stage).size > 0) {
            buffer_append(&ids, hold.id);
        }
    }
    for (size_t at = 0; at < ids.size; at += PROMOTION_ID_SIZE) {
        struct bytes id = bytes_of(ids.data + at, PROMOTION_ID_SIZE), value;

        CHECK(table_get(succession->txn, TABLE_HOLDS, id, &value) == OK);
        hold_read(id, value, &hold);
        hold.stage = new_name_of(succession, hold.stage);
        hold_write(succession->txn, &hold);
    }
    buffer_release(&ids);
}

/* They are planned again afterwards, as after any change of their pipeline. */
static void move_open_promotions(const struct succession *succession)
{
    struct buffer ids;
    struct bytes id;

    buffer_init(&ids, SIZE_MAX / 8);
    OPEN_PROMOTION_FOR_EACH (id, succession->txn) {
        for (size_t i = 0; i < succession->before->n_stages; i++) {
            if (is_renamed(succession, i) &&
                promotion_leads_to(succession->txn, id, succession->name,
                                   bytes_of_string(succession->before->stages[i].name))) {
                buffer_append(&ids, id);
            }
        }
    }
    for (size_t at = 0; at < ids.size; at += PROMOTION_ID_SIZE) {
        struct promotion promotion;

        id = bytes_of(ids.data + at, PROMOTION_ID_SIZE);
        CHECK(promotion_load(succession->txn, id, &promotion) == OK);
        promotion.to = new_name_of(succession, promotion.to);
        promotion_save(succession->txn, &promotion);
        promotion_destroy(&promotion);
    }
    buffer_release(&ids);
}

/* The previous document is read by its number, because the pipeline may have been deleted since. */
void stage_rename_apply(const struct command_context *context, const struct pipeline *pipeline,
                        uint64_t number)
{
    struct bytes name = bytes_of_string(pipeline->name);
    struct succession succession;
    struct policy_record record;
    struct pipeline *before;
    bool has_renamed = false;
    struct reason why;

    if (replays_below(context->txn, LEVEL_9) ||
        policy_find_number(context->txn, name, number - 1, &record) != OK ||
        policy_parse(&record, &before, &why) != OK) {
        return;
    }
    succession = find_succession(context->txn, before, pipeline);
    for (size_t i = 0; i < before->n_stages; i++) {
        has_renamed = has_renamed || is_renamed(&succession, i);
    }
    if (has_renamed) {
        move_revisions(&succession, context->stamp_ms);
        move_holds(&succession, context->now_ms);
        move_open_promotions(&succession);
    }
    pipeline_release(before);
}

/* --- trying ----------------------------------------------------------------------------------- */

struct pipeline *stage_rename_undo(struct catalog_txn *txn, struct pipeline *proposed)
{
    struct succession succession;
    struct pipeline *before = NULL;

    if (policy_load(txn, bytes_of_string(proposed->name), &before, NULL) != OK) {
        return NULL;
    }
    succession = find_succession(txn, before, proposed);
    for (size_t i = 0; i < before->n_stages; i++) {
        const char *name = before->stages[i].name;
        const struct stage *namesake = pipeline_stage(proposed, bytes_of_string(name));

        if (!is_renamed(&succession, i)) {
            continue;
        }
        if (namesake != NULL) { /* They swap names, so that no two stages have the same. */
            proposed->stages[namesake - proposed->stages].name = succession.next[i]->name;
        }
        proposed->stages[succession.next[i] - proposed->stages].name = name;
    }
    return before;
}

/* --- warning ---------------------------------------------------------------------------------- */

static bool has_revisions(const struct succession *succession, const struct stage *stage)
{
    return promotion_stage_revision(succession->txn, succession->name,
                                    bytes_of_string(stage->name)) > 0;
}

static void warn_of_end(const struct succession *succession, size_t i, json_t *warnings)
{
    const struct stage *stage = &succession->before->stages[i];
    struct hold hold;

    if (has_revisions(succession, stage)) {
        json_array_append_new(
            warnings,
            json_sprintf(
                "no stage of pipeline %s takes over the revisions of stage %s, so they can "
                "no longer be listed, reported or rolled back to: export its report first",
                succession->after->name, stage->name));
    }
    HOLD_FOR_EACH_PLANNED (hold, succession->txn,
                           stamp_time(succession->txn, catalog_last_stamp(succession->txn))) {
        if (names_stage(succession, &hold, i)) {
            json_array_append_new(warnings,
                                  json_sprintf("stage %s of pipeline %s has an active %s, which "
                                               "will no longer cover its repositories",
                                               stage->name, succession->after->name,
                                               hold_kind_name(hold.kind)));
            break;
        }
    }
}

static void warn_of_rename(const struct succession *succession, size_t i, json_t *warnings)
{
    const struct stage *before = &succession->before->stages[i], *after = succession->next[i];

    json_array_append_new(
        warnings,
        json_sprintf("stage %s of pipeline %s is renamed to %s, and keeps its revisions, holds and "
                     "open promotions; retention rules that name %s must be updated",
                     before->name, succession->after->name, after->name, before->name));
    if (pipeline_stage(succession->before, bytes_of_string(after->name)) == NULL &&
        has_revisions(succession, after)) {
        json_array_append_new(
            warnings, json_sprintf("the revisions of an earlier stage %s of pipeline %s are "
                                   "replaced by those of stage %s, and can no longer be reported",
                                   after->name, succession->after->name, before->name));
    }
}

void stage_rename_warn(struct catalog_txn *txn, const struct pipeline *pipeline, json_t *warnings)
{
    struct succession succession;
    struct pipeline *before = NULL;

    if (policy_load(txn, bytes_of_string(pipeline->name), &before, NULL) != OK) {
        return;
    }
    succession = find_succession(txn, before, pipeline);
    for (size_t i = 0; i < before->n_stages; i++) {
        if (succession.next[i] == NULL) {
            warn_of_end(&succession, i, warnings);
        } else if (is_renamed(&succession, i)) {
            warn_of_rename(&succession, i, warnings);
        }
    }
    pipeline_release(before);
}
