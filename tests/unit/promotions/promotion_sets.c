/* What a request and a commit do holds for each image of a release set, for each of its tags, and
 * for each image that a rollback takes out. */

#include "promotion/evaluation/history_check.h"
#include "promotion/evaluation/link.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/record/attachment.h"
#include "promotion/wording/sentence.h"
#include "store/catalog/changes.h"
#include "store/catalog/content/leases.h"
#include "store/catalog/content/read_only.h"
#include "store/catalog/replay.h"
#include "store/catalog/statistics/statistics.h"
#include "tests/lib/audit_fixture.h"
#include "tests/lib/release_fixture.h"
#include "tests/lib/set_fixture.h"

static const char *const dev[] = {"dev/shop/api", "dev/shop/web"};
static const char *const test[] = {"test/shop/api", "test/shop/web"};

static int setup(void **state)
{
    *state = memory_zero(sizeof(struct catalog_fixture));
    release_fixture_open(*state, SHOP_LEVEL_OWN, "", "");
    return 0;
}

/* The image of a service, which is pushed to dev. */
static struct digest push(struct catalog_fixture *fixture, size_t service, const char *version)
{
    char content[64];

    snprintf(content, sizeof content, "%s %s", dev[service], version);
    return fixture_image(fixture, dev[service], content, version);
}

static void commit(struct catalog_fixture *fixture, const char *name)
{
    struct shop_result result = shop_commit(fixture, name);

    if (result.status != OK) {
        fail_msg("promotion %s: %s", name, result.text);
    }
}

/* Push a version of both services, and promote it to test. */
static void release(struct catalog_fixture *fixture, const char *name, const char *version)
{
    (void)push(fixture, 0, version);
    (void)push(fixture, 1, version);
    set_request(fixture, name, "dev", "test", version);
    commit(fixture, name);
}

/* An item that names the image of a tag, and has that tag. */
static struct promotion_request_item item_of(struct catalog_fixture *fixture,
                                             const char *repository, const char *tag)
{
    struct promotion_request_item item = {
        .source = text_of(repository), .tags = {text_of(tag)}, .n_tags = 1};

    assert_int_equal(shop_tag(fixture, repository, tag, &item.root), OK);
    return item;
}

static void submit(struct catalog_fixture *fixture, const char *name, const char *to,
                   struct promotion_request request)
{
    struct shop_result result = set_send(fixture, name, to, request);

    if (result.status != OK) {
        fail_msg("request %s: %s", name, result.text);
    }
}

static struct promotion_request withdrawal_of(struct promotion_request_item *items, size_t n)
{
    return (struct promotion_request){.kind = KIND_ROLLBACK,
                                      .items = items,
                                      .n_leaving = n,
                                      .rollback.hold = ROLLBACK_HOLDS_NONE};
}

static bool names_digest(const char *text, const struct digest *digest)
{
    char name[DIGEST_TEXT_MAX];

    digest_format(digest, name);
    name[strlen("sha256:") + 12] = '\0';
    return text != NULL && strstr(text, name) != NULL;
}

/* --- tags and attachments --------------------------------------------------------------------- */

static void test_set__each_expectation_guards_its_own_tag(void **)
{
    const struct digest other = digest_of_text("another image");

    for (size_t wrong = 0; wrong <= 2; wrong++) { /* In the last round, both are right. */
        struct promotion_request_item items[2];
        struct promotion_expect expects[2];
        struct catalog_fixture fixture;
        struct shop_result result;

        release_fixture_open(&fixture, SHOP_LEVEL_OWN, "", "");
        release(&fixture, "A", "old");
        release(&fixture, "B", "older");
        for (size_t i = 0; i < 2; i++) {
            const char *tag = i == 0 ? "old" : "older";

            items[i] = (struct promotion_request_item){.source = text_of(dev[i]),
                                                       .root = push(&fixture, i, "new"),
                                                       .tags = {text_of(tag)},
                                                       .n_tags = 1};
            expects[i] = (struct promotion_expect){text_of(test[i]), text_of(tag),
                                                   i == wrong ? other : push(&fixture, i, tag)};
        }
        submit(&fixture, "C", "test",
               (struct promotion_request){
                   .items = items, .n_items = 2, .expects = expects, .n_expects = 2});
        result = shop_commit(&fixture, "C");
        assert_string_equal(result.code, wrong < 2 ? "TAG_MOVED" : "");
        if (wrong < 2) {
            const struct digest now = push(&fixture, wrong, wrong == 0 ? "old" : "older");

            assert_true(names_digest(result.text, &now) && names_digest(result.text, &other));
        }
        fixture_end(&fixture);
    }
}

