#include "store/catalog/difference/parts.h"

#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "store/catalog/access/joining.h"
#include "store/catalog/access/keys.h"
#include "store/catalog/access/robots.h"
#include "store/catalog/access/trust.h"
#include "store/catalog/audit/changes/changes.h"
#include "store/catalog/audit/changes/records.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/catalog_state.h"
#include "store/catalog/command.h"
#include "store/catalog/content/pins.h"
#include "store/catalog/keys.h"
#include "store/catalog/table.h"
#include "store/catalog/undo.h"

#include <stdio.h>
#include <string.h>

#define PART_NAME_MAX 1024u

/* A changed record on its way to a part. */
struct reading {
    const struct command_context *context;
    struct bytes key;
    struct bytes value; /* The new one, or the old one if the record is gone. */
    struct part *part;
};

/* --- steps ------------------------------------------------------------------------------------ */

static void set_kind(struct part *part, const char *kind)
{
    snprintf(part->kind, sizeof part->kind, "%s", kind);
}

static void set_name(struct part *part, struct bytes name)
{
    buffer_clear(&part->name);
    buffer_append(&part->name, name);
}

static void drop_member(struct part *part, const char *member)
{
    (void)json_object_del(part->before, member);
    (void)json_object_del(part->after, member);
}

static void rename_member(struct part *part, const char *from, const char *to)
{
    (void)json_object_set(part->before, to, json_object_get(part->before, from));
    (void)json_object_set(part->after, to, json_object_get(part->after, from));
    drop_member(part, from);
}

static const char *text_of(const json_t *fields, const char *member)
{
    const char *text = json_member_string(fields, member);

    return text != NULL ? text : "";
}

/* The record is one item in a list of its object. */
static void make_item(struct part *part, const char *list, json_t *(*item_of)(const json_t *fields))
{
    json_t **sides[] = {&part->before, &part->after};

    for (size_t i = 0; i < 2; i++) {
        json_t *fields = *sides[i];

        *sides[i] = fields != NULL ? json_pack("{s:[o]}", list, item_of(fields)) : NULL;
        json_decref(fields);
    }
    part->is_detail = true;
}

/* Replace a member that holds a document, perhaps as text, by the members of that. */
static void unfold(json_t *fields, const char *member)
{
    json_t *inner = json_incref(json_object_get(fields, member)), *parsed;
    struct bytes text = json_bytes(inner);
    struct reason why;

    if (json_is_string(inner) && json_parse(text, text.size, &parsed, &why) == OK) {
        json_decref(inner);
        inner = parsed;
    }
    if (json_is_object(inner)) {
        (void)json_object_del(fields, member);
        (void)json_object_update(fields, inner);
    }
    json_decref(inner);
}

static bool is_or_was_in(const struct reading *reading, enum table table)
{
    struct catalog_txn *txn = reading->context->txn;
    struct bytes value;

    return table_get(txn, table, reading->key, &value) == OK ||
           undo_get_original(&txn->catalog->undo, txn, table, reading->key, &value);
}

/* --- what single tables need ------------------------------------------------------------------ */

static void refine_user(const struct reading *reading)
{
    if (is_or_was_in(reading, TABLE_TRUST)) {
        set_kind(reading->part, "trust");
    } else if (is_or_was_in(reading, TABLE_ROBOTS)) {
        set_kind(reading->part, "robot");
    }
    reading->part->is_own = bytes_equal(reading->key, reading->context->actor);
}

static json_t *robot_key_text(const json_t *fields)
{
    return json_sprintf("one that ends %s", text_of(fields, "ends"));
}

static void refine_robot_key(const struct reading *reading)
{
    make_item(reading->part, "keys", robot_key_text);
}

static void refine_key(const struct reading *reading)
{
    struct login_key key;

    key_unpack(reading->key, reading->value, &key);
    reading->part->is_own = bytes_equal(key.owner, reading->context->actor);
    drop_member(reading->part, "made");
}

static void refine_settings(const struct reading *reading)
{
    unfold(reading->part->before, "settings");
    unfold(reading->part->after, "settings");
}

static void refine_trust(const struct reading *reading)
{
    unfold(reading->part->before, "claims");
    unfold(reading->part->after, "claims");
}

