#include "store/catalog/config/overlaps.h"

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/catalog_state.h"
#include "store/catalog/command.h"
#include "store/catalog/content/renames.h"
#include "store/catalog/keys.h"
#include "store/catalog/name.h"
#include "store/catalog/remotes/remotes.h"
#include "store/catalog/replay.h"
#include "store/catalog/stage_rules.h"
#include "store/catalog/table.h"
#include "store/catalog/undo.h"

/* --- kinds of names --------------------------------------------------------------------------- */

static bool remote_is_leaving(struct catalog_txn *, struct bytes name, struct bytes value)
{
    struct remote_record remote;

    remote_unpack(name, value, &remote);
    return remote.is_ending;
}

static bool alias_is_over(struct catalog_txn *txn, struct bytes name, struct bytes value)
{
    struct alias alias;

    alias_unpack(name, value, &alias);
    return alias_has_ended(txn, &alias);
}

/* Everything that answers for names of repositories. The keys of its table are the names. */
static const struct name_kind {
    enum table table;
    const char *noun, *remedy;
    /* Can the pattern match a name that it answers for? */
    bool (*meets)(struct bytes pattern, struct bytes name);
    /* Is the record only a remainder that will never answer again? NULL: none is. */
    bool (*is_over)(struct catalog_txn *txn, struct bytes name, struct bytes value);
} name_kinds[] = {
    {TABLE_VIRTUALS, "virtual repository", "caisson virtual delete", repository_glob_reaches, NULL},
    {TABLE_REMOTES, "remote", "caisson remote delete", repository_glob_reaches, remote_is_leaving},
    {TABLE_ALIASES, "alias", "caisson alias delete", repository_glob_match, alias_is_over},
};
constexpr size_t NAME_KINDS_N = sizeof name_kinds / sizeof name_kinds[0];

/* --- finding overlaps ------------------------------------------------------------------------- */

/* Is the record one of a name that the rule's pattern can match? If so, describe it in *out. */
static bool is_overlap(const struct table_cursor *row, const struct name_kind *kind,
                       const struct stage_rule *rule, struct overlap *out)
{
    if (!kind->meets(rule->pattern, row->key) ||
        (kind->is_over != NULL && kind->is_over(row->txn, row->key, row->value))) {
        return false;
    }
    *out = (struct overlap){kind->noun, kind->remedy, kind->table, row->key, *rule};
    return true;
}

void catalog_overlaps(struct catalog_txn *txn, catalog_visit_overlap visit, void *data)
{
    struct overlap overlap;
    struct stage_rule rule;

    STAGE_RULE_FOR_EACH (rule, txn) {
        for (size_t i = 0; i < NAME_KINDS_N && rule.mode == WRITE_PROMOTION_ONLY; i++) {
            TABLE_FOR_EACH (row, txn, name_kinds[i].table) {
                if (is_overlap(&row, &name_kinds[i], &rule, &overlap) && !visit(data, &overlap)) {
                    return;
                }
            }
        }
    }
}

/* --- checking commands ------------------------------------------------------------------------ */

/* The levels of members count because the first search is due when the cluster's level rises. */
static bool may_change_overlaps(const struct undo *undo)
{
    struct undo_change change;

    for (size_t end = undo->changes.size; undo_change_at(undo, end, &change); end = change.start) {
        if (change.table == TABLE_RULES || change.table == TABLE_MEMBER_LEVELS) {
            return true;
        }
        for (size_t i = 0; i < NAME_KINDS_N; i++) {
            if (change.table == name_kinds[i].table) {
                return true;
            }
        }
    }
    return false;
}

/* Did the pipeline have this promotion-only pattern before the command? */
static bool rule_is_old(struct catalog_txn *txn, const struct stage_rule *rule)
{
    for (uint64_t i = 0;; i++) {
        struct table_key key = key_of_name(rule->pipeline);
        struct stage_rule old;
        struct bytes value;

        table_key_add_uint(&key, i);
        if (!undo_get_original(&txn->catalog->undo, txn, TABLE_RULES, table_key_view(&key),
                               &value)) {
            return false;
        }
        stage_rule_unpack(table_key_view(&key), value, &old);
        if (old.mode == WRITE_PROMOTION_ONLY && bytes_equal(old.pattern, rule->pattern)) {
            return true;
        }
    }
}

struct checking {
    struct catalog_txn *txn;
    struct outcome *outcome;
    bool has_overlaps;
};

/* An old overlap stops no command: its pipeline may need an urgent change. */
static bool check_visit(void *data, const struct overlap *overlap)
{
    struct checking *checking = data;
    struct catalog_txn *txn = checking->txn;
    const struct stage_rule *rule = &overlap->rule;
    struct bytes value;

    checking->has_overlaps = true;
    if (rule->stage.size == 0) { /* No overlap with receipts is old. */
        (void)outcome_fail(checking->outcome, ERROR_CONFLICT,
                           "the %s " BYTES_FMT " and the receipts of pipeline " BYTES_FMT
                           " would share the name " BYTES_FMT ": rename one of them",
                           overlap->kind, BYTES_ARG(overlap->name), BYTES_ARG(rule->pipeline),
                           BYTES_ARG(rule->pattern));
    } else if (!undo_get_original(&txn->catalog->undo, txn, overlap->table, overlap->name,
                                  &value)) {
        (void)outcome_fail(checking->outcome, ERROR_CONFLICT,
                           "the %s " BYTES_FMT " would overlap stage " BYTES_FMT
                           " of pipeline " BYTES_FMT " (" BYTES_FMT
                           "), which is promotion-only: choose another name",
                           overlap->kind, BYTES_ARG(overlap->name), BYTES_ARG(rule->stage),
                           BYTES_ARG(rule->pipeline), BYTES_ARG(rule->pattern));
    } else if (!rule_is_old(txn, rule)) {
        (void)outcome_fail(checking->outcome, ERROR_CONFLICT,
                           "stage " BYTES_FMT " of pipeline " BYTES_FMT
                           " is promotion-only, but the %s " BYTES_FMT
                           " overlaps its repositories " BYTES_FMT
                           ": choose other repositories, or first run `%s " BYTES_FMT "`",
                           BYTES_ARG(rule->stage), BYTES_ARG(rule->pipeline), overlap->kind,
                           BYTES_ARG(overlap->name), BYTES_ARG(rule->pattern), overlap->remedy,
                           BYTES_ARG(overlap->name));
    }
    return checking->outcome->error == OK;
}

void overlaps_check(const struct command_context *context, struct outcome *outcome)
{
    struct catalog_txn *txn = context->txn;
    struct checking checking = {.txn = txn, .outcome = outcome};

    if (may_change_overlaps(&txn->catalog->undo) && !replays_below(txn, LEVEL_7)) {
        catalog_overlaps(txn, check_visit, &checking);
        stage_rules_note_overlaps(txn, checking.has_overlaps);
    }
}
