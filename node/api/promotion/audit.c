#include "node/api/promotion/promotion.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/nearest.h"
#include "base/text/instant.h"
#include "node/access/decision.h"
#include "node/access/owner_rights.h"
#include "node/api/operation.h"
#include "node/api/promotion/audit_words.h"
#include "node/api/promotion/sight.h"
#include "node/api/read.h"
#include "node/core/log_time.h"
#include "node/events/audit_account.h"
#include "node/events/audit_entry.h"
#include "node/events/audit_owners.h"
#include "node/events/event.h"
#include "node/http/exchange.h"
#include "node/http/key_limits.h"
#include "promotion/record/promotion.h"
#include "promotion/wording/sentence.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/access/users.h"
#include "store/catalog/audit/kinds.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/history_lifetimes.h"
#include "store/catalog/name.h"
#include "store/catalog/prune_marks.h"
#include "store/catalog/stamps.h"
#include "store/catalog/table.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>

/* The audit trail (store/catalog/audit/trail.h), filtered, in either order. */

constexpr int LIST_DEFAULT = 100;
constexpr int LIST_MAX = 1000;
/* An answer ends after the record that makes it longer than this. */
constexpr unsigned LIST_SIZE = 4 * 1024 * 1024;
/* Records to examine for one answer if most of them may be left out: in lists with the newest
 * first, for one person, and about one account. */
constexpr unsigned EXAMINED_MAX = 5000;

enum filter { PIPELINE, PROMOTION, KIND, ACTION, ACTOR, FROM, OBJECT, FILTERS };

static const char *const filter_names[FILTERS] = {"pipeline", "promotion", "kind",  "action",
                                                  "actor",    "from",      "object"};

struct listing {
    struct bytes filters[FILTERS]; /* Empty: no such filter. */
    char from[INET6_ADDRSTRLEN];   /* Storage for filters[FROM]. */
    struct bytes digest;           /* Only records that name it; empty: all. */
    struct bytes account;          /* Only what it did, and what was done to it; empty: all. */
    uint64_t n, last;              /* last: number of the last record examined. */
    uint64_t before, since_ms, left;
    uint64_t end; /* Number of the first record that is too late for ?until=; 0: no limit. */
    bool is_newest_first, wants_sentences;
    size_t size;
    json_t *list;
    struct exchange *caller;
    struct catalog_txn *txn;
    bool is_partial;             /* The caller lacks the right to read all of it. */
    struct audit_owners *owners; /* NULL unless such a caller audits a team. */
};

static bool has_text(struct bytes text, struct bytes part)
{
    return text.size > 0 && memmem(text.data, text.size, part.data, part.size) != NULL;
}

static bool names_digest(const struct audit_record *record, struct bytes digest)
{
    return digest.size == 0 || has_text(record->object, digest) ||
           has_text(record->details, digest) || has_text(record->before, digest) ||
           has_text(record->after, digest);
}

/* The records of a promotion's plan name its target repositories. Their details are compact JSON,
 * so this needs neither a parser nor the promotion. */
static bool promotes_to(const struct audit_record *record, struct bytes repository)
{
    char member[NAME_MAX_SIZE + sizeof "\"repository\":\"\""];

    if (record->subject.size == 0 || !repository_name_is_valid(repository)) {
        return false;
    }
    snprintf(member, sizeof member, "\"%s\":\"" BYTES_FMT "\"",
             bytes_equal_string(record->kind, "stage.imported") ? "repository" : "to",
             BYTES_ARG(repository));
    return has_text(record->details, bytes_of_string(member));
}

static bool is_wanted(const struct listing *listing, const struct audit_record *record)
{
    const struct bytes values[FILTERS] = {
        [PIPELINE] = record->pipeline,     [PROMOTION] = record->subject, [KIND] = record->kind,
        [ACTION] = record->kind,           [ACTOR] = record->actor,       [FROM] = record->from,
        [OBJECT] = audit_object_of(record)};

    for (size_t i = 0; i < FILTERS; i++) {
        if (listing->filters[i].size > 0 && !bytes_equal(listing->filters[i], values[i]) &&
            !(i == OBJECT && promotes_to(record, listing->filters[i]))) {
            return false;
        }
    }
    return names_digest(record, listing->digest) &&
           (listing->account.size == 0 || audit_concerns_account(record, listing->account));
}

