#include "cli/drill/report.h"

#include "base/clock.h"
#include "base/json.h"
#include "cli/drill/check.h"
#include "cli/drill/drill.h"
#include "cli/drill/faults.h"
#include "cli/drill/history.h"
#include "cli/drill/layers.h"
#include "cli/drill/measure.h"
#include "cli/drill/nodes.h"
#include "cli/drill/promotions.h"
#include "cli/drill/run.h"
#include "cli/drill/standby.h"
#include "cli/drill/take_over.h"

#include <inttypes.h>

constexpr int REPORT_EVENTS_MAX = 150;
constexpr int ERROR_CLASSES_MAX = 24;

static json_t *ms_of(uint64_t us)
{
    return json_integer((json_int_t)((us + 500) / 1000));
}

/* A limit; null if there is none. */
static json_t *limit_of(uint64_t limit)
{
    return limit == UINT64_MAX ? json_null() : json_integer((json_int_t)limit);
}

/* A moment; null if it never came. */
static json_t *moment_of(uint64_t us)
{
    return us == 0 ? json_null() : ms_of(us);
}

static json_t *length_of(struct drill_span span)
{
    return ms_of(span.to_us - span.from_us);
}

static void add_measures(json_t *object, const struct drill_history *history,
                         struct drill_span span, bool is_last)
{
    struct drill_span writes = drill_write_gap(history, span, is_last);
    struct drill_span reads = drill_read_gap(history, span, is_last);
    json_int_t expected = (json_int_t)drill_errors_in(history, span, true);
    json_int_t others = (json_int_t)drill_errors_in(history, span, false);

    json_object_update_new(object,
                           json_pack("{s:o, s:o, s:o, s:o, s:I, s:I, s:I}", "write_gap_ms",
                                     length_of(writes), "write_gap_from_ms", ms_of(writes.from_us),
                                     "read_gap_ms", length_of(reads), "read_gap_from_ms",
                                     ms_of(reads.from_us), "errors", expected + others,
                                     "expected_errors", expected, "unexpected_errors", others));
}

static json_t *nodes_json(const struct drill_setup *setup, uint32_t nodes)
{
    json_t *names = json_array();

    for (unsigned i = 0; i < drill_count_nodes(setup); i++) {
        if (drill_nodes_have(nodes, i)) {
            json_array_append_new(names, json_string(setup->nodes[i].name));
        }
    }
    return names;
}

static json_t *zone_step_json(const struct drill_setup *setup, const struct drill_step *step)
{
    return json_pack("{s:s, s:o, s:o, s:o, s:I}", "zone", setup->nodes[step->node].zone, "nodes",
                     nodes_json(setup, step->victims), "down_from_ms",
                     moment_of(step->down.from_us), "down_to_ms", moment_of(step->down.to_us),
                     "layers_verified", (json_int_t)step->layers_verified);
}

/* 0: the rehearsal did not end. */
static uint64_t rehearsed_us(const struct drill_standby *standby)
{
    return standby->dry_run_us > 0 && standby->start_us > 0
               ? standby->dry_run_us + standby->start_us
               : 0;
}

static json_t *standby_step_json(const struct drill_setup *setup, const struct drill_step *step)
{
    const struct drill_standby *standby = &step->standby;

    return json_pack("{s:s, s:s, s:I, s:o, s:o, s:o, s:o, s:o}", "site", setup->standby_site,
                     "node", step->victims == DRILL_NO_NODES ? "-" : setup->nodes[step->node].name,
                     "images_arrived", (json_int_t)standby->n_whole, "lag_seen_ms",
                     ms_of(standby->lag_us), "recovery_point_ms",
                     standby->is_measured ? ms_of(standby->lag_us) : json_null(), "dry_run_ms",
                     moment_of(standby->dry_run_us), "start_ms", moment_of(standby->start_us),
                     "rehearsed_recovery_ms", moment_of(rehearsed_us(standby)));
}

static json_t *switch_step_json(const struct drill_setup *setup, const struct drill_step *step)
{
    return json_pack("{s:s, s:s?, s:o, s:o}", "site", setup->standby_site, "leader_between",
                     step->forth_us > 0 ? setup->nodes[step->leader_between].name : NULL,
                     "switch_ms", moment_of(step->forth_us), "switch_back_ms",
                     moment_of(step->back_us));
}

/* 0: the take-over did not end. */
static uint64_t recovery_us(const struct drill_take_over *take_over)
{
    return take_over->served_us > 0 ? take_over->served_us - take_over->killed_us : 0;
}

