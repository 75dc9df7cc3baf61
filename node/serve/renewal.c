#include "node/serve/renewal.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/log.h"
#include "base/mailbox.h"
#include "base/memory.h"
#include "base/tls/tls.h"
#include "base/tls/tls_authority.h"
#include "base/tls/tls_clock.h"
#include "base/tls/tls_context.h"
#include "node/cluster/files.h"
#include "node/cluster/tls_identity.h"
#include "node/core/client_tls.h"
#include "node/core/config_tls.h"
#include "node/core/peers/peers.h"
#include "node/core/worker.h"
#include "node/serve/ordered.h"
#include "node/serve/private.h"
#include "node/serve/reload.h"
#include "raft/consensus.h"
#include "store/catalog/access/authorities.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/level.h"
#include "store/catalog/members.h"
#include "store/catalog/table.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

constexpr int TICK_MS = 2000;
/* After a join or a rebuild of the catalog, the node finds its ACME certificate only while it
 * catches up. Clients reject the node until then, so it looks this often. */
constexpr int LACKING_TICK_MS = 20;
constexpr int AGAIN_MS = 60000; /* After a failure, for example with a full disk. */
/* How long one attempt waits for a leader, and the pause before the next. */
constexpr int PROPOSE_MS = 5000;
constexpr uint64_t WARN_MS = 24 * 3600 * 1000;
constexpr unsigned PEM_MAX = 64 * 1024;

/* --- new TLS identity ------------------------------------------------------------------------- */

struct renewal_work {
    uv_work_t work;
    struct node *node;
    uint64_t now_ms; /* From time_for_renewal(). */
    struct cluster_cas cas;
    struct tls_identity tls_identity;
    struct tls_context *peer, *greet;
    enum error error;
    struct reason why;
};

/* Returns the time that decides whether this member's certificate is due, and that dates the next
 * one.
 *
 * Without a quorum, a node has two estimates of the time: its machine's clock, and the last agreed
 * time plus the time since then (tls_clock_ms()). To decide when to renew, it uses whichever
 * estimate is further ahead. The estimate from the agreed time stands still while the machine is
 * suspended, and misses a correction of all clocks. If the node relied on that estimate alone, its
 * certificate could expire unnoticed, and the node could not connect to learn the time.
 *
 * The later of both clocks is safe whichever is right: members accept a certificate that begins in
 * the future, and it is replaced once there is a quorum. The certificates of others are still
 * checked with tls_clock_ms(), so that a wrong machine clock cuts no link. */
static uint64_t time_for_renewal(bool has_quorum)
{
    uint64_t agreed_ms = tls_clock_ms(), machine_ms = clock_wall_ms();

    return has_quorum || agreed_ms > machine_ms ? agreed_ms : machine_ms;
}

/* NULL: no renewal is due. */
static struct renewal_work *work_new(struct node *node, bool has_quorum)
{
    struct renewal_work *work = memory_zero(sizeof *work);
    struct catalog_txn txn;
    enum error error;

    work->node = node;
    work->now_ms = time_for_renewal(has_quorum);
    tls_identity_init(&work->tls_identity);
    catalog_read(node->catalog, &txn);
    error = cluster_cas_read(&txn, &work->cas);
    catalog_read_end(&txn);
    if (error == OK && tls_identity_is_due(node->files, &work->cas, work->now_ms)) {
        return work;
    }
    cluster_cas_release(&work->cas);
    tls_identity_release(&work->tls_identity);
    free(work);
    return NULL;
}

/* Runs on any thread: only work_take() changes the fields of the node that it reads. */
static void work_do(struct renewal_work *work)
{
    const struct cluster_files *files = work->node->files;
    const char *cluster = files->identity.cluster;

    work->error =
        tls_identity_make(files, &work->cas, work->now_ms, &work->tls_identity, &work->why);
    if (work->error == OK) {
        work->error =
            tls_identity_context(&work->tls_identity, cluster, TLS_PEER, &work->peer, &work->why);
    }
    if (work->error == OK) {
        work->error = tls_identity_context(&work->tls_identity, cluster, TLS_PEER_GREET,
                                           &work->greet, &work->why);
    }
    if (work->error == OK) {
        work->error = tls_identity_write(files, &work->tls_identity, &work->why);
    }
}

/* --- the workers' requests to peers ----------------------------------------------------------- */

