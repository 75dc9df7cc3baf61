#include "node/serve/take_over.h"

#include "base/assert.h"
#include "base/durable.h"
#include "base/json.h"
#include "base/log.h"
#include "base/log_writer.h"
#include "base/memory.h"
#include "node/cluster/fence_notice.h"
#include "node/cluster/survey.h"
#include "node/cluster/survey_disk.h"
#include "node/cluster/take_over.h"
#include "node/cluster/take_over_plan.h"
#include "node/content/content.h"
#include "node/content/repair.h"
#include "node/core/config.h"
#include "node/core/control/site_link.h"
#include "node/core/process.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/handler/pool_answer.h"
#include "node/http/response.h"
#include "node/serve/node.h"
#include "node/serve/private.h"
#include "raft/consensus.h"
#include "store/catalog/audit/client_change.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/level.h"
#include "store/catalog/members.h"
#include "store/catalog/recovery/fence.h"
#include "store/catalog/table.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

/* For the responses that are on their way to leave before the restart. */
constexpr int RESTART_PAUSE_MS = 200;

struct step {
    struct pool_answer job;
    struct node *node;
    const char *directory, *cluster;
    unsigned cluster_level;
    bool lacks_blob_files;
    json_t *addresses; /* As in the answer to a survey. */
    uint64_t client_change_ms;
    struct buffer text; /* The body. */
    json_t *body;       /* NULL if it is not JSON. */
};

static struct step *step_of(struct pool_answer *job)
{
    return container_of(job, struct step, job);
}

/* An orderly stop would wait for the lost site, and the files are made to survive a crash. */
static void restart(struct pool_answer *job)
{
    struct reason why;

    uv_sleep(RESTART_PAUSE_MS);
    if (step_of(job)->node->self.is_stopping) {
        return;
    }
    LOG_INFO("restarting because of a take-over");
    log_writer_flush();
    if (process_reexec(&why) != OK) {
        fail_stop("%s: start this node again, to continue the take-over", why.text);
    }
}

static enum error end_with_restart(struct step *step, const char *state)
{
    consensus_secede(step->node->consensus);
    step->job.answer = json_pack("{s:s}", "state", state);
    step->job.afterwards = restart;
    return OK;
}

/* --- the steps, which run in the pool --------------------------------------------------------- */

/* A member that has just lost the leader may only be waiting for an election. */
static bool hears_leader(const struct consensus_status *log)
{
    const struct member_status *self = consensus_find_member(log, log->id);

    return log->has_quorum || (self != NULL && self->current_ms_ago < SITE_LINK_CUT_OFF_MS);
}

/* The restart reads the configuration again, which somebody may have edited since the start. */
static enum error check_configuration(const struct config_reader *reader, struct reason *why)
{
    struct config *config = memory_zero(sizeof *config);
    enum error error = reader->read(reader->data, config, why);

    free(config);
    return error;
}

static enum error check_identity(const struct self *self, struct reason *why)
{
    return self->lacks_identity_files ? fail(why, ERROR_NOT_FOUND,
                                             "files of its identity are missing, and it cannot "
                                             "write them again: read its log")
                                      : OK;
}

static void add_readiness(const struct step *step, const struct consensus_status *log,
                          json_t *answer)
{
    char *directory = realpath(step->directory, NULL);
    struct survey_space space;
    struct reason obstacle;

    if (survey_disk_estimate(step->directory, &space, &obstacle) != OK ||
        check_identity(&step->node->self, &obstacle) != OK ||
        check_configuration(step->node->reader, &obstacle) != OK) {
        json_object_set_new(answer, "obstacle", json_of_text(bytes_of_string(obstacle.text)));
    }
    json_object_set_new(answer, "lacks_blob_files", json_boolean(step->lacks_blob_files));
    if (log->has_lost_files || log->has_damaged_snapshot) {
        json_object_set_new(answer, "has_damaged_log", json_true());
    }
    json_object_update_new(
        answer,
        json_pack("{s:o, s:I, s:I, s:I, s:I}", "directory",
                  json_of_text(bytes_of_string(directory != NULL ? directory : step->directory)),
                  "level", (json_int_t)catalog_own_level(step->node->catalog), "cluster_level",
                  (json_int_t)step->cluster_level, "free_bytes", (json_int_t)space.available,
                  "needed_bytes", (json_int_t)space.needed));
    free(directory);
}

