/* Plans and candidates of releases with several images. Every rule holds for each image, whether it
 * is the first or the last, and the hash of a plan covers all of them. */
#include "promotion/pipelines/policy_load.h"
#include "promotion/plans/candidate.h"
#include "promotion/plans/linked.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/attachment.h"
#include "store/catalog/replay.h"
#include "tests/lib/release_fixture.h"
#include "tests/lib/virtual_fixture.h"

constexpr int ITEMS_MAX = 4;

/* Plans sort their items by repository, so "api" is the first and "web" the last. */
static const char *const services[] = {"api", "web"};

/* One image of a request. It is named by its content, or else by a tag. */
struct item {
    const char *stage, *image, *tag;
    const char *tags[3];
    bool leaves, keeps_release;
};

/* A request with the memory that it borrows. Items that leave must be added last. */
struct request {
    struct promotion_request request;
    struct promotion_request_item items[ITEMS_MAX];
    char repositories[ITEMS_MAX][32];
};

static void begin(struct request *out, enum promotion_kind kind)
{
    *out = (struct request){
        .request = {
            .pipeline = text_of("shop"), .to = text_of("test"), .kind = kind, .items = out->items}};
}

static void add(struct request *request, const char *service, const struct item *item)
{
    size_t n = request->request.n_items + request->request.n_leaving;
    struct promotion_request_item *added = &request->items[n];

    assert_true(n < ITEMS_MAX);
    snprintf(request->repositories[n], sizeof request->repositories[n], "%s/shop/%s", item->stage,
             service);
    added->source = text_of(request->repositories[n]);
    added->root = item->image != NULL ? digest_of_text(item->image) : (struct digest){};
    added->tag = text_of(item->tag != NULL ? item->tag : "");
    added->keeps_release = item->keeps_release;
    for (size_t i = 0; i < COUNT(item->tags) && item->tags[i] != NULL; i++) {
        added->tags[added->n_tags++] = text_of(item->tags[i]);
    }
    request->request.n_items += !item->leaves;
    request->request.n_leaving += item->leaves;
}

static void add_for_both(struct request *request, const struct item *item)
{
    add(request, "api", item);
    add(request, "web", item);
}

/* The caller destroys the promotion, also after an error. */
static enum error plan(struct catalog_fixture *fixture, const struct request *request,
                       struct promotion *out, struct reason *why)
{
    struct pipeline *pipeline;
    struct catalog_txn txn;
    enum error error;

    catalog_read(fixture->catalog, &txn);
    assert_int_equal(policy_load(&txn, text_of("shop"), &pipeline, NULL), OK);
    promotion_init(out, request->request.n_items + request->request.n_leaving);
    error = plan_make(&txn, pipeline, &request->request, out, why);
    pipeline_release(pipeline);
    catalog_read_end(&txn);
    return error;
}

/* Returns the reason of a refusal. */
static struct reason expect_plan(struct catalog_fixture *fixture, const char *name,
                                 const struct request *request, enum error expected)
{
    struct promotion promotion;
    struct reason why = {""};
    enum error error = plan(fixture, request, &promotion, &why);

    promotion_destroy(&promotion);
    if (error != expected) {
        fail_msg("%s: error %d instead of %d: %s", name, error, expected, why.text);
    }
    return why;
}

static void commit(struct catalog_fixture *fixture, const char *name, const struct request *request)
{
    const struct digest hash = digest_of_text(name);
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    char memory[PROMOTION_ID_SIZE + 1];

    command_promotion_create(&command, &id, text_of("ci"), shop_id(name, memory), &request->request,
                             text_of(""), &hash);
    assert_int_equal(shop_result_of(fixture, &command).status, OK);
    assert_int_equal(shop_commit(fixture, name).status, OK);
}

static void promote_both(struct catalog_fixture *fixture, const char *name, const struct item *item)
{
    struct request request;

    begin(&request, KIND_PROMOTE);
    add_for_both(&request, item);
    commit(fixture, name, &request);
}

/* A manifest with one reference, whose content must exist. */
static void put_with(struct catalog_fixture *fixture, struct manifest_put put,
                     enum reference_kind kind, const char *content)
{
    const struct reference reference = {
        .kind = kind, .digest = digest_of_text(content), .size = strlen(content)};

    put.references = &reference;
    put.n_references = 1;
    assert_int_equal(fixture_put(fixture, &put), OK);
}

static void push_service(struct catalog_fixture *fixture, const char *repository)
{
    struct manifest_put index = fixture_put_of(repository, "index");
    struct manifest_put attestation = fixture_put_of(repository, "attestation");
    struct digest old = fixture_image(fixture, repository, "old", "1.0.0"), sbom;

    (void)fixture_image(fixture, repository, "current", "1.1.0");
    (void)fixture_image(fixture, repository, "next", "1.2.0");
    (void)fixture_image(fixture, repository, "platform", NULL);
    assert_int_equal(shop_attach(fixture, repository, "sbom", &old, &sbom), OK);
    index.media_type = text_of(INDEX_TYPE);
    put_with(fixture, index, REFERENCE_MANIFEST, "platform");
    attestation.artifact_type = text_of("application/vnd.docker.attestation.manifest.v1+json");
    put_with(fixture, attestation, REFERENCE_CONFIG, "config of old");
}

