#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "promotion/automatic/automatic_watch.h"
#include "promotion/holds/holds.h"
#include "promotion/lifecycle/commands.h"
#include "promotion/lifecycle/supersede.h"
#include "promotion/plans/plan.h"
#include "promotion/record/promotion.h"
#include "store/catalog/access/users.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/table.h"
#include "tests/lib/old_commands.h"
#include "tests/lib/promotion_fixture.h"
#include "tests/lib/registry_scan_fixture.h"

/* Stages that take what is new by themselves. The watch plays the leader's part. */

#define STAGES(test, prod)                                                                         \
    "{\"groups\":{\"managers\":[\"alice\",\"bob\"]},\"stages\":["                                  \
    "{\"name\":\"dev\",\"repos\":\"dev/shop/*\",\"write\":\"open\"},"                              \
    "{\"name\":\"test\",\"repos\":\"test/shop/"                                                    \
    "*\",\"write\":\"promotion-only\",\"from\":\"dev\"" test "},"                                  \
    "{\"name\":\"prod\",\"repos\":\"prod/shop/"                                                    \
    "*\",\"write\":\"promotion-only\",\"from\":\"test\"" prod "}]}"
#define AUTO ",\"auto\":\"newest\""
#define FOUR_EYES                                                                                  \
    ",\"gates\":[{\"id\":\"4eyes\",\"type\":\"approvals\",\"rules\":[{\"users\":[\"alice\","       \
    "\"bob\",\"ci\"],"                                                                             \
    "\"min\":1}]}]"
#define SHOP_TEST(name) cmocka_unit_test_setup_teardown(name, shop_setup, shop_teardown)

struct taken {
    char id[PROMOTION_ID_SIZE + 1];
    size_t n; /* How many changes became promotions. */
};

/* Take all that is new; the last promotion that came of it. */
static struct taken take(struct catalog_fixture *fixture, struct automatic_watch *watch)
{
    struct taken taken = {"", 0};

    for (;;) {
        struct buffer command = fixture_command();
        struct promotion_result result;

        if (!automatic_watch_next(watch, fixture->time_ms, &command)) {
            buffer_release(&command);
            return taken;
        }
        assert_int_equal(fixture_apply(fixture, &command), OK);
        assert_int_equal(promotion_result_read(fixture->result.body, &result), OK);
        if (result.id.size > 0) {
            snprintf(taken.id, sizeof taken.id, "%.*s", BYTES_ARG(result.id));
            taken.n++;
        }
    }
}

static struct promotion load(struct catalog_fixture *fixture, const char *id)
{
    struct promotion promotion;
    struct catalog_txn txn;

    catalog_read(fixture->catalog, &txn);
    assert_int_equal(promotion_load(&txn, bytes_of_string(id), &promotion), OK);
    catalog_read_end(&txn);
    return promotion;
}

static enum promotion_state state_of(struct catalog_fixture *fixture, const char *id)
{
    struct promotion promotion = load(fixture, id);
    enum promotion_state promotion_state = promotion.state;

    promotion_destroy(&promotion);
    return promotion_state;
}

static struct shop_result commit(struct catalog_fixture *fixture, const char *id)
{
    struct buffer command = fixture_command();
    struct command_id command_id = fixture_id(fixture);

    command_promotion_commit(&command, &command_id, text_of("caisson"), bytes_of_string(id));
    return shop_result_of(fixture, &command);
}

static struct automatic_watch *watch_with(struct catalog_fixture *fixture, const char *document)
{
    assert_int_equal(shop_pipeline(fixture, "shop", document), OK);
    return automatic_watch_open(fixture->catalog);
}

static void test_automatic__takes_what_is_pushed_and_nothing_older(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest old = fixture_image(fixture, "dev/shop/web", "old", "0.9"), image, tagged;
    struct automatic_watch *watch = watch_with(fixture, STAGES(AUTO, ""));
    struct promotion promotion;
    struct taken taken;

    assert_int_equal(take(fixture, watch).n, 0);
    image = fixture_image(fixture, "dev/shop/web", "new", "1.0");
    (void)fixture_image(fixture, "elsewhere/web", "new", "1.0");
    taken = take(fixture, watch);
    assert_int_equal(taken.n, 1);
    promotion = load(fixture, taken.id);
    assert_true(promotion_is(&promotion, KIND_AUTOMATIC));
    assert_true(bytes_equal_string(promotion.requester, "ci"));
    promotion_destroy(&promotion);
    assert_int_equal(commit(fixture, taken.id).status, OK);
    assert_int_equal(shop_tag(fixture, "test/shop/web", "1.0", &tagged), OK);
    assert_true(digest_equal(&tagged, &image));
    assert_false(shop_has_manifest(fixture, "test/shop/web", &old));
    assert_int_equal(take(fixture, watch).n, 0);
    automatic_watch_close(watch);
}

