#ifndef NODE_EVENTS_EVENT_H
#define NODE_EVENTS_EVENT_H

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/members.h"

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

/* Events as readers and receivers get them, made from the rows of the event log
 * (store/catalog/events/event_log.h). The members of their data; those without a value are null:
 *
 *   image.tagged, image.untagged   repository, tag, digest, previous, actor, promotion.
 *                                  An untagged image's digest is in digest and in previous.
 *   events.dropped                 count: so many events, up to this one's number, are gone.
 *   an action of the audit trail   actor, audit (the record's number), object, repository,
 *                                  pipeline, stage, promotion, details, before, after.
 *   the same, of a promotion       also kind, from (a stage), requester, reason, and images:
 *                                  [{repository (the target), from, digest, tags: [name]}].
 *                                  Its details lack the plan's items. */

struct audit_record;
struct catalog_txn;
struct webhook_record;

#define EVENT_TAGGED        "image.tagged"
#define EVENT_UNTAGGED      "image.untagged"
#define EVENT_DROPPED       "events.dropped"
#define EVENT_VULNERABILITY "vulnerability.found"

#define EVENT_CURSOR_SIZE     (CLUSTER_ID_DIGITS + 22)
#define EVENT_TYPE_SIZE       64
#define EVENT_MEDIA_TYPE_SIZE 256
#define EVENT_SUBJECT_SIZE    400

/* It borrows nothing, so it may outlive the transaction. */
struct event {
    uint64_t number, time_ms;
    char id[EVENT_CURSOR_SIZE]; /* Its cursor. */
    char type[EVENT_TYPE_SIZE]; /* Without "caisson.". */
    /* "repository:tag", a promotion's id, or the object of the audit record; may be empty. */
    char subject[EVENT_SUBJECT_SIZE];
    json_t *data;
    /* Of a tagged image that still exists, for docker-registry's envelope; else empty and 0. */
    char media_type[EVENT_MEDIA_TYPE_SIZE];
    uint64_t size;
};

void event_release(struct event *event);

/* The data that an event about this audit record has. The caller releases it. */
json_t *event_data_of_audit(struct catalog_txn *txn, const struct audit_record *record);

/* The first two are packed arrays of strings (NAME_FOR_EACH). All is borrowed. No bytes, or no
 * strings: all events. */
struct event_filter {
    struct bytes types;        /* '*' matches anything: "promotion.*". */
    struct bytes repositories; /* For repository_glob_match(). */
    struct bytes min_severity; /* Of vulnerabilities: one of severity_names. */
};

/* Borrowed from the webhook. */
struct event_filter event_filter_of(const struct webhook_record *webhook);
/* Does the filter want vulnerabilities of this severity? */
bool event_wants_severity(const struct event_filter *filter, struct bytes severity);

/* An event about a vulnerability may stand for several repositories ("other_places" in its
 * details). Leave only the wanted ones, the first of them as the event's own. False, and nothing is
 * changed: none is wanted. */
bool event_keep_places(struct event *event,
                       bool (*is_wanted)(const void *data, struct bytes repository),
                       const void *data);

/* An event matches a repository pattern by its repository, or by the source or target of any of its
 * images; one without either matches none. events.dropped matches every filter. */
bool event_matches(const struct event *event, const struct event_filter *filter);
/* OK if the pattern matches a type that exists; otherwise ERROR_INVALID, with a near one. */
enum error event_pattern_check(struct bytes pattern, struct reason *why) MUST_USE;
/* Does the pattern match an event of a tag? */
bool event_pattern_takes_tags(struct bytes pattern);

/* A walk holds no resources, and may continue in another transaction. */
struct event_walk {
    uint64_t after; /* The number of the last event that was examined, wanted or not. */
    struct event_filter filter;
    /* The work that it may still do: a row counts 1, and 1 more for each KiB of its audit record
     * and each image of its promotion. */
    size_t left;
};

/* The next event that matches; the caller releases it. False: left is used up, or else after has
 * reached event_log_last(). */
bool event_walk_next(struct catalog_txn *txn, struct event_walk *walk, struct event *out);

/* "<cluster id>-<number>". */
void event_cursor_format(struct catalog_txn *txn, uint64_t number, char out[EVENT_CURSOR_SIZE]);
/* The number in a cursor of any cluster. False: it is no cursor. */
bool event_cursor_number(struct bytes text, uint64_t *out);
/* ERROR_INVALID: it is no cursor. ERROR_CONFLICT: it is one of another cluster. The number may be
 * beyond the end of the log. */
enum error event_cursor_parse(struct catalog_txn *txn, struct bytes text, uint64_t *number,
                              struct reason *why) MUST_USE;

#endif