/* Both services have the same images. The stage "test" got "index", "old" and then "current". */
static void open_at(struct catalog_fixture *fixture, unsigned level)
{
    release_fixture_open(fixture, level, "", "");
    push_service(fixture, "dev/shop/api");
    push_service(fixture, "dev/shop/web");
    promote_both(fixture, "A", &(struct item){"dev", "index", .tags = {"0.9.0"}});
    promote_both(fixture, "B", &(struct item){"dev", "old", .tags = {"1.0.0", "stable"}});
    promote_both(fixture, "C", &(struct item){"dev", "current", .tags = {"1.1.0", "stable"}});
}

static int setup(void **state)
{
    *state = memory_zero(sizeof(struct catalog_fixture));
    open_at(*state, SHOP_LEVEL_OWN);
    return 0;
}

/* --- rules for each image --------------------------------------------------------------------- */

/* One or two items of a service, and the result of a request that has them. */
struct row {
    const char *name;
    enum error error;
    struct item items[2];
};

/* Try the row for each service, beside a good item of the other. A refusal must name the service
 * that caused it. */
static void expect_row(struct catalog_fixture *fixture, enum promotion_kind kind,
                       const struct item *good, const struct row *row)
{
    for (size_t tried = 0; tried < COUNT(services); tried++) {
        const struct item *items[] = {&row->items[0], &row->items[1], good};
        struct request request;
        struct reason why;
        char name[120];

        begin(&request, kind);
        request.request.rollback.hold = good->leaves ? ROLLBACK_HOLDS_NONE : ROLLBACK_HOLDS_STAGE;
        for (size_t i = 0; i < COUNT(items); i++) {
            if (items[i]->stage != NULL) {
                add(&request, services[items[i] == good ? 1 - tried : tried], items[i]);
            }
        }
        snprintf(name, sizeof name, "%s, in %s", row->name, services[tried]);
        why = expect_plan(fixture, name, &request, row->error);
        snprintf(name, sizeof name, "/shop/%s", services[tried]);
        if (row->error != OK && strstr(why.text, name) == NULL) {
            fail_msg("%s: the refusal does not name %s: %s", row->name, name, why.text);
        }
    }
}

static void expect_rows(struct catalog_fixture *fixture, enum promotion_kind kind,
                        const struct item *good, const struct row *rows, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        expect_row(fixture, kind, good, &rows[i]);
    }
}

static void test_promotion__every_image_must_be_fit_to_enter(void **state)
{
    static const struct row rows[] = {
        {"by digest", OK, {{"dev", .image = "next"}}},
        {"by tag", OK, {{"dev", .tag = "1.2.0"}}},
        {"an unknown digest", ERROR_MANIFEST_UNKNOWN, {{"dev", .image = "unknown"}}},
        {"an unknown tag", ERROR_MANIFEST_UNKNOWN, {{"dev", .tag = "9"}}},
        {"from the target itself", ERROR_INVALID, {{"test", .image = "old"}}},
        {"an attestation", ERROR_INVALID, {{"dev", .image = "attestation"}}},
        {"one tag twice", ERROR_INVALID, {{"dev", "next", .tags = {"b", "a", "b"}}}},
        {"two images with their own tags",
         OK,
         {{"dev", "next", .tags = {"a", "z"}}, {"dev", "old", .tags = {"b", "y"}}}},
        {"two images that share their last tag",
         ERROR_INVALID,
         {{"dev", "next", .tags = {"a", "z"}}, {"dev", "old", .tags = {"b", "z"}}}},
        {"one image twice",
         ERROR_INVALID,
         {{"dev", "next", .tags = {"a"}}, {"dev", "next", .tags = {"b"}}}},
    };

    expect_rows(*state, KIND_PROMOTE, &(struct item){"dev", "next", .tags = {"a", "z"}}, rows,
                COUNT(rows));
}

/* A sync skips the gates, so it must not bring an image or move a tag. */
static void test_sync__every_image_must_be_in_the_stage_already(void **state)
{
    static const struct row rows[] = {
        {"by digest", OK, {{"dev", .image = "old"}}},
        {"by a tag, which it does not set", OK, {{"dev", .tag = "1.0.0"}}},
        {"an image that was never promoted", ERROR_INVALID, {{"dev", .image = "next"}}},
        {"with a tag to set", ERROR_INVALID, {{"dev", "old", .tags = {"stable"}}}},
    };

    expect_rows(*state, KIND_SYNC, &(struct item){"dev", .image = "current"}, rows, COUNT(rows));
}

