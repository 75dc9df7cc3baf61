#include "raft/checkpoint.h"

#include "base/assert.h"
#include "base/error.h"
#include "base/log.h"
#include "raft/consensus.h"
#include "raft/core.h"
#include "raft/disk/storage_snapshot.h"

#include <inttypes.h>

constexpr unsigned REST_MS = 1000;

static void verified_cb(struct storage_snapshot *request, enum error error, const char *why)
{
    struct consensus *consensus = container_of(request, struct consensus, checkpoint.verification);
    struct checkpoint *checkpoint = &consensus->checkpoint;

    PRE(checkpoint->phase == CHECKPOINT_VERIFYING);
    checkpoint->phase = error == OK ? CHECKPOINT_SECOND : CHECKPOINT_FIRST;
    if (error != OK && error != ERROR_CANCELED) {
        LOG_WARN("checkpoint: snapshot %" PRIu64 " cannot be used, so another one is taken: %s",
                 checkpoint->least - 1, why);
    }
}

/* The new segment uses up the spare one, and a log without a spare takes no entries, which the
 * snapshots need. */
static bool has_room(const struct consensus *consensus, const struct storage_status *disk)
{
    return !consensus->is_low_space &&
           consensus->gossip.free_bytes > disk->log_bytes + 2 * disk->snapshot_bytes;
}

static void begin(struct consensus *consensus, const struct storage_status *disk)
{
    struct checkpoint *checkpoint = &consensus->checkpoint;

    LOG_INFO("checkpoint: replacing the log up to index %" PRIu64 " by snapshots",
             disk->last_index);
    storage_roll(consensus->io.storage);
    checkpoint->end = checkpoint->least = disk->last_index;
    checkpoint->phase = CHECKPOINT_FIRST;
}

static void verify(struct consensus *consensus, const struct storage_status *disk)
{
    struct checkpoint *checkpoint = &consensus->checkpoint;

    checkpoint->least = disk->snapshot_index + 1;
    checkpoint->phase = CHECKPOINT_VERIFYING;
    storage_snapshot_verify(consensus->io.storage, &checkpoint->verification, true, verified_cb);
}

static void finish(struct consensus *consensus)
{
    struct checkpoint *checkpoint = &consensus->checkpoint;

    storage_forget(consensus->io.storage, checkpoint->end);
    checkpoint->phase = CHECKPOINT_IDLE;
    LOG_INFO("checkpoint: finished");
}

/* Returns true if the snapshot that this phase needs exists, and otherwise asks for it. */
static bool has_snapshot(struct consensus *consensus, const struct storage_status *disk)
{
    if (disk->snapshot_index >= consensus->checkpoint.least) {
        return true;
    }
    /* A snapshot that fails, as on a full disk, is not tried again at once. */
    if (core_now(consensus) >= consensus->checkpoint.rest_until_ms &&
        consensus_snapshot(consensus) == OK) {
        consensus->checkpoint.rest_until_ms = core_now(consensus) + REST_MS;
    }
    return false;
}

void checkpoint_tick(struct consensus *consensus)
{
    struct checkpoint *checkpoint = &consensus->checkpoint;
    struct storage_status disk;

    /* io.put: a snapshot is being written, or one is being installed, which restarts the log. */
    if (checkpoint->wanted == 0 || consensus->io.put != NULL) {
        return;
    }
    storage_status(consensus->io.storage, &disk);
    switch (checkpoint->phase) {
    case CHECKPOINT_IDLE:
        if (disk.first_index <= checkpoint->wanted && has_room(consensus, &disk)) {
            begin(consensus, &disk);
        }
        break;
    case CHECKPOINT_FIRST:
        if (has_snapshot(consensus, &disk)) {
            verify(consensus, &disk);
        }
        break;
    case CHECKPOINT_VERIFYING:
        break;
    case CHECKPOINT_SECOND:
        if (has_snapshot(consensus, &disk)) {
            finish(consensus);
        }
        break;
    }
}