/* Two leaders that know nothing of each other, and a command that comes late. */
static void test_automatic__takes_a_change_once_whoever_leads(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct automatic_watch *one = watch_with(fixture, STAGES(AUTO, ""));
    struct automatic_watch *two = automatic_watch_open(fixture->catalog);
    struct buffer late = fixture_command();
    struct shop_result result;

    (void)fixture_image(fixture, "dev/shop/web", "new", "1.0");
    assert_true(automatic_watch_next(one, fixture->time_ms, &late));
    assert_int_equal(take(fixture, two).n, 1);
    result = shop_result_of(fixture, &late);
    assert_int_equal(result.error, OK);
    assert_true(result.is_repeat);
    automatic_watch_again(one);
    assert_int_equal(take(fixture, one).n, 0);
    automatic_watch_close(one);
    automatic_watch_close(two);
}

static void test_automatic__ids_of_one_millisecond_keep_their_order(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct automatic_watch *watch = watch_with(fixture, STAGES(AUTO, ""));
    uint64_t now_ms = fixture->time_ms;
    char before[PROMOTION_ID_SIZE + 1] = "", tag[16];

    for (unsigned i = 0; i < 10; i++) {
        struct buffer command = fixture_command();
        struct promotion_result result;

        snprintf(tag, sizeof tag, "1.%u", i);
        (void)fixture_image(fixture, "dev/shop/web", tag, tag);
        assert_true(automatic_watch_next(watch, now_ms, &command));
        assert_int_equal(fixture_apply(fixture, &command), OK);
        assert_int_equal(promotion_result_read(fixture->result.body, &result), OK);
        assert_true(bytes_compare(result.id, bytes_of_string(before)) > 0);
        snprintf(before, sizeof before, BYTES_FMT, BYTES_ARG(result.id));
    }
    automatic_watch_close(watch);
}

/* The number of changes that become promotions at that time. */
static size_t take_at(struct catalog_fixture *fixture, struct automatic_watch *watch,
                      uint64_t time_ms)
{
    fixture->time_ms = time_ms;
    return take(fixture, watch).n;
}

static void test_automatic__lets_an_image_rest_that_may_be_a_part(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct automatic_watch *watch =
        watch_with(fixture, STAGES(AUTO, ",\"tags\":{\"version\":\"semver\"}"));
    uint64_t since_ms;

    /* A later change of another repository waits behind it, and is not lost. */
    (void)runnable_image(fixture, "dev/shop/web", "one", "latest");
    (void)fixture_image(fixture, "dev/shop/api", "artifact", "latest");
    since_ms = fixture->time_ms;
    assert_int_equal(take_at(fixture, watch, since_ms + 1000), 0);
    assert_int_equal(take_at(fixture, watch, since_ms + 3000), 2);

    /* A version of a later stage rests longer, and the time of an election does not count. */
    (void)runnable_image(fixture, "dev/shop/web", "two", "1.0.0");
    since_ms = fixture->time_ms + 60000;
    automatic_watch_follow(watch, since_ms);
    assert_int_equal(take_at(fixture, watch, since_ms + 5999), 0);
    assert_int_equal(take_at(fixture, watch, since_ms + 6000), 1);
    automatic_watch_close(watch);
}

