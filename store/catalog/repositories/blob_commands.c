/* Commands on blobs: blob.commit, blob.mount, blob.unlink, blob.holders, blob.release. */

#include "store/catalog/repositories/blob_commands.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/apply.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/awaited.h"
#include "store/catalog/content/content.h"
#include "store/catalog/content/copy_rule.h"
#include "store/catalog/content/grace.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/unfiled.h"
#include "store/catalog/name.h"
#include "store/catalog/placement.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"

#include <stdio.h>

constexpr int DIGESTS_MAX = 10000;

/* --- blob.commit: [repository, digest, size, slot, [holder, ...], as of(, content)] ---------- */

void command_blob_commit(struct buffer *out, const struct command_id *id, struct bytes actor,
                         struct bytes repository, const struct digest *digest, uint64_t size,
                         unsigned slot, const uint64_t *holders, size_t n_holders,
                         uint64_t as_of_ms)
{
    command_begin(out, COMMAND_BLOB_COMMIT, id, actor);
    pack_array(out, 6);
    pack_string(out, repository);
    pack_digest(out, digest);
    pack_uint(out, size);
    pack_uint(out, slot);
    holders_pack(out, holders, n_holders);
    pack_uint(out, as_of_ms);
}

void command_blob_commit_content(struct buffer *out, const struct command_id *id,
                                 struct bytes actor, struct bytes repository,
                                 const struct digest *digest, unsigned slot, struct bytes content)
{
    command_begin(out, COMMAND_BLOB_COMMIT, id, actor);
    pack_array(out, 7);
    pack_string(out, repository);
    pack_digest(out, digest);
    pack_uint(out, content.size);
    pack_uint(out, slot);
    holders_pack(out, NULL, 0);
    pack_uint(out, CLAIM_OF_CONTENT);
    pack_bin(out, content);
}

static bool digest_check(const struct digest *digest, struct outcome *outcome)
{
    if (digest->algorithm == 0) {
        (void)outcome_fail(outcome, ERROR_INVALID, "no digest");
        return false;
    }
    return true;
}

/* Nodes have hashed the content, so a different size for the same digest is a bug in one of
 * them. */
static bool size_check(struct catalog_txn *txn, const struct digest *digest, uint64_t size,
                       struct outcome *outcome)
{
    struct blob_record blob;

    if (catalog_blob(txn, digest, &blob) == OK && blob.size != size) {
        (void)outcome_fail(outcome, ERROR_INVALID, "the content has %llu bytes, not %llu",
                           (unsigned long long)blob.size, (unsigned long long)size);
        return false;
    }
    return true;
}

static void link_for_push(const struct command_context *context, struct bytes repository,
                          const struct digest *digest)
{
    link_make(context->txn, repository, digest, context->stamp_ms);
    awaited_note_sent(context->txn, context->actor, &(struct content_name){repository, *digest},
                      PUSH_BLOBS, context->stamp_ms);
}

void apply_blob_commit(const struct command_context *context, struct unpacker *body,
                       struct outcome *outcome)
{
    uint64_t size, slot, holders[HOLDERS_MAX];
    struct bytes repository;
    struct digest digest;
    struct claim claim = {.holders = holders};
    size_t n_fields = unpack_array(body);

    if (n_fields != 6 && n_fields != 7 && unpack_status(body) == OK) {
        body->error = ERROR_INVALID;
    }
    repository = unpack_string(body, NAME_MAX_SIZE);
    unpack_digest(body, &digest);
    size = unpack_uint(body);
    slot = unpack_uint(body);
    claim.n_holders = holders_unpack(body, holders);
    claim.as_of_ms = unpack_uint(body);
    if (n_fields == 7) {
        claim.content = unfiled_unpack(context->txn, body, &digest, size);
    }
    if (!body_check(body, outcome) || !digest_check(&digest, outcome) ||
        !repository_check_push(context->txn, repository, outcome) ||
        !size_check(context->txn, &digest, size, outcome) ||
        !claim_check(context->txn, &digest, claim.as_of_ms, outcome)) {
        return;
    }
    blob_renew_object(context->txn, &digest, context->stamp_ms);
    if (!write_quorum_check(context->txn, repository, &digest, &claim, outcome)) {
        return;
    }
    if (slot >= PLACEMENT_SLOTS) {
        (void)outcome_fail(outcome, ERROR_INVALID, "there is no slot %llu",
                           (unsigned long long)slot);
        return;
    }
    blob_register(context->txn, &digest, size, (unsigned)slot, &claim, context->stamp_ms);
    link_for_push(context, repository, &digest);
}