static void test_rollback__every_image_must_have_been_promoted_to_the_stage(void **state)
{
    static const struct row rows[] = {
        {"an earlier release", OK, {{"test", "old", .tags = {"stable"}}}},
        {"only a part of one", ERROR_INVALID, {{"test", "platform", .tags = {"stable"}}}},
        {"from the stage before", ERROR_INVALID, {{"dev", "old", .tags = {"stable"}}}},
        {"one image in two items with tags",
         OK,
         {{"test", "old", .tags = {"stable"}}, {"test", "old", .tags = {"1.0.0"}}}},
        {"one image again without a tag",
         ERROR_INVALID,
         {{"test", "old", .tags = {"stable"}}, {"test", .image = "old"}}},
    };

    expect_rows(*state, KIND_ROLLBACK, &(struct item){"test", "old", .tags = {"stable"}}, rows,
                COUNT(rows));
}

/* Otherwise the gates and rights of one stage would decide about the repositories of another. */
static void test_rollback__stays_in_its_own_stage(void **state)
{
    struct request request;

    begin(&request, KIND_ROLLBACK);
    add_for_both(&request, &(struct item){"test", "old", .tags = {"stable"}});
    (void)expect_plan(*state, "its own stage", &request, OK);
    request.request.to = text_of("prod");
    (void)expect_plan(*state, "another stage", &request, ERROR_INVALID);
}

#define LEAVES(...) {.stage = "test", .leaves = true, __VA_ARGS__}

static void test_withdrawal__every_image_must_be_a_release_that_may_leave(void **state)
{
    static const struct row rows[] = {
        {"by digest", OK, {LEAVES(.image = "old")}},
        {"by tag", OK, {LEAVES(.tag = "1.0.0")}},
        {"with the tag that the other service loses", OK, {LEAVES(.image = "old", .tags = {"a"})}},
        {"an unknown digest", ERROR_MANIFEST_UNKNOWN, {LEAVES(.image = "next")}},
        {"an unknown tag", ERROR_MANIFEST_UNKNOWN, {LEAVES(.tag = "1.2.0")}},
        {"a platform", ERROR_INVALID, {LEAVES(.image = "platform")}},
        {"an attachment", ERROR_INVALID, {LEAVES(.image = "sbom")}},
        {"one image twice", ERROR_INVALID, {LEAVES(.image = "old"), LEAVES(.tag = "1.0.0")}},
        {"one tag twice", ERROR_INVALID, {LEAVES(.image = "old", .tags = {"a", "z", "z"})}},
        {"two images with their own tags",
         OK,
         {LEAVES(.image = "old", .tags = {"a", "z"}),
          LEAVES(.image = "index", .tags = {"b", "y"})}},
        {"two images that share their last tag",
         ERROR_INVALID,
         {LEAVES(.image = "old", .tags = {"a", "z"}),
          LEAVES(.image = "index", .tags = {"b", "z"})}},
        {"restored and withdrawn",
         ERROR_INVALID,
         {{"test", "old", .tags = {"stable"}}, LEAVES(.image = "old")}},
        {"restored, and one of its tags deleted",
         OK,
         {{"test", "old", .tags = {"stable"}},
          LEAVES(.image = "old", .tags = {"1.0.0"}, .keeps_release = true)}},
        {"the head, above an earlier release", OK, {LEAVES(.image = "current")}},
        {"the only current release, for an earlier one",
         OK,
         {{"test", "old", .tags = {"stable"}}, LEAVES(.image = "current")}},
    };

    expect_rows(*state, KIND_ROLLBACK, &(struct item)LEAVES(.image = "old", .tags = {"a"}), rows,
                COUNT(rows));
}

static void test_withdrawal__a_refusal_names_the_tag_that_is_given_twice(void **state)
{
    struct request request;
    struct reason why;

    begin(&request, KIND_ROLLBACK);
    add(&request, "web", &(struct item)LEAVES(.image = "old", .tags = {"1.0.0", "beta", "beta"}));
    why = expect_plan(*state, "one tag twice", &request, ERROR_INVALID);
    assert_non_null(strstr(why.text, "test/shop/web:beta"));
}

static void test_withdrawal__a_retired_service_needs_no_current_release(void **state)
{
    static const struct row row = {"an earlier release", OK, {LEAVES(.image = "old")}};
    struct request request;

    begin(&request, KIND_ROLLBACK);
    request.request.rollback =
        (struct rollback_terms){.hold = ROLLBACK_HOLDS_NONE, .is_retirement = true};
    add_for_both(&request, &(struct item)LEAVES(.image = "current"));
    commit(*state, "R", &request);
    expect_row(*state, KIND_ROLLBACK, &(struct item)LEAVES(.image = "index"), &row);
}

