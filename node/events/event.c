#include "node/events/event.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/nearest.h"
#include "base/text/letters.h"
#include "base/text/wildcard.h"
#include "node/content/image_version.h"
#include "node/events/audit_vote.h"
#include "node/events/owned.h"
#include "promotion/lifecycle/create.h"
#include "promotion/policy/repository_map.h"
#include "promotion/record/promotion.h"
#include "promotion/reports/severity.h"
#include "promotion/wording/sentence.h"
#include "store/catalog/audit/kinds.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/events/event_log.h"
#include "store/catalog/events/webhooks.h"
#include "store/catalog/history_lifetimes.h"
#include "store/catalog/members.h"
#include "store/catalog/name.h"
#include "store/catalog/owner_table.h"
#include "store/catalog/prune_marks.h"
#include "store/catalog/stamps.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

const char *const event_image_lists[] = {"images", "withdrawn", "deleted_tags", NULL};

void event_release(struct event *event)
{
    json_decref(event->data);
    event->data = NULL;
}

/* --- cursors ---------------------------------------------------------------------------------- */

struct bytes event_history(struct catalog_txn *txn)
{
    struct cluster_record cluster;

    return catalog_cluster(txn, &cluster) == OK ? cluster.id : BYTES_LITERAL("");
}

void event_cursor_format(struct catalog_txn *txn, uint64_t number, char out[EVENT_CURSOR_SIZE])
{
    struct bytes id = bytes_slice(event_history(txn), 0, CLUSTER_ID_DIGITS);

    snprintf(out, EVENT_CURSOR_SIZE, BYTES_FMT "-%" PRIu64, BYTES_ARG(id), number);
}

bool event_cursor_number(struct bytes text, uint64_t *out)
{
    return bytes_find(text, '-') == CLUSTER_ID_DIGITS &&
           bytes_to_uint(bytes_slice(text, CLUSTER_ID_DIGITS + 1, text.size), out) == OK &&
           *out <= INT64_MAX;
}

enum error event_cursor_parse(struct catalog_txn *txn, struct bytes text, uint64_t *number,
                              struct reason *why)
{
    if (!event_cursor_number(text, number)) {
        return fail(why, ERROR_INVALID,
                    "a cursor must be the id of an event: the cluster's id, a hyphen and a number");
    }
    if (!bytes_equal(bytes_slice(text, 0, CLUSTER_ID_DIGITS), event_history(txn))) {
        return fail(why, ERROR_CONFLICT,
                    "this cursor is from another cluster, or from before a restore or a recovery: "
                    "start again without it");
    }
    return OK;
}

/* --- filters ---------------------------------------------------------------------------------- */

struct event_filter event_filter_of(struct catalog_txn *txn, const struct webhook_record *webhook)
{
    return (struct event_filter){webhook->events, webhook->repositories, webhook->min_severity,
                                 catalog_owner(txn, OWNED_WEBHOOK, webhook->name)};
}

bool event_wants_severity(const struct event_filter *filter, struct bytes severity)
{
    for (size_t i = 0; i < SEVERITIES && !bytes_equal_string(severity, severity_names[i]); i++) {
        if (bytes_equal_string(filter->min_severity, severity_names[i])) {
            return false;
        }
    }
    return true;
}

static void move_to(struct event *event, json_t *place)
{
    json_t *details = json_object_get(event->data, "details");

    json_object_update_existing(details, place);
    json_object_update_existing(event->data, place);
    json_object_set(event->data, "object", json_object_get(place, "pipeline"));
    snprintf(event->subject, sizeof event->subject, BYTES_FMT,
             BYTES_ARG(json_member_bytes(place, "pipeline")));
}

