#include "store/catalog/content/content.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/grace.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/quota.h"
#include "store/catalog/content/renames.h"
#include "store/catalog/content/repository_record.h"
#include "store/catalog/content/reserved_names.h"
#include "store/catalog/content/rules.h"
#include "store/catalog/content/wanted_copies.h"
#include "store/catalog/keys.h"
#include "store/catalog/name.h"
#include "store/catalog/replay.h"
#include "store/catalog/statistics/statistics.h"
#include "store/catalog/table.h"
#include "store/catalog/virtuals/owners.h"

/* --- keys and records ------------------------------------------------------------------------ */

void content_names_pack(struct buffer *out, const struct content_name *names, size_t n)
{
    size_t i;

    pack_array(out, n);
    for (i = 0; i < n; i++) {
        pack_array(out, 2);
        pack_string(out, names[i].repository);
        pack_digest(out, &names[i].digest);
    }
}

bool content_name_unpack(struct unpacker *in, struct content_name *out)
{
    unpack_array_of(in, 2);
    out->repository = unpack_string(in, NAME_MAX_SIZE);
    unpack_digest(in, &out->digest);
    return unpack_status(in) == OK && out->digest.algorithm != 0;
}

/* --- repositories ---------------------------------------------------------------------------- */

bool repository_check(struct bytes repository, struct outcome *outcome)
{
    if (!repository_name_is_valid(repository)) {
        (void)outcome_fail(outcome, ERROR_INVALID, "invalid repository name");
        return false;
    }
    return true;
}

bool repository_check_push(struct catalog_txn *txn, struct bytes repository,
                           struct outcome *outcome)
{
    struct alias alias;
    struct reason why;
    enum error error;

    if (!repository_check_open(txn, repository, outcome)) {
        return false;
    }
    error = reserved_name_check(txn, repository, &why);
    error = error != OK ? error : owners_admit(txn, repository, &why);
    if (error != OK) {
        (void)outcome_fail(outcome, error, "%s", why.text);
    } else if (catalog_alias(txn, repository, &alias) == OK) {
        /* A push that began before the renaming. Later requests already have the new name. */
        error = outcome_fail(outcome, ERROR_UNAVAILABLE,
                             BYTES_FMT " was renamed to " BYTES_FMT " a moment ago: push it again",
                             BYTES_ARG(repository), BYTES_ARG(alias.repository));
    }
    return error == OK;
}

bool repository_check_open(struct catalog_txn *txn, struct bytes repository,
                           struct outcome *outcome)
{
    struct write_rule rule = {.mode = WRITE_PROMOTION_ONLY};

    if (!repository_check(repository, outcome)) {
        return false;
    }
    catalog_write_rule(txn, repository, &rule);
    if (rule.mode == WRITE_OPEN) {
        return true;
    }
    if (rule.mode == WRITE_REMOTE) {
        (void)outcome_fail(outcome, ERROR_DENIED,
                           "repository " BYTES_FMT
                           " belongs to a remote, which caches another registry and accepts no "
                           "pushes: push to another repository",
                           BYTES_ARG(repository));
        return false;
    }
    if (write_rule_is_of_receipts(&rule, repository, &outcome->why)) {
        outcome->error = ERROR_DENIED;
        return false;
    }
    (void)outcome_fail(outcome, ERROR_PROMOTION_ONLY,
                       "repository " BYTES_FMT " accepts only promotions of pipeline " BYTES_FMT
                       " (stage " BYTES_FMT "): use 'caisson promote ... --to " BYTES_FMT "'",
                       BYTES_ARG(repository), BYTES_ARG(rule.pipeline), BYTES_ARG(rule.stage),
                       BYTES_ARG(rule.stage));
    return false;
}

void repository_make(struct catalog_txn *txn, struct bytes repository, uint64_t time_ms)
{
    struct table_key key = key_of_name(repository);
    struct repository_record present;

    if (catalog_repository(txn, table_key_view(&key), &present) != OK) {
        owners_see_begin(txn, repository, time_ms);
        repository_store(txn, table_key_view(&key),
                         &(struct repository_record){.created_ms = time_ms});
    }
}

