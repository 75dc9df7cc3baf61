/* Every kind of deadline lasts as long as it should, with every history of wrong clocks, whether it
 * was set before, during or after the mistake. */

#include "promotion/evaluation/evaluate.h"
#include "promotion/gates/gate.h"
#include "promotion/gates/gates.h"
#include "promotion/holds/holds.h"
#include "promotion/record/statuses.h"
#include "store/catalog/access/keys.h"
#include "store/catalog/access/robots.h"
#include "store/catalog/access/sessions.h"
#include "store/catalog/replay.h"
#include "store/catalog/stamps.h"
#include "tests/lib/release_fixture.h"

#include <string.h>

constexpr int64_t YEAR_MS = HOUR_MS * 24 * 365;
constexpr uint64_t LIFE_MS = 10 * HOUR_MS;
#define OLD_KEY BYTES_LITERAL("0123456789abcdef0123456789abcdef")
#define NEW_KEY BYTES_LITERAL("1123456789abcdef0123456789abcdef")

struct world {
    struct catalog_fixture fixture;
    struct digest image;
    struct release_result promotion;
};

static struct buffer begin(struct world *world, struct command_id *id)
{
    *id = fixture_id(&world->fixture);
    return fixture_command();
}

static void apply(struct world *world, struct buffer command)
{
    assert_int_equal(fixture_apply(&world->fixture, &command), OK);
}

/* --- deadlines -------------------------------------------------------------------------------- */

static void put_key_as(struct world *world, struct bytes hash, const char *label)
{
    struct command_id id;
    struct buffer command = begin(world, &id);

    command_key_put(&command, &id, text_of("alice"),
                    &(struct login_key){.hash = hash, .owner = text_of("alice")}, text_of(label),
                    LIFE_MS);
    apply(world, command);
}

static void put_key(struct world *world)
{
    put_key_as(world, OLD_KEY, "laptop");
}

static void put_robot_for(struct world *world, uint64_t life_ms)
{
    struct command_id id;
    struct buffer command = begin(world, &id);
    struct user_record robot = {.name = text_of("builder"), .person = text_of("alice")};

    robot.bindings = BYTES_LITERAL("\x90");
    command_robot_put(&command, &id, text_of("alice"), &robot, OLD_KEY, text_of("old"), life_ms);
    apply(world, command);
}

static void put_robot(struct world *world)
{
    put_robot_for(world, LIFE_MS);
}

static void rotate(struct world *world, uint64_t overlap_ms)
{
    struct command_id id;
    struct buffer command = begin(world, &id);

    command_robot_rotate(&command, &id, text_of("alice"), text_of("builder"), NEW_KEY,
                         text_of("new"), 0, overlap_ms);
    apply(world, command);
}

static void rotate_with_overlap(struct world *world)
{
    put_robot_for(world, 10 * YEAR_MS);
    rotate(world, LIFE_MS);
}

static bool key_works(struct world *world)
{
    struct catalog_txn txn;
    struct login_key key;
    bool works;

    catalog_read(world->fixture.catalog, &txn);
    works = catalog_login_key(&txn, OLD_KEY, &key) == OK && key.ends_ms > world->fixture.time_ms;
    catalog_read_end(&txn);
    return works;
}

static void put_hold(struct world *world, struct hold hold)
{
    struct command_id id;
    struct buffer command = begin(world, &id);

    hold.reason = text_of("a test");
    command_hold_put(&command, &id, text_of("alice"), &hold);
    apply(world, command);
}

static void enter_test(struct world *world)
{
    assert_true(release_promote(&world->fixture, "test", &world->image, "1.0.0").is_committed);
    world->promotion = release_request(&world->fixture, "prod", &world->image, "1.0.0");
}

static void quarantine(struct world *world)
{
    enter_test(world);
    put_hold(world, (struct hold){.id = text_of("01234567890123456789012345"),
                                  .kind = HOLD_QUARANTINE,
                                  .digest = world->image,
                                  .until_ms = world->fixture.time_ms + LIFE_MS});
}

