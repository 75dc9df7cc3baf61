#include "store/catalog/sites.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/apply.h"
#include "store/catalog/command.h"
#include "store/catalog/member_labels.h"
#include "store/catalog/members.h"
#include "store/catalog/newcomers.h"
#include "store/catalog/placement.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"

#include <stdio.h>

/* --- TABLE_SITES: name -> [is_standby, copies, stale_for_ms] ---------------------------------- */

void site_record_unpack(struct bytes name, struct bytes value, struct site_record *out)
{
    struct unpacker in;

    out->name = name;
    unpack_start(&in, value);
    unpack_array_of(&in, 3);
    out->is_standby = unpack_bool(&in);
    out->copies = (unsigned)unpack_uint(&in);
    out->stale_for_ms = unpack_uint(&in);
    record_check(&in, TABLE_SITES);
}

bool site_next(struct table_cursor *cursor, struct site_record *out)
{
    if (!table_cursor_next(cursor)) {
        return false;
    }
    site_record_unpack(cursor->key, cursor->value, out);
    return true;
}

/* The name must not be borrowed from the transaction. */
static void site_store(struct catalog_txn *txn, const struct site_record *site)
{
    struct buffer value;

    if (!site->is_standby && !site_has_settings(site) && replays_below(txn, LEVEL_9)) {
        (void)!table_delete(txn, TABLE_SITES, site->name); /* It may never have had a record. */
        return;
    }
    buffer_init(&value, 64);
    pack_array(&value, 3);
    pack_bool(&value, site->is_standby);
    pack_uint(&value, site->copies);
    pack_uint(&value, site->stale_for_ms);
    CHECK(buffer_status(&value) == OK);
    table_put(txn, TABLE_SITES, site->name, buffer_view(&value));
    buffer_release(&value);
}

void catalog_active_site(struct catalog_txn *txn, struct site_record *out)
{
    struct member_record member;
    struct bytes value;

    *out = (struct site_record){.name = BYTES_LITERAL(SITE_DEFAULT)};
    MEMBER_FOR_EACH (member, txn) {
        if (!member.labels.is_standby) {
            out->name = member_site(&member.labels);
        }
    }
    if (table_get(txn, TABLE_SITES, out->name, &value) == OK) {
        site_record_unpack(out->name, value, out);
    }
}

bool catalog_standby_site(struct catalog_txn *txn, struct site_record *out)
{
    struct site_record site;

    if (table_count(txn, TABLE_SITES) == 0) {
        return false;
    }
    SITE_FOR_EACH(site, txn)
    {
        if (site.is_standby) {
            *out = site;
            return true;
        }
    }
    return false;
}

enum error catalog_site(struct catalog_txn *txn, struct bytes name, struct site_record *out)
{
    if (!catalog_standby_site(txn, out) || !bytes_equal(out->name, name)) {
        catalog_active_site(txn, out);
    }
    return bytes_equal(out->name, name) ? OK : ERROR_NOT_FOUND;
}

bool catalog_member_is_standby(struct catalog_txn *txn, uint64_t id)
{
    struct member_record member;

    return table_count(txn, TABLE_SITES) > 0 && catalog_member(txn, id, &member) == OK &&
           member.labels.is_standby;
}

/* --- members and roles ------------------------------------------------------------------------ */

bool site_admit(struct catalog_txn *txn, struct bytes name, struct member_labels *labels,
                struct outcome *outcome)
{
    struct site_record site, active;
    bool has_standby = catalog_standby_site(txn, &site);

    catalog_active_site(txn, &active);
    if (name.size == 0 && has_standby && !bytes_equal_string(active.name, SITE_DEFAULT) &&
        !replays_below(txn, LEVEL_9)) {
        (void)outcome_fail(outcome, ERROR_INVALID,
                           "say where this machine is, with --site or join.site: the cluster has "
                           "the active site " BYTES_FMT " and the standby site " BYTES_FMT,
                           BYTES_ARG(active.name), BYTES_ARG(site.name));
        return false;
    }
    if (name.size == 0) {
        name = has_standby ? BYTES_LITERAL(SITE_DEFAULT) : active.name;
    }
    if (catalog_site(txn, name, &site) != OK) {
        (void)outcome_fail(outcome, ERROR_INVALID,
                           "the cluster has no site " BYTES_FMT "; its active site is " BYTES_FMT
                           ": specify a site of `caisson site list` with --site, or first run "
                           "`caisson site create`",
                           BYTES_ARG(name), BYTES_ARG(active.name));
        return false;
    }
    labels->site = site.name;
    labels->is_standby = site.is_standby;
    return true;
}

bool site_may_be_renamed(struct catalog_txn *txn)
{
    struct site_record active, standby;

    catalog_active_site(txn, &active);
    return table_count(txn, TABLE_MEMBERS) == 1 && !catalog_standby_site(txn, &standby) &&
           !site_has_settings(&active);
}

/* Names that are borrowed from the transaction do not survive its changes. */
static void keep_name(struct site_record *site, char name[SITE_NAME_MAX + 1])
{
    snprintf(name, SITE_NAME_MAX + 1, BYTES_FMT, BYTES_ARG(site->name));
    site->name = bytes_of_string(name);
}

