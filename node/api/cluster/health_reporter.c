#include "node/api/cluster/health_reporter.h"

#include "base/address.h"
#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/durable.h"
#include "base/error.h"
#include "base/failpoint.h"
#include "base/memory.h"
#include "base/resolver.h"
#include "base/stream/stream.h"
#include "node/api/cluster/client_addresses.h"
#include "node/api/cluster/job_view.h"
#include "node/api/cluster/other_cluster.h"
#include "node/api/cluster/readiness.h"
#include "node/content/content.h"
#include "node/content/repair.h"
#include "node/content/upkeep/upkeep.h"
#include "node/core/control/control.h"
#include "node/core/control/periodic.h"
#include "node/core/control/troubles.h"
#include "node/core/peers/outbound_rules.h"
#include "node/core/peers/peers.h"
#include "node/core/peers/probe.h"
#include "node/core/peers/request.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "raft/consensus.h"
#include "store/blobs/blob_store.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/members.h"
#include "store/catalog/table.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

constexpr unsigned LOOK_MS = 250;
constexpr unsigned PROBE_MS = 2500;
/* A ping costs both ends some milliseconds for TLS. While pings succeed, the probes between them
 * only knock: they open a connection, and close it. */
constexpr unsigned PING_MS = 15000;
/* An answer counts for so long: one probe may time out, if the next is answered at once. */
constexpr unsigned ANSWER_COUNTS_MS = PROBE_MS + PEER_CONNECT_MS + 3 * LOOK_MS;
constexpr unsigned FAILURES_BROKEN = 2;
constexpr unsigned RETRY_MOST_MS = 1000;

/* The probes of one member, which try its ports in turn. It is reached if both ports for members
 * answer. The probes rest while the log has no link to it, which the health check knows. */
struct contact {
    uint64_t member; /* 0: unused. */
    struct health_reporter *reporter;
    uint64_t due_ms, ping_due_ms;
    uint64_t answered_ms;    /* 0: not since the log's link came up. */
    unsigned n_failures;     /* In a row. */
    enum port port;          /* The port of the pending or the next probe. */
    struct link_fault fault; /* The last failure. */
    bool has_tried_all;      /* Until then, the health is unknown. */
    /* One of its addresses for clients must answer. A failure moves on to the next. */
    unsigned client_port; /* From its last ping; 0: unknown. */
    size_t way, n_ways;   /* The address to try, and their number. */
    unsigned n_refusals;  /* Failures in a row. */
    enum { PROBE_NONE, PROBE_PING, PROBE_KNOCK } pending;
    struct peer_request ping;
    struct stream knock;
};

struct health_reporter {
    struct worker *worker;
    struct periodic job;
    struct contact contacts[CONSENSUS_MEMBERS_MAX];
};

/* --- probes ----------------------------------------------------------------------------------- */

static bool is_reached(const struct contact *contact, uint64_t now)
{
    return contact->has_tried_all && now - contact->answered_ms <= ANSWER_COUNTS_MS &&
           contact->n_failures < FAILURES_BROKEN;
}

/* error is NULL after an answer. */
static void probe_done(struct contact *contact, const char *error)
{
    struct periodic *job = &contact->reporter->job;
    uint64_t now = clock_monotonic_ms();
    enum port port = contact->port;

    contact->pending = PROBE_NONE;
    contact->port = error == NULL && port != PORT_CLIENTS ? port + 1 : PORT_DATA;
    if (error != NULL) {
        contact->fault = (struct link_fault){contact->member, port};
        snprintf(contact->fault.error, sizeof contact->fault.error, "%.159s", error);
    }
    if (port == PORT_CLIENTS) {
        contact->n_refusals = error != NULL ? contact->n_refusals + 1 : 0;
        contact->way += error != NULL;
        contact->has_tried_all |= contact->n_refusals != 1; /* One failure may be chance. */
        contact->due_ms = contact->n_refusals == 1 ? now : contact->answered_ms + PROBE_MS;
    } else if (error != NULL) {
        uint64_t pause_ms = (uint64_t)contact->n_failures++ * LOOK_MS;

        contact->due_ms = now + (pause_ms < RETRY_MOST_MS ? pause_ms : RETRY_MOST_MS);
        contact->ping_due_ms = port == PORT_DATA ? 0 : contact->ping_due_ms;
    } else if (port == PORT_LOG) {
        contact->answered_ms = now;
        contact->n_failures = 0;
    }
    if (periodic_end(job)) {
        periodic_soon(job, 0);
    }
}

