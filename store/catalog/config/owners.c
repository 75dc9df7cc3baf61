#include "store/catalog/config/owners.h"

#include "base/assert.h"
#include "base/json.h"
#include "base/pack.h"
#include "base/text/name.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/command.h"
#include "store/catalog/glob_check.h"
#include "store/catalog/name.h"
#include "store/catalog/stage_rules.h"
#include "store/catalog/table.h"

static const struct {
    const char *noun;
    enum table table; /* It has a record under the name of each setting, except for pipelines. */
} kinds[] = {
    [OWNED_GROUP] = {"group", TABLE_GROUPS},
    [OWNED_ROBOT] = {"robot", TABLE_ROBOTS},
    [OWNED_WEBHOOK] = {"webhook", TABLE_WEBHOOKS},
    [OWNED_RETENTION] = {"retention", TABLE_RETENTION_RULES},
    [OWNED_EXCEPTION] = {"exception", TABLE_EXCEPTIONS},
    [OWNED_PIPELINE] = {"pipeline", TABLE_RULES},
};

const char *owned_noun(enum owned_kind kind)
{
    PRE(kind != OWNED_NONE && kind <= OWNED_PIPELINE);
    return kinds[kind].noun;
}

enum owned_kind owned_kind_of_table(enum table table)
{
    for (enum owned_kind kind = OWNED_GROUP; kind <= OWNED_PIPELINE; kind++) {
        if (kinds[kind].table == table) {
            return kind;
        }
    }
    return OWNED_NONE;
}

bool owned_exists(struct catalog_txn *txn, enum owned_kind kind, struct bytes name)
{
    struct table_key first;
    struct bytes value;

    if (kind == OWNED_PIPELINE) {
        return pipeline_name_is_valid(name) &&
               table_first_key(stage_rule_cursor(txn, name), &first);
    }
    return kind != OWNED_NONE && name.size > 0 && name.size <= NAME_MAX_SIZE &&
           table_get(txn, kinds[kind].table, name, &value) == OK;
}

enum owned_kind owned_subject(struct bytes subject, struct bytes *name)
{
    const struct bytes prefix = BYTES_LITERAL(SUBJECT_GROUP);
    bool is_group = bytes_starts_with(subject, prefix);

    *name = bytes_slice(subject, is_group ? prefix.size : 0, subject.size);
    return is_group ? OWNED_GROUP : OWNED_ROBOT;
}

/* --- stored owners ---------------------------------------------------------------------------- */

static json_t *owner_json(struct bytes owner)
{
    return owner.size > 0 ? json_pack("{s:o}", "owner", json_of_text(owner)) : NULL;
}

void owner_store(const struct command_context *context, const struct ownership *ownership)
{
    struct bytes former = catalog_owner(context->txn, ownership->kind, ownership->name);
    json_t *object, *before, *after;

    if (bytes_equal(former, ownership->owner)) {
        return;
    }
    object = json_sprintf("%s " BYTES_FMT, owned_noun(ownership->kind), BYTES_ARG(ownership->name));
    before = owner_json(former);
    after = owner_json(ownership->owner);
    owner_table_put(context->txn, ownership);
    audit_append_change(context,
                        before == NULL  ? "owner.added"
                        : after == NULL ? "owner.removed"
                                        : "owner.changed",
                        json_bytes(object), before, after);
    json_decref(object);
    json_decref(before);
    json_decref(after);
}

/* --- stated owners: one [kind, name, owner] after the other ----------------------------------- */

void owners_state(struct buffer *owners, enum owned_kind kind, struct bytes name,
                  struct bytes owner)
{
    pack_array(owners, 3);
    pack_uint(owners, kind);
    pack_string(owners, name);
    pack_string(owners, owner);
}

bool owners_next(struct unpacker *in, struct ownership *out)
{
    uint64_t kind;

    if (in->rest.size == 0) {
        return false;
    }
    unpack_array_of(in, 3);
    kind = unpack_uint(in);
    out->kind = kind <= OWNED_PIPELINE ? (enum owned_kind)kind : OWNED_NONE;
    out->name = unpack_string(in, SIZE_MAX);
    out->owner = unpack_string(in, SIZE_MAX);
    return unpack_status(in) == OK;
}

bool owner_is_stated(const struct command_context *context, enum owned_kind kind, struct bytes name,
                     struct bytes *owner)
{
    struct ownership stated;
    struct unpacker in;
    bool is_stated = false;

    unpack_start(&in, context->owners);
    while (owners_next(&in, &stated)) {
        if (stated.kind == kind && bytes_equal(stated.name, name)) {
            *owner = stated.owner;
            is_stated = true;
        }
    }
    return is_stated;
}

enum error owner_check_form(struct bytes owner, struct reason *why)
{
    struct reason advice;

    return owner.size == 0 || glob_check_can_match(owner, &advice) == OK
               ? OK
               : fail(why, ERROR_INVALID,
                      "an owner must be a pattern of repositories, such as */shop/**");
}