static void test_set__every_tag_of_attachments_moves_along(void **state)
{
    struct catalog_fixture *fixture = *state;
    char tags[2][ATTACHMENT_TAG_SIZE];
    const struct digest image = push(fixture, 1, "1.0");

    for (size_t i = 0; i < 2; i++) {
        attachment_tag(&image, 2 + i, tags[i]);
        (void)fixture_image(fixture, dev[1], tags[i], tags[i]);
    }
    release(fixture, "A", "1.0");
    for (size_t i = 0; i < 2; i++) {
        const struct digest attachment = digest_of_text(tags[i]);
        struct digest tagged;

        assert_int_equal(shop_tag(fixture, test[1], tags[i], &tagged), OK);
        assert_true(digest_equal(&tagged, &attachment));
    }
}

static void test_set__the_audit_trail_has_each_image_and_tag(void **state)
{
    struct catalog_fixture *fixture = *state;
    const struct digest old = push(fixture, 1, "latest");
    struct promotion_request_item items[2];
    const char *digest, *replaced;
    json_t *details;

    release(fixture, "A", "latest");
    for (size_t i = 0; i < 2; i++) {
        items[i] = (struct promotion_request_item){.source = text_of(dev[i]),
                                                   .root = push(fixture, i, "1.0"),
                                                   .tags = {text_of("1.0"), text_of("latest")},
                                                   .n_tags = 2};
    }
    submit(fixture, "B", "test", (struct promotion_request){.items = items, .n_items = 2});
    details = audited_details(fixture, "promotion.requested");
    assert_int_equal(json_unpack(details, "{s:[{}, {s:s, s:{s:n, s:s}}]}", "items", "digest",
                                 &digest, "tags", "1.0", "latest", &replaced),
                     0);
    assert_true(names_digest(digest, &items[1].root));
    assert_true(names_digest(replaced, &old));
    assert_null(json_object_get(details, "warning"));
    json_decref(details);
}

/* --- read-only repositories ------------------------------------------------------------------- */

static enum error admit(struct catalog_fixture *fixture, const char *name, struct reason *why)
{
    struct promotion promotion = shop_load(fixture, name);
    struct pipeline *pipeline;
    struct catalog_txn txn;
    enum error error;

    catalog_read(fixture->catalog, &txn);
    assert_int_equal(policy_load(&txn, promotion.pipeline, &pipeline, NULL), OK);
    error = stage_admit(&txn, pipeline_stage(pipeline, promotion.to), &promotion, fixture->time_ms,
                        why);
    pipeline_release(pipeline);
    catalog_read_end(&txn);
    promotion_destroy(&promotion);
    return error;
}

static void test_set__one_read_only_target_keeps_all_images_out(void **)
{
    static const unsigned levels[] = {LEVEL_6, LEVEL_7};

    for (size_t round = 0; round < 4; round++) {
        const char *closed = test[round % 2];
        const unsigned level = levels[round / 2];
        struct buffer command = fixture_command();
        struct catalog_fixture fixture;
        struct command_id id;
        struct reason why;
        uint64_t before;

        release_fixture_open(&fixture, level, "", "");
        (void)push(&fixture, 0, "1.0");
        (void)push(&fixture, 1, "1.0");
        set_request(&fixture, "A", "dev", "test", "1.0");
        assert_int_equal(admit(&fixture, "A", &why), OK);
        id = fixture_id(&fixture);
        command_read_only_put(&command, &id, text_of("admin"), text_of(closed), text_of("repair"));
        assert_int_equal(fixture_apply(&fixture, &command), OK);
        before = catalog_last_change(fixture.catalog, TABLE_TAGS);
        assert_int_equal(shop_commit(&fixture, "A").error, ERROR_DENIED);
        assert_int_equal(catalog_last_change(fixture.catalog, TABLE_TAGS), before);
        if (level >= LEVEL_7) {
            assert_int_equal(admit(&fixture, "A", &why), ERROR_DENIED);
            assert_null(strstr(why.text, test[1 - round % 2]));
        }
        fixture_end(&fixture);
    }
}

