#include "node/events/audit_owners.h"

#include "base/bytes.h"
#include "base/json.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/config/owners.h"
#include "store/catalog/name.h"
#include "store/catalog/owner_table.h"
#include "store/catalog/table.h"

#include <stdio.h>

constexpr uint64_t LOOK_BACK_MAX = 100'000; /* Records. It bounds the work of one request. */

static json_t *document_of(struct bytes text)
{
    return text.size > 0 ? json_loadb((const char *)text.data, text.size, 0, NULL) : NULL;
}

static bool is_of_owner(const struct audit_record *record)
{
    return bytes_starts_with(record->kind, BYTES_LITERAL("owner."));
}

/* --- former owners ---------------------------------------------------------------------------- */

static void note_change(struct audit_owners *owners, const struct audit_record *record)
{
    const char *setting = (const char *)record->object.data;
    json_t *list = json_object_getn(owners->changes, setting, record->object.size);
    json_t *before = document_of(record->before);

    if (list == NULL) {
        list = json_array();
        json_object_setn_new(owners->changes, setting, record->object.size, list);
    }
    json_array_append_new(
        list, json_pack("[I, O?]", (json_int_t)record->index, json_object_get(before, "owner")));
    json_decref(before);
}

/* Read the changes of owners back to the record's log entry. False: that is too far. */
static bool read_back_to(struct audit_owners *owners, const struct audit_record *wanted)
{
    struct audit_record record;

    if (owners->changes == NULL) {
        owners->changes = json_object();
        owners->newest = audit_last_before(owners->txn, UINT64_MAX);
        owners->oldest = owners->newest + 1;
        owners->oldest_index = UINT64_MAX;
    }
    if (owners->newest - wanted->number > LOOK_BACK_MAX) {
        return false;
    }
    if (owners->oldest_index <= wanted->index) {
        return true;
    }
    AUDIT_FOR_EACH_BACK (record, owners->txn, owners->oldest) {
        if (record.index < wanted->index) {
            break;
        }
        if (is_of_owner(&record)) {
            note_change(owners, &record);
        }
        owners->oldest = record.number;
    }
    owners->oldest_index = wanted->index;
    return true;
}

static bool audits(const struct audit_owners *owners, struct bytes owner)
{
    return owner.size > 0 && owners->is_audited(owners->reader, owner);
}

/* Does the reader audit the owner that the setting had just before this entry of the log? */
static bool audits_before(const struct audit_owners *owners, enum owned_kind kind,
                          struct bytes name, uint64_t index)
{
    struct bytes owner = catalog_owner(owners->txn, kind, name);
    char setting[NAME_MAX_SIZE + sizeof "exception "];
    const json_t *list;

    snprintf(setting, sizeof setting, "%s " BYTES_FMT, owned_noun(kind), BYTES_ARG(name));
    list = json_object_get(owners->changes, setting);
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *change = json_array_get(list, i);

        if ((uint64_t)json_integer_value(json_array_get(change, 0)) < index) {
            break;
        }
        owner = json_bytes(json_array_get(change, 1));
    }
    return audits(owners, owner);
}

/* --- records ---------------------------------------------------------------------------------- */

static enum owned_kind kind_of(const struct audit_record *record)
{
    static const struct {
        const char *start;
        enum owned_kind kind;
    } kinds[] = {
        {"group.", OWNED_GROUP},         {"user.", OWNED_ROBOT},
        {"robot-key.", OWNED_ROBOT},     {"webhook.", OWNED_WEBHOOK},
        {"retention.", OWNED_RETENTION}, {"exception.", OWNED_EXCEPTION},
        {"policy.", OWNED_PIPELINE},
    };

    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        if (bytes_starts_with(record->kind, bytes_of_string(kinds[i].start))) {
            return kinds[i].kind;
        }
    }
    return OWNED_NONE;
}

/* document: the "before" or "after" of an "owner.*" record. */
static bool names_no_other_owner(const struct audit_owners *owners, struct bytes document)
{
    json_t *values = document_of(document);
    bool is_audited = document.size == 0 || audits(owners, json_member_bytes(values, "owner"));

    json_decref(values);
    return is_audited;
}

/* A pipeline also records the votes on other settings, which may be the cluster's. */
static bool shows_of_pipeline(const struct audit_owners *owners, const struct audit_record *record)
{
    json_t *details = document_of(record->details);
    bool is_of_setting = json_member_bytes(details, "subject").size > 0;
    bool is_new = bytes_equal_string(record->kind, "policy.changed") &&
                  json_member_bytes(details, "previous").size == 0;
    bool needs_after = !is_of_setting && !bytes_equal_string(record->kind, "policy.deleted");
    bool is_shown =
        (!is_of_setting || audits(owners, json_member_bytes(details, "owner"))) &&
        (is_new || audits_before(owners, OWNED_PIPELINE, record->pipeline, record->index)) &&
        (!needs_after ||
         audits_before(owners, OWNED_PIPELINE, record->pipeline, record->index + 1));

    json_decref(details);
    return is_shown;
}

bool audit_owners_show(struct audit_owners *owners, const struct audit_record *record)
{
    enum owned_kind kind = kind_of(record);
    struct bytes name = kind == OWNED_PIPELINE ? record->pipeline : record->object;
    bool is_added = record->before.size == 0 && record->after.size > 0;
    bool is_removed = record->after.size == 0 && record->before.size > 0;

    if (is_of_owner(record)) {
        return names_no_other_owner(owners, record->before) &&
               names_no_other_owner(owners, record->after);
    }
    if (kind == OWNED_NONE || name.size == 0 || name.size > NAME_MAX_SIZE ||
        !read_back_to(owners, record)) {
        return false;
    }
    if (kind == OWNED_PIPELINE) {
        return shows_of_pipeline(owners, record);
    }
    return (is_added || audits_before(owners, kind, name, record->index)) &&
           (is_removed || audits_before(owners, kind, name, record->index + 1));
}

void audit_owners_release(struct audit_owners *owners)
{
    json_decref(owners->changes);
}