bool event_keep_places(struct event *event,
                       bool (*is_wanted)(const void *data, struct bytes repository),
                       const void *data)
{
    json_t *details = json_object_get(event->data, "details"), *kept = json_array(), *place;
    bool has_place = is_wanted(data, json_member_bytes(event->data, "repository"));
    json_t *others = json_object_get(details, "other_places");
    size_t i;

    json_array_foreach(others, i, place)
    {
        if (!is_wanted(data, json_member_bytes(place, "repository"))) {
            continue;
        }
        if (has_place) {
            json_array_append(kept, place);
        } else {
            move_to(event, place);
            has_place = true;
        }
    }
    if (has_place && others != NULL) {
        json_object_set(details, "other_places", kept);
    }
    json_decref(kept);
    return has_place;
}

static bool type_matches(struct bytes pattern, const char *type)
{
    char text[PATTERN_MAX + 1];

    if (pattern.size > PATTERN_MAX || bytes_find(pattern, '\0') >= 0) {
        return false;
    }
    snprintf(text, sizeof text, BYTES_FMT, BYTES_ARG(pattern));
    return wildcard_matches(text, type);
}

static bool wants_type(const struct event_filter *filter, const char *type)
{
    struct bytes pattern;
    bool is_open = true;

    NAME_FOR_EACH (pattern, filter->types) {
        if (type_matches(pattern, type)) {
            return true;
        }
        is_open = false;
    }
    return is_open;
}

/* name: empty if the event has none. */
static bool wants_repository(const struct event_filter *filter, struct bytes name)
{
    struct bytes glob;
    bool is_open = true;

    NAME_FOR_EACH (glob, filter->repositories) {
        if (name.size > 0 && repository_glob_match(glob, name)) {
            return true;
        }
        is_open = false;
    }
    return is_open;
}

const json_t *event_setting(const json_t *data)
{
    const json_t *after = json_object_get(data, "after"), *before = json_object_get(data, "before");

    return json_is_object(after)    ? after
           : json_is_object(before) ? before
                                    : json_object_get(data, "details");
}

/* An exception has a pattern instead of a repository. */
static bool wants_exception(const struct event_filter *filter, const struct event *event)
{
    const struct repository_pattern own = {
        .text = json_member_bytes(event_setting(event->data), "repositories")};
    struct bytes glob;

    NAME_FOR_EACH (glob, filter->repositories) {
        if (glob.size <= NAME_MAX_SIZE &&
            repository_pattern_overlap(&own, &(struct repository_pattern){.text = glob})) {
            return true;
        }
    }
    return false;
}

static bool wants_any_image(const struct event_filter *filter, const json_t *images)
{
    for (size_t i = 0; i < json_array_size(images); i++) {
        const json_t *image = json_array_get(images, i);

        if (wants_repository(filter, json_member_bytes(image, "repository")) ||
            wants_repository(filter, json_member_bytes(image, "from"))) {
            return true;
        }
    }
    return false;
}

static bool wants_any_repository(const struct event_filter *filter, const struct event *event)
{
    if (type_matches(BYTES_LITERAL("exception.*"), event->type) && wants_exception(filter, event)) {
        return true;
    }
    for (size_t i = 0; event_image_lists[i] != NULL; i++) {
        if (wants_any_image(filter, json_object_get(event->data, event_image_lists[i]))) {
            return true;
        }
    }
    return wants_repository(filter, json_member_bytes(event->data, "repository")) ||
           (strcmp(event->type, "repository.renamed") == 0 &&
            wants_repository(filter,
                             json_member_bytes(json_object_get(event->data, "after"), "name")));
}

static bool wants_place(const void *filter, struct bytes repository)
{
    return wants_repository(filter, repository);
}

/* The worst of the vulnerabilities that the event stands for decides. */
static bool wants_vulnerability(const struct event_filter *filter, struct event *event)
{
    const json_t *details = json_object_get(event->data, "details");
    bool is_severe = event_wants_severity(filter, json_member_bytes(details, "severity"));

    for (size_t i = 0; i < SEVERITIES && !is_severe; i++) {
        is_severe = json_object_get(json_object_get(details, "more"), severity_names[i]) != NULL &&
                    event_wants_severity(filter, bytes_of_string(severity_names[i]));
    }
    return is_severe && event_keep_places(event, wants_place, filter);
}

