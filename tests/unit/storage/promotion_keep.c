#include "base/pack.h"
#include "store/catalog/content/artifact_kind.h"
#include "store/catalog/replay.h"
#include "tests/lib/retention_fixture.h"

#include <string.h>

/* What rules keep by number: versions, images, and kinds of artifacts. */

/* Push the tags of a list with spaces, run the rules, and check that just those with a '!' before
 * them have gone. */
static void check_rule(struct catalog_fixture *fixture, struct retention_rule keep,
                       const char *list)
{
    char tag[TAG_MAX_SIZE + 1];
    int used;

    for (const char *at = list; sscanf(at, "%128s%n", tag, &used) == 1; at += used) {
        push(fixture, tag + (tag[0] == '!'));
    }
    put_rule(fixture, "rule", "dev/**", "*", keep);
    (void)retention_run(fixture);
    for (const char *at = list; sscanf(at, "%128s%n", tag, &used) == 1; at += used) {
        if (has_tag(fixture, WEB, tag + (tag[0] == '!')) == (tag[0] == '!')) {
            fail_msg("wrong about %s", tag);
        }
    }
}

#define VERSIONS(n) ((struct retention_rule){.newest = 1, .versions = (n)})

static void test_versions__commit_ids_and_dates_push_no_release_out(void **state)
{
    check_rule(*state, VERSIONS(2),
               "!1.2.0 v1.9.0 1.10.0 4815162 0934712 1234e56 20260115 2026-01-15 latest");
}

static void test_versions__pre_releases_push_no_release_out(void **state)
{
    check_rule(*state, VERSIONS(2),
               "!1.0.0 !1.1.0-rc.1 1.1.0 1.2.0 !v1.2.0-3-g1a2b3c4 !2.0.0-rc1 2.0.0-rc10 2.0.0rc9");
}

static void test_versions__a_release_counts_once(void **state)
{
    check_rule(*state, VERSIONS(2), "!1.0.0 1.1.0 1.2.0 v1.2.0 1.2.0-r1 1.2.0-r2 1.2.0_build5");
}

static void test_versions__each_series_has_its_own(void **state)
{
    check_rule(
        *state, VERSIONS(1),
        "!1.0.0 1.1.0 !0.8.0-slim 0.9.0-slim !2.0.0-alpine 2.1.0-alpine 1.1 !v17 v18 2026.01.15");
}

static void test_versions__snapshots_go_by_time(void **state)
{
    check_rule(*state, VERSIONS(2), "1.0.0 !1.1.0-fffffff 1.1.0-0000000 1.1.0-a1b2c3d");
}

static void test_versions__what_cannot_be_ranked_stays(void **state)
{
    check_rule(
        *state, (struct retention_rule){.versions = 1, .within_ms = 1},
        "release-1.0 build-7 fp16 0.5b 1.5b 7b 0.6B-Q4_K_M 4B-Q4_K_M 224 512 26.01.08 !v16 v17");
}

static void test_versions__alone_and_without_a_release_remove_nothing(void **state)
{
    check_rule(*state, VERSIONS(1), "20260101 20260102 20260103");
}

static void test_level_11__removes_some_tags_that_are_no_versions(void **)
{
    struct catalog_fixture fixture;

    shop_open_at(&fixture, LEVEL_11);
    check_rule(&fixture, VERSIONS(1), "release-1.0 app-v2.1.0 !build-7 17");
    fixture_end(&fixture);
    shop_open_at(&fixture, LEVEL_11);
    check_rule(&fixture, (struct retention_rule){.versions = 2, .within_ms = 1},
               "!r9 !20260101 20260102 20260103");
    fixture_end(&fixture);
}

static void test_versions__the_proof_is_checked(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct retention_plan plan = {.repository_size = 0};
    static struct found_tags found;

    push(fixture, "1.0.0");
    push(fixture, "1.1.0");
    push(fixture, "2.0.0");
    push(fixture, "3.0.0-rc.1");
    put_rule(fixture, "rule", "dev/**", "*", VERSIONS(1));
    assert_true(look(fixture, &plan, &found));
    assert_int_equal(found.n, 2);
    assert_int_equal(delete_tag(fixture, WEB, "2.0.0"), OK);
    assert_int_equal(retention_found(fixture, &plan, &found), 0);
    retention_plan_release(&plan);
}