/* No canary runs in this step, so both gaps last from the kill until the new cluster has served. */
static json_t *take_over_step_json(const struct drill_setup *setup, const struct drill_step *step)
{
    const struct drill_take_over *take_over = &step->take_over;
    uint64_t time_us = recovery_us(take_over);
    uint64_t gap_us = time_us > 0 ? time_us : step->to_us - step->from_us;

    return json_pack("{s:s, s:I, s:I, s:o, s:o, s:o, s:o, s:o, s:o}", "site", setup->standby_site,
                     "images", (json_int_t)take_over->n_images, "images_missing",
                     (json_int_t)take_over->n_late + (json_int_t)take_over->n_lost,
                     "recovery_point_ms", time_us > 0 ? ms_of(take_over->lag_us) : json_null(),
                     "recovery_ms", moment_of(time_us), "write_gap_from_ms", ms_of(step->from_us),
                     "write_gap_ms", ms_of(gap_us), "read_gap_from_ms", ms_of(step->from_us),
                     "read_gap_ms", ms_of(gap_us));
}

static json_t *steps_json(const struct drill_setup *setup, const struct drill_result *result)
{
    json_t *steps = json_array();

    for (size_t i = 0; i < result->n_steps; i++) {
        const struct drill_step *step = &result->steps[i];
        json_t *object = json_pack("{s:s, s:s, s:s, s:s}", "kind", drill_fault_name(step->fault),
                                   "node", setup->nodes[step->node].name, "leader_before",
                                   setup->nodes[step->leader_before].name, "leader_after",
                                   setup->nodes[step->leader_after].name);

        json_object_set_new(object, "from_ms", ms_of(step->from_us));
        json_object_set_new(object, "healed_ms", ms_of(step->healed_us));
        json_object_set_new(object, "to_ms", ms_of(step->to_us));
        json_object_update_new(
            object,
            json_pack("{s:s?, s:o, s:o, s:o, s:b}", "observed", step->proof.seen, "observed_ms",
                      moment_of(step->proof.seen == NULL ? 0 : step->proof.seen_us), "elected_ms",
                      moment_of(step->elected_us), "repaired_ms", moment_of(step->repaired_us),
                      "served", (int)step->has_served));
        if (step->fault == DRILL_ZONE) {
            json_object_update_new(object, zone_step_json(setup, step));
        } else if (step->fault == DRILL_STANDBY) {
            json_object_update_new(object, standby_step_json(setup, step));
        } else if (step->fault == DRILL_SWITCH_OVER) {
            json_object_update_new(object, switch_step_json(setup, step));
        }
        /* A rolling restart reaches the leader last. */
        json_object_set_new(object, "election_from_ms",
                            ms_of(step->broken[step->node].from_us > 0
                                      ? step->broken[step->node].from_us
                                      : step->from_us));
        add_measures(object, &result->history, (struct drill_span){step->from_us, step->to_us},
                     i + 1 == result->n_steps);
        if (step->fault == DRILL_TAKE_OVER) {
            json_object_update_new(object, take_over_step_json(setup, step));
        }
        json_array_append_new(steps, object);
    }
    return steps;
}

static json_t *kinds_json(const struct drill_result *result)
{
    json_t *kinds = json_array();

    for (size_t i = 0; i < result->n_steps; i++) {
        size_t k = 0;

        while (k < i && result->steps[k].fault != result->steps[i].fault) {
            k++;
        }
        if (k == i) {
            json_array_append_new(kinds, json_string(drill_fault_name(result->steps[i].fault)));
        }
    }
    return kinds;
}

/* The nodes of each zone that was killed, by its name; NULL if there is none. */
static json_t *zones_json(const struct drill_setup *setup, const struct drill_result *result)
{
    json_t *zones = NULL;

    for (size_t i = 0; i < result->n_steps; i++) {
        const struct drill_step *step = &result->steps[i];

        if (step->fault == DRILL_ZONE) {
            zones = zones == NULL ? json_object() : zones;
            json_object_set_new(zones, setup->nodes[step->node].zone,
                                nodes_json(setup, step->victims));
        }
    }
    return zones;
}

static json_t *events_json(const struct drill_setup *setup, const struct drill_watch *watch)
{
    static const char *const names[] = {"leader", "gone", "back"};
    json_t *events = json_array();

    for (size_t i = 0; i < watch->n_events && i < REPORT_EVENTS_MAX; i++) {
        const struct drill_event *event = &watch->events[i];
        json_t *object = json_pack("{s:s, s:s, s:o}", "what", names[event->kind], "node",
                                   setup->nodes[event->node].name, "at_ms", ms_of(event->at_us));

        if (event->kind == DRILL_LEADER) {
            json_object_set_new(object, "term", json_integer((json_int_t)event->term));
        }
        json_array_append_new(events, object);
    }
    return events;
}

