/* When a layer is collected, after any history of pushes, deletions, settings and releases. */

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/collection.h"
#include "store/catalog/content/content.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"
#include "tests/lib/catalog_fixture.h"

constexpr uint64_t MINUTE_MS = 60000;
constexpr unsigned NEVER = 1000;
#define APP   "dev/app"
#define LAYER "layer of image"

static enum error release_as_of(struct catalog_fixture *fixture, uint64_t as_of_ms)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_collection_release(&command, &id, text_of("admin"), as_of_ms);
    return fixture_apply(fixture, &command);
}

static enum error set_grace(struct catalog_fixture *fixture, uint64_t minutes)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_collection_put(&command, &id, text_of("admin"),
                           &(struct collection_setting){minutes * MINUTE_MS});
    return fixture_apply(fixture, &command);
}

/* As a node does before it answers a HEAD, or with repository "", before it finishes an upload. */
static enum error promise(struct catalog_fixture *fixture, const char *repository)
{
    const struct content_name name = {text_of(repository), digest_of_text(LAYER)};
    struct catalog_txn txn;
    struct buffer command;
    struct command_id id;
    bool is_short;

    catalog_read(fixture->catalog, &txn);
    is_short = repository[0] != '\0'
                   ? catalog_grace_is_short(&txn, name.repository, &name.digest, fixture->time_ms)
                   : content_needs_grace(&txn, text_of("dev/b"), &name.digest, fixture->time_ms);
    catalog_read_end(&txn);
    if (!is_short) {
        return OK;
    }
    command = fixture_command();
    id = fixture_id(fixture);
    command_grace_renew(&command, &id, text_of("ci"), &name, 1);
    return fixture_apply(fixture, &command);
}

static enum error take_step(struct catalog_fixture *fixture, char step)
{
    const struct digest image = digest_of_text("image");

    switch (step) {
    case '^':
        fixture_set_level(fixture, LEVEL_10);
        return OK;
    case '.':
        fixture->time_ms += 20 * MINUTE_MS;
        return OK;
    case 'i':
        (void)fixture_image(fixture, APP, "image", "v1");
        return OK;
    case 'd':
        return fixture_delete_manifest(fixture, APP, &image);
    case 'u':
        return fixture_blob(fixture, APP, LAYER);
    case 'o':
        return fixture_blob(fixture, "dev/other", LAYER);
    case 'x':
        return fixture_unlink(fixture, APP, LAYER);
    case 'h':
        return promise(fixture, APP);
    case 'f':
        return promise(fixture, "");
    case 's':
        return set_grace(fixture, 10);
    case 'l':
        return set_grace(fixture, 120);
    default:
        return release_as_of(fixture, UINT64_MAX);
    }
}

/* Collect once a minute, and return the minutes until the layer is gone. */
static unsigned minutes_kept(struct catalog_fixture *fixture)
{
    const struct digest layer = digest_of_text(LAYER);

    fixture->time_ms += MINUTE_MS / 2;
    for (unsigned minutes = 0; minutes < 200; minutes++) {
        struct buffer command = fixture_command();
        struct command_id id = fixture_id(fixture);
        struct blob_record blob;
        struct catalog_txn txn;
        enum error error;

        command_collect(&command, &id, text_of("caisson"), UINT64_MAX, COLLECT_MAX);
        assert_int_equal(fixture_apply(fixture, &command), OK);
        catalog_read(fixture->catalog, &txn);
        error = catalog_blob(&txn, &layer, &blob);
        catalog_read_end(&txn);
        if (error != OK) {
            return minutes;
        }
        fixture->time_ms += MINUTE_MS;
    }
    return NEVER;
}

/* Each history begins at level 9 with a grace period of an hour. Its steps:
 *   ^ upgrade        . 20 minutes pass   s set 10 minutes   l set 2 hours      r release
 *   i push an image  d delete it         u upload its layer o the same, to another repository
 *   h HEAD of it     x unlink it         f an upload of it is about to finish */
static const struct history {
    const char *steps;
    unsigned minutes;
} histories[] = {
    /* A release ends the wait of what was deleted before it. */
    {"^id", 90},
    {"^idr", 0},
    {"^uxr", 0},
    {"^irdr", 0},
    {"^ird", 90},
    {"^ir", NEVER},
    {"^idrl", 0},
    {"^idri", NEVER},
    {"^idrid", 90},
    {"^uxfidr", 0},
    /* It takes nothing from a push. */
    {"^ur", 90},
    {"^idhr", 90},
    {"^idrh", 90},
    {"^idur", 90},
    {"^iodr", 90},
    {"^uxfr", 90},
    {"^uf.xr", 70},
    {"^uf..xr", 90},
    {"idh^r", 90},
    /* The present setting counts, but a HEAD that wrote nothing still gets all of it. */
    {"^ids", 15},
    {"^id.s", 0},
    {"^idl", 180},
    {"^idsl", 180},
    {"^us", 15},
    {"^u.hs", 10},
    {"^u.ls", 10},
    /* What has ended stays so, also if it was not collected yet. */
    {"^us.l", 0},
    {"^ids.l", 0},
    {"^u.....s", 0},
    {"^u.sl", 160},
    /* Below level 10, the end is fixed. After the upgrade, a shorter setting applies to it. */
    {"ids", 90},
    {"idl", 90},
    {"id.^", 70},
    {"id^l", 90},
    {"id^s", 15},
    {"ids^", 15},
    {"id^.s", 10},
};

static void test_grace__ends_as_its_history_says(void **)
{
    for (size_t i = 0; i < sizeof histories / sizeof histories[0]; i++) {
        struct catalog_fixture fixture;
        unsigned minutes;

        fixture_init(&fixture);
        fixture_set_level(&fixture, LEVEL_9);
        for (const char *step = histories[i].steps; *step != '\0'; step++) {
            assert_int_equal(take_step(&fixture, *step), OK);
        }
        minutes = minutes_kept(&fixture);
        fixture_end(&fixture);
        if (minutes != histories[i].minutes) {
            fail_msg("%s: kept for %u minutes", histories[i].steps, minutes);
        }
    }
}

static void test_release__needs_its_level(void **)
{
    struct catalog_fixture fixture;

    fixture_init(&fixture);
    fixture_set_level(&fixture, LEVEL_9);
    assert_int_equal(release_as_of(&fixture, 0), ERROR_UNSUPPORTED);
    fixture_end(&fixture);
}

static uint64_t last_stamp(struct catalog_fixture *fixture)
{
    struct catalog_txn txn;
    uint64_t stamp_ms;

    catalog_read(fixture->catalog, &txn);
    stamp_ms = catalog_last_stamp(&txn);
    catalog_read_end(&txn);
    return stamp_ms;
}

/* The members were asked before that deletion, so their answers say nothing about it. */
static void test_release__spares_a_deletion_after_its_stamp(void **)
{
    struct catalog_fixture fixture;
    uint64_t asked_ms;

    fixture_init(&fixture);
    assert_int_equal(take_step(&fixture, '^'), OK);
    assert_int_equal(take_step(&fixture, 'i'), OK);
    asked_ms = last_stamp(&fixture);
    assert_int_equal(take_step(&fixture, 'd'), OK);
    assert_int_equal(release_as_of(&fixture, asked_ms), OK);
    assert_true(minutes_kept(&fixture) >= 60);
    fixture_end(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_grace__ends_as_its_history_says),
        cmocka_unit_test(test_release__needs_its_level),
        cmocka_unit_test(test_release__spares_a_deletion_after_its_stamp),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
