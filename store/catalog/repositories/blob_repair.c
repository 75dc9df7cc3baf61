/* blob.repair: [digest, [holder, ...], as of]
 * blob.forget: [digest] */

#include "store/catalog/repositories/blob_repair.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/apply.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/command.h"
#include "store/catalog/content/content.h"
#include "store/catalog/content/grace.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/settings.h"
#include "store/catalog/content/wanted_copies.h"

/* Bounds the work for a layer that very many repositories share. The nodes make all wanted copies
 * afterwards in any case. */
constexpr unsigned USERS_MAX = 1000;

struct bytes catalog_repair_repository(struct catalog_txn *txn, const struct digest *digest)
{
    struct bytes repository, strictest = BYTES_LITERAL("");
    unsigned quorum = 0, n = 0;

    CONTENT_USER_FOR_EACH (repository, txn, digest) {
        struct replication_setting setting;

        catalog_setting(txn, repository, &setting);
        if (setting.write_quorum > quorum) {
            quorum = setting.write_quorum;
            strictest = repository;
        }
        if (++n == USERS_MAX) {
            break;
        }
    }
    return strictest;
}

void command_blob_repair(struct buffer *out, const struct command_id *id, struct bytes actor,
                         const struct digest *digest, const uint64_t *holders, size_t n_holders,
                         uint64_t as_of_ms)
{
    command_begin(out, COMMAND_BLOB_REPAIR, id, actor);
    pack_array(out, 3);
    pack_digest(out, digest);
    holders_pack(out, holders, n_holders);
    pack_uint(out, as_of_ms);
}

void apply_blob_repair(const struct command_context *context, struct unpacker *body,
                       struct outcome *outcome)
{
    struct catalog_txn *txn = context->txn;
    uint64_t holders[HOLDERS_MAX];
    struct claim claim = {.holders = holders};
    char text[DIGEST_TEXT_MAX];
    struct blob_record blob;
    struct digest digest;
    json_t *after;

    unpack_array_of(body, 3);
    unpack_digest(body, &digest);
    claim.n_holders = holders_unpack(body, holders);
    claim.as_of_ms = unpack_uint(body);
    if (!body_check(body, outcome)) {
        return;
    }
    if (digest.algorithm == 0 || catalog_blob(txn, &digest, &blob) != OK) {
        (void)outcome_fail(outcome, ERROR_BLOB_UNKNOWN, "the registry has no such content");
        return;
    }
    if (!claim_check(txn, &digest, claim.as_of_ms, outcome) ||
        !write_quorum_check(txn, catalog_repair_repository(txn, &digest), &digest, &claim,
                            outcome)) {
        return;
    }
    blob_register(txn, &digest, blob.size, blob.slot, &claim, context->stamp_ms);
    digest_format(&digest, text);
    after = json_pack("{s:I}", "size", (json_int_t)blob.size);
    audit_append_change(context, "blob.repaired", bytes_of_string(text), NULL, after);
    json_decref(after);
}

void command_blob_forget(struct buffer *out, const struct command_id *id, struct bytes actor,
                         const struct digest *digest)
{
    command_begin(out, COMMAND_BLOB_FORGET, id, actor);
    pack_array(out, 1);
    pack_digest(out, digest);
}

void apply_blob_forget(const struct command_context *context, struct unpacker *body,
                       struct outcome *outcome)
{
    struct catalog_txn *txn = context->txn;
    char text[DIGEST_TEXT_MAX];
    struct blob_record blob;
    struct digest digest;
    json_t *before;

    unpack_array_of(body, 1);
    unpack_digest(body, &digest);
    if (!body_check(body, outcome)) {
        return;
    }
    if (digest.algorithm == 0 || catalog_blob(txn, &digest, &blob) != OK) {
        (void)outcome_fail(outcome, ERROR_BLOB_UNKNOWN, "the registry has no such content");
    } else if (catalog_first_user(txn, &digest, BYTES_NONE).size > 0) {
        (void)outcome_fail(outcome, ERROR_CONFLICT,
                           "a repository still uses this content; to accept its loss, delete the "
                           "images that `caisson gc why` lists");
    } else if (!catalog_blob_is_lost(txn, &blob)) {
        (void)outcome_fail(outcome, ERROR_CONFLICT,
                           "this content is not known to be lost, so there is no loss to accept");
    } else if (!blob.is_replaceable) {
        blob_set_copies(txn, &digest, blob.copies, true, blob.store);
        digest_format(&digest, text);
        before = json_pack("{s:I}", "size", (json_int_t)blob.size);
        audit_append_change(context, "blob.forgotten", bytes_of_string(text), before, NULL);
        json_decref(before);
    }
}