/* --- blob.mount: [repository, from, digest] -------------------------------------------------- */

void command_blob_mount(struct buffer *out, const struct command_id *id, struct bytes actor,
                        struct bytes repository, struct bytes from, const struct digest *digest)
{
    command_begin(out, COMMAND_BLOB_MOUNT, id, actor);
    pack_array(out, 3);
    pack_string(out, repository);
    pack_string(out, from);
    pack_digest(out, digest);
}

void apply_blob_mount(const struct command_context *context, struct unpacker *body,
                      struct outcome *outcome)
{
    struct bytes repository, from;
    struct blob_record blob;
    struct digest digest;

    unpack_array_of(body, 3);
    repository = unpack_string(body, NAME_MAX_SIZE);
    from = unpack_string(body, NAME_MAX_SIZE);
    unpack_digest(body, &digest);
    if (!body_check(body, outcome) || !digest_check(&digest, outcome) ||
        !repository_check_push(context->txn, repository, outcome)) {
        return;
    }
    if (catalog_blob(context->txn, &digest, &blob) != OK ||
        (from.size > 0 && catalog_link(context->txn, from, &digest) != OK)) {
        (void)outcome_fail(outcome, ERROR_BLOB_UNKNOWN,
                           "cannot mount the blob: it is not in the source repository");
        return;
    }
    /* The source may want fewer copies, and holders may have left since the push. */
    if (!write_quorum_check(context->txn, repository, &digest, &(struct claim){.n_holders = 0},
                            outcome)) {
        return;
    }
    link_for_push(context, repository, &digest);
}

/* --- blob.unlink: [repository, digest] ------------------------------------------------------- */

void command_blob_unlink(struct buffer *out, const struct command_id *id, struct bytes actor,
                         struct bytes repository, const struct digest *digest)
{
    command_begin(out, COMMAND_BLOB_UNLINK, id, actor);
    pack_array(out, 2);
    pack_string(out, repository);
    pack_digest(out, digest);
}

void apply_blob_unlink(const struct command_context *context, struct unpacker *body,
                       struct outcome *outcome)
{
    struct bytes repository;
    struct digest digest;
    enum error error;

    unpack_array_of(body, 2);
    repository = unpack_string(body, NAME_MAX_SIZE);
    unpack_digest(body, &digest);
    if (!body_check(body, outcome) || !digest_check(&digest, outcome) ||
        !repository_check_open(context->txn, repository, outcome)) {
        return;
    }
    error = catalog_link(context->txn, repository, &digest);
    if (error != OK) {
        (void)outcome_fail(outcome, error, "repository " BYTES_FMT " has no such blob",
                           BYTES_ARG(repository));
        return;
    }
    if (reference_count(context->txn, repository, &digest) > 0) {
        (void)outcome_fail(outcome, ERROR_DENIED,
                           "a manifest in " BYTES_FMT
                           " references the blob: delete the manifest first",
                           BYTES_ARG(repository));
        return;
    }
    if (link_remove(context->txn, repository, &digest)) {
        grace_grant(context->txn, BYTES_NONE, &digest, GRACE_DELETION, context->stamp_ms);
    }
}

/* --- blob.holders: [node, present, as of, [digest, ...]] ------------------------------------- */

