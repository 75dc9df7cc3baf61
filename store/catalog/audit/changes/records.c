#include "store/catalog/audit/changes/records.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/hex.h"
#include "base/pack.h"
#include "base/sha256.h"
#include "base/text/duration.h"
#include "store/catalog/access/authorities.h"
#include "store/catalog/access/external_identities.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/access/joining.h"
#include "store/catalog/access/keys.h"
#include "store/catalog/access/known_keys.h"
#include "store/catalog/access/mappings.h"
#include "store/catalog/access/providers.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/access/robots.h"
#include "store/catalog/access/trust.h"
#include "store/catalog/access/users.h"
#include "store/catalog/audit/changes/bucket_records.h"
#include "store/catalog/audit/changes/exception_records.h"
#include "store/catalog/audit/changes/remote_records.h"
#include "store/catalog/audit/changes/retention_records.h"
#include "store/catalog/audit/changes/scanner_records.h"
#include "store/catalog/audit/changes/webhook_records.h"
#include "store/catalog/backup/backups.h"
#include "store/catalog/content/quota.h"
#include "store/catalog/content/read_only.h"
#include "store/catalog/content/renames.h"
#include "store/catalog/content/settings.h"
#include "store/catalog/keys.h"
#include "store/catalog/member_labels.h"
#include "store/catalog/members.h"
#include "store/catalog/sites.h"
#include "store/catalog/stamps.h"
#include "store/catalog/table.h"
#include "store/catalog/undo.h"

#include <stdio.h>

/* Converts records of the tables for audit_append_change(). The results are replicated state:
 * changing their texts needs a new feature level. */

/* Longer lists show only the entries that the other version lacks, at most this many. */
constexpr unsigned LISTED_MAX = 100;
constexpr unsigned GRANT_SIZE = 1024;

/* --- lists ------------------------------------------------------------------------------------ */

struct list {
    struct unpacker in;
    size_t n; /* Left. */
};

static struct list list_of(struct bytes packed)
{
    struct list list = {.n = 0};

    if (packed.size > 0) {
        unpack_start(&list.in, packed);
        list.n = unpack_array(&list.in);
    }
    return list;
}

static struct bytes next_of(struct list *list)
{
    if (list->n == 0) {
        return BYTES_NONE;
    }
    list->n--;
    return unpack_raw(&list->in);
}

/* The items of a list from the first that differs from another list's. */
static struct list without_common_start(struct bytes packed, struct bytes other)
{
    struct list rest = list_of(packed), list = rest, others = list_of(other);

    while (list.n > 0 && others.n > 0 && bytes_equal(next_of(&list), next_of(&others))) {
        rest = list;
    }
    return rest;
}

static size_t common_end(struct bytes a, struct bytes b)
{
    size_t n = 0;

    while (n < a.size && n < b.size && a.data[a.size - 1 - n] == b.data[b.size - 1 - n]) {
        n++;
    }
    return n;
}

typedef void (*show_item)(json_t *out, struct bytes item);

/* Shows a list without the common start and end of both versions, so that adding one item to ten
 * thousand shows just that one. */
static json_t *show_list(struct bytes packed, struct bytes other, show_item show)
{
    struct list list = list_of(packed);
    size_t n = list.n, end = 0;
    json_t *out = json_array();

    if (n > LISTED_MAX) {
        list = without_common_start(packed, other);
        end = common_end(packed, other);
    }
    while (list.n > 0 && json_array_size(out) < LISTED_MAX) {
        struct bytes item = next_of(&list);

        if ((size_t)(packed.data + packed.size - item.data) <= end) {
            break;
        }
        show(out, item);
    }
    if (json_array_size(out) < n) {
        char more[48];

        snprintf(more, sizeof more, "... and %zu more", n - json_array_size(out));
        json_array_append_new(out, json_string(more));
    }
    return out;
}

json_t *record_text(struct bytes text)
{
    json_t *json = json_stringn((const char *)text.data, text.size);

    return json != NULL ? json : json_string("(not a text)");
}

static void show_name(json_t *out, struct bytes item)
{
    struct unpacker in;

    unpack_start(&in, item);
    json_array_append_new(out, record_text(unpack_string(&in, SUBJECT_MAX)));
}

