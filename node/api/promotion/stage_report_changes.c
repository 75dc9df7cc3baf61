/* The changes to the pipeline in the period of a stage's report, and their effect on the stage. */

#include "node/api/promotion/stage_report.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "node/api/forms/form.h"
#include "promotion/policy/policy.h"
#include "promotion/record/revisions.h"
#include "promotion/views/view.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/stamps.h"

#include <string.h>

bool stage_report_is_same_stage(struct catalog_txn *txn, const struct policy_record *record,
                                struct bytes then, struct bytes now)
{
    struct revision_series earlier = revisions_series(txn, record->name, then, record->time_ms);
    struct revision_series current = revisions_series(txn, record->name, now, REVISIONS_NOW);

    return strcmp(earlier.id, current.id) == 0;
}

json_t *stage_report_find_audit(struct catalog_txn *txn, const struct policy_record *record,
                                uint64_t *number)
{
    struct audit_record event;
    json_t *details;

    AUDIT_FOR_EACH (event, txn, audit_last_before(txn, record->time_ms)) {
        if (event.index > record->index) {
            break;
        }
        if (event.index == record->index && bytes_equal_string(event.kind, "policy.changed") &&
            bytes_equal(event.pipeline, record->name) &&
            json_parse(event.details, AUDIT_DETAILS_MAX, &details, NULL) == OK) {
            *number = event.number;
            return details;
        }
    }
    return NULL;
}

/* The number of the last document that came into force before the time, or 0. */
static json_int_t last_before(struct catalog_txn *txn, struct bytes pipeline, uint64_t time_ms)
{
    struct policy_record record;
    uint64_t least = 0, most = policy_find(txn, pipeline, &record) == OK ? record.number : 0;

    while (least < most) {
        uint64_t middle = most - (most - least) / 2;

        if (policy_find_number(txn, pipeline, middle, &record) == OK && record.time_ms < time_ms) {
            least = middle;
        } else {
            most = middle - 1;
        }
    }
    return (json_int_t)least;
}

void stage_report_add_changes(struct catalog_txn *txn, struct bytes pipeline, uint64_t since_ms,
                              uint64_t until_ms, json_t *report)
{
    json_object_set_new(report, "first_change",
                        json_integer(last_before(txn, pipeline, since_ms) + 1));
    json_object_set_new(report, "last_change", json_integer(last_before(txn, pipeline, until_ms)));
}

/* --- one change ------------------------------------------------------------------------------- */

/* One document of the pipeline. Its JSON is NULL if there is none with the number. */
struct version {
    struct policy_record record;
    json_t *document;
    json_t *stage; /* Borrowed from the document; NULL if it does not have the stage. */
};

static struct version load_version(struct catalog_txn *txn, struct bytes pipeline,
                                   struct bytes stage, uint64_t number)
{
    struct version version = {.document = NULL};
    json_t *one;
    size_t i;

    if (policy_find_number(txn, pipeline, number, &version.record) == OK) {
        version.document = view_document(version.record.document, true);
    }
    json_array_foreach(json_object_get(version.document, "stages"), i, one)
    {
        if (stage_report_is_same_stage(txn, &version.record, json_member_bytes(one, "name"),
                                       stage)) {
            version.stage = one;
        }
    }
    return version;
}

/* The gates of the stage that the other one lacks or, if is_changed, has with other settings. */
static json_t *compare_gates(const json_t *stage, const json_t *other, bool is_changed)
{
    json_t *list = json_array(), *gate;
    size_t i;

    json_array_foreach(json_object_get(stage, "gates"), i, gate)
    {
        const json_t *same =
            stage_report_find(json_object_get(other, "gates"), "id", json_member_bytes(gate, "id"));
        bool is_kept = json_equal(json_object_get(same, "type"), json_object_get(gate, "type"));

        if (is_changed ? is_kept && !json_equal(same, gate) : !is_kept) {
            json_array_append_new(list, json_pack("{s:O?, s:O?}", "id", json_object_get(gate, "id"),
                                                  "type", json_object_get(gate, "type")));
        }
    }
    return list;
}

/* Appends the names of the object's members that differ in the other one, except one name. */
static void add_differences(json_t *object, const json_t *other, const char *except, json_t *names)
{
    const json_t *value;
    const char *key;

    json_object_foreach(object, key, value)
    {
        const char *name = form_pipeline_spelling(key);

        if (strcmp(key, except) != 0 && !json_equal(value, json_object_get(other, key)) &&
            !json_list_has(names, bytes_of_string(name))) {
            json_array_append_new(names, json_string(name));
        }
    }
}

/* Only names are listed, because values may be secret, such as the address of a webhook. */
static json_t *compare_settings(json_t *before, json_t *after, const char *except)
{
    json_t *names = json_array();

    if (before != NULL && after != NULL) {
        add_differences(after, before, except, names);
        add_differences(before, after, except, names);
    }
    return names;
}

json_t *stage_report_change(struct catalog_txn *txn, struct bytes pipeline, struct bytes stage,
                            uint64_t number, size_t *parsed)
{
    struct version before = load_version(txn, pipeline, stage, number - 1);
    struct version after = load_version(txn, pipeline, stage, number);
    json_t *audit, *change;
    uint64_t unused;

    CHECK(after.document != NULL); /* Documents are never deleted. */
    audit = stage_report_find_audit(txn, &after.record, &unused);
    change = json_pack("{s:I, s:o, s:o, s:o, s:O?, s:O?, s:O?, s:o, s:o, s:o, s:o, s:o}", "number",
                       (json_int_t)number, "revision", json_of_digest(&after.record.revision),
                       "time", stamp_json(txn, after.record.time_ms), "by",
                       json_of_text(after.record.actor), "agreed", json_object_get(audit, "agreed"),
                       "stage_before", json_object_get(before.stage, "name"), "stage",
                       json_object_get(after.stage, "name"), "gates_added",
                       compare_gates(after.stage, before.stage, false), "gates_removed",
                       compare_gates(before.stage, after.stage, false), "gates_changed",
                       compare_gates(after.stage, before.stage, true), "stage_settings",
                       compare_settings(before.stage, after.stage, "gates"), "pipeline_settings",
                       compare_settings(before.document, after.document, "stages"));
    *parsed += before.record.document.size + after.record.document.size;
    json_decref(audit);
    json_decref(before.document);
    json_decref(after.document);
    return change;
}

/* --- completeness ----------------------------------------------------------------------------- */

int64_t stage_report_missing_changes(const json_t *report, const json_t *totals)
{
    return json_member_int(report, "last_change", 0) - json_member_int(report, "first_change", 1) +
           1 - json_member_int(totals, "pipeline_changes", 0);
}

bool stage_report_is_complete(const json_t *report, const json_t *totals)
{
    return json_is_true(json_object_get(totals, "is_complete")) &&
           json_member_int(totals, "checks_lost", 0) == 0 &&
           stage_report_missing_changes(report, totals) == 0;
}