/* --- the records that a caller may see -------------------------------------------------------- */

/* "dev/web" of "dev/web:1.0" or "dev/web@sha256:...", for records of content; else empty. */
static struct bytes repository_of(const struct audit_record *record)
{
    static const char *const kinds[] = {"repository.removed", "manifest.removed", "tag.removed",
                                        "blob.removed", "manifest.restored"};
    size_t size = 0, i = 0;

    while (i < sizeof kinds / sizeof kinds[0] && !bytes_equal_string(record->kind, kinds[i])) {
        i++;
    }
    while (size < record->object.size && record->object.data[size] != ':' &&
           record->object.data[size] != '@') {
        size++;
    }
    return i < sizeof kinds / sizeof kinds[0] ? bytes_slice(record->object, 0, size) : BYTES_NONE;
}

static bool is_own(const struct listing *listing, const struct audit_record *record)
{
    /* An earlier account of the same name may have belonged to another person. */
    return bytes_equal(record->actor, exchange_actor(listing->caller)) &&
           exchange_key_allows(listing->caller, listing->txn, ACTION_ADMIN, BYTES_NONE) &&
           catalog_account_stands(listing->txn, record->actor, record->time_ms);
}

/* Drills and proofs have subjects too, but no pipeline. */
static bool is_of_promotion(const struct audit_record *record)
{
    return (record->subject.size > 0 && record->pipeline.size > 0) ||
           bytes_equal_string(record->kind, "promotion.left-out");
}

/* --- entries ---------------------------------------------------------------------------------- */

static void add_entry(struct listing *listing, const struct audit_record *record, bool has_sentence)
{
    json_t *entry = audit_entry_json(listing->txn, record, !listing->is_partial);

    if (listing->wants_sentences && has_sentence) {
        audit_words_add(listing->caller, listing->txn, record, entry, &listing->size);
    }
    json_array_append_new(listing->list, entry);
    listing->size += record->details.size + record->before.size + record->after.size;
}

/* Writes the details that the caller may see. Returns false, and writes nothing, if there are none.
 * promotion: NULL if the record has none. */
static bool write_details(const struct listing *listing, const struct promotion *promotion,
                          const struct audit_record *record, struct buffer *out)
{
    json_t *details = json_loadb((const char *)record->details.data, record->details.size, 0, NULL);
    struct access_view access;
    bool is_shown;

    exchange_view_access(listing->caller, listing->txn, &access);
    sentence_restore_details(details);
    is_shown = promotion_hide_in_details(&access, promotion, details);
    if (is_shown && details != NULL) {
        json_write(out, details);
    }
    json_decref(details);
    return is_shown;
}

/* An action of the caller can have effects on promotions of other teams, so its own records pass
 * the same filter as all others. */
static void add_of_promotion(struct listing *listing, const struct audit_record *record)
{
    struct promotion promotion = {};
    bool is_known = promotion_load(listing->txn, record->subject, &promotion) == OK;
    bool is_of_caller = is_own(listing, record), is_shown;
    struct audit_record shown = *record;
    struct buffer details;

    if (is_of_caller ||
        (is_known && promotion_is_all_visible(listing->caller, listing->txn, &promotion))) {
        buffer_init(&details, SIZE_MAX / 8);
        is_shown = write_details(listing, is_known ? &promotion : NULL, record, &details);
        shown.details = buffer_view(&details);
        /* A match by hidden details would tell them. */
        if ((is_shown || is_of_caller) && is_wanted(listing, &shown)) {
            add_entry(listing, &shown, is_shown);
        }
        buffer_release(&details);
    }
    if (is_known) {
        promotion_destroy(&promotion);
    }
}