/* --- rollbacks and withdrawals ---------------------------------------------------------------- */

static size_t count_leases(struct catalog_fixture *fixture,
                           const struct promotion_request_item *item)
{
    struct catalog_txn txn;
    struct lease lease;
    size_t n = 0;

    catalog_read(fixture->catalog, &txn);
    LEASE_FOR_EACH (lease, &txn, item->source, &item->root, 0) {
        n++;
    }
    catalog_read_end(&txn);
    return n;
}

static void test_withdrawal__keeps_the_images_of_deleted_tags_unless_it_retires_them(void **)
{
    for (int is_retirement = 0; is_retirement < 2; is_retirement++) {
        struct promotion_request_item items[2];
        struct promotion_request request = withdrawal_of(items, 2);
        struct catalog_fixture fixture;
        struct digest tagged;

        release_fixture_open(&fixture, SHOP_LEVEL_OWN, "", "");
        if (!is_retirement) {
            release(&fixture, "A", "2.0.0");
        }
        release(&fixture, "B", "1.0.0");
        items[0] = item_of(&fixture, test[0], "1.0.0");
        items[1] = item_of(&fixture, test[1], "1.0.0");
        request.rollback.is_retirement = is_retirement;
        submit(&fixture, "W", "test", request);
        commit(&fixture, "W");
        for (size_t i = 0; i < 2; i++) {
            assert_int_not_equal(shop_tag(&fixture, test[i], "1.0.0", &tagged), OK);
            assert_int_equal(count_leases(&fixture, &items[i]) > 0, !is_retirement);
        }
        fixture_end(&fixture);
    }
}

static void test_withdrawal__is_superseded_only_by_what_its_preview_lacks(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct promotion_request_item item;
    struct promotion_request request = withdrawal_of(&item, 1);
    uint64_t preview;

    release(fixture, "A", "4.0.0");
    release(fixture, "B", "3.0.0");
    release(fixture, "C", "2.0.0");
    release(fixture, "D", "1.0.0");
    preview = fixture->index;
    item = item_of(fixture, test[1], "1.0.0");
    request.rollback.preview_index = preview;
    submit(fixture, "X", "test", request);
    commit(fixture, "X");
    item = item_of(fixture, test[1], "2.0.0");
    submit(fixture, "Y", "test", request);
    request.rollback.preview_index = fixture->index;
    commit(fixture, "Y");
    item = item_of(fixture, test[1], "3.0.0");
    submit(fixture, "Z", "test", request);
    assert_string_equal(shop_commit(fixture, "Z").code, "RELEASE_CHANGED");
}

/* A sync sets no tag, and may bring the report that says why the image was withdrawn. */
static void test_withdrawal__stops_no_attachments_of_the_image(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct promotion_request_item item;
    struct digest report;

    release(fixture, "A", "2.0.0");
    set_request(fixture, "B", "test", "prod", "2.0.0");
    commit(fixture, "B");
    release(fixture, "C", "1.0.0");
    set_request(fixture, "D", "test", "prod", "1.0.0");
    assert_null(set_outcome(set_evaluate(fixture, "D"), "sources"));
    commit(fixture, "D");
    item = item_of(fixture, test[1], "1.0.0");
    item.n_tags = 0;
    submit(fixture, "W", "test", withdrawal_of(&item, 1));
    commit(fixture, "W");
    assert_int_equal(shop_attach(fixture, dev[1], "report", &item.root, &report), OK);
    for (size_t i = 0; i < 2; i++) {
        item.source = text_of(i == 0 ? dev[1] : test[1]);
        submit(fixture, i == 0 ? "S" : "T", i == 0 ? "test" : "prod",
               (struct promotion_request){.kind = KIND_SYNC, .items = &item, .n_items = 1});
        commit(fixture, i == 0 ? "S" : "T");
    }
    assert_true(shop_has_manifest(fixture, "prod/shop/web", &report));
    assert_int_equal(release_read_state(fixture, "test", &item.root), RELEASE_WITHDRAWN);
}