bool event_matches(const struct event *event, const struct event_filter *filter)
{
    return strcmp(event->type, EVENT_DROPPED) == 0 ||
           (wants_type(filter, event->type) && wants_any_repository(filter, event));
}

bool event_pattern_takes_tags(struct bytes pattern)
{
    return type_matches(pattern, EVENT_TAGGED) || type_matches(pattern, EVENT_UNTAGGED);
}

enum error event_pattern_check(struct bytes pattern, struct reason *why)
{
    static const char *const own[] = {EVENT_TAGGED, EVENT_UNTAGGED, EVENT_DROPPED, NULL};
    char text[EVENT_TYPE_SIZE];
    const char *meant;

    for (size_t i = 0; own[i] != NULL; i++) {
        if (type_matches(pattern, own[i])) {
            return OK;
        }
    }
    for (size_t i = 0; audit_kinds[i] != NULL; i++) {
        if (event_log_takes(audit_kinds[i]) && type_matches(pattern, audit_kinds[i])) {
            return OK;
        }
    }
    snprintf(text, sizeof text, BYTES_FMT, BYTES_ARG(pattern));
    meant = nearest_name(text, own, audit_kinds);
    if (bytes_starts_with(pattern, BYTES_LITERAL("caisson."))) {
        return fail(why, ERROR_INVALID, "write the type %s without \"caisson.\"", text);
    }
    if (meant != NULL && event_log_takes(meant)) {
        return fail(why, ERROR_INVALID, "no event has the type '%s': did you mean %s?", text,
                    meant);
    }
    return fail(why, ERROR_INVALID,
                "no event has the type '%s': the types are image.tagged, image.untagged, and "
                "actions of the audit trail, such as promotion.*",
                text);
}

/* --- data ------------------------------------------------------------------------------------- */

static json_t *document_or_null(struct bytes text)
{
    json_t *document = json_loadb((const char *)text.data, text.size, 0, NULL);

    return document != NULL ? document : json_null();
}

static void describe_tag(struct catalog_txn *txn, const struct event_record *row, struct event *out)
{
    struct manifest_record manifest;

    if (row->has_digest && catalog_manifest(txn, row->repository, &row->digest, &manifest) == OK) {
        snprintf(out->media_type, sizeof out->media_type, BYTES_FMT,
                 BYTES_ARG(manifest.media_type));
        out->size = manifest.size;
    }
    snprintf(out->subject, sizeof out->subject, BYTES_FMT ":" BYTES_FMT, BYTES_ARG(row->repository),
             BYTES_ARG(row->tag));
    out->data = json_pack(
        "{s:o, s:o, s:o, s:o, s:o, s:o}", "repository", json_of_text(row->repository), "tag",
        json_of_text(row->tag), "digest",
        json_of_digest(row->has_digest ? &row->digest : &row->previous), "previous",
        row->has_previous ? json_of_digest(&row->previous) : json_null(), "actor",
        json_of_text_or_null(row->actor), "promotion", json_of_text_or_null(row->promotion));
}

/* The repository that a record is about; empty: none, or several. */
static struct bytes repository_of(const struct audit_record *record, const json_t *details)
{
    /* Their objects are like "dev/web", "dev/web:1.0" or "dev/web@sha256:...". */
    static const char *const kinds[] = {"repository.", "manifest.", "blob.", "tag-end.", "lease."};

    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0] && record->object.size > 0; i++) {
        if (bytes_starts_with(record->kind, bytes_of_string(kinds[i]))) {
            size_t size = 0;

            while (size < record->object.size && record->object.data[size] != ':' &&
                   record->object.data[size] != '@') {
                size++;
            }
            return bytes_slice(record->object, 0, size);
        }
    }
    return json_member_bytes(details, "repository");
}

/* The version of an item's image, by its tags in the repository and by these, which it gets or
 * loses there. */
static json_t *version_of(struct catalog_txn *txn, struct bytes repository, const json_t *item,
                          const json_t *tags)
{
    struct digest digest;
    struct version_choice choice = {.in = {txn, NULL, repository}, .digest = &digest};

    if (digest_parse(json_member_bytes(item, "digest"), &digest) != OK) {
        return json_null();
    }
    for (size_t i = 0; i < json_array_size(tags); i++) {
        version_choice_add(&choice, json_bytes(json_array_get(tags, i)));
    }
    return version_choice_json(&choice);
}