/* Three series of 1,000 do not fit in one entry. */
static void test_versions__a_long_proof_takes_several_entries(void **)
{
    static const struct retention_tag tags[] = {{.name = {(const uint8_t *)"0.0.0-a", 7}},
                                                {.name = {(const uint8_t *)"0.0.0-b", 7}},
                                                {.name = {(const uint8_t *)"0.0.1-a", 7}},
                                                {.name = {(const uint8_t *)"0.0.0-c", 7}}};
    struct retention_plan plan = {.bounds.versions.wanted = KEEP_COUNT_MAX};
    struct retention_batch batch = {.tags = tags, .n_tags = 4};
    char tag[32];

    for (unsigned i = 0; i < 6 * KEEP_COUNT_MAX; i++) {
        snprintf(tag, sizeof tag, "1.%u.0-%c", i * 7919 % 6007, "abc"[i % 3]);
        version_ranks_add(&plan.bounds.versions, text_of(tag), i);
    }
    version_ranks_finish(&plan.bounds.versions);
    retention_plan_prove(&plan, &batch);
    assert_int_equal(batch.n_tags, 3);
    assert_int_equal(batch.n_versions, RETENTION_VERSIONS_MAX);
    retention_plan_release(&plan);
}

static void test_images__an_image_counts_once(void **state)
{
    static const char *const tags[][2] = {{"a", "a1"}, {"b", "b1"}, {"b", "b2"}, {"c", "c1"},
                                          {"c", "c2"}, {"c", "c3"}, {"a", "a2"}};
    struct catalog_fixture *fixture = *state;
    struct retention_plan plan = {.repository_size = 0};
    static struct found_tags found;

    for (size_t i = 0; i < sizeof tags / sizeof *tags; i++) {
        fixture_image(fixture, WEB, tags[i][0], tags[i][1]);
    }
    put_rule(fixture, "rule", "dev/**", "*",
             (struct retention_rule){.newest = 2, .counts_images = true});
    assert_true(look(fixture, &plan, &found));
    assert_int_equal(found.n, 2);
    assert_string_equal(found.names[0], "b1");
    assert_string_equal(found.names[1], "b2");
    fixture_image(fixture, WEB, "b", "b3"); /* After the leader has looked. */
    assert_int_equal(retention_found(fixture, &plan, &found), 0);
    retention_plan_release(&plan);
    assert_int_equal(retention_run(fixture), 3);
    assert_true(has_tag(fixture, WEB, "a1") && has_tag(fixture, WEB, "b1"));
}

static void test_images__keep_all_their_tags_however_many(void **state)
{
    struct catalog_fixture *fixture = *state;
    char tag[16];

    for (unsigned i = 0; i < 40; i++) {
        snprintf(tag, sizeof tag, "build-%u", i);
        fixture_image(fixture, WEB, "b", tag);
    }
    push(fixture, "old");
    fixture_image(fixture, WEB, "b", "tested");
    fixture_image(fixture, WEB, "c", "c1");
    fixture_image(fixture, WEB, "c", "c2");
    put_rule(fixture, "rule", "dev/**", "*",
             (struct retention_rule){.newest = 2, .counts_images = true});
    assert_int_equal(retention_run(fixture), 1);
    assert_false(has_tag(fixture, WEB, "old"));
}