static void ping_done(struct peer_request *ping, enum error error, const struct reason *why)
{
    struct contact *contact = container_of(ping, struct contact, ping);
    const char *name_end = strstr(why->text, ": "); /* The problem names the member. */
    const char *cause = name_end != NULL ? name_end + 2 : why->text;
    const char *refusal = peer_status(ping) != 204 ? "it refuses this node's requests" : NULL;

    if (error == OK) {
        contact->client_port =
            (unsigned)strtoul(peer_answer_header(ping, CLIENT_PORT_HEADER), NULL, 10);
    }
    probe_done(contact, error != OK ? cause : refusal);
}

static void knock_closed(struct stream *knock, enum error error, const char *text)
{
    struct contact *contact = container_of(knock, struct contact, knock);
    struct reason why;

    if (error != OK && contact->port == PORT_CLIENTS) { /* Only this node knows the address. */
        reason_set(&why, "%s: %s", knock->address, text);
        text = why.text;
    }
    probe_done(contact, error != OK ? text : NULL);
}

/* ERROR_NOT_FOUND: it has no address for clients. */
static enum error find_address(struct worker *worker, struct contact *contact,
                               char out[RESOLVED_MAX], struct reason *why)
{
    char text[MEMBER_ADDRESS_MAX] = "";
    struct sockaddr_storage address;
    struct member_record record;
    struct catalog_txn txn;
    struct resolved ways;

    if (contact->port == PORT_DATA) {
        return peers_address(worker->peers, contact->member, out, why);
    }
    if (contact->port == PORT_LOG) {
        catalog_read(worker->catalog, &txn);
        if (catalog_member(&txn, contact->member, &record) == OK) {
            snprintf(text, sizeof text, BYTES_FMT, BYTES_ARG(record.raft_address));
        }
        catalog_read_end(&txn);
        return resolver_get(text, out, why);
    }
    client_addresses_find(worker->catalog, contact->member, contact->client_port, &ways);
    contact->n_ways = ways.n;
    if (ways.n == 0) {
        return ERROR_NOT_FOUND;
    }
    memcpy(&address, &ways.all[contact->way % ways.n], sizeof ways.all[0]);
    address_format(&address, out);
    return OK;
}

/* Always on a new connection, because a firewall may let the open ones live. A ping's is not kept,
 * or the pool would fill with them. */
static void probe(struct health_reporter *reporter, struct contact *contact, uint64_t now)
{
    static const struct stream_events knock = {.ready = stream_close, .closed = knock_closed};
    static const struct peer_events ping = {.done = ping_done};
    struct reason why = {"its address is not valid"};
    struct worker *worker = reporter->worker;
    char address[RESOLVED_MAX];

    periodic_begin(&reporter->job);
    if (contact->port == PORT_DATA && now >= contact->ping_due_ms) {
        contact->pending = PROBE_PING;
        contact->ping_due_ms = now + PING_MS;
        peer_ping_init(&contact->ping, contact->member, true, &ping);
        peer_request_header(&contact->ping, "Connection", BYTES_LITERAL("close"));
        peer_request_start(worker->peers, &contact->ping);
    } else if (find_address(worker, contact, address, &why) == OK &&
               stream_connect(&contact->knock, &worker->loop, address, NULL, 0, PEER_CONNECT_MS,
                              &knock) == OK) {
        contact->pending = PROBE_KNOCK;
    } else {
        probe_done(contact,
                   contact->port == PORT_CLIENTS && contact->n_ways == 0 ? NULL : why.text);
    }
}

static void add_contact(struct health_reporter *reporter, uint64_t member)
{
    struct contact *unused = NULL;

    for (size_t i = 0; i < CONSENSUS_MEMBERS_MAX; i++) {
        struct contact *contact = &reporter->contacts[i];

        if (contact->member == member) {
            return;
        }
        unused = contact->member == 0 ? contact : unused;
    }
    if (unused != NULL) {
        *unused = (struct contact){.member = member, .reporter = reporter};
    }
}

static void look_at_members(struct health_reporter *reporter, const struct consensus_status *log,
                            struct member_report *report)
{
    uint64_t now = clock_monotonic_ms();
    const struct contact *shut = NULL; /* Its port for clients is closed. */
    bool has_open = false;