/* items: as apply_plan_details() has them. */
static json_t *images_of(struct catalog_txn *txn, const json_t *items)
{
    json_t *images = json_array();

    for (size_t i = 0; i < json_array_size(items); i++) {
        json_t *item = json_array_get(items, i), *tags = json_array(), *expected;
        const char *tag;

        json_object_foreach(json_object_get(item, "tags"), tag, expected)
        {
            json_array_append_new(tags, json_string(tag));
        }
        json_array_append_new(
            images, json_pack("{s:O?, s:O?, s:O?, s:o, s:o}", "repository",
                              json_object_get(item, "to"), "from", json_object_get(item, "from"),
                              "digest", json_object_get(item, "digest"), "tags", tags, "version",
                              version_of(txn, json_member_bytes(item, "to"), item, tags)));
    }
    return images;
}

static bool is_same_image(const json_t *a, const json_t *b)
{
    return bytes_equal(json_member_bytes(a, "digest"), json_member_bytes(b, "digest")) &&
           bytes_equal(json_member_bytes(a, "repository"), json_member_bytes(b, "repository"));
}

/* Add what a rollback takes out of the stage. plan: as apply_plan_details() has it. */
static void describe_leaving(struct catalog_txn *txn, const json_t *plan, json_t *data)
{
    json_t *withdrawn = json_object_get(plan, "withdrawn"), *image, *tag;
    json_t *deleted = json_object_get(plan, "deleted_tags");
    size_t i, k;

    json_array_foreach(withdrawn, i, image)
    {
        json_t *tags = json_array();

        json_array_foreach(deleted, k, tag)
        {
            if (is_same_image(image, tag)) {
                json_array_append(tags, json_object_get(tag, "tag"));
            }
        }
        json_object_set_new(image, "version",
                            version_of(txn, json_member_bytes(image, "repository"), image, tags));
        json_decref(tags);
    }
    if (withdrawn != NULL) {
        json_object_set(data, "withdrawn", withdrawn);
        json_object_set(data, "deleted_tags", deleted);
    }
}

/* The images are those of the audit record if it has a plan, for a later plan may differ. Of a
 * promotion that was cut from the history, only that is left. */
static void describe_promotion(struct catalog_txn *txn, struct bytes id, json_t *data)
{
    json_t *details = json_object_get(data, "details"), *plan = json_incref(details);
    struct promotion promotion = {};
    bool is_known = promotion_load(txn, id, &promotion) == OK;

    if (is_known && json_object_get(details, "items") == NULL) {
        json_decref(plan);
        plan = apply_plan_details(&promotion);
    }
    if (is_known) {
        json_object_set_new(data, "stage", json_of_text(promotion.to));
    }
    json_object_set_new(data, "promotion", json_of_text(id));
    json_object_set_new(data, "kind", json_of_text_or_null(promotion.kind));
    json_object_set_new(data, "from", json_of_text_or_null(promotion.from));
    json_object_set_new(data, "requester", json_of_text_or_null(promotion.requester));
    json_object_set_new(data, "reason", json_of_text_or_null(promotion.reason));
    json_object_set_new(data, "images", images_of(txn, json_object_get(plan, "items")));
    describe_leaving(txn, plan, data);
    json_object_del(details, "items");
    json_object_del(details, "withdrawn");
    json_object_del(details, "deleted_tags");
    json_decref(plan);
    if (is_known) {
        promotion_destroy(&promotion);
    }
}

static void describe_record(struct catalog_txn *txn, const struct audit_record *record,
                            struct event *out)
{
    json_t *details = document_or_null(record->details), *vote = audit_vote_json(txn, record);
    struct bytes object = record->object.size > 0    ? record->object
                          : record->subject.size > 0 ? record->subject
                                                     : record->pipeline;

