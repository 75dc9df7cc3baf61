#include "promotion/retention/retention_plan.h"

#include "base/assert.h"
#include "base/background.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/memory.h"
#include "promotion/record/attachment.h"
#include "promotion/retention/batch.h"
#include "promotion/retention/deletion.h"
#include "promotion/retention/explain.h"
#include "promotion/retention/keep.h"
#include "promotion/retention/tag_end.h"
#include "promotion/retention/version_ranks.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/rules.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/matching.h"
#include "store/catalog/retention/retention_rules.h"
#include "store/catalog/table.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* --- the newest tags -------------------------------------------------------------------------- */

static struct bytes name_of(const struct plan_name *name)
{
    return bytes_of(name->data, name->size);
}

static int by_name(const void *a, const void *b)
{
    return bytes_compare(name_of(a), name_of(b));
}

static int newest_first(const void *a, const void *b)
{
    const struct plan_name *x = a, *y = b;

    return x->pushed_ms != y->pushed_ms ? (x->pushed_ms < y->pushed_ms ? 1 : -1) : by_name(a, b);
}

static int by_image_newest_first(const void *a, const void *b)
{
    const struct plan_name *x = a, *y = b;
    int order = bytes_compare(bytes_of(x->digest.raw, x->digest.size),
                              bytes_of(y->digest.raw, y->digest.size));

    return order != 0 ? order : newest_first(a, b);
}

static void newest_sort(struct retention_plan *plan, int (*order)(const void *a, const void *b))
{
    if (plan->n_newest > 0) {
        qsort(plan->newest, plan->n_newest, sizeof *plan->newest, order);
    }
}

/* Drop all but the tags that the rule counts. An image counts with its newest tag. */
static void newest_cut(struct retention_plan *plan, const struct retention_rule *rule)
{
    if (rule->counts_images) {
        size_t n = 0;

        newest_sort(plan, by_image_newest_first);
        for (size_t i = 0; i < plan->n_newest; i++) {
            if (n == 0 || !digest_equal(&plan->newest[i].digest, &plan->newest[n - 1].digest)) {
                plan->newest[n++] = plan->newest[i];
            }
        }
        plan->n_newest = n;
    }
    newest_sort(plan, newest_first);
    plan->n_newest = plan->n_newest > rule->newest ? rule->newest : plan->n_newest;
}

/* Collects up to twice the wanted number, then drops the second half, again and again. */
static void newest_add(struct retention_plan *plan, const struct retention_rule *rule,
                       struct bytes tag, const struct digest *digest, uint64_t pushed_ms)
{
    struct plan_name *name;

    if (plan->newest == NULL) {
        plan->newest = memory_alloc_array(2 * rule->newest, sizeof *plan->newest);
    }
    if (plan->n_newest == 2 * rule->newest) {
        newest_cut(plan, rule);
    }
    name = &plan->newest[plan->n_newest++];
    CHECK(tag.size <= sizeof name->data);
    memcpy(name->data, tag.data, tag.size);
    name->size = (uint8_t)tag.size;
    name->pushed_ms = pushed_ms;
    name->digest = *digest;
}

static void newest_finish(struct retention_plan *plan, const struct retention_rule *rule)
{
    newest_cut(plan, rule);
    if (plan->n_newest > 0 && plan->n_newest == rule->newest) {
        plan->bounds.newest_ms = plan->newest[plan->n_newest - 1].pushed_ms;
    }
    for (size_t i = 0; rule->counts_images && i < plan->n_newest; i++) {
        (void)keep_bounds_add_image(&plan->bounds, &plan->newest[i].digest);
    }
    newest_sort(plan, by_name);
}

/* --- one rule in one repository --------------------------------------------------------------- */

struct rule_run {
    struct retention_plan *plan;
    struct catalog_txn *txn;
    struct bytes repository;
    uint64_t now_ms;
    const struct retention_scope *scope;
    const struct retention_rule *rule;
    struct retention_scope *former;
    /* The rankings for bounds_of(), made on demand: of the scope's rules, then of the former's. */
    struct retention_plan **others;
    struct deletion deletion;
    plan_visit visit;
    void *data;
    struct bytes last; /* The last tag that was decided. */
    bool is_found;
};