static void push_artifact(struct catalog_fixture *fixture, const char *tag, const char *type)
{
    const struct reference parts[] = {{.kind = REFERENCE_CONFIG,
                                       .digest = digest_of_text("c"),
                                       .size = 1,
                                       .is_runnable = type == NULL},
                                      {.kind = REFERENCE_LAYER,
                                       .digest = digest_of_text("c"),
                                       .size = 1,
                                       .is_runnable = type == NULL}};
    struct manifest_put put = fixture_put_of(WEB, tag);
    struct bytes name = text_of(tag);

    assert_int_equal(fixture_blob(fixture, WEB, "c"), OK);
    put.artifact_type = text_of(type != NULL ? type : "application/vnd.oci.image.config.v1+json");
    put.references = parts;
    put.n_references = 2;
    put.tags = &name;
    put.n_tags = 1;
    assert_int_equal(fixture_put(fixture, &put), OK);
}

static enum error put_kind(struct catalog_fixture *fixture, const char *name, const char *kind,
                           struct retention_rule keep)
{
    struct buffer kinds = fixture_command();
    enum error error;

    pack_array(&kinds, 1);
    pack_text(&kinds, kind);
    keep.kinds = buffer_view(&kinds);
    error = put_rule_of(fixture, name, "dev/**", "*", NULL, &keep);
    buffer_release(&kinds);
    return error;
}

static void test_kinds__a_rule_sees_only_its_own(void **state)
{
    struct catalog_fixture *fixture = *state;
    const struct retention_rule one = {.newest = 1};

    push_artifact(fixture, "image1", NULL);
    push_artifact(fixture, "image2", NULL);
    push_artifact(fixture, "wasm1", "application/wasm");
    push_artifact(fixture, "wasm2", "application/wasm");
    push_artifact(fixture, "chart1", ARTIFACT_CHART);
    push_artifact(fixture, "chart2", ARTIFACT_CHART);
    assert_int_equal(put_kind(fixture, "images", "image", one), OK);
    assert_int_equal(retention_run(fixture), 1);
    assert_false(has_tag(fixture, WEB, "image1"));
    assert_int_equal(put_kind(fixture, "wasm", "application/wasm", one), OK);
    assert_int_equal(retention_run(fixture), 1);
    assert_false(has_tag(fixture, WEB, "wasm1"));

    /* With the same patterns, a kind wins over the name. */
    put_rule(fixture, "all", "dev/**", "*", one);
    assert_int_equal(
        put_kind(fixture, "charts", "chart", (struct retention_rule){.keeps_all = true}), OK);
    assert_int_equal(retention_run(fixture), 0);
}

/* Members of the earlier version take the commit id for the highest version, and all must agree. */
static void test_level_6__apply_judges_as_before(void **)
{
    struct catalog_fixture fixture;
    const struct bytes proof = text_of("4815162");
    struct retention_tag release = {.name = text_of("1.2.0")};
    struct retention_batch batch = {.repository = text_of(WEB),
                                    .rule = text_of("rule"),
                                    .by_ms = UINT64_MAX,
                                    .versions = &proof,
                                    .n_versions = 1,
                                    .tags = &release,
                                    .n_tags = 1};

    for (unsigned level = LEVEL_6; level <= LEVEL_7; level++) {
        struct retention_plan plan = {.repository_size = 0};
        static struct found_tags found;
        struct buffer command;
        struct command_id id;

        shop_open_at(&fixture, level);
        release.digest = push(&fixture, "1.2.0");
        push(&fixture, "4815162");
        put_rule(&fixture, "rule", "dev/**", "*", (struct retention_rule){.versions = 1});
        assert_true(look(&fixture, &plan, &found));
        assert_string_equal(found.names[0], "4815162"); /* Our leader spares the release. */
        batch.changed_ms = plan.changed_ms;
        retention_plan_release(&plan);
        command = fixture_command();
        id = fixture_id(&fixture);
        command_retention_batch(&command, &id, text_of("retention"), &batch);
        assert_int_equal(fixture_apply(&fixture, &command), OK);
        assert_int_equal(has_tag(&fixture, WEB, "1.2.0"), level == LEVEL_7);
        assert_int_equal(put_kind(&fixture, "charts", "chart", VERSIONS(1)),
                         level == LEVEL_7 ? OK : ERROR_INVALID);
        fixture_release(&fixture);
    }
}

/* --- what apply accepts as proof -------------------------------------------------------------- */