static void test_rollback__its_revision_must_exist_and_gives_the_time(void **state)
{
    struct promotion second = shop_load(*state, "B"), promotion;
    struct request request;

    begin(&request, KIND_ROLLBACK);
    add_for_both(&request, &(struct item){"test", "old", .tags = {"stable"}});
    request.request.rollback.revision = second.stage_revision;
    assert_int_equal(plan(*state, &request, &promotion, NULL), OK);
    assert_int_equal(promotion.rollback.restores_ms, second.committed_ms);
    request.request.rollback.revision = release_revision(*state, "test") + 1;
    (void)expect_plan(*state, "a future revision", &request, ERROR_NOT_FOUND);
    promotion_destroy(&promotion);
    promotion_destroy(&second);
}

static void test_rollback__terms_and_withdrawals_need_their_level(void **)
{
    struct catalog_fixture fixture;
    struct request request;

    open_at(&fixture, LEVEL_8);
    begin(&request, KIND_ROLLBACK);
    add(&request, "web", &(struct item){"test", "old", .tags = {"stable"}});
    (void)expect_plan(&fixture, "only tags", &request, OK);
    request.request.rollback.hold = ROLLBACK_HOLDS_REPOSITORY;
    (void)expect_plan(&fixture, "terms", &request, ERROR_UNSUPPORTED);
    request.request.rollback.hold = ROLLBACK_HOLDS_STAGE;
    add(&request, "web", &(struct item)LEAVES(.image = "current"));
    (void)expect_plan(&fixture, "a withdrawal", &request, ERROR_UNSUPPORTED);
    fixture_release(&fixture);
}

/* Old feature levels let a stage overlap with a remote or a virtual repository. */
static void test_promotion__no_image_enters_a_remote_or_a_virtual_repository(void **)
{
    static const char document[] =
        "{\"stages\":[{\"name\":\"dev\",\"repos\":\"dev/shop/*\",\"write\":\"open\"},"
        "{\"name\":\"test\",\"repos\":\"*/test\",\"write\":\"open\",\"from\":\"dev\"}]}";
    static const struct {
        const char *service;
        enum error error;
    } rows[] = {{"own", OK}, {"hub", ERROR_INVALID}, {"mix", ERROR_INVALID}};
    const struct item item = {"dev", .image = "next"};
    struct catalog_fixture fixture;

    shop_open_at(&fixture, LEVEL_6);
    assert_int_equal(put_remote(&fixture, "hub", HUB_SETTINGS), OK);
    assert_int_equal(put_virtual(&fixture, "mix", "hub", NULL, NULL), OK);
    assert_int_equal(shop_pipeline(&fixture, "shop", document), OK);
    for (size_t i = 0; i < COUNT(rows) * COUNT(services); i++) {
        struct request request;

        begin(&request, KIND_PROMOTE);
        add(&request, rows[i / 2].service, &item);
        add(&request, services[i % 2], &item);
        (void)fixture_image(&fixture, request.repositories[0], item.image, NULL);
        (void)fixture_image(&fixture, request.repositories[1], item.image, NULL);
        (void)expect_plan(&fixture, rows[i / 2].service, &request, rows[i / 2].error);
    }
    fixture_release(&fixture);
}

/* If a remote overlaps with a stage, its images are there without having passed the gates. */
static void test_promotion__no_image_of_a_remote_counts_as_promoted(void **)
{
    static const char document[] =
        "{\"stages\":[{\"name\":\"dev\",\"repos\":\"dev/shop/*\",\"write\":\"open\"},"
        "{\"name\":\"test\",\"repos\":\"*/test\",\"write\":\"promotion-only\",\"from\":\"dev\"},"
        "{\"name\":\"prod\",\"repos\":\"prod/shop/*\",\"write\":\"promotion-only\","
        "\"from\":\"test\"}]}";
    static const struct {
        const char *name, *sources[2];
        enum error error;
    } rows[] = {{"no remote", {"api/test", "web/test"}, OK},
                {"the remote first", {"hub/test", "web/test"}, ERROR_INVALID},
                {"the remote last", {"api/test", "hub/test"}, ERROR_INVALID}};
    struct catalog_fixture fixture;

    shop_open_at(&fixture, LEVEL_6);
    (void)fixture_image(&fixture, "api/test", "next", NULL);
    (void)fixture_image(&fixture, "web/test", "next", NULL);
    assert_int_equal(put_remote(&fixture, "hub", HUB_SETTINGS), OK);
    (void)cache_one(&fixture, "hub/test", "cached", "1");
    assert_int_equal(shop_pipeline(&fixture, "shop", document), OK);
    for (size_t i = 0; i < COUNT(rows); i++) {
        struct request request;

        begin(&request, KIND_PROMOTE);
        request.request.to = text_of("prod");
        for (size_t k = 0; k < 2; k++) {
            bool is_cached = strcmp(rows[i].sources[k], "hub/test") == 0;

            add(&request, "", &(struct item){"", .image = is_cached ? "cached" : "next"});
            request.items[k].source = text_of(rows[i].sources[k]);
        }
        (void)expect_plan(&fixture, rows[i].name, &request, rows[i].error);
    }
    fixture_release(&fixture);
}

