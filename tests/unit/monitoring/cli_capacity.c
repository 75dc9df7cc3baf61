/* The usable space of a cluster, and what `caisson doctor` says about it. */

#include "base/bytes.h"
#include "cli/doctor/cluster.h"
#include "cli/doctor/cluster_layout.h"
#include "cli/doctor/findings.h"
#include "node/api/cluster/capacity.h"
#include "store/catalog/placement.h"
#include "tests/lib/test.h"

#include <jansson.h>
#include <string.h>

#define GIB(n) ((uint64_t)(n) << 30)

static const char *const names[] = {"n1", "n2", "n3", "n4", "n5", "n6"};

/* zones has one letter for each member, or '-' for no zone. weights has one digit for each, or 'w'
 * for a witness. */
struct layout {
    const char *zones, *weights;
    uint64_t disks[6];
};

static struct capacity measure(const struct layout *layout, unsigned copies)
{
    struct member_record members[MEMBERS_MAX];
    size_t n = strlen(layout->zones);
    struct placement placement;
    struct capacity capacity;

    for (size_t i = 0; i < n; i++) {
        bool is_witness = layout->weights[i] == 'w';

        members[i] = (struct member_record){
            .id = i + 1,
            .name = bytes_of_string(names[i]),
            .is_witness = is_witness,
            .labels = {.zone = bytes_of(&layout->zones[i], layout->zones[i] != '-'),
                       .weight = is_witness ? 1 : (unsigned)(layout->weights[i] - '0')}};
    }
    placement_make(members, n, NULL, 0, &placement);
    capacity_compute(&placement, copies, layout->disks, &capacity);
    return capacity;
}

/* The only finding for a cluster with three copies, or NULL. It is valid until the next call. */
static const struct doctor_finding *advise(const struct layout *layout)
{
    static struct findings found;
    const struct capacity capacity = measure(layout, 3);
    json_t *members = json_array(), *cluster;

    for (size_t i = 0; layout->zones[i] != '\0'; i++) {
        const char zone[] = {layout->zones[i], '\0'};

        json_array_append_new(members, json_pack("{s:s, s:s*, s:i, s:I}", "name", names[i], "zone",
                                                 zone[0] != '-' ? zone : NULL, "weight",
                                                 layout->weights[i] - '0', "total_bytes",
                                                 (json_int_t)layout->disks[i]));
    }
    cluster = json_pack("{s:o, s:{s:i, s:I, s:I, s:s}}", "members", members, "space", "copies", 3,
                        "usable_bytes", (json_int_t)capacity.usable_bytes, "disk_bytes",
                        (json_int_t)capacity.disk_bytes, "limited_by", names[capacity.limiting]);
    found.n = 0;
    cluster_layout_find(cluster, &found);
    json_decref(cluster);
    assert_true(found.n <= 1);
    return found.n > 0 ? &found.list[0] : NULL;
}

static void test_capacity__the_first_disk_to_fill_decides(void **)
{
    struct layout layout = {"aabbc", "11111", {GIB(9), GIB(9), GIB(9), GIB(9), GIB(10)}};
    struct capacity capacity = measure(&layout, 3);

    assert_int_equal(capacity.limiting, 4);
    assert_int_equal(capacity.usable_bytes, GIB(10));
    assert_int_equal(capacity.disk_bytes, GIB(46));
    /* Each of these calls changes one thing that the kept shares depend on. */
    assert_in_range(measure(&layout, 1).usable_bytes, GIB(40), GIB(46));
    layout.weights = "11119";
    assert_in_range(measure(&layout, 1).usable_bytes, GIB(13), GIB(16));
    layout.weights = "11111";
    assert_int_equal(measure(&layout, 3).usable_bytes, GIB(10));
    layout.zones = "-----";
    assert_in_range(measure(&layout, 3).usable_bytes, GIB(14), GIB(16));
    layout.disks[1] = capacity_of_disk(GIB(1), GIB(2));
    capacity = measure(&layout, 3);
    assert_true(capacity.is_known);
    assert_int_equal(capacity.usable_bytes, 0);
    assert_int_equal(capacity.limiting, 1);
}

static void test_capacity__it_needs_the_disk_of_each_member_with_a_share(void **)
{
    struct layout layout = {"abc", "111", {GIB(2), GIB(3), capacity_of_disk(0, 0)}};

    assert_false(measure(&layout, 3).is_known);
    layout.weights = "11w";
    assert_int_equal(measure(&layout, 3).usable_bytes, GIB(2));
}

