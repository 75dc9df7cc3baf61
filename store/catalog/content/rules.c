/* Write rules: people may write to some repositories, others change only by promotion. promotion/
 * sets the rules; every command that writes content checks them. */

#include "store/catalog/content/rules.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/pack.h"
#include "store/catalog/content/caches.h"
#include "store/catalog/content/grace.h"
#include "store/catalog/content/repository_record.h"
#include "store/catalog/content/wanted_copies.h"
#include "store/catalog/keys.h"
#include "store/catalog/matching.h"
#include "store/catalog/name.h"
#include "store/catalog/remotes/remotes.h"
#include "store/catalog/stage_rules.h"
#include "store/catalog/table.h"

#include <stdlib.h>

/* Take the next rule into account. Returns true if no later rule can change the result. */
static bool consider(const struct stage_rule *rule, struct bytes repository, struct write_rule *out)
{
    if ((rule->mode == WRITE_OPEN && out->pipeline.size > 0) ||
        !repository_glob_match(rule->pattern, repository)) {
        return false;
    }
    *out =
        (struct write_rule){.mode = rule->mode, .pipeline = rule->pipeline, .stage = rule->stage};
    return rule->mode != WRITE_OPEN;
}

static void consider_remote(struct catalog_txn *txn, struct bytes repository,
                            struct write_rule *out)
{
    struct remote_record remote;

    if (remote_of_repository(txn, repository, &remote)) {
        out->mode = WRITE_REMOTE;
        out->remote = remote.name;
    }
}

void catalog_write_rule(struct catalog_txn *txn, struct bytes repository, struct write_rule *out)
{
    struct stage_rule rule;

    *out = (struct write_rule){.mode = WRITE_OPEN};
    STAGE_RULE_FOR_EACH_AT (rule, txn, repository) {
        if (consider(&rule, repository, out)) {
            break;
        }
    }
    consider_remote(txn, repository, out);
}

/* The index cannot replace this list. It is not available to a transaction that has changed rules,
 * as a bundle with pipelines does, and it does not narrow down patterns that begin with a star. */
struct write_rules write_rules_of(struct catalog_txn *txn, struct bytes glob)
{
    struct write_rules list = {.txn = txn};
    struct stage_rule rule;

    list.rules = memory_alloc_array(table_count(txn, TABLE_RULES) + 1, sizeof *list.rules);
    STAGE_RULE_FOR_EACH_NEAR (rule, txn, glob) {
        list.rules[list.n++] = rule;
    }
    return list;
}

void write_rules_find(const struct write_rules *rules, struct bytes repository,
                      struct write_rule *out)
{
    *out = (struct write_rule){.mode = WRITE_OPEN};
    for (size_t i = 0; i < rules->n; i++) {
        if (consider(&rules->rules[i], repository, out)) {
            break;
        }
    }
    consider_remote(rules->txn, repository, out);
}

void write_rules_release(struct write_rules *rules)
{
    free(rules->rules);
}

bool write_rule_allows_cache(const struct write_rule *rule)
{
    return rule->mode == WRITE_OPEN && rule->pipeline.size == 0;
}

bool write_rule_is_of_receipts(const struct write_rule *rule, struct bytes repository,
                               struct reason *why)
{
    if (rule->mode != WRITE_PROMOTION_ONLY || rule->stage.size > 0) {
        return false;
    }
    reason_set(why,
               "repository " BYTES_FMT " stores the receipts of pipeline " BYTES_FMT
               ", and only the cluster can write to it",
               BYTES_ARG(repository), BYTES_ARG(rule->pipeline));
    return true;
}

bool catalog_same_stage(struct catalog_txn *txn, struct bytes a, struct bytes b)
{
    struct write_rule of_a, of_b;

    catalog_write_rule(txn, a, &of_a);
    catalog_write_rule(txn, b, &of_b);
    return bytes_equal(of_a.pipeline, of_b.pipeline) && bytes_equal(of_a.stage, of_b.stage);
}

static void rules_clear(struct catalog_txn *txn, struct bytes pipeline)
{
    uint64_t i;

    for (i = 0;; i++) {
        struct table_key key = key_of_name(pipeline);

        table_key_add_uint(&key, i);
        if (table_delete(txn, TABLE_RULES, table_key_view(&key)) != OK) {
            return;
        }
    }
}

static bool is_in_force(struct catalog_txn *txn, const struct stage_rule *rule)
{
    struct stage_rule each;

    STAGE_RULE_FOR_EACH_OF (each, txn, rule->pipeline) {
        if (bytes_equal(each.stage, rule->stage) && bytes_equal(each.pattern, rule->pattern)) {
            return true;
        }
    }
    return false;
}

/* Call this while the old rules are in force: existing repositories enter the stage now. */
static void note_arrivals(struct catalog_txn *txn, const struct stage_rule *rule)
{
    struct write_rules rules;
    struct bytes repository;
    struct buffer names; /* Each with a NUL after it. */

    if (is_in_force(txn, rule)) {
        return;
    }
    buffer_init(&names, (size_t)1 << 40);
    rules = write_rules_of(txn, rule->pattern);
    REPOSITORY_FOR_EACH_MATCH (repository, txn, rule->pattern) {
        struct write_rule before;

        write_rules_find(&rules, repository, &before);
        if (!bytes_equal(before.pipeline, rule->pipeline) ||
            !bytes_equal(before.stage, rule->stage)) {
            buffer_append(&names, repository);
            buffer_append_byte(&names, '\0');
        }
    }
    write_rules_release(&rules);
    for (struct bytes rest = buffer_view(&names); rest.size > 0;) {
        repository_enter(txn, key_take_name(&rest), command_stamp(txn));
    }
    buffer_release(&names);
}

void catalog_set_rules(struct catalog_txn *txn, struct bytes pipeline, const struct bytes *patterns,
                       const struct bytes *stages, const enum write_mode *modes, size_t n)
{
    struct buffer value, leaving;
    size_t i;

    PRE(pipeline.size > 0);
    for (i = 0; i < n; i++) {
        note_arrivals(txn, &(struct stage_rule){pipeline, stages[i], patterns[i], modes[i]});
    }
    caches_note_leaving(txn, pipeline, patterns, n, &leaving);
    rules_clear(txn, pipeline);
    for (i = 0; i < n; i++) {
        struct table_key key = key_of_name(pipeline);

        table_key_add_uint(&key, i);
        buffer_init(&value, 64 + patterns[i].size + stages[i].size);
        pack_array(&value, 3);
        pack_string(&value, patterns[i]);
        pack_uint(&value, (uint64_t)modes[i]);
        pack_string(&value, stages[i]);
        CHECK(buffer_status(&value) == OK);
        table_put(txn, TABLE_RULES, table_key_view(&key), buffer_view(&value));
        buffer_release(&value);
    }
    caches_take_freed(txn, &leaving);
    if (table_count(txn, TABLE_CACHES) > 0) {
        copies_recount(txn); /* A stage is never a cache, even if its name matches one's pattern. */
    }
}
