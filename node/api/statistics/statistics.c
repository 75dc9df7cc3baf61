#include "node/api/statistics/statistics.h"

#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/text/instant.h"
#include "node/api/operation.h"
#include "node/api/read.h"
#include "node/api/readable.h"
#include "node/content/upkeep/reporter.h"
#include "node/core/log_time.h"
#include "node/core/route.h"
#include "node/http/exchange.h"
#include "promotion/policy/pipeline.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/remotes/remotes.h"
#include "store/catalog/statistics/statistics.h"

#include <jansson.h>
#include <stdio.h>

constexpr unsigned DAYS_DEFAULT = 30;
constexpr unsigned HOURS_DEFAULT = 48;

struct query {
    struct catalog_txn *txn;
    const struct statistics_step *step;
    uint64_t first, last; /* Periods; last is the present one. */
    struct bytes name;
    json_t *series;
};

static uint64_t sum_in(const struct query *query, uint64_t period, enum statistic statistic)
{
    return statistics_sum(query->txn, query->step, period, statistic, query->name);
}

static void add_sums(const struct query *query, const char *key, enum statistic statistic)
{
    json_t *list = json_array();

    for (uint64_t period = query->first; period <= query->last; period++) {
        json_array_append_new(list, json_integer((json_int_t)sum_in(query, period, statistic)));
    }
    json_object_set_new(query->series, key, list);
}

/* --- the cluster, and remotes ----------------------------------------------------------------- */

/* A level lasts until the next is reported. */
static void add_stored(const struct query *query)
{
    uint64_t bytes = 0;
    bool is_known = statistics_stored_by(query->txn, query->step, query->first, &bytes);
    json_t *list = json_array();

    for (uint64_t period = query->first; period < query->last; period++) {
        is_known = statistics_stored_in(query->txn, query->step, period, &bytes) || is_known;
        json_array_append_new(list, is_known ? json_integer((json_int_t)bytes) : json_null());
    }
    json_array_append_new(list, json_integer((json_int_t)catalog_stored_bytes(query->txn)));
    json_object_set_new(query->series, "stored_bytes", list);
}

static enum error of_cluster(struct api_call *call, const struct query *query)
{
    if (query->name.size > 0) {
        return fail(call->why, ERROR_INVALID, "name requires of=remote or of=pipeline");
    }
    if (!totals_are_visible(call->exchange, call->txn)) {
        return fail(call->why, ERROR_DENIED,
                    "the totals of the cluster require the permission audit:**; for your own "
                    "repositories, see `caisson repository list`");
    }
    add_stored(query);
    add_sums(query, "pushes", STATISTIC_PUSHES);
    add_sums(query, "pulls", STATISTIC_PULLS);
    return OK;
}

static enum error of_remote(struct api_call *call, const struct query *query)
{
    struct remote_record remote;

    if (!totals_are_visible(call->exchange, call->txn)) {
        return fail(call->why, ERROR_DENIED,
                    "the statistics of remotes require the permission audit:**");
    }
    if (catalog_remote(call->txn, query->name, &remote) != OK) {
        return fail(call->why, ERROR_NOT_FOUND,
                    "there is no remote with this name: see `caisson remote list`");
    }
    add_sums(query, "hits", STATISTIC_HITS);
    add_sums(query, "misses", STATISTIC_MISSES);
    return OK;
}

/* --- pipelines -------------------------------------------------------------------------------- */

static void add_leads(const struct query *query)
{
    json_t *list = json_array();

    for (uint64_t period = query->first; period <= query->last; period++) {
        uint64_t n = sum_in(query, period, STATISTIC_RELEASES);
        uint64_t seconds = sum_in(query, period, STATISTIC_LEAD);

        json_array_append_new(list, n > 0 ? json_integer((json_int_t)(seconds / n)) : json_null());
    }
    json_object_set_new(query->series, "lead_seconds", list);
}