void repository_end(struct catalog_txn *txn, struct bytes repository)
{
    struct table_key key = key_of_name(repository);

    if (!replays_below(txn, LEVEL_3) && catalog_repository_is_empty(txn, repository)) {
        owners_see_end(txn, repository, command_stamp(txn));
        (void)table_delete(txn, TABLE_REPOSITORIES, table_key_view(&key));
        repository_pulls_move(txn, table_key_view(&key), BYTES_NONE);
    }
}

static uint64_t content_size(struct catalog_txn *txn, const struct digest *digest)
{
    struct blob_record blob;
    enum error error = catalog_blob(txn, digest, &blob);

    CHECK(error == OK); /* Only existing content is linked. */
    return blob.size;
}

/* TABLE_LINKS: repository, digest -> [linked_ms]. */
void link_make(struct catalog_txn *txn, struct bytes repository, const struct digest *digest,
               uint64_t time_ms)
{
    struct table_key key = key_of_name_digest(repository, digest);
    struct buffer value;

    if (catalog_link(txn, repository, digest) != OK) {
        usage_add(txn, repository, (int64_t)content_size(txn, digest), 0);
        content_ref(txn, digest);
        copies_user_add(txn, repository, digest);
    }
    repository_make(txn, repository, time_ms);
    buffer_init(&value, 32);
    pack_array(&value, 1);
    pack_uint(&value, time_ms);
    table_put(txn, TABLE_LINKS, table_key_view(&key), buffer_view(&value));
    buffer_release(&value);
    if (reference_count(txn, repository, digest) == 0) {
        grace_grant(txn, repository, digest, GRACE_PUSH, time_ms);
    }
    grace_linked(txn, digest, time_ms);
}

uint64_t link_since(struct catalog_txn *txn, struct bytes repository, const struct digest *digest)
{
    struct table_key key = key_of_name_digest(repository, digest);
    struct unpacker in;
    struct bytes value;
    uint64_t since_ms;

    if (table_get(txn, TABLE_LINKS, table_key_view(&key), &value) != OK) {
        return 0;
    }
    unpack_start(&in, value);
    unpack_array_of(&in, 1);
    since_ms = unpack_uint(&in);
    record_check(&in, TABLE_LINKS);
    return since_ms;
}

bool link_remove(struct catalog_txn *txn, struct bytes repository, const struct digest *digest)
{
    struct table_key key = key_of_name_digest(repository, digest);
    enum error error = table_delete(txn, TABLE_LINKS, table_key_view(&key));

    CHECK(error == OK);
    usage_add(txn, repository, -(int64_t)content_size(txn, digest), 0);
    grace_end(txn, repository, digest);
    copies_user_remove(txn, repository, digest);
    repository_end(txn, repository);
    return content_unref(txn, digest);
}

/* --- reference counts ------------------------------------------------------------------------ */

/* TABLE_REFERENCE_COUNTS: repository, digest -> number, absent for 0. Kept apart from the links,
 * because a manifest may refer to content that is not (yet) linked. */
uint64_t reference_count(struct catalog_txn *txn, struct bytes repository,
                         const struct digest *digest)
{
    struct table_key key = key_of_name_digest(repository, digest);

    return number_get(txn, TABLE_REFERENCE_COUNTS, table_key_view(&key));
}

void reference_count_add(struct catalog_txn *txn, struct bytes repository,
                         const struct digest *digest, int change)
{
    struct table_key key = key_of_name_digest(repository, digest);
    uint64_t count = reference_count(txn, repository, digest);
    struct manifest_record child;

    PRE(change == 1 || change == -1);
    CHECK(change > 0 || count > 0);
    count = change > 0 ? count + 1 : count - 1;
    if (count == 0) {
        enum error error = table_delete(txn, TABLE_REFERENCE_COUNTS, table_key_view(&key));

        CHECK(error == OK);
        if (catalog_link(txn, repository, digest) == OK ||
            catalog_manifest(txn, repository, digest, &child) == OK) {
            grace_grant(txn, repository, digest, GRACE_DELETION, command_stamp(txn));
        }
        return;
    }
    if (count == 1 && change > 0) {
        grace_end(txn, repository, digest);
    }
    number_put(txn, TABLE_REFERENCE_COUNTS, table_key_view(&key), count);
}
