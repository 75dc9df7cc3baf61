/* In a command: [digest, size, slot, [holder, ...], as of] */

#include "store/catalog/scans/scan_blob.h"

#include "base/error.h"
#include "store/catalog/apply.h"
#include "store/catalog/command.h"
#include "store/catalog/content/grace.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/wanted_copies.h"
#include "store/catalog/placement.h"

void scan_blob_pack(struct buffer *out, const struct scan_blob *blob)
{
    pack_array(out, 5);
    pack_digest(out, &blob->digest);
    pack_uint(out, blob->size);
    pack_uint(out, blob->slot);
    holders_pack(out, blob->claim.holders, blob->claim.n_holders);
    pack_uint(out, blob->claim.as_of_ms);
}

bool scan_blob_take(const struct command_context *context, struct unpacker *body, bool is_last,
                    struct digest *out, struct outcome *outcome)
{
    uint64_t size, slot, holders[HOLDERS_MAX];
    struct catalog_txn *txn = context->txn;
    struct claim claim = {.holders = holders};
    struct blob_record blob;

    unpack_array_of(body, 5);
    unpack_digest(body, out);
    size = unpack_uint(body);
    slot = unpack_uint(body);
    claim.n_holders = holders_unpack(body, holders);
    claim.as_of_ms = unpack_uint(body);
    if ((is_last || unpack_status(body) != OK) && !body_check(body, outcome)) {
        return false;
    }
    if (out->algorithm == 0 || slot >= PLACEMENT_SLOTS ||
        (catalog_blob(txn, out, &blob) == OK && blob.size != size)) {
        (void)outcome_fail(outcome, ERROR_INVALID, "the metadata of the package list is malformed");
        return false;
    }
    if (!claim_check(txn, out, claim.as_of_ms, outcome) ||
        !write_quorum_check(txn, BYTES_NONE, out, &claim, outcome)) {
        return false;
    }
    blob_register(txn, out, size, (unsigned)slot, &claim, context->stamp_ms);
    if (catalog_uses(txn, out) == 0) {
        blob_set_copies(txn, out, 0, true, STORE_DISK);
    }
    return true;
}

void scan_blob_exchange(struct catalog_txn *txn, const struct digest *from, const struct digest *to)
{
    if (digest_equal(from, to)) {
        return;
    }
    if (to->algorithm != 0) {
        content_ref(txn, to);
    }
    if (from->algorithm != 0 && content_unref(txn, from)) {
        grace_grant(txn, BYTES_NONE, from, GRACE_DELETION, command_stamp(txn));
    }
}

bool scan_blob_is_lost(struct catalog_txn *txn, const struct digest *digest)
{
    struct blob_record blob;

    return digest->algorithm != 0 &&
           (catalog_blob(txn, digest, &blob) != OK || catalog_blob_is_lost(txn, &blob));
}
