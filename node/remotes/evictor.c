/* Each round checks the images, then proposes evictions if necessary:
 *
 *   WAITING --the interval, or no room--> LOOKING --images to evict---------> PROPOSING
 *      ^                                     |                                  |
 *      +------------- none ------------------+            <--- a full entry ----+
 *
 * Images are evicted, least recently pulled first, because of their age, the size limit of their
 * remote, or a disk so full that pushes would soon be refused. */

#include "node/remotes/evictor.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest_set.h"
#include "base/error.h"
#include "base/log.h"
#include "base/memory.h"
#include "node/content/content.h"
#include "node/core/control/control.h"
#include "node/core/control/periodic.h"
#include "node/core/deletion_time.h"
#include "node/core/log_time.h"
#include "node/core/peers/peers.h"
#include "node/core/worker.h"
#include "node/remotes/private.h"
#include "promotion/retention/deletion.h"
#include "raft/consensus.h"
#include "store/blobs/blob_store.h"
#include "store/catalog/cached/evictions.h"
#include "store/catalog/cached/freeable.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/evictable.h"
#include "store/catalog/content/quota.h"
#include "store/catalog/remotes/known_settings.h"
#include "store/catalog/remotes/remote_settings.h"
#include "store/catalog/remotes/remotes.h"
#include "store/catalog/stamps.h"
#include "store/catalog/table.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

constexpr unsigned LOOK_MS = 60000;
/* Disks fill faster than images grow old. */
constexpr unsigned ROOM_MS = 2000;
/* The space that an eviction frees takes this long to show in the reports of all members. */
constexpr unsigned SETTLE_MS = 15000;
/* It shows sooner on this node's own disk. */
constexpr unsigned SETTLE_HERE_MS = 4000;

struct evictor {
    struct remotes *remotes;
    struct periodic_proposal propose;
    struct eviction *images; /* Room for EVICT_IMAGES_MAX. */
    size_t n;
    uint64_t interval_ms, next_ms, room_ms, settled_ms, settled_here_ms;
    uint64_t freeable;    /* The bytes of all evictable images. */
    uint64_t freeable_ms; /* When to count them again. */
    /* The layers that have asked for room since the last tick, their size, and what to evict. */
    struct digest_set wishes;
    uint64_t wished_bytes, wished_goal;
};

/* --- room ------------------------------------------------------------------------------------- */

/* Free one and a half times the free space mark: the additional half is for uploads that continue
 * meanwhile, and for the next images. content: additional bytes for a large layer. */
static uint64_t lacking(uint64_t free_bytes, uint64_t mark, uint64_t content)
{
    uint64_t wanted = mark + mark / 2 + content;

    return free_bytes < wanted ? wanted - free_bytes : 0;
}

/* How many bytes the fullest disk of this site lacks. Content is spread evenly, so each member
 * frees about as much. A full disk in the standby site must not empty the active site's cache. */
static uint64_t room_wanted(const struct remotes *remotes, const struct consensus_status *log)
{
    struct blob_store_space space;
    uint64_t wanted, other;

    blob_store_space(remotes->home->content->blobs, &space);
    wanted = lacking(space.free_bytes, remotes->free_min, 0);
    for (size_t i = 0; i < log->n_members; i++) {
        const struct member_status *member = &log->members[i];

        if (member->member.id != log->id && member->has_told &&
            !peers_is_far(remotes->home->peers, member->member.id)) {
            other = lacking(member->free_bytes, member->kept_free, 0);
            wanted = other > wanted ? other : wanted;
        }
    }
    return wanted;
}

