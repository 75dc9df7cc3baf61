#include "store/catalog/content/reserved_names.h"

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/content/rules.h"
#include "store/catalog/level.h"
#include "store/catalog/matching.h"
#include "store/catalog/name.h"
#include "store/catalog/stage_rule_index.h"
#include "store/catalog/stage_rules.h"
#include "store/catalog/table.h"

static bool is_of_gated_stage(const struct stage_rule *rule)
{
    return rule->mode == WRITE_PROMOTION_ONLY && rule->stage.size > 0;
}

static bool is_below(struct bytes pattern, struct bytes repository)
{
    for (size_t i = 0; i < repository.size; i++) {
        if (repository.data[i] == '/' &&
            repository_glob_match(pattern, bytes_slice(repository, 0, i))) {
            return true;
        }
    }
    return false;
}

static bool has_owner(struct catalog_txn *txn, struct bytes repository)
{
    struct write_rule rule;

    catalog_write_rule(txn, repository, &rule);
    return rule.pipeline.size > 0 || rule.remote.size > 0;
}

/* The index selects rules by the start of their pattern, so it also has those for the beginning of
 * a name. */
bool name_is_reserved(struct catalog_txn *txn, struct bytes repository, struct stage_rule *stage)
{
    struct stage_rule rule;

    RECORD_FOR_EACH (rule, stage_rule_index_cursor(txn, repository), stage_rule_next) {
        if (is_of_gated_stage(&rule) && is_below(rule.pattern, repository)) {
            if (stage != NULL) {
                *stage = rule;
            }
            return catalog_level(txn) >= LEVEL_12 && !has_owner(txn, repository);
        }
    }
    return false;
}

enum error reserved_name_check(struct catalog_txn *txn, struct bytes repository, struct reason *why)
{
    struct stage_rule rule;

    if (!name_is_reserved(txn, repository, &rule)) {
        return OK;
    }
    return fail(why, ERROR_DENIED,
                "the name " BYTES_FMT " is reserved, because it is below " BYTES_FMT
                ", the promotion-only stage " BYTES_FMT " of pipeline " BYTES_FMT
                ": use another name",
                BYTES_ARG(repository), BYTES_ARG(rule.pattern), BYTES_ARG(rule.stage),
                BYTES_ARG(rule.pipeline));
}

/* Returns false if visit did. A name below several stages is visited for the first of them. */
static bool visit_below(struct catalog_txn *txn, const struct stage_rule *rule, struct bytes glob,
                        reserved_name_visit visit, void *data)
{
    struct stage_rule first;
    struct bytes repository;

    REPOSITORY_FOR_EACH_MATCH (repository, txn, glob) {
        if (name_is_reserved(txn, repository, &first) &&
            bytes_equal(first.pattern, rule->pattern) && !visit(data, repository, rule)) {
            return false;
        }
    }
    return true;
}

void reserved_names_in_use(struct catalog_txn *txn, reserved_name_visit visit, void *data)
{
    struct stage_rule rule;
    struct buffer glob;

    buffer_init(&glob, NAME_MAX_SIZE + sizeof "/**");
    STAGE_RULE_FOR_EACH (rule, txn) {
        buffer_clear(&glob);
        buffer_print(&glob, BYTES_FMT "/**", BYTES_ARG(rule.pattern));
        if (is_of_gated_stage(&rule) && !visit_below(txn, &rule, buffer_view(&glob), visit, data)) {
            break;
        }
    }
    buffer_release(&glob);
}
