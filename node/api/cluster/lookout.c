#include "node/api/cluster/lookout.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/durable.h"
#include "base/error.h"
#include "base/memory.h"
#include "node/api/cluster/readiness.h"
#include "node/api/cluster/troubles.h"
#include "node/content/content.h"
#include "node/content/repair.h"
#include "node/content/upkeep/upkeep.h"
#include "node/core/control/control.h"
#include "node/core/peers/peers.h"
#include "node/core/peers/probe.h"
#include "node/core/peers/request.h"
#include "node/core/periodic.h"
#include "node/core/worker.h"
#include "raft/consensus.h"
#include "store/blobs/blob_store.h"

#include <stdlib.h>

#define LOOK_MS  250u
#define PROBE_MS 2500u /* Each costs a TLS handshake at both ends. */
/* An answer counts for so long: one probe may time out, if the next is answered at once. */
#define ANSWER_COUNTS_MS (PROBE_MS + PEER_CONNECT_MS + 3 * LOOK_MS)
#define FAILURES_BROKEN  2u
#define RETRY_MOST_MS    1000u

/* The probes of one member. They rest while the log has no link to it, which the verdict knows. */
struct contact {
    uint64_t member; /* 0: unused. */
    uint64_t due_ms;
    uint64_t answered_ms; /* 0: not since the log's link came up. */
    unsigned n_failures;  /* In a row. */
    bool is_pending;
    struct peer_request ping;
};

struct lookout {
    struct worker *worker;
    struct periodic job;
    struct contact contacts[CONSENSUS_MEMBERS_MAX];
};

/* --- probes ----------------------------------------------------------------------------------- */

static bool is_reached(const struct contact *contact, uint64_t now)
{
    return contact->answered_ms > 0 && now - contact->answered_ms <= ANSWER_COUNTS_MS &&
           contact->n_failures < FAILURES_BROKEN;
}

static void ping_done(struct peer_request *ping, enum error error, const struct reason *why)
{
    struct contact *contact = container_of(ping, struct contact, ping);
    struct lookout *lookout = ping->data;
    uint64_t now = clock_monotonic_ms();
    bool is_news = !is_reached(contact, now);

    (void)why;
    contact->is_pending = false;
    if (error == OK && peer_status(ping) == 204) {
        contact->answered_ms = now;
        contact->n_failures = 0;
        contact->due_ms = now + PROBE_MS;
    } else {
        uint64_t pause_ms = (uint64_t)contact->n_failures++ * LOOK_MS;

        contact->due_ms = now + (pause_ms < RETRY_MOST_MS ? pause_ms : RETRY_MOST_MS);
        is_news = true;
    }
    if (periodic_end(&lookout->job) && is_news) {
        periodic_soon(&lookout->job, 0);
    }
}

/* On a new connection, because a firewall may let the open ones live. It is not kept, or the pool
 * would fill with them. */
static void probe(struct lookout *lookout, struct contact *contact)
{
    static const struct peer_events events = {.done = ping_done};

    peer_ping_init(&contact->ping, contact->member, true, &events);
    peer_request_header(&contact->ping, "Connection", BYTES_LITERAL("close"));
    contact->ping.data = lookout;
    contact->is_pending = true;
    periodic_begin(&lookout->job);
    peer_request_start(lookout->worker->peers, &contact->ping);
}

static void add_contact(struct lookout *lookout, uint64_t member)
{
    struct contact *unused = NULL;

    for (size_t i = 0; i < CONSENSUS_MEMBERS_MAX; i++) {
        struct contact *contact = &lookout->contacts[i];

        if (contact->member == member) {
            return;
        }
        unused = contact->member == 0 ? contact : unused;
    }
    if (unused != NULL) {
        *unused = (struct contact){.member = member};
    }
}

static void look_at_members(struct lookout *lookout, const struct consensus_status *log,
                            struct member_report *report)
{
    uint64_t now = clock_monotonic_ms();

    for (size_t i = 0; i < log->n_members; i++) {
        if (log->members[i].connected && log->members[i].member.id != log->id) {
            add_contact(lookout, log->members[i].member.id);
        }
    }
    for (size_t i = 0; i < CONSENSUS_MEMBERS_MAX; i++) {
        struct contact *contact = &lookout->contacts[i];

        if (!consensus_is_connected(log, contact->member)) {
            contact->member = contact->is_pending ? contact->member : 0;
            continue;
        }
        if (!contact->is_pending && now >= contact->due_ms) {
            probe(lookout, contact);
        }
        if (is_reached(contact, now)) {
            report->reached[report->n_reached++] = contact->member;
        } else if (contact->n_failures >= (contact->answered_ms > 0 ? 1 : FAILURES_BROKEN)) {
            report->troubles |= TROUBLE_PROBE_FAILS;
        }
    }
}

/* --- the job ---------------------------------------------------------------------------------- */

static uint64_t own_troubles(struct worker *worker, const struct consensus_status *log)
{
    struct blob_store_space space;
    struct repair_status repair;
    uint64_t troubles = 0;

    repair_status(worker->content->repair, &repair);
    blob_store_space(worker->content->blobs, &space);
    troubles |= repair.write_failure.text[0] != '\0' ? TROUBLE_CANNOT_WRITE : 0;
    troubles |= repair.is_full ? TROUBLE_REPAIR_FULL : 0;
    troubles |= space.total_bytes > 0 && space.free_files < DURABLE_FILES_KEPT ? TROUBLE_NO_INODES
                                                                               : 0;
    troubles |= log->states_differ > 0 ? TROUBLE_STATES_DIFFER : 0;
    troubles |= readiness_has_content(worker->upkeep->readiness) ? 0 : TROUBLE_IN_ARREARS;
    for (size_t i = 0; i < log->n_members; i++) {
        if (log->members[i].has_twin) {
            return troubles | TROUBLE_SEES_CLONE | TROUBLE_ABOUT(log->members[i].member.id);
        }
    }
    return troubles;
}

static void tick(struct periodic *job)
{
    struct lookout *lookout = container_of(job, struct lookout, job);
    struct member_report report = {.n_reached = 0};
    struct consensus_status log;

    control_status(lookout->worker->control, &log);
    report.troubles = own_troubles(lookout->worker, &log);
    look_at_members(lookout, &log, &report);
    control_report(lookout->worker->control, &report);
    periodic_after(job, LOOK_MS);
}

static void release(struct periodic *job)
{
    free(container_of(job, struct lookout, job));
}

struct lookout *lookout_open(struct worker *first)
{
    struct lookout *lookout = memory_zero(sizeof *lookout);

    lookout->worker = first;
    periodic_init(&lookout->job, &first->loop, tick, release);
    periodic_after(&lookout->job, 0);
    return lookout;
}

void lookout_close(struct lookout *lookout, void (*closed_cb)(void *data), void *data)
{
    periodic_close(&lookout->job, closed_cb, data);
    for (size_t i = 0; i < CONSENSUS_MEMBERS_MAX; i++) {
        if (lookout->contacts[i].is_pending) {
            peer_cancel(&lookout->contacts[i].ping);
        }
    }
}