static uint64_t freeable_bytes(struct evictor *evictor)
{
    struct worker *home = evictor->remotes->home;
    uint64_t now_ms = agreed_time_ms(home);
    struct remote_record remote;
    struct catalog_txn txn;

    if (clock_monotonic_ms() < evictor->freeable_ms) {
        return evictor->freeable;
    }
    evictor->freeable = 0;
    evictor->freeable_ms = clock_monotonic_ms() + ROOM_MS;
    catalog_read(home->catalog, &txn);
    REMOTE_FOR_EACH (remote, &txn) {
        char glob[REMOTE_NAME_MAX + sizeof "/**"];

        snprintf(glob, sizeof glob, BYTES_FMT "/**", BYTES_ARG(remote.name));
        evictor->freeable += freeable_usage(&txn, bytes_of_string(glob), NULL, now_ms).bytes;
    }
    catalog_read_end(&txn);
    return evictor->freeable;
}

bool evictor_make_room(struct evictor *evictor, const struct room_wish *wish)
{
    struct worker *home = evictor->remotes->home;
    uint64_t members[PEERS_MAX], goal;
    struct blob_store_space space;
    size_t n;

    PRE(wish->copies > 0);
    if (digest_set_has(&evictor->wishes, &wish->digest)) {
        return true;
    }
    n = peers_of_site(home->peers, members);
    blob_store_space(home->content->blobs, &space);
    goal = lacking(space.free_bytes, evictor->remotes->free_min,
                   wish->size + wish->coming + evictor->wished_bytes);
    if (n > wish->copies) { /* This disk has only a part of the images. */
        goal = goal / wish->copies * n;
    }
    if (goal > freeable_bytes(evictor) / 2) {
        /* Until its space shows, an eviction makes the cache look too small. */
        return clock_monotonic_ms() < evictor->settled_here_ms;
    }
    (void)digest_set_add(&evictor->wishes, &wish->digest);
    evictor->wished_bytes += wish->size;
    evictor->wished_goal = goal;
    return goal > 0;
}

/* --- choosing --------------------------------------------------------------------------------- */

static bool may_age_out(void *data, struct bytes repository, const struct digest *digest)
{
    return deletion_decide(data, repository, BYTES_NONE, digest, NULL).reason == KEEP_REASON_NONE;
}

static void choose_by_settings(struct evictor *evictor, struct catalog_txn *txn, uint64_t now_ms)
{
    struct deletion deletion = {.txn = txn,
                                .deleter = DELETER_UNUSED,
                                .mode = DELETION_AUTOMATIC,
                                .now_ms = deletion_time_ms(evictor->remotes->home)};
    struct remote_record remote;

    REMOTE_FOR_EACH (remote, txn) {
        const struct remote_settings *settings = known_settings(remote.settings, NULL);
        struct eviction_goal goal = {
            .now_ms = now_ms, .may_age_out = may_age_out, .data = &deletion};
        struct usage usage;

        if (settings == NULL || remote.is_ending) {
            continue;
        }
        catalog_remote_usage(txn, remote.name, &usage);
        if (settings->unused_ms < deletion.now_ms) { /* There is an age limit. */
            goal.before_ms = stamp_at(txn, deletion.now_ms - settings->unused_ms);
        }
        if (usage.bytes > settings->max_bytes) {
            goal.bytes = usage.bytes - settings->max_bytes;
        }
        if (goal.before_ms > 0 || goal.bytes > 0) {
            evictor->n += catalog_evictions(txn, remote.name, &goal, evictor->images + evictor->n,
                                            EVICT_IMAGES_MAX - evictor->n);
        }
        if (evictor->n >= EVICT_IMAGES_MAX) {
            break;
        }
    }
    deletion_release(&deletion);
}

static void choose_by_size(struct evictor *evictor, struct catalog_txn *txn, uint64_t bytes)
{
    const struct eviction_goal goal = {.bytes = bytes,
                                       .now_ms = agreed_time_ms(evictor->remotes->home)};

    evictor->n = catalog_evictions(txn, BYTES_NONE, &goal, evictor->images, EVICT_IMAGES_MAX);
    evictor->settled_ms = clock_monotonic_ms() + SETTLE_MS;
    evictor->settled_here_ms = clock_monotonic_ms() + (evictor->n > 0 ? SETTLE_HERE_MS : 0);
}