/* In the form of the command line: "pull,push:dev/web"; refused actions as "deny push:dev/x". */
static void show_grant(json_t *out, struct bytes item)
{
    static const struct {
        const char *name;
        unsigned action;
    } names[] = {
#define X(name, action) {name, action},
        ACTION_NAMES(X)
#undef X
    };
    struct buffer text;
    struct unpacker in;
    struct bytes glob;
    uint64_t grant;
    bool is_first = true;

    unpack_start(&in, item);
    unpack_array_of(&in, 2);
    glob = unpack_string(&in, SIZE_MAX);
    grant = unpack_uint(&in);
    buffer_init(&text, GRANT_SIZE);
    buffer_append_string(&text, (grant & GRANT_DENIES) != 0 ? "deny " : "");
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if ((grant & names[i].action) != 0) {
            buffer_print(&text, "%s%s", is_first ? "" : ",", names[i].name);
            is_first = false;
        }
    }
    buffer_append_byte(&text, ':');
    buffer_append(&text, glob);
    json_array_append_new(out, record_text(buffer_view(&text)));
    buffer_release(&text);
}

/* --- records ---------------------------------------------------------------------------------- */

static void show_user(struct shown *out, struct bytes key, struct bytes value, struct bytes other)
{
    struct user_record user, before = {.bindings = BYTES_NONE};

    user_record_unpack(key, value, &user);
    buffer_append(&out->object, key);
    if (other.size > 0) {
        user_record_unpack(key, other, &before);
    }
    out->fields =
        json_pack("{s:o}", "grants", show_list(user.bindings, before.bindings, show_grant));
    if (user.person.size > 0) {
        json_object_set_new(out->fields, "person", record_text(user.person));
    }
    if (user.is_blocked) {
        json_object_set_new(out->fields, "gone", json_true());
    }
    /* Only in the newer version. A login that replaces the hash of the same password keeps the
     * revision. */
    if (other.size > 0 && user.revision > before.revision && !bytes_equal(user.hash, before.hash)) {
        json_object_set_new(out->fields, "password", json_string("changed"));
    }
}

static void show_group(struct shown *out, struct bytes key, struct bytes value, struct bytes other)
{
    struct group_record group, before = {.members = BYTES_NONE};

    group_unpack(key, value, &group);
    buffer_append(&out->object, key);
    if (other.size > 0) {
        group_unpack(key, other, &before);
    }
    out->fields = json_pack("{s:o, s:o}", "grants",
                            show_list(group.grants, before.grants, show_grant), "members",
                            show_list(group.members, before.members, show_name));
}

static void show_member(struct shown *out, struct bytes key, struct bytes value, struct bytes other)
{
    struct member_record member, other_version = {.id = 0};

    (void)key;
    member_record_unpack(value, &member);
    if (other.size > 0) {
        member_record_unpack(other, &other_version);
    }
    buffer_append(&out->object, member.name);
    out->fields = json_pack("{s:o, s:o, s:o}", "raft", record_text(member.raft_address), "data",
                            record_text(member.data_address), "client",
                            record_text(member.client_address));
    if (member.is_witness) {
        json_object_set_new(out->fields, "witness", json_true());
    }
    if (!member_labels_are_default(&member.labels) ||
        !member_labels_are_default(&other_version.labels)) {
        struct bytes zone = member.labels.zone.size > 0 ? member.labels.zone : BYTES_LITERAL("");

        json_object_update_new(out->fields, json_pack("{s:o, s:i, s:b}", "zone", record_text(zone),
                                                      "weight", (int)member_weight(&member.labels),
                                                      "votes", !member.labels.is_nonvoting));
    }
    if (member.labels.is_standby ||
        !bytes_equal_string(member_site(&member.labels), SITE_DEFAULT)) {
        json_object_update_new(out->fields, json_pack("{s:o, s:b}", "site",
                                                      record_text(member_site(&member.labels)),
                                                      "standby", (int)member.labels.is_standby));
    }
}

