#include "promotion/record/refusal.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "promotion/record/promotion.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/replay.h"

#include <string.h>

constexpr unsigned SEARCHED_MAX = 2000; /* Audit records. */

static bool is_refusal(const struct audit_record *record)
{
    return bytes_equal_string(record->kind, REFUSED_DECISION) ||
           bytes_equal_string(record->kind, REFUSED_OVERRIDE);
}

static bool is_news(const struct audit_record *record, const struct promotion *promotion)
{
    if (bytes_equal(record->subject, promotion->id)) {
        return !is_refusal(record);
    }
    return bytes_equal(record->pipeline, promotion->pipeline) &&
           bytes_equal_string(record->kind, "policy.changed");
}

static bool has_text(const struct audit_record *record, const char *text)
{
    json_t *details;
    const char *recorded;
    bool is_same;

    if (json_parse(record->details, record->details.size, &details, NULL) != OK) {
        return false;
    }
    recorded = json_member_string(details, "text");
    is_same = recorded != NULL && strcmp(recorded, text) == 0;
    json_decref(details);
    return is_same;
}

bool refusal_is_recorded(struct catalog_txn *txn, const struct promotion *promotion,
                         const char *kind, struct bytes actor, const char *text)
{
    struct audit_record record;
    size_t n = 0;

    if (replays_below(txn, LEVEL_11)) {
        return false;
    }
    AUDIT_FOR_EACH_BACK (record, txn, 0) {
        if (n++ == SEARCHED_MAX || is_news(&record, promotion)) {
            return false;
        }
        if (bytes_equal(record.subject, promotion->id) && bytes_equal(record.actor, actor) &&
            bytes_equal_string(record.kind, kind) && has_text(&record, text)) {
            return true;
        }
    }
    return false;
}
