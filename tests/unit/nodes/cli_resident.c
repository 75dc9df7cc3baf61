#include "cli/cluster/resident.h"
#include "tests/lib/test.h"

#include <string.h>

static struct resident resident_of(enum data_kind data, unsigned bits)
{
    struct resident resident = {
        .data_state = {.directory = "data",
                       .kind = data,
                       .error = data == DATA_MEMBER ? OK : ERROR_FOREIGN,
                       .has_identity = data >= DATA_MEMBER,
                       .identity = {.name = "old", .raft_address = "a:1", .data_address = "a:2"}},
        .config_file = "",
        .is_ours = data >= DATA_MEMBER && (bits & 1) != 0,
        .keeps_content = (bits & 2) != 0,
        .is_forced = (bits & 4) != 0,
        .has_name = (bits & 8) != 0,
        .has_address = (bits & 16) != 0};
    bool is_usable = data == DATA_MEMBER, is_good = (bits & 32) != 0;

    resident.is_working = is_usable && resident.is_ours && is_good;
    resident.is_unused = is_usable && !resident.is_ours && is_good;
    if (data >= DATA_MEMBER && !resident.is_ours && !resident.is_unused) {
        resident.doubt = ERROR_EXISTS;
    } else if (is_usable && !is_good && (bits & 64) != 0) {
        resident.doubt = ERROR_UNAVAILABLE;
    }
    return resident;
}

static void check_fate(const struct resident *resident, enum resident_fate fate)
{
    enum data_kind data = resident->data_state.kind;

    assert_true(data != DATA_UNMOUNTED && data != DATA_UNKNOWN && data != DATA_RECOVERING);
    assert_int_equal(fate == RESIDENT_NONE, data <= DATA_GIVEN_UP);
    if (fate == RESIDENT_STAYS) {
        assert_true(data == DATA_MEMBER && resident->is_ours && resident->doubt == OK);
        assert_false(resident->has_name || resident->has_address || resident->is_forced);
    } else if (fate != RESIDENT_NONE && !resident->is_forced && !resident->is_unused) {
        assert_false(resident->is_working);
        assert_true(resident->is_ours ? data != DATA_CONTRADICTED : fate == RESIDENT_FORKED);
        assert_true(resident->keeps_content || (data == DATA_MEMBER && resident->has_address));
        assert_true(data != DATA_CLONED || !resident->is_ours || resident->has_name);
    }
}

/* In every state and with all options, a join succeeds without a change only for a confirmed
 * member, and gives up data only if an option says so. */
static void test_join__loses_nothing_and_ignores_nothing(void **)
{
    size_t n_accepted = 0;

    for (enum data_kind data = DATA_EMPTY; data <= DATA_STRANDED; data++) {
        for (unsigned bits = 0; bits < 128; bits++) {
            const struct resident resident = resident_of(data, bits);
            struct node_identity wanted = resident.data_state.identity;
            enum resident_fate fate;
            struct reason why;

            wanted.name[0] = resident.has_name ? 'b' : 'o';
            wanted.raft_address[0] = resident.has_address ? 'b' : 'a';
            if (resident_decide(&resident, &wanted, &fate, &why) == OK) {
                check_fate(&resident, fate);
                n_accepted++;
            } else {
                /* --force and --name together bring back any machine that has a node. */
                assert_false(data >= DATA_MEMBER && resident.is_forced && resident.has_name);
            }
        }
    }
    assert_true(n_accepted > 0);
}

/* No refusal may lead to the loss of a node, unless the other cluster has proved its descent. */
static void test_join__tells_a_stranger_how_to_keep_its_data(void **)
{
    static const struct {
        bool is_alone, has_successor;
        const char *advice, *wrong;
    } cases[] = {
        {false, false, "caisson cluster recover --data-dir data", "--keep-content"},
        {true, false, "caisson cluster init", "--keep-content"},
        {false, true, "--keep-content", "recover"},
        {true, true, "--keep-content", "init"},
    };

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct resident resident = resident_of(DATA_MEMBER, 0);
        enum resident_fate fate;
        struct reason why;

        resident.is_alone = cases[i].is_alone;
        resident.has_successor = cases[i].has_successor;
        assert_int_equal(resident_decide(&resident, &resident.data_state.identity, &fate, &why),
                         ERROR_EXISTS);
        assert_non_null(strstr(why.text, cases[i].advice));
        assert_null(strstr(why.text, cases[i].wrong));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_join__loses_nothing_and_ignores_nothing),
        cmocka_unit_test(test_join__tells_a_stranger_how_to_keep_its_data),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