/* Lists of tags are separated by spaces. Each tag names the image of its first letter, or an image
 * of its own if it begins with a digit. They are pushed in this order. */
static const struct sweep {
    const char *name;
    unsigned level;
    struct retention_rule rule;
    const char *pushed, *proof, *proposed, *removed;
} sweeps[] = {
    {"the oldest tag of the proof comes first",
     LEVEL_10,
     {.newest = 2},
     "o a z",
     "a z",
     "o a z",
     "o"},
    {"the oldest tag of the proof comes last",
     LEVEL_10,
     {.newest = 2},
     "o z a",
     "a z",
     "o a z",
     "o"},
    {"a tag is named twice", LEVEL_10, {.newest = 2}, "o a", "a a", "o", ""},
    {"three images", LEVEL_10, {.newest = 3, .counts_images = true}, "o a b c", "a b c", "o", "o"},
    {"the first image is named twice",
     LEVEL_10,
     {.newest = 3, .counts_images = true},
     "o a1 a2 b",
     "a1 a2 b",
     "o",
     ""},
    {"the last image is named twice",
     LEVEL_10,
     {.newest = 3, .counts_images = true},
     "o a b1 b2",
     "a b1 b2",
     "o",
     ""},
    {"the rule keeps everything", LEVEL_10, {.keeps_all = true}, "o a", "a", "o", ""},
    {"the lowest old version comes last",
     LEVEL_6,
     {.versions = 2},
     "1.2.0 1.9.0 1.10.0",
     "1.10.0 1.9.0",
     "1.2.0 1.9.0 1.10.0",
     "1.2.0"},
    {"too few old versions", LEVEL_6, {.versions = 2}, "1.2.0 1.9.0", "1.9.0", "1.2.0", ""},
    {"an old proof that is no version",
     LEVEL_6,
     {.versions = 2},
     "1.2.0 1.9.0 9.9.x",
     "1.9.0 9.9.x",
     "1.2.0",
     ""},
};

static size_t split(const char *list, struct bytes *out)
{
    size_t n = 0;

    for (; *list != '\0'; list += *list == ' ') {
        out[n] = bytes_of(list, strcspn(list, " "));
        list += out[n++].size;
    }
    return n;
}

static uint64_t rule_changed_ms(struct catalog_fixture *fixture)
{
    struct retention_rule rule;
    struct catalog_txn txn;
    uint64_t changed_ms = 0;

    catalog_read(fixture->catalog, &txn);
    RETENTION_RULE_FOR_EACH (rule, &txn) {
        changed_ms = rule.changed_ms;
    }
    catalog_read_end(&txn);
    return changed_ms;
}

