/* Small content goes into the log only if the log makes as many copies as a push needs, in as many
 * zones. */

#include "node/content/small_content.h"

#include "store/catalog/content/unfiled.h"
#include "tests/lib/scripted_log.h"
#include "tests/lib/site_fixture.h"

constexpr uint64_t UNSAVED_MAX = 64 * 1024 * 1024;

static const struct small_case {
    const char *name, *members;
    bool goes_in_log;
    struct replication_setting setting;
    const char *learners;  /* The members that have no vote in the log now, */
    const char *nonvoting; /* and those that are to have none. */
    uint64_t full_member, unsaved_bytes;
    bool has_no_quorum, is_disk_full, is_filed, is_unfiled;
} cases[] = {
    {"three members", "---", .goes_in_log = true},
    {"two members", "--", .goes_in_log = true},
    {"one member", "-", .goes_in_log = false},
    {"a write quorum of three", "---", false, .setting = {3, 3, STORE_DISK}},
    {"a write quorum of one", "---", false, .setting = {3, 1, STORE_DISK}},
    {"it has files", "---", false, .is_filed = true},
    {"it is in the log already", "---", true, .is_unfiled = true},
    {"two voters", "---", true, .learners = "3"},
    {"the first is no voter", "---", true, .learners = "1"},
    {"one voter", "---", false, .learners = "23"},
    {"one voter is to remain", "---", false, .nonvoting = "23"},
    {"no zone has a majority", "aabbc", .goes_in_log = true},
    {"a zone has a majority", "aaabc", .goes_in_log = false},
    {"a zone has a majority of the voters", "aabbc", false, .learners = "45"},
    {"a zone is to get a majority", "aabbc", false, .nonvoting = "45"},
    {"the first member is full", "---", false, .full_member = 1},
    {"the last member is full", "---", false, .full_member = 3},
    {"a member of the standby site is full", "---S", true, .full_member = 4},
    {"this disk is full", "---", false, .is_disk_full = true},
    {"no quorum", "---", false, .has_no_quorum = true},
    {"the log has room", "---", true, .unsaved_bytes = UNSAVED_MAX - 1},
    {"the log is long", "---", false, .unsaved_bytes = UNSAVED_MAX},
};

static void push_into_log(struct bytes content)
{
    const struct digest digest = scripted_digest(content);

    SCRIPTED_APPLY(command_blob_commit_content, text_of("ci"), text_of(SCRIPTED_REPOSITORY),
                   &digest, 0, content);
}

static bool goes_in_log(size_t size)
{
    const struct digest digest = scripted_digest(scripted_numbered(0));

    return small_content_goes_in_log(&scripted.worker, text_of(SCRIPTED_REPOSITORY), &digest, size);
}

static void open_cluster(const struct small_case *row)
{
    uint64_t ids[MEMBERS_MAX];

    scripted_log_open(row->members);
    if (row->setting.copies > 0) {
        scripted_set_replication(row->setting);
    }
    for (size_t n = scripted_ids(row->learners, ids); n > 0; n--) {
        scripted_log.status.members[ids[n - 1] - 1].role = MEMBER_LEARNER;
    }
    for (size_t n = scripted_ids(row->nonvoting, ids); n > 0; n--) {
        const struct label_change labels = {.votes = VOTES_NO};

        assert_int_equal(site_update_member(&scripted.fixture, ids[n - 1], labels), OK);
    }
    if (row->full_member != 0) {
        scripted_log.status.members[row->full_member - 1].has_told = true;
        scripted_log.status.members[row->full_member - 1].kept_free = 1;
    }
    if (row->is_disk_full) {
        scripted_fill_disk();
    }
    scripted_log.status.has_quorum = !row->has_no_quorum;
    scripted_log.status.unsaved_bytes = row->unsaved_bytes;
}

static void test_small_content__goes_in_the_log_only_if_that_is_as_safe(void **)
{
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        open_cluster(&cases[i]);
        if (cases[i].is_filed) {
            scripted_record(scripted_numbered(0), 0, "12");
        }
        if (cases[i].is_unfiled) {
            push_into_log(scripted_numbered(0));
        }
        if (goes_in_log(SCRIPTED_NUMBERED_SIZE) != cases[i].goes_in_log) {
            fail_msg("%s: the answer is %d", cases[i].name, !cases[i].goes_in_log);
        }
        scripted_close();
    }
}

static void test_small_content__has_limits_for_each_blob_and_for_all(void **)
{
    const size_t n_fitting = 16 * 1024 * 1024 / (UNFILED_SIZE_MAX + 1024); /* With its record. */

    scripted_log_open("---");
    assert_true(goes_in_log(1) && goes_in_log((size_t)UNFILED_SIZE_MAX));
    assert_false(goes_in_log(0) || goes_in_log(UNFILED_SIZE_MAX + 1));
    for (size_t i = 0; i <= n_fitting; i++) {
        assert_true(goes_in_log(1));
        push_into_log(scripted_content((size_t)UNFILED_SIZE_MAX - i, NULL));
    }
    assert_false(goes_in_log(1));
    scripted_close();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_small_content__goes_in_the_log_only_if_that_is_as_safe),
        cmocka_unit_test(test_small_content__has_limits_for_each_blob_and_for_all),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