static void report_check(struct world *world)
{
    struct command_id id;
    struct buffer command;

    enter_test(world);
    command = begin(world, &id);
    command_status_put_in(&command, &id, text_of("alice"), BYTES_NONE, &world->image,
                          text_of("e2e"), STATUS_SUCCESS, text_of(""), text_of(""), LIFE_MS);
    apply(world, command);
}

static void approve(struct world *world)
{
    enter_test(world);
    assert_int_equal(shop_decide(&world->fixture, "alice", world->promotion.name, true).status, OK);
}

static bool is_ready(struct world *world)
{
    struct promotion promotion = shop_load(&world->fixture, world->promotion.name);
    struct evaluation evaluation;
    struct catalog_txn txn;
    bool passes = true;

    catalog_read(world->fixture.catalog, &txn);
    evaluate_stored(&txn, &promotion, world->fixture.time_ms, &evaluation);
    for (size_t i = 0; i < evaluation.n_gates; i++) {
        passes &= evaluation.gates[i].result == GATE_PASS;
    }
    catalog_read_end(&txn);
    promotion_destroy(&promotion);
    return passes;
}

static bool waits(struct world *world)
{
    return !is_ready(world);
}

#define GATE(members) ",\"gates\":[{\"id\":\"gate\"," members "}]"
#define STATUS(more)                                                                               \
    GATE("\"type\":\"status\",\"contexts\":[{\"name\":\"e2e\",\"reporter\":\"alice\"" more "}]")

static const struct deadline {
    const char *name, *gates;
    void (*set)(struct world *world);
    bool (*lasts)(struct world *world);
    bool is_time_of_day; /* The user or the node names its end, so a wrong clock gives a wrong one.
                          */
} deadlines[] = {
    {"a person's key", "", put_key, key_works},
    {"a robot's key", "", put_robot, key_works},
    {"an overlap", "", rotate_with_overlap, key_works},
    {"a quarantine", "", quarantine, waits, true},
    {"soak", GATE("\"type\":\"soak\",\"min\":\"10h\""), enter_test, waits},
    {"minAge", GATE("\"type\":\"age\",\"minAge\":\"10h\""), enter_test, waits},
    {"maxAge", GATE("\"type\":\"age\",\"maxAge\":\"10h\""), enter_test, is_ready},
    {"a check", STATUS(""), report_check, is_ready},
    {"an approval", GATE("\"type\":\"approvals\",\"expire\":\"10h\",\"rules\":[{\"min\":1}]"),
     approve, is_ready},
};

/* --- clocks ----------------------------------------------------------------------------------- */

enum when { BEFORE, DURING, AFTER, WHENS };

static const struct mistake {
    int64_t error_ms;
    unsigned level; /* Until it is corrected. */
} mistakes[] = {
    {0, SHOP_LEVEL_OWN},
    {YEAR_MS, SHOP_LEVEL_OWN},
    {2 * HOUR_MS, SHOP_LEVEL_OWN},
    {-YEAR_MS, SHOP_LEVEL_OWN},
    {-2 * (int64_t)HOUR_MS, SHOP_LEVEL_OWN},
    {YEAR_MS, LEVEL_8},
};

/* What the leader does when the clocks have changed. */
static void pass(struct world *world, int64_t ms)
{
    struct command_id id;
    struct buffer command = begin(world, &id);

    world->fixture.time_ms += (uint64_t)ms;
    command_clock_check(&command, &id);
    (void)fixture_apply(&world->fixture, &command); /* It is refused before the upgrade. */
}

static void open_world(struct world *world, unsigned level, const char *gates)
{
    release_fixture_open(&world->fixture, level, "", gates);
    pass(world, 50 * YEAR_MS);
    /* A clock that goes back into a long idle time looks like a correction. */
    for (unsigned i = 0; i < 14; i++) {
        pass(world, YEAR_MS / 12);
    }
    for (unsigned i = 0; i < 5; i++) {
        pass(world, HOUR_MS / 2);
    }
    world->image = release_push(&world->fixture, "image", "1.0.0");
}

