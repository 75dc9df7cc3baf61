#include "promotion/migrations/level_12_signers.h"

#include "base/bytes.h"
#include "base/json.h"
#include "promotion/evidence/ci_run.h"
#include "promotion/evidence/source_url.h"
#include "promotion/policy/gate_documents.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/reporters.h"

#include <string.h>

/* The settings of one gate or identity. */
struct changes {
    json_t *before, *after;
    const char *within, *id;
};

static void change(const struct changes *changes, const char *setting, const char *before,
                   const char *after)
{
    json_t *key = json_sprintf("%s.%s.%s", changes->within, changes->id, setting);

    json_object_set_new(changes->before, json_string_value(key), json_string(before));
    json_object_set_new(changes->after, json_string_value(key), json_string(after));
    json_decref(key);
}

static void add_identity(const struct changes *changes, const json_t *identity)
{
    const char *subject = json_member_string(identity, "subject");
    bool is_url = subject != NULL && strchr(subject, '/') != NULL;

    if (json_is_true(json_object_get(identity, "revoked")) ||
        json_object_get(identity, "issuer") == NULL) {
        return;
    }
    if (is_url && !ci_run_states_repository(identity)) {
        change(changes, "repository", "any", "as-in-subject");
    }
    if (is_url && json_object_get(identity, "ref") == NULL &&
        source_url_workflow_ref(subject) != NULL) {
        change(changes, "ref", "any", "as-in-subject");
    }
    if ((is_url || ci_run_is_required(identity)) && json_object_get(identity, "trigger") == NULL) {
        change(changes, "trigger", "any", "not-by-outsiders");
    }
}

static bool has_type(const json_t *gate, const char *type)
{
    return bytes_equal_string(json_member_bytes(gate, "type"), type);
}

static void add_checks(const struct changes *changes, const json_t *document, const json_t *gate)
{
    const json_t *context;
    size_t i;

    change(changes, "failed_platforms", "ignored", "block");
    json_array_foreach(json_object_get(gate, "contexts"), i, context)
    {
        if (reporters_check_is_repeated(document, json_member_bytes(context, "name"))) {
            change(changes, "any_stage", "true", "false");
        }
    }
}

static void add_gate(const struct changes *changes, const json_t *document, const json_t *gate)
{
    bool is_result = has_type(gate, "test-result") || has_type(gate, "human-review");

    if (has_type(gate, "status")) {
        add_checks(changes, document, gate);
    }
    if (has_type(gate, "test-result") && json_object_get(gate, "allowWarnings") == NULL) {
        change(changes, "allow_warnings", "true", "false");
    }
    if (json_array_size(json_object_get(gate, "conditions")) > 0) {
        change(changes, "statements", "any", "newest");
    }
    if (has_type(gate, "vsa") || is_result) {
        change(changes, "failures", "may-be-outweighed", "block-until-replaced");
    }
    if (json_member_int(gate, "min", 1) > 1 &&
        json_object_size(json_object_get(document, "identities")) > 1) {
        change(changes, "certificates_of_same_identities", "count-apart", "count-once");
    }
}

void level_12_signers_changes(struct catalog_txn *, const struct pipeline *pipeline, json_t *before,
                              json_t *after)
{
    const json_t *identity;
    const char *id;

    json_object_foreach(json_object_get(pipeline->document, "identities"), id, identity)
    {
        add_identity(&(struct changes){before, after, "identities", id}, identity);
    }
    GATE_DOCUMENT_FOR_EACH (place, pipeline->document) {
        add_gate(&(struct changes){before, after, json_string_value(place.stage),
                                   json_member_string(place.gate, "id")},
                 pipeline->document, place.gate);
    }
}
