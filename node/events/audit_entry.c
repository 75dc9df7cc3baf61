#include "node/events/audit_entry.h"

#include "base/digest.h"
#include "base/json.h"
#include "promotion/wording/sentence.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/origins.h"
#include "store/catalog/stamps.h"

struct bytes audit_object_of(const struct audit_record *record)
{
    return record->object.size > 0    ? record->object
           : record->subject.size > 0 ? record->subject
                                      : record->pipeline;
}

/* null for an empty text. */
static json_t *document_of(struct bytes text)
{
    json_t *document = json_loadb((const char *)text.data, text.size, 0, NULL);

    return document != NULL ? document : json_null();
}

json_t *audit_entry_json(struct catalog_txn *txn, const struct audit_record *record, bool is_whole)
{
    json_t *entry = json_pack(
        "{s:I, s:o, s:I, s:o, s:o, s:o, s:o, s:o, s:o}", "number", (json_int_t)record->number,
        "time", stamp_json(txn, record->time_ms), "raft_index", (json_int_t)record->index, "actor",
        json_of_text(record->actor), "kind", json_of_text(record->kind), "pipeline",
        json_of_text(record->pipeline), "promotion", json_of_text(record->subject), "details",
        document_of(record->details), "previous", json_of_digest(&record->previous));
    struct digest digest;

    sentence_restore_details(json_object_get(entry, "details"));
    digest_of(DIGEST_SHA256, record->packed, &digest);
    json_object_set_new(entry, "digest", is_whole ? json_of_digest(&digest) : json_null());
    json_object_set_new(entry, "from",
                        record->from.size > 0 && is_whole ? json_of_text(record->from)
                                                          : json_null());
    json_object_set_new(entry, "action", json_of_text(record->kind));
    json_object_set_new(entry, "object", json_of_text(audit_object_of(record)));
    json_object_set_new(entry, "before", document_of(record->before));
    json_object_set_new(entry, "after", document_of(record->after));
    json_object_set_new(entry, "origin", is_whole ? origin_json(record->origin) : json_null());
    return entry;
}
