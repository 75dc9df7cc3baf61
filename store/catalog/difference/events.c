#include "store/catalog/difference/events.h"

#include "base/bytes.h"
#include "base/json.h"
#include "store/catalog/audit/changes/records.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/difference/part.h"
#include "store/catalog/keys.h"
#include "store/catalog/table.h"

#include <string.h>

enum effect { ADDS, CHANGES, REMOVES };

/* The first row whose `start` begins the record's kind counts. Kinds without a row, or with one
 * that has no kind, repeat what the tables show. */
static const struct event {
    const char *start, *kind;
    enum effect effect;
    bool is_own;      /* It has only what the actor sent, or what everybody may read. */
    const char *word; /* For the member "event" of a change; NULL: the end of the record's kind. */
} events[] = {
    {"freeze.opened", "hold", ADDS},
    {"freeze.scheduled", "hold", ADDS},
    {"quarantine.set", "hold", ADDS},
    {"automatic.held", "hold", ADDS},
    {"freeze.", "hold", REMOVES},
    {"quarantine.", "hold", REMOVES},
    {"automatic.", "hold", REMOVES},
    {"status.reported", "check", ADDS, true},
    {"promotion.approved", "promotion", CHANGES, true},
    {"promotion.rejected", "promotion", CHANGES, true},
    {"promotion.cancelled", "promotion", CHANGES, true},
    {"override.given", "promotion", CHANGES, true, "overridden"},
    {"promotion.", "promotion", CHANGES},
    {"policy.deleted", "pipeline", REMOVES, true},
    {"policy.change-made"},
    {"policy.", "pipeline", CHANGES, true},
    {"stage.imported", "promotion", ADDS},
    {"drill.recorded", "drill", ADDS},
    {"repository.renamed", "repository", CHANGES},
};

static const struct event *event_of(struct bytes kind)
{
    for (size_t i = 0; i < sizeof events / sizeof events[0]; i++) {
        if (bytes_starts_with(kind, bytes_of_string(events[i].start))) {
            return events[i].kind != NULL ? &events[i] : NULL;
        }
    }
    return NULL;
}

/* An id that a dry run makes is not the one that the request would make. */
static struct bytes name_of(const struct audit_record *record, enum effect effect,
                            const json_t *details)
{
    const struct bytes names[] = {json_member_bytes(details, "context"), record->object,
                                  record->subject, json_member_bytes(details, "id"),
                                  record->pipeline};
    size_t n = effect == ADDS ? 1 : sizeof names / sizeof names[0];

    for (size_t i = 0; i < n; i++) {
        if (names[i].size > 0) {
            return names[i];
        }
    }
    return BYTES_LITERAL("(new)");
}

static json_t *word_of(const struct audit_record *record, const struct event *event)
{
    size_t start = (size_t)bytes_find(record->kind, '.') + 1;

    return event->word != NULL ? json_string(event->word)
                               : record_text(bytes_slice(record->kind, start, record->kind.size));
}

static void drop_bookkeeping(struct part *part)
{
    static const char *const members[] = {"id",   "context",  "plan_hash", "number",
                                          "base", "previous", "agreed",    "lifted_because"};

    for (size_t i = 0; i < sizeof members / sizeof members[0]; i++) {
        part_drop_member(part, members[i]);
    }
    /* These describe the proposal of another setting, and would look like changes of the pipeline.
     */
    if (strcmp(part->kind, "pipeline") == 0 && json_object_get(part->after, "subject") != NULL) {
        part_drop_member(part, "author");
        part_drop_member(part, "owner");
        part_drop_member(part, "revision");
    }
}

bool event_part(struct catalog_txn *txn, struct bytes key, struct part *part)
{
    struct audit_record record;
    SCOPED_CURSOR(cursor) = audit_cursor(txn, key_number(key, 0) - 1);
    const struct event *event = audit_next(&cursor, &record) ? event_of(record.kind) : NULL;
    json_t *details;
    bool is_first;

    if (event == NULL) {
        return false;
    }
    details = part_document(record.after.size > 0 ? record.after : record.details);
    is_first = bytes_equal_string(record.kind, "policy.changed") &&
               json_member_bytes(details, "previous").size == 0;
    part_set_kind(part, event->kind);
    part_set_name(part, name_of(&record, event->effect, details));
    part->is_own = event->is_own;
    if (strcmp(event->kind, "hold") == 0) {
        json_object_set_new(details, "pipeline", record_text(record.pipeline));
    }
    if (event->effect == REMOVES) {
        part->before = details;
    } else if (event->effect == ADDS || is_first) {
        part->after = details;
    } else {
        part->before = part_document(record.before);
        part->after = details;
        if (record.before.size == 0) {
            json_object_set_new(details, "event", word_of(&record, event));
        }
    }
    drop_bookkeeping(part);
    return true;
}
