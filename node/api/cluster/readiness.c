#include "node/api/cluster/readiness.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/failpoint.h"
#include "base/log.h"
#include "base/memory.h"
#include "node/api/cluster/cluster_health.h"
#include "node/api/cluster/cluster_view.h"
#include "node/api/cluster/other_cluster.h"
#include "node/api/cluster/reach.h"
#include "node/api/cluster/roll_call.h"
#include "node/content/repair_backlog.h"
#include "node/content/upkeep/upkeep.h"
#include "node/core/control/control.h"
#include "node/core/control/floor.h"
#include "node/core/control/periodic.h"
#include "node/core/control/site_link.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "node/http/error_reason.h"
#include "node/http/exchange.h"
#include "node/http/response.h"
#include "raft/consensus.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/members.h"
#include "store/catalog/table.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

constexpr int LOOK_LOG_MS = 20;
constexpr int LOOK_REACH_MS = 250;
constexpr int LOOK_CONTENT_MS = 1000;
constexpr int LOOK_SAFE_MS = 2000;
/* Members call again at least once a second. Until then, a silent one may well be running. */
constexpr unsigned HEAR_MS = 1250;
/* Longer than a cache of names keeps an old address: 30 seconds in Kubernetes. */
constexpr unsigned REACH_PATIENCE_MS = 45000;
constexpr unsigned STAND_IN_MS = 10000;
constexpr unsigned COMPLAIN_MS = 30000;
constexpr unsigned COMPLAIN_OF_FLOOR_MS = 3000; /* This wait does not end by itself. */
constexpr unsigned COMPLAIN_AGAIN_MS = 300000;

#define READY       "ready"
#define LOOKING     "checking for content that this node is missing"
#define STANDING_IN "ready for now, although this node is missing content"

enum stage { STAGE_STARTED, STAGE_READY, STAGE_SAFE };

/* The kinds of reasons why a node waits. Within a kind, the text changes with counts and names. */
enum wait {
    WAIT_NONE,
    WAIT_DISK,
    WAIT_QUORUM,
    WAIT_LOG,
    WAIT_FLOOR,
    WAIT_CHECK,
    WAIT_REACH,
    WAIT_VOTE,
    WAIT_LINKS,
    WAIT_CONTENT,
    WAIT_KINDS
};

/* What was logged in the current stage. */
struct complaints {
    enum wait last;
    uint64_t again_ms[WAIT_KINDS]; /* The monotonic time from which a kind may be logged again. */
};

struct readiness {
    struct worker *worker;
    struct periodic job;
    struct roll_call call;
    struct other_cluster other_cluster;
    struct repair_backlog backlog;
    uint64_t reach_since_ms; /* When it first asked the members; 0: not yet. */
    uint64_t alone_since_ms; /* Since when no other member is safe; 0: one is. */
    uint64_t links_since_ms; /* When it first checked its links; 0: not yet. */
    bool is_past_links;
    enum wait wait; /* The kind of `missing`. */
    struct complaints complaints;
    uv_mutex_t lock; /* For the fields below; the job reads them without it. */
    enum stage stage;
    struct reason missing; /* For the next stage. "": nothing that can be had now. */
};

/* Tests let the failpoint shorten the waits. */
static uint64_t patience(uint64_t ms)
{
    return FAILPOINT_FAILS("readiness.short_times") ? ms / 15 : ms;
}

static enum wait waits_for(enum wait wait, const char *text, struct reason *why)
{
    reason_set(why, "%s", text);
    return wait;
}

/* WAIT_NONE: linearizable reads only wait for entries in progress, or pulls do not need them. */
static enum wait wait_of_log(struct worker *worker, const struct consensus_status *log,
                             struct reason *why)
{
    bool is_below_floor = floor_check(worker, why) != OK;
    uint64_t lag, age_ms;

