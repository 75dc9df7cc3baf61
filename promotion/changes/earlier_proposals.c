#include "promotion/changes/earlier_proposals.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/json.h"
#include "promotion/changes/vote.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/policy_change.h"
#include "store/catalog/audit/trail.h"

/* The search goes back in time, so the first record of a subject tells how it has ended. */
struct search {
    const struct policy_change *change;
    json_t *settled;  /* A set of the subjects that have taken effect, or are other waiting ones. */
    bool has_applied; /* Some change has taken effect since the record at hand. */
};

static void settle(struct search *search, struct bytes subject)
{
    json_object_setn_new(search->settled, subject.size > 0 ? (const char *)subject.data : "",
                         subject.size, json_true());
}

static bool is_settled(const struct search *search, struct bytes subject)
{
    return json_object_getn(search->settled, subject.size > 0 ? (const char *)subject.data : "",
                            subject.size) != NULL;
}

static void settle_others_that_wait(struct catalog_txn *txn, struct bytes pipeline, uint64_t now_ms,
                                    struct search *search)
{
    struct waiting_change pending;
    struct policy_change document;

    PENDING_CHANGE_FOR_EACH (pending, txn, pipeline, now_ms) {
        if (!bytes_equal(pending.change.subject, search->change->subject)) {
            settle(search, pending.change.subject);
        }
    }
    if (search->change->subject.size > 0 &&
        policy_change_find(txn, pipeline, now_ms, &document) == OK) {
        settle(search, BYTES_NONE);
    }
}

/* record: a proposal in the pipeline, or a change that took effect. A new document has no
 * subject. */
static bool is_replaced(struct search *search, const struct audit_record *record, bool is_applied)
{
    json_t *details = json_loadb((const char *)record->details.data, record->details.size, 0, NULL);
    struct bytes subject = json_member_bytes(details, "subject");
    struct digest revision;
    bool is_found = false;

    if (is_applied) {
        settle(search, subject);
        search->has_applied = true;
    } else if (!is_settled(search, subject) &&
               (!search->has_applied || bytes_equal(subject, search->change->subject))) {
        is_found = digest_parse(json_member_bytes(details, "revision"), &revision) != OK ||
                   !digest_equal(&revision, &search->change->revision);
    }
    json_decref(details);
    return is_found;
}

enum replacement change_find_replacement(struct catalog_txn *txn, const struct pipeline *pipeline,
                                         const struct policy_change *change, uint64_t now_ms)
{
    struct search search = {.change = change, .settled = json_object()};
    struct bytes name = bytes_of_string(pipeline->name);
    enum replacement result = REPLACES_NOTHING;
    struct audit_record record;
    size_t n = 0;

    settle_others_that_wait(txn, name, now_ms, &search);
    AUDIT_FOR_EACH_BACK (record, txn, 0) {
        bool is_applied = bytes_equal_string(record.kind, "policy.changed") ||
                          bytes_equal_string(record.kind, "policy.change-made");

        if (record.time_ms + pipeline->changes_ms <= change->time_ms) {
            break;
        }
        if (++n > EARLIER_RECORDS_MAX) {
            result = REPLACES_UNKNOWN;
            break;
        }
        if (bytes_equal(record.pipeline, name) &&
            (is_applied || bytes_equal_string(record.kind, "policy.change-proposed")) &&
            is_replaced(&search, &record, is_applied)) {
            result = REPLACES_EARLIER;
            break;
        }
    }
    json_decref(search.settled);
    return result;
}
