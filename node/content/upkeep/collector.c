/* The garbage collector: on the leader, a periodic job that proposes to drop unneeded content.
 * It belongs to the first worker; other threads only request a run or read the status, under the
 * lock. At most one proposal is in flight.
 *
 * Each tick checks; while anything is due, one proposal follows another:
 *
 *   IDLE --due--> PROPOSING --a full batch--> (a pause, by the rate) --> PROPOSING
 *     ^               |
 *     +---- fewer ----+    (then unreferenced manifests, as long as there are any)
 *
 * Ended grace periods are due, and so are untagged manifests that nothing refers to. A walk finds
 * these, and continues where it stopped. A failed proposal counts as one that collected nothing. */

#include "node/content/upkeep/collector.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/pack.h"
#include "node/content/upkeep/retention_job.h"
#include "node/content/upkeep/upkeep.h"
#include "node/core/control/control.h"
#include "node/core/control/periodic.h"
#include "node/core/log_time.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "promotion/retention/expire.h"
#include "raft/consensus.h"
#include "store/catalog/backup/backups.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/collection.h"
#include "store/catalog/content/content.h"
#include "store/catalog/content/grace.h"
#include "store/catalog/content/grace_watch.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/retired.h"
#include "store/catalog/content/untagged.h"
#include "store/catalog/keys.h"
#include "store/catalog/stamps.h"
#include "store/catalog/table.h"
#include "store/catalog/untagged_lifetime.h"

#include <inttypes.h>
#include <stdlib.h>

/* Grace periods per entry: while it is applied, all other commands wait. */
#define COLLECT_BATCH     32u
#define CLOCK_MS          500u  /* A new entry's time is noticed within this. */
#define UNTAGGED_SCAN_MAX 1000u /* Manifests examined in one turn of the loop. */
/* Packed references of the manifests in one entry: a few thousand digests, each of which costs
 * apply an update. The last manifest may exceed it. */
#define EXPIRE_BYTES (64u * 1024)

struct collector {
    struct worker *worker;
    uint64_t interval_ms, rate, next_ms;
    struct periodic job;
    struct control_propose propose;
    struct grace_watch graces;
    struct collect_result run; /* Since it was idle. */
    struct table_key untagged; /* The last one examined. */
    uint64_t expired;          /* Manifests expired since it was idle. */
    uint64_t asked_ms;         /* The log's time at the newest request to collect now. */
    bool is_wanted;            /* A grace period that had ended by then is left. */
    uv_mutex_t lock;           /* Guards the fields below. */
    bool is_asked;
    struct collector_status status;
};

/* --- proposing -------------------------------------------------------------------------------- */

static void collector_poll(struct collector *collector);
static bool may_collect(const struct collector *collector);
static bool collector_expire(struct collector *collector, uint64_t by_ms);

static void run_over(struct collector *collector)
{
    uint64_t wait_ms = collector->interval_ms;

    if (collector->expired > 0) {
        LOG_INFO("garbage collection deleted %" PRIu64 " untagged manifests", collector->expired);
    }
    if (collector->run.links + collector->run.blobs > 0) {
        LOG_INFO("garbage collection deleted %" PRIu64 " blobs, %" PRIu64 " bytes, and %" PRIu64
                 " unused repository links",
                 collector->run.blobs, collector->run.bytes, collector->run.links);
    }
    collector->run = (struct collect_result){0};
    collector->expired = 0;
    /* A request stands until the grace period watch confirms the grace periods that were due then:
     * it is a little behind, and after a start far behind. */
    if (collector->is_wanted && wait_ms > CLOCK_MS) {
        wait_ms = CLOCK_MS;
    }
    collector->next_ms = clock_monotonic_ms() + wait_ms;
}

static void collector_add(struct collector *collector, const struct collect_result *result)
{
    collector->run.links += result->links;
    collector->run.blobs += result->blobs;
    collector->run.bytes += result->bytes;
    uv_mutex_lock(&collector->lock);
    collector->status.links += result->links;
    collector->status.blobs += result->blobs;
    collector->status.bytes += result->bytes;
    uv_mutex_unlock(&collector->lock);
}

static void proposed_cb(struct control_propose *request, enum error error,
                        const struct command_result *answer)
{
    struct collector *collector = container_of(request, struct collector, propose);
    struct collect_result result = {0};

    if (error == OK && answer->error == OK && collect_result_read(answer->body, &result) == OK) {
        collector_add(collector, &result);
    }
    if (!periodic_end(&collector->job)) {
        return;
    }
    if (result.graces == COLLECT_BATCH) {
        collector->next_ms = clock_monotonic_ms() + COLLECT_BATCH * 1000 / collector->rate;
        collector_poll(collector);
    } else if (!may_collect(collector) ||
               /* Do this now: on a busy registry, a grace period is due at every check. */
               !collector_expire(collector,
                                 grace_watch_end(&collector->graces, clock_monotonic_ms()))) {
        run_over(collector);
    }
}

