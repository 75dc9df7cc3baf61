#include "store/catalog/config/lead_nesting.h"

#include "store/catalog/access/groups.h"
#include "store/catalog/access/keys.h"
#include "store/catalog/access/pattern_rights.h"
#include "store/catalog/catalog_state.h"
#include "store/catalog/command.h"
#include "store/catalog/config/leads.h"
#include "store/catalog/config/team_reading.h"
#include "store/catalog/name.h"
#include "store/catalog/name_set.h"
#include "store/catalog/table.h"
#include "store/catalog/undo.h"

#include <stdlib.h>

static bool actor_audits(const void *data, struct bytes pattern)
{
    const struct command_context *context = data;
    unsigned actions = pattern_rights_of_subject(context->txn, context->actor, pattern);
    struct login_key key;

    if (catalog_key(context->txn, context->key, &key) == OK && key.limits.size > 0) {
        actions &= pattern_rights_of_grants(key.limits, pattern);
    }
    return (actions & ACTION_AUDIT) != 0;
}

/* The groups in one of the actor's teams were judged when they entered it. */
static bool actor_reads_all_in(const struct command_context *context, struct bytes outermost)
{
    struct catalog_txn *txn = context->txn;
    struct names groups = {.n = 0}, own = {.n = 0};
    bool reads = true;

    subject_groups(txn, context->actor, &own);
    names_add(&groups, outermost);
    for (size_t i = 0; i < groups.n && reads; i++) {
        struct bytes name = names_at(&groups, i), member, inner;
        struct group_record group;

        if (actor_leads(context, catalog_owner(txn, OWNED_GROUP, name)) ||
            catalog_group(txn, name, &group) != OK) {
            continue;
        }
        reads = team_reads(txn, OWNED_GROUP, name, actor_audits, context);
        for (size_t k = 0; k < own.n && !reads; k++) {
            reads = bytes_equal(names_at(&own, k), name);
        }
        NAME_FOR_EACH (member, group.members) {
            if (owned_subject(member, &inner) == OWNED_GROUP) {
                names_add(&groups, inner);
            }
        }
    }
    free(groups.more);
    free(own.more);
    return reads;
}

/* change: a record of TABLE_MEMBERSHIPS that a command about this group has changed. */
static bool was_in(const struct undo_change *change, struct bytes group)
{
    struct bytes listing;

    NAME_FOR_EACH (listing, change->existed ? change->old : BYTES_NONE) {
        if (bytes_equal(listing, group)) {
            return true;
        }
    }
    return false;
}

bool lead_may_nest_groups(const struct command_context *context, const struct ownership *group,
                          size_t start, struct outcome *outcome)
{
    const struct undo *undo = &context->txn->catalog->undo;
    struct undo_change change;
    struct bytes inner;

    for (size_t end = undo->changes.size; end > start && undo_change_at(undo, end, &change);
         end = change.start) {
        if (change.table == TABLE_MEMBERSHIPS && owned_subject(change.key, &inner) == OWNED_GROUP &&
            !bytes_equal(inner, group->name) && !was_in(&change, group->name) &&
            !actor_reads_all_in(context, inner)) {
            return lead_refuse(outcome, group->kind, group->name,
                               "you may not read its new member " BYTES_FMT
                               ", or a group within that",
                               BYTES_ARG(change.key));
        }
    }
    return true;
}
