/* Leases: holders that need a manifest for some time, even without a tag.
 *   TABLE_LEASES     repository, digest, holder -> [until_ms, time_ms, actor], and for a synced
 *                    lease its accounts as a fourth member (lease_holders.h)
 *   TABLE_REVISIONS  repository, tag, time_ms, digest -> "1": the leases whose holder is
 *                    LEASE_REVISION and the tag, oldest first */

#include "store/catalog/content/leases.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/apply.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/command.h"
#include "store/catalog/content/content.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/tag_expiries.h"
#include "store/catalog/keys.h"
#include "store/catalog/name.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"
#include "store/catalog/untagged_lifetime.h"

#include <stdio.h>

static struct table_key lease_key(const struct lease *lease)
{
    struct table_key key = key_of_name_digest(lease->repository, &lease->digest);

    PRE(lease->holder.size <= LEASE_HOLDER_MAX);
    table_key_add(&key, lease->holder);
    return key;
}

static bool is_revision(const struct lease *lease)
{
    return bytes_starts_with(lease->holder, BYTES_LITERAL(LEASE_REVISION));
}

/* The common prefix of the keys of all revisions of the lease's tag. */
static struct table_key revisions_prefix(const struct lease *revision)
{
    return key_of_names(
        revision->repository,
        bytes_slice(revision->holder, sizeof LEASE_REVISION - 1, revision->holder.size));
}

static struct table_key revision_key(const struct lease *revision, uint64_t time_ms)
{
    struct table_key key = revisions_prefix(revision);

    table_key_add_uint(&key, time_ms);
    table_key_add_digest(&key, &revision->digest);
    return key;
}

/* Returns the accounts that sync the lease. */
static struct bytes lease_value_read(struct bytes value, struct lease *out)
{
    struct bytes accounts = BYTES_NONE;
    struct unpacker in, ahead;
    bool is_synced;

    unpack_start(&in, value);
    ahead = in;
    is_synced = unpack_array(&ahead) == 4;
    unpack_array_of(&in, is_synced ? 4 : 3);
    out->until_ms = unpack_uint(&in);
    out->time_ms = unpack_uint(&in);
    out->actor = unpack_string(&in, ACTOR_MAX);
    if (is_synced) {
        accounts = unpack_string(&in, LEASE_ACCOUNTS_MAX);
    }
    record_check(&in, TABLE_LEASES);
    return accounts;
}

static void lease_store(struct catalog_txn *txn, const struct lease *lease, struct bytes accounts)
{
    struct table_key key = lease_key(lease);
    struct buffer value;

    buffer_init(&value, 256 + LEASE_ACCOUNTS_MAX);
    pack_array(&value, accounts.size > 0 ? 4 : 3);
    pack_uint(&value, lease->until_ms);
    pack_uint(&value, lease->time_ms);
    pack_string(&value, lease->actor);
    if (accounts.size > 0) {
        pack_string(&value, accounts);
    }
    CHECK(buffer_status(&value) == OK);
    table_put(txn, TABLE_LEASES, table_key_view(&key), buffer_view(&value));
    buffer_release(&value);
}

struct bytes catalog_lease_accounts(struct catalog_txn *txn, const struct lease *lease)
{
    struct table_key key = lease_key(lease);
    struct bytes value;
    struct lease stored;

    return table_get(txn, TABLE_LEASES, table_key_view(&key), &value) == OK
               ? lease_value_read(value, &stored)
               : BYTES_NONE;
}

void lease_set_accounts(struct catalog_txn *txn, const struct lease *lease, struct bytes accounts)
{
    struct table_key key = lease_key(lease);
    struct lease stored = *lease;
    struct bytes value;
    enum error error = table_get(txn, TABLE_LEASES, table_key_view(&key), &value);

    CHECK(error == OK);
    lease_value_read(value, &stored);
    lease_store(txn, &stored, accounts);
}

void catalog_lease_put(struct catalog_txn *txn, const struct lease *lease)
{
    if (is_revision(lease)) {
        struct table_key revision = revision_key(lease, lease->time_ms);

        (void)catalog_lease_delete(txn, lease); /* Replaces an older revision. */
        table_put(txn, TABLE_REVISIONS, table_key_view(&revision), BYTES_LITERAL("1"));
    }
    lease_store(txn, lease, catalog_lease_accounts(txn, lease));
}

enum error catalog_lease_delete(struct catalog_txn *txn, const struct lease *lease)
{
    struct table_key key = lease_key(lease);
    struct bytes value;
    struct lease old;

