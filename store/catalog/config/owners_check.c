#include "store/catalog/config/owners_check.h"

#include "base/pack.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/access/places.h"
#include "store/catalog/access/robots.h"
#include "store/catalog/catalog_state.h"
#include "store/catalog/command.h"
#include "store/catalog/config/leads.h"
#include "store/catalog/config/owners.h"
#include "store/catalog/keys.h"
#include "store/catalog/table.h"
#include "store/catalog/undo.h"

/* --- what pipelines list ---------------------------------------------------------------------- */

static struct bytes owner_after(const struct command_context *context, enum owned_kind kind,
                                struct bytes name)
{
    struct bytes owner = catalog_owner(context->txn, kind, name);

    (void)owner_is_stated(context, kind, name, &owner);
    return owner;
}

enum error owners_check_listing(const struct command_context *context, struct bytes pipeline,
                                struct bytes subject, struct reason *why)
{
    struct bytes name;
    enum owned_kind kind = owned_subject(subject, &name);
    struct bytes owner = owner_after(context, kind, name);

    if (owner.size == 0 || bytes_equal(owner, owner_after(context, OWNED_PIPELINE, pipeline))) {
        return OK;
    }
    return fail(why, ERROR_DENIED,
                "pipeline " BYTES_FMT " would list %s " BYTES_FMT
                ", which has another owner, whose leads control it: list only robots and groups "
                "that have the pipeline's owner, or none",
                BYTES_ARG(pipeline), owned_noun(kind), BYTES_ARG(name));
}

/* The stated owners must be stored already. */
static void check_places(const struct command_context *context, struct outcome *outcome)
{
    struct command_context settled = *context;
    struct place place;

    settled.owners = BYTES_NONE;
    PLACE_FOR_EACH(place, context->txn, BYTES_NONE)
    {
        outcome->error =
            owners_check_listing(&settled, place.pipeline, place.subject, &outcome->why);
        if (outcome->error != OK) {
            return;
        }
    }
}

static bool may_break_listing(struct catalog_txn *txn, const struct ownership *changed)
{
    struct group_subject text;

    return changed->kind == OWNED_PIPELINE ||
           (changed->kind == OWNED_ROBOT && subject_has_place(txn, changed->name)) ||
           (changed->kind == OWNED_GROUP &&
            subject_has_place(txn, subject_of_group(changed->name, &text)));
}

/* --- deleted settings ------------------------------------------------------------------------- */

/* Returns true if the command has written the stages of a pipeline. */
static bool forget_deleted(const struct command_context *context)
{
    const struct undo *undo = &context->txn->catalog->undo;
    struct undo_change change;
    bool has_stages = false;

    for (size_t end = undo->changes.size; undo_change_at(undo, end, &change); end = change.start) {
        enum owned_kind kind = owned_kind_of_table(change.table);
        struct table_key name;

        if (kind == OWNED_NONE) {
            continue;
        }
        name = key_of_name(kind == OWNED_PIPELINE ? key_take_name(&change.key) : change.key);
        has_stages |= kind == OWNED_PIPELINE;
        if (!owned_exists(context->txn, kind, table_key_view(&name))) {
            owner_store(context, &(struct ownership){kind, table_key_view(&name), BYTES_NONE});
        }
    }
    return has_stages;
}

/* --- stated owners ---------------------------------------------------------------------------- */

/* Returns true if the owner has changed. A setting that only waits for a vote does not exist: its
 * owner waits with it (promotion/changes/vote.h). */
static bool take_stated(const struct command_context *context, const struct ownership *stated,
                        struct outcome *outcome)
{
    struct bytes former = catalog_owner(context->txn, stated->kind, stated->name);

    outcome->error = owner_check_form(stated->owner, &outcome->why);
    if (outcome->error != OK || !owned_exists(context->txn, stated->kind, stated->name) ||
        bytes_equal(former, stated->owner)) {
        return false;
    }
    if (context->is_delegated) {
        return lead_refuse(outcome, stated->kind, stated->name, "it would get another owner");
    }
    if (stated->kind == OWNED_GROUP && bytes_equal_string(stated->name, SUBJECT_ANONYMOUS)) {
        (void)outcome_fail(outcome, ERROR_INVALID, SUBJECT_ANONYMOUS " cannot have an owner");
        return false;
    }
    if (stated->kind == OWNED_ROBOT && former.size > 0) {
        robot_end_keys(context, stated->name);
    }
    owner_store(context, stated);
    return true;
}

void owners_check(const struct command_context *context, struct outcome *outcome)
{
    struct ownership stated;
    struct unpacker in;
    bool must_check_places;

    if (context->owners.size == 0 && table_count(context->txn, TABLE_SETTING_OWNERS) == 0) {
        return;
    }
    must_check_places = forget_deleted(context);
    unpack_start(&in, context->owners);
    while (outcome->error == OK && owners_next(&in, &stated)) {
        if (take_stated(context, &stated, outcome)) {
            must_check_places |= may_break_listing(context->txn, &stated);
        }
    }
    if (outcome->error == OK && body_check(&in, outcome) && must_check_places) {
        check_places(context, outcome);
    }
}