static void show_site(struct shown *out, struct bytes key, struct bytes value, struct bytes other)
{
    char stale_for[DURATION_TEXT_MAX];
    struct site_record site;

    (void)other;
    site_record_unpack(key, value, &site);
    duration_format_exact(site.stale_for_ms, stale_for);
    buffer_append(&out->object, key);
    out->fields = json_pack("{s:s, s:o*, s:s*}", "role", site.is_standby ? "standby" : "active",
                            "copies", site.copies > 0 ? json_integer(site.copies) : NULL,
                            "stale_for", site.stale_for_ms > 0 ? stale_for : NULL);
}

bool record_show_implied(struct catalog_txn *txn, const struct undo_change *change,
                         enum command_kind command, json_t **before, json_t **after)
{
    struct site_record site;

    if (change->table != TABLE_SITES || (*before == NULL) == (*after == NULL) ||
        catalog_site(txn, change->key, &site) != OK) {
        return false;
    }
    if (!change->existed && site.is_standby && command == COMMAND_SITE_PUT) {
        return false; /* The command has created the standby site. */
    }
    *(change->existed ? after : before) = json_pack("{s:s}", "role", "active");
    return true;
}

static json_t *time_of(uint64_t time_ms)
{
    char text[CLOCK_TEXT_MAX];

    clock_format(time_ms, text);
    return json_string(text);
}

/* The key is the token's hash. */
static void show_join_token(struct shown *out, struct bytes key, struct bytes value,
                            struct bytes other)
{
    struct join_token_record token;

    (void)key;
    (void)other;
    join_token_record_unpack(value, &token);
    buffer_append_string(&out->object, "join-token");
    out->fields = json_pack("{s:o, s:I}", "expires", time_of(token.expires_ms), "uses",
                            (json_int_t)token.uses);
    if (token.nodes.size > 0) {
        json_object_set_new(out->fields, "nodes", json_of_text(token.nodes));
    }
}

/* The keys that sign tokens. */
static void show_token_key(struct shown *out, struct bytes key, struct bytes value,
                           struct bytes other)
{
    (void)value;
    (void)other;
    buffer_append_string(&out->object, "token-key");
    out->fields = json_pack("{s:o}", "made", time_of(stamp_time(out->txn, key_number(key, 0))));
}

static json_t *key_times_json(struct catalog_txn *txn, uint64_t made_ms, uint64_t ends_ms)
{
    return json_pack("{s:o, s:o}", "made", time_of(stamp_time(txn, made_ms)), "ends",
                     time_of(stamp_deadline(txn, made_ms, ends_ms)));
}

/* The record's key is the hash of the robot's key. The start of its text, which lists show, is left
 * out too. */
static void show_robot_key(struct shown *out, struct bytes key, struct bytes value,
                           struct bytes other)
{
    struct robot_key robot_key;

    (void)other;
    robot_key_unpack(key, value, &robot_key);
    buffer_append(&out->object, robot_key.owner);
    out->fields = key_times_json(out->txn, robot_key.made_ms, robot_key.ends_ms);
    if (robot_key.receiver.size > 0) {
        json_object_set_new(out->fields, "receiver", record_text(robot_key.receiver));
    }
}

static void show_key(struct shown *out, struct bytes key, struct bytes value, struct bytes other)
{
    struct login_key record;

    (void)other;
    key_unpack(key, value, &record);
    buffer_append(&out->object, record.name);
    out->fields = key_times_json(out->txn, record.made_ms, record.ends_ms);
}

static void show_trust(struct shown *out, struct bytes key, struct bytes value, struct bytes other)
{
    struct trust_rule rule;

    (void)other;
    trust_rule_unpack(key, value, &rule);
    buffer_append(&out->object, key);
    out->fields = json_pack("{s:o, s:o}", "issuer", record_text(rule.issuer), "claims",
                            record_text(rule.claims));
}

static void show_known_key(struct shown *out, struct bytes key, struct bytes value,
                           struct bytes other)
{
    char text[2 * KNOWN_KEY_SIZE + 1];
    struct known_key known;

    (void)other;
    known_key_unpack(key, value, &known);
    buffer_append(&out->object, key);
    hex_format(known.key, text);
    out->fields = json_pack("{s:s}", "key", text);
}

