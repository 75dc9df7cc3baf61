#include "node/remotes/mirrors/mirrors.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/list.h"
#include "base/memory.h"
#include "node/core/control/control.h"
#include "node/core/control/periodic.h"
#include "node/core/log_time.h"
#include "node/core/peers/peers.h"
#include "node/core/worker.h"
#include "node/download/fetch_owner.h"
#include "node/remotes/mirrors/choose.h"
#include "node/remotes/mirrors/sync.h"
#include "raft/consensus.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/mirrors/mirrored.h"
#include "store/catalog/mirrors/mirrors.h"
#include "store/catalog/remotes/known_settings.h"
#include "store/catalog/remotes/mirror_settings.h"
#include "store/catalog/remotes/remote_settings.h"
#include "store/catalog/remotes/remotes.h"
#include "store/catalog/table.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The scheduler of mirrors: a periodic job of one worker on every node, which owns the syncs that
 * it starts. Each member syncs the repositories for which it is the fetch owner.
 *
 *   tick --> find the first due repository of each mirror --> start its sync --> tick */

constexpr int TURN_MS = 2000;
constexpr int AGAIN_MS = 500; /* After a check started or ended: there may be more. */
/* Checks at a time on this node: for all mirrors, and for those of one remote. Each fetches one
 * blob at a time, which leaves connections for clients (REGISTRY_BLOBS). */
constexpr unsigned SYNCS_MAX = 64;
constexpr unsigned SYNCS_OF_A_REMOTE = 4;

struct mirrors {
    struct worker *worker;
    struct periodic job;
    struct list syncs;
    unsigned n_syncs;
    bool is_stopping;
};

/* --- due repositories ------------------------------------------------------------------------- */

/* A mirror in this turn. */
struct planned {
    char name[MIRROR_NAME_MAX + 1];
    struct mirror_settings settings;
    struct mirror_state state;
    uint64_t revision;
    bool is_idle;          /* It may not start a check now. */
    struct sync_plan plan; /* For the first due repository; "": none is due. */
    uint64_t due_ms;
};

struct turn {
    struct mirrors *mirrors;
    struct catalog_txn txn;
    uint64_t now_ms;
    const struct consensus_status *log;
    struct planned *entries; /* By name. */
    size_t n;
};

static unsigned syncs_of(const struct mirrors *mirrors, const char *mirror)
{
    unsigned n = 0;

    LIST_FOR_EACH (item, &mirrors->syncs) {
        n += strcmp(sync_plan_of(sync_of_link(item))->mirror, mirror) == 0;
    }
    return n;
}

static unsigned syncs_of_remote(const struct mirrors *mirrors, struct bytes remote)
{
    unsigned n = 0;

    LIST_FOR_EACH (item, &mirrors->syncs) {
        n += bytes_equal(sync_remote(sync_of_link(item)), remote);
    }
    return n;
}

/* True unless the remote is frozen or offline: its mirrors would learn nothing. */
static bool remote_is_awake(struct catalog_txn *txn, struct bytes name)
{
    const struct remote_settings *settings = NULL;
    struct remote_record remote;

    if (catalog_remote(txn, name, &remote) == OK && !remote.is_ending && remote.frozen_ms == 0) {
        settings = known_settings(remote.settings, NULL);
    }
    return settings != NULL && !settings->is_offline;
}

static void add_mirror(struct turn *turn, const struct mirror_record *mirror)
{
    struct planned *entry = &turn->entries[turn->n];
    struct reason why;

    CHECK(turn->n < MIRRORS_MAX);
    if (mirror_settings_read(mirror->settings, &entry->settings, &why) != OK) {
        return;
    }
    snprintf(entry->name, sizeof entry->name, BYTES_FMT, BYTES_ARG(mirror->name));
    entry->revision = mirror->revision;
    catalog_mirror_state(&turn->txn, mirror->name, &entry->state);
    if (entry->state.asked_ms < mirror->revision) { /* New settings may include other images. */
        entry->state.asked_ms = mirror->revision;
    }
    /* The pulls of a check are known only at its end, so with a budget, start one at a time. */
    entry->is_idle = (entry->settings.budget > 0 && syncs_of(turn->mirrors, entry->name) > 0) ||
                     !remote_is_awake(&turn->txn, entry->settings.remote);
    turn->n++;
}

static int compare_name(const void *key, const void *item)
{
    return bytes_compare(*(const struct bytes *)key,
                         bytes_of_string(((const struct planned *)item)->name));
}

/* True if this member is responsible for the repository. */
static bool is_mine(const struct turn *turn, const struct mirrored *record)
{
    bool is_list = bytes_equal_string(record->repository, MIRROR_LIST);

    return keeps_repository(turn->mirrors->worker, turn->log,
                            is_list ? record->mirror : record->repository);
}

static bool is_being_synced(const struct mirrors *mirrors, const struct planned *entry,
                            struct bytes repository)
{
    LIST_FOR_EACH (item, &mirrors->syncs) {
        const struct sync_plan *plan = sync_plan_of(sync_of_link(item));

        if (strcmp(plan->mirror, entry->name) == 0 &&
            bytes_equal_string(repository, plan->repository)) {
            return true;
        }
    }
    return false;
}

/* Returns the pulls that one sync may make. A mirror's configured pull budget applies to all
 * members together, and they do not know of each other's syncs. So one sync uses at most the
 * remaining budget divided by the number of members of this site, but may make one pull while any
 * is left. */
