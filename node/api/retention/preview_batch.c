/* A draft changes nothing outside its own repositories and those of the rule that it replaces. So
 * each repository is judged once for every draft that concerns it, and once for all the others. */

#include "node/api/retention/preview_batch.h"

#include "base/assert.h"
#include "base/background.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/json.h"
#include "base/memory.h"
#include "node/api/retention/preview.h"
#include "promotion/retention/retention_plan.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/keys.h"
#include "store/catalog/name.h"
#include "store/catalog/table.h"

#include <stdlib.h>

struct removals {
    uint64_t tags;
    json_t *rows; /* The first of them. */
};

struct batch {
    struct catalog *catalog;
    const struct retention_rule *const *drafts;
    size_t n;
    uint64_t now_ms;
    struct removals results[RETENTION_RULES_MAX];
    struct table_key repository;
    struct retention_plan plan;
    struct removals *found; /* Where the current judgment adds its tags. */
    struct catalog_txn txn;
    uint64_t begun_ms;
    /* The repository patterns of all stored rules, and of the one that each draft replaces.
     * Borrowed from the transaction. */
    struct bytes stored[RETENTION_RULES_MAX], replaced[RETENTION_RULES_MAX];
    size_t n_stored;
};

static void read_begin(struct batch *batch)
{
    struct retention_rule rule;

    catalog_read(batch->catalog, &batch->txn);
    batch->begun_ms = clock_monotonic_ms();
    batch->n_stored = 0;
    RETENTION_RULE_FOR_EACH (rule, &batch->txn) {
        CHECK(batch->n_stored < RETENTION_RULES_MAX);
        batch->stored[batch->n_stored++] = rule.repositories;
    }
    for (size_t i = 0; i < batch->n; i++) {
        bool replaces = batch->drafts[i] != NULL &&
                        catalog_retention_rule(&batch->txn, batch->drafts[i]->name, &rule) == OK;

        batch->replaced[i] = replaces ? rule.repositories : BYTES_NONE;
    }
}

static void read_renew(struct batch *batch)
{
    if (clock_monotonic_ms() - batch->begun_ms >= PREVIEW_READ_MS) {
        catalog_read_end(&batch->txn);
        read_begin(batch);
    }
}

static bool matches(const struct batch *batch, struct bytes globs)
{
    struct bytes glob;

    NAME_FOR_EACH (glob, globs) {
        if (repository_glob_match(glob, table_key_view(&batch->repository))) {
            return true;
        }
    }
    return false;
}

static bool has_stored_rule(const struct batch *batch)
{
    for (size_t i = 0; i < batch->n_stored; i++) {
        if (matches(batch, batch->stored[i])) {
            return true;
        }
    }
    return false;
}

static bool tag_visit(void *data, struct bytes tag, const struct digest *)
{
    struct batch *batch = data;

    if (batch->found->tags++ < PREVIEW_BATCH_ROWS) {
        json_array_append_new(batch->found->rows,
                              json_pack("{s:o, s:o, s:s}", "repository",
                                        json_of_text(table_key_view(&batch->repository)), "tag",
                                        json_of_text(tag), "retention", batch->plan.rule));
    }
    return true;
}

/* Add the tags that the current repository loses with the draft, which may be NULL. */
static void judge(struct batch *batch, const struct retention_rule *draft, struct removals *out)
{
    batch->plan.draft = draft;
    batch->found = out;
    retention_plan_repository(&batch->txn, batch->now_ms, table_key_view(&batch->repository),
                              &batch->plan, tag_visit, batch);
    read_renew(batch);
}

static void removals_add(struct removals *sum, const struct removals *part)
{
    for (size_t i = 0; i < json_array_size(part->rows) && sum->tags + i < PREVIEW_BATCH_ROWS; i++) {
        json_array_append(sum->rows, json_array_get(part->rows, i));
    }
    sum->tags += part->tags;
}

static void judge_drafts(struct batch *batch)
{
    struct removals unchanged = {.rows = NULL};

    for (size_t i = 0; i < batch->n; i++) {
        const struct retention_rule *draft = batch->drafts[i];

        if (draft == NULL) {
            continue;
        }
        if (matches(batch, draft->repositories) || matches(batch, batch->replaced[i])) {
            judge(batch, draft, &batch->results[i]);
            continue;
        }
        if (unchanged.rows == NULL) {
            unchanged.rows = json_array();
            if (has_stored_rule(batch)) {
                judge(batch, NULL, &unchanged);
            }
        }
        removals_add(&batch->results[i], &unchanged);
    }
    json_decref(unchanged.rows);
}

static bool next_repository(struct batch *batch)
{
    struct bytes name;

    REPOSITORY_FOR_EACH (name, &batch->txn, table_key_view(&batch->repository)) {
        batch->repository = key_of_name(name);
        return true;
    }
    return false;
}

json_t *preview_batch_run(struct catalog *catalog, const struct exchange *viewer,
                          const struct retention_rule *const *drafts, size_t n, uint64_t now_ms)
{
    struct batch *batch = memory_alloc(sizeof *batch);
    json_t *list = json_array();

    PRE(n <= RETENTION_RULES_MAX);
    *batch = (struct batch){.catalog = catalog, .drafts = drafts, .n = n, .now_ms = now_ms};
    for (size_t i = 0; i < n; i++) {
        batch->results[i].rows = drafts[i] != NULL ? json_array() : NULL;
    }
    read_begin(batch);
    while (!background_is_canceled() && next_repository(batch)) {
        if (preview_covers(viewer, &batch->txn, table_key_view(&batch->repository))) {
            judge_drafts(batch);
        }
        read_renew(batch);
    }
    catalog_read_end(&batch->txn);
    for (size_t i = 0; i < n; i++) {
        const struct removals *result = &batch->results[i];

        json_array_append_new(list, drafts[i] == NULL
                                        ? json_null()
                                        : json_pack("{s:I, s:o}", "tags", (json_int_t)result->tags,
                                                    "remove", result->rows));
    }
    retention_plan_release(&batch->plan);
    free(batch);
    return list;
}
