#include "promotion/plans/candidate.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/pack.h"
#include "base/text/name.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/repository_map.h"
#include "promotion/record/apply.h"
#include "promotion/record/promotion.h"
#include "store/catalog/command.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/name.h"
#include "store/catalog/table.h"

#include <stdlib.h>

/* candidate.put: [pipeline, name, [[repository, digest], ...]].
 * TABLE_CANDIDATES: pipeline, id -> [name, actor, time, [[repository, digest], ...]]. */

static int compare_items(const void *a, const void *b)
{
    const struct candidate_item *x = a, *y = b;
    int order = bytes_compare(x->repository, y->repository);

    return order != 0 ? order : memcmp(x->digest.raw, y->digest.raw, DIGEST_RAW_MAX);
}

static const struct stage *first_stage(const struct stage *stage)
{
    while (stage->from != NULL) {
        stage = stage->from;
    }
    return stage;
}

bool candidate_repository(const struct stage *stage, struct bytes repository, struct buffer *out)
{
    struct reason why;

    return repository_pattern_map(&first_stage(stage)->repos, &stage->repos, repository, out,
                                  &why) == OK;
}

static void pack_items(struct buffer *out, const struct candidate *candidate)
{
    size_t i;

    pack_array(out, candidate->n_items);
    for (i = 0; i < candidate->n_items; i++) {
        pack_array(out, 2);
        pack_string(out, candidate->items[i].repository);
        pack_digest(out, &candidate->items[i].digest);
    }
}

static void add_item(struct candidate *candidate, const struct stage *stage,
                     struct bytes repository, const struct digest *digest)
{
    struct candidate_item *item = &candidate->items[candidate->n_items++];
    uint8_t *memory = candidate->names + (candidate->n_items - 1) * (size_t)NAME_MAX_SIZE;
    struct buffer name;
    struct reason why;

    buffer_init(&name, (size_t)NAME_MAX_SIZE * 2);
    /* A repository whose name in the first stage would be too long keeps its own. */
    if (repository_pattern_map(&stage->repos, &first_stage(stage)->repos, repository, &name,
                               &why) != OK) {
        buffer_clear(&name);
        buffer_append(&name, repository);
    }
    CHECK(name.size <= NAME_MAX_SIZE);
    memcpy(memory, name.data, name.size);
    *item = (struct candidate_item){bytes_of(memory, name.size), *digest};
    buffer_release(&name);
}

static void begin(struct candidate *out, size_t n_max)
{
    *out = (struct candidate){.n_items = 0};
    out->items = memory_zero_array(n_max + 1, sizeof *out->items);
    out->names = memory_zero_array(n_max + 1, NAME_MAX_SIZE);
}

static void finish(struct candidate *candidate)
{
    struct buffer packed;

    qsort(candidate->items, candidate->n_items, sizeof *candidate->items, compare_items);
    buffer_init(&packed, PROMOTION_RECORD_MAX);
    pack_items(&packed, candidate);
    CHECK(buffer_status(&packed) == OK);
    digest_of(DIGEST_SHA256, buffer_view(&packed), &candidate->id);
    buffer_release(&packed);
}

void candidate_of(const struct pipeline *pipeline, const struct promotion *promotion,
                  struct candidate *out)
{
    const struct stage *to = pipeline_stage(pipeline, promotion->to);
    size_t i;

    begin(out, promotion->n_items);
    for (i = 0; i < promotion->n_items; i++) {
        add_item(out, to, promotion->items[i].target, &promotion->items[i].root);
    }
    finish(out);
}

void candidate_release(struct candidate *candidate)
{
    free(candidate->items);
    free(candidate->names);
    *candidate = (struct candidate){.n_items = 0};
}

static struct table_key candidate_key(struct bytes pipeline, const struct digest *id)
{
    struct table_key key;

    table_key_init(&key);
    table_key_add(&key, pipeline);
    if (id->algorithm != 0) {
        table_key_add_digest(&key, id);
    } else {
        table_key_add(&key, BYTES_NONE);
    }
    return key;
}

void candidate_keep(const struct command_context *context, struct bytes pipeline,
                    const struct candidate *candidate)
{
    struct table_key key = candidate_key(pipeline, &candidate->id);
    struct bytes present;
    struct buffer value;

    if (table_get(context->txn, TABLE_CANDIDATES, table_key_view(&key), &present) == OK) {
        return;
    }
    buffer_init(&value, PROMOTION_RECORD_MAX);
    pack_array(&value, 4);
    pack_string(&value, candidate->name);
    pack_string(&value, context->actor);
    pack_uint(&value, context->stamp_ms);
    pack_items(&value, candidate);
    CHECK(buffer_status(&value) == OK);
    table_put(context->txn, TABLE_CANDIDATES, table_key_view(&key), buffer_view(&value));
    buffer_release(&value);
}

void candidate_read(struct bytes value, struct candidate *out)
{
    struct unpacker in;
    size_t i;

    *out = (struct candidate){.n_items = 0};
    unpack_start(&in, value);
    unpack_array_of(&in, 4);
    out->name = unpack_string(&in, PIPELINE_NAME_MAX);
    out->actor = unpack_string(&in, ACTOR_MAX);
    out->time_ms = unpack_uint(&in);
    out->n_items = unpack_array(&in);
    CHECK(out->n_items <= PROMOTION_ITEMS_MAX);
    out->items = memory_zero_array(out->n_items + 1, sizeof *out->items);
    for (i = 0; i < out->n_items; i++) {
        unpack_array_of(&in, 2);
        out->items[i].repository = unpack_string(&in, NAME_MAX_SIZE);
        unpack_digest(&in, &out->items[i].digest);
    }
    CHECK(unpack_end(&in) == OK);
}