/* Append the stage's gates at which something has waited, also those that it no longer has. */
static void add_waits(const struct query *query, const struct stage *stage, json_t *waits)
{
    char prefix[STATISTIC_SUBJECT_MAX + 1], id[STATISTIC_SUBJECT_MAX + 1];
    int size =
        snprintf(prefix, sizeof prefix, BYTES_FMT "/%s/", BYTES_ARG(query->name), stage->name);
    json_t *sums = json_object(), *ms;
    struct figure wait;
    const char *gate;

    for (uint64_t period = query->first; period <= query->last; period++) {
        FIGURE_FOR_EACH(wait, query->txn, query->step, period, STATISTIC_WAIT,
                        bytes_of_string(prefix))
        {
            snprintf(id, sizeof id, BYTES_FMT,
                     BYTES_ARG(bytes_slice(wait.subject, (size_t)size, wait.subject.size)));
            json_object_set_new(sums, id,
                                json_integer(json_integer_value(json_object_get(sums, id)) +
                                             (json_int_t)wait.value));
        }
    }
    json_object_foreach(sums, gate, ms)
    {
        json_array_append_new(waits,
                              json_pack("{s:s, s:s, s:I}", "stage", stage->name, "gate", gate,
                                        "seconds", (json_integer_value(ms) + 999) / 1000));
    }
    json_decref(sums);
}

static enum error of_pipeline(struct api_call *call, const struct query *query)
{
    struct pipeline *pipeline = NULL;
    enum error error = api_load_pipeline(call, query->name, &pipeline);
    json_t *waits;

    if (error != OK) {
        return error;
    }
    add_sums(query, "releases", STATISTIC_RELEASES);
    add_sums(query, "rollbacks", STATISTIC_ROLLBACKS);
    add_leads(query);
    waits = json_array();
    for (size_t i = 0; i < pipeline->n_stages; i++) {
        add_waits(query, &pipeline->stages[i], waits);
    }
    json_object_set_new(call->answer, "waits", waits);
    pipeline_release(pipeline);
    return OK;
}

/* --- the route -------------------------------------------------------------------------------- */

static enum error read_periods(struct api_call *call, struct query *query)
{
    struct bytes step = api_query(call, "step"), since = api_query(call, "since");
    bool is_hourly = bytes_equal_string(step, statistics_hours.name);
    uint64_t now_ms = agreed_time_ms(call->worker), back, since_ms;
    struct reason why;

    if (!is_hourly && step.size > 0 && !bytes_equal_string(step, statistics_days.name)) {
        return fail(call->why, ERROR_INVALID, "step must be hour or day");
    }
    query->step = is_hourly ? &statistics_hours : &statistics_days;
    query->last = now_ms / query->step->ms;
    back = (is_hourly ? HOURS_DEFAULT : DAYS_DEFAULT) - 1;
    if (since.size > 0) {
        if (instant_parse(since, now_ms, &since_ms, &why) != OK) {
            return fail(call->why, ERROR_INVALID, "since: %s", why.text);
        }
        back = since_ms < now_ms ? query->last - since_ms / query->step->ms : 0;
    }
    back = back < query->step->kept ? back : query->step->kept - 1;
    query->first = back < query->last ? query->last - back : 0;
    return OK;
}

static json_t *times_of(const struct query *query)
{
    char text[CLOCK_TEXT_MAX];
    json_t *list = json_array();

    for (uint64_t period = query->first; period <= query->last; period++) {
        clock_format(period * query->step->ms, text);
        json_array_append_new(list, json_string(text));
    }
    return list;
}

static enum error statistics_get(struct api_call *call)
{
    struct query query = {.txn = call->txn, .name = api_query(call, "name")};
    struct bytes of = api_query(call, "of");
    bool is_remote = bytes_equal_string(of, "remote");
    enum error error = read_periods(call, &query);

    if (error != OK) {
        return error;
    }
    reporter_hurry(call->worker);
    query.series = json_object();
    call->answer = json_pack("{s:s, s:o, s:o}", "step", query.step->name, "times", times_of(&query),
                             "series", query.series);
    if (of.size == 0 || bytes_equal_string(of, "cluster")) {
        return of_cluster(call, &query);
    }
    if (!is_remote && !bytes_equal_string(of, "pipeline")) {
        return fail(call->why, ERROR_INVALID, "\"of\" must be cluster, remote or pipeline");
    }
    if (query.name.size == 0 || query.name.size > STATISTIC_SUBJECT_MAX) {
        return fail(call->why, ERROR_INVALID, "name must be the name of a " BYTES_FMT,
                    BYTES_ARG(of));
    }
    return is_remote ? of_remote(call, &query) : of_pipeline(call, &query);
}

const struct route routes_statistics[] = {
    API_ROUTE(HTTP_GET_, "/api/v1/statistics", ACCESS_LOGIN, .view = statistics_get),
    {},
};
