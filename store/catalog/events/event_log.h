#ifndef STORE_CATALOG_EVENTS_EVENT_LOG_H
#define STORE_CATALOG_EVENTS_EVENT_LOG_H

#include "base/bytes.h"
#include "base/digest.h"
#include "store/catalog/table.h"

#include <stdint.h>

/* The event log: what happened, in order, for those who react to it. Events are numbered from 1
 * without gaps, alike on all members. An event is written by the command that causes it, so a
 * command that fails leaves none. The log begins at LEVEL_7.
 *
 * Every change of a tag is an event, and every record of the audit trail, except for what nobody
 * waits for: tags of attachments, and what comes and goes in caches and remotes. */

struct command_context;

constexpr unsigned EVENTS_KEPT = 100000; /* Each further event removes the oldest. */

struct event_record {
    uint64_t number, time_ms;
    /* The number of an audit record, which has all else. 0: a tag has changed. */
    uint64_t audit;
    struct bytes action; /* Its kind, which is still known after the trail was cut. Borrowed. */
    /* The next fields describe a tag's change, and are borrowed from the transaction. promotion is
     * empty unless a promotion has moved the tag. */
    struct bytes repository, tag, actor, promotion;
    bool has_digest, has_previous; /* No digest: the tag is gone. No previous one: it is new. */
    struct digest digest, previous;
};

/* The number of the newest event; 0: there was none yet. */
uint64_t event_log_last(struct catalog_txn *txn);
/* The number of events that were removed: the oldest one that is kept follows it. */
uint64_t event_log_dropped(struct catalog_txn *txn);
/* Do audit records of this kind become events? */
bool event_log_takes(const char *action);

/* The events with numbers above after, oldest first. */
#define EVENT_FOR_EACH(event, txn, after)                                                          \
    RECORD_FOR_EACH (event, event_log_cursor(txn, after), event_log_next)
/* All events, newest first. */
#define EVENT_FOR_EACH_BACK(event, txn)                                                            \
    RECORD_FOR_EACH (event, event_log_cursor_back(txn), event_log_next)
struct table_cursor event_log_cursor_back(struct catalog_txn *txn);
struct table_cursor event_log_cursor(struct catalog_txn *txn, uint64_t after);
bool event_log_next(struct table_cursor *cursor, struct event_record *out);

/* --- for the catalog's own files -------------------------------------------------------------- */

/* A tag went from previous (NULL: it is new) to digest (NULL: it is gone). */
void event_log_add_tag(const struct command_context *context, struct bytes repository,
                       struct bytes tag, const struct digest *digest,
                       const struct digest *previous);
/* The audit trail got the record with this number. */
void event_log_add_audit(const struct command_context *context, uint64_t audit, const char *action);

#endif