static void add_for_caller(struct listing *listing, const struct audit_record *record)
{
    struct bytes repository = repository_of(record);

    if (is_of_promotion(record)) {
        add_of_promotion(listing, record);
    } else if (is_own(listing, record) ||
               (repository.size > 0 &&
                exchange_may_in(listing->caller, listing->txn, ACTION_PULL, repository)) ||
               (listing->owners != NULL && audit_owners_show(listing->owners, record))) {
        add_entry(listing, record, true);
    }
}

/* List the record if it is wanted. False: the page is full with it. */
static bool examine(struct listing *listing, const struct audit_record *record)
{
    listing->left--;
    listing->last = record->number;
    if (!is_wanted(listing, record)) {
        return true;
    }
    if (listing->is_partial) {
        add_for_caller(listing, record);
    } else {
        add_entry(listing, record, true);
    }
    return json_array_size(listing->list) < listing->n && listing->size <= LIST_SIZE;
}

/* The oldest first, after a number and a time. */
static void list_oldest(struct listing *listing, uint64_t after)
{
    struct audit_record record;

    if (listing->since_ms > 0) {
        uint64_t older = audit_last_before(listing->txn, listing->since_ms);

        after = after > older ? after : older;
    }
    listing->last = after;
    AUDIT_FOR_EACH (record, listing->txn, after) {
        if (listing->n == 0 || listing->left == 0 ||
            (listing->end > 0 && record.number >= listing->end) || !examine(listing, &record)) {
            return;
        }
    }
}

/* The newest first. last becomes 0 if no older record can be wanted. */
static void list_newest(struct listing *listing)
{
    struct audit_record record;

    if (listing->end > 0 && (listing->before == 0 || listing->before > listing->end)) {
        listing->before = listing->end;
    }
    AUDIT_FOR_EACH_BACK (record, listing->txn, listing->before) {
        if (listing->n == 0 || listing->left == 0) {
            return;
        }
        if (record.time_ms < listing->since_ms) {
            break;
        }
        if (!examine(listing, &record)) {
            return;
        }
    }
    listing->last = 0;
}

/* --- filters ---------------------------------------------------------------------------------- */

/* "user.added" has the same kind of object as "user", "user.*" and "user.add". */
static bool is_about(const char *kind, const char *action)
{
    size_t size = strcspn(action, ".");

    return strncmp(kind, action, size) == 0 && kind[size] == '.';
}

/* List possible actions: those on the same kind of object, or else all kinds. With commas,
 * these would not fit in a message. */
static void list_near(const char *action, struct buffer *out)
{
    bool is_object = false;
    const char *last = "", *separator;
    size_t i;

    for (i = 0; audit_kinds[i] != NULL; i++) {
        is_object = is_object || is_about(audit_kinds[i], action);
    }
    separator = is_object ? ", " : " ";
    for (i = 0; audit_kinds[i] != NULL; i++) {
        const char *kind = audit_kinds[i];
        size_t object = strcspn(kind, ".") + 1, size = is_object ? strlen(kind) : object - 1;

        if (is_object ? is_about(kind, action) : strncmp(kind, last, object) != 0) {
            buffer_print(out, "%s%.*s", out->size > 0 ? separator : "", (int)size, kind);
        }
        last = kind;
    }
}

static json_t *actions_json(void)
{
    json_t *all = json_array();

    for (size_t i = 0; audit_kinds[i] != NULL; i++) {
        json_array_append_new(all, json_string(audit_kinds[i]));
    }
    return all;
}

/* With a misspelled action, the answer would look as if nothing had happened. */
static enum error check_action(struct api_call *call, struct bytes action)
{
    const char *meant;
    struct buffer near;
    char name[64];