struct delivery {
    struct task task;
    struct worker *worker;
    struct tls_identity tls_identity;
};

static void delivery_run(struct task *task)
{
    struct delivery *delivery = container_of(task, struct delivery, task);

    peers_renew(delivery->worker->peers, buffer_view(&delivery->tls_identity.certificate),
                buffer_view(&delivery->tls_identity.key), buffer_view(&delivery->tls_identity.ca));
    tls_identity_release(&delivery->tls_identity);
    free(delivery);
}

static void deliver(struct worker *worker, const struct cluster_files *files)
{
    struct delivery *delivery = memory_zero(sizeof *delivery);

    delivery->worker = worker;
    delivery->task.run = delivery_run;
    tls_identity_init(&delivery->tls_identity);
    buffer_append(&delivery->tls_identity.certificate, buffer_view(&files->certificate));
    buffer_append(&delivery->tls_identity.key, buffer_view(&files->key));
    buffer_append(&delivery->tls_identity.ca, buffer_view(&files->ca));
    mailbox_post(&worker->mailbox, &delivery->task);
}

/* --- using them ------------------------------------------------------------------------------- */

static void swap(struct buffer *one, struct buffer *other)
{
    const struct buffer kept = *one;

    *one = *other;
    *other = kept;
}

static void log_renewal(const struct cluster_files *files)
{
    struct tls_period period;
    char text[CLOCK_TEXT_MAX];

    if (tls_certificate_period(buffer_view(&files->certificate), &period, NULL) == OK) {
        clock_format((uint64_t)period.ends_s * 1000, text);
        LOG_INFO("this node has a new peer certificate, which is valid until %s", text);
    }
}

static void work_take(struct renewal_work *work)
{
    struct node *node = work->node;
    struct cluster_files *files = node->files;

    swap(&files->key, &work->tls_identity.key);
    swap(&files->certificate, &work->tls_identity.certificate);
    swap(&files->ca, &work->tls_identity.ca);
    tls_context_renew(node->peer_tls, work->peer);
    tls_context_renew(node->greet_tls, work->greet);
    work->peer = work->greet = NULL;
    /* A stopping node opens no more connections that matter, and its workers may have ended. */
    for (unsigned i = 0; i < node->n_workers && !node->self.is_stopping; i++) {
        deliver(&node->workers[i], files);
    }
    log_renewal(files);
}

/* True: the new TLS identity is in use. */
static bool work_end(struct renewal_work *work)
{
    bool is_done = work->error == OK;

    if (is_done) {
        work_take(work);
    } else {
        LOG_ERROR("this node's peer certificate could not be renewed: %s", work->why.text);
    }
    tls_context_release(work->peer);
    tls_context_release(work->greet);
    cluster_cas_release(&work->cas);
    tls_identity_release(&work->tls_identity);
    free(work);
    return is_done;
}

void renewal_at_start(struct node *node)
{
    struct renewal_work *work = work_new(node, false);

    if (work != NULL) {
        work_do(work);
        (void)work_end(work);
    }
}

static void work_cb(uv_work_t *request)
{
    work_do(container_of(request, struct renewal_work, work));
}

static void work_done_cb(uv_work_t *request, int status)
{
    struct renewal_work *work = container_of(request, struct renewal_work, work);
    struct renewal *renewal = &work->node->renewal;

    CHECK(status == 0);
    renewal->work = NULL;
    renewal->work_after_ms = clock_monotonic_ms() + (work_end(work) ? TICK_MS : AGAIN_MS);
}

static void renew(struct renewal *renewal, bool has_quorum)
{
    renewal->work = work_new(renewal->node, has_quorum);
    if (renewal->work != NULL) {
        CHECK(uv_queue_work(&renewal->node->loop, &renewal->work->work, work_cb, work_done_cb) ==
              0);
    }
}

/* --- reporting to the log --------------------------------------------------------------------- */

static void proposed_cb(struct proposal *proposal, enum error error, uint64_t index,
                        struct bytes result)
{
    struct renewal *renewal = proposal->data;
    uint64_t wait_ms = PROPOSE_MS;
    struct command_result decoded;

    (void)index;
    renewal->is_proposing = false;
    if (error == OK && command_result_read(result, &decoded) == OK && decoded.error != OK) {
        LOG_WARN("about certificates: %s", decoded.why.text);
        wait_ms = AGAIN_MS;
    }
    renewal->propose_after_ms = clock_monotonic_ms() + wait_ms;
}