/* The promotion of the part looks like a success, so the index gets one that shows the conflict. */
static void test_automatic__an_index_is_planned_although_its_part_took_the_version(void **)
{
    struct catalog_fixture fixture;
    struct request request;

    release_fixture_open(&fixture, SHOP_LEVEL_OWN, ",\"tags\":{\"version\":\"semver\"}", "");
    push_service(&fixture, "dev/shop/web");
    begin(&request, KIND_PROMOTE);
    add(&request, "web", &(struct item){"dev", "platform", .tags = {"2.0.0"}});
    commit(&fixture, "A", &request);
    request.items[0].root = digest_of_text("index");
    (void)expect_plan(&fixture, "a request", &request, ERROR_CONFLICT);
    request.request.kind = KIND_AUTOMATIC;
    (void)expect_plan(&fixture, "the index", &request, OK);
    request.items[0].root = digest_of_text("next");
    (void)expect_plan(&fixture, "another image", &request, ERROR_CONFLICT);
    fixture_release(&fixture);
}

/* --- expectations and hashes ------------------------------------------------------------------ */

static void assert_expects(const struct promotion_tag *tag, const char *name, const char *image)
{
    const struct digest expected = image != NULL ? digest_of_text(image) : (struct digest){};

    assert_true(bytes_equal_string(tag->name, name));
    assert_true(digest_equal(&tag->expect, &expected));
}

static void test_plan__each_tag_expects_what_the_request_says_or_else_what_it_names(void **state)
{
    struct promotion_expect expects[] = {
        {text_of("test/shop/api"), text_of("1.2.0"), digest_of_text("one")},
        {text_of("test/shop/web"), text_of("stable"), digest_of_text("another")},
        {text_of("test/shop/web"), text_of("latest"), digest_of_text("another")}};
    struct promotion promotion;
    struct request request;

    begin(&request, KIND_PROMOTE);
    add_for_both(&request, &(struct item){"dev", "next", .tags = {"stable", "1.2.0"}});
    request.request.expects = expects;
    request.request.n_expects = 2;
    assert_int_equal(plan(*state, &request, &promotion, NULL), OK);
    assert_expects(&promotion.items[0].tags[0], "1.2.0", "one");
    assert_expects(&promotion.items[0].tags[1], "stable", "current");
    assert_expects(&promotion.items[1].tags[0], "1.2.0", NULL);
    assert_expects(&promotion.items[1].tags[1], "stable", "another");
    promotion_destroy(&promotion);

    request.request.n_expects = 3;
    (void)expect_plan(*state, "an expectation about another tag", &request, ERROR_INVALID);
}

static struct digest hash_of(struct catalog_fixture *fixture, const struct request *request)
{
    struct promotion promotion;
    struct digest hash;

    assert_int_equal(plan(fixture, request, &promotion, NULL), OK);
    hash = promotion.plan_hash;
    promotion_destroy(&promotion);
    return hash;
}

/* Every pair of variants, one for each service, must have a hash of its own, in either order. */
static void expect_own_hashes(struct catalog_fixture *fixture, enum promotion_kind kind,
                              const struct item *variants, size_t n)
{
    struct digest hashes[25];

    assert_true(n * n <= COUNT(hashes));
    for (size_t i = 0; i < n * n; i++) {
        struct request request, reversed;
        struct digest again;

        begin(&request, kind);
        add(&request, "api", &variants[i / n]);
        add(&request, "web", &variants[i % n]);
        begin(&reversed, kind);
        add(&reversed, "web", &variants[i % n]);
        add(&reversed, "api", &variants[i / n]);
        hashes[i] = hash_of(fixture, &request);
        again = hash_of(fixture, &reversed);
        assert_true(digest_equal(&hashes[i], &again));
        for (size_t k = 0; k < i; k++) {
            if (digest_equal(&hashes[i], &hashes[k])) {
                fail_msg("variants %zu and %zu have the hash of %zu and %zu", i / n, i % n, k / n,
                         k % n);
            }
        }
    }
}

/* Approvals are given to the hash, so they must not count for another plan. */
static void test_plan__its_hash_covers_every_image_and_tag(void **state)
{
    static const struct item entering[] = {{"dev", "next", .tags = {"a", "b"}},
                                           {"dev", "next", .tags = {"a", "c"}},
                                           {"dev", "old", .tags = {"a", "b"}},
                                           {"dev", .image = "next"}};
    static const struct item leaving[] = {
        LEAVES(.image = "old", .tags = {"a", "b"}), LEAVES(.image = "old", .tags = {"a", "c"}),
        LEAVES(.image = "index", .tags = {"a", "b"}),
        LEAVES(.image = "old", .tags = {"a", "b"}, .keeps_release = true)};

    expect_own_hashes(*state, KIND_PROMOTE, entering, COUNT(entering));
    expect_own_hashes(*state, KIND_ROLLBACK, leaving, COUNT(leaving));
}