static void refine_provider(const struct reading *reading)
{
    struct part *part = reading->part;

    set_kind(part, text_of(part->after != NULL ? part->after : part->before, "kind"));
    drop_member(part, "kind");
    drop_member(part, "state");
    refine_settings(reading);
}

static json_t *mapping_text(const json_t *fields)
{
    return json_sprintf("%s:%s", text_of(fields, "source"), text_of(fields, "value"));
}

static void refine_mapping(const struct reading *reading)
{
    make_item(reading->part, "from", mapping_text);
}

static json_t *link_text(const json_t *fields)
{
    return json_string(text_of(fields, "source"));
}

static void refine_link(const struct reading *reading)
{
    make_item(reading->part, "links", link_text);
}

/* A cache keeps its size in a quota. */
static void refine_quota(const struct reading *reading)
{
    if (is_or_was_in(reading, TABLE_CACHES)) {
        set_kind(reading->part, "cache");
        reading->part->is_detail = true;
    }
}

/* The audit trail calls it "copies", or "copies PATTERN". */
static void refine_replication(const struct reading *reading)
{
    ptrdiff_t end = bytes_find(reading->key, '\0');
    bool has_pattern = end >= 0 && (size_t)end + 1 < reading->key.size;

    set_name(reading->part, has_pattern
                                ? bytes_slice(reading->key, (size_t)end + 1, reading->key.size)
                                : BYTES_LITERAL("cluster"));
}

/* All these lifetimes are members of one object. */
static void refine_gc(const struct reading *reading)
{
    char member[PART_NAME_MAX + sizeof "_milliseconds"];

    snprintf(member, sizeof member, "%s_milliseconds", buffer_string(&reading->part->name));
    rename_member(reading->part, "milliseconds", member);
    set_name(reading->part, BYTES_LITERAL("cluster"));
    reading->part->is_detail = true;
}

/* A remote is first marked, and goes after the last of its images. */
static void refine_remote(const struct reading *reading)
{
    struct part *part = reading->part;

    if (json_is_true(json_object_get(part->after, "ending"))) {
        json_decref(part->after);
        part->after = NULL;
    }
    drop_member(part, "ending");
    rename_member(part, "why", "reason");
    refine_settings(reading);
}

static json_t *digest_text(const json_t *fields)
{
    return json_string(text_of(fields, "digest"));
}

static void refine_blocked(const struct reading *reading)
{
    struct part *part = reading->part;
    struct bytes packed, remote = record_key_split(reading->key, &packed);
    const char *digest = buffer_string(&part->name) + remote.size + 1;

    (void)json_object_set_new(part->before, "digest", json_string(digest));
    (void)json_object_set_new(part->after, "digest", json_string(digest));
    set_name(part, remote);
    make_item(part, "blocked", digest_text);
}

/* Members of a virtual repository as "NAME", or "NAME=CLAIM" for each claim. */
static void flatten_members(json_t *fields)
{
    json_t *members = json_array(), *claims = json_array(), *member, *claim;
    size_t i, j;

    json_array_foreach(json_object_get(fields, "members"), i, member)
    {
        json_array_append(members, json_object_get(member, "member"));
        json_array_foreach(json_object_get(member, "claims"), j, claim)
        {
            json_array_append_new(
                claims, json_sprintf("%s=%s", text_of(member, "member"), json_string_value(claim)));
        }
    }
    (void)json_object_set_new(fields, "members", members);
    (void)json_object_set_new(fields, "claims", claims);
}

static void refine_virtual(const struct reading *reading)
{
    flatten_members(reading->part->before);
    flatten_members(reading->part->after);
}

static void refine_tag_end(const struct reading *reading)
{
    reading->part->is_detail = true;
}

static void refine_image(const struct reading *reading)
{
    drop_member(reading->part, "media_type");
}

/* A token that a dry run makes is not the one that the request would make. */
static void refine_join_token(const struct reading *reading)
{
    char id[JOIN_TOKEN_ID_SIZE + 1];

    join_token_id(reading->key, id);
    set_name(reading->part, bytes_of_string(reading->part->before != NULL ? id : "(new)"));
}