static uint64_t share_of_pulls(const struct turn *turn, const struct planned *entry)
{
    uint64_t left = mirror_pulls_left(&entry->state, &entry->settings, turn->now_ms);
    uint64_t members[PEERS_MAX];
    size_t n = peers_of_site(turn->mirrors->worker->peers, members);

    return left == UINT64_MAX || left == 0 || n == 0 ? left : left < n ? 1 : left / n;
}

static void consider(struct turn *turn, const struct mirrored *record)
{
    struct planned *entry =
        bsearch(&record->mirror, turn->entries, turn->n, sizeof *entry, compare_name);
    uint64_t due_ms;

    if (entry == NULL || entry->is_idle) {
        return;
    }
    due_ms = next_sync_ms(&entry->settings, &entry->state, record);
    if (due_ms > turn->now_ms || (entry->plan.repository[0] != '\0' && due_ms >= entry->due_ms) ||
        !is_mine(turn, record) || is_being_synced(turn->mirrors, entry, record->repository)) {
        return;
    }
    entry->due_ms = due_ms;
    entry->plan =
        (struct sync_plan){.revision = entry->revision,
                           .now_ms = turn->now_ms,
                           .pulls = share_of_pulls(turn, entry),
                           .is_whole = next_sync_is_whole(&entry->state, record, turn->now_ms)};
    memcpy(entry->plan.mirror, entry->name, sizeof entry->plan.mirror);
    snprintf(entry->plan.repository, sizeof entry->plan.repository, BYTES_FMT,
             BYTES_ARG(record->repository));
}

/* --- turns ------------------------------------------------------------------------------------ */

static void synced_cb(struct sync *, void *data)
{
    struct mirrors *mirrors = data;

    mirrors->n_syncs--;
    if (!mirrors->is_stopping) {
        periodic_after(&mirrors->job, AGAIN_MS);
    }
    periodic_end(&mirrors->job);
}

/* Returns NULL if no repository is due, or no slot is free. */
static struct sync *begin_sync(struct mirrors *mirrors, const struct planned *entry)
{
    return entry->plan.repository[0] != '\0' && mirrors->n_syncs < SYNCS_MAX &&
                   syncs_of_remote(mirrors, entry->settings.remote) < SYNCS_OF_A_REMOTE
               ? sync_start(mirrors->worker, &entry->plan, synced_cb, mirrors)
               : NULL;
}

/* Starts with a different mirror each time, so that a busy one does not hold up the others. Returns
 * the number of checks started. */
static unsigned begin_syncs(struct turn *turn)
{
    struct mirrors *mirrors = turn->mirrors;
    unsigned n = 0;

    for (size_t i = 0; i < turn->n; i++) {
        struct sync *sync = begin_sync(mirrors, &turn->entries[(turn->now_ms + i) % turn->n]);

        if (sync != NULL) {
            list_append(&mirrors->syncs, sync_link(sync));
            mirrors->n_syncs++;
            periodic_begin(&mirrors->job);
            n++;
        }
    }
    return n;
}

static unsigned run_turn(struct mirrors *mirrors, const struct consensus_status *log)
{
    struct turn turn = {.mirrors = mirrors, .now_ms = agreed_stamp_ms(mirrors->worker), .log = log};
    unsigned n = 0;

    catalog_read(mirrors->worker->catalog, &turn.txn);
    if (table_count(&turn.txn, TABLE_MIRRORS) > 0) {
        struct mirror_record mirror;
        struct mirrored record;

        turn.entries = memory_zero_array(MIRRORS_MAX, sizeof *turn.entries);
        MIRROR_FOR_EACH (mirror, &turn.txn) {
            add_mirror(&turn, &mirror);
        }
        MIRRORED_FOR_EACH (record, &turn.txn) {
            consider(&turn, &record);
        }
    }
    catalog_read_end(&turn.txn);
    n = begin_syncs(&turn);
    for (size_t i = 0; i < turn.n; i++) {
        mirror_settings_release(&turn.entries[i].settings);
    }
    free(turn.entries);
    return n;
}

static void tick(struct periodic *job)
{
    struct mirrors *mirrors = container_of(job, struct mirrors, job);
    struct consensus_status status;
    unsigned n = 0;

    control_status(mirrors->worker->control, &status);
    if (status.has_quorum) { /* Otherwise the log could not take the report of a check. */
        n = run_turn(mirrors, &status);
    }
    periodic_after(job, n > 0 ? AGAIN_MS : TURN_MS);
}

/* --- life ------------------------------------------------------------------------------------- */

static void release(struct periodic *job)
{
    free(container_of(job, struct mirrors, job));
}

struct mirrors *mirrors_open(struct worker *worker)
{
    struct mirrors *mirrors = memory_zero(sizeof *mirrors);

    mirrors->worker = worker;
    list_init(&mirrors->syncs);
    periodic_open(&mirrors->job, JOB_MIRRORS, worker, tick, release);
    periodic_after(&mirrors->job, TURN_MS);
    return mirrors;
}

void mirrors_stop(struct mirrors *mirrors)
{
    mirrors->is_stopping = true;
    periodic_pause(&mirrors->job);
    LIST_FOR_EACH (item, &mirrors->syncs) {
        sync_cancel(sync_of_link(item));
    }
}

void mirrors_close(struct mirrors *mirrors, void (*closed_cb)(void *data), void *data)
{
    PRE(mirrors->is_stopping);
    periodic_close(&mirrors->job, closed_cb, data);
}
