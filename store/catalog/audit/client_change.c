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
static bool is_tagged_by_client(const struct event_record *event)
{
    static const char *const jobs[] = {"retention/", "remote/", NULL};

    return event->audit == 0 && event->promotion.size == 0 &&
           !starts_with_any(event->actor, jobs) && !bytes_equal_string(event->actor, "retention") &&
           !bytes_equal_string(event->actor, "caisson");
}

/* A node that joins has an address, too, and may do so by itself. */
static bool is_by_client(const struct audit_record *record)
{
    static const char *const periodic[] = {"backup.", "drill.", "lease", "login.", NULL};

    if (starts_with_any(record->kind, periodic) || bytes_equal_string(record->actor, "join") ||
        bytes_ends_with(record->actor, BYTES_LITERAL("/join-secret"))) {
        return false;
    }
    return record->from.size > 0 || bytes_ends_with(record->actor, BYTES_LITERAL("/local-admin"));
}

bool catalog_last_client_change(struct catalog_txn *txn, struct client_change *out)
{
    struct event_record event;
    struct audit_record record;

    *out = (struct client_change){.time_ms = 0};
    EVENT_FOR_EACH_BACK (event, txn) {
        if (is_tagged_by_client(&event)) {
            *out = (struct client_change){event.time_ms, event.actor, BYTES_LITERAL("tag.changed"),
                                          event.repository, event.tag};
            break;
        }
    }
    /* The trail is older than the event log, so it also knows what earlier versions have stored. */
    AUDIT_FOR_EACH_BACK (record, txn, 0) {
        if (record.time_ms <= out->time_ms) {
            break;
        }
        if (is_by_client(&record)) {
            *out = (struct client_change){record.time_ms, record.actor, record.kind,
                                          record.object.size > 0 ? record.object : record.subject,
                                          BYTES_NONE};
            break;
        }
    }
    return out->time_ms > 0;
}