    sentence_restore_details(details);
    snprintf(out->subject, sizeof out->subject, BYTES_FMT, BYTES_ARG(object));
    letters_mark_cut(out->subject, sizeof out->subject);
    out->data = json_pack("{s:o, s:I, s:o, s:o, s:o, s:o, s:n, s:o, s:o, s:o}", "actor",
                          json_of_text_or_null(record->actor), "audit", (json_int_t)record->number,
                          "object", json_of_text_or_null(object), "repository",
                          json_of_text_or_null(repository_of(record, details)), "pipeline",
                          json_of_text_or_null(record->pipeline), "stage",
                          json_of_text_or_null(json_member_bytes(details, "stage")), "promotion",
                          "details", details, "before", document_or_null(record->before), "after",
                          document_or_null(record->after));
    if (vote != NULL) {
        json_object_set_new(out->data, "vote", vote);
    }
    /* Drills and proofs have subjects too, but no pipeline. */
    if (record->subject.size > 0 && record->pipeline.size > 0) {
        describe_promotion(txn, record->subject, out->data);
    }
}

json_t *event_data_of_audit(struct catalog_txn *txn, const struct audit_record *record)
{
    struct event event = {};

    describe_record(txn, record, &event);
    return event.data;
}

/* --- walking ---------------------------------------------------------------------------------- */

/* Every name that matches the pattern contains this part of it. */
static struct bytes longest_literal(struct bytes glob)
{
    struct bytes longest = BYTES_NONE;

    for (size_t start = 0, end = 0; end <= glob.size; end++) {
        if (end == glob.size || glob.data[end] == '*') {
            longest = end - start > longest.size ? bytes_slice(glob, start, end - start) : longest;
            start = end + 1;
        }
    }
    return longest;
}

static bool contains(struct bytes text, struct bytes part)
{
    return text.size > 0 && memmem(text.data, text.size, part.data, part.size) != NULL;
}

/* False only if the event of this record has no repository that the filter wants. Describing it
 * costs much more, and with a webhook for each team, most webhooks do not want it.
 *
 * This cannot reject a wanted event. describe_record() takes every name that wants_any_repository()
 * and wants_vulnerability() compare from one of these places:
 *   - the start of `object`, which is plain text;
 *   - a string in the JSON of `details`, or of `after` for a rename. json_write() escapes no
 *     character of a repository name, so the name appears there as it is;
 *   - an item of the record's promotion, which is compared here.
 * A name that matches a glob contains the glob's longest literal. Exceptions have patterns instead
 * of names, and always pass. */
static bool may_concern(struct catalog_txn *txn, const struct event_filter *filter,
                        const struct audit_record *record)
{
    struct promotion promotion;
    bool is_wanted = false;
    struct bytes glob;

    if (wants_repository(filter, BYTES_NONE) ||
        bytes_starts_with(record->kind, BYTES_LITERAL("exception."))) {
        return true;
    }
    NAME_FOR_EACH (glob, filter->repositories) {
        struct bytes part = longest_literal(glob);

        if (part.size == 0 || contains(record->object, part) || contains(record->details, part) ||
            contains(record->after, part)) {
            return true;
        }
    }
    if (record->subject.size > 0 && record->pipeline.size > 0 &&
        promotion_load(txn, record->subject, &promotion) == OK) {
        for (size_t i = 0; i < promotion_size(&promotion) && !is_wanted; i++) {
            is_wanted = wants_repository(filter, promotion.items[i].source) ||
                        wants_repository(filter, promotion.items[i].target);
        }
        promotion_destroy(&promotion);
    }
    return is_wanted;
}

static void name_event(struct catalog_txn *txn, uint64_t number, uint64_t time_ms,
                       struct event *out)
{
    out->number = number;
    out->time_ms = stamp_time(txn, time_ms);
    event_cursor_format(txn, number, out->id);
}

static void make_dropped(struct catalog_txn *txn, uint64_t last, uint64_t time_ms, uint64_t count,
                         struct event *out)
{
    *out = (struct event){.type = EVENT_DROPPED,
                          .data = json_pack("{s:I}", "count", (json_int_t)count)};
    name_event(txn, last, time_ms, out);
}