static void test_rollback__holds_back_a_request_for_any_tag_that_it_undid(void **state)
{
    struct catalog_fixture *fixture = *state;
    const struct digest image = release_push(fixture, "good", ""),
                        bad = release_push(fixture, "bad", "");
    struct release_result request;

    assert_true(release_promote(fixture, "test", &image, "1.0.0+stable").is_committed);
    assert_true(release_promote(fixture, "test", &bad, "1.0.1+stable").is_committed);
    assert_true(release_commit(fixture, release_request_rollback(fixture, "test", 1, ROLL_BACK))
                    .is_committed);
    assert_true(release_promote(fixture, "test", &image, "1.1.0").is_committed);
    request = release_request(fixture, "prod", &image, "1.0.0+1.1.0");
    assert_true(release_commit(fixture, release_request_rollback(fixture, "test", 3, ROLL_BACK))
                    .is_committed);
    request = release_commit(fixture, request);
    assert_string_equal(request.last.code, "STAGE_MISSING");
    assert_non_null(strstr(request.last.text, "was withdrawn in stage test"));
}

/* --- the check "history" ---------------------------------------------------------------------- */

static void assert_warning(struct catalog_fixture *fixture, const char *kind)
{
    json_t *details = audited_details(fixture, kind);
    const char *code, *text;

    sentence_restore_details(details);
    assert_int_equal(
        json_unpack(details, "{s:{s:s, s:s}}", "warning", "code", &code, "text", &text), 0);
    assert_string_equal(code, "WAS_REPLACED");
    assert_non_null(strstr(text, test[0]));
    assert_non_null(strstr(text, test[1]));
    json_decref(details);
}

static void test_history__warns_about_each_image_in_the_audit_trail(void **state)
{
    struct catalog_fixture *fixture = *state;

    shop_set_forward_only(fixture, false);
    release(fixture, "A", "1.0.0");
    release(fixture, "B", "1.0.1");
    release(fixture, "C", "1.0.0");
    assert_warning(fixture, "promotion.requested");
    assert_warning(fixture, "promotion.committed");
}

static void test_history__quotes_the_reason_of_a_rollback(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct release_result rollback;

    release(fixture, "A", "1.0.0");
    release(fixture, "B", "1.0.1");
    rollback = release_request_rollback_because(fixture, "test", 1, ROLL_BACK, "INC-7");
    assert_true(release_commit(fixture, rollback).is_committed);
    set_request(fixture, "C", "dev", "test", "1.0.1");
    assert_non_null(strstr(set_outcome(set_evaluate(fixture, "C"), HISTORY_CHECK)->text, "INC-7"));
}

constexpr int N_SERVICES = 5; /* The text of the check names fewer. */

/* Request a version of each service for test. One of them gets another version. */
static void request_all(struct catalog_fixture *fixture, const char *name, const char *version,
                        size_t odd, const char *odd_version)
{
    struct promotion_request_item items[N_SERVICES];
    char sources[N_SERVICES][32];

    for (size_t i = 0; i < N_SERVICES; i++) {
        const char *tag = i == odd ? odd_version : version;

        snprintf(sources[i], sizeof sources[i], "dev/shop/service-%zu", i);
        (void)fixture_image(fixture, sources[i], tag, tag);
        items[i] =
            (struct promotion_request_item){.source = text_of(sources[i]), .tag = text_of(tag)};
    }
    submit(fixture, name, "test",
           (struct promotion_request){.items = items, .n_items = N_SERVICES});
}

