/* Which zone a drill may kill, what proves that it was down, and how the report names it. */

#include "base/bytes.h"
#include "base/error.h"
#include "base/memory.h"
#include "cli/drill/drill.h"
#include "cli/drill/faults.h"
#include "cli/drill/history.h"
#include "cli/drill/nodes.h"
#include "cli/drill/proof.h"
#include "cli/drill/report.h"
#include "cli/drill/run.h"
#include "tests/lib/test.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>

/* Each letter is a node in that zone, and a capital one votes. "-" is a voter without a zone. */
static struct drill_setup setup_of(const char *layout, const char *zone)
{
    struct drill_setup setup = {.n_nodes = strlen(layout), .zone = zone, .repository = "drill"};

    for (size_t i = 0; i < setup.n_nodes; i++) {
        snprintf(setup.nodes[i].name, sizeof setup.nodes[i].name, "node-%zu", i + 1);
        setup.nodes[i].zone[0] = (char)(layout[i] == '-' ? 0 : tolower(layout[i]));
        setup.nodes[i].is_nonvoting = islower(layout[i]) != 0;
    }
    return setup;
}

/* refusal NULL: the fault is possible. */
static void expect(const char *layout, enum drill_fault fault, const char *zone,
                   const char *refusal)
{
    const struct drill_setup setup = setup_of(layout, zone);
    const struct drill_faults injector = {.setup = &setup, .hook = "true"};
    struct reason why = {""};

    assert_int_equal(drill_faults_can(&injector, fault, &why),
                     refusal == NULL ? OK : ERROR_UNSUPPORTED);
    assert_true(refusal == NULL || strstr(why.text, refusal) != NULL);
}

static void test_drill_zone__a_foreseeable_outage_is_refused(void **)
{
    expect("ABCabc", DRILL_ZONE, NULL, NULL);
    expect("ABCAB", DRILL_ZONE, NULL, NULL);
    expect("ABCaaaa", DRILL_ZONE, NULL, NULL);
    expect("---", DRILL_ZONE, NULL, "has no zones");
    expect("AB-", DRILL_ZONE, "a", "node-3 has no zone");
    expect("ABC", DRILL_ZONE, "d", "no node is in the zone 'd'");
    expect("ABC", DRILL_ZONE, "", "no node is in the zone ''");
    expect("BCAA", DRILL_ZONE, NULL, "cannot lose the zone a: 2 of its 4 voters");
    expect("AABbccc", DRILL_ZONE, "a", "cannot lose the zone a: 1 of its 3 voters");
}

static void test_drill_zone__a_handover_needs_a_second_voter(void **)
{
    expect("Abc", DRILL_HANDOVER, NULL, "a second node that votes");
    expect("ABc", DRILL_HANDOVER, NULL, NULL);
}

static void test_drill_zone__all_nodes_of_the_zone_are_chosen(void **)
{
    struct drill_setup setup = setup_of("ABCabc", NULL);
    char names[DRILL_NAMES_SIZE];
    struct reason why;
    uint32_t nodes;

    assert_int_equal(drill_zone_choose(&setup, 1, &nodes, &why), OK);
    assert_string_equal(drill_nodes_text(&setup, nodes, names), "node-2, node-5");
    setup.zone = "c";
    assert_int_equal(drill_zone_choose(&setup, 1, &nodes, &why), OK);
    assert_string_equal(drill_nodes_text(&setup, nodes, names), "node-3, node-6");
}

static bool stayed_away(uint64_t answered_us, uint64_t silent_us)
{
    const struct drill_sightings sightings = {.answered_us = answered_us, .silent_us = silent_us};

    return drill_stayed_away(&sightings, 100, 200);
}

static void test_drill_zone__a_node_must_be_silent_for_the_whole_test(void **)
{
    assert_true(stayed_away(99, 200));
    assert_false(stayed_away(150, 300)); /* It came back in between. */
    assert_false(stayed_away(99, 199));  /* Nobody has asked it since. */
}

static void expect_report(size_t layers_verified, bool passes, const char *sentence)
{
    const struct drill_limits wide = {UINT64_MAX, UINT64_MAX, UINT64_MAX};
    struct drill_setup setup = setup_of("ABCa", NULL);
    struct drill_result *result = memory_zero(sizeof *result);
    struct buffer text;
    json_t *report;

    snprintf(setup.nodes[3].name, sizeof setup.nodes[3].name, "<i>\033");
    drill_history_init(&result->history);
    result->n_steps = 1;
    result->steps[0] = (struct drill_step){.fault = DRILL_ZONE,
                                           .victims = DRILL_NODE(0) | DRILL_NODE(3),
                                           .proof = {"away", 1},
                                           .has_served = true,
                                           .layers_verified = layers_verified};
    report = drill_report_json(&setup, result, &wide);
    assert_int_equal(drill_report_passed(report), passes);
    buffer_init(&text, (size_t)1 << 20);
    drill_report_text(report, &text);
    assert_non_null(strstr(buffer_string(&text), sentence));
    buffer_clear(&text);
    drill_report_html(report, &text);
    assert_non_null(strstr(buffer_string(&text), "zone a (node-1, &lt;i&gt;?)"));
    buffer_release(&text);
    json_decref(report);
    drill_result_release(result);
    free(result);
}

static void test_drill_zone__the_report_needs_verified_layers(void **)
{
    expect_report(7, true, "While zone a (node-1, <i>?) was down");
    expect_report(0, false, "did not prove that the cluster works without zone a (node-1, <i>?)");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_drill_zone__a_foreseeable_outage_is_refused),
        cmocka_unit_test(test_drill_zone__a_handover_needs_a_second_voter),
        cmocka_unit_test(test_drill_zone__all_nodes_of_the_zone_are_chosen),
        cmocka_unit_test(test_drill_zone__a_node_must_be_silent_for_the_whole_test),
        cmocka_unit_test(test_drill_zone__the_report_needs_verified_layers),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