static enum error survey(struct pool_answer *job)
{
    const struct step *step = step_of(job);
    struct consensus_status log;
    json_t *plan;
    enum error error = take_over_plan_read(step->directory, step->cluster, &plan, &job->why);

    if (error == OK) {
        consensus_status(step->node->consensus, &log);
        job->answer = json_pack("{s:b, s:I, s:I, s:o*}", "hears_leader",
                                (int)(plan == NULL && hears_leader(&log)), "last_term",
                                (json_int_t)log.last_term, "last_index",
                                (json_int_t)log.progress.last_index, "plan", plan);
        add_readiness(step, &log, job->answer);
        json_object_update_new(
            job->answer,
            json_pack("{s:I, s:I, s:O, s:I}", "members", (json_int_t)log.n_members, "process",
                      (json_int_t)step->node->self.started_ms, "addresses", step->addresses,
                      "client_change_ms", (json_int_t)step->client_change_ms));
    }
    return error;
}

static enum error pledge(struct pool_answer *job)
{
    const struct step *step = step_of(job);
    enum error error =
        take_over_plan_pledge(step->directory, step->cluster, step->body, &job->answer, &job->why);

    if (error == OK) {
        consensus_secede(step->node->consensus);
        LOG_WARN("%s has begun a take-over, so this node follows the active site no more",
                 json_member_string(job->answer, "actor"));
    }
    return error;
}

static enum error decide(struct pool_answer *job)
{
    struct step *step = step_of(job);
    enum error error;

    if (!take_over_plan_is_valid(step->body, step->cluster) ||
        !bytes_equal_string(json_member_bytes(step->body, "founder"), step->node->self.name)) {
        return fail(&job->why, ERROR_INVALID, "this node is not the founder of that take-over");
    }
    error = take_over_plan_decide(step->directory, step->cluster,
                                  json_member_string(step->body, "cluster"), &job->why);
    return error == OK ? end_with_restart(step, "moving") : error;
}

/* The notice proves that the new cluster exists. A member that is pledged to it moves there, and
 * any other one is fenced. */
static enum error take_notice(struct pool_answer *job)
{
    struct step *step = step_of(job);
    struct bytes notice = buffer_view(&step->text);
    const char *state = "moving";
    json_t *facts;
    enum error error =
        fence_notice_verify(step->directory, step->cluster, notice, &facts, &job->why);

    if (error != OK) {
        return error;
    }
    error = take_over_plan_decide(step->directory, step->cluster,
                                  json_member_string(facts, "cluster"), &job->why);
    json_decref(facts);
    if (error == ERROR_NOT_FOUND || error == ERROR_CORRUPT) {
        state = "fenced";
        /* Even if its disk cannot store the notice, it must take no more writes. */
        consensus_secede(step->node->consensus);
        error = durable_write(step->directory, FENCE_FILE, 0600, notice, &job->why);
    }
    return error == OK ? end_with_restart(step, state) : error;
}

/* --- the routes ------------------------------------------------------------------------------- */

static void step_free(void *data)
{
    struct step *step = data;

    json_decref(step->body);
    json_decref(step->addresses);
    buffer_release(&step->text);
    free(step);
}

static void body_cb(struct exchange *exchange, struct bytes body)
{
    struct step *step = exchange_data(exchange);

    buffer_append(&step->text, body);
    if (json_parse(body, FENCE_NOTICE_MAX, &step->body, NULL) != OK) {
        step->body = NULL;
    }
    pool_answer_start(exchange, &step->job);
}

