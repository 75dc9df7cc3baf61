#include "node/events/audit_sentence.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "node/events/audit_values.h"
#include "node/events/event.h"
#include "node/events/sentence.h"
#include "node/events/sentence_forms.h"
#include "promotion/policy/policy.h"
#include "promotion/views/gate_urls.h"
#include "store/catalog/audit/trail.h"

#include <string.h>

/* --- pipelines -------------------------------------------------------------------------------- */

/* Returns the pipeline's document with this number and revision, or NULL. The caller owns it. */
static json_t *load_document(struct catalog_txn *txn, struct bytes name, uint64_t number,
                             struct bytes revision, size_t *n_read)
{
    struct policy_record record;
    char text[DIGEST_TEXT_MAX];

    if (policy_find_number(txn, name, number, &record) != OK) {
        return NULL;
    }
    digest_format(&record.revision, text);
    if (!bytes_equal_string(revision, text)) {
        return NULL;
    }
    if (n_read != NULL) {
        *n_read += record.document.size;
    }
    return json_loadb((const char *)record.document.data, record.document.size, 0, NULL);
}

/* The record of a pipeline's change has only the revisions, but all documents are kept. Sets
 * "before" and "after" in the event's data to them, without the secret parts of URLs. */
static void add_documents(struct catalog_txn *txn, struct bytes name, json_t *data, size_t *n_read)
{
    const json_t *details = json_object_get(data, "details");
    uint64_t number = (uint64_t)json_member_int(details, "number", 0);
    struct bytes previous = json_member_bytes(details, "previous");
    json_t *before = load_document(txn, name, number - 1, previous, n_read);
    json_t *after =
        load_document(txn, name, number, json_member_bytes(details, "revision"), n_read);

    if (after != NULL && previous.size == 0) { /* All of a new document would be unreadable. */
        json_object_set_new(data, "after",
                            json_pack("{s:O?}", "stages", json_object_get(after, "stages")));
    } else if (after != NULL && before != NULL) {
        gate_urls_hide(after, before);
        gate_urls_hide(before, NULL);
        json_object_set(data, "before", before);
        json_object_set(data, "after", after);
    }
    json_decref(before);
    json_decref(after);
}

/* --- the sentence ----------------------------------------------------------------------------- */

/* "...: copies from 2 to 3" for a change, and "...; copies: 2" for what was added or removed. */
static void add_values(struct buffer *out, const json_t *data)
{
    const json_t *before = json_object_get(data, "before"), *after = json_object_get(data, "after");
    bool is_change = json_is_object(before) && json_is_object(after);
    bool has_colon = strstr(buffer_string(out), ": ") != NULL;
    size_t end = out->size, start;

    buffer_append_string(out, is_change && !has_colon ? ": " : "; ");
    start = out->size;
    if (is_change) {
        audit_values_compare(out, before, after);
    } else {
        audit_values_list(out, json_is_object(after) ? after : before);
    }
    if (out->size == start) {
        buffer_set_size(out, end);
    }
}

json_t *audit_sentence_json(struct catalog_txn *txn, const struct audit_record *record,
                            size_t *n_read)
{
    return audit_sentence_naming(txn, record, BYTES_NONE, n_read);
}

json_t *audit_sentence_naming(struct catalog_txn *txn, const struct audit_record *record,
                              struct bytes image, size_t *n_read)
{
    const struct sentence_form *form = sentence_form_of(record->kind);
    json_t *data = event_data_of_audit(txn, record), *sentence;
    json_t *event = json_pack("{s:o, s:o}", "type", json_of_text(record->kind), "data", data);
    struct buffer whole, line;

    buffer_init(&whole, SIZE_MAX / 8);
    buffer_init(&line, EVENT_SENTENCE_MAX + 1);
    json_object_set_new(data, "known_as", json_of_text(image));
    event_sentence(&whole, event);
    if (bytes_equal_string(record->kind, "policy.changed")) {
        add_documents(txn, record->pipeline, data, n_read);
    }
    if (form == NULL || !form->has_values) {
        add_values(&whole, data);
    }
    event_sentence_fit(&line, buffer_view(&whole));
    sentence = json_of_text(buffer_view(&line));
    buffer_release(&whole);
    buffer_release(&line);
    json_decref(event);
    return sentence;
}
