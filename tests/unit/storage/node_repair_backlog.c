/* Whether a node that has just started still lacks content. The node is member 1, and the test
 * plays the log and the repair. */

#include "node/content/repair_backlog.h"

#include "node/content/repair.h"
#include "tests/lib/scripted_log.h"
#include "tests/lib/site_fixture.h"

#include <string.h>

constexpr unsigned STUCK_MS = 120000;
constexpr unsigned COUNT_MAX = 1000;

static struct repair_backlog backlog;
static struct repair_status status;
static struct reason why;

void repair_status(struct repair *, struct repair_status *out)
{
    *out = status;
}

static void open_backlog(void)
{
    scripted_log_open("---");
    status = (struct repair_status){};
    repair_backlog_init(&backlog, &scripted.worker);
}

static enum repair_backlog_state look(void)
{
    return repair_backlog_look(&backlog, &scripted_log.status, &why);
}

static void test_backlog__has_the_state_of_what_is_missing(void **)
{
    static const struct {
        const char *name, *holders;
        enum repair_backlog_state expected;
        const char *away;
        struct repair_status repair;
    } rows[] = {
        {"it is here", "12", .expected = REPAIR_BACKLOG_NONE},
        {"it is here, and a member is away", "12", REPAIR_BACKLOG_NONE, .away = "2"},
        {"it is lost", "", .expected = REPAIR_BACKLOG_NONE},
        {"it is missing", "23", .expected = REPAIR_BACKLOG_COMING},
        {"one holder is away", "23", REPAIR_BACKLOG_COMING, .away = "3"},
        {"both holders are away", "23", REPAIR_BACKLOG_OUT_OF_REACH, .away = "23"},
        {"the disk is full", "23", REPAIR_BACKLOG_STUCK, .repair.is_full = true},
        {"the files are unchecked", "12", REPAIR_BACKLOG_LOOKING,
         .repair.files.is_unchecked = true},
        {"a listed file is missing", "12", REPAIR_BACKLOG_COMING, .repair.files.n_missing = 1},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        uint64_t away[MEMBERS_MAX];

        open_backlog();
        status = rows[i].repair;
        scripted_record(scripted_numbered(0), 0, rows[i].holders);
        for (size_t n = scripted_ids(rows[i].away, away); n > 0; n--) {
            scripted_log.status.members[away[n - 1] - 1].connected = false;
        }
        if (look() != rows[i].expected) {
            fail_msg("%s: the state is %d", rows[i].name, (int)look());
        }
        scripted_close();
    }
}

static void test_backlog__is_what_any_member_had_committed_at_the_first_look(void **)
{
    const struct digest digest = scripted_digest(scripted_numbered(0));

    for (size_t ahead = 0; ahead < 3; ahead++) {
        open_backlog();
        scripted_log.status.members[ahead].progress.commit_index = 100;
        scripted_log.status.progress.applied_index = 99;
        assert_int_equal(look(), REPAIR_BACKLOG_UNKNOWN);
        scripted_record(scripted_numbered(0), 0, "23");
        scripted_log.status.members[ahead].progress.commit_index = 200;
        scripted_log.status.progress.applied_index = 100;
        assert_int_equal(look(), REPAIR_BACKLOG_COMING);
        scripted_record(scripted_numbered(1), 0, "23");
        site_hold(&scripted.fixture, 1, &digest, true);
        assert_int_equal(look(), REPAIR_BACKLOG_NONE);
        scripted_close();
    }
}

static void test_backlog__is_stuck_after_minutes_of_nothing_but_failures(void **)
{
    static const struct {
        const char *name;
        size_t n_blobs;
        uint64_t ms;
        enum repair_backlog_state expected;
        bool has_failure, has_fetched;
    } rows[] = {
        {"only failures", 2, STUCK_MS, REPAIR_BACKLOG_STUCK, true, false},
        {"not for long enough", 2, STUCK_MS - 1, REPAIR_BACKLOG_COMING, true, false},
        {"a long fetch", 2, STUCK_MS, REPAIR_BACKLOG_COMING, false, false},
        {"one has arrived", 2, STUCK_MS, REPAIR_BACKLOG_COMING, true, true},
        {"one of too many to count has arrived", COUNT_MAX + 1, STUCK_MS, REPAIR_BACKLOG_COMING,
         true, true},
    };
    const struct digest digest = scripted_digest(scripted_numbered(0));

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        open_backlog();
        for (size_t k = 0; k < rows[i].n_blobs; k++) {
            scripted_record(scripted_numbered(k), 0, "23");
        }
        assert_int_equal(look(), REPAIR_BACKLOG_COMING);
        assert_int_equal(strstr(why.text, "1000") != NULL, rows[i].n_blobs > COUNT_MAX);
        scripted_pass(rows[i].ms);
        status.failed = rows[i].has_failure;
        status.fetched = rows[i].has_fetched;
        site_hold(&scripted.fixture, 1, &digest, rows[i].has_fetched);
        if (look() != rows[i].expected) {
            fail_msg("%s: the state is %d", rows[i].name, (int)look());
        }
        scripted_close();
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_backlog__has_the_state_of_what_is_missing),
        cmocka_unit_test(test_backlog__is_what_any_member_had_committed_at_the_first_look),
        cmocka_unit_test(test_backlog__is_stuck_after_minutes_of_nothing_but_failures),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
