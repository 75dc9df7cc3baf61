/* TABLE_RULES: pipeline, position -> [pattern, mode, stage] */

#include "store/catalog/stage_rules.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/pack.h"
#include "store/catalog/keys.h"
#include "store/catalog/matching.h"
#include "store/catalog/name.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"

constexpr unsigned POSITION_SIZE = 9; /* At the end of a key: a NUL and the number. */
/* In TABLE_META: no name of a promotion-only stage is anybody else's. */
#define APART_KEY BYTES_LITERAL("stages-apart")

void stage_rule_unpack(struct bytes key, struct bytes value, struct stage_rule *out)
{
    struct unpacker in;
    uint64_t mode;

    CHECK(key.size > POSITION_SIZE);
    out->pipeline = bytes_slice(key, 0, key.size - POSITION_SIZE);
    unpack_start(&in, value);
    unpack_array_of(&in, 3);
    out->pattern = unpack_string(&in, SIZE_MAX);
    mode = unpack_uint(&in);
    out->stage = unpack_string(&in, SIZE_MAX);
    record_check(&in, TABLE_RULES);
    /* Treat the modes of newer programs as strict. */
    out->mode = mode == WRITE_OPEN || mode == WRITE_REMOTE ? (enum write_mode)mode
                                                           : WRITE_PROMOTION_ONLY;
}

bool stage_rule_next(struct table_cursor *cursor, struct stage_rule *out)
{
    if (!table_cursor_next(cursor)) {
        return false;
    }
    stage_rule_unpack(cursor->key, cursor->value, out);
    return true;
}

struct table_cursor stage_rule_cursor(struct catalog_txn *txn, struct bytes pipeline)
{
    struct table_key prefix = key_of_names(pipeline, BYTES_NONE); /* Ends in the NUL. */

    return table_cursor_under(txn, TABLE_RULES, table_key_view(&prefix));
}

/* Every write asks for its rule, so the other rules are skipped without decoding all fields. */
bool stage_rule_next_near(struct table_cursor *cursor, struct bytes glob, struct stage_rule *out)
{
    while (table_cursor_next(cursor)) {
        struct unpacker in = unpack_items(cursor->value);

        if (repository_globs_may_meet(unpack_string(&in, SIZE_MAX), glob)) {
            stage_rule_unpack(cursor->key, cursor->value, out);
            return true;
        }
    }
    return false;
}

static bool are_apart(struct catalog_txn *txn)
{
    return number_get(txn, TABLE_META, APART_KEY) != 0;
}

bool stage_overrules(struct catalog_txn *txn, struct bytes repository)
{
    struct stage_rule rule;

    if (are_apart(txn) || (txn->is_write && replays_below(txn, LEVEL_7))) {
        return false;
    }
    STAGE_RULE_FOR_EACH_AT (rule, txn, repository) {
        if (rule.mode == WRITE_PROMOTION_ONLY && repository_glob_match(rule.pattern, repository)) {
            return true;
        }
    }
    return false;
}

void stage_rules_note_overlaps(struct catalog_txn *txn, bool has_overlaps)
{
    if (has_overlaps) {
        (void)table_delete(txn, TABLE_META, APART_KEY);
    } else if (!are_apart(txn)) {
        number_put(txn, TABLE_META, APART_KEY, 1);
    }
}