static void test_plan__its_hash_does_not_depend_on_the_order_of_tags(void **state)
{
    struct request sorted, unsorted;
    struct digest one, other;

    begin(&sorted, KIND_PROMOTE);
    add_for_both(&sorted, &(struct item){"dev", "next", .tags = {"a", "b"}});
    begin(&unsorted, KIND_PROMOTE);
    add_for_both(&unsorted, &(struct item){"dev", "next", .tags = {"b", "a"}});
    one = hash_of(*state, &sorted);
    other = hash_of(*state, &unsorted);
    assert_true(digest_equal(&one, &other));
}

/* Promotions that wait during an upgrade keep their approvals only if their hash stays. */
static void test_plan__without_terms_it_has_the_hash_of_earlier_versions(void **state)
{
    struct promotion promotion;
    struct request request;
    struct buffer packed;
    struct digest expected;

    begin(&request, KIND_PROMOTE);
    add(&request, "web", &(struct item){"dev", .image = "next"});
    assert_int_equal(plan(*state, &request, &promotion, NULL), OK);
    buffer_init(&packed, 1024);
    pack_text(&packed, "shop");
    pack_text(&packed, "dev");
    pack_text(&packed, "test");
    pack_text(&packed, "promote");
    pack_digest(&packed, &promotion.policy_revision);
    pack_text(&packed, "");
    pack_array(&packed, 1);
    pack_text(&packed, "dev/shop/web");
    pack_text(&packed, "test/shop/web");
    pack_digest(&packed, &request.items[0].root);
    pack_digest(&packed, &promotion.items[0].closure_hash);
    pack_array(&packed, 0);
    digest_of(DIGEST_SHA256, buffer_view(&packed), &expected);
    assert_true(digest_equal(&promotion.plan_hash, &expected));
    buffer_release(&packed);
    promotion_destroy(&promotion);
}

/* --- attachments ------------------------------------------------------------------------------ */

static bool brings_nothing(struct catalog_fixture *fixture, const struct request *request)
{
    struct promotion promotion;
    struct catalog_txn txn;
    bool is_empty;

    assert_int_equal(plan(fixture, request, &promotion, NULL), OK);
    catalog_read(fixture->catalog, &txn);
    is_empty = plan_brings_nothing(&txn, &promotion);
    catalog_read_end(&txn);
    promotion_destroy(&promotion);
    return is_empty;
}

/* Set one of the attachment tags of "old" to a manifest with this layer. */
static void tag_attachment(struct catalog_fixture *fixture, const char *repository, size_t number,
                           const char *layer)
{
    const struct digest old = digest_of_text("old");
    struct manifest_put put = fixture_put_of(repository, layer);
    char name[ATTACHMENT_TAG_SIZE];
    struct bytes tag;

    attachment_tag(&old, number, name);
    tag = text_of(name);
    put.tags = &tag;
    put.n_tags = 1;
    assert_int_equal(fixture_blob(fixture, repository, layer), OK);
    put_with(fixture, put, REFERENCE_LAYER, layer);
}

static void test_sync__brings_something_if_any_image_has_a_new_attachment(void **state)
{
    /* The last is a new tag for a manifest that the stage already has. */
    static const char *const layers[] = {"statement", "packages", "statement"};
    const struct digest old = digest_of_text("old");
    struct request request;
    struct digest referrer;
    char name[8];

    begin(&request, KIND_SYNC);
    add_for_both(&request, &(struct item){"dev", .image = "old"});
    assert_true(brings_nothing(*state, &request));
    for (size_t service = 0; service < COUNT(services); service++) {
        for (size_t i = 0; i <= COUNT(layers); i++) {
            const char *repository = request.repositories[service];

            if (i < COUNT(layers)) {
                tag_attachment(*state, repository, ATTACHMENT_TAG_ATT + i, layers[i]);
            } else {
                assert_int_equal(shop_attach(*state, repository, "note", &old, &referrer), OK);
            }
            assert_false(brings_nothing(*state, &request));
            snprintf(name, sizeof name, "S%zu%zu", service, i);
            commit(*state, name, &request);
            assert_true(brings_nothing(*state, &request));
        }
    }
}

/* --- requests for several stages -------------------------------------------------------------- */