/* The number of times each error was seen, by its text. */
static json_t *errors_json(const struct drill_history *history, bool with_expected)
{
    json_t *classes = json_object();

    for (size_t i = 0; i < history->n; i++) {
        const struct drill_operation *operation = &history->operations[i];
        const char *text = operation->error[0] != '\0' ? operation->error : "bad answer";
        json_t *count = json_object_get(classes, text);

        if (operation->outcome != DRILL_FAILED || (operation->is_expected && !with_expected)) {
            continue;
        }
        if (count != NULL) {
            json_integer_set(count, json_integer_value(count) + 1);
        } else if (json_object_size(classes) < ERROR_CLASSES_MAX) {
            json_object_set_new(classes, text, json_integer(1));
        }
    }
    return classes;
}

static json_t *numbers_json(const uint64_t *numbers, uint64_t divisor)
{
    json_t *array = json_array();

    for (size_t i = 0; i < DRILL_BUCKETS; i++) {
        json_array_append_new(array, json_integer((json_int_t)(numbers[i] / divisor)));
    }
    return array;
}

static json_t *timeline_json(const struct drill_result *result)
{
    struct drill_timeline timeline;

    drill_timeline(&result->history, result->to_us, &timeline);
    return json_pack("{s:I, s:o, s:o, s:o, s:o, s:o}", "bucket_us", (json_int_t)timeline.bucket_us,
                     "writes", numbers_json(timeline.writes, 1), "reads",
                     numbers_json(timeline.reads, 1), "errors", numbers_json(timeline.errors, 1),
                     "expected_errors", numbers_json(timeline.expected_errors, 1), "slowest_ms",
                     numbers_json(timeline.slowest_us, 1000));
}

static json_t *operations_json(const struct drill_history *history)
{
    struct drill_counts counts;

    drill_count(history, &counts);
    return json_pack("{s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I}", "writes",
                     (json_int_t)counts.writes, "reads", (json_int_t)counts.reads, "lists",
                     (json_int_t)counts.lists, "swaps_lost", (json_int_t)counts.refused, "errors",
                     (json_int_t)counts.errors, "not_recorded", (json_int_t)history->dropped,
                     "write_p50_us", (json_int_t)counts.write_p50_us, "write_p99_us",
                     (json_int_t)counts.write_p99_us, "read_p50_us", (json_int_t)counts.read_p50_us,
                     "read_p99_us", (json_int_t)counts.read_p99_us);
}

static void add_counts(json_t *report, const struct drill_history *history)
{
    struct drill_counts counts;

    drill_count(history, &counts);
    json_object_update_new(
        report, json_pack("{s:I, s:I, s:o, s:{s:I, s:I, s:I}}", "expected_errors",
                          (json_int_t)counts.expected_errors, "unexpected_errors",
                          (json_int_t)(counts.errors - counts.expected_errors),
                          "unexpected_error_classes", errors_json(history, false), "layers",
                          "pushed", (json_int_t)counts.layers_pushed, "pulled",
                          (json_int_t)counts.layers_pulled, "size", (json_int_t)DRILL_LAYER_SIZE));
    if (counts.balancer_slowest_us > 0) {
        json_object_set_new(report, "balancer_slowest_ms", ms_of(counts.balancer_slowest_us));
    }
}

static json_t *promotions_json(const struct drill_promotions *promotions)
{
    return json_pack("{s:I, s:I, s:s?}", "committed", (json_int_t)promotions->n_committed,
                     "during_failures", (json_int_t)promotions->n_during_failures, "refusal",
                     promotions->refusal.text[0] != '\0' ? promotions->refusal.text : NULL);
}

/* Copy the worst value of the steps that have this key to the report. It is null if one of them has
 * none. */
static void add_worst(json_t *report, const char *key)
{
    json_t *worst = NULL;
    const json_t *step;
    size_t i;

    json_array_foreach(json_object_get(report, "steps"), i, step)
    {
        json_t *value = json_object_get(step, key);

        if (value != NULL && !json_is_null(worst) &&
            (json_is_null(value) || json_integer_value(value) >= json_integer_value(worst))) {
            worst = value;
        }
    }
    if (worst != NULL) {
        json_object_set(report, key, worst);
    }
}

