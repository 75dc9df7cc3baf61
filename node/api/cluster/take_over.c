#include "node/api/cluster/take_over.h"

#include "base/assert.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/text/document.h"
#include "node/api/cluster/cluster_view.h"
#include "node/api/cluster/site_view.h"
#include "node/api/operation.h"
#include "node/cluster/fence_notice.h"
#include "node/cluster/fence_sender.h"
#include "node/cluster/survey.h"
#include "node/cluster/take_over.h"
#include "node/cluster/tls_identity.h"
#include "node/core/config.h"
#include "node/core/control/control.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "node/http/dry_run.h"
#include "node/http/exchange.h"
#include "node/http/handler/pool_answer.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/bucket_record.h"
#include "store/catalog/recovery/fence.h"
#include "store/catalog/table.h"

#include <stdio.h>
#include <stdlib.h>

#define PLACE "the take-over"

struct request {
    struct pool_answer job;
    struct take_over take_over;
    struct cluster_cas cas;
    struct site_view site; /* The one that takes over. */
    size_t n_voters;       /* Its members that will vote. */
    char actor[ACTOR_MAX + 1];
};

/* --- in the new cluster ----------------------------------------------------------------------- */

static json_t *unfenced_json(const struct fence_record *fence)
{
    json_t *list = json_array();

    for (size_t i = 0; i < fence->n_targets; i++) {
        json_array_append_new(list,
                              json_pack("{s:o, s:o}", "name", json_of_text(fence->targets[i].name),
                                        "address", json_of_text(fence->targets[i].data_address)));
    }
    return list;
}

void take_over_add_status(struct worker *worker, json_t *cluster)
{
    struct fence_record fence;
    struct catalog_txn txn;

    catalog_read(worker->catalog, &txn);
    if (fence_read_unfenced(worker, &txn, &fence)) {
        json_object_set_new(cluster, "unfenced", unfenced_json(&fence));
        for (size_t i = 0; i < fence.n_targets; i++) {
            cluster_add_warning(
                cluster, "fence",
                json_sprintf(BYTES_FMT " of the old cluster is not fenced yet, and may still serve "
                                       "clients. If it is gone for good, run `caisson site "
                                       "forget " BYTES_FMT "`",
                             BYTES_ARG(fence.targets[i].name), BYTES_ARG(fence.targets[i].name)));
        }
    }
    catalog_read_end(&txn);
}

static bool has_arrived(const struct consensus_status *log, const struct member_record *member)
{
    const struct member_status *status = consensus_find_member(log, member->id);

    return status != NULL && status->connected && status->progress.applied_index > 0 &&
           (status->role == MEMBER_VOTER || !member_should_vote(&member->labels));
}

/* Returns NULL unless this cluster began with a take-over by the site. */
static json_t *done_json(struct worker *worker, struct catalog_txn *txn, struct bytes site)
{
    struct member_record member;
    struct consensus_status log;
    struct fence_record fence;
    json_t *nodes, *absent;

    if (!fence_read_unfenced(worker, txn, &fence) || !bytes_equal(fence.site, site) ||
        fence_notice_is_of_recovery(fence.notice)) {
        return NULL;
    }
    nodes = json_array();
    absent = json_array();
    control_status(worker->control, &log);
    MEMBER_FOR_EACH (member, txn) {
        if (!member.labels.is_standby) {
            json_array_append_new(has_arrived(&log, &member) ? nodes : absent,
                                  json_of_text(member.name));
        }
    }
    return json_pack("{s:s, s:s, s:o, s:o, s:o, s:b}", "state", "done", "cluster",
                     worker->self->cluster, "nodes", nodes, "absent", absent, "unfenced",
                     unfenced_json(&fence), "has_bucket", (int)catalog_has_bucket(txn));
}

/* --- in the old cluster ----------------------------------------------------------------------- */

/* Adds what the survey could not find out, and what the take-over gives up. */
static void add_findings(const struct take_over *take_over, json_t *answer)
{
    json_t *unasked = json_array(), *incomplete = json_array();

    for (size_t i = 0; i < take_over->n_members; i++) {
        if (i >= take_over->n_in_site && take_over->is_absent[i]) {
            json_array_append_new(unasked, json_string(take_over->members[i].name));
        }
        if (i < take_over->n_in_site &&
            json_is_true(json_object_get(take_over->members[i].answer, "lacks_blob_files"))) {
            json_array_append_new(incomplete, json_string(take_over->members[i].name));
        }
    }
    json_object_set_new(answer, "lacking_files", incomplete);
    json_object_set_new(answer, "unasked", unasked);
    json_object_set_new(answer, "given_up",
                        json_of_text_or_null(bytes_of_string(take_over->given_up.text)));
}

static enum error lead(struct pool_answer *job)
{
    struct request *request = container_of(job, struct request, job);
    struct take_over *take_over = &request->take_over;
    enum error error = take_over_lead(take_over, &job->why);
    json_t *nodes, *absent;