enum error candidate_find(struct catalog_txn *txn, struct bytes pipeline, const struct digest *id,
                          struct candidate *out)
{
    struct table_key key = candidate_key(pipeline, id);
    struct bytes value;

    if (table_get(txn, TABLE_CANDIDATES, table_key_view(&key), &value) != OK) {
        return ERROR_NOT_FOUND;
    }
    candidate_read(value, out);
    out->id = *id;
    return OK;
}

struct table_cursor candidate_cursor(struct catalog_txn *txn, struct bytes pipeline,
                                     const struct digest *after)
{
    struct table_key key = candidate_key(pipeline, after);

    return table_cursor_after(txn, TABLE_CANDIDATES, table_key_view(&key), pipeline.size + 1);
}

bool candidate_id_next(struct table_cursor *cursor, struct digest *out)
{
    if (!table_cursor_next(cursor)) {
        return false;
    }
    CHECK(digest_unpack(table_cursor_rest(cursor), out) == OK);
    return true;
}

/* --- candidate.put ---------------------------------------------------------------------------- */

void command_candidate_put(struct buffer *out, const struct command_id *id, struct bytes actor,
                           struct bytes pipeline, struct bytes name,
                           const struct candidate_item *items, size_t n)
{
    size_t i;

    command_begin(out, COMMAND_CANDIDATE_PUT, id, actor);
    pack_array(out, 3);
    pack_string(out, pipeline);
    pack_string(out, name);
    pack_array(out, n);
    for (i = 0; i < n; i++) {
        pack_array(out, 2);
        pack_string(out, items[i].repository);
        pack_digest(out, &items[i].digest);
    }
}

static const struct stage *stage_of(const struct pipeline *pipeline, struct bytes repository)
{
    struct bytes capture;
    size_t i;

    for (i = 0; i < pipeline->n_stages; i++) {
        if (repository_pattern_match(&pipeline->stages[i].repos, repository, &capture)) {
            return &pipeline->stages[i];
        }
    }
    return NULL;
}

enum error candidate_make(const struct pipeline *pipeline, const struct candidate_item *items,
                          size_t n, struct candidate *out, struct reason *why)
{
    size_t i;

    begin(out, n);
    for (i = 0; i < n; i++) {
        const struct stage *stage = stage_of(pipeline, items[i].repository);

        if (stage == NULL) {
            return fail(why, ERROR_INVALID, "%.*s does not belong to any stage of pipeline %s",
                        BYTES_ARG(items[i].repository), pipeline->name);
        }
        add_item(out, stage, items[i].repository, &items[i].digest);
    }
    finish(out);
    return OK;
}

static enum error check_items(struct catalog_txn *txn, const struct candidate_item *items, size_t n,
                              struct reason *why)
{
    struct manifest_record manifest;
    char digest[DIGEST_TEXT_MAX];
    size_t i;

    for (i = 0; i < n; i++) {
        if (catalog_manifest(txn, items[i].repository, &items[i].digest, &manifest) != OK) {
            digest_format(&items[i].digest, digest);
            return fail(why, ERROR_MANIFEST_UNKNOWN, "%.*s does not have %s",
                        BYTES_ARG(items[i].repository), digest);
        }
    }
    return OK;
}

static void put(const struct command_context *context, struct bytes name, struct bytes label,
                const struct candidate_item *items, size_t n, struct outcome *outcome)
{
    struct candidate candidate = {.n_items = 0};
    struct pipeline *pipeline = NULL;
    struct reason why = {""};
    enum error error = policy_load(context->txn, name, &pipeline, &why);

    if (error == OK) {
        error = check_items(context->txn, items, n, &why);
    }
    if (error == OK) {
        error = candidate_make(pipeline, items, n, &candidate, &why);
    }
    if (error == OK) {
        candidate.name = label;
        candidate_keep(context, name, &candidate);
    } else {
        (void)outcome_fail(outcome, error, "%s", why.text);
    }
    candidate_release(&candidate);
    pipeline_release(pipeline);
}

void apply_candidate_put(const struct command_context *context, struct unpacker *body,
                         struct outcome *outcome)
{
    struct bytes name, label;
    struct candidate_item *items;
    bool is_valid = true;
    size_t n, i;

    unpack_array_of(body, 3);
    name = unpack_string(body, PIPELINE_NAME_MAX);
    label = unpack_string(body, PIPELINE_NAME_MAX);
    n = unpack_array(body);
    n = n > PROMOTION_ITEMS_MAX ? 0 : n; /* Too many: the end check fails. */
    items = memory_zero_array(n + 1, sizeof *items);
    for (i = 0; i < n; i++) {
        unpack_array_of(body, 2);
        items[i].repository = unpack_string(body, NAME_MAX_SIZE);
        unpack_digest(body, &items[i].digest);
        is_valid = is_valid && items[i].digest.algorithm != 0;
    }
    if (unpack_end(body) != OK || n == 0 || !is_valid) {
        (void)outcome_fail(outcome, ERROR_INVALID, "candidate.put: malformed command");
    } else {
        put(context, name, label, items, n, outcome);
    }
    free(items);
}