static void run_sweep(struct catalog_fixture *fixture, const struct sweep *sweep)
{
    struct retention_batch batch = {
        .repository = text_of(WEB), .rule = text_of("rule"), .by_ms = UINT64_MAX};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    struct bytes names[8], proof[8];
    struct retention_tag tags[8];
    char tag[16];

    for (size_t i = 0, n = split(sweep->pushed, names); i < n; i++) {
        snprintf(tag, sizeof tag, BYTES_FMT, BYTES_ARG(names[i]));
        fixture_image(fixture, WEB, tag[0] <= '9' ? tag : (char[]){tag[0], '\0'}, tag);
    }
    put_rule(fixture, "rule", "dev/**", "*", sweep->rule);
    batch.changed_ms = rule_changed_ms(fixture);
    batch.newest = batch.versions = proof;
    *(sweep->rule.versions > 0 ? &batch.n_versions : &batch.n_newest) = split(sweep->proof, proof);
    batch.tags = tags;
    batch.n_tags = split(sweep->proposed, names);
    for (size_t i = 0; i < batch.n_tags; i++) {
        snprintf(tag, sizeof tag, BYTES_FMT, BYTES_ARG(names[i]));
        tags[i].name = names[i];
        assert_int_equal(fixture_tag(fixture, WEB, tag, &tags[i].digest), OK);
    }
    command_retention_batch(&command, &id, text_of("retention"), &batch);
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

static void test_sweep__removes_only_what_its_proof_displaces(void **)
{
    for (const struct sweep *row = sweeps; row < sweeps + sizeof sweeps / sizeof *sweeps; row++) {
        struct catalog_fixture fixture;
        struct bytes names[8];
        char tag[16];

        shop_open_at(&fixture, row->level);
        run_sweep(&fixture, row);
        for (size_t i = 0, n = split(row->pushed, names); i < n; i++) {
            snprintf(tag, sizeof tag, BYTES_FMT, BYTES_ARG(names[i]));
            if (has_tag(&fixture, WEB, tag) == (strcmp(tag, row->removed) == 0)) {
                fail_msg("%s: wrong about %s", row->name, tag);
            }
        }
        fixture_end(&fixture);
    }
}

/* An entry that names the expired tags b1 to bN. */
static enum error sweep_expired(struct catalog_fixture *fixture, unsigned n)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    char tag[16];

    command_begin(&command, COMMAND_RETENTION_BATCH, &id, text_of("retention"));
    pack_array(&command, 7);
    pack_text(&command, WEB);
    pack_text(&command, "");
    pack_uint(&command, 0);
    pack_uint(&command, UINT64_MAX);
    pack_array(&command, 0);
    pack_array(&command, 0);
    pack_array(&command, n);
    for (unsigned i = 1; i <= n; i++) {
        struct digest digest;

        snprintf(tag, sizeof tag, "b%u", i);
        digest = digest_of_text(tag);
        pack_array(&command, 2);
        pack_text(&command, tag);
        pack_digest(&command, &digest);
    }
    return fixture_apply(fixture, &command);
}

static void test_sweep__judges_each_expired_tag_up_to_its_limit(void **)
{
    struct catalog_fixture fixture;

    shop_open(&fixture);
    push_many(&fixture, RETENTION_BATCH_MAX + 1);
    assert_int_equal(expire_tag(&fixture, WEB, "b1", NULL, 1), OK);
    assert_int_equal(expire_tag(&fixture, WEB, "b2", NULL, DAY_MS), OK);
    assert_int_equal(expire_tag(&fixture, WEB, "b32", NULL, 1), OK);
    assert_int_equal(sweep_expired(&fixture, RETENTION_BATCH_MAX + 1), ERROR_INVALID);
    assert_true(has_tag(&fixture, WEB, "b1"));
    assert_int_equal(sweep_expired(&fixture, RETENTION_BATCH_MAX), OK);
    assert_false(has_tag(&fixture, WEB, "b1") || has_tag(&fixture, WEB, "b32"));
    assert_true(has_tag(&fixture, WEB, "b2") && has_tag(&fixture, WEB, "b3"));
    fixture_end(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        RETENTION_TEST(test_versions__commit_ids_and_dates_push_no_release_out),
        RETENTION_TEST(test_versions__pre_releases_push_no_release_out),
        RETENTION_TEST(test_versions__a_release_counts_once),
        RETENTION_TEST(test_versions__each_series_has_its_own),
        RETENTION_TEST(test_versions__snapshots_go_by_time),
        RETENTION_TEST(test_versions__what_cannot_be_ranked_stays),
        RETENTION_TEST(test_versions__alone_and_without_a_release_remove_nothing),
        cmocka_unit_test(test_level_11__removes_some_tags_that_are_no_versions),
        RETENTION_TEST(test_versions__the_proof_is_checked),
        cmocka_unit_test(test_versions__a_long_proof_takes_several_entries),
        RETENTION_TEST(test_images__an_image_counts_once),
        RETENTION_TEST(test_images__keep_all_their_tags_however_many),
        RETENTION_TEST(test_kinds__a_rule_sees_only_its_own),
        cmocka_unit_test(test_level_6__apply_judges_as_before),
        cmocka_unit_test(test_sweep__removes_only_what_its_proof_displaces),
        cmocka_unit_test(test_sweep__judges_each_expired_tag_up_to_its_limit),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