    if (table_get(txn, TABLE_LEASES, table_key_view(&key), &value) != OK) {
        return ERROR_NOT_FOUND;
    }
    if (is_revision(lease)) {
        struct table_key revision;

        lease_value_read(value, &old);
        revision = revision_key(lease, old.time_ms);
        (void)table_delete(txn, TABLE_REVISIONS, table_key_view(&revision));
    }
    return table_delete(txn, TABLE_LEASES, table_key_view(&key));
}

/* --- reading ---------------------------------------------------------------------------------- */

/* The start of the keys of a manifest's leases, a repository's (digest NULL), or all (repository
 * empty). */
static struct table_key leases_prefix(struct bytes repository, const struct digest *digest)
{
    struct table_key prefix = key_of_name(repository);

    PRE(digest == NULL || repository.size > 0);
    if (digest != NULL) {
        table_key_add_digest(&prefix, digest);
    }
    table_key_add(&prefix, BYTES_NONE); /* The NUL after a part. */
    return prefix;
}

static void lease_key_read(struct bytes key, struct lease *out)
{
    out->repository = key_take_name(&key);
    key_take_digest(&key, &out->digest);
    out->holder = key;
}

struct bytes lease_record_unpack(struct bytes key, struct bytes value, struct lease *out)
{
    lease_key_read(key, out);
    return lease_value_read(value, out);
}

struct lease_walk lease_walk(struct catalog_txn *txn, struct bytes repository,
                             const struct digest *digest, uint64_t now_ms)
{
    struct table_key prefix = leases_prefix(repository, digest);

    return (struct lease_walk){table_cursor_under(txn, TABLE_LEASES, table_key_view(&prefix)),
                               now_ms};
}

struct lease_walk lease_walk_after(struct catalog_txn *txn, struct bytes repository,
                                   const struct lease *after, uint64_t now_ms)
{
    struct table_key prefix = leases_prefix(repository, NULL), last = {.size = 0};

    if (after->repository.size > 0) {
        last = lease_key(after);
    }
    return (struct lease_walk){
        table_cursor_page(txn, TABLE_LEASES, table_key_view(&prefix), table_key_view(&last)),
        now_ms};
}

bool lease_walk_next(struct lease_walk *walk, struct lease *out)
{
    while (table_cursor_next(&walk->cursor)) {
        struct bytes accounts = lease_record_unpack(walk->cursor.key, walk->cursor.value, out);

        if (accounts.size > 0 && out->until_ms <= walk->now_ms) {
            out->until_ms = 0;
        }
        if (out->until_ms == 0 || out->until_ms > walk->now_ms) {
            return true;
        }
    }
    return false;
}

void lease_walk_close(struct lease_walk *walk)
{
    table_cursor_close(&walk->cursor);
}

/* --- revisions of a tag ----------------------------------------------------------------------- */

/* The number of revisions of the lease's tag, at most max; *oldest is the first. */
static size_t revisions_count(struct catalog_txn *txn, const struct lease *revision, size_t max,
                              struct digest *oldest)
{
    struct table_key prefix = revisions_prefix(revision);
    size_t n = 0;

    table_key_add(&prefix, BYTES_NONE); /* Its NUL. */
    ROW_FOR_EACH (row, table_cursor_under(txn, TABLE_REVISIONS, table_key_view(&prefix))) {
        if (n == 0) {
            key_last_digest(row.key, prefix.size + KEY_NUMBER_SIZE, oldest);
        }
        if (++n == max) {
            break;
        }
    }
    return n;
}

void catalog_keep_revision(const struct command_context *context, struct bytes repository,
                           struct bytes tag, const struct digest *digest, size_t keep)
{
    char holder[sizeof LEASE_REVISION + TAG_MAX_SIZE];
    struct lease lease = {.repository = repository,
                          .digest = *digest,
                          .time_ms = context->stamp_ms,
                          .actor = context->actor};
    size_t n;

    snprintf(holder, sizeof holder, LEASE_REVISION BYTES_FMT, BYTES_ARG(tag));
    lease.holder = bytes_of_string(holder);
    catalog_lease_put(context->txn, &lease);
    /* Usually one is added and one removed; more are removed after `keep` was lowered. */
    n = revisions_count(context->txn, &lease, SIZE_MAX, &lease.digest);
    for (; n > keep; n--) {
        (void)revisions_count(context->txn, &lease, 1, &lease.digest);
        (void)catalog_lease_delete(context->txn, &lease);
    }
}

