#include "node/events/audit_vote.h"

#include "base/bytes.h"
#include "base/json.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/table.h"

#include <string.h>

/* A setting's records are next to the "policy.change-made" of its vote: that of a new owner before
 * it, the others after it. The limit matters in a bundle, which is one log entry with thousands of
 * records. */
constexpr uint64_t DISTANCE_MAX = 8;

/* How the subject of a vote (promotion/changes/vote.h) begins, by the start of a record's kind. */
static const struct link {
    const char *kind, *subject;
    bool has_name; /* The record's object, or else its pipeline, is the rest of the subject. */
} links[] = {
    {"retention.", "retention ", true},
    {"exception.", "exception ", true},
    {"scanner.", "scanner ", true},
    {"owner.", "", true},
    {"owner.removed", "deletion of ", true},
    {"setting.", "", true},
    {"policy.deleted", "deletion of pipeline ", true},
    {"stage.imported", "import ", false},
};

static bool is_linked(const struct audit_record *record, const struct link *link)
{
    return bytes_starts_with(record->kind, bytes_of_string(link->kind));
}

static bool may_need_vote(const struct audit_record *record)
{
    for (size_t i = 0; i < sizeof links / sizeof links[0]; i++) {
        if (is_linked(record, &links[i])) {
            return record->number > 1;
        }
    }
    return false;
}

static bool has_subject(const struct audit_record *record, struct bytes subject)
{
    struct bytes name = record->object.size > 0 ? record->object : record->pipeline;

    /* One vote covers the lifetimes of all histories, but each has its own record. */
    if (bytes_starts_with(name, BYTES_LITERAL("history "))) {
        name = BYTES_LITERAL("history");
    }
    for (const struct link *link = links; link < links + sizeof links / sizeof links[0]; link++) {
        if (is_linked(record, link) && bytes_starts_with(subject, bytes_of_string(link->subject)) &&
            (!link->has_name ||
             bytes_equal(bytes_slice(subject, strlen(link->subject), subject.size), name))) {
            return true;
        }
    }
    return false;
}

static json_t *details_of(const struct audit_record *record)
{
    return json_loadb((const char *)record->details.data, record->details.size, 0, NULL);
}

/* Returns the details of the record that lists those who agreed, or NULL. */
static json_t *find_details(struct catalog_txn *txn, const struct audit_record *record)
{
    struct audit_record near;

    if (bytes_equal_string(record->kind, "policy.changed") ||
        bytes_equal_string(record->kind, "policy.change-made")) {
        return details_of(record);
    }
    if (!may_need_vote(record)) {
        return NULL;
    }
    AUDIT_FOR_EACH (near, txn, record->number > DISTANCE_MAX ? record->number - DISTANCE_MAX : 0) {
        if (near.index > record->index || near.number > record->number + DISTANCE_MAX) {
            break;
        }
        if (near.index == record->index && bytes_equal_string(near.kind, "policy.change-made")) {
            json_t *details = details_of(&near);

            if (has_subject(record, json_member_bytes(details, "subject"))) {
                return details;
            }
            json_decref(details);
        }
    }
    return NULL;
}

json_t *audit_vote_json(struct catalog_txn *txn, const struct audit_record *record)
{
    json_t *details = find_details(txn, record), *vote = NULL;
    json_t *agreed = json_object_get(details, "agreed");

    if (json_array_size(agreed) > 1) { /* The proposer is the first who agreed. */
        vote = json_pack("{s:O, s:O}", "proposer", json_array_get(agreed, 0), "approvers", agreed);
        json_array_remove(agreed, 0);
    }
    json_decref(details);
    return vote;
}
