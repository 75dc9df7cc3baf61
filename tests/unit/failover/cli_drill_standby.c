/* Which nodes a drill uses in a cluster with a standby site, which dry runs it believes, and how it
 * judges the kinds standby, switch-over and take-over. */

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/memory.h"
#include "cli/drill/drill.h"
#include "cli/drill/faults.h"
#include "cli/drill/history.h"
#include "cli/drill/nodes.h"
#include "cli/drill/report.h"
#include "cli/drill/run.h"
#include "cli/drill/standby.h"
#include "cli/drill/take_over.h"
#include "tests/lib/test.h"

#include <stdlib.h>

constexpr int FAR = 2; /* The index of the standby node. */
#define EMPTY "sha256:44136fa355b3678a1146ad16f7e8649e94fb4fc21fe77e8310c060f61caaff8a"

static json_t *member_of(const char *name, bool is_standby)
{
    return json_pack("{s:s, s:s, s:s, s:s, s:b, s:b}", "name", name, "id", name, "address", "x:1",
                     "site", is_standby ? "dr" : "main", "standby", (int)is_standby, "votes",
                     (int)!is_standby);
}

/* The standby member is listed first, as it is after a switch-over. */
static struct drill_setup setup_of(bool with_standby)
{
    struct drill_setup setup = {.repository = "drill", .max_lag_ms = 1000, .max_recovery_ms = 2000};
    json_t *view = json_pack("{s:s, s:[o, o, o]}", "cluster", "c1", "members",
                             member_of("far", true), member_of("one", false),
                             member_of("two", false));
    struct reason why;

    assert_int_equal(drill_nodes_read(&setup, view, "http", with_standby, &why), OK);
    json_decref(view);
    return setup;
}

static void test_drill_standby__its_members_come_last_and_only_on_request(void **)
{
    struct drill_setup setup = setup_of(false);
    const struct drill_faults injector = {.setup = &setup, .hook = "true"};
    char names[DRILL_NAMES_SIZE];
    struct reason why;

    assert_string_equal(drill_nodes_text(&setup, DRILL_ALL_NODES, names), "one, two");
    assert_int_equal(drill_faults_can(&injector, DRILL_STANDBY, &why), ERROR_UNSUPPORTED);
    assert_int_equal(drill_faults_can(&injector, DRILL_SWITCH_OVER, &why), ERROR_UNSUPPORTED);
    setup = setup_of(true);
    assert_string_equal(drill_nodes_text(&setup, drill_active_nodes(&setup), names), "one, two");
    assert_string_equal(drill_nodes_text(&setup, drill_standby_nodes(&setup), names), "far");
    assert_string_equal(setup.standby_site, "dr");
    assert_int_equal(drill_faults_can(&injector, DRILL_STANDBY, &why), OK);
}

/* refusal NULL: the output is believed. Returns is_recovered. */
static bool expect_output(const char *output, const char *refusal)
{
    const struct drill_setup setup = setup_of(true);
    struct drill_standby standby = {.applied_index = 50, .n_whole = 1};
    struct reason why = {""};
    enum error error;

    digest_of(DIGEST_SHA256, BYTES_LITERAL("{}"), &standby.images[0].parts[DRILL_PART_CONFIG]);
    standby.images[0].holders[DRILL_PART_CONFIG] = DRILL_NODE(FAR);
    error = drill_standby_check_report(&setup, FAR, bytes_of_string(output), &standby, &why);
    assert_int_equal(error == OK, refusal == NULL);
    assert_true(refusal == NULL || strstr(why.text, refusal) != NULL);
    return standby.is_recovered;
}

#define REPORT(node, from, index, rest)                                                            \
    "{\"report\":{\"node\":\"" node "\",\"from\":\"" from "\",\"last_index\":" index rest "}}"

static void test_drill_standby__only_a_fresh_report_of_that_node_counts(void **)
{
    assert_false(expect_output(REPORT("far", "c1", "50", ",\"damage\":null"), NULL));
    assert_false(expect_output("", "printed no report"));
    assert_false(expect_output(REPORT("one", "c1", "50", ""), "printed no report"));
    assert_false(expect_output(REPORT("far", "c2", "50", ""), "printed no report"));
    assert_false(expect_output(REPORT("far", "c1", "49", ""), "only up to 49"));
    assert_false(expect_output(REPORT("far", "c1", "50", ",\"damage\":\"x\""), "found damage"));
    assert_false(
        expect_output(REPORT("far", "c1", "50", ",\"images\":[{\"missing\":[\"" EMPTY "\"]}]"),
                      "did not find a file"));
}