/* These commands delete holds and keys that have expired. */
static void tidy(struct world *world)
{
    put_key_as(world, BYTES_LITERAL("2123456789abcdef0123456789abcdef"), "other");
    put_hold(world, (struct hold){.id = text_of("11234567890123456789012345"),
                                  .kind = HOLD_FREEZE,
                                  .repositories = text_of("other/**")});
}

static void try_deadline(const struct deadline *deadline, const struct mistake *mistake,
                         enum when when)
{
    struct world world;
    bool lasted, has_ended;

    open_world(&world, mistake->level, deadline->gates);
    for (enum when now = BEFORE; now < WHENS; now++) {
        if (now == when) {
            deadline->set(&world);
        }
        if (now == DURING && mistake->error_ms > 0 && mistake->level == SHOP_LEVEL_OWN) {
            tidy(&world);
        }
        pass(&world, now == BEFORE ? mistake->error_ms : now == DURING ? -mistake->error_ms : 0);
        if (now == DURING && mistake->level != SHOP_LEVEL_OWN) {
            release_upgrade(&world.fixture);
            pass(&world, 0);
        }
    }
    pass(&world, LIFE_MS - HOUR_MS / 10);
    lasted = deadline->lasts(&world);
    pass(&world, HOUR_MS / 5);
    has_ended = !deadline->lasts(&world);
    if (!lasted || !has_ended) {
        fail_msg("%s ends too %s: error %lld h, level %u, moment %d", deadline->name,
                 lasted ? "late" : "early", (long long)mistake->error_ms / (long long)HOUR_MS,
                 mistake->level, (int)when);
    }
    fixture_end(&world.fixture);
}

static void test_deadlines__follow_a_corrected_clock(void **)
{
    for (size_t i = 0; i < COUNT(deadlines); i++) {
        for (size_t k = 0; k < COUNT(mistakes); k++) {
            for (enum when when = BEFORE; when < WHENS; when++) {
                if (when != DURING || !deadlines[i].is_time_of_day) {
                    try_deadline(&deadlines[i], &mistakes[k], when);
                }
            }
        }
    }
}

static bool session_has_ended(struct world *world, struct bytes session)
{
    struct catalog_txn txn;
    bool has_ended;

    catalog_read(world->fixture.catalog, &txn);
    has_ended = catalog_session_has_ended(&txn, session);
    catalog_read_end(&txn);
    return has_ended;
}

static struct table_key end_new_session(struct world *world)
{
    struct table_key session = {.size = 0};
    struct command_id id;
    struct buffer command = begin(world, &id);

    table_key_add_uint(&session, world->fixture.time_ms);
    memset(session.data + session.size, 7, SESSION_ID_SIZE - session.size);
    session.size = SESSION_ID_SIZE;
    assert_false(session_has_ended(world, table_key_view(&session)));
    command_session_end(&command, &id, text_of("alice"), table_key_view(&session));
    apply(world, command);
    return session;
}

static void test_revocations__do_not_depend_on_the_time(void **)
{
    struct table_key session;
    struct world world;

    open_world(&world, SHOP_LEVEL_OWN, "");
    put_robot_for(&world, 10 * YEAR_MS);
    session = end_new_session(&world);
    pass(&world, YEAR_MS);
    rotate(&world, 0);
    (void)end_new_session(&world); /* This removes the first from the table. */
    for (unsigned i = 0; i < 3; i++) {
        assert_false(key_works(&world));
        assert_true(session_has_ended(&world, table_key_view(&session)));
        pass(&world, -YEAR_MS);
    }
    fixture_end(&world.fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_deadlines__follow_a_corrected_clock),
        cmocka_unit_test(test_revocations__do_not_depend_on_the_time),
    };

    return cmocka_run_group_tests_name("promotion/clock", tests, NULL, NULL);
}