    if (error != OK) {
        return error;
    }
    nodes = json_array();
    absent = json_array();
    for (size_t i = 0; i < take_over->n_in_site; i++) {
        json_array_append_new(take_over->is_absent[i] ? absent : nodes,
                              json_string(take_over->members[i].name));
    }
    job->answer = json_pack(
        "{s:s, s:s, s:o, s:o, s:o, s:I}", "state", take_over->has_begun ? "begun" : "possible",
        "founder", take_over->founder, "nodes", nodes, "absent", absent, "site",
        site_view_json(&request->site), "voters", (json_int_t)request->n_voters);
    add_findings(take_over, job->answer);
    return OK;
}

/* Returns how many of the added members vote whenever their site is the active one. */
static size_t add_members(struct take_over *take_over, struct catalog_txn *txn, bool is_standby)
{
    struct member_record member;
    size_t n_voters = 0;

    MEMBER_FOR_EACH (member, txn) {
        if (member.labels.is_standby == is_standby) {
            survey_address(&take_over->members[take_over->n_members++], &member);
            n_voters += !member.labels.is_nonvoting;
        }
    }
    return n_voters;
}

/* It sets job.answer if the take-over is over, and otherwise prepares it. */
static enum error prepare(struct exchange *exchange, struct request *request,
                          const struct sites_view *sites, struct catalog_txn *txn)
{
    struct bytes site = exchange_parameter(exchange, "site");
    struct worker *worker = exchange_worker(exchange);
    struct take_over *take_over = &request->take_over;
    struct reason *why = &request->job.why;
    struct member_record self;

    if (cluster_cas_read(txn, &request->cas) != OK ||
        catalog_member(txn, worker->self->id, &self) != OK) {
        return fail(why, ERROR_UNAVAILABLE,
                    "this node has not caught up with its cluster: try again, or ask another node");
    }
    if (!bytes_equal(member_site(&self.labels), site)) {
        return fail(why, ERROR_CONFLICT,
                    "%s is in the site " BYTES_FMT
                    ": send the command to a node of the site that is to take over, with --server",
                    worker->self->name, BYTES_ARG(member_site(&self.labels)));
    }
    /* A switch-over makes a site the active one before the votes move. If the other site is lost
     * while it still has votes, the active site has no quorum either, and takes over like a standby
     * site. */
    if (!self.labels.is_standby && sites->standby.n_voters == 0) {
        request->job.answer = done_json(worker, txn, site);
        return request->job.answer != NULL
                   ? OK
                   : fail(why, ERROR_CONFLICT,
                          "that site is already the active one. If it has lost most of its nodes "
                          "for good, use `caisson cluster recover`");
    }
    snprintf(request->actor, sizeof request->actor, BYTES_FMT, BYTES_ARG(exchange_actor(exchange)));
    take_over->directory = worker->self->config->data_dir;
    take_over->cluster = worker->self->cluster;
    take_over->cas = &request->cas;
    take_over->actor = request->actor;
    take_over->is_dry_run = exchange_is_dry_run(exchange);
    request->site = self.labels.is_standby ? sites->standby : sites->active;
    request->n_voters = add_members(take_over, txn, self.labels.is_standby);
    take_over->n_in_site = take_over->n_members;
    (void)add_members(take_over, txn, !self.labels.is_standby);
    return OK;
}

static enum error read_force(struct bytes text, bool *is_forced, struct reason *why)
{
    static const char *const allowed[] = {"force", NULL};
    json_t *body = NULL;
    enum error error;

    if (text.size == 0) {
        return OK;
    }
    error = json_parse(text, API_BODY_MAX, &body, why);
    if (error == OK && !json_is_object(body)) {
        error = fail(why, ERROR_INVALID, "the body must be a JSON object");
    }
    error = error != OK ? error : document_check_members(body, PLACE, allowed, NULL, why);
    error = error != OK ? error : document_bool(body, PLACE, "force", is_forced, why);
    json_decref(body);
    return error;
}

static void request_free(void *data)
{
    struct request *request = data;

    member_calls_release(request->take_over.members, MEMBERS_MAX);
    cluster_cas_release(&request->cas);
    free(request);
}

static void body_cb(struct exchange *exchange, struct bytes body)
{
    struct worker *worker = exchange_worker(exchange);
    struct request *request = memory_zero(sizeof *request);
    enum error error = read_force(body, &request->take_over.is_forced, &request->job.why);

    request->job.run = lead;
    exchange_set_data(exchange, request, request_free);
    if (error == OK) {
        struct sites_view sites;
        struct catalog_txn txn;

        sites_view_take(worker, &sites);
        catalog_read(worker->catalog, &txn);
        error = prepare(exchange, request, &sites, &txn);
        catalog_read_end(&txn);
    }
    if (error == OK && request->job.answer == NULL) {
        pool_answer_start(exchange, &request->job);
    } else {
        pool_answer_send(exchange, &request->job, error);
    }
}

static void post_take_over(struct exchange *exchange)
{
    exchange_read_body(exchange, API_BODY_MAX, body_cb);
}

const struct route routes_take_over[] = {
    ROUTE_WITH_DRY_RUN(HTTP_POST_, "/api/v1/sites/{site}/take-over", ACCESS_ADMIN, post_take_over),
    {},
};