void command_blob_holders(struct buffer *out, const struct command_id *id, uint64_t node,
                          const struct digest *digests, size_t n, bool present, uint64_t as_of_ms)
{
    char actor[32];
    size_t i;

    PRE(n <= DIGESTS_MAX);
    snprintf(actor, sizeof actor, "node/%llu", (unsigned long long)node);
    command_begin(out, COMMAND_BLOB_HOLDERS, id, bytes_of_string(actor));
    pack_array(out, 4);
    pack_uint(out, node);
    pack_bool(out, present);
    pack_uint(out, as_of_ms);
    pack_array(out, n);
    for (i = 0; i < n; i++) {
        pack_digest(out, &digests[i]);
    }
}

/* Skips unknown digests, and content that was collected after the node's check, whose file is gone
 * or about to be removed. */
void apply_blob_holders(const struct command_context *context, struct unpacker *body,
                        struct outcome *outcome)
{
    struct table_key key;
    struct bytes value;
    uint64_t node, as_of_ms;
    bool present;
    size_t n, i;

    unpack_array_of(body, 4);
    node = unpack_uint(body);
    present = unpack_bool(body);
    as_of_ms = unpack_uint(body);
    n = unpack_array(body);
    table_key_init(&key);
    table_key_add_uint(&key, node);
    if (table_get(context->txn, TABLE_RETIRED_MEMBERS, table_key_view(&key), &value) == OK) {
        (void)outcome_fail(outcome, ERROR_DENIED, "node %llu has left the cluster",
                           (unsigned long long)node);
        return;
    }
    for (i = 0; i < n && i <= DIGESTS_MAX && unpack_status(body) == OK; i++) {
        struct digest digest;

        unpack_digest(body, &digest);
        if (unpack_status(body) == OK && digest.algorithm != 0 &&
            (!present || claim_holds(context->txn, &digest, as_of_ms))) {
            blob_set_holder(context->txn, &digest, node, present, as_of_ms);
        }
    }
    (void)body_check(body, outcome);
}

/* --- blob.release: [member, [digest, ...](, [[object, [holder, ...]], ...])] ------------------ */

void command_blob_release_confirmed(struct buffer *out, const struct command_id *id,
                                    uint64_t member, const struct digest *digests,
                                    const struct copy_evidence *evidence, size_t n)
{
    char actor[32];

    PRE(n <= DIGESTS_MAX);
    snprintf(actor, sizeof actor, "node/%llu", (unsigned long long)member);
    command_begin(out, COMMAND_BLOB_RELEASE, id, bytes_of_string(actor));
    pack_array(out, 3);
    pack_uint(out, member);
    pack_array(out, n);
    for (size_t i = 0; i < n; i++) {
        pack_digest(out, &digests[i]);
    }
    pack_array(out, n);
    for (size_t i = 0; i < n; i++) {
        pack_array(out, 2);
        pack_uint(out, evidence[i].object);
        holders_pack(out, evidence[i].holders, evidence[i].n_holders);
    }
}

void apply_blob_release(const struct command_context *context, struct unpacker *body,
                        struct outcome *outcome)
{
    struct unpacker digests = *body;
    bool has_evidence = unpack_array(&digests) == 3 && !replays_below(context->txn, LEVEL_8);
    struct copy_evidence evidence;
    struct digest digest;
    uint64_t member;
    size_t n;

    unpack_array_of(body, has_evidence ? 3 : 2);
    member = unpack_uint(body);
    n = unpack_array(body);
    digests = *body;
    for (size_t i = 0; i < n && i <= DIGESTS_MAX && unpack_status(body) == OK; i++) {
        unpack_digest(body, &digest);
    }
    if (has_evidence) {
        unpack_array_of(body, n);
    }
    for (size_t i = 0; i < n && i <= DIGESTS_MAX && unpack_status(body) == OK; i++) {
        unpack_digest(&digests, &digest);
        if (has_evidence) {
            unpack_array_of(body, 2);
            evidence.object = unpack_uint(body);
            evidence.n_holders = holders_unpack(body, evidence.holders);
        }
        if (unpack_status(body) == OK && digest.algorithm != 0) {
            blob_release(context->txn, &digest, member, has_evidence ? &evidence : NULL,
                         context->stamp_ms);
        }
    }
    (void)body_check(body, outcome);
}