void catalog_forget_revisions(struct catalog_txn *txn, struct bytes repository)
{
    struct table_key prefix = key_of_names(repository, BYTES_NONE), key;

    while (
        table_first_key(table_cursor_under(txn, TABLE_REVISIONS, table_key_view(&prefix)), &key)) {
        struct bytes rest = bytes_slice(table_key_view(&key), prefix.size, key.size);
        struct bytes tag = key_take_name(&rest);
        char holder[sizeof LEASE_REVISION + TAG_MAX_SIZE];
        struct lease lease = {.repository = repository};

        snprintf(holder, sizeof holder, LEASE_REVISION BYTES_FMT, BYTES_ARG(tag));
        lease.holder = bytes_of_string(holder);
        key_last_digest(rest, KEY_NUMBER_SIZE, &lease.digest);
        (void)table_delete(txn, TABLE_REVISIONS, table_key_view(&key));
        (void)catalog_lease_delete(txn, &lease);
    }
}

/* --- for the commands on manifests ------------------------------------------------------------ */

bool lease_is_reserved(struct bytes holder)
{
    return bytes_starts_with(holder, BYTES_LITERAL(LEASE_PROMOTION)) ||
           bytes_starts_with(holder, BYTES_LITERAL(LEASE_REVISION));
}

bool leases_check(const struct command_context *context, struct bytes repository,
                  const struct digest *digest, struct outcome *outcome)
{
    struct lease lease;

    LEASE_FOR_EACH (lease, context->txn, repository, digest, context->now_ms) {
        if (!lease_is_reserved(lease.holder)) {
            char text[DIGEST_TEXT_MAX];

            digest_format(&lease.digest, text);
            (void)outcome_fail(
                outcome, ERROR_DENIED,
                BYTES_FMT
                " has a lease on the manifest %.19s: delete the lease first (caisson lease delete)",
                BYTES_ARG(lease.holder), text);
            return false;
        }
    }
    return true;
}

/* Expired leases are removed too. */
void leases_end(struct catalog_txn *txn, struct bytes repository, const struct digest *digest)
{
    struct table_key prefix = leases_prefix(repository, digest), first;

    while (
        table_first_key(table_cursor_under(txn, TABLE_LEASES, table_key_view(&prefix)), &first)) {
        struct lease lease;
        enum error error;

        lease_key_read(table_key_view(&first), &lease);
        error = catalog_lease_delete(txn, &lease);
        CHECK(error == OK);
    }
}

/* --- leases in the audit trail ---------------------------------------------------------------- */

static uint64_t ends_of(const struct lease *lease)
{
    return lease->until_ms == 0 ? UINT64_MAX : lease->until_ms;
}

uint64_t catalog_lease_end(struct catalog_txn *txn, const struct lease *lease)
{
    struct table_key key = lease_key(lease);
    struct bytes value;
    struct lease stored;

    if (table_get(txn, TABLE_LEASES, table_key_view(&key), &value) != OK) {
        return 0;
    }
    lease_value_read(value, &stored);
    return ends_of(&stored);
}

static json_t *lease_json(const struct lease *lease)
{
    char until[CLOCK_TEXT_MAX];
    json_t *json = json_object();

    clock_format(lease->until_ms, until);
    json_object_set_new(json, "holder",
                        json_stringn((const char *)lease->holder.data, lease->holder.size));
    json_object_set_new(json, "until", lease->until_ms == 0 ? json_null() : json_string(until));
    return json;
}

/* Leases of running images are renewed all the time, so the trail only shows when one ends or is
 * shortened. after: NULL if the lease ends. Call it before the change. */
static void audit_lease(const struct command_context *context, const struct lease *lease,
                        const struct lease *after)
{
    struct table_key key = lease_key(lease);
    json_t *before_json, *after_json;
    char digest[DIGEST_TEXT_MAX];
    struct buffer object;
    struct bytes value;
    struct lease before = *lease;

    if (replays_below(context->txn, LEVEL_4) ||
        table_get(context->txn, TABLE_LEASES, table_key_view(&key), &value) != OK) {
        return;
    }
    lease_value_read(value, &before);
    if (after != NULL && ends_of(after) >= ends_of(&before)) {
        return;
    }
    digest_format(&lease->digest, digest);
    buffer_init(&object, NAME_MAX_SIZE + DIGEST_TEXT_MAX + 1);
    buffer_print(&object, BYTES_FMT "@%s", BYTES_ARG(lease->repository), digest);
    before_json = lease_json(&before);
    after_json = after != NULL ? lease_json(after) : NULL;
    audit_append_change(context, after != NULL ? "lease.changed" : "lease.removed",
                        buffer_view(&object), before_json, after_json);
    json_decref(before_json);
    json_decref(after_json);
    buffer_release(&object);
}