    if (health_has_bad_disk(log->health) || log->health == HEALTH_WORKER_HANGS) {
        return waits_for(WAIT_DISK, health_text(log->health), why);
    }
    if (!is_below_floor && log->health != HEALTH_STUCK &&
        site_link_allows_stale(worker->site_link, &age_ms)) {
        return WAIT_NONE;
    }
    if (!log->has_quorum) {
        return waits_for(WAIT_QUORUM,
                         "no quorum: too few nodes are reachable, or an election is in progress",
                         why);
    }
    if (log->health == HEALTH_BEHIND || member_is_behind(log, log->id, &lag) ||
        (is_below_floor && log->progress.applied_index < log->progress.last_index)) {
        return waits_for(WAIT_LOG, "catching up with the log", why);
    }
    return is_below_floor ? WAIT_FLOOR : WAIT_NONE;
}

static void publish(struct readiness *readiness, enum stage stage, enum wait wait,
                    const char *missing)
{
    readiness->wait = wait;
    uv_mutex_lock(&readiness->lock);
    readiness->stage = stage;
    snprintf(readiness->missing.text, sizeof readiness->missing.text, "%s", missing);
    uv_mutex_unlock(&readiness->lock);
}

/* --- the stages; each returns the time until its next look ------------------------------------ */

static uint64_t look_at_reach(struct readiness *readiness, const struct consensus_status *log)
{
    uint64_t now = clock_monotonic_ms();
    bool has_heard_all;
    struct reason why;

    readiness->reach_since_ms = readiness->reach_since_ms > 0 ? readiness->reach_since_ms : now;
    has_heard_all = now - readiness->reach_since_ms >= HEAR_MS;
    if (!roll_call_take(&readiness->call)) {
        /* A machine that is off refuses no connection, and a start must not wait for a timeout. */
        if (has_heard_all && !reach_awaits_running(&readiness->call, log)) {
            roll_call_cancel(&readiness->call);
        }
        reach_ask(&readiness->call);
        return LOOK_LOG_MS;
    }
    if (reach_judge(&readiness->call, has_heard_all ? log : NULL, &why) != OK) {
        if (now - readiness->reach_since_ms < patience(REACH_PATIENCE_MS)) {
            publish(readiness, STAGE_STARTED, WAIT_REACH, why.text);
            return LOOK_REACH_MS;
        }
        LOG_WARN("this node has stopped waiting, but uploads through a load balancer may fail: %s",
                 why.text);
        readiness->is_past_links = true;
    }
    publish(readiness, STAGE_READY, WAIT_CHECK, LOOKING);
    readiness->complaints = (struct complaints){.last = WAIT_NONE};
    return 0;
}

/* With a link missing, the stop of a third node could end the quorum, or all pushes of layers. */
static bool waits_for_links(struct readiness *readiness)
{
    uint64_t now = clock_monotonic_ms();
    const struct problem *problem;
    struct cluster_view view;

    if (readiness->is_past_links) {
        return false;
    }
    readiness->links_since_ms = readiness->links_since_ms > 0 ? readiness->links_since_ms : now;
    cluster_view_take(readiness->worker, &view);
    problem = cluster_health_link_problem(&view.health, view.log.id);
    if (problem != NULL && now - readiness->links_since_ms < patience(REACH_PATIENCE_MS)) {
        publish(readiness, STAGE_READY, WAIT_LINKS, problem->text);
        return true;
    }
    if (problem != NULL) {
        LOG_WARN("this node has stopped waiting for its connections: %s", problem->text);
    }
    publish(readiness, STAGE_READY, WAIT_CHECK, LOOKING);
    readiness->is_past_links = true;
    return false;
}

/* Does another member serve? If this one stands in, a junior that only does the same does not
 * count: otherwise each would give way to the other. */
static bool is_relieved(const struct roll_call *call, bool stands_in)
{
    for (size_t i = 0; i < call->n; i++) {
        const struct roll_reply *reply = &call->replies[i];

        if (reply->status == 200 &&
            (!stands_in || i < call->n_senior || strcmp(reply->text.text, READY "\n") == 0)) {
            return true;
        }
    }
    return false;
}

/* If all nodes lack content, one of them must serve while they fetch it. The others stay unsafe, so
 * that none is stopped. Members wait longer the later they joined, so that only one steps in. One
 * that serves goes on until it knows of another. */