/* A take-over comes after the canary, whose figures therefore do not cover it. */
static void add_take_over(json_t *report, const struct drill_setup *setup,
                          const struct drill_step *step)
{
    static const char *const gaps[] = {"write_gap_ms", "read_gap_ms"};
    const json_t *steps = json_object_get(report, "steps");
    const json_t *last = json_array_get(steps, json_array_size(steps) - 1);

    for (size_t i = 0; i < sizeof gaps / sizeof gaps[0]; i++) {
        if (json_member_int(last, gaps[i], 0) > json_member_int(report, gaps[i], 0)) {
            json_object_set(report, gaps[i], json_object_get(last, gaps[i]));
        }
    }
    json_object_set_new(report, "duration_ms", ms_of(step->to_us));
    json_object_set(report, "recovery_ms", json_object_get(last, "recovery_ms"));
    json_object_set_new(json_object_get(report, "limits"), "recovery_ms",
                        limit_of(setup->max_recovery_ms));
}

static void add_standby(json_t *report, const struct drill_setup *setup)
{
    add_worst(report, "recovery_point_ms");
    add_worst(report, "rehearsed_recovery_ms");
    if (json_object_get(report, "recovery_point_ms") != NULL) {
        json_object_update_new(json_object_get(report, "limits"),
                               json_pack("{s:o, s:o}", "recovery_point_ms",
                                         limit_of(setup->max_lag_ms), "rehearsed_recovery_ms",
                                         limit_of(setup->max_recovery_ms)));
    }
}

/* --- the result ------------------------------------------------------------------------------ */

static void judge_limit(json_t *why, const json_t *report, const char *key, uint64_t limit,
                        const char *what, const char *unit)
{
    uint64_t is = (uint64_t)json_integer_value(json_object_get(report, key));

    if (is > limit) {
        json_array_append_new(why, json_sprintf("%s %" PRIu64 "%s, and the limit is %" PRIu64 "%s",
                                                what, is, unit, limit, unit));
    }
}

static void judge_standby(json_t *why, const struct drill_setup *setup,
                          const struct drill_result *result, const struct drill_step *step)
{
    uint64_t lag_ms = step->standby.lag_us / 1000,
             recovery_ms = rehearsed_us(&step->standby) / 1000;
    uint64_t errors =
        drill_errors_in(&result->history, (struct drill_span){step->from_us, step->to_us}, false);

    if (lag_ms > setup->max_lag_ms) {
        json_array_append_new(
            why,
            json_sprintf("the site %s is further behind than the limit of %" PRIu64
                         " ms, so no node was stopped: check it with `caisson site list`. If that "
                         "shows no lag, use a --repository that is not kept only in the bucket",
                         setup->standby_site, setup->max_lag_ms));
    }
    if (recovery_ms > setup->max_recovery_ms) {
        json_array_append_new(
            why, json_sprintf("the rehearsed recovery took longer than the limit of %" PRIu64 " ms",
                              setup->max_recovery_ms));
    }
    if (errors > 0) {
        json_array_append_new(why, json_sprintf("%" PRIu64 " request%s failed at the active site "
                                                "during the standby drill, which allows none",
                                                errors, errors == 1 ? "" : "s"));
    }
}

static bool is_proven(const struct drill_result *result)
{
    for (size_t i = 0; i < result->n_steps; i++) {
        const struct drill_step *step = &result->steps[i];

        if (step->proof.seen == NULL || !step->has_served ||
            (step->fault == DRILL_ZONE && step->layers_verified == 0) ||
            (step->fault == DRILL_STANDBY &&
             (!step->standby.is_measured || rehearsed_us(&step->standby) == 0)) ||
            (step->fault == DRILL_SWITCH_OVER && step->back_us == 0)) {
            return false;
        }
    }
    return result->n_steps > 0;
}