/* Previews run as background jobs, whose result nobody uses once they are canceled. */
static bool is_over(const struct retention_plan *plan)
{
    return (plan->is_over != NULL && atomic_load(plan->is_over)) || background_is_canceled();
}

static void forget_ranks(struct retention_plan *plan)
{
    free(plan->newest);
    plan->newest = NULL;
    plan->n_newest = 0;
    keep_bounds_release(&plan->bounds);
}

static void rank_tags(const struct rule_run *run)
{
    struct tag_record record;
    struct bytes tag;

    TAG_RECORD_FOR_EACH (tag, record, run->txn, run->repository) {
        if (keep_counts(run->scope, run->rule, tag, &record.digest)) {
            uint64_t pushed_ms =
                catalog_tag_rank(run->txn, run->repository, tag, &record).earliest_ms;

            if (run->rule->newest > 0) {
                newest_add(run->plan, run->rule, tag, &record.digest, pushed_ms);
            }
            keep_bounds_add_version(&run->plan->bounds, run->scope, tag, pushed_ms);
        }
        if (is_over(run->plan)) {
            break;
        }
    }
}

/* Find the tags that the rule keeps by number. */
static void rank(const struct rule_run *run)
{
    struct retention_plan *plan = run->plan;

    forget_ranks(plan);
    plan->bounds.versions.wanted = run->rule->versions;
    if (run->rule->newest + run->rule->versions > 0) {
        rank_tags(run);
    }
    newest_finish(plan, run->rule);
    version_ranks_finish(&plan->bounds.versions);
    snprintf(plan->rule, sizeof plan->rule, BYTES_FMT, BYTES_ARG(run->rule->name));
    plan->changed_ms = run->rule->changed_ms;
}

static const struct retention_bounds *bounds_of(void *data, const struct retention_scope *scope,
                                                const struct retention_rule *rule)
{
    struct rule_run *run = data;
    size_t place = (size_t)(rule - scope->rules) + (scope == run->former ? scope->n : 0);

    if (rule == run->rule) {
        return &run->plan->bounds;
    }
    if (run->others == NULL) {
        run->others = memory_zero(2 * scope->n * sizeof(struct retention_plan *));
    }
    if (run->others[place] == NULL) {
        run->others[place] = memory_zero(sizeof(struct retention_plan));
        run->others[place]->is_over = run->plan->is_over;
        rank(&(struct rule_run){.plan = run->others[place],
                                .txn = run->txn,
                                .repository = run->repository,
                                .scope = scope,
                                .rule = rule});
    }
    return &run->others[place]->bounds;
}

static void others_release(struct rule_run *run)
{
    for (size_t i = 0; run->others != NULL && i < 2 * run->scope->n; i++) {
        if (run->others[i] != NULL) {
            forget_ranks(run->others[i]);
            free(run->others[i]);
        }
    }
    free(run->others);
    free(run->former);
}

static bool wants(struct rule_run *run, struct bytes tag, const struct tag_record *record,
                  struct reason *why, uint64_t *until_ms)
{
    const struct retention_input input = {.txn = run->txn,
                                          .scope = run->scope,
                                          .former = run->former,
                                          .rule = run->rule,
                                          .bounds = &run->plan->bounds,
                                          .bounds_of = bounds_of,
                                          .data = run,
                                          .now_ms = run->now_ms,
                                          .repository = run->repository,
                                          .tag = tag,
                                          .record = record};

    return keep_wants(&input, why, until_ms);
}

/* False: the visit has ended the part. */
static bool judge_tag(struct rule_run *run, struct bytes tag)
{
    struct tag_record record;
    bool goes;

    if (catalog_tag(run->txn, run->repository, tag, &record) != OK ||
        !keep_governs(run->scope, run->rule, tag, &record.digest)) {
        return true;
    }
    goes = !wants(run, tag, &record, NULL, NULL) &&
           deletion_decide(&run->deletion, run->repository, tag, &record.digest, NULL).reason ==
               KEEP_REASON_NONE;
    run->is_found = run->is_found || goes;
    if (goes && !run->visit(run->data, tag, &record.digest)) {
        return false;
    }
    if (run->plan->unranked_cb != NULL && keep_cannot_rank(run->scope, run->rule, tag)) {
        run->plan->unranked_cb(run->data, tag, goes);
    }
    return true;
}