static void type_of(const struct event_record *row, char type[EVENT_TYPE_SIZE])
{
    struct bytes name = row->audit > 0    ? row->action
                        : row->has_digest ? BYTES_LITERAL(EVENT_TAGGED)
                                          : BYTES_LITERAL(EVENT_UNTAGGED);

    snprintf(type, EVENT_TYPE_SIZE, BYTES_FMT, BYTES_ARG(name));
}

static bool is_cut(struct catalog_txn *txn, const struct event_record *row)
{
    return row->audit > 0 && row->audit <= catalog_prune_mark(txn, HISTORY_AUDIT, BYTES_NONE).n;
}

static void spend(struct event_walk *walk, size_t cost)
{
    walk->left -= cost < walk->left ? cost : walk->left;
}

/* The walk has just passed first, whose audit record was cut. One event stands for it and for all
 * such rows that follow at once. */
static void pass_cut(struct catalog_txn *txn, struct event_walk *walk,
                     const struct event_record *first, struct event *out)
{
    uint64_t time_ms = first->time_ms;
    struct event_record row;

    EVENT_FOR_EACH(row, txn, first->number)
    {
        if (walk->left == 0 || !is_cut(txn, &row)) {
            break;
        }
        spend(walk, 1);
        walk->after = row.number;
        time_ms = row.time_ms;
    }
    make_dropped(txn, walk->after, time_ms, walk->after - first->number + 1, out);
}

/* Returns false if the event is certainly not wanted. The record exists. */
static bool describe_audit(struct catalog_txn *txn, struct event_walk *walk, uint64_t number,
                           struct event *out)
{
    struct audit_record record;

    walk->n_records++;
    AUDIT_FOR_EACH (record, txn, number - 1) {
        spend(walk, record.packed.size / 1024);
        if (!may_concern(txn, &walk->filter, &record)) {
            return false;
        }
        describe_record(txn, &record, out);
        for (size_t i = 0; event_image_lists[i] != NULL; i++) {
            spend(walk, json_array_size(json_object_get(out->data, event_image_lists[i])));
        }
        break;
    }
    return true;
}

/* The event of the row that the walk has just passed. False: it is not wanted. */
static bool take(struct catalog_txn *txn, struct event_walk *walk, const struct event_record *row,
                 struct event *out)
{
    struct bytes owner = walk->filter.owner;

    if (row->audit == 0 && (!wants_repository(&walk->filter, row->repository) ||
                            (owner.size > 0 && !repository_glob_match(owner, row->repository)))) {
        return false;
    }
    type_of(row, out->type);
    if (!wants_type(&walk->filter, out->type)) {
        return false;
    }
    if (is_cut(txn, row)) {
        pass_cut(txn, walk, row, out);
        return true;
    }
    name_event(txn, row->number, row->time_ms, out);
    if (row->audit == 0) {
        describe_tag(txn, row, out);
        return true;
    }
    if (!describe_audit(txn, walk, row->audit, out)) {
        return false;
    }
    if ((owner.size == 0 || event_keep_owned(out, owner)) &&
        (strcmp(out->type, EVENT_VULNERABILITY) == 0 ? wants_vulnerability(&walk->filter, out)
                                                     : wants_any_repository(&walk->filter, out))) {
        return true;
    }
    event_release(out);
    return false;
}

bool event_walk_next(struct catalog_txn *txn, struct event_walk *walk, struct event *out)
{
    struct event_record row;

    *out = (struct event){};
    EVENT_FOR_EACH(row, txn, walk->after)
    {
        if (walk->left == 0) {
            break;
        }
        spend(walk, 1);
        if (row.number > walk->after + 1) {
            make_dropped(txn, row.number - 1, row.time_ms, row.number - 1 - walk->after, out);
            walk->after = out->number;
            return true;
        }
        walk->after = row.number;
        if (take(txn, walk, &row, out)) {
            return true;
        }
    }
    return false;
}