static void test_automatic__keeps_a_release_set_together(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct automatic_watch *watch = watch_with(fixture, STAGES("", AUTO));
    struct promotion_request_item items[] = {
        {.source = text_of("dev/shop/api"), .tag = text_of("2.0")},
        {.source = text_of("dev/shop/web"), .tag = text_of("1.0")}};
    struct promotion_request request = {.pipeline = text_of("shop"),
                                        .to = text_of("test"),
                                        .reason = text_of(""),
                                        .items = items,
                                        .n_items = 2};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    char memory[PROMOTION_ID_SIZE + 1];
    struct digest hash = digest_of_text("set");
    struct promotion promotion;
    struct taken taken;

    (void)fixture_image(fixture, "dev/shop/web", "web", "1.0");
    (void)fixture_image(fixture, "dev/shop/api", "api", "2.0");
    command_promotion_create(&command, &id, text_of("eve"), shop_id("S", memory), &request,
                             text_of(""), &hash);
    assert_int_equal(shop_result_of(fixture, &command).status, OK);
    assert_int_equal(shop_commit(fixture, "S").status, OK);
    taken = take(fixture, watch);
    assert_int_equal(taken.n, 1);
    promotion = load(fixture, taken.id);
    assert_int_equal(promotion.n_items, 2);
    /* Who asked for the step before, not who happened to commit it. */
    assert_true(bytes_equal_string(promotion.requester, "eve"));
    promotion_destroy(&promotion);
    automatic_watch_close(watch);
}

/* What is pushed is nobody's own to approve. */
static void test_automatic__who_pushed_may_not_approve(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct automatic_watch *watch = watch_with(fixture, STAGES(AUTO FOUR_EYES, ""));
    struct promotion promotion;
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    struct taken taken;

    shop_user(fixture, "ci", "test/**", ACTION_APPROVE);
    (void)fixture_image(fixture, "dev/shop/web", "new", "1.0");
    taken = take(fixture, watch);
    promotion = load(fixture, taken.id);
    command_promotion_decide(&command, &id, text_of("ci"), promotion.id, true, text_of(""),
                             &promotion.plan_hash);
    assert_int_equal(shop_result_of(fixture, &command).status, ERROR_NOT_ELIGIBLE);
    promotion_destroy(&promotion);
    automatic_watch_close(watch);
}

static size_t count_open(struct catalog_fixture *fixture)
{
    struct bytes id;
    struct catalog_txn txn;
    size_t n = 0;

    catalog_read(fixture->catalog, &txn);
    OPEN_PROMOTION_FOR_EACH (id, &txn) {
        n++;
    }
    catalog_read_end(&txn);
    return n;
}

/* The oldest is the nearest to the end of its soak: it stays. */
static void test_automatic__a_flood_of_versions_does_not_pile_up(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct automatic_watch *watch = watch_with(fixture, STAGES(AUTO FOUR_EYES, ""));
    struct taken first, last = {"", 0};
    char tag[16];
    int i;

    (void)fixture_image(fixture, "dev/shop/web", "first", "1.0");
    first = take(fixture, watch);
    for (i = 1; i <= 40; i++) {
        snprintf(tag, sizeof tag, "1.%d", i);
        fixture->time_ms += 10;
        (void)fixture_image(fixture, "dev/shop/web", tag, tag);
        last = take(fixture, watch);
        assert_int_equal(last.n, 1);
    }
    assert_int_equal(count_open(fixture), AUTOMATIC_WAITING_MAX);
    assert_int_equal(state_of(fixture, first.id), PROMOTION_OPEN);
    assert_int_equal(state_of(fixture, last.id), PROMOTION_OPEN);
    /* The one that is ended for its tag makes the room, so no second one has to. */
    fixture->time_ms += 10;
    (void)fixture_image(fixture, "dev/shop/web", "moved", "1.0");
    assert_int_equal(take(fixture, watch).n, 1);
    assert_int_equal(state_of(fixture, first.id), PROMOTION_SUPERSEDED);
    assert_int_equal(count_open(fixture), AUTOMATIC_WAITING_MAX);
    automatic_watch_close(watch);
}

static void test_automatic__the_newer_one_ends_the_older(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct automatic_watch *watch = watch_with(fixture, STAGES(AUTO, ""));
    struct taken moved, older, newer;

    (void)fixture_image(fixture, "dev/shop/web", "one", "latest");
    moved = take(fixture, watch);
    (void)fixture_image(fixture, "dev/shop/web", "two", "latest");
    assert_int_equal(take(fixture, watch).n, 1);
    assert_int_equal(state_of(fixture, moved.id), PROMOTION_SUPERSEDED);
    (void)fixture_image(fixture, "dev/shop/web", "older", "2.0");
    older = take(fixture, watch);
    fixture->time_ms += 10;
    (void)fixture_image(fixture, "dev/shop/web", "three", "3.0");
    newer = take(fixture, watch);
    assert_int_equal(state_of(fixture, older.id), PROMOTION_OPEN);
    assert_int_equal(commit(fixture, newer.id).status, OK);
    assert_string_equal(commit(fixture, older.id).code, "SUPERSEDED");
    assert_int_equal(state_of(fixture, older.id), PROMOTION_SUPERSEDED);
    automatic_watch_close(watch);
}

