#ifndef NODE_EVENTS_EVENT_H
#define NODE_EVENTS_EVENT_H

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/members.h"

#include <jansson.h>
#include <stdint.h>

/* Builds the events that readers and receivers get from the rows of the event log
 * (store/catalog/events/event_log.h). The data of each type has the following fields, which are
 * null if they have no value:
 *
 *   image.tagged, image.untagged   repository, tag, digest, previous, actor, promotion.
 *                                  An untagged image's digest is in digest and in previous.
 *   events.dropped                 count, the number of events lost up to this one's number.
 *   an action of the audit trail   actor, audit (the record's number), object, repository,
 *                                  pipeline, stage, promotion, details, before, after.
 *   an action on a promotion       the fields of an action, plus kind, from (a stage), requester,
 *                                  reason, and the images that enter the stage:
 *                                  [{repository (the target), from, digest, tags, version}].
 *                                  If a rollback takes something out of the stage, it also has
 *                                  withdrawn: [{repository, digest, version}], and
 *                                  deleted_tags: [{repository, digest, tag}].
 *                                  Its details omit these lists. */

struct audit_record;
struct catalog_txn;
struct webhook_record;

#define EVENT_TAGGED        "image.tagged"
#define EVENT_UNTAGGED      "image.untagged"
#define EVENT_DROPPED       "events.dropped"
#define EVENT_VULNERABILITY "vulnerability.found"

constexpr int EVENT_CURSOR_SIZE = CLUSTER_ID_DIGITS + 22;
constexpr int EVENT_TYPE_SIZE = 64;
constexpr int EVENT_MEDIA_TYPE_SIZE = 256;
constexpr int EVENT_SUBJECT_SIZE = 400;

/* An event borrows nothing, so it may outlive the transaction. Free it with event_release(). */
struct event {
    uint64_t number, time_ms;
    char id[EVENT_CURSOR_SIZE]; /* Its cursor. */
    char type[EVENT_TYPE_SIZE]; /* Without the prefix "caisson.". */
    /* "repository:tag", a promotion's id, or the object of the audit record; may be empty. */
    char subject[EVENT_SUBJECT_SIZE];
    json_t *data;
    /* These describe a tagged image that still exists, for the docker-registry format. Otherwise
     * they are empty and 0. */
    char media_type[EVENT_MEDIA_TYPE_SIZE];
    uint64_t size;
};

void event_release(struct event *event);

/* The lists in the data of a promotion's event whose entries have a repository. NULL ends it. */
extern const char *const event_image_lists[];

/* Returns the data of the event for this audit record. The caller must release it. */
json_t *event_data_of_audit(struct catalog_txn *txn, const struct audit_record *record);

/* Selects events. types and repositories are packed arrays of strings (see NAME_FOR_EACH). All
 * fields are borrowed. An empty field or an empty array matches all events. */
struct event_filter {
    struct bytes types;        /* '*' matches anything, as in "promotion.*". */
    struct bytes repositories; /* For repository_glob_match(). */
    struct bytes min_severity; /* For vulnerabilities. One of severity_names. */
    struct bytes owner;        /* Only for walks: see node/events/owned.h. */
};

/* Returns the webhook's filter, which borrows from the record and the transaction. */
struct event_filter event_filter_of(struct catalog_txn *txn, const struct webhook_record *webhook);
/* Does the filter want vulnerabilities of this severity? */
bool event_wants_severity(const struct event_filter *filter, struct bytes severity);

/* An event about a vulnerability may cover several repositories ("other_places" in its details).
 * This function keeps only those that is_wanted() accepts, and makes the first of them the
 * event's own repository. If it accepts none, the function returns false and changes nothing. */
bool event_keep_places(struct event *event,
                       bool (*is_wanted)(const void *data, struct bytes repository),
                       const void *data);

/* Returns true if the event passes the filter. A repository pattern is compared with the event's
 * repository, and with those in each of its event_image_lists. An event that has neither
 * matches no pattern. events.dropped matches every filter. */
bool event_matches(const struct event *event, const struct event_filter *filter);
/* Returns OK if the pattern matches an existing event type. Otherwise returns ERROR_INVALID, and
 * the reason suggests a similar type. */
enum error event_pattern_check(struct bytes pattern, struct reason *why);
/* Returns true if the pattern matches an event about a tag. */
bool event_pattern_takes_tags(struct bytes pattern);

/* An iterator over events. It holds no resources, and may continue in another transaction. */
struct event_walk {
    /* The number of the last event that was examined, whether or not it matched. */
    uint64_t after;
    struct event_filter filter;
    /* The remaining work budget. A row costs 1, plus 1 for each KiB of its audit record and for
     * each image of its promotion. */
    size_t left;
    size_t n_records; /* The audit records that it has read, which cost far more than rows. */
};

/* Gets the next matching event, which the caller must release. Returns false if the budget in
 * left is used up, or if after has reached event_log_last(). */
bool event_walk_next(struct catalog_txn *txn, struct event_walk *walk, struct event *out);

/* The cluster's id, borrowed from the transaction. A take-over, a recovery and a restore change it,
 * which tells followers that what they have read may no longer be part of the history. */
struct bytes event_history(struct catalog_txn *txn);
/* Writes the cursor "<cluster id>-<number>". */
void event_cursor_format(struct catalog_txn *txn, uint64_t number, char out[EVENT_CURSOR_SIZE]);
/* Extracts the number from a cursor of any cluster. Returns false if text is not a valid cursor. */
bool event_cursor_number(struct bytes text, uint64_t *out);
/* Parses a cursor of this cluster. Returns ERROR_INVALID if text is not a valid cursor, and
 * ERROR_CONFLICT if it belongs to another cluster. The number may be beyond the end of the log. */
enum error event_cursor_parse(struct catalog_txn *txn, struct bytes text, uint64_t *number,
                              struct reason *why);

/* The setting that an event's data is about: its new form, or else its last form, or else the
 * details. Borrowed from data. */
const json_t *event_setting(const json_t *data);

#endif