void sites_exchange_roles(const struct command_context *context)
{
    char names[2][SITE_NAME_MAX + 1];
    struct site_record sites[2];
    struct member_record each, member;

    catalog_active_site(context->txn, &sites[0]);
    CHECK(catalog_standby_site(context->txn, &sites[1]));
    keep_name(&sites[0], names[0]);
    keep_name(&sites[1], names[1]);
    for (size_t i = 0; i < 2; i++) {
        sites[i].is_standby = !sites[i].is_standby;
        site_store(context->txn, &sites[i]);
    }
    MEMBER_FOR_EACH (each, context->txn) {
        /* The strings in each are invalid after the first change. */
        CHECK(catalog_member(context->txn, each.id, &member) == OK);
        member.labels.is_standby = !member.labels.is_standby;
        member_store(context->txn, &member);
    }
}

/* --- site.put: [name, copies, stale_for_ms] --------------------------------------------------- */

void command_site_put(struct buffer *out, const struct command_id *id, struct bytes actor,
                      const struct site_record *site)
{
    command_begin(out, COMMAND_SITE_PUT, id, actor);
    pack_array(out, 3);
    pack_string(out, site->name);
    pack_uint(out, site->copies);
    pack_uint(out, site->stale_for_ms);
}

void apply_site_put(const struct command_context *context, struct unpacker *body,
                    struct outcome *outcome)
{
    struct site_record site, old;
    uint64_t copies;

    unpack_array_of(body, 3);
    site.name = unpack_string(body, SITE_NAME_MAX);
    copies = unpack_uint(body);
    site.stale_for_ms = unpack_uint(body);
    if (!body_check(body, outcome)) {
        return;
    }
    outcome->error = site_name_check(site.name, &outcome->why);
    if (outcome->error != OK) {
        return;
    }
    if (copies > COPIES_MAX || site.stale_for_ms > SITE_STALE_FOR_MAX_MS) {
        (void)outcome_fail(outcome, ERROR_INVALID,
                           "a site can have at most %u copies, and a stale_for of at most 30d",
                           COPIES_MAX);
        return;
    }
    site.copies = (unsigned)copies;
    if (catalog_site(context->txn, site.name, &old) == OK) {
        site.is_standby = old.is_standby;
    } else if (catalog_standby_site(context->txn, &old)) {
        (void)outcome_fail(outcome, ERROR_TOO_LARGE,
                           "a cluster can have one standby site, and already has " BYTES_FMT
                           ": for further places, use registries of their own with mirrors",
                           BYTES_ARG(old.name));
        return;
    } else {
        site.is_standby = true;
    }
    site_store(context->txn, &site);
}

/* --- site.delete: [name], site.switch-over: [name] -------------------------------------------- */

static void command_with_name(struct buffer *out, enum command_kind kind,
                              const struct command_id *id, struct bytes actor, struct bytes name)
{
    command_begin(out, kind, id, actor);
    pack_array(out, 1);
    pack_string(out, name);
}

void command_site_delete(struct buffer *out, const struct command_id *id, struct bytes actor,
                         struct bytes name)
{
    command_with_name(out, COMMAND_SITE_DELETE, id, actor, name);
}

void command_site_switch_over(struct buffer *out, const struct command_id *id, struct bytes actor,
                              struct bytes name)
{
    command_with_name(out, COMMAND_SITE_SWITCH_OVER, id, actor, name);
}

/* The name in out is borrowed from the body. */
static bool read_named_site(const struct command_context *context, struct unpacker *body,
                            struct site_record *out, struct outcome *outcome)
{
    struct bytes name;

    unpack_array_of(body, 1);
    name = unpack_string(body, SITE_NAME_MAX);
    if (!body_check(body, outcome)) {
        return false;
    }
    if (catalog_site(context->txn, name, out) != OK) {
        (void)outcome_fail(outcome, ERROR_NOT_FOUND,
                           "there is no site " BYTES_FMT ": see `caisson site list`",
                           BYTES_ARG(name));
        return false;
    }
    out->name = name;
    return true;
}

void apply_site_delete(const struct command_context *context, struct unpacker *body,
                       struct outcome *outcome)
{
    struct member_record member;
    struct site_record site;

    if (!read_named_site(context, body, &site, outcome)) {
        return;
    }
    MEMBER_FOR_EACH (member, context->txn) {
        if (member.labels.is_standby == site.is_standby) {
            (void)outcome_fail(outcome, ERROR_BUSY,
                               "the site " BYTES_FMT " still has the node " BYTES_FMT ": %s",
                               BYTES_ARG(site.name), BYTES_ARG(member.name),
                               site.is_standby ? "delete its nodes first with `caisson node delete`"
                                               : "the active site cannot be deleted");
            return;
        }
    }
    CHECK(table_delete(context->txn, TABLE_SITES, site.name) == OK);
}

void apply_site_switch_over(const struct command_context *context, struct unpacker *body,
                            struct outcome *outcome)
{
    uint64_t voters[MEMBERS_MAX];
    struct site_record site;

    if (!read_named_site(context, body, &site, outcome) || !site.is_standby) {
        return;
    }
    sites_exchange_roles(context);
    if (catalog_established_voters(context->txn, voters) == 0) {
        (void)outcome_fail(outcome, ERROR_BUSY,
                           "the site " BYTES_FMT " has no node that could vote: join nodes to it "
                           "with `caisson cluster join --site " BYTES_FMT "`",
                           BYTES_ARG(site.name), BYTES_ARG(site.name));
    }
}
