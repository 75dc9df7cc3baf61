#include "store/catalog/difference/records.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "store/catalog/access/joining.h"
#include "store/catalog/access/keys.h"
#include "store/catalog/access/providers.h"
#include "store/catalog/access/trust.h"
#include "store/catalog/audit/changes/records.h"
#include "store/catalog/command.h"
#include "store/catalog/config/owners.h"
#include "store/catalog/content/leases.h"
#include "store/catalog/difference/part.h"
#include "store/catalog/table.h"
#include "store/catalog/undo.h"

#include <stdio.h>

/* A changed record on its way to a part. */
struct reading {
    const struct command_context *context;
    const json_t *originals;
    struct bytes key;
    struct bytes value; /* The new one, or the old one if the record is gone. */
    struct bytes old;   /* Only if the part has a "before". */
    struct part *part;
};

/* --- steps ------------------------------------------------------------------------------------ */

static void rename_member(struct part *part, const char *from, const char *to)
{
    (void)json_object_set(part->before, to, json_object_get(part->before, from));
    (void)json_object_set(part->after, to, json_object_get(part->after, from));
    part_drop_member(part, from);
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

/* The tables that is_or_was_in() is asked about. */
static bool tells_kind(enum table table)
{
    return table == TABLE_TRUST || table == TABLE_ROBOTS || table == TABLE_CACHES;
}

json_t *record_originals(const struct undo *undo)
{
    json_t *originals = json_object();
    struct undo_change change;

    /* The oldest change of a key comes last. */
    for (size_t end = undo->changes.size; undo_change_at(undo, end, &change); end = change.start) {
        if (!tells_kind(change.table)) {
            continue;
        }
        if (json_object_get(originals, table_name(change.table)) == NULL) {
            json_object_set_new(originals, table_name(change.table), json_object());
        }
        json_object_setn_new_nocheck(json_object_get(originals, table_name(change.table)),
                                     (const char *)change.key.data, change.key.size,
                                     json_boolean(change.existed));
    }
    return originals;
}

static bool is_or_was_in(const struct reading *reading, enum table table)
{
    struct bytes value;

    PRE(tells_kind(table));
    return table_get(reading->context->txn, table, reading->key, &value) == OK ||
           json_is_true(json_object_getn(json_object_get(reading->originals, table_name(table)),
                                         (const char *)reading->key.data, reading->key.size));
}

/* --- what single tables need ------------------------------------------------------------------ */

static void refine_user(const struct reading *reading)
{
    if (is_or_was_in(reading, TABLE_TRUST)) {
        part_set_kind(reading->part, "trust");
    } else if (is_or_was_in(reading, TABLE_ROBOTS)) {
        part_set_kind(reading->part, "robot");
    }
    reading->part->is_own = bytes_equal(reading->key, reading->context->actor);
}

static json_t *robot_key_text(const json_t *fields)
{
    return json_equal(json_object_get(fields, "made"), json_object_get(fields, "ends"))
               ? json_string("none that is valid")
               : json_sprintf("one that ends %s", text_of(fields, "ends"));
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
    part_drop_member(reading->part, "made");
}

/* {"keep": {"bytes": 1}} is set as "keep_bytes". */
static void set_flat(json_t *fields, const char *key, json_t *value)
{
    const char *inner_key;
    json_t *inner;

    if (!json_is_object(value)) {
        (void)json_object_set(fields, key, value);
    }
    json_object_foreach(value, inner_key, inner)
    {
        char joined[PART_NAME_MAX];

        snprintf(joined, sizeof joined, "%s_%s", key, inner_key);
        (void)json_object_set(fields, joined, inner);
    }
}

/* The members of "settings", a document or its text, take its place. */
static void unfold_settings(json_t *fields)
{
    json_t *stored = json_object_get(fields, "settings");
    json_t *settings = json_is_string(stored) ? part_document(json_bytes(stored))
                                              : json_incref(stored);
    const char *key;
    json_t *value;

    (void)json_object_del(fields, "settings");
    json_object_foreach(settings, key, value)
    {
        set_flat(fields, key, value);
    }
    json_decref(settings);
}

static void refine_settings(const struct reading *reading)
{
    unfold_settings(reading->part->before);
    unfold_settings(reading->part->after);
}

/* The audit trail leaves out an issuer's keys, since most are fetched. A request sets fixed ones.
 */
static bool has_other_keys(const struct reading *reading)
{
    struct identity_provider before, after;

    if (reading->part->before == NULL || reading->part->after == NULL) {
        return false;
    }
    provider_unpack(reading->key, reading->old, &before);
    provider_unpack(reading->key, reading->value, &after);
    return after.keys.size > 0 && !bytes_equal(before.keys, after.keys);
}

static void refine_provider(const struct reading *reading)
{
    struct part *part = reading->part;

    if (has_other_keys(reading)) {
        json_object_set_new(part->after, "jwks", json_string("changed"));
    }
    part_set_kind(part, text_of(part->after != NULL ? part->after : part->before, "kind"));
    part_drop_member(part, "kind");
    part_drop_member(part, "state");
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
        part_set_kind(reading->part, "cache");
        reading->part->is_detail = true;
    }
}