static void test_history__one_replaced_image_among_many_backports_fails_the_set(void **state)
{
    struct catalog_fixture *fixture = *state;

    shop_set_forward_only(fixture, true);
    request_all(fixture, "A", "2.0.0", 0, "2.0.0");
    commit(fixture, "A");
    request_all(fixture, "B", "2.0.1", 0, "2.0.1");
    commit(fixture, "B");
    for (size_t odd = 0; odd < N_SERVICES; odd++) {
        const char name[] = {(char)('C' + odd), '\0'};
        struct shop_result result;
        char replaced[32];

        snprintf(replaced, sizeof replaced, "test/shop/service-%zu", odd);
        request_all(fixture, name, "1.0.0", odd, "2.0.0");
        result = shop_commit(fixture, name);
        assert_string_equal(result.code, "WAS_REPLACED");
        assert_non_null(strstr(result.text, replaced));
    }
    request_all(fixture, "Z", "1.0.0", 0, "1.0.0");
    commit(fixture, "Z");
}

enum forecast { NOTHING_TO_TELL, WARNING, RULED_OUT };

/* What the check says about a version of web that nobody has requested for test. */
static enum forecast foresee(struct catalog_fixture *fixture, const char *version)
{
    const struct promotion_item item = {.source = text_of(dev[1]),
                                        .target = text_of(test[1]),
                                        .root = push(fixture, 1, version),
                                        .tags = {{.name = text_of(version)}},
                                        .n_tags = 1};
    bool has_outcome, is_ruled_out = false;
    struct gate_outcome outcome;
    struct pipeline *pipeline;
    struct catalog_txn txn;

    catalog_read(fixture->catalog, &txn);
    assert_int_equal(policy_load(&txn, text_of("shop"), &pipeline, NULL), OK);
    has_outcome = history_check_foresee(&txn, pipeline_stage(pipeline, text_of("test")), &item,
                                        &outcome, &is_ruled_out);
    pipeline_release(pipeline);
    catalog_read_end(&txn);
    return !has_outcome ? NOTHING_TO_TELL : is_ruled_out ? RULED_OUT : WARNING;
}

static void test_history__rules_out_what_the_stage_took_out_or_would_refuse(void **)
{
    static const struct {
        const char *name;
        unsigned level;
        bool is_forward_only;
        enum forecast newer, backport, replaced, withdrawn;
    } rows[] = {
        {"an ordinary pipeline", LEVEL_10, false, NOTHING_TO_TELL, WARNING, WARNING, RULED_OUT},
        {"forward_only", LEVEL_10, true, NOTHING_TO_TELL, WARNING, RULED_OUT, RULED_OUT},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct promotion_request_item item;
        struct catalog_fixture fixture;

        release_fixture_open(&fixture, rows[i].level, "", "");
        release(&fixture, "A", "2.0.0");
        release(&fixture, "B", "2.0.1");
        release(&fixture, "C", "1.0.0");
        item = item_of(&fixture, test[1], "1.0.0");
        submit(&fixture, "W", "test", withdrawal_of(&item, 1));
        commit(&fixture, "W");
        if (rows[i].is_forward_only) {
            shop_set_forward_only(&fixture, true);
        }
        if (foresee(&fixture, "3.0.0") != rows[i].newer ||
            foresee(&fixture, "1.5.0") != rows[i].backport ||
            foresee(&fixture, "2.0.0") != rows[i].replaced ||
            foresee(&fixture, "1.0.0") != rows[i].withdrawn) {
            fail_msg("%s", rows[i].name);
        }
        fixture_end(&fixture);
    }
}

static void test_history__each_code_has_its_own_meaning(void **)
{
    static const char *const codes[] = {"OLDER_RELEASE", "WAS_REJECTED", "WAS_REPLACED",
                                        "WAS_WITHDRAWN"};

    for (size_t i = 0; i < sizeof codes / sizeof codes[0]; i++) {
        assert_non_null(history_check_meaning(text_of(codes[i])));
        for (size_t k = 0; k < i; k++) {
            assert_string_not_equal(history_check_meaning(text_of(codes[i])),
                                    history_check_meaning(text_of(codes[k])));
        }
    }
    assert_null(history_check_meaning(text_of("TAG_MOVED")));
}