/* The added CA is the replaced one. */
static void show_former_ca(struct shown *out, struct bytes key, struct bytes value,
                           struct bytes other)
{
    uint8_t id[SHA256_SIZE];
    char text[2 * SHA256_SIZE + 1];
    struct former_ca ca;

    (void)key;
    (void)other;
    former_ca_unpack(value, &ca);
    ca_identify(ca.certificate, id);
    hex_format(bytes_of(id, sizeof id), text);
    buffer_append_string(&out->object, "ca");
    out->fields = json_pack("{s:s}", "certificate", text);
}

static void show_provider(struct shown *out, struct bytes key, struct bytes value,
                          struct bytes other)
{
    static const char *const states[] = {"answers", "silent", "lost"};
    struct identity_provider provider, before = {.revision = 0};

    provider_unpack(key, value, &provider);
    if (other.size > 0) {
        provider_unpack(key, other, &before);
    }
    buffer_append(&out->object, key);
    out->fields = json_pack("{s:s, s:o}", "kind",
                            provider.kind == PROVIDER_DIRECTORY ? "directory" : "issuer",
                            "settings", record_text(provider.settings));
    if (provider.kind == PROVIDER_DIRECTORY && provider.state <= PROVIDER_LOST) {
        json_object_set_new(out->fields, "state", json_string(states[provider.state]));
    }
    if (provider.revision > before.revision && !bytes_equal(provider.secret, before.secret) &&
        other.size > 0) {
        json_object_set_new(out->fields, "secret", json_string("changed"));
    }
}

static void show_mapping(struct shown *out, struct bytes key, struct bytes value,
                         struct bytes other)
{
    struct mapping mapping;

    (void)other;
    mapping_unpack(key, value, &mapping);
    buffer_append(&out->object, mapping.group);
    out->fields = json_pack("{s:o, s:o}", "source", record_text(mapping.provider), "value",
                            record_text(mapping.value));
}

/* Only the number of groups: their names are in the mappings. */
static void show_external(struct shown *out, struct bytes key, struct bytes value,
                          struct bytes other)
{
    struct external_identity person;

    (void)other;
    external_unpack(key, value, &person);
    buffer_append(&out->object, person.user);
    out->fields = json_pack("{s:o, s:I, s:b}", "source", record_text(person.provider), "groups",
                            (json_int_t)(person.groups.size / EXTERNAL_GROUP_SIZE), "gone",
                            person.is_gone);
}

static json_t *limit_of(uint64_t limit)
{
    return limit == QUOTA_NONE ? json_null() : json_integer((json_int_t)limit);
}

static void show_quota(struct shown *out, struct bytes key, struct bytes value, struct bytes other)
{
    struct quota quota;

    (void)other;
    quota_unpack(value, &quota);
    buffer_append(&out->object, key);
    out->fields = json_pack("{s:o, s:o}", "max_bytes", limit_of(quota.max_bytes), "max_tags",
                            limit_of(quota.max_tags));
}

/* The key of a setting may end with a pattern; without one the setting applies to the cluster. */
static void name_setting(struct shown *out, struct bytes key, const char *setting)
{
    ptrdiff_t end = bytes_find(key, '\0');
    struct bytes glob = end < 0 ? BYTES_NONE : bytes_slice(key, (size_t)end + 1, key.size);

    buffer_append_string(&out->object, setting);
    if (glob.size > 0) {
        buffer_append_byte(&out->object, ' ');
        buffer_append(&out->object, glob);
    }
}

static void show_copies(struct shown *out, struct bytes key, struct bytes value, struct bytes other)
{
    struct replication_setting setting;

    (void)other;
    setting_unpack(value, &setting);
    name_setting(out, key, "copies");
    out->fields = json_pack("{s:i, s:i, s:s*}", "copies", (int)setting.copies, "write_quorum",
                            (int)setting.write_quorum, "store",
                            setting.store != STORE_DISK ? content_store_name(setting.store) : NULL);
}

/* The grace period is [ms]; the time for untagged manifests is a plain number. The last collection
 * is a sum, which grows when a change of settings frees space. */
static void show_collection(struct shown *out, struct bytes key, struct bytes value,
                            struct bytes other)
{
    bool is_grace = bytes_equal_string(key, "cluster");
    struct unpacker in;