static void collector_propose(struct collector *collector, uint64_t by_ms)
{
    struct command_id id;

    PRE(!periodic_is_busy(&collector->job));
    command_id_make(&id);
    buffer_init(&collector->propose.bytes, COMMAND_SIZE_MAX);
    command_collect(&collector->propose.bytes, &id, BYTES_LITERAL("caisson"), by_ms, COLLECT_BATCH);
    periodic_begin(&collector->job);
    control_propose(collector->worker, &collector->propose, proposed_cb);
}

/* --- untagged manifests ----------------------------------------------------------------------- */

/* Find manifests that nothing keeps at by_ms, after *place, and advance that; at the end of the
 * table, to its start. Returns their number. */
static size_t find_expired(struct catalog_txn *txn, uint64_t by_ms, uint64_t safe_ms,
                           struct table_key *place, struct content_name out[COLLECT_BATCH])
{
    size_t n = 0, checked = 0, bytes = 0;
    struct manifest_record manifest;
    struct untagged each;

    UNTAGGED_FOR_EACH (each, txn, table_key_view(place)) {
        /* Images retired by a rule can be restored for days, not just for a grace period. */
        bool is_retired = retired_until(txn, each.repository, &each.digest) != 0;
        uint64_t now_ms = is_retired && safe_ms < by_ms ? safe_ms : by_ms;

        if (catalog_keep_verdict(txn, each.repository, &each.digest, now_ms).reason ==
                KEEP_REASON_NONE &&
            catalog_manifest(txn, each.repository, &each.digest, &manifest) == OK) {
            out[n++] = (struct content_name){each.repository, each.digest};
            bytes += manifest.references.size;
        }
        if (n == COLLECT_BATCH || ++checked == UNTAGGED_SCAN_MAX || bytes >= EXPIRE_BYTES) {
            *place = key_of_name(each.key);
            return n;
        }
    }
    place->size = 0;
    return n;
}

static void expired_cb(struct control_propose *request, enum error error,
                       const struct command_result *answer)
{
    struct collector *collector = container_of(request, struct collector, propose);
    struct unpacker in;
    uint64_t n = 0;

    if (error == OK && answer->error == OK) {
        unpack_start(&in, answer->body);
        n = unpack_uint(&in);
        collector->expired += n;
        uv_mutex_lock(&collector->lock);
        collector->status.manifests += n;
        uv_mutex_unlock(&collector->lock);
    }
    if (!periodic_end(&collector->job)) {
        return;
    }
    if (n == 0) {
        run_over(collector); /* They are still needed after all: do not retry at once. */
    }
    collector_poll(collector);
}

/* Returns true if it proposed to remove some. */
static bool collector_expire(struct collector *collector, uint64_t by_ms)
{
    struct catalog_txn txn;
    uint64_t safe_ms = retention_job_time(collector->worker->upkeep->retention);
    struct content_name names[COLLECT_BATCH];
    struct command_id id;
    size_t n = 0;

    PRE(!periodic_is_busy(&collector->job));
    catalog_read(collector->worker->catalog, &txn);
    if (catalog_has_untagged_lifetime(&txn)) {
        n = find_expired(&txn, by_ms, safe_ms, &collector->untagged, names);
    } else {
        collector->untagged.size = 0;
    }
    if (n > 0) {
        command_id_make(&id);
        buffer_init(&collector->propose.bytes, COMMAND_SIZE_MAX);
        command_manifest_expire(&collector->propose.bytes, &id, BYTES_LITERAL("caisson"), by_ms,
                                names, n);
    }
    catalog_read_end(&txn); /* It owns the names. */
    if (n > 0) {
        periodic_begin(&collector->job);
        control_propose(collector->worker, &collector->propose, expired_cb);
    }
    return n > 0;
}

/* --- checking --------------------------------------------------------------------------------- */

struct due {
    uint64_t now_ms, first_ms, n;
};

/* Count the grace periods that are over at due->now_ms, and note the end of the first of all. */
static void count_due(struct catalog_txn *txn, struct due *due)
{
    struct grace grace;

    GRACE_FOR_EACH(grace, txn)
    {
        if (due->n == 0) {
            due->first_ms = grace.until_ms;
        }
        if (grace.until_ms > due->now_ms || ++due->n == COLLECTOR_DUE_MAX) {
            return;
        }
    }
}