static void propose(struct renewal *renewal, const struct buffer *command)
{
    CHECK(buffer_status(command) == OK);
    renewal->is_proposing = true;
    renewal->proposal.data = renewal;
    consensus_propose(renewal->node->consensus, &renewal->proposal, buffer_view(command),
                      PROPOSE_MS, proposed_cb);
}

static struct certificate_times times_of(struct tls_context *context)
{
    struct tls_period period = {0, 0};

    if (context != NULL) {
        tls_context_period(context, &period);
    }
    return (struct certificate_times){period.begins_s > 0 ? (uint64_t)period.begins_s : 0,
                                      period.ends_s > 0 ? (uint64_t)period.ends_s : 0};
}

/* This member's certificates, to be announced to the others. */
static void own_certificates(const struct node *node, const struct cluster_cas *cas,
                             struct member_certificates *out)
{
    const struct cluster_files *files = node->files;
    /* Nobody needs to watch over a certificate that the node issues to itself. */
    bool is_given = !node->lacks_certificate && config_has_certificate(reload_config(node));

    *out = (struct member_certificates){.peers = times_of(node->peer_tls),
                                        .clients = times_of(is_given ? node->client_tls : NULL)};
    /* Otherwise ca stays zero: the certificate is from a former CA. */
    if (tls_check_identity(buffer_view(&files->certificate), buffer_view(&files->key),
                           buffer_view(&cas->certificate), NULL) == OK) {
        ca_identify(buffer_view(&cas->certificate), out->ca);
    }
}

static bool is_same(const struct certificate_times *one, const struct certificate_times *other)
{
    return one->begins_s == other->begins_s && one->ends_s == other->ends_s;
}

/* Does own differ from the catalog's record? */
static bool has_changed(struct catalog_txn *txn, uint64_t id, const struct member_certificates *own)
{
    struct member_certificates told;

    return catalog_member_certificates(txn, id, &told) != OK ||
           !is_same(&told.peers, &own->peers) || !is_same(&told.clients, &own->clients) ||
           memcmp(told.ca, own->ca, sizeof told.ca) != 0;
}

static void propose_own(struct renewal *renewal, const struct member_certificates *own,
                        const char *actor)
{
    struct command_id id;
    struct buffer command;

    command_id_make(&id);
    buffer_init(&command, COMMAND_SIZE_MAX);
    command_member_certificates(&command, &id, bytes_of_string(actor), renewal->node->self.id, own);
    propose(renewal, &command);
    buffer_release(&command);
}

static void propose_ca(struct renewal *renewal, const struct cluster_cas *cas, const char *actor)
{
    struct buffer command, certificate, key, bridge;
    uint8_t present[SHA256_SIZE];
    struct command_id id;
    struct reason why;

    buffer_init(&command, COMMAND_SIZE_MAX);
    buffer_init(&certificate, PEM_MAX);
    buffer_init(&key, PEM_MAX);
    buffer_init(&bridge, PEM_MAX);
    if (tls_make_next_ca(buffer_view(&cas->certificate), buffer_view(&cas->key), &certificate, &key,
                         &bridge, &why) == OK) {
        LOG_INFO("replacing the cluster's internal CA, which is due for renewal");
        command_id_make(&id);
        ca_identify(buffer_view(&cas->certificate), present);
        command_ca_replace(&command, &id, bytes_of_string(actor), present,
                           buffer_view(&certificate), buffer_view(&key), buffer_view(&bridge));
        propose(renewal, &command);
        memory_wipe(command.data, command.size);
        memory_wipe(key.data, key.size);
    } else {
        LOG_ERROR("the cluster's internal CA could not be replaced: %s", why.text);
        renewal->propose_after_ms = clock_monotonic_ms() + AGAIN_MS;
    }
    buffer_release(&bridge);
    buffer_release(&key);
    buffer_release(&certificate);
    buffer_release(&command);
}

static bool ca_is_due(const struct cluster_cas *cas)
{
    struct tls_period period;

    return tls_certificate_period(buffer_view(&cas->certificate), &period, NULL) == OK &&
           (tls_period_left(&period, tls_clock_ms()) < 50 ||
            tls_period_is_ahead(&period, cas->time_ms));
}