/* The audit trail calls it "copies", or "copies PATTERN". */
static void refine_replication(const struct reading *reading)
{
    ptrdiff_t end = bytes_find(reading->key, '\0');
    bool has_pattern = end >= 0 && (size_t)end + 1 < reading->key.size;

    part_set_name(reading->part, has_pattern
                                     ? bytes_slice(reading->key, (size_t)end + 1, reading->key.size)
                                     : BYTES_LITERAL("cluster"));
}

/* A lifetime of 0 means forever. As a number, it would look like a member that is not set. */
static void spell_forever(json_t *side, const char *name)
{
    if (json_member_int(side, "milliseconds", -1) == 0) {
        json_object_del(side, "milliseconds");
        json_object_set_new(side, name, json_string("forever"));
    }
}

/* All these lifetimes are members of one object. */
static void refine_gc(const struct reading *reading)
{
    const char *name = buffer_string(&reading->part->name);
    bool has_pattern = strncmp(name, "untagged ", strlen("untagged ")) == 0;
    char member[PART_NAME_MAX + sizeof "_milliseconds"];

    /* Forever is the default, so a new record with it is a change only for a repository pattern. */
    if (has_pattern || (reading->part->before != NULL && reading->part->after != NULL)) {
        spell_forever(reading->part->before, name);
        spell_forever(reading->part->after, name);
    }
    snprintf(member, sizeof member, "%s_milliseconds", name);
    rename_member(reading->part, "milliseconds", member);
    part_set_name(reading->part, BYTES_LITERAL("cluster"));
    reading->part->is_detail = true;
}

static void name_count(json_t *side)
{
    bool counts_images = json_is_true(json_object_get(side, "counts_images"));

    (void)json_object_set(side, counts_images ? "keep.images" : "keep.newest",
                          json_object_get(side, "newest"));
}

/* Use the keys of files. */
static void refine_retention(const struct reading *reading)
{
    struct part *part = reading->part;

    name_count(part->before);
    name_count(part->after);
    part_drop_member(part, "newest");
    part_drop_member(part, "counts_images");
    rename_member(part, "keeps_all", "keep.all");
    rename_member(part, "versions", "keep.versions");
    rename_member(part, "within_milliseconds", "keep.within_milliseconds");
    rename_member(part, "pulled_milliseconds", "keep.pulled_milliseconds");
}

/* A remote is first marked, and goes after the last of its images. */
static void refine_remote(const struct reading *reading)
{
    struct part *part = reading->part;

    if (json_is_true(json_object_get(part->after, "ending"))) {
        json_decref(part->after);
        part->after = NULL;
    }
    part_drop_member(part, "ending");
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
    part_set_name(part, remote);
    make_item(part, "blocked", digest_text);
}

/* Two lists of texts: the members' names, and "MEMBER=CLAIM". */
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
    part_drop_member(reading->part, "media_type");
}

/* The table has the former CAs: a new record means that the present one is replaced. */
static void refine_ca(const struct reading *reading)
{
    struct part *part = reading->part;

    part_set_name(part, bytes_of_string(part->before == NULL ? "present" : "former"));
    if (part->before == NULL) {
        part->before = part->after;
        part->after = json_pack("{s:s}", "certificate", "(new)");
    }
}

/* A token that a dry run makes is not the one that the request would make. */
static void refine_join_token(const struct reading *reading)
{
    char id[JOIN_TOKEN_ID_SIZE + 1];

    join_token_id(reading->key, id);
    part_set_name(reading->part, bytes_of_string(reading->part->before != NULL ? id : "(new)"));
}

static void show_owner(struct shown *out, struct bytes key, struct bytes value, struct bytes other)
{
    (void)other;
    buffer_append(&out->object, ownership_unpack(key, value).name);
    out->fields = json_pack("{s:o}", "owner", record_text(value));
}

static void refine_owner(const struct reading *reading)
{
    part_set_kind(reading->part, owned_noun(ownership_unpack(reading->key, reading->value).kind));
    reading->part->is_detail = true;
}