/* Visit the tags after run->last that the rule removes. */
static void judge_tags(struct rule_run *run)
{
    struct bytes tag;

    TAG_FOR_EACH (tag, run->txn, run->repository, run->last) {
        if (is_over(run->plan) || !judge_tag(run, tag)) {
            break;
        }
        run->last = tag;
    }
}

static void keep_place(struct retention_plan *plan, struct bytes tag)
{
    CHECK(tag.size <= sizeof plan->last);
    if (tag.size > 0) {
        memmove(plan->last, tag.data, tag.size); /* tag may point to plan->last. */
    }
    plan->last_size = tag.size;
}

/* Visit the tags that the rule removes. Returns true if there are any. */
static bool visit_removals(struct rule_run *run, bool is_resumed)
{
    struct retention_plan *plan = run->plan;
    bool is_same_rule = bytes_equal_string(run->rule->name, plan->rule) &&
                        run->rule->changed_ms == plan->changed_ms;

    if (is_resumed && (is_same_rule || plan->rule[0] == '\0')) {
        run->last = bytes_of(plan->last, plan->last_size);
    }
    /* Reuse the ranking of the last part. If one of its tags is gone, tags.sweep notices. */
    if (!is_resumed || !is_same_rule) {
        rank(run);
    }
    run->deletion =
        (struct deletion){.txn = run->txn,
                          .deleter = DELETER_RULE,
                          .mode = plan->is_automatic ? DELETION_AUTOMATIC : DELETION_REQUESTED,
                          .now_ms = run->now_ms};
    run->former = keep_scope_former(run->scope);
    judge_tags(run);
    others_release(run);
    deletion_release(&run->deletion);
    keep_place(plan, run->last);
    return run->is_found;
}

void retention_plan_repository(struct catalog_txn *txn, uint64_t now_ms, struct bytes repository,
                               struct retention_plan *plan, plan_visit visit, void *data)
{
    struct retention_scope *scope = memory_alloc(sizeof *scope);

    keep_scope_read(txn, plan->new_name.size > 0 ? plan->new_name : repository, &plan->drafts,
                    scope);
    scope->repository = repository; /* The images are still there. */
    for (size_t i = 0; i < scope->n && !is_over(plan); i++) {
        struct rule_run run = {.plan = plan,
                               .txn = txn,
                               .repository = repository,
                               .now_ms = now_ms,
                               .scope = scope,
                               .rule = &scope->rules[i],
                               .visit = visit,
                               .data = data};

        if (!run.rule->keeps_all) {
            (void)visit_removals(&run, false);
        }
    }
    free(scope);
}

/* --- all repositories ------------------------------------------------------------------------- */

/* The repository patterns of the rules that a walk applies. Matching a name with them costs far
 * less than reading all rules for it. Borrowed from the rules. */
struct patterns {
    struct bytes globs[(RETENTION_RULES_MAX + 1) * KEEP_PATTERNS_MAX];
    size_t n;
    struct bytes prefix; /* All names that they match begin with it. */
};

static void patterns_add(struct patterns *patterns, const struct retention_rule *rule)
{
    struct bytes glob;

    NAME_FOR_EACH (glob, rule->repositories) {
        CHECK(patterns->n < sizeof patterns->globs / sizeof *patterns->globs);
        if (patterns->n == 0) {
            patterns->prefix = bytes_slice(repository_glob_prefix(glob), 0, NAME_MAX_SIZE);
        }
        while (!bytes_starts_with(glob, patterns->prefix)) {
            patterns->prefix.size--;
        }
        patterns->globs[patterns->n++] = glob;
    }
}

/* The caller frees the result. A draft changes nothing outside its own repositories and those of
 * the rule that it replaces. */
static struct patterns *patterns_read(struct catalog_txn *txn, struct bytes only,
                                      const struct retention_rule *draft)
{
    struct patterns *patterns = memory_alloc(sizeof *patterns);
    struct retention_rule rule;

    patterns->n = 0;
    if (draft != NULL) {
        patterns_add(patterns, draft);
        if (catalog_retention_rule(txn, draft->name, &rule) == OK) {
            patterns_add(patterns, &rule);
        }
        return patterns;
    }
    RETENTION_RULE_FOR_EACH (rule, txn) {
        if (!rule.keeps_all && (only.size == 0 || bytes_equal(only, rule.name))) {
            patterns_add(patterns, &rule);
        }
    }
    return patterns;
}