    (void)other;
    if (bytes_equal_string(key, "collected")) {
        return;
    }
    unpack_start(&in, value);
    if (is_grace) {
        unpack_array_of(&in, 1);
    }
    name_setting(out, key,
                 is_grace                                           ? "lease"
                 : bytes_starts_with(key, BYTES_LITERAL("history")) ? "history"
                                                                    : "untagged");
    out->fields = json_pack("{s:I}", "milliseconds", (json_int_t)unpack_uint(&in));
    record_check(&in, TABLE_COLLECTION);
}

static void show_repository(struct shown *out, struct bytes key, struct bytes value,
                            struct bytes other)
{
    (void)value;
    (void)other;
    buffer_append(&out->object, key);
    out->fields = json_object();
}

struct bytes record_key_split(struct bytes key, struct bytes *rest)
{
    ptrdiff_t end = bytes_find(key, '\0');

    CHECK(end > 0);
    *rest = bytes_slice(key, (size_t)end + 1, key.size);
    return bytes_slice(key, 0, (size_t)end);
}

static void show_tag(struct shown *out, struct bytes key, struct bytes value, struct bytes other)
{
    char text[DIGEST_TEXT_MAX];
    struct digest digest;
    struct bytes tag, repository = record_key_split(key, &tag);
    struct unpacker in;

    (void)other;
    unpack_start(&in, value);
    (void)unpack_array(&in);
    unpack_digest(&in, &digest);
    CHECK(unpack_status(&in) == OK);
    digest_format(&digest, text);
    buffer_print(&out->object, BYTES_FMT ":" BYTES_FMT, BYTES_ARG(repository), BYTES_ARG(tag));
    out->fields = json_pack("{s:s}", "digest", text);
}

void record_digest_print(struct buffer *out, struct bytes packed)
{
    char text[DIGEST_TEXT_MAX];
    struct digest digest;

    CHECK(digest_unpack(packed, &digest) == OK);
    digest_format(&digest, text);
    buffer_append_string(out, text);
}

static void show_manifest(struct shown *out, struct bytes key, struct bytes value,
                          struct bytes other)
{
    struct bytes digest, repository = record_key_split(key, &digest);
    struct unpacker in;

    (void)other;
    buffer_print(&out->object, BYTES_FMT "@", BYTES_ARG(repository));
    record_digest_print(&out->object, digest);
    unpack_start(&in, value);
    (void)unpack_array(&in);
    out->fields = json_pack("{s:o}", "media_type", record_text(unpack_string(&in, SIZE_MAX)));
}

static void show_link(struct shown *out, struct bytes key, struct bytes value, struct bytes other)
{
    struct bytes digest, repository = record_key_split(key, &digest);

    (void)value;
    (void)other;
    buffer_print(&out->object, BYTES_FMT "@", BYTES_ARG(repository));
    record_digest_print(&out->object, digest);
    out->fields = json_object();
}

static void show_backup(struct shown *out, struct bytes key, struct bytes value, struct bytes other)
{
    struct backup_record backup;

    (void)other;
    backup_unpack(key, value, &backup);
    buffer_append(&out->object, key);
    out->fields = json_pack("{s:o}", "by", record_text(backup.actor));
}

static void show_alias(struct shown *out, struct bytes key, struct bytes value, struct bytes other)
{
    struct alias alias;

    (void)other;
    alias_unpack(key, value, &alias);
    buffer_append(&out->object, key);
    out->fields = json_pack("{s:o, s:o}", "repository", record_text(alias.repository), "until",
                            time_of(alias.until_ms));
}

/* For caches, whose size is stored as a quota. */
static void show_key_only(struct shown *out, struct bytes key, struct bytes value,
                          struct bytes other)
{
    (void)value;
    (void)other;
    buffer_append(&out->object, key);
    out->fields = json_object();
}

static void show_read_only(struct shown *out, struct bytes key, struct bytes value,
                           struct bytes other)
{
    struct read_only read_only;

    (void)other;
    read_only_unpack(key, value, &read_only);
    buffer_append(&out->object, key);
    out->fields = json_pack("{s:o}", "text", record_text(read_only.text));
}