static json_t *member_addresses(struct catalog_txn *txn)
{
    json_t *addresses = json_object();
    struct member_record member;
    char id[17];

    MEMBER_FOR_EACH (member, txn) {
        snprintf(id, sizeof id, "%016" PRIx64, member.id);
        json_object_set_new(addresses, id, json_of_text(member.data_address));
    }
    return addresses;
}

static void step_start(struct exchange *exchange, enum error (*run)(struct pool_answer *job))
{
    struct step *step = memory_zero(sizeof *step);
    struct repair *repair = exchange_worker(exchange)->content->repair;
    struct repair_status status = {};
    struct client_change change;
    struct catalog_txn txn;

    if (repair != NULL) {
        repair_status(repair, &status);
    }
    step->lacks_blob_files = status.files.n_missing > 0;
    catalog_read(exchange_worker(exchange)->catalog, &txn);
    step->cluster_level = catalog_level(&txn);
    step->addresses = member_addresses(&txn);
    step->client_change_ms = catalog_last_client_change(&txn, &change) ? change.time_ms : 0;
    catalog_read_end(&txn);
    step->job.run = run;
    step->node = exchange_worker(exchange)->node;
    step->directory = step->node->config->data_dir;
    step->cluster = step->node->self.cluster;
    buffer_init(&step->text, FENCE_NOTICE_MAX);
    exchange_set_data(exchange, step, step_free);
    exchange_read_body(exchange, FENCE_NOTICE_MAX, body_cb);
}

static void get_survey(struct exchange *exchange)
{
    step_start(exchange, survey);
}

static void post_pledge(struct exchange *exchange)
{
    step_start(exchange, pledge);
}

static void post_decide(struct exchange *exchange)
{
    step_start(exchange, decide);
}

static void post_notice(struct exchange *exchange)
{
    step_start(exchange, take_notice);
}

static bool is_notice_from(struct bytes notice, struct bytes from)
{
    json_t *facts = fence_notice_facts(notice);
    bool is_match = facts != NULL && bytes_equal(json_member_bytes(facts, "from"), from);

    json_decref(facts);
    return is_match;
}

/* The result is empty if there is none. */
static struct bytes find_notice(struct catalog_txn *txn, struct bytes from)
{
    struct fence_record fence;

    if (!catalog_fence(txn, &fence)) {
        return BYTES_NONE;
    }
    for (size_t i = 0; i < fence.n_targets; i++) {
        if (is_notice_from(fence.targets[i].notice, from)) {
            return fence.targets[i].notice;
        }
    }
    return is_notice_from(fence.notice, from) ? fence.notice : BYTES_NONE;
}

/* For an old member that was off until it joins: the notice tells it where the histories part. */
static void get_notice(struct exchange *exchange)
{
    struct catalog_txn txn;
    struct bytes notice;

    catalog_read(exchange_worker(exchange)->catalog, &txn);
    notice = find_notice(&txn, exchange_parameter(exchange, "from"));
    if (notice.size > 0) {
        exchange_answer(exchange, 200, "application/json", notice);
    } else {
        exchange_fail(exchange, ERROR_NOT_FOUND,
                      &(struct reason){"this cluster has not taken over from that one"});
    }
    catalog_read_end(&txn);
}

const struct route routes_take_over_of_peers[] = {
    ROUTE(HTTP_GET_, SURVEY_PATH, ACCESS_PEER, get_survey),
    ROUTE(HTTP_POST_, TAKE_OVER_PATH "/pledge", ACCESS_PEER, post_pledge),
    ROUTE(HTTP_POST_, TAKE_OVER_PATH "/decide", ACCESS_PEER, post_decide),
    ROUTE(HTTP_POST_, FENCE_PATH "/{from}", ACCESS_JOIN, post_notice),
    ROUTE(HTTP_GET_, FENCE_PATH "/{from}", ACCESS_JOIN, get_notice),
    {},
};