/* A signature that comes after the image has gone on follows it. */
static void test_automatic__evidence_follows_its_image(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct automatic_watch *watch = watch_with(fixture, STAGES(AUTO, AUTO));
    struct digest image = fixture_image(fixture, "dev/shop/web", "new", "1.0"), sbom, ignored;
    struct promotion promotion;
    struct taken taken = take(fixture, watch);

    assert_int_equal(commit(fixture, taken.id).status, OK);
    taken = take(fixture, watch);
    assert_int_equal(commit(fixture, taken.id).status, OK);
    assert_int_equal(shop_attach(fixture, "dev/shop/web", "sbom", &image, &sbom), OK);
    assert_int_equal(shop_attach(fixture, "dev/shop/web", "other", &sbom, &ignored), OK);
    taken = take(fixture, watch);
    assert_int_equal(taken.n, 1); /* The second comes along with the first. */
    promotion = load(fixture, taken.id);
    assert_true(promotion_is(&promotion, KIND_SYNC));
    promotion_destroy(&promotion);
    assert_int_equal(commit(fixture, taken.id).status, OK);
    assert_true(shop_has_manifest(fixture, "test/shop/web", &sbom));
    taken = take(fixture, watch);
    assert_int_equal(taken.n, 1);
    assert_int_equal(commit(fixture, taken.id).status, OK);
    assert_true(shop_has_manifest(fixture, "prod/shop/web", &sbom));
    assert_int_equal(take(fixture, watch).n, 0);
    automatic_watch_close(watch);
}

static struct shop_result roll_back(struct catalog_fixture *fixture, const char *name,
                                    const struct digest *digest)
{
    char memory[PROMOTION_ID_SIZE + 1];
    struct promotion_request_item item = {.source = text_of("test/shop/web"),
                                          .root = *digest,
                                          .tags = {text_of("latest")},
                                          .n_tags = 1};
    struct promotion_request request = {.pipeline = text_of("shop"),
                                        .to = text_of("test"),
                                        .reason = text_of("1042"),
                                        .kind = KIND_ROLLBACK,
                                        .items = &item,
                                        .n_items = 1};
    struct digest hash = digest_of_text(name);
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_promotion_create(&command, &id, text_of("ci"), shop_id(name, memory), &request,
                             text_of(""), &hash);
    return shop_result_of(fixture, &command);
}

/* Return the id of the only hold. It is valid until the next call. */
static struct bytes hold_id(struct catalog_fixture *fixture)
{
    static char id[PROMOTION_ID_SIZE];
    struct hold hold;
    struct catalog_txn txn;

    catalog_read(fixture->catalog, &txn);
    HOLD_FOR_EACH (hold, &txn, fixture->time_ms) {
        memcpy(id, hold.id.data, sizeof id);
        break;
    }
    catalog_read_end(&txn);
    return bytes_of(id, sizeof id);
}