static void test_linked__stages_are_valid_and_different_and_no_rollback_has_several(void **)
{
    static const struct {
        const char *name, *stages[3];
        enum promotion_kind kind;
        enum error error;
        const char *named;
    } rows[] = {
        {"a promotion", {"eu", "us", "asia"}, KIND_PROMOTE, OK, ""},
        {"a sync", {"eu", "us"}, KIND_SYNC, OK, ""},
        {"a rollback of one stage", {"eu"}, KIND_ROLLBACK, OK, ""},
        {"a rollback of two", {"eu", "us"}, KIND_ROLLBACK, ERROR_INVALID, ""},
        {"a bad name first", {"e u", "us"}, KIND_PROMOTE, ERROR_INVALID, "1"},
        {"a bad name last", {"eu", "u s"}, KIND_PROMOTE, ERROR_INVALID, "2"},
        {"the first again", {"asia", "us", "asia"}, KIND_PROMOTE, ERROR_INVALID, "asia"},
        {"the second again", {"eu", "asia", "asia"}, KIND_PROMOTE, ERROR_INVALID, "asia"},
    };

    for (size_t i = 0; i < COUNT(rows); i++) {
        const struct promotion_request request = {.kind = rows[i].kind};
        struct linked_stages stages = {.n = 0};
        struct reason why = {""};

        for (; stages.n < 3 && rows[i].stages[stages.n] != NULL; stages.n++) {
            stages.names[stages.n] = text_of(rows[i].stages[stages.n]);
        }
        if (linked_stages_check(&stages, &request, &why) != rows[i].error ||
            strstr(why.text, rows[i].named) == NULL) {
            fail_msg("%s: %s", rows[i].name, why.text);
        }
    }
}

static void test_linked__all_images_and_stages_share_the_limit_of_references(void **)
{
    struct promotion planned;

    promotion_init(&planned, 2);
    planned.items[0].closure.edges = 1;
    planned.items[1].closure.edges = CLOSURE_EDGES_MAX / 2 - 1;
    assert_int_equal(linked_size_check(&planned, 2, NULL), OK);
    planned.items[1].closure.edges++;
    assert_int_equal(linked_size_check(&planned, 2, NULL), ERROR_TOO_LARGE);
    promotion_destroy(&planned);
}

static struct pipeline *load_pipeline(struct catalog_fixture *fixture)
{
    struct pipeline *pipeline;
    struct catalog_txn txn;

    catalog_read(fixture->catalog, &txn);
    assert_int_equal(policy_load(&txn, text_of("shop"), &pipeline, NULL), OK);
    catalog_read_end(&txn);
    return pipeline;
}

static void test_linked__each_stage_gets_its_own_expectations(void **state)
{
    struct promotion_expect expects[] = {{.target = text_of("prod/shop/api")},
                                         {.target = text_of("test/shop/web")},
                                         {.target = text_of("prod/shop/web")}};
    const struct promotion_request request = {.expects = expects, .n_expects = COUNT(expects)};
    const struct linked_stages stages = {{text_of("test"), text_of("prod")}, 2};
    struct pipeline *pipeline = load_pipeline(*state);
    struct promotion_request test, prod;

    linked_request_part(pipeline, &request, &stages, 0, &test);
    linked_request_part(pipeline, &request, &stages, 1, &prod);
    assert_int_equal(test.n_expects, 1);
    assert_true(bytes_equal_string(test.expects[0].target, "test/shop/web"));
    assert_int_equal(prod.n_expects, 2);
    assert_true(bytes_equal_string(prod.expects[0].target, "prod/shop/api"));
    assert_true(bytes_equal_string(prod.expects[1].target, "prod/shop/web"));
    free(test.expects);
    free(prod.expects);
    pipeline_release(pipeline);
}

/* --- candidates ------------------------------------------------------------------------------- */

static struct candidate_item image_in(const char *repository, const char *image)
{
    return (struct candidate_item){text_of(repository), digest_of_text(image)};
}

static enum error put_candidate(struct catalog_fixture *fixture, struct candidate_item first,
                                struct candidate_item second)
{
    const struct candidate_item items[] = {first, second};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_candidate_put(&command, &id, text_of("ci"), text_of("shop"), text_of("spring"), items,
                          COUNT(items));
    return fixture_apply(fixture, &command);
}

/* The ids of the stored candidates after this one. Returns their number. */
static size_t list_candidates(struct catalog_fixture *fixture, const struct digest *after,
                              struct digest ids[8])
{
    struct catalog_txn txn;
    struct digest id;
    size_t n = 0;

    catalog_read(fixture->catalog, &txn);
    CANDIDATE_ID_FOR_EACH (id, &txn, text_of("shop"), after) {
        assert_true(n < 8);
        ids[n++] = id;
    }
    catalog_read_end(&txn);
    return n;
}

static void assert_item(const struct candidate_item *item, struct candidate_item expected)
{
    assert_true(bytes_equal(item->repository, expected.repository));
    assert_true(digest_equal(&item->digest, &expected.digest));
}