/* Pins of promotions and of earlier revisions are no leases. */
static void show_lease(struct shown *out, struct bytes key, struct bytes value, struct bytes other)
{
    char digest[DIGEST_TEXT_MAX], until[CLOCK_TEXT_MAX] = "it is deleted";
    struct pin pin;

    (void)other;
    pin_record_unpack(key, value, &pin);
    if (bytes_starts_with(pin.holder, BYTES_LITERAL(PIN_PROMOTION)) ||
        bytes_starts_with(pin.holder, BYTES_LITERAL(PIN_REVISION))) {
        return;
    }
    digest_format(&pin.digest, digest);
    buffer_print(&out->object, BYTES_FMT "@%s for " BYTES_FMT, BYTES_ARG(pin.repository), digest,
                 BYTES_ARG(pin.holder));
    if (pin.until_ms != 0) {
        clock_format(pin.until_ms, until);
    }
    out->fields = json_pack("{s:s}", "until", until);
}

static const struct noun {
    const char *kind; /* NULL: the table does not show. */
    void (*refine)(const struct reading *reading);
    bool is_in_repository;
    show_record show; /* NULL: that of the audit trail. */
} nouns[TABLE_N] = {
    [TABLE_USERS] = {"user", refine_user},
    [TABLE_EXTERNAL] = {"user", refine_link},
    [TABLE_GROUPS] = {"group"},
    [TABLE_MAPPINGS] = {"group", refine_mapping},
    [TABLE_ROBOT_KEYS] = {"robot", refine_robot_key},
    [TABLE_KEYS] = {"key", refine_key},
    [TABLE_TRUST] = {"trust", refine_trust},
    [TABLE_PROVIDERS] = {"issuer", refine_provider},
    [TABLE_MEMBERS] = {"node"},
    [TABLE_JOIN_TOKENS] = {"join-token", refine_join_token},
    [TABLE_FORMER_CAS] = {"ca"},
    [TABLE_KNOWN_KEYS] = {"signing-key"},
    [TABLE_BACKUPS] = {"backup"},
    [TABLE_QUOTAS] = {"quota", refine_quota},
    [TABLE_CACHES] = {"cache"},
    [TABLE_SETTINGS] = {"replication", refine_replication},
    [TABLE_COLLECTION] = {"gc", refine_gc},
    [TABLE_READ_ONLY] = {"read-only"},
    [TABLE_RETENTION_RULES] = {"retention"},
    [TABLE_SCANNERS] = {"scanner"},
    [TABLE_REMOTES] = {"remote", refine_remote},
    [TABLE_BLOCKED] = {"remote", refine_blocked},
    [TABLE_MIRRORS] = {"mirror", refine_settings},
    [TABLE_VIRTUALS] = {"virtual", refine_virtual},
    [TABLE_ALIASES] = {"alias"},
    [TABLE_REPOSITORIES] = {"repository", NULL, true},
    [TABLE_REPOSITORY_MANIFESTS] = {"image", refine_image, true},
    [TABLE_TAGS] = {"tag", NULL, true},
    [TABLE_TAG_ENDS] = {"tag", refine_tag_end, true},
    [TABLE_PINS] = {"lease", NULL, true, show_lease},
};

static bool read_record(const struct command_context *context, const struct undo_change *change,
                        struct part *part)
{
    const struct noun *noun = &nouns[change->table];
    show_record show = noun->show != NULL ? noun->show : audited_tables[change->table].show;
    struct shown shown = {.object = part->name};
    struct bytes value = BYTES_NONE;
    bool exists = table_get(context->txn, change->table, change->key, &value) == OK;

    if (change->existed) {
        show(&shown, change->key, change->old, value);
        part->before = shown.fields;
    }
    if (exists) {
        buffer_clear(&shown.object);
        shown.fields = NULL;
        show(&shown, change->key, value, change->old);
        part->after = shown.fields;
    }
    part->name = shown.object;
    if (part->before == NULL && part->after == NULL) {
        return false;
    }
    set_kind(part, noun->kind);
    part->is_in_repository = noun->is_in_repository;
    if (noun->refine != NULL) {
        noun->refine(&(struct reading){context, change->key, exists ? value : change->old, part});
    }
    return true;
}

/* --- records of the audit trail --------------------------------------------------------------- */

/* The tables of promotion/ are unknown here, so its commands show by their audit records. The first
 * row whose `start` begins the record's kind counts. Kinds without a row repeat what the tables
 * show. */
