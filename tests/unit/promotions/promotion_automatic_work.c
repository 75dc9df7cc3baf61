#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "promotion/automatic/automatic_watch.h"
#include "promotion/lifecycle/commands.h"
#include "promotion/record/promotion.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/changes.h"
#include "store/catalog/table.h"
#include "tests/lib/promotion_fixture.h"

/* The search for automatic promotions reads only what has changed, and misses nothing. */

constexpr unsigned TEAMS = 30;
constexpr unsigned SERVICES = 20;
#define LONG "dev/team3/a-name-that-is-longer-than-the-part-that-a-change-keeps-of-it-"

struct trial {
    struct catalog_fixture *fixture;
    struct automatic_watch *watch;
    char taken[512]; /* The sources of the promotions, in their order. */
    uint64_t work;
    unsigned n_steps;
};

static void add_team(struct catalog_fixture *fixture, unsigned team)
{
    char name[32], document[256];

    snprintf(name, sizeof name, "team%u", team);
    snprintf(document, sizeof document,
             "{\"stages\":[{\"name\":\"dev\",\"repos\":\"dev/%s/*\",\"write\":\"open\"},"
             "{\"name\":\"test\",\"repos\":\"test/%s/*\",\"write\":\"promotion-only\","
             "\"from\":\"dev\",\"auto\":\"newest\"}]}",
             name, name);
    assert_int_equal(shop_pipeline(fixture, name, document), OK);
}

static void note_promotion(struct trial *trial)
{
    struct promotion_result result;
    struct promotion promotion;
    struct catalog_txn txn;
    size_t size = strlen(trial->taken);

    assert_int_equal(promotion_result_read(trial->fixture->result.body, &result), OK);
    catalog_read(trial->fixture->catalog, &txn);
    assert_int_equal(promotion_load(&txn, result.id, &promotion), OK);
    snprintf(trial->taken + size, sizeof trial->taken - size, BYTES_FMT " ",
             BYTES_ARG(promotion.items[0].source));
    promotion_destroy(&promotion);
    catalog_read_end(&txn);
}

/* Returns false if there is nothing left to do. */
static bool step(struct trial *trial)
{
    uint64_t before = automatic_watch_work(trial->watch);
    struct buffer command = fixture_command();
    bool has_command = automatic_watch_next(trial->watch, trial->fixture->time_ms, &command);

    assert_in_range(automatic_watch_work(trial->watch) - before, 0, AUTOMATIC_STEP_WORK + 100);
    trial->work += automatic_watch_work(trial->watch) - before;
    trial->n_steps++;
    if (!has_command) {
        buffer_release(&command);
        return automatic_watch_is_searching(trial->watch);
    }
    assert_int_equal(fixture_apply(trial->fixture, &command), OK);
    note_promotion(trial);
    return true;
}

static const char *take_all(struct trial *trial)
{
    trial->taken[0] = '\0';
    trial->work = trial->n_steps = 0;
    /* Changes during a search begin the next one. */
    while (step(trial) || step(trial)) {
    }
    return trial->taken;
}

static struct trial begin(struct catalog_fixture *fixture)
{
    struct trial trial = {.fixture = fixture};
    char name[64];

    for (unsigned i = 0; i < TEAMS * SERVICES; i++) {
        snprintf(name, sizeof name, "dev/team%u/svc%u", i / SERVICES, i % SERVICES);
        (void)fixture_image(fixture, name, "old", "old");
        snprintf(name, sizeof name, "v%u", i);
        (void)fixture_image(fixture, "dev/team1/svc1", "old", name);
    }
    for (unsigned i = 0; i < TEAMS; i++) {
        add_team(fixture, i);
    }
    trial.watch = automatic_watch_open(fixture->catalog);
    assert_string_equal(take_all(&trial), "");
    assert_true(trial.n_steps > 4);
    return trial;
}

static void test_search__reads_only_what_has_changed(void **state)
{
    struct trial trial = begin(*state);
    struct manifest_put put = fixture_put_of("dev/team2/svc2", "imported");
    struct bytes tag = text_of("imported");

    (void)fixture_image(*state, "other/app", "new", "1");
    assert_string_equal(take_all(&trial), "");
    assert_in_range(trial.work, 0, 1);

    (void)fixture_image(*state, "dev/team1/svc1", "new", "1");
    assert_string_equal(take_all(&trial), "dev/team1/svc1 ");
    assert_in_range(trial.work, 1, 5);

    assert_true(strlen(LONG) > CHANGE_NAME_MAX);
    (void)fixture_image(*state, LONG "b", "new", "1");
    (void)fixture_image(*state, LONG "a", "new", "1");
    assert_string_equal(take_all(&trial), LONG "b " LONG "a ");
    assert_in_range(trial.work, 1, 10);

    /* Its date puts this tag behind older ones in the order of lists. */
    put.tags = &tag;
    put.n_tags = 1;
    put.date.ms = 2;
    assert_int_equal(fixture_put(*state, &put), OK);
    assert_string_equal(take_all(&trial), "dev/team2/svc2 ");
    automatic_watch_close(trial.watch);
}

/* Whatever the search has passed already, an earlier change must not be left behind the mark. */
static void test_search__misses_no_change_between_its_steps(void **state)
{
    struct trial trial = begin(*state);
    const unsigned n_steps = trial.n_steps;
    char name[32];

    for (unsigned i = 0; i < n_steps; i++) {
        snprintf(name, sizeof name, "new%u", i);
        automatic_watch_again(trial.watch);
        for (unsigned k = 0; k < i; k++) {
            (void)step(&trial);
        }
        (void)fixture_image(*state, "dev/team3/svc0", name, name);
        (void)fixture_image(*state, "dev/team3/svc9", name, name);
        (void)fixture_image(*state, "dev/team9/svc1", name, name);
        assert_string_equal(take_all(&trial), "dev/team3/svc0 dev/team3/svc9 dev/team9/svc1 ");
    }
    automatic_watch_close(trial.watch);
}

static void test_search__finds_what_the_list_of_changes_has_lost(void **state)
{
    struct trial trial = begin(*state);

    (void)fixture_image(*state, "dev/team5/svc5", "new", "1");
    changes_forget(trial.fixture->catalog);
    assert_string_equal(take_all(&trial), "dev/team5/svc5 ");

    add_team(*state, TEAMS);
    (void)fixture_image(*state, "dev/team30/web", "new", "1");
    assert_string_equal(take_all(&trial), "dev/team30/web ");
    automatic_watch_close(trial.watch);
}

#define SHOP_TEST(name) cmocka_unit_test_setup_teardown(name, shop_setup, shop_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        SHOP_TEST(test_search__reads_only_what_has_changed),
        SHOP_TEST(test_search__misses_no_change_between_its_steps),
        SHOP_TEST(test_search__finds_what_the_list_of_changes_has_lost),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