    for (size_t i = 0; i < log->n_members; i++) {
        const struct member_status *other = &log->members[i];

        if (other->connected && other->member.id != log->id) {
            add_contact(reporter, other->member.id);
        } else if (other->link_error[0] != '\0') {
            report->fault = (struct link_fault){other->member.id, PORT_LOG};
            memcpy(report->fault.error, other->link_error, sizeof report->fault.error);
        }
    }
    for (size_t i = 0; i < CONSENSUS_MEMBERS_MAX; i++) {
        struct contact *contact = &reporter->contacts[i];

        if (!consensus_is_connected(log, contact->member)) {
            contact->member = contact->pending != PROBE_NONE ? contact->member : 0;
            continue;
        }
        if (contact->pending == PROBE_NONE && now >= contact->due_ms) {
            probe(reporter, contact, now);
        }
        if (is_reached(contact, now)) {
            report->reached[report->n_reached++] = contact->member;
            if (contact->n_ways > 0 && !peers_is_far(reporter->worker->peers, contact->member)) {
                has_open |= contact->n_refusals == 0;
                shut = contact->n_refusals > contact->n_ways ? contact : shut;
            }
        } else if (contact->n_failures >= (contact->answered_ms > 0 ? 1 : FAILURES_BROKEN)) {
            report->troubles |= TROUBLE_PROBE_FAILS;
            if (report->fault.member != 0 && report->fault.port != contact->fault.port) {
                report->troubles |= TROUBLE_PORTS_DIFFER;
            }
            report->fault = contact->fault;
        }
    }
    /* A firewall may admit only the load balancer. So it takes an open port to prove a fault. */
    if (report->fault.member == 0 && shut != NULL && has_open) {
        report->fault = shut->fault;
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
    troubles |= repair.files.is_unchecked ? TROUBLE_BLOBS_UNCHECKED : 0;
    troubles |= repair.files.n_missing > 0 ? TROUBLE_BLOBS_MISSING : 0;
    troubles |= log->has_lost_files || worker->self->lacks_identity_files ? TROUBLE_LOST_FILES : 0;
    troubles |= jobs_have_trouble(log) ? TROUBLE_JOB_FAILS : 0;
    troubles |= log->has_damaged_snapshot ? TROUBLE_BAD_SNAPSHOT : 0;
    troubles |= worker->self->refuses_certificate ? TROUBLE_REFUSES_CERTIFICATE : 0;
    troubles |= readiness_other_cluster(worker->upkeep->readiness)->trouble;
    troubles |= log->states_differ > 0 ? TROUBLE_STATES_DIFFER : 0;
    troubles |= readiness_has_content(worker->upkeep->readiness) ? 0 : TROUBLE_REPAIR_BACKLOG;
    for (size_t i = 0; i < log->n_members; i++) {
        if (log->members[i].has_twin) {
            return troubles | TROUBLE_SEES_CLONE | TROUBLE_ABOUT(log->members[i].member.id);
        }
    }
    return troubles;
}

static void tick(struct periodic *job)
{
    struct health_reporter *reporter = container_of(job, struct health_reporter, job);
    struct member_report report = {.n_reached = 0};
    struct consensus_status log;

    while (FAILPOINT_FAILS("api.health_reporter")) { /* Tests block the first worker this way. */
        uv_sleep(20);
    }
    resolver_refresh();
    outbound_rules_prepare(reporter->worker->catalog);
    control_status(reporter->worker->control, &log);
    report.troubles = own_troubles(reporter->worker, &log);
    look_at_members(reporter, &log, &report);
    control_report(reporter->worker->control, &report);
    periodic_after(job, LOOK_MS);
}

static void release(struct periodic *job)
{
    free(container_of(job, struct health_reporter, job));
}

struct health_reporter *health_reporter_open(struct worker *first)
{
    struct health_reporter *reporter = memory_zero(sizeof *reporter);

    reporter->worker = first;
    periodic_open(&reporter->job, JOB_HEALTH, first, tick, release);
    periodic_after(&reporter->job, 0);
    return reporter;
}

void health_reporter_close(struct health_reporter *reporter, void (*closed_cb)(void *data),
                           void *data)
{
    periodic_close(&reporter->job, closed_cb, data);
    for (size_t i = 0; i < CONSENSUS_MEMBERS_MAX; i++) {
        struct contact *contact = &reporter->contacts[i];

        if (contact->pending == PROBE_PING) {
            peer_cancel(&contact->ping);
        } else if (contact->pending == PROBE_KNOCK) {
            stream_close(&contact->knock);
        }
    }
}
