#include "store/catalog/audit/client_change.h"

#include "store/catalog/audit/trail.h"
#include "store/catalog/events/event_log.h"
#include "store/catalog/table.h"

static bool starts_with_any(struct bytes text, const char *const *prefixes)
{
    for (; *prefixes != NULL; prefixes++) {
        if (bytes_starts_with(text, bytes_of_string(*prefixes))) {
            return true;
        }
    }
    return false;
}

/* Such an event has no client address, so its actor has to tell. A promotion is judged by its audit
 * records, because it may be automatic. */
static bool read_tag(const struct event_record *event, struct client_change *out)
{
    static const char *const jobs[] = {"retention/", "remote/", NULL};

    *out = (struct client_change){event->time_ms, event->actor, BYTES_LITERAL("tag.changed"),
                                  event->repository, event->tag};
    return event->promotion.size == 0 && !starts_with_any(event->actor, jobs) &&
           !bytes_equal_string(event->actor, "retention") &&
           !bytes_equal_string(event->actor, "caisson");
}

/* A node that joins has an address, too, and may do so by itself. */
static bool is_by_client(const struct audit_record *record)
{
    return bytes_ends_with(record->actor, BYTES_LITERAL("/local-admin")) ||
           (record->from.size > 0 && !bytes_equal_string(record->actor, "join") &&
            !bytes_ends_with(record->actor, BYTES_LITERAL("/join-secret")));
}

static bool read_audit(struct catalog_txn *txn, const struct event_record *event,
                       struct client_change *out)
{
    static const char *const periodic[] = {"backup.", "drill.", "lease", NULL};
    struct audit_record record;

    if (starts_with_any(event->action, periodic)) {
        return false;
    }
    AUDIT_FOR_EACH (record, txn, event->audit - 1) {
        *out = (struct client_change){event->time_ms, record.actor, record.kind,
                                      record.object.size > 0 ? record.object : record.subject,
                                      BYTES_NONE};
        /* The trail may have been cut behind this event. */
        return record.number == event->audit && is_by_client(&record);
    }
    return false;
}

bool catalog_last_client_change(struct catalog_txn *txn, struct client_change *out)
{
    struct event_record event;

    EVENT_FOR_EACH_BACK (event, txn) {
        if (event.audit == 0 ? read_tag(&event, out) : read_audit(txn, &event, out)) {
            return true;
        }
    }
    return false;
}