/* After a crash, a member starts with the metadata of its newest snapshot. That snapshot may be
 * older than the current CA, and the member could then renew its certificate with the former CA. If
 * `caisson ca forget` had already run, no other node would trust that certificate. A member
 * therefore announces its new certificate only once it has a snapshot with the current CA, which
 * makes `ca forget` wait for that snapshot.
 *
 * Until then, the member repeats that it still needs the former CAs, because a member that does not
 * lead takes a snapshot with the next entry. */
static bool keeps_ca(const struct node *node, const struct cluster_cas *cas,
                     const struct consensus_status *log, struct member_certificates *own)
{
    if (log->progress.snapshot_index >= cas->since) {
        return true;
    }
    (void)!consensus_snapshot(node->consensus);
    memset(own->ca, 0, sizeof own->ca);
    return false;
}

/* Propose what has changed for the catalog, one fact at a time. */
static void tell(struct renewal *renewal, const struct consensus_status *log)
{
    const struct node *node = renewal->node;
    struct member_certificates own;
    struct member_record member;
    struct cluster_cas cas;
    struct catalog_txn txn;
    char actor[80];
    bool is_told = true, is_known;

    snprintf(actor, sizeof actor, "node/%s", node->self.name);
    catalog_read(node->catalog, &txn);
    is_known = cluster_cas_read(&txn, &cas) == OK && catalog_level(&txn) >= LEVEL_FLOOR &&
               catalog_member(&txn, node->self.id, &member) == OK;
    if (is_known) {
        own_certificates(node, &cas, &own);
        is_told = keeps_ca(node, &cas, log, &own) && !has_changed(&txn, node->self.id, &own);
    }
    catalog_read_end(&txn);
    if (!is_told) {
        propose_own(renewal, &own, actor);
    } else if (is_known && log->role == ROLE_LEADER && ca_is_due(&cas)) {
        propose_ca(renewal, &cas, actor);
    }
    cluster_cas_release(&cas);
}

/* --- the timer -------------------------------------------------------------------------------- */

static void tick(struct renewal *renewal, uint64_t now_ms)
{
    struct node *node = renewal->node;
    struct consensus_status log;
    struct reason why;

    consensus_status(node->consensus, &log);
    if (log.has_quorum) {
        tls_clock_set((uint64_t)((int64_t)now_ms + log.clock_offset_ms));
    }
    if (renewal->work == NULL && !node->identity_keeper.is_working &&
        now_ms >= renewal->work_after_ms) {
        renew(renewal, log.has_quorum);
    }
    /* Not while a new TLS identity is being made: it would have to be reported, too. */
    if (!renewal->is_proposing && renewal->work == NULL && log.has_quorum &&
        now_ms >= renewal->propose_after_ms) {
        tell(renewal, &log);
    }
    if (now_ms >= renewal->warn_after_ms &&
        client_tls_has_validity_problem(node->config, node->client_tls, &why)) {
        renewal->warn_after_ms = now_ms + WARN_MS;
        LOG_WARN("%s", why.text);
    }
}

static void timer_cb(uv_timer_t *timer)
{
    struct renewal *renewal = container_of(timer, struct renewal, timer);
    uint64_t now_ms = clock_monotonic_ms();

    ordered_take(renewal->node);
    if (!renewal->node->lacks_certificate || now_ms >= renewal->tick_after_ms) {
        renewal->tick_after_ms = now_ms + TICK_MS;
        tick(renewal, now_ms);
    }
    CHECK(uv_timer_start(timer, timer_cb,
                         renewal->node->lacks_certificate ? LACKING_TICK_MS : TICK_MS, 0) == 0);
}

void renewal_start(struct renewal *renewal, struct node *node)
{
    struct reason why;

    renewal->node = node;
    if (client_tls_has_validity_problem(node->config, node->client_tls, &why)) {
        /* The node has just logged it. */
        renewal->warn_after_ms = clock_monotonic_ms() + WARN_MS;
    }
    CHECK(uv_timer_init(&node->loop, &renewal->timer) == 0);
    renewal->tick_after_ms = clock_monotonic_ms() + TICK_MS;
    CHECK(uv_timer_start(&renewal->timer, timer_cb,
                         node->lacks_certificate ? LACKING_TICK_MS : TICK_MS, 0) == 0);
}

void renewal_stop(struct renewal *renewal)
{
    CHECK(uv_timer_stop(&renewal->timer) == 0);
}

void renewal_close(struct renewal *renewal)
{
    uv_close((uv_handle_t *)&renewal->timer, NULL);
}