/* --- statistics ------------------------------------------------------------------------------- */

static uint64_t sum_of(struct catalog_fixture *fixture, enum statistic statistic)
{
    const uint64_t today = fixture->time_ms / statistics_days.ms;
    struct catalog_txn txn;
    uint64_t sum = 0;

    catalog_read(fixture->catalog, &txn);
    for (uint64_t day = today - 1; day != today + 1; day++) {
        sum += statistics_sum(&txn, &statistics_days, day, statistic, text_of("shop"));
    }
    catalog_read_end(&txn);
    return sum;
}

static void test_statistics__the_lead_time_begins_with_the_push_of_the_newest_image(void **)
{
    for (size_t oldest = 0; oldest < 2; oldest++) {
        struct catalog_fixture fixture;

        release_fixture_open(&fixture, SHOP_LEVEL_OWN, "", "");
        (void)push(&fixture, oldest, "1.0.0");
        fixture.time_ms += 4 * HOUR_MS;
        (void)push(&fixture, 1 - oldest, "1.0.0");
        fixture.time_ms += 2 * HOUR_MS;
        set_request(&fixture, "A", "dev", "test", "1.0.0");
        commit(&fixture, "A");
        fixture.time_ms += HOUR_MS;
        set_request(&fixture, "B", "test", "prod", "1.0.0");
        commit(&fixture, "B");
        assert_int_equal(sum_of(&fixture, STATISTIC_RELEASES), 1);
        assert_int_equal(sum_of(&fixture, STATISTIC_LEAD), 3 * 3600);
        fixture_end(&fixture);
    }
}

static void test_statistics__syncs_rollbacks_and_withdrawals_are_no_releases(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct promotion_request_item item;

    release(fixture, "A", "2.0.0");
    set_request(fixture, "B", "test", "prod", "2.0.0");
    commit(fixture, "B");
    release(fixture, "C", "1.0.0");
    set_request(fixture, "D", "test", "prod", "1.0.0");
    commit(fixture, "D");
    item = item_of(fixture, test[1], "1.0.0");
    item.n_tags = 0;
    submit(fixture, "S", "prod",
           (struct promotion_request){.kind = KIND_SYNC, .items = &item, .n_items = 1});
    commit(fixture, "S");
    item.source = release_repository("prod");
    submit(fixture, "W", "prod", withdrawal_of(&item, 1));
    commit(fixture, "W");
    assert_int_equal(sum_of(fixture, STATISTIC_ROLLBACKS), 0);
    assert_true(release_commit(fixture, release_request_rollback(fixture, "prod", 2, ROLL_BACK))
                    .is_committed);
    assert_int_equal(sum_of(fixture, STATISTIC_ROLLBACKS), 1);
    assert_int_equal(sum_of(fixture, STATISTIC_RELEASES), 2);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, shop_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_set__each_expectation_guards_its_own_tag),
        TEST(test_set__every_tag_of_attachments_moves_along),
        TEST(test_set__the_audit_trail_has_each_image_and_tag),
        cmocka_unit_test(test_set__one_read_only_target_keeps_all_images_out),
        cmocka_unit_test(test_withdrawal__keeps_the_images_of_deleted_tags_unless_it_retires_them),
        TEST(test_withdrawal__is_superseded_only_by_what_its_preview_lacks),
        TEST(test_withdrawal__stops_no_attachments_of_the_image),
        TEST(test_rollback__holds_back_a_request_for_any_tag_that_it_undid),
        TEST(test_history__warns_about_each_image_in_the_audit_trail),
        TEST(test_history__quotes_the_reason_of_a_rollback),
        TEST(test_history__one_replaced_image_among_many_backports_fails_the_set),
        cmocka_unit_test(test_history__rules_out_what_the_stage_took_out_or_would_refuse),
        cmocka_unit_test(test_history__each_code_has_its_own_meaning),
        cmocka_unit_test(test_statistics__the_lead_time_begins_with_the_push_of_the_newest_image),
        TEST(test_statistics__syncs_rollbacks_and_withdrawals_are_no_releases),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