static void choose_as_leader(struct evictor *evictor, struct catalog_txn *txn,
                             const struct consensus_status *log)
{
    uint64_t bytes = room_wanted(evictor->remotes, log);

    choose_by_settings(evictor, txn, agreed_time_ms(evictor->remotes->home));
    if (evictor->n == 0 && bytes > 0 && clock_monotonic_ms() >= evictor->settled_ms) {
        choose_by_size(evictor, txn, bytes);
    }
}

/* --- proposing -------------------------------------------------------------------------------- */

static void proposed_cb(struct periodic_proposal *propose, enum error error,
                        const struct command_result *answer)
{
    struct evictor *evictor = container_of(propose, struct evictor, propose);
    struct remotes *remotes = evictor->remotes;
    struct evict_result result = {.images = 0};

    if (error == OK && answer->error == OK && evict_result_read(answer->body, &result) == OK &&
        result.images > 0) {
        LOG_INFO("evicted %" PRIu64 " least recently pulled images of remotes, %" PRIu64 " bytes",
                 result.images, result.bytes);
        atomic_fetch_add(&remotes->evicted, result.images);
        atomic_fetch_add(&remotes->evicted_bytes, result.bytes);
        if (evictor->n == EVICT_IMAGES_MAX) {
            evictor->next_ms = 0; /* More images may be due. */
        }
    }
}

/* Is it time, and is this the leader? */
static bool is_due(struct evictor *evictor, struct consensus_status *log)
{
    const struct remotes *remotes = evictor->remotes;
    uint64_t now = clock_monotonic_ms();
    bool is_scheduled = now >= evictor->next_ms;

    if (!is_scheduled && now < evictor->room_ms) {
        return false;
    }
    evictor->room_ms = now + ROOM_MS;
    evictor->next_ms = is_scheduled ? now + evictor->interval_ms : evictor->next_ms;
    control_status(remotes->home->control, log);
    if (log->role != ROLE_LEADER) {
        return false;
    }
    return is_scheduled || (now >= evictor->settled_ms && room_wanted(remotes, log) > 0);
}

/* Returns the bytes to evict for layers now. Those that still wait repeat their wish. */
static uint64_t take_wishes(struct evictor *evictor)
{
    uint64_t goal = evictor->wished_goal;

    digest_set_release(&evictor->wishes);
    evictor->wished_bytes = evictor->wished_goal = 0;
    return clock_monotonic_ms() >= evictor->settled_here_ms ? goal : 0;
}

void evictor_tick(struct evictor *evictor)
{
    struct remotes *remotes = evictor->remotes;
    uint64_t wished = take_wishes(evictor);
    struct consensus_status log;
    struct catalog_txn txn;

    if (evictor->propose.is_pending || (wished == 0 && !is_due(evictor, &log))) {
        return;
    }
    evictor->n = 0;
    catalog_read(remotes->home->catalog, &txn);
    if (wished > 0) {
        choose_by_size(evictor, &txn, wished);
    } else {
        choose_as_leader(evictor, &txn, &log);
    }
    catalog_read_end(&txn);
    if (evictor->n == 0) {
        return;
    }
    command_remote_evict(periodic_command(&evictor->propose), &evictor->propose.id,
                         BYTES_LITERAL("caisson"), evictor->images, evictor->n);
    periodic_propose(&remotes->job, &evictor->propose, "evict cached images", proposed_cb);
}

/* --- life ------------------------------------------------------------------------------------- */

struct evictor *evictor_open(struct remotes *remotes, uint64_t interval_ms)
{
    struct evictor *evictor = memory_zero(sizeof *evictor);

    evictor->remotes = remotes;
    evictor->interval_ms = interval_ms > 0 ? interval_ms : LOOK_MS;
    evictor->next_ms = clock_monotonic_ms() + evictor->interval_ms;
    evictor->images = memory_zero_array(EVICT_IMAGES_MAX, sizeof *evictor->images);
    return evictor;
}

void evictor_close(struct evictor *evictor)
{
    PRE(!evictor->propose.is_pending);
    digest_set_release(&evictor->wishes);
    free(evictor->images);
    free(evictor);
}