/* --- the tables ------------------------------------------------------------------------------- */

const struct audited audited_tables[TABLE_N] = {
    [TABLE_USERS] = {show_user, "user.added", "user.changed", "user.removed"},
    [TABLE_GROUPS] = {show_group, "group.added", "group.changed", "group.removed"},
    [TABLE_MEMBERS] = {show_member, "member.added", "member.changed", "member.removed"},
    [TABLE_SITES] = {show_site, "site.added", "site.changed", "site.removed"},
    [TABLE_JOIN_TOKENS] = {show_join_token, "join-token.added", "join-token.used",
                           "join-token.removed"},
    [TABLE_TOKEN_KEYS] = {show_token_key, "token-key.added", NULL, "token-key.removed"},
    [TABLE_ROBOT_KEYS] = {show_robot_key, "robot-key.added", "robot-key.changed",
                          "robot-key.removed"},
    [TABLE_KEYS] = {show_key, "key.added", NULL, "key.removed"},
    [TABLE_TRUST] = {show_trust, "trust.added", "trust.changed", "trust.removed"},
    [TABLE_PROVIDERS] = {show_provider, "source.added", "source.changed", "source.removed"},
    [TABLE_MAPPINGS] = {show_mapping, "group-mapping.added", NULL, "group-mapping.removed"},
    [TABLE_EXTERNAL] = {show_external, "link.added", "link.changed", "link.removed"},
    [TABLE_QUOTAS] = {show_quota, "quota.added", "quota.changed", "quota.removed", true},
    [TABLE_SETTINGS] = {show_copies, "setting.added", "setting.changed", "setting.removed"},
    [TABLE_COLLECTION] = {show_collection, "setting.added", "setting.changed", "setting.removed",
                          true},
    [TABLE_READ_ONLY] = {show_read_only, "read-only.added", "read-only.changed",
                         "read-only.removed"},
    [TABLE_REMOTES] = {show_remote, "remote.added", "remote.changed", "remote.removed"},
    [TABLE_VIRTUALS] = {show_virtual, "virtual.added", "virtual.changed", "virtual.removed"},
    [TABLE_MIRRORS] = {show_mirror, "mirror.added", "mirror.changed", "mirror.removed"},
    [TABLE_WEBHOOKS] = {show_webhook, "webhook.added", "webhook.changed", "webhook.removed"},
    [TABLE_WEBHOOK_STATES] = {show_resend, NULL, "webhook.resent", NULL},
    [TABLE_RETENTION_RULES] = {show_retention_rule, "retention.added", "retention.changed",
                               "retention.removed"},
    [TABLE_TAG_ENDS] = {show_tag_expiry, "tag-end.set", "tag-end.set", NULL},
    [TABLE_BLOCKED] = {show_blocked, "remote-digest.barred", NULL, "remote-digest.allowed"},
    [TABLE_CACHES] = {show_key_only, "cache.added", NULL, "cache.removed"},
    [TABLE_BUCKET] = {show_bucket, "bucket.added", "bucket.changed", "bucket.removed"},
    [TABLE_SCANNERS] = {show_scanner, "scanner.added", "scanner.changed", "scanner.removed"},
    [TABLE_EXCEPTIONS] = {show_exception, "exception.added", "exception.changed",
                          "exception.removed"},
    [TABLE_ALIASES] = {show_alias, NULL, NULL, "alias.removed"},
    [TABLE_KNOWN_KEYS] = {show_known_key, "known-key.added", "known-key.changed",
                          "known-key.removed"},
    [TABLE_FORMER_CAS] = {show_former_ca, "ca.replaced", NULL, "ca.forgotten"},
    [TABLE_BACKUPS] = {show_backup, "backup.began", NULL, "backup.ended"},
    [TABLE_REPOSITORIES] = {show_repository, NULL, NULL, "repository.removed"},
    [TABLE_REPOSITORY_MANIFESTS] = {show_manifest, NULL, NULL, "manifest.removed"},
    [TABLE_TAGS] = {show_tag, NULL, NULL, "tag.removed"},
    [TABLE_LINKS] = {show_link, NULL, NULL, "blob.removed"},
};
