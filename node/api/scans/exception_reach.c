#include "node/api/scans/exception_reach.h"

#include "base/error.h"
#include "base/json.h"
#include "node/access/owner_rights.h"
#include "node/api/owned.h"
#include "promotion/changes/exception_commands.h"
#include "promotion/gates/gate_kinds.h"
#include "promotion/pipelines/pipeline_parse.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/policy.h"
#include "promotion/policy/repository_map.h"
#include "store/catalog/scans/exceptions.h"

/* Releases the pipeline. */
static void add_gated(json_t *patterns, struct pipeline *pipeline)
{
    for (size_t i = 0; i < pipeline->n_stages; i++) {
        const struct stage *stage = &pipeline->stages[i];

        if (stage_has_scan_gate(stage)) {
            json_array_append_new(patterns, json_of_text(stage->repos.text));
        }
    }
    pipeline_release(pipeline);
}

json_t *exception_gated_patterns(struct catalog_txn *txn, const json_t *files)
{
    json_t *patterns = json_array(), *document;
    struct policy_record policy;
    struct pipeline *pipeline;
    struct reason why;
    size_t i;

    POLICY_FOR_EACH (policy, txn) {
        if (policy_load(txn, policy.name, &pipeline, &why) == OK) {
            add_gated(patterns, pipeline);
        }
    }
    json_array_foreach(json_object_get(files, "pipelines"), i, document)
    {
        json_t *plain = json_copy(document);
        struct buffer text;

        json_object_del(plain, "owner");
        buffer_init(&text, (size_t)PIPELINE_SIZE_MAX);
        json_write(&text, plain);
        json_decref(plain);
        if (buffer_status(&text) == OK &&
            pipeline_parse(buffer_view(&text), json_member_bytes(document, "pipeline"), &pipeline,
                           &why) == OK) {
            add_gated(patterns, pipeline);
        }
        buffer_release(&text);
    }
    return patterns;
}

void exception_gated_keep_own(const struct api_call *call, json_t *gated)
{
    struct owner_reader reader;

    owned_open_reader(call, &reader);
    for (size_t i = json_array_size(gated); i-- > 0;) {
        if (!owner_reader_sees_owner(&reader, json_bytes(json_array_get(gated, i)))) {
            json_array_remove(gated, i);
        }
    }
    owner_reader_close(&reader);
}

void exception_note_reach(const json_t *gated, struct bytes glob, json_t *notes)
{
    json_t *example = json_array_get(gated, 0);

    for (size_t i = 0; i < json_array_size(gated); i++) {
        if (repository_pattern_overlap(
                &(struct repository_pattern){.text = glob},
                &(struct repository_pattern){.text = json_bytes(json_array_get(gated, i))})) {
            return;
        }
    }
    json_array_append_new(
        notes,
        json_pack("{s:o, s:n, s:b, s:o}", "pattern", json_of_text(glob), "matches", "warning", true,
                  "message",
                  json_sprintf(BYTES_FMT " matches no stage with a vulnerabilities gate, so the "
                                         "exception affects no promotion%s%s",
                               BYTES_ARG(glob),
                               example != NULL ? ": specify target repositories, such as " : "",
                               example != NULL ? json_string_value(example) : "")));
}

void exception_warn_of_document(struct catalog_txn *txn, const struct pipeline *in_force,
                                struct bytes document, uint64_t now_ms, json_t *object)
{
    struct exception_record exception;
    struct pipeline *proposed;
    struct reason why;

    if (pipeline_parse(document, bytes_of_string(in_force->name), &proposed, &why) != OK) {
        return;
    }
    EXCEPTION_FOR_EACH (exception, txn) {
        if (now_ms >= exception.until_ms || !exception_reaches(exception.repositories, proposed) ||
            exception_reaches(exception.repositories, in_force)) {
            continue;
        }
        if (json_object_get(object, "warnings") == NULL) {
            json_object_set_new(object, "warnings", json_array());
        }
        json_array_append_new(
            json_object_get(object, "warnings"),
            json_sprintf("With this change, the existing exception " BYTES_FMT " applies to the "
                         "pipeline. It accepts " BYTES_FMT " in " BYTES_FMT ".",
                         BYTES_ARG(exception.name), BYTES_ARG(exception.vulnerability),
                         BYTES_ARG(exception.repositories)));
    }
    pipeline_release(proposed);
}