    if (action.size == 0) {
        return OK;
    }
    snprintf(name, sizeof name, BYTES_FMT, BYTES_ARG(action));
    if (name_is_listed(name, audit_kinds)) {
        return OK;
    }
    meant = nearest_name(name, audit_kinds, NULL);
    call->detail = json_pack("{s:o}", "actions", actions_json());
    buffer_init(&near, 448);
    list_near(name, &near);
    reason_set(call->why, "there is no action %s%s%s%s; the actions are %s", name,
               meant != NULL ? " (did you mean " : "", meant != NULL ? meant : "",
               meant != NULL ? "?)" : "", buffer_string(&near));
    buffer_release(&near);
    return ERROR_INVALID;
}

/* Addresses are compared in the form of the trail: "2001:db8::7". */
static enum error read_from(struct listing *listing, struct reason *why)
{
    static const char mapped[] = "::ffff:";
    struct bytes *from = &listing->filters[FROM];
    char text[INET6_ADDRSTRLEN];
    uint8_t address[16];
    int family;

    if (from->size == 0) {
        return OK;
    }
    snprintf(text, sizeof text, "%.*s", BYTES_ARG(*from));
    family = strchr(text, ':') != NULL ? AF_INET6 : AF_INET;
    if (from->size >= sizeof text || inet_pton(family, text, address) != 1) {
        return fail(why, ERROR_INVALID,
                    "from must be the IP address of a client, such as 192.0.2.7");
    }
    *from = bytes_of_string(inet_ntop(family, address, listing->from, sizeof listing->from));
    if (bytes_starts_with(*from, bytes_of_string(mapped)) && bytes_find(*from, '.') >= 0) {
        *from = bytes_slice(*from, sizeof mapped - 1, from->size);
    }
    return OK;
}

/* Reads a time as a stamp. Leaves *ms alone if the query lacks the key. */
static enum error read_time(struct api_call *call, const char *key, uint64_t *ms)
{
    struct bytes text;

    if (!exchange_query(call->exchange, key, 0, &text)) {
        return OK;
    }
    if (instant_parse(text, agreed_time_ms(call->worker), ms, NULL) != OK) {
        return fail(call->why, ERROR_INVALID,
                    "%s must be a time such as 2026-11-23T18:00:00Z, or a duration such as 2h",
                    key);
    }
    *ms = stamp_at(call->txn, *ms);
    return OK;
}

static enum error read_filters(struct api_call *call, struct listing *listing)
{
    uint64_t until_ms = UINT64_MAX;
    enum error error = read_time(call, "since", &listing->since_ms);

    error = error != OK ? error : read_time(call, "until", &until_ms);
    if (error != OK) {
        return error;
    }
    if (until_ms != UINT64_MAX) {
        listing->end = audit_last_before(call->txn, until_ms) + 1;
    }
    for (size_t i = 0; i < FILTERS; i++) {
        listing->filters[i] = api_query(call, filter_names[i]);
    }
    listing->account = api_query(call, "account");
    error = check_action(call, listing->filters[KIND]);
    error = error != OK ? error : check_action(call, listing->filters[ACTION]);
    return error != OK ? error : read_from(listing, call->why);
}

/* ?before=&digest=&order= */
static enum error read_order(struct api_call *call, struct listing *listing)
{
    struct bytes order = api_query(call, "order");
    struct digest digest;
    enum error error = api_query_uint(call, "before", 0, INT64_MAX, &listing->before);

    if (error != OK) {
        return error;
    }
    listing->digest = api_query(call, "digest");
    if (listing->digest.size > 0 && digest_parse(listing->digest, &digest) != OK) {
        return fail(call->why, ERROR_INVALID, "digest must be \"sha256:\" and 64 hex digits");
    }
    if (order.size == 0) {
        return OK;
    }
    listing->is_newest_first = bytes_equal_string(order, "newest");
    return listing->is_newest_first || bytes_equal_string(order, "oldest")
               ? OK
               : fail(call->why, ERROR_INVALID, "order must be oldest or newest");
}

/* --- steps ------------------------------------------------------------------------------------ */

/* Tell a reader whose question reaches into the part that was cut. One who continues from there has
 * missed records, and gets no list that would hide that. */