static bool must_stand_in(struct readiness *readiness)
{
    struct roll_call *call = &readiness->call;
    bool stands_in = readiness->missing.text[0] == '\0';
    uint64_t now = clock_monotonic_ms();

    if (roll_call_take(call)) {
        if (is_relieved(call, stands_in)) {
            readiness->alone_since_ms = 0;
            stands_in = false;
        } else if (readiness->alone_since_ms == 0) {
            readiness->alone_since_ms = now;
        }
    }
    roll_call_start(call, "/readyz?safe=true");
    return stands_in ||
           (readiness->alone_since_ms > 0 &&
            now - readiness->alone_since_ms >= patience(STAND_IN_MS) * (call->n_senior + 1));
}

/* Storage nodes and standby members stay learners, so only a member that is to vote waits for that.
 */
static bool waits_for_vote(struct worker *worker, const struct consensus_status *log)
{
    struct member_record self;
    struct catalog_txn txn;
    bool stays_learner;

    if (log->role != ROLE_LEARNER) {
        return false;
    }
    catalog_read(worker->catalog, &txn);
    stays_learner = catalog_member(&txn, log->id, &self) == OK && !member_should_vote(&self.labels);
    catalog_read_end(&txn);
    return !stays_learner;
}

static uint64_t look_at_content(struct readiness *readiness, const struct consensus_status *log)
{
    struct reason why;

    if (waits_for_vote(readiness->worker, log)) {
        publish(readiness, STAGE_READY, WAIT_VOTE, "this node is not a voter yet");
        return LOOK_REACH_MS;
    }
    if (waits_for_links(readiness)) {
        return LOOK_REACH_MS;
    }
    switch (repair_backlog_look(&readiness->backlog, log, &why)) {
    case REPAIR_BACKLOG_UNKNOWN:
        return LOOK_LOG_MS;
    case REPAIR_BACKLOG_LOOKING:
        publish(readiness, STAGE_READY, WAIT_CHECK, must_stand_in(readiness) ? "" : why.text);
        return LOOK_REACH_MS;
    case REPAIR_BACKLOG_COMING:
        publish(readiness, STAGE_READY, WAIT_CONTENT, must_stand_in(readiness) ? "" : why.text);
        break;
    case REPAIR_BACKLOG_OUT_OF_REACH:
        (void)must_stand_in(readiness); /* No old reply may decide when a holder is back. */
        publish(readiness, STAGE_READY, WAIT_NONE, "");
        break;
    case REPAIR_BACKLOG_STUCK:
        LOG_WARN("this node has stopped waiting, and reports that it is safe: %s", why.text);
        publish(readiness, STAGE_SAFE, WAIT_NONE, "");
        break;
    case REPAIR_BACKLOG_NONE:
        publish(readiness, STAGE_SAFE, WAIT_NONE, "");
        break;
    }
    return LOOK_CONTENT_MS;
}

/* --- the job ---------------------------------------------------------------------------------- */

/* Kubernetes shows only the status of a probe, not its body, so the log tells each change of the
 * reason. Reasons can alternate quickly, so each kind appears at most once in COMPLAIN_AGAIN_MS. */
static void complain(struct readiness *readiness, enum wait wait, const char *missing)
{
    struct complaints *complaints = &readiness->complaints;
    uint64_t now = clock_monotonic_ms();

    if (missing[0] == '\0' || wait == complaints->last || now < complaints->again_ms[wait] ||
        now - readiness->worker->self->started_ms <
            patience(wait == WAIT_FLOOR ? COMPLAIN_OF_FLOOR_MS : COMPLAIN_MS)) {
        return;
    }
    complaints->last = wait;
    complaints->again_ms[wait] = now + COMPLAIN_AGAIN_MS;
    LOG_WARN("this node is not %s yet: %s", readiness->stage == STAGE_STARTED ? "ready" : "safe",
             missing);
}

static void tick(struct periodic *job)
{
    struct readiness *readiness = container_of(job, struct readiness, job);
    struct consensus_status log;
    uint64_t next_ms = LOOK_LOG_MS;
    struct reason missing;
    enum wait wait;

    control_status(readiness->worker->control, &log);
    other_cluster_tick(&readiness->other_cluster, &log);
    if (readiness->stage == STAGE_SAFE) {
        periodic_after(job, LOOK_SAFE_MS);
        return;
    }
    wait = wait_of_log(readiness->worker, &log, &missing);
    if (wait != WAIT_NONE) {
        complain(readiness, wait, missing.text);
    } else {
        next_ms = readiness->stage == STAGE_STARTED ? look_at_reach(readiness, &log)
                                                    : look_at_content(readiness, &log);
        if (next_ms > 0) {
            complain(readiness, readiness->wait, readiness->missing.text);
        }
    }
    periodic_after(job, next_ms);
}