static void test_doctor__it_suggests_weights_only_if_they_help(void **)
{
    struct layout mixed = {"aabbcc", "111111", {GIB(1), GIB(4), GIB(1), GIB(4), GIB(1), GIB(4)}};
    const struct layout lone = {"aabbc", "11111", {GIB(1), GIB(1), GIB(1), GIB(1), GIB(1)}};
    const struct doctor_finding *finding = advise(&mixed);

    assert_non_null(finding);
    assert_int_equal(finding->level, FINDING_SOON);
    assert_non_null(strstr(finding->fix, ": n2 4, n4 4, n6 4."));
    mixed.weights = "141414";
    assert_null(advise(&mixed));
    mixed.zones = "------";
    mixed.weights = "111111";
    finding = advise(&mixed);
    assert_non_null(finding);
    assert_int_equal(finding->level, FINDING_GOOD);
    finding = advise(&lone);
    assert_non_null(finding);
    assert_non_null(strstr(finding->what, "40% of all disk space"));
    assert_non_null(strstr(finding->fix, "Give n5 a larger disk"));
}

static void test_doctor__only_voters_are_missing_from_the_quorum(void **)
{
    static struct findings found;
    json_t *cluster = json_loads(
        "{\"has_quorum\": false, \"members\": ["
        "{\"name\": \"n1\", \"role\": \"follower\", \"reachable\": false},"
        "{\"name\": \"n2\", \"role\": \"learner\", \"votes\": false, \"reachable\": false},"
        "{\"name\": \"n3\", \"role\": \"learner\", \"votes\": false, \"reachable\": true}]}",
        0, NULL);

    cluster_find(cluster, &found);
    json_decref(cluster);
    assert_non_null(strstr(found.list[0].what, "of 1 voter, n1 cannot be reached"));
}

static bool has_finding(const json_t *cluster, enum finding_level level, const char *text)
{
    static struct findings found;

    found.n = 0;
    cluster_layout_find(cluster, &found);
    for (size_t i = 0; i < found.n; i++) {
        if (found.list[i].level == level && strstr(found.list[i].what, text) != NULL) {
            return true;
        }
    }
    return false;
}

static void test_doctor__it_checks_the_standby_site(void **)
{
    json_t *cluster = json_loads(
        "{\"write_quorum\": 1, \"space\": {\"copies\": 3},"
        "\"sites\": [{\"name\": \"main\"}, {\"name\": \"dr\", \"missing_bytes\": 400}],"
        "\"members\": [{\"name\": \"n1\", \"level\": 8},"
        "{\"name\": \"n2\", \"level\": 8, \"standby\": true, \"votes_when_active\": true,"
        "\"total_bytes\": 9000, \"free_bytes\": 500, \"kept_free_bytes\": 100}]}",
        0, NULL);
    json_t *members = json_object_get(cluster, "members"), *standby = json_array_get(members, 1);

    assert_false(has_finding(cluster, FINDING_SOON, ""));
    assert_true(has_finding(cluster, FINDING_GOOD, "would have 1 voter, and could not lose"));
    json_object_set_new(standby, "free_bytes", json_integer(499));
    assert_true(has_finding(cluster, FINDING_SOON, "cannot hold the content"));
    json_object_set_new(json_array_get(members, 0), "level", json_integer(9));
    assert_true(has_finding(cluster, FINDING_SOON, "holds back feature level 9: n2 is not reach"));
    json_object_set_new(cluster, "write_quorum", json_integer(2));
    assert_true(has_finding(cluster, FINDING_SOON, "too few nodes"));
    json_object_set_new(standby, "votes_when_active", json_false());
    assert_true(has_finding(cluster, FINDING_SOON, "no node of the site dr would vote"));
    json_decref(cluster);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_capacity__the_first_disk_to_fill_decides),
        cmocka_unit_test(test_capacity__it_needs_the_disk_of_each_member_with_a_share),
        cmocka_unit_test(test_doctor__it_suggests_weights_only_if_they_help),
        cmocka_unit_test(test_doctor__only_voters_are_missing_from_the_quorum),
        cmocka_unit_test(test_doctor__it_checks_the_standby_site),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