/* Returns the first repository after last that matches one of the patterns, or an empty name. */
static struct bytes find_concerned(struct catalog_txn *txn, struct bytes last,
                                   const struct patterns *patterns)
{
    struct bytes name;

    if (patterns->n == 0) {
        return BYTES_NONE;
    }
    RECORD_FOR_EACH (name, table_cursor_page(txn, TABLE_REPOSITORIES, patterns->prefix, last),
                     repository_next) {
        for (size_t i = 0; i < patterns->n; i++) {
            if (repository_glob_match(patterns->globs[i], name)) {
                return name;
            }
        }
    }
    return BYTES_NONE;
}

static bool next_repository(struct catalog_txn *txn, struct retention_plan *plan,
                            const struct patterns *patterns)
{
    struct bytes name =
        find_concerned(txn, bytes_of(plan->repository, plan->repository_size), patterns);

    plan->is_inside = name.size > 0;
    if (plan->is_inside) {
        CHECK(name.size <= sizeof plan->repository);
        memcpy(plan->repository, name.data, name.size);
        plan->repository_size = name.size;
        plan->is_resumed = false;
        plan->next_rule = 0;
    }
    return plan->is_inside;
}

bool retention_plan_next(struct catalog_txn *txn, uint64_t now_ms, struct bytes only,
                         struct retention_plan *plan, plan_visit visit, void *data)
{
    struct patterns *patterns;
    struct retention_scope *scope;
    bool is_found = false, is_paused = false;
    size_t n_judged = 0;

    if (plan->draft == NULL && table_count(txn, TABLE_RETENTION_RULES) == 0) {
        return false;
    }
    scope = memory_zero(sizeof *scope);
    patterns = patterns_read(txn, only, plan->draft);
    while (!is_found && !is_paused && !is_over(plan) &&
           (plan->is_inside || next_repository(txn, plan, patterns))) {
        struct bytes repository = bytes_of(plan->repository, plan->repository_size);

        scope->n = 0;
        if (plan->covers_cb == NULL || plan->covers_cb(data, repository)) {
            keep_scope_read(txn, repository, &plan->drafts, scope);
        }
        while (!is_found && plan->next_rule < scope->n) {
            const struct retention_rule *rule = &scope->rules[plan->next_rule++];
            struct rule_run run = {.plan = plan,
                                   .txn = txn,
                                   .repository = repository,
                                   .now_ms = now_ms,
                                   .scope = scope,
                                   .rule = rule,
                                   .visit = visit,
                                   .data = data};

            is_found = !rule->keeps_all && (only.size == 0 || bytes_equal(only, rule->name)) &&
                       visit_removals(&run, plan->is_resumed);
            plan->is_resumed = false;
        }
        plan->is_inside = is_found;
        is_paused = ++n_judged == plan->repositories_max;
    }
    free(patterns);
    free(scope);
    return is_found || is_paused;
}

void retention_plan_resume(struct retention_plan *plan)
{
    PRE(plan->is_inside && plan->next_rule > 0);
    plan->next_rule--;
    plan->is_resumed = true;
}

void retention_plan_seek(struct retention_plan *plan, struct bytes repository, size_t rule_number,
                         struct bytes tag)
{
    PRE(repository.size > 0 && repository.size <= sizeof plan->repository);
    memcpy(plan->repository, repository.data, repository.size);
    plan->repository_size = repository.size;
    plan->is_inside = true;
    plan->next_rule = rule_number;
    keep_place(plan, tag);
    retention_plan_resume(plan);
}

void retention_plan_release(struct retention_plan *plan)
{
    forget_ranks(plan);
    free(plan->proof);
    *plan = (struct retention_plan){.is_over = plan->is_over};
}

/* --- the proof -------------------------------------------------------------------------------- */

static int compare_names(const void *a, const void *b)
{
    return bytes_compare(*(const struct bytes *)a, *(const struct bytes *)b);
}

/* names has room for twice RETENTION_VERSIONS_MAX. */
static void prove_versions(const struct version_ranks *ranks, struct bytes *names,
                           struct retention_batch *batch)
{
    size_t n = 0;

