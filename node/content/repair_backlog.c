#include "node/content/repair_backlog.h"

#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "node/content/content.h"
#include "node/content/repair.h"
#include "node/content/wanted_copies.h"
#include "node/core/peers/peers.h"
#include "node/core/worker.h"
#include "raft/consensus.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/replication.h"
#include "store/catalog/table.h"

#include <inttypes.h>

constexpr unsigned COUNT_MAX = 1000; /* Each blob costs a look into the catalog. */
constexpr unsigned STUCK_MS = 120000;

void repair_backlog_init(struct repair_backlog *backlog, struct worker *worker)
{
    *backlog = (struct repair_backlog){.worker = worker};
}

/* False until the catalog has all that any member had committed at the first call. */
static bool find_start(struct repair_backlog *backlog, const struct consensus_status *log)
{
    struct catalog_txn txn;

    if (backlog->index == 0) {
        for (size_t i = 0; i < log->n_members; i++) {
            uint64_t index = log->members[i].progress.commit_index;

            backlog->index = index > backlog->index ? index : backlog->index;
        }
    }
    catalog_read(backlog->worker->catalog, &txn);
    /* Not the catalog's index: the last entry may be no command, as after an election. */
    if (backlog->before_ms == 0 && log->progress.applied_index >= backlog->index) {
        backlog->before_ms = catalog_last_stamp(&txn);
    }
    catalog_read_end(&txn);
    return backlog->before_ms > 0;
}

/* Without the blobs that only these members hold; at most COUNT_MAX. */
static uint64_t count(const struct repair_backlog *backlog, const uint64_t *away, size_t n_away)
{
    struct worker *worker = backlog->worker;
    unsigned copies = cluster_copies(worker);
    struct blob_record blob;
    struct catalog_txn txn;
    struct digest digest;
    uint64_t n = 0;

    catalog_read(worker->catalog, &txn);
    BLOB_OWED_FOR_EACH(digest, &txn, peers_self(worker->peers), copies, away, n_away)
    {
        n += catalog_blob(&txn, &digest, &blob) == OK && blob.created_ms <= backlog->before_ms;
        if (n == COUNT_MAX) {
            break;
        }
    }
    catalog_read_end(&txn);
    return n;
}

/* A large blob may take long, so time alone does not tell. */
static bool is_failing(struct repair_backlog *backlog, uint64_t n,
                       const struct repair_status *repair)
{
    uint64_t now = clock_monotonic_ms();

    if (n != backlog->n_blobs || repair->failed == backlog->failed ||
        (n == COUNT_MAX && repair->fetched != backlog->fetched)) {
        backlog->progress_ms = now;
        backlog->n_blobs = n;
        backlog->fetched = repair->fetched;
        backlog->failed = repair->failed;
    }
    return now - backlog->progress_ms >= STUCK_MS;
}

enum repair_backlog_state repair_backlog_look(struct repair_backlog *backlog,
                                              const struct consensus_status *log,
                                              struct reason *why)
{
    uint64_t away[CONSENSUS_MEMBERS_MAX], n;
    struct repair_status repair;
    size_t n_away = 0;
    bool is_stuck;

    if (!find_start(backlog, log)) {
        return REPAIR_BACKLOG_UNKNOWN;
    }
    for (size_t i = 0; i < log->n_members; i++) {
        if (!log->members[i].connected) {
            away[n_away++] = log->members[i].member.id;
        }
    }
    /* In this order, because a missing file leaves the findings after it has entered the count. */
    repair_status(backlog->worker->content->repair, &repair);
    if (repair.files.is_unchecked) {
        reason_set(why, "this node is checking that its files are there");
        return REPAIR_BACKLOG_LOOKING;
    }
    if (repair.files.n_missing > 0) {
        reason_set(why, "this node lacks the files of %" PRIu64 " blob%s; see `caisson status`",
                   repair.files.n_missing, repair.files.n_missing == 1 ? "" : "s");
        return REPAIR_BACKLOG_COMING;
    }
    n = count(backlog, away, n_away);
    is_stuck = is_failing(backlog, n, &repair) || repair.is_full;
    if (n == 0) {
        return n_away > 0 && count(backlog, NULL, 0) > 0 ? REPAIR_BACKLOG_OUT_OF_REACH
                                                         : REPAIR_BACKLOG_NONE;
    }
    reason_set(why, "this node still lacks %s%" PRIu64 " blob%s%s",
               n == COUNT_MAX ? "at least " : "", n, n == 1 ? "" : "s",
               repair.is_full ? ", and its disk is full"
               : is_stuck     ? ", and fetches keep failing"
                              : "; `caisson status` shows the repair");
    return is_stuck ? REPAIR_BACKLOG_STUCK : REPAIR_BACKLOG_COMING;
}