static void test_automatic__waits_after_a_rollback_until_somebody_says_so(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct automatic_watch *watch = watch_with(fixture, STAGES(AUTO, AUTO));
    struct digest good = fixture_image(fixture, "dev/shop/web", "good", "latest"), now;
    struct buffer command;
    struct command_id id;
    struct taken taken = take(fixture, watch);

    assert_int_equal(commit(fixture, taken.id).status, OK);
    (void)fixture_image(fixture, "dev/shop/web", "bad", "latest");
    taken = take(fixture, watch);
    assert_int_equal(commit(fixture, taken.id).status, OK);
    assert_int_equal(roll_back(fixture, "R", &good).status, OK);
    assert_int_equal(shop_commit(fixture, "R").status, OK);
    /* prod is automatic too, and has "bad" in its queue at most. */
    assert_int_equal(take(fixture, watch).n, 0);
    (void)fixture_image(fixture, "dev/shop/web", "worse", "latest");
    taken = take(fixture, watch);
    assert_string_equal(commit(fixture, taken.id).code, "AUTOMATIC_HELD");
    assert_int_equal(shop_tag(fixture, "test/shop/web", "latest", &now), OK);
    assert_true(digest_equal(&now, &good));
    /* Who asks by hand is not held. */
    (void)fixture_image(fixture, "dev/shop/web", "fixed", "2.0");
    assert_int_equal(shop_create(fixture, "H", "test", "dev/shop/web", "2.0").status, OK);
    assert_int_equal(shop_commit(fixture, "H").status, OK);
    command = fixture_command();
    id = fixture_id(fixture);
    command_hold_lift(&command, &id, text_of("admin"), hold_id(fixture), text_of("fixed"));
    assert_int_equal(fixture_apply(fixture, &command), OK);
    assert_int_equal(commit(fixture, taken.id).status, OK);
    automatic_watch_close(watch);
}

/* An image under such a tag would replace the attachments of another image. */
static void test_automatic__promotes_no_tag_of_attachments(void **state)
{
    struct automatic_watch *watch = watch_with(*state, STAGES(AUTO, ""));

    (void)fixture_image(*state, "dev/shop/web", "new", "sha512-0123456789abcdef.att");
    assert_int_equal(take(*state, watch).n, 0);
    automatic_watch_close(watch);
}

static void test_automatic__audits_a_tag_that_it_leaves_out(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct automatic_watch *watch = watch_with(fixture, STAGES(AUTO, ""));
    struct manifest_put put = fixture_put_of("dev/shop/web", "image");
    struct bytes tags[PROMOTION_TAGS_MAX + 1];
    char names[PROMOTION_TAGS_MAX + 1][8];
    struct audit_record record;
    struct catalog_txn txn;
    struct digest tagged;
    json_t *details = NULL;
    const char *tag, *code;
    struct taken taken;

    for (unsigned i = 0; i <= PROMOTION_TAGS_MAX; i++) {
        snprintf(names[i], sizeof names[i], "t%hhu", (unsigned char)i);
        tags[put.n_tags++] = text_of(names[i]);
    }
    put.tags = tags;
    assert_int_equal(fixture_put(fixture, &put), OK);
    taken = take(fixture, watch);
    assert_int_equal(commit(fixture, taken.id).status, OK);
    catalog_read(fixture->catalog, &txn);
    AUDIT_FOR_EACH (record, &txn, 0) {
        if (bytes_equal_string(record.kind, "promotion.left-out")) {
            assert_null(details);
            details = json_loadb((const char *)record.details.data, record.details.size, 0, NULL);
        }
    }
    catalog_read_end(&txn);
    assert_int_equal(json_unpack(details, "{s:s, s:s}", "tag", &tag, "code", &code), 0);
    assert_string_equal(code, "TOO_MANY_TAGS");
    for (size_t i = 0; i < put.n_tags; i++) {
        assert_int_equal(shop_tag(fixture, "test/shop/web", names[i], &tagged) == OK,
                         strcmp(names[i], tag) != 0);
    }
    json_decref(details);
    automatic_watch_close(watch);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        SHOP_TEST(test_automatic__takes_what_is_pushed_and_nothing_older),
        SHOP_TEST(test_automatic__takes_a_change_once_whoever_leads),
        SHOP_TEST(test_automatic__ids_of_one_millisecond_keep_their_order),
        SHOP_TEST(test_automatic__lets_an_image_rest_that_may_be_a_part),
        SHOP_TEST(test_automatic__keeps_a_release_set_together),
        SHOP_TEST(test_automatic__who_pushed_may_not_approve),
        SHOP_TEST(test_automatic__a_flood_of_versions_does_not_pile_up),
        SHOP_TEST(test_automatic__the_newer_one_ends_the_older),
        SHOP_TEST(test_automatic__evidence_follows_its_image),
        SHOP_TEST(test_automatic__promotes_no_tag_of_attachments),
        SHOP_TEST(test_automatic__waits_after_a_rollback_until_somebody_says_so),
        SHOP_TEST(test_automatic__audits_a_tag_that_it_leaves_out),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