/* Publish this node's status. For the cluster, all nodes show the leader's. */
static void publish_status(struct collector *collector, const struct due *due, uint64_t grace_ms)
{
    uint64_t waits_ms = due->n == 0 ? 0
                                    : grace_watch_wait(&collector->graces, clock_monotonic_ms(),
                                                       grace_ms, due->first_ms);

    /* The watch is always a check or two behind. */
    waits_ms = waits_ms > 2ull * CLOCK_MS ? waits_ms : 0;
    uv_mutex_lock(&collector->lock);
    collector->status.due = due->n;
    collector->status.lag_ms = due->n == 0 ? 0 : due->now_ms - due->first_ms;
    collector->status.waits_ms = waits_ms;
    uv_mutex_unlock(&collector->lock);
    control_note(collector->worker->control, waits_ms);
}

static bool take_asked(struct collector *collector)
{
    bool is_asked;

    uv_mutex_lock(&collector->lock);
    is_asked = collector->is_asked;
    collector->is_asked = false;
    uv_mutex_unlock(&collector->lock);
    return is_asked;
}

/* Returns the time up to which this node would collect ended grace periods. *is_due: there are
 * some. */
static uint64_t poll_due(struct collector *collector, bool *is_due)
{
    struct collection_setting setting;
    struct due due = {.first_ms = UINT64_MAX};
    struct catalog_txn txn;
    uint64_t log_ms, end_ms;
    bool is_held_up;

    catalog_read(collector->worker->catalog, &txn);
    log_ms = catalog_last_stamp(&txn);
    due.now_ms = stamp_now(&txn, agreed_time_ms(collector->worker));
    catalog_collection_setting(&txn, &setting);
    count_due(&txn, &due);
    is_held_up = catalog_backups_until(&txn, due.now_ms) > 0;
    catalog_read_end(&txn);
    grace_watch_poll(&collector->graces, clock_monotonic_ms(), log_ms, due.now_ms,
                     setting.grace_ms);
    end_ms = grace_watch_end(&collector->graces, clock_monotonic_ms());
    publish_status(collector, &due, setting.grace_ms);
    if (take_asked(collector)) {
        collector->asked_ms = due.now_ms;
        collector->next_ms = clock_monotonic_ms();
    }
    collector->is_wanted = due.first_ms <= collector->asked_ms;
    *is_due = due.first_ms <= end_ms && !is_held_up;
    return end_ms;
}

static bool may_collect(const struct collector *collector)
{
    struct consensus_status status;

    control_status(collector->worker->control, &status);
    return status.role == ROLE_LEADER && !collector->worker->self->is_stopping;
}

static void tick(struct periodic *job)
{
    collector_poll(container_of(job, struct collector, job));
}

static void collector_poll(struct collector *collector)
{
    bool is_due;
    uint64_t by_ms = poll_due(collector, &is_due);
    uint64_t now = clock_monotonic_ms(), wait_ms;

    if (!periodic_is_busy(&collector->job) && now >= collector->next_ms) {
        if (!may_collect(collector)) {
            run_over(collector);
        } else if (is_due) {
            collector_propose(collector, by_ms);
        } else if (!collector_expire(collector, by_ms)) {
            run_over(collector);
        }
    }
    wait_ms = collector->next_ms > now ? collector->next_ms - now : CLOCK_MS;
    periodic_after(&collector->job, wait_ms < CLOCK_MS ? wait_ms : CLOCK_MS);
}

/* --- status ----------------------------------------------------------------------------------- */

void collector_start(struct collector *collector)
{
    uv_mutex_lock(&collector->lock);
    collector->is_asked = true;
    uv_mutex_unlock(&collector->lock);
}

void collector_status(struct collector *collector, struct collector_status *out)
{
    uv_mutex_lock(&collector->lock);
    *out = collector->status;
    uv_mutex_unlock(&collector->lock);
}

/* --- life ------------------------------------------------------------------------------------- */

static void release(struct periodic *job)
{
    struct collector *collector = container_of(job, struct collector, job);

    uv_mutex_destroy(&collector->lock);
    free(collector);
}

void collector_open(const struct collector_options *options, struct collector **out)
{
    struct collector *collector = memory_zero(sizeof *collector);

    PRE(options->worker->number == 0);
    PRE(options->rate > 0);
    collector->worker = options->worker;
    collector->interval_ms = options->interval_ms;
    collector->rate = options->rate;
    CHECK(uv_mutex_init(&collector->lock) == 0);
    periodic_init(&collector->job, &options->worker->loop, tick, release);
    periodic_after(&collector->job, CLOCK_MS);
    *out = collector;
}

void collector_close(struct collector *collector, void (*closed_cb)(void *data), void *data)
{
    periodic_close(&collector->job, closed_cb, data);
}