static void judge(json_t *report, const struct drill_setup *setup,
                  const struct drill_result *result, const struct drill_limits *limits)
{
    const struct drill_check *check = &result->check;
    uint64_t lost = check->lost + result->lost_content;
    json_t *why = json_array();

    for (size_t i = 0; i < result->n_steps; i++) {
        if (result->steps[i].fault == DRILL_STANDBY) {
            judge_standby(why, setup, result, &result->steps[i]);
        }
    }
    if (result->failure.text[0] != '\0') {
        json_array_append_new(why, json_string(result->failure.text));
    } else if (!is_proven(result)) {
        json_array_append_new(why, json_string("not every fault was observed and survived"));
    }
    if (lost > 0) {
        json_array_append_new(why, json_sprintf("%" PRIu64 " acknowledged write%s lost", lost,
                                                lost == 1 ? " was" : "s were"));
    }
    if (check->stale > 0) {
        json_array_append_new(why, json_sprintf("%" PRIu64 " read%s stale", check->stale,
                                                check->stale == 1 ? " was" : "s were"));
    }
    if (check->broken > 0) {
        json_array_append_new(why,
                              json_sprintf("the history of %" PRIu64 " tag%s is not linearizable",
                                           check->broken, check->broken == 1 ? "" : "s"));
    }
    if (check->undecided > 0 || result->history.dropped > 0) {
        json_array_append_new(why, json_string("the history is too long to be judged: make the "
                                               "drill shorter"));
    }
    if (result->unread > 0) {
        json_array_append_new(why,
                              json_sprintf("not everything could be read at the end, at %" PRIu64
                                           " of the nodes",
                                           result->unread));
    }
    if (json_object_get(report, "recovery_ms") != NULL) {
        judge_limit(why, report, "recovery_point_ms", setup->max_lag_ms, "the recovery point is",
                    " ms");
        judge_limit(why, report, "recovery_ms", setup->max_recovery_ms, "the take-over took",
                    " ms");
    }
    judge_limit(why, report, "write_gap_ms", limits->write_gap_ms, "no write for", " ms");
    judge_limit(why, report, "read_gap_ms", limits->read_gap_ms, "no read for", " ms");
    judge_limit(why, report, "unexpected_errors", limits->errors, "unexpected errors:", "");
    json_object_set_new(report, "proven", json_boolean(is_proven(result)));
    json_object_set_new(report, "passed", json_boolean(json_array_size(why) == 0));
    json_object_set_new(report, "why", why);
    json_object_set_new(report, "finding", json_string(check->first));
    json_object_set_new(report, "lost", json_integer((json_int_t)lost));
    json_object_set_new(report, "stale", json_integer((json_int_t)check->stale));
    json_object_set_new(report, "not_linearizable", json_integer((json_int_t)check->broken));
}

json_t *drill_report_json(const struct drill_setup *setup, const struct drill_result *result,
                          const struct drill_limits *limits)
{
    const struct drill_span all = {result->from_us, result->to_us};
    char started[CLOCK_TEXT_MAX];
    json_t *report, *operations = operations_json(&result->history);

    clock_format(setup->start_wall_ms, started);
    report = json_pack("{s:s, s:s, s:s, s:s, s:s, s:o}", "run", setup->id, "cluster",
                       setup->cluster, "caisson", CAISSON_VERSION, "repository", setup->repository,
                       "started", started, "duration_ms", ms_of(all.to_us));
    json_object_set_new(report, "nodes", nodes_json(setup, DRILL_ALL_NODES));
    json_object_update_new(report,
                           json_pack("{s:o*, s:s*}", "zones", zones_json(setup, result), "balancer",
                                     setup->balancer[0] != '\0' ? setup->balancer : NULL));
    json_object_set_new(report, "kinds", kinds_json(result));
    json_object_set_new(report, "steps", steps_json(setup, result));
    json_object_set_new(report, "write_gap_ms",
                        length_of(drill_write_gap(&result->history, all, true)));
    json_object_set_new(report, "read_gap_ms",
                        length_of(drill_read_gap(&result->history, all, true)));
    json_object_set(report, "errors", json_object_get(operations, "errors"));
    json_object_set_new(report, "operations", operations);
    json_object_set_new(report, "error_classes", errors_json(&result->history, true));
    add_counts(report, &result->history);
    json_object_set_new(report, "promotions", promotions_json(&result->promotions));
    json_object_set_new(report, "events", events_json(setup, &result->watch));
    json_object_set_new(report, "timeline", timeline_json(result));
    json_object_set_new(report, "limits",
                        json_pack("{s:o, s:o, s:o}", "write_gap_ms", limit_of(limits->write_gap_ms),
                                  "read_gap_ms", limit_of(limits->read_gap_ms), "errors",
                                  limit_of(limits->errors)));
    add_standby(report, setup);
    if (result->n_steps > 0 && result->steps[result->n_steps - 1].fault == DRILL_TAKE_OVER) {
        add_take_over(report, setup, &result->steps[result->n_steps - 1]);
    }
    judge(report, setup, result, limits);
    return report;
}

bool drill_report_passed(const json_t *report)
{
    return json_is_true(json_object_get(report, "passed"));
}

bool drill_report_has_proof_fields(const json_t *report)
{
    return json_is_boolean(json_object_get(report, "proven"));
}

bool drill_report_is_safe(const json_t *report)
{
    return json_integer_value(json_object_get(report, "lost")) == 0 &&
           json_integer_value(json_object_get(report, "stale")) == 0 &&
           json_integer_value(json_object_get(report, "not_linearizable")) == 0;
}