static const struct event {
    const char *start, *kind;
    enum { ADDS, CHANGES, REMOVES } action;
    bool is_own;
} events[] = {
    {"freeze.opened", "hold", ADDS},
    {"quarantine.set", "hold", ADDS},
    {"automatic.held", "hold", ADDS},
    {"freeze.", "hold", REMOVES},
    {"quarantine.", "hold", REMOVES},
    {"automatic.", "hold", REMOVES},
    {"status.reported", "check", ADDS, true},
    {"promotion.approved", "promotion", CHANGES, true},
    {"promotion.rejected", "promotion", CHANGES, true},
    {"promotion.cancelled", "promotion", CHANGES, true},
    {"override.given", "promotion", CHANGES, true},
    {"promotion.", "promotion", CHANGES},
    {"policy.removed", "pipeline", REMOVES},
    {"policy.", "pipeline", CHANGES, true},
    {"stage.imported", "stage", CHANGES},
    {"drill.recorded", "drill", ADDS},
    {"repository.renamed", "repository", CHANGES},
};

static const struct event *event_of(struct bytes kind)
{
    for (size_t i = 0; i < sizeof events / sizeof events[0]; i++) {
        if (bytes_starts_with(kind, bytes_of_string(events[i].start))) {
            return &events[i];
        }
    }
    return NULL;
}

static json_t *document_of(struct bytes text)
{
    struct reason why;
    json_t *document;

    return json_parse(text, text.size, &document, &why) == OK ? document : json_object();
}

static struct bytes event_name(const struct audit_record *record, const struct event *event,
                               const json_t *details)
{
    const struct bytes names[] = {
        record->object,
        record->subject,
        event->action == REMOVES ? json_member_bytes(details, "id") : BYTES_NONE,
        json_member_bytes(details, "context"),
        event->action != ADDS ? record->pipeline : BYTES_NONE,
    };

    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (names[i].size > 0) {
            return names[i];
        }
    }
    return BYTES_LITERAL("(new)");
}

static bool read_event(struct catalog_txn *txn, struct bytes key, struct part *part)
{
    static const char *const bookkeeping[] = {"id",   "context",  "plan_hash", "number",
                                              "base", "previous", "agreed",    "lifted_because"};
    struct audit_record record;
    SCOPED_CURSOR(cursor) = audit_cursor(txn, key_number(key, 0) - 1);
    const struct event *event = audit_next(&cursor, &record) ? event_of(record.kind) : NULL;
    json_t *details;

    if (event == NULL) {
        return false;
    }
    details = document_of(record.after.size > 0 ? record.after : record.details);
    set_kind(part, event->kind);
    set_name(part, event_name(&record, event, details));
    part->is_own = event->is_own;
    if (event->action == CHANGES && record.after.size == 0) {
        struct bytes what =
            bytes_slice(record.kind, (size_t)bytes_find(record.kind, '.') + 1, record.kind.size);

        json_object_set_new(details, "event",
                            record_text(bytes_starts_with(record.kind, BYTES_LITERAL("override"))
                                            ? BYTES_LITERAL("overridden")
                                            : what));
    } else if (strcmp(event->kind, "hold") == 0) {
        json_object_set_new(details, "pipeline", record_text(record.pipeline));
    }
    part->before = event->action == REMOVES   ? details
                   : event->action == CHANGES ? document_of(record.before)
                                              : NULL;
    part->after = event->action == REMOVES ? NULL : details;
    for (size_t i = 0; i < sizeof bookkeeping / sizeof bookkeeping[0]; i++) {
        drop_member(part, bookkeeping[i]);
    }
    return true;
}

/* --- parts ------------------------------------------------------------------------------------ */

bool part_is_shown(enum table table, enum command_kind kind)
{
    if (table == TABLE_AUDIT) {
        return true;
    }
    /* A renaming has one event for everything that moves. */
    return nouns[table].kind != NULL && kind != COMMAND_REPOSITORY_RENAME &&
           (!audited_tables[table].has_sums || audit_shows_limits(kind) ||
            kind == COMMAND_SETTINGS_BUNDLE);
}

bool part_read(const struct command_context *context, const struct undo_change *change,
               struct part *out)
{
    *out = (struct part){.before = NULL};
    buffer_init(&out->name, PART_NAME_MAX);
    return change->table == TABLE_AUDIT
               ? !change->existed && read_event(context->txn, change->key, out)
               : read_record(context, change, out);
}

void part_release(struct part *part)
{
    buffer_release(&part->name);
    json_decref(part->before);
    json_decref(part->after);
}