/* --- pin.put: [repository, digest, holder, until_ms]; pin.delete: the same -------------------- */

/* From LEVEL_7 on, a fifth member of pin.put says that it only extends. */
void lease_pack(struct buffer *out, const struct lease *lease, bool only_extends)
{
    pack_array(out, only_extends ? 5 : 4);
    pack_string(out, lease->repository);
    pack_digest(out, &lease->digest);
    pack_string(out, lease->holder);
    pack_uint(out, lease->until_ms);
    if (only_extends) {
        pack_bool(out, true);
    }
}

bool lease_unpack(struct unpacker *body, struct lease *out, bool *only_extends,
                  struct outcome *outcome)
{
    struct unpacker ahead = *body;
    bool has_fifth = only_extends != NULL && unpack_array(&ahead) == 5, is_valid;

    unpack_array_of(body, has_fifth ? 5 : 4);
    out->repository = unpack_string(body, NAME_MAX_SIZE);
    unpack_digest(body, &out->digest);
    out->holder = unpack_string(body, LEASE_HOLDER_MAX);
    out->until_ms = unpack_uint(body);
    if (has_fifth) {
        *only_extends = unpack_bool(body);
    }
    if (!body_check(body, outcome)) {
        return false;
    }
    is_valid = out->digest.algorithm != 0 && out->holder.size > 0 &&
               !lease_is_reserved(out->holder);
    for (size_t i = 0; i < out->holder.size; i++) {
        is_valid = is_valid && out->holder.data[i] > ' ' && out->holder.data[i] < 127;
    }
    if (!is_valid) {
        (void)outcome_fail(
            outcome, ERROR_INVALID,
            "a lease needs a digest and a holder: printable ASCII without spaces, that "
            "does not begin with " LEASE_PROMOTION " or " LEASE_REVISION);
    }
    return is_valid && repository_check(out->repository, outcome);
}

void command_lease_put(struct buffer *out, const struct command_id *id, struct bytes actor,
                       const struct lease *lease)
{
    command_begin(out, COMMAND_LEASE_PUT, id, actor);
    lease_pack(out, lease, false);
}

void command_lease_extend(struct buffer *out, const struct command_id *id, struct bytes actor,
                          const struct lease *lease)
{
    command_begin(out, COMMAND_LEASE_PUT, id, actor);
    lease_pack(out, lease, true);
}

bool lease_take(const struct command_context *context, struct lease lease, bool only_extends,
                struct outcome *outcome)
{
    struct manifest_record manifest;
    enum error error = catalog_manifest(context->txn, lease.repository, &lease.digest, &manifest);

    if (error != OK) {
        (void)outcome_fail(outcome, error, "repository " BYTES_FMT " has no such manifest",
                           BYTES_ARG(lease.repository));
    } else if (lease.until_ms != 0 && lease.until_ms <= context->now_ms) {
        (void)outcome_fail(outcome, ERROR_INVALID, "the lease would already be expired");
    } else if (!only_extends || ends_of(&lease) > catalog_lease_end(context->txn, &lease)) {
        lease.time_ms = context->stamp_ms;
        lease.actor = context->actor;
        audit_lease(context, &lease, &lease);
        catalog_lease_put(context->txn, &lease);
        tag_expiries_lift(context->txn, lease.repository, &lease.digest);
    }
    return outcome->error == OK;
}

void apply_lease_put(const struct command_context *context, struct unpacker *body,
                     struct outcome *outcome)
{
    struct lease lease = {.until_ms = 0};
    bool can_extend = !replays_below(context->txn, LEVEL_7), only_extends = false;

    if (lease_unpack(body, &lease, can_extend ? &only_extends : NULL, outcome)) {
        (void)lease_take(context, lease, only_extends, outcome);
    }
}

void command_lease_delete(struct buffer *out, const struct command_id *id, struct bytes actor,
                          const struct lease *lease)
{
    command_begin(out, COMMAND_LEASE_DELETE, id, actor);
    lease_pack(out, lease, false);
}

void apply_lease_delete(const struct command_context *context, struct unpacker *body,
                        struct outcome *outcome)
{
    struct lease lease = {.until_ms = 0};

    if (!lease_unpack(body, &lease, NULL, outcome)) {
        return;
    }
    audit_lease(context, &lease, NULL);
    if (catalog_lease_delete(context->txn, &lease) != OK) {
        (void)outcome_fail(outcome, ERROR_NOT_FOUND, BYTES_FMT " has no lease on it",
                           BYTES_ARG(lease.holder));
    }
}