    for (size_t i = 0; i < batch->n_tags; i++) {
        size_t end = n + version_ranks_proof(ranks, batch->tags[i].name, names + n), before = n;

        for (size_t k = before; k < end; k++) {
            if (bsearch(&names[k], names, before, sizeof *names, compare_names) == NULL) {
                names[n++] = names[k];
            }
        }
        if (n > RETENTION_VERSIONS_MAX) {
            n = before;
            batch->n_tags = i;
        } else if (n > before) {
            qsort(names, n, sizeof *names, compare_names);
        }
    }
    batch->versions = names;
    batch->n_versions = n;
}

void retention_plan_prove(struct retention_plan *plan, struct retention_batch *batch)
{
    if (plan->proof == NULL) {
        plan->proof =
            memory_alloc_array(KEEP_COUNT_MAX + 2 * RETENTION_VERSIONS_MAX, sizeof *plan->proof);
    }
    batch->repository = bytes_of(plan->repository, plan->repository_size);
    batch->rule = bytes_of_string(plan->rule);
    batch->changed_ms = plan->changed_ms;
    for (size_t i = 0; i < plan->n_newest; i++) {
        plan->proof[i] = name_of(&plan->newest[i]);
    }
    batch->newest = plan->proof;
    batch->n_newest = plan->n_newest;
    prove_versions(&plan->bounds.versions, plan->proof + KEEP_COUNT_MAX, batch);
}

/* --- explaining one tag ----------------------------------------------------------------------- */

static void say_no_rule(struct catalog_txn *txn, struct bytes repository, struct bytes tag,
                        struct retention_reason *out)
{
    struct write_rule write;

    catalog_write_rule(txn, repository, &write);
    if (write.mode == WRITE_REMOTE) {
        explain(&out->why, "it belongs to a remote, which evicts images when it runs out of space");
    } else if (attachment_tag_is(tag)) {
        explain(&out->why, "it is kept as long as the image that it belongs to");
    } else if (write.mode == WRITE_PROMOTION_ONLY) {
        explain(&out->why,
                "no rule matches it: in a promotion-only repository, a rule applies only if it "
                "specifies the stage " BYTES_FMT,
                BYTES_ARG(write.stage));
    } else {
        explain(&out->why, "no rule matches it");
    }
}

static void explain_rule(struct rule_run *run, struct bytes tag, const struct tag_record *record,
                         struct retention_reason *out)
{
    rank(run);
    snprintf(out->rule, sizeof out->rule, BYTES_FMT, BYTES_ARG(run->rule->name));
    run->former = keep_scope_former(run->scope);
    out->stays = wants(run, tag, record, &out->why, &out->until_ms);
    others_release(run);
    retention_plan_release(run->plan);
    if (!out->stays) {
        explain(&out->why, "%sthe rule no longer keeps it, and nothing else needs it",
                keep_cannot_rank(run->scope, run->rule, tag) ? "it is not a version, " : "");
    }
}

enum error retention_explain(struct catalog_txn *txn, struct bytes repository, struct bytes tag,
                             uint64_t now_ms, struct retention_reason *out)
{
    struct tag_record record;
    enum error error = catalog_tag(txn, repository, tag, &record);
    struct retention_scope *scope;
    struct reason protection_why;
    struct retention_plan plan = {.is_over = NULL};
    struct rule_run run = {.plan = &plan, .txn = txn, .repository = repository, .now_ms = now_ms};

    *out = (struct retention_reason){.stays = true};
    if (error != OK) {
        return error;
    }
    scope = memory_zero(sizeof *scope);
    keep_scope_read(txn, repository, NULL, scope);
    run.scope = scope;
    run.rule = attachment_tag_is(tag) ? NULL : keep_scope_rule(scope, tag, &record.digest);
    if (run.rule == NULL) {
        say_no_rule(txn, repository, tag, out);
    } else {
        explain_rule(&run, tag, &record, out);
    }
    out->end_ms = tag_end_of(txn, repository, tag);
    if (!out->stays || out->end_ms != 0) {
        struct deletion deletion = {.txn = txn,
                                    .deleter = out->stays ? DELETER_EXPIRY : DELETER_RULE,
                                    .mode = DELETION_REQUESTED,
                                    .now_ms = now_ms};

        if (deletion_decide(&deletion, repository, tag, &record.digest, &protection_why).reason !=
            KEEP_REASON_NONE) {
            out->stays = true;
            out->why = protection_why;
            out->until_ms = 0;
        }
        deletion_release(&deletion);
    }
    free(scope);
    return OK;
}
