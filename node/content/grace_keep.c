#include "node/content/grace_keep.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "node/core/control/control.h"
#include "node/core/log_time.h"
#include "node/core/worker.h"
#include "promotion/retention/deletion.h"
#include "raft/consensus.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/awaited.h"
#include "store/catalog/content/collection.h"
#include "store/catalog/content/content.h"
#include "store/catalog/content/grace.h"
#include "store/catalog/stamps.h"
#include "store/catalog/table.h"

/* The log's current time, rather too late than too early: otherwise a grace period would seem
 * longer than it is, and not be renewed. After a start the newest entry may be hours old; then only
 * the members' clocks tell the time. */
static uint64_t log_now(struct worker *worker, struct catalog_txn *txn)
{
    uint64_t now_ms, wall_ms;

    if (worker->log_time == NULL) {
        return catalog_last_stamp(txn);
    }
    now_ms = log_time_now(worker->log_time);
    wall_ms = stamp_now(txn, agreed_time_ms(worker));
    return now_ms > wall_ms ? now_ms : wall_ms;
}

void grace_note_head(struct worker *worker, struct catalog_txn *txn, struct bytes user,
                     struct bytes repository, const struct digest *digest)
{
    awaited_note(txn, user, &(struct content_name){repository, *digest}, log_now(worker, txn));
}

bool grace_is_short(struct worker *worker, struct catalog_txn *txn, struct bytes repository,
                    const struct digest *digest)
{
    return catalog_grace_is_short(txn, repository, digest, log_now(worker, txn));
}

/* Does the manifest lack the grace period of a push, which alone outlasts a gc.release? */
static bool may_be_released(struct catalog_txn *txn, struct bytes repository,
                            const struct digest *digest, uint64_t by_ms)
{
    return catalog_grace_is_of_deletion(txn, repository, digest) ||
           catalog_grace_until(txn, repository, digest) < stamp_now(txn, by_ms);
}

/* Can any leader delete the manifest by the time of day by_ms? Holds and stages do not count,
 * because they can stop protecting it at any moment. */
static bool may_be_deleted(struct catalog_txn *txn, struct bytes repository,
                           const struct digest *digest, uint64_t by_ms)
{
    struct deletion deletion = {
        .txn = txn, .deleter = DELETER_UNTAGGED, .mode = DELETION_APPLIED, .now_ms = by_ms};
    enum keep_reason reason =
        deletion_decide(&deletion, repository, BYTES_NONE, digest, NULL).reason;

    deletion_release(&deletion);
    if (reason == KEEP_REASON_UNDO || reason == KEEP_REASON_GRACE) {
        return may_be_released(txn, repository, digest, by_ms);
    }
    return reason == KEEP_REASON_NONE || reason == KEEP_REASON_HOLD ||
           reason == KEEP_REASON_STAGE || reason == KEEP_REASON_REVISION;
}

bool manifest_grace_is_short(struct worker *worker, struct catalog_txn *txn,
                             struct bytes repository, const struct digest *digest)
{
    uint64_t now_ms = log_now(worker, txn);
    struct collection_setting setting;

    catalog_collection_setting(txn, &setting);
    /* The tag or index that keeps the manifest may have been deleted, as in
     * catalog_grace_is_short(). */
    return now_ms > catalog_last_stamp(txn) + setting.grace_ms / 2 ||
           may_be_deleted(txn, repository, digest, stamp_time(txn, now_ms) + setting.grace_ms);
}

bool content_grace_is_short(struct worker *worker, struct bytes repository,
                            const struct digest *digest)
{
    struct catalog_txn txn;
    bool is_short;

    catalog_read(worker->catalog, &txn);
    is_short = content_needs_grace(&txn, repository, digest, log_now(worker, &txn));
    catalog_read_end(&txn);
    return is_short;
}

/* A client that finds a blob with a HEAD request will not upload it, so that request renews the
 * grace period. The blob could still be collected before the renewal is applied. The node therefore
 * waits for the renewal, and reports the blob as missing if the renewal came too late. */
static void renewed_cb(struct control_propose *propose, enum error error,
                       const struct command_result *result)
{
    struct grace_keep *keep = container_of(propose, struct grace_keep, propose);

    keep->status = error != OK ? error : result->error;
    if (keep->status == OK && grace_renew_missed(result->body)) {
        keep->status = ERROR_BLOB_UNKNOWN;
    }
    keep->cb(keep);
}

void grace_keep_start(struct worker *worker, struct grace_keep *keep, struct bytes repository,
                      const struct digest *digest, grace_keep_cb cb)
{
    const struct content_name name = {repository, *digest};
    struct command_id id;

    PRE(cb != NULL);
    keep->cb = cb;
    command_id_make(&id);
    buffer_init(&keep->propose.bytes, COMMAND_SIZE_MAX);
    command_grace_renew(&keep->propose.bytes, &id, BYTES_LITERAL("caisson"), &name, 1);
    control_propose(worker, &keep->propose, renewed_cb);
}
