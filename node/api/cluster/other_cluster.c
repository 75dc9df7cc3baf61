#include "node/api/cluster/other_cluster.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/log.h"
#include "node/cluster/data_state.h"
#include "node/core/config.h"
#include "node/core/control/periodic.h"
#include "node/core/control/troubles.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "raft/consensus.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/table.h"

#include <stdio.h>
#include <string.h>

void other_cluster_init(struct other_cluster *search, struct worker *worker, struct periodic *job)
{
    *search = (struct other_cluster){.job = job,
                                     .search_ms = clock_monotonic_ms() + OTHER_CLUSTER_SEARCH_MS};
    roll_call_init(&search->call, worker, job);
    CHECK(uv_mutex_init(&search->lock) == 0);
}

void other_cluster_cancel(struct other_cluster *search)
{
    roll_call_cancel(&search->call);
}

void other_cluster_release(struct other_cluster *search)
{
    uv_mutex_destroy(&search->lock);
}

bool other_cluster_warning(struct other_cluster *search, struct reason *out)
{
    uv_mutex_lock(&search->lock);
    *out = search->warning;
    uv_mutex_unlock(&search->lock);
    return out->text[0] != '\0';
}

/* --- the result ------------------------------------------------------------------------------- */

static void publish(struct other_cluster *search, uint64_t trouble, const struct reason *warning)
{
    if (warning->text[0] != '\0' && strcmp(warning->text, search->warning.text) != 0) {
        LOG_WARN("%s", warning->text);
    }
    search->trouble = trouble;
    uv_mutex_lock(&search->lock);
    search->warning = *warning;
    uv_mutex_unlock(&search->lock);
}

/* The advice is that of the commands on the machine. It names no path, because it is public. */
static void publish_kinship(struct other_cluster *search)
{
    bool is_unrelated = search->kinship == KINSHIP_UNRELATED;
    uint64_t trouble = is_unrelated ? TROUBLE_STRANDED : TROUBLE_SHUT_OUT;
    struct data_state data_state = {.directory = "DIR"};
    struct reason finding, warning;

    reason_set(&finding, "%s is %s the address of %s", search->call.worker->self->name,
               is_unrelated ? "stranded: an unrelated cluster runs at"
                            : "shut out: its cluster has gone on without it, at",
               search->name);
    data_state_exclude(&data_state, is_unrelated ? EXCLUSION_STRANDED : EXCLUSION_SHUT_OUT,
                       finding.text);
    (void)data_state_fail(&data_state, INSTALLED_CONFIG, &warning);
    publish(search, search->are_most_foreign ? trouble : 0, &warning);
}

/* --- asking the foreign nodes ----------------------------------------------------------------- */

static void ask_work(uv_work_t *work)
{
    struct other_cluster *search = container_of(work, struct other_cluster, work);
    const struct self *self = search->call.worker->self;

    search->kinship = kinship_ask(self->config->data_dir, self->cluster,
                                  (const char (*)[80])search->addresses, search->n_foreign, NULL);
}

static void ask_work_cb(uv_work_t *work, int status)
{
    struct other_cluster *search = container_of(work, struct other_cluster, work);

    CHECK(status == 0);
    PRE(search->step == OTHER_CLUSTER_ASKING);
    search->step = OTHER_CLUSTER_IDLE;
    if (search->kinship != KINSHIP_UNKNOWN) {
        publish_kinship(search);
    }
    (void)periodic_end(search->job);
}

/* --- finding them ----------------------------------------------------------------------------- */

static bool is_foreign(const struct roll_call *call, uint64_t member)
{
    for (size_t i = 0; i < call->n; i++) {
        if (call->replies[i].member == member) {
            return call->replies[i].is_foreign;
        }
    }
    return false;
}

/* Returns true if the voters that this node can still trust are too few for a quorum. */
static bool are_most_foreign(const struct roll_call *call, const struct consensus_status *log)
{
    size_t n_voters = 0, n_foreign = 0;

    for (size_t i = 0; i < log->n_members; i++) {
        bool is_voter = log->members[i].role == MEMBER_VOTER;

        n_voters += is_voter;
        n_foreign += is_voter && is_foreign(call, log->members[i].member.id);
    }
    return n_foreign > 0 && n_voters - n_foreign <= n_voters / 2;
}

static void list_foreign(struct other_cluster *search)
{
    struct member_record member;
    struct catalog_txn txn;

    search->n_foreign = 0;
    catalog_read(search->call.worker->catalog, &txn);
    MEMBER_FOR_EACH (member, &txn) {
        if (!is_foreign(&search->call, member.id)) {
            continue;
        }
        if (search->n_foreign == 0) {
            snprintf(search->name, sizeof search->name, BYTES_FMT, BYTES_ARG(member.name));
        }
        snprintf(search->addresses[search->n_foreign++], sizeof search->addresses[0], BYTES_FMT,
                 BYTES_ARG(member.data_address));
    }
    catalog_read_end(&txn);
}

static void take_replies(struct other_cluster *search, const struct consensus_status *log)
{
    list_foreign(search);
    search->search_ms = clock_monotonic_ms() + OTHER_CLUSTER_SEARCH_MS;
    if (log->has_quorum || search->n_foreign == 0) {
        search->step = OTHER_CLUSTER_IDLE;
        publish(search, 0, &(struct reason){""});
        return;
    }
    search->step = OTHER_CLUSTER_ASKING;
    search->are_most_foreign = are_most_foreign(&search->call, log);
    periodic_begin(search->job);
    CHECK(uv_queue_work(&search->call.worker->loop, &search->work, ask_work, ask_work_cb) == 0);
}

void other_cluster_tick(struct other_cluster *search, const struct consensus_status *log)
{
    uint64_t now_ms = clock_monotonic_ms();

    if (search->step == OTHER_CLUSTER_CALLING && roll_call_take(&search->call)) {
        take_replies(search, log);
    } else if (log->has_quorum) {
        roll_call_cancel(&search->call);
        search->search_ms = now_ms + OTHER_CLUSTER_SEARCH_MS;
        publish(search, 0, &(struct reason){""});
    } else if (search->step == OTHER_CLUSTER_IDLE && now_ms >= search->search_ms) {
        search->step = OTHER_CLUSTER_CALLING;
        roll_call_start(&search->call, "/internal/v1/ping");
    }
}
