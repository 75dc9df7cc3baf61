#include "node/api/promotion/pipeline_body.h"

#include "base/json.h"
#include "base/text/field_name.h"
#include "base/text/name.h"
#include "node/api/forms/form.h"
#include "node/api/forms/zone_rules.h"
#include "node/api/operation.h"
#include "node/api/promotion/promotion.h"
#include "promotion/pipelines/pipeline_parse.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/policy.h"
#include "promotion/views/gate_urls.h"
#include "promotion/views/view.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/config/owners.h"
#include "store/catalog/content/rules.h"
#include "store/catalog/glob_pairs.h"
#include "store/catalog/level.h"

json_t *pipeline_body_stored(struct catalog_txn *txn, struct bytes name)
{
    struct policy_record record;

    return pipeline_name_is_valid(name) && policy_find(txn, name, &record) == OK
               ? view_document(record.document, true)
               : NULL;
}

/* Write the body in the words of the log, with whole URLs and the rules of its time zones. */
static enum error write_document(const struct api_call *call, struct buffer *out)
{
    json_t *copy = json_deep_copy(call->body),
           *stored = pipeline_body_stored(call->txn, call->name), *document;
    struct reason *why = call->why;
    enum error error;

    json_object_del(copy, "owner"); /* It is stored beside the document. */
    error = form_read(form_kind_find("pipeline"), copy, &document, why);
    json_decref(copy);
    error = error != OK ? error : form_check_gate_types(form_kind_find("pipeline"), document, why);
    error = error != OK ? error : zone_rules_add(document, catalog_level(call->txn), why);
    error = error != OK ? error : gate_urls_reveal(document, stored, why);
    json_decref(stored);
    if (error == OK) {
        json_write(out, document);
        if (out->size > PIPELINE_SIZE_MAX) {
            error = fail(why, ERROR_TOO_LARGE, "the document is longer than %u bytes",
                         PIPELINE_SIZE_MAX);
        }
    }
    json_decref(document);
    return error;
}

static bool has_receipts(struct catalog_txn *txn, struct bytes name, struct bytes repository)
{
    struct write_rule rule;

    catalog_write_rule(txn, repository, &rule);
    return bytes_equal(rule.pipeline, name);
}

/* The refusal of an overlap names the other pipeline and its stage. So a lead who reaches beyond
 * the owner is only told that. Returns error otherwise. */
static enum error hide_overlap(struct api_call *call, const struct pipeline *pipeline,
                               enum error error)
{
    struct bytes owner = catalog_owner(call->txn, OWNED_PIPELINE, call->name);

    if (owner.size == 0 || subject_rights(call->txn, call->actor, BYTES_NONE).is_administrator) {
        return error;
    }
    for (size_t i = 0; i < pipeline->n_stages; i++) {
        const struct stage *stage = &pipeline->stages[i];

        if (!repository_glob_covers(owner, stage->repos.text) ||
            (stage->receipts.size > 0 && !repository_glob_covers(owner, stage->receipts) &&
             !has_receipts(call->txn, call->name, stage->receipts))) {
            return fail(call->why, ERROR_DENIED,
                        "stage %s reaches beyond the pipeline's owner " BYTES_FMT
                        ": keep it within that pattern, or ask an administrator",
                        stage->name, BYTES_ARG(owner));
        }
    }
    return error;
}

/* The caller releases *out, also after an error. */
static enum error check_document(struct api_call *call, struct bytes text, struct pipeline **out)
{
    enum error error =
        pipeline_parse_at(catalog_level(call->txn), text, call->name, out, call->why);

    if (error != OK) {
        return error;
    }
    error = policy_check(call->txn, *out, call->why);
    return error != OK ? hide_overlap(call, *out, error) : pipeline_check_keys(*out, call->why);
}

enum error pipeline_body_check(struct api_call *call, struct buffer *text, struct pipeline **out)
{
    field_spelling previous = field_spelling_use(form_pipeline_spelling);
    enum error error;

    buffer_init(text, (size_t)PIPELINE_SIZE_MAX * 6);
    error = write_document(call, text);
    error = error != OK ? error : pipeline_check_name(call);
    error = error != OK ? error : check_document(call, buffer_view(text), out);
    field_spelling_use(previous);
    return error;
}
