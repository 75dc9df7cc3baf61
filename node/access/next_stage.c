#include "node/access/next_stage.h"

#include "base/bytes.h"
#include "base/error.h"
#include "promotion/holds/holds.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/repository_map.h"
#include "promotion/policy/stage_tags.h"
#include "promotion/record/promotion.h"
#include "store/catalog/content/rules.h"
#include "store/catalog/name.h"

/* The repository, and its counterpart in a next stage. */
struct step {
    struct catalog_txn *txn;
    const struct pipeline *pipeline;
    const struct stage *stage;
    struct bytes source, target;
};

/* Is the step blocked? */
typedef bool (*step_visit)(void *data, const struct step *step);

/* True if visit finds at least one next stage, and all of them blocked. */
static bool are_blocked(struct catalog_txn *txn, struct bytes repository, step_visit visit,
                        void *data)
{
    struct step step = {.txn = txn, .source = repository};
    struct pipeline *pipeline = NULL;
    struct write_rule rule;
    struct reason why;
    size_t n_blocked = 0, n_free = 0, i;

    catalog_write_rule(txn, repository, &rule);
    if (rule.pipeline.size == 0 || policy_load(txn, rule.pipeline, &pipeline, &why) != OK) {
        return false;
    }
    step.pipeline = pipeline;
    for (i = 0; i < pipeline->n_stages && n_free == 0; i++) {
        const struct stage *stage = &pipeline->stages[i];
        struct buffer target;

        buffer_init(&target, NAME_MAX_SIZE);
        if (stage->from != NULL && bytes_equal_string(rule.stage, stage->from->name) &&
            repository_pattern_map(&stage->from->repos, &stage->repos, repository, &target, &why) ==
                OK) {
            step.stage = stage;
            step.target = buffer_view(&target);
            if (visit(data, &step)) {
                n_blocked++;
            } else {
                n_free++;
            }
        }
        buffer_release(&target);
    }
    pipeline_release(pipeline);
    return n_blocked > 0 && n_free == 0;
}

/* --- freezes ---------------------------------------------------------------------------------- */

struct freeze_search {
    uint64_t now_ms;
    struct hold *out; /* The first. */
    bool is_filled;
};

/* Check with an otherwise empty promotion: it is only stopped by a freeze of its stage or its
 * repositories, not by one for the content of an image. */
static bool is_frozen(void *data, const struct step *step)
{
    struct promotion_item item = {.source = step->source, .target = step->target};
    const struct promotion promotion = {.pipeline = bytes_of_string(step->pipeline->name),
                                        .to = bytes_of_string(step->stage->name),
                                        .items = &item,
                                        .n_items = 1};
    struct freeze_search *search = data;
    struct hold hold;

    if (!hold_find(step->txn, &promotion, search->now_ms, &hold)) {
        return false;
    }
    if (!search->is_filled) {
        *search->out = hold;
        search->is_filled = true;
    }
    return true;
}

bool next_stage_is_frozen(struct catalog_txn *txn, struct bytes repository, uint64_t now_ms,
                          struct hold *out)
{
    struct freeze_search search = {.now_ms = now_ms, .out = out};

    return are_blocked(txn, repository, is_frozen, &search);
}

/* --- tags ------------------------------------------------------------------------------------- */

struct tag_question {
    struct bytes tag;
    const struct digest *digest;
    struct reason *why; /* The reason for the first refusal. */
    bool is_filled;
};

static bool is_tag_refused(void *data, const struct step *step)
{
    struct tag_question *question = data;
    const struct promotion_item item = {
        .source = step->source, .target = step->target, .root = *question->digest};
    struct reason why;
    const char *code;

    if (stage_tag_check(step->txn, step->stage, &item, question->tag, &code, &why) == OK) {
        return false;
    }
    if (!question->is_filled) {
        *question->why = why;
        question->is_filled = true;
    }
    return true;
}

enum error next_stage_takes_tag(struct catalog_txn *txn, struct bytes repository, struct bytes tag,
                                const struct digest *digest, struct reason *why)
{
    struct tag_question question = {.tag = tag, .digest = digest, .why = why};

    return are_blocked(txn, repository, is_tag_refused, &question) ? ERROR_DENIED : OK;
}

/* --- names ------------------------------------------------------------------------------------ */

static bool take_name(void *data, const struct step *step)
{
    buffer_append_string(data, step->stage->name);
    return false; /* One is enough. */
}

bool next_stage_name(struct catalog_txn *txn, struct bytes repository, struct buffer *out)
{
    size_t size = out->size;

    (void)!are_blocked(txn, repository, take_name, out);
    return out->size > size;
}

static bool take_repository(void *data, const struct step *step)
{
    struct buffer *name = data;

    buffer_clear(name);
    buffer_append(name, step->target);
    return false;
}

bool last_stage_repository(struct catalog_txn *txn, struct bytes repository, struct buffer *out)
{
    struct buffer here, next;
    bool has_more = true;

    buffer_init(&here, NAME_MAX_SIZE);
    buffer_init(&next, NAME_MAX_SIZE);
    buffer_append(&here, repository);
    for (size_t i = 0; has_more && i < STAGES_MAX; i++) {
        buffer_clear(&next);
        (void)!are_blocked(txn, buffer_view(&here), take_repository, &next);
        has_more = next.size > 0;
        if (has_more) {
            buffer_clear(&here);
            buffer_append(&here, buffer_view(&next));
        }
    }
    has_more = !bytes_equal(buffer_view(&here), repository);
    if (has_more) {
        buffer_append(out, buffer_view(&here));
    }
    buffer_release(&here);
    buffer_release(&next);
    return has_more;
}
