#include "raft/snapshot_watch.h"

#include "base/assert.h"
#include "base/error.h"
#include "base/log.h"
#include "raft/consensus.h"
#include "raft/core.h"
#include "raft/disk/storage_snapshot.h"

#include <inttypes.h>

/* The interval grows by a second for each MB of the file, between these limits. */
constexpr unsigned BYTES_PER_MS = 1000;
constexpr unsigned INTERVAL_MIN_MS = 10000;
constexpr unsigned INTERVAL_MAX_MS = 8 * 60 * 1000;
/* Transfers may fail for hours for another reason, such as the receiver's full disk. The checks
 * that they cause are then this many of their own durations apart. */
constexpr unsigned REST = 100;

static void verified_cb(struct storage_snapshot *request, enum error error, const char *why)
{
    struct consensus *consensus = container_of(request, struct consensus, snapshot_watch.request);
    struct snapshot_watch *watch = &consensus->snapshot_watch;
    uint64_t took_ms = core_now(consensus) - watch->began_ms;

    watch->is_busy = false;
    watch->rest_until_ms = core_now(consensus) + REST * took_ms;
    if (error != OK) {
        watch->content_index = 0;
    }
    if (error == OK) {
        LOG_DEBUG("background check: what=snapshot ms=%" PRIu64 " interval_ms=%" PRIu64, took_ms,
                  watch->interval_ms);
    } else if (error == ERROR_CORRUPT) {
        LOG_ERROR("the newest snapshot of this node cannot be used, so a new one is taken: %s",
                  why);
        watch->wants_new = true;
    } else if (error != ERROR_CANCELED && error != ERROR_NOT_FOUND) {
        LOG_WARN("the newest snapshot of this node cannot be verified: %s", why);
    }
}

static uint64_t interval_of(uint64_t bytes)
{
    uint64_t ms = bytes / BYTES_PER_MS;

    return ms < INTERVAL_MIN_MS ? INTERVAL_MIN_MS : ms < INTERVAL_MAX_MS ? ms : INTERVAL_MAX_MS;
}

void snapshot_watch_tick(struct consensus *consensus)
{
    struct snapshot_watch *watch = &consensus->snapshot_watch;
    struct io *io = &consensus->io;
    uint64_t now = core_now(consensus);
    struct storage_status disk;
    bool is_suspect, checks_content;

    if (watch->due_ms == 0) {
        watch->due_ms = now + INTERVAL_MIN_MS;
    }
    /* libraft does not say when it ignores a snapshot because the log already has its entries. */
    storage_incoming_drop_up_to(io->storage, raft_last_applied(&consensus->raft));
    if (watch->wants_new) {
        watch->wants_new = false;
        /* If this fails, a snapshot is under way already. */
        (void)!consensus_snapshot(consensus);
    }
    if (watch->is_busy || io->put != NULL ||
        (now < watch->due_ms && (io->suspect_index == 0 || now < watch->rest_until_ms))) {
        return;
    }
    storage_status(io->storage, &disk);
    is_suspect = io->suspect_index == disk.snapshot_index;
    io->suspect_index = 0;
    watch->interval_ms = interval_of(disk.snapshot_bytes);
    watch->due_ms = now + watch->interval_ms;
    if (disk.snapshot_index == 0) {
        return;
    }
    /* The content costs far more than the checksums. It can only be wrong from the beginning, as in
     * a snapshot that an earlier version took of a damaged state. */
    checks_content = (is_suspect || storage_snapshot_is_damaged(io->storage)) &&
                     watch->content_index != disk.snapshot_index;
    watch->content_index = checks_content ? disk.snapshot_index : watch->content_index;
    watch->is_busy = true;
    watch->began_ms = now;
    storage_snapshot_verify(io->storage, &watch->request, checks_content, verified_cb);
}