static enum error read_cut(struct api_call *call, const struct listing *listing, uint64_t after,
                           json_t **out)
{
    const struct prune_mark mark = catalog_prune_mark(call->txn, HISTORY_AUDIT, BYTES_NONE);
    struct audit_record first;

    *out = NULL;
    if (after >= mark.n || listing->since_ms > mark.time_ms) {
        return OK;
    }
    if (after > 0 && !listing->is_newest_first) {
        return fail(call->why, ERROR_NOT_FOUND,
                    "entries %llu to %llu were deleted from the audit trail before you read them "
                    "(see caisson gc show): continue after %llu",
                    (unsigned long long)after + 1, (unsigned long long)mark.n,
                    (unsigned long long)mark.n);
    }
    AUDIT_FOR_EACH (first, call->txn, mark.n) {
        *out = json_pack("{s:I, s:o, s:o}", "number", (json_int_t)mark.n, "time",
                         stamp_json(call->txn, mark.time_ms), "digest",
                         json_of_digest(&first.previous));
        break;
    }
    return OK;
}

static enum error list_trail(struct api_call *call, struct listing *listing)
{
    uint64_t after = 0;
    json_t *cut = NULL;
    enum error error = api_query_uint(call, "n", LIST_DEFAULT, LIST_MAX, &listing->n);

    error = error != OK ? error : api_query_uint(call, "after", 0, INT64_MAX, &after);
    error = error != OK ? error : read_filters(call, listing);
    error = error != OK ? error : read_order(call, listing);
    error = error != OK ? error : read_cut(call, listing, after, &cut);
    if (error != OK) {
        return error;
    }
    if (listing->is_partial) {
        /* The filter would reveal addresses that are hidden. */
        listing->filters[FROM] = BYTES_NONE;
    }
    listing->left = listing->is_newest_first || listing->is_partial || listing->account.size > 0
                        ? EXAMINED_MAX
                        : UINT64_MAX;
    listing->list = json_array();
    if (listing->is_newest_first) {
        list_newest(listing);
    } else {
        list_oldest(listing, after);
    }
    call->answer = json_pack("{s:o, s:I, s:o, s:o*, s:o*}", "entries", listing->list, "last",
                             (json_int_t)listing->last, "cluster",
                             json_of_text(event_history(call->txn)), "cut", cut, "actions",
                             query_is(call->exchange, "actions", "true") ? actions_json() : NULL);
    if (listing->left == 0 && !listing->is_newest_first) {
        json_object_set_new(call->answer, "more", json_true());
    }
    return OK;
}

enum error audit_get(struct api_call *call)
{
    struct listing listing = {.caller = call->exchange,
                              .txn = call->txn,
                              .wants_sentences = query_is(call->exchange, "sentences", "true")};

    return list_trail(call, &listing);
}

static bool reader_audits(const void *reader, struct bytes owner)
{
    return owner_reader_sees_owner(reader, owner);
}

enum error activity_get(struct api_call *call)
{
    struct listing listing = {
        .caller = call->exchange,
        .txn = call->txn,
        .is_newest_first = true,
        .wants_sentences = query_is(call->exchange, "sentences", "true"),
        .is_partial = !exchange_may(call->exchange, ACTION_AUDIT, BYTES_NONE)};
    struct owner_reader reader;
    struct audit_owners owners = {.txn = call->txn, .is_audited = reader_audits, .reader = &reader};
    struct access_view access;
    enum error error;

    exchange_view_access(call->exchange, call->txn, &access);
    owner_reader_open(&reader, &access);
    if (listing.is_partial && owner_rights_exist(&access, ACTION_AUDIT)) {
        listing.owners = &owners;
    }
    error = list_trail(call, &listing);
    if (error == OK) {
        json_object_set_new(call->answer, "scope",
                            json_string(!listing.is_partial      ? "all"
                                        : listing.owners != NULL ? "teams"
                                                                 : "own"));
    }
    audit_owners_release(&owners);
    owner_reader_close(&reader);
    return error;
}