struct readiness *readiness_open(struct worker *first)
{
    struct readiness *readiness = memory_zero(sizeof *readiness);

    readiness->worker = first;
    CHECK(uv_mutex_init(&readiness->lock) == 0);
    publish(readiness, STAGE_STARTED, WAIT_CHECK,
            "checking whether the other nodes can reach this node");
    periodic_open(&readiness->job, JOB_READINESS, first, tick, NULL);
    roll_call_init(&readiness->call, first, &readiness->job);
    other_cluster_init(&readiness->other_cluster, first, &readiness->job);
    repair_backlog_init(&readiness->backlog, first);
    periodic_after(&readiness->job, 0);
    return readiness;
}

void readiness_close(struct readiness *readiness, void (*closed_cb)(void *data), void *data)
{
    periodic_close(&readiness->job, closed_cb, data);
    roll_call_cancel(&readiness->call);
    other_cluster_cancel(&readiness->other_cluster);
}

void readiness_release(struct readiness *readiness)
{
    if (readiness != NULL) {
        other_cluster_release(&readiness->other_cluster);
        uv_mutex_destroy(&readiness->lock);
        free(readiness);
    }
}

bool readiness_has_content(const struct readiness *readiness)
{
    return readiness->stage == STAGE_SAFE;
}

struct other_cluster *readiness_other_cluster(struct readiness *readiness)
{
    return &readiness->other_cluster;
}

/* --- the answer ------------------------------------------------------------------------------- */

/* out: the answer's line, and its code if the node is not ready. */
static bool has_reached(struct worker *worker, enum stage wanted, struct reason *out)
{
    struct readiness *readiness = worker->upkeep->readiness;
    struct consensus_status log;
    struct reason missing;
    const char *text;
    bool is_good = false, is_stopping = worker->self->is_stopping;

    control_status(worker->control, &log);
    text = is_stopping                                        ? "stopping"
           : wait_of_log(worker, &log, &missing) != WAIT_NONE ? missing.text
                                                              : NULL;
    if (text == NULL && worker->self->awaits_certificate) {
        text = "issuing the certificate for clients";
    }
    uv_mutex_lock(&readiness->lock);
    if (text == NULL) {
        is_good = readiness->stage >= wanted || readiness->missing.text[0] == '\0';
        text = readiness->stage >= wanted ? READY : is_good ? STANDING_IN : readiness->missing.text;
    }
    if (!is_stopping && health_has_bad_disk(log.health)) {
        /* Behind a load balancer, the reader cannot tell whose disk it is. */
        snprintf(out->text, sizeof out->text, "%s: %s", worker->self->name,
                 health_text(log.health));
    } else if (is_stopping || is_good || !other_cluster_warning(&readiness->other_cluster, out)) {
        snprintf(out->text, sizeof out->text, "%s", text);
    }
    out->code = is_stopping || log.has_quorum ? REASON_UNAVAILABLE : REASON_NO_QUORUM;
    uv_mutex_unlock(&readiness->lock);
    return is_good;
}

void readiness_answer(struct exchange *exchange)
{
    struct reason said = {"safe must be true or false"};
    char line[sizeof said.text + 1];
    unsigned status = 400;
    struct bytes safe;

    if (!exchange_query(exchange, "safe", 0, &safe) || bytes_equal_string(safe, "false")) {
        status = has_reached(exchange_worker(exchange), STAGE_READY, &said) ? 200 : 503;
    } else if (bytes_equal_string(safe, "true")) {
        status = has_reached(exchange_worker(exchange), STAGE_SAFE, &said) ? 200 : 503;
    }
    if (status == 503) {
        exchange_set_header(exchange, REASON_HEADER, "%s", reason_code_name(said.code));
    }
    snprintf(line, sizeof line, "%s\n", said.text);
    exchange_answer(exchange, status, "text/plain; charset=utf-8", bytes_of_string(line));
}