static void show_trust(struct shown *out, struct bytes key, struct bytes value, struct bytes other)
{
    struct trust_rule rule;

    (void)other;
    trust_rule_unpack(key, value, &rule);
    buffer_append(&out->object, key);
    out->fields = json_pack("{s:o, s:o, s:o, s:I}", "issuer", record_text(rule.issuer), "claims",
                            part_document(rule.claims), "person_claim",
                            record_text(rule.person_claim), "expires_ms", (json_int_t)rule.life_ms);
}

/* The table also has records that are no settings. */
static void show_gc(struct shown *out, struct bytes key, struct bytes value, struct bytes other)
{
    if (bytes_equal_string(key, "cluster") || bytes_starts_with(key, BYTES_LITERAL("untagged")) ||
        bytes_starts_with(key, BYTES_LITERAL("history"))) {
        audited_tables[TABLE_COLLECTION].show(out, key, value, other);
    }
}

/* The leases of promotions and of earlier revisions are not shown. */
static void show_lease(struct shown *out, struct bytes key, struct bytes value, struct bytes other)
{
    char digest[DIGEST_TEXT_MAX], until[CLOCK_TEXT_MAX] = "it is deleted";
    struct lease lease;

    (void)other;
    lease_record_unpack(key, value, &lease);
    if (bytes_starts_with(lease.holder, BYTES_LITERAL(LEASE_PROMOTION)) ||
        bytes_starts_with(lease.holder, BYTES_LITERAL(LEASE_REVISION))) {
        return;
    }
    digest_format(&lease.digest, digest);
    buffer_print(&out->object, BYTES_FMT "@%s for " BYTES_FMT, BYTES_ARG(lease.repository), digest,
                 BYTES_ARG(lease.holder));
    if (lease.until_ms != 0) {
        clock_format(lease.until_ms, until);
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
    [TABLE_TRUST] = {"trust", .show = show_trust},
    [TABLE_PROVIDERS] = {"issuer", refine_provider},
    [TABLE_MEMBERS] = {"node"},
    [TABLE_SITES] = {"site"},
    [TABLE_JOIN_TOKENS] = {"join-token", refine_join_token},
    [TABLE_FORMER_CAS] = {"ca", refine_ca},
    [TABLE_KNOWN_KEYS] = {"signing-key"},
    [TABLE_BACKUPS] = {"backup"},
    [TABLE_QUOTAS] = {"quota", refine_quota},
    [TABLE_CACHES] = {"cache"},
    [TABLE_SETTINGS] = {"replication", refine_replication},
    [TABLE_COLLECTION] = {"gc", refine_gc, .show = show_gc},
    [TABLE_READ_ONLY] = {"read-only"},
    [TABLE_RETENTION_RULES] = {"retention", refine_retention},
    [TABLE_SCANNERS] = {"scanner"},
    [TABLE_EXCEPTIONS] = {"exception"},
    [TABLE_SETTING_OWNERS] = {"owner", refine_owner, .show = show_owner},
    [TABLE_BUCKET] = {"bucket"},
    [TABLE_REMOTES] = {"remote", refine_remote},
    [TABLE_BLOCKED] = {"remote", refine_blocked},
    [TABLE_MIRRORS] = {"mirror", refine_settings},
    [TABLE_VIRTUALS] = {"virtual", refine_virtual},
    [TABLE_WEBHOOKS] = {"webhook"},
    [TABLE_WEBHOOK_STATES] = {"webhook"},
    [TABLE_ALIASES] = {"alias"},
    [TABLE_REPOSITORIES] = {"repository", .is_in_repository = true},
    [TABLE_REPOSITORY_MANIFESTS] = {"image", refine_image, .is_in_repository = true},
    [TABLE_TAGS] = {"tag", .is_in_repository = true},
    [TABLE_TAG_ENDS] = {"tag", refine_tag_end, .is_in_repository = true},
    [TABLE_LEASES] = {"lease", .is_in_repository = true, .show = show_lease},
};

bool record_part(const struct command_context *context, enum command_kind command,
                 const json_t *originals, const struct undo_change *change, struct part *part)
{
    const struct noun *noun = &nouns[change->table];
    show_record show = noun->show != NULL ? noun->show : audited_tables[change->table].show;
    struct shown shown = {.txn = context->txn, .object = part->name};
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
    (void)record_show_implied(context->txn, change, command, &part->before, &part->after);
    if (part->before == NULL && part->after == NULL) {
        return false;
    }
    part_set_kind(part, noun->kind);
    part->is_in_repository = noun->is_in_repository;
    if (noun->refine != NULL) {
        noun->refine(&(struct reading){context, originals, change->key,
                                       exists ? value : change->old, change->old, part});
    }
    return true;
}

bool record_is_shown(enum table table)
{
    return nouns[table].kind != NULL;
}