static void test_candidate__the_same_images_are_one_candidate_in_every_stage(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct candidate candidate;
    struct promotion promotion;
    struct request request;
    struct catalog_txn txn;

    assert_int_equal(
        put_candidate(fixture, image_in("test/shop/web", "old"), image_in("dev/shop/api", "next")),
        OK);
    begin(&request, KIND_PROMOTE);
    add(&request, "api", &(struct item){"dev", "next", .tags = {"a"}});
    add(&request, "web", &(struct item){"dev", "old", .tags = {"a"}});
    commit(fixture, "P", &request);
    promotion = shop_load(fixture, "P");
    catalog_read(fixture->catalog, &txn);
    assert_int_equal(candidate_find(&txn, text_of("shop"), &promotion.candidate, &candidate), OK);
    assert_true(bytes_equal_string(candidate.name, "spring"));
    assert_int_equal(candidate.n_items, 2);
    assert_item(&candidate.items[0], image_in("dev/shop/api", "next"));
    assert_item(&candidate.items[1], image_in("dev/shop/web", "old"));
    candidate_release(&candidate);
    catalog_read_end(&txn);
    promotion_destroy(&promotion);
}

/* The setup has made three, with its promotions. */
static void test_candidate__another_image_makes_another_candidate(void **state)
{
    const struct candidate_item api = image_in("dev/shop/api", "old");
    struct digest all[8], rest[8];

    assert_int_equal(put_candidate(*state, api, image_in("test/shop/web", "old")), OK);
    assert_int_equal(list_candidates(*state, &(struct digest){}, all), 3);
    assert_int_equal(put_candidate(*state, api, image_in("dev/shop/web", "next")), OK);
    assert_int_equal(list_candidates(*state, &(struct digest){}, all), 4);
    assert_int_equal(list_candidates(*state, &all[1], rest), 2);
    assert_true(digest_equal(&rest[0], &all[2]));
}

static void test_candidate__every_image_must_exist_in_a_stage(void **state)
{
    struct catalog_fixture *fixture = *state;
    const struct candidate_item good = image_in("dev/shop/api", "old");
    const struct candidate_item missing = image_in("test/shop/web", "next");
    char digest[DIGEST_TEXT_MAX];
    const struct {
        const char *name;
        struct candidate_item bad;
        enum error error;
        const char *named;
    } rows[] = {
        {"the repository of a missing image", missing, ERROR_MANIFEST_UNKNOWN, "test/shop/web"},
        {"the digest of a missing image", missing, ERROR_MANIFEST_UNKNOWN, digest},
        {"outside of the pipeline", image_in("other/web", "old"), ERROR_INVALID, "other/web"},
        {"without a digest", {text_of("dev/shop/web"), {}}, ERROR_INVALID, ""},
    };

    digest_format(&missing.digest, digest);
    (void)fixture_image(fixture, "other/web", "old", NULL);
    for (size_t i = 0; i < 2 * COUNT(rows); i++) {
        bool is_first = i % 2 == 0;
        enum error error = is_first ? put_candidate(fixture, rows[i / 2].bad, good)
                                    : put_candidate(fixture, good, rows[i / 2].bad);

        if (error != rows[i / 2].error ||
            strstr(fixture->result.why.text, rows[i / 2].named) == NULL) {
            fail_msg("%s, %s: error %d", rows[i / 2].name, is_first ? "first" : "last", error);
        }
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, shop_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_promotion__every_image_must_be_fit_to_enter),
        TEST(test_sync__every_image_must_be_in_the_stage_already),
        TEST(test_rollback__every_image_must_have_been_promoted_to_the_stage),
        TEST(test_withdrawal__every_image_must_be_a_release_that_may_leave),
        TEST(test_withdrawal__a_retired_service_needs_no_current_release),
        TEST(test_rollback__its_revision_must_exist_and_gives_the_time),
        cmocka_unit_test(test_rollback__terms_and_withdrawals_need_their_level),
        cmocka_unit_test(test_promotion__no_image_enters_a_remote_or_a_virtual_repository),
        TEST(test_plan__each_tag_expects_what_the_request_says_or_else_what_it_names),
        TEST(test_plan__its_hash_covers_every_image_and_tag),
        TEST(test_plan__its_hash_does_not_depend_on_the_order_of_tags),
        TEST(test_plan__without_terms_it_has_the_hash_of_earlier_versions),
        TEST(test_sync__brings_something_if_any_image_has_a_new_attachment),
        cmocka_unit_test(test_linked__stages_are_valid_and_different_and_no_rollback_has_several),
        cmocka_unit_test(test_linked__all_images_and_stages_share_the_limit_of_references),
        TEST(test_linked__each_stage_gets_its_own_expectations),
        TEST(test_candidate__the_same_images_are_one_candidate_in_every_stage),
        TEST(test_candidate__another_image_makes_another_candidate),
        TEST(test_candidate__every_image_must_exist_in_a_stage),
        TEST(test_rollback__stays_in_its_own_stage),
        TEST(test_withdrawal__a_refusal_names_the_tag_that_is_given_twice),
        cmocka_unit_test(test_promotion__no_image_of_a_remote_counts_as_promoted),
        cmocka_unit_test(test_automatic__an_index_is_planned_although_its_part_took_the_version),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