static void test_drill_standby__a_real_recovery_is_recognized(void **)
{
    assert_true(expect_output("{\"report\":{},\"token\":\"t\"}", "lacks --dry-run"));
    assert_true(expect_output("...\nJoin token, not shown again:  t\n", "lacks --dry-run"));
}

static struct drill_step good_step(enum drill_fault fault)
{
    return (struct drill_step){
        .fault = fault,
        .node = FAR,
        .victims = DRILL_NODE(FAR),
        .to_us = 100,
        .proof = {"away", 1},
        .has_served = true,
        .forth_us = 5000,
        .back_us = 7000,
        .standby = {
            .lag_us = 1000000, .is_measured = true, .dry_run_us = 1500000, .start_us = 500000}};
}

static void expect_report(struct drill_step step, bool has_error, bool passes, const char *text,
                          const char *html)
{
    const struct drill_limits wide = {UINT64_MAX, UINT64_MAX, UINT64_MAX};
    const struct drill_setup setup = setup_of(true);
    struct drill_result *result = memory_zero(sizeof *result);
    struct buffer out;
    json_t *report;

    drill_history_init(&result->history);
    if (has_error) {
        drill_history_add(&result->history,
                          &(struct drill_operation){.outcome = DRILL_FAILED, .to_us = 50});
    }
    result->steps[result->n_steps++] = step;
    report = drill_report_json(&setup, result, &wide);
    assert_int_equal(drill_report_passed(report), passes);
    buffer_init(&out, (size_t)1 << 20);
    drill_report_text(report, &out);
    assert_non_null(strstr(buffer_string(&out), text));
    buffer_clear(&out);
    drill_report_html(report, &out);
    assert_non_null(strstr(buffer_string(&out), html));
    buffer_release(&out);
    json_decref(report);
    drill_result_release(result);
    free(result);
}

static void test_drill_standby__it_passes_within_both_limits_and_without_errors(void **)
{
    const struct drill_step good = good_step(DRILL_STANDBY);
    struct drill_step step = good;

    expect_report(good, false, true, "rehearsed  2000 ms (limit 2000 ms)",
                  "recovery time, rehearsed");
    expect_report(good, true, false, "1 request failed at the active site", "recovery point");
    step.standby.lag_us += 1000;
    expect_report(step, false, false, "further behind than the limit", "card no");
    step = good;
    step.standby.start_us += 1000;
    expect_report(step, false, false, "took longer than the limit", "card no");
    step = good;
    step.standby.dry_run_us = 0;
    expect_report(step, false, false, "rehearsed  unknown", "not rehearsed to its end");
    step = good;
    step.standby.is_measured = false;
    expect_report(step, false, false, "point            unknown", "not every fault");
}

static void test_drill_standby__a_switch_over_must_return(void **)
{
    struct drill_step step = good_step(DRILL_SWITCH_OVER);

    expect_report(step, false, true, "took 5 ms, and the way back 7 ms", "the way back 7 ms");
    step.back_us = 0;
    expect_report(step, false, false, "did not prove a switch-over", "did not prove a switch-over");
}

static void test_drill_standby__a_take_over_has_both_limits(void **)
{
    struct drill_step step = good_step(DRILL_TAKE_OVER);

    step.take_over = (struct drill_take_over){
        .killed_us = 1000, .served_us = 2001000, .n_images = 12, .n_late = 3, .lag_us = 1000000};
    expect_report(step, false, true, "Longest without a write   2000 ms",
                  "lacks 3 of the 12 images");
    step.take_over.lag_us += 1000;
    expect_report(step, false, false, "the recovery point is 1001 ms", "card no");
    step.take_over.served_us += 1000;
    expect_report(step, false, false, "the take-over took 2001 ms", "card no");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_drill_standby__its_members_come_last_and_only_on_request),
        cmocka_unit_test(test_drill_standby__only_a_fresh_report_of_that_node_counts),
        cmocka_unit_test(test_drill_standby__a_real_recovery_is_recognized),
        cmocka_unit_test(test_drill_standby__it_passes_within_both_limits_and_without_errors),
        cmocka_unit_test(test_drill_standby__a_switch_over_must_return),
        cmocka_unit_test(test_drill_standby__a_take_over_has_both_limits),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
