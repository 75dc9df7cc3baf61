#include "promotion/automatic/automatic_watch.h"
#include "promotion/evaluation/evaluate.h"
#include "promotion/lifecycle/supersede.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/content/leases.h"
#include "store/catalog/content/read_only.h"
#include "store/catalog/replay.h"
#include "tests/lib/promotion_fixture.h"

/* Promotions that wait beside each other: which of them join, go first, lose items or end.
 *
 * A story is a list of steps, separated by commas. An image is written REPOSITORY:TAG+TAG, and its
 * first tag also names its content. "web:1.0/latest" is the image 1.0 with only the tag latest. The
 * promotions to prod are numbered from 0 in the order of their requests.
 *
 *   test IMAGE...   promote the images to test together, and let prod take them if it is automatic
 *   eve IMAGE...    the same, requested by another user
 *   remote IMAGE    request an automatic promotion to prod, as the leader does for a remote
 *   ask IMAGE...    promote them to test, and request prod
 *   again IMAGE...  only request prod
 *   ship IMAGE...   like ask, and approve and commit that
 *   back IMAGE...   request a rollback of prod to these images
 *   ok N, go N      approve a promotion; approve and commit it
 *   try N           commit it
 *   drop STAGE IMAGE   withdraw the image
 *   close SERVICE   make its repository in prod read-only
 *   forward         set forward_only, which these pipelines turn off at first
 *   days N          let time pass
 *   run             commit whatever is due, oldest first, as the leader does
 *
 * The answer has each promotion: its state, or its items while it is open. */

#define REVIEW  "{\"id\":\"review\",\"type\":\"approvals\",\"rules\":[{\"users\":[\"alice\"]}]}"
#define MANUAL  "\"gates\":[" REVIEW "]"
#define AUTO    "\"auto\":\"newest\"," MANUAL
#define VERSION "\"auto\":\"newest\",\"gates\":[" REVIEW ",{\"id\":\"v\",\"type\":\"version\"}]"
#define NUMBERS                                                                                    \
    "\"auto\":\"newest\",\"gates\":[" REVIEW                                                       \
    ",{\"id\":\"v\",\"type\":\"version\",\"scheme\":\"numbers\"}]"
#define SOAK "\"auto\":\"newest\",\"gates\":[{\"id\":\"s\",\"type\":\"soak\",\"min\":\"36h\"}]"

constexpr int IMAGES_MAX = 4;
constexpr int WORLD_MAX = 64;
constexpr int TEXT_SIZE = 4096;

struct world {
    struct catalog_fixture fixture;
    struct automatic_watch *watch;
    char ids[WORLD_MAX][PROMOTION_ID_SIZE + 1];
    size_t n;
    unsigned level;
};

static void world_open(struct world *world, unsigned level, const char *test, const char *prod)
{
    char document[1024];

    *world = (struct world){.level = level};
    shop_open_at(&world->fixture, level);
    snprintf(document, sizeof document,
             "{%s\"stages\":[{\"name\":\"dev\",\"repos\":\"dev/shop/*\",\"write\":\"open\"},"
             "{\"name\":\"test\",\"repos\":\"test/shop/*\",\"write\":\"promotion-only\","
             "\"from\":\"dev\"%s},{\"name\":\"prod\",\"repos\":\"prod/shop/*\","
             "\"write\":\"promotion-only\",\"from\":\"test\",%s}]}",
             level == SHOP_LEVEL_OWN ? "\"forwardOnly\":false," : "", test, prod);
    assert_int_equal(shop_pipeline(&world->fixture, "shop", document), OK);
    world->watch = automatic_watch_open(world->fixture.catalog);
}

static void world_close(struct world *world)
{
    automatic_watch_close(world->watch);
    fixture_end(&world->fixture);
}

static void note_new(struct world *world)
{
    struct promotion_result result;

    assert_int_equal(promotion_result_read(world->fixture.result.body, &result), OK);
    for (size_t i = 0; i < world->n; i++) {
        if (bytes_equal_string(result.id, world->ids[i])) {
            return;
        }
    }
    if (result.id.size > 0) {
        assert_true(world->n < WORLD_MAX);
        snprintf(world->ids[world->n++], sizeof world->ids[0], BYTES_FMT, BYTES_ARG(result.id));
    }
}

static void take(struct world *world)
{
    struct buffer command = fixture_command();

    while (automatic_watch_next(world->watch, world->fixture.time_ms, &command)) {
        assert_int_equal(fixture_apply(&world->fixture, &command), OK);
        note_new(world);
        command = fixture_command();
    }
    buffer_release(&command);
}

/* --- steps ------------------------------------------------------------------------------------ */

struct images {
    struct promotion_request_item items[IMAGES_MAX];
    char sources[IMAGES_MAX][48];
    size_t n;
};

/* Pushes the images to dev without a tag. The tags are borrowed from the text, which is cut up. */
static void read_images(struct world *world, char *text, struct images *out)
{
    char *rest, *tags;

    *out = (struct images){.n = 0};
    for (char *word = strtok_r(text, " ", &rest); word != NULL; word = strtok_r(NULL, " ", &rest)) {
        struct promotion_request_item *item = &out->items[out->n];
        bool skips_first = strchr(word, '/') != NULL;
        const char *service = strtok_r(word, ":", &tags), *tag = strtok_r(NULL, "+/", &tags);
        char repository[48], content[64];

        snprintf(out->sources[out->n++], sizeof out->sources[0], "%s", service);
        snprintf(repository, sizeof repository, "dev/shop/%s", service);
        snprintf(content, sizeof content, "%s %s", service, tag);
        item->root = fixture_image(&world->fixture, repository, content, NULL);
        for (tag = skips_first ? strtok_r(NULL, "+", &tags) : tag; tag != NULL;
             tag = strtok_r(NULL, "+", &tags)) {
            item->tags[item->n_tags++] = text_of(tag);
        }
    }
}

/* A rollback restores the images, or withdraws them if they have no tags. */
static void request(struct world *world, const char *actor, enum promotion_kind kind,
                    const char *from, const char *to, struct images images,
                    char id[PROMOTION_ID_SIZE + 1])
{
    struct promotion_request wish = {.pipeline = text_of("shop"),
                                     .to = text_of(to),
                                     .reason = text_of("a reason"),
                                     .kind = kind,
                                     .items = images.items,
                                     .n_items = images.n};
    struct command_id command_id = fixture_id(&world->fixture);
    struct buffer command = fixture_command();
    const struct digest hash = digest_of_text("");
    char names[IMAGES_MAX][64];

    for (size_t i = 0; i < images.n; i++) {
        snprintf(names[i], sizeof names[i], "%s/shop/%s", from, images.sources[i]);
        images.items[i].source = text_of(names[i]);
    }
    if (kind == KIND_ROLLBACK && images.items[0].n_tags == 0) {
        wish.n_items = 0;
        wish.n_leaving = images.n;
        wish.rollback.hold = ROLLBACK_HOLDS_NONE;
    }
    promotion_id_make(world->fixture.time_ms, id);
    command_promotion_create(&command, &command_id, text_of(actor), text_of(id), &wish, text_of(""),
                             &hash);
    if (fixture_apply(&world->fixture, &command) != OK) {
        fail_msg("%s", world->fixture.result.why.text);
    }
}

static void commit(struct world *world, const char *id)
{
    struct shop_result result = shop_commit(&world->fixture, id);

    if (result.error != OK || result.status != OK) {
        fail_msg("%s: %s", result.code, result.text);
    }
}

static void approve(struct world *world, const char *id)
{
    assert_int_equal(shop_decide(&world->fixture, "alice", id, true).status, OK);
}

static bool is_due(struct world *world, const char *id, bool commits)
{
    struct promotion promotion = shop_load(&world->fixture, id);
    static struct evaluation evaluation;
    struct catalog_txn txn;

    catalog_read(world->fixture.catalog, &txn);
    evaluate_stored(&txn, &promotion, world->fixture.time_ms, &evaluation);
    catalog_read_end(&txn);
    promotion_destroy(&promotion);
    return evaluation_is_due(&evaluation) && (commits || evaluation.result != EVALUATION_READY);
}

/* Without `commits`, it only stores new plans and ends promotions, as the leader does at once. */
static void run(struct world *world, bool commits)
{
    for (size_t i = 0; i < world->n; i++) {
        if (is_due(world, world->ids[i], commits)) {
            (void)shop_commit(&world->fixture, world->ids[i]);
            i = SIZE_MAX; /* Begin again. */
        }
    }
}

static void step_with_images(struct world *world, const char *verb, char *text)
{
    const char *stage = strcmp(verb, "drop") == 0 ? strtok_r(NULL, " ", &text) : NULL;
    char id[PROMOTION_ID_SIZE + 1];
    struct images images;

    read_images(world, text, &images);
    if (stage != NULL) {
        images.items[0].n_tags = 0;
        request(world, "ci", KIND_ROLLBACK, stage, stage, images, id);
        (void)shop_decide(&world->fixture, "alice", id, true);
        commit(world, id);
        return;
    }
    if (strcmp(verb, "back") == 0) {
        request(world, "ci", KIND_ROLLBACK, "prod", "prod", images, id);
        note_new(world);
        return;
    }
    if (strcmp(verb, "again") == 0) {
        request(world, "ci", KIND_PROMOTE, "test", "prod", images, id);
        note_new(world);
        return;
    }
    if (strcmp(verb, "remote") == 0) {
        request(world, "remote/hub", KIND_AUTOMATIC, "test", "prod", images, id);
        note_new(world);
        return;
    }
    request(world, strcmp(verb, "eve") == 0 ? "eve" : "ci", KIND_PROMOTE, "dev", "test", images,
            id);
    commit(world, id);
    if (strcmp(verb, "ask") == 0 || strcmp(verb, "ship") == 0) {
        request(world, "ci", KIND_PROMOTE, "test", "prod", images, id);
        note_new(world);
    }
    if (strcmp(verb, "ship") == 0) {
        approve(world, id);
        commit(world, id);
    }
    take(world);
}

static void make_read_only(struct world *world, const char *service)
{
    struct command_id id = fixture_id(&world->fixture);
    struct buffer command = fixture_command();
    char repository[48];

    snprintf(repository, sizeof repository, "prod/shop/%s", service);
    command_read_only_put(&command, &id, text_of("admin"), text_of(repository), text_of("repair"));
    assert_int_equal(fixture_apply(&world->fixture, &command), OK);
}

static void step(struct world *world, char *text)
{
    const char *verb = strtok_r(NULL, " ", &text);
    size_t number = (size_t)strtoul(text, NULL, 10);

    world->fixture.time_ms += 10;
    if (strcmp(verb, "days") == 0) {
        world->fixture.time_ms += number * 24 * HOUR_MS;
    } else if (strcmp(verb, "forward") == 0) {
        shop_set_forward_only(&world->fixture, true);
    } else if (strcmp(verb, "close") == 0) {
        make_read_only(world, text);
    } else if (strcmp(verb, "run") == 0) {
        run(world, true);
    } else if (strcmp(verb, "try") == 0) {
        (void)shop_commit(&world->fixture, world->ids[number]);
    } else if (strcmp(verb, "ok") == 0) {
        approve(world, world->ids[number]);
    } else if (strcmp(verb, "go") == 0) {
        approve(world, world->ids[number]);
        commit(world, world->ids[number]);
    } else {
        step_with_images(world, verb, text);
    }
    /* Below LEVEL_12, a commit does that itself. */
    if (world->level == SHOP_LEVEL_OWN && (strcmp(verb, "go") == 0 || strcmp(verb, "ship") == 0)) {
        run(world, false);
    }
}

static void tell(struct world *world, const char *story)
{
    char text[TEXT_SIZE], *rest;

    snprintf(text, sizeof text, "%s", story);
    for (char *one = strtok_r(text, ",", &rest); one != NULL; one = strtok_r(NULL, ",", &rest)) {
        step(world, one);
    }
}

/* --- answers ---------------------------------------------------------------------------------- */

static void describe(struct world *world, struct buffer *out)
{
    for (size_t n = 0; n < world->n; n++) {
        struct promotion promotion = shop_load(&world->fixture, world->ids[n]);

        buffer_append_string(out, n > 0 ? ", " : "");
        if (promotion.state != PROMOTION_OPEN) {
            buffer_append(out, promotion.state == PROMOTION_COMMITTED ? text_of("committed")
                                                                      : promotion.code);
        }
        for (size_t i = 0; i < promotion.n_items && promotion.state == PROMOTION_OPEN; i++) {
            const struct promotion_item *item = &promotion.items[i];

            buffer_print(out, "%s" BYTES_FMT, i > 0 ? " " : "",
                         BYTES_ARG(bytes_slice(item->target, 10, item->target.size)));
            for (size_t k = 0; k < item->n_tags; k++) {
                buffer_print(out, "%s" BYTES_FMT, k > 0 ? "+" : ":", BYTES_ARG(item->tags[k].name));
            }
        }
        promotion_destroy(&promotion);
    }
}

static size_t count_left_out(struct world *world, const char *code)
{
    struct audit_record record;
    struct catalog_txn txn;
    size_t n = 0;

    catalog_read(world->fixture.catalog, &txn);
    AUDIT_FOR_EACH (record, &txn, 0) {
        n += bytes_equal_string(record.kind, "promotion.left-out") &&
             memmem(record.details.data, record.details.size, code, strlen(code)) != NULL;
    }
    catalog_read_end(&txn);
    return n;
}

/* An image is kept for an open promotion exactly while that promotion has it. */
static void check_leases(struct world *world)
{
    size_t n_items = 0, n_leases = 0;
    struct catalog_txn txn;
    struct lease lease;

    for (size_t n = 0; n < world->n; n++) {
        struct promotion promotion = shop_load(&world->fixture, world->ids[n]);

        n_items += promotion.state == PROMOTION_OPEN ? promotion.n_items : 0;
        promotion_destroy(&promotion);
    }
    catalog_read(world->fixture.catalog, &txn);
    LEASE_FOR_EACH (lease, &txn, BYTES_NONE, NULL, 0) {
        n_leases += bytes_starts_with(lease.holder, BYTES_LITERAL(LEASE_PROMOTION));
    }
    catalog_read_end(&txn);
    assert_int_equal(n_leases, n_items);
}

static void check_answer(struct world *world, const char *story, const char *answer)
{
    struct buffer text;

    buffer_init(&text, TEXT_SIZE);
    describe(world, &text);
    if (strcmp(buffer_string(&text), answer) != 0) {
        fail_msg("%s\n  gives    %s\n  expected %s", story, buffer_string(&text), answer);
    }
    buffer_release(&text);
    check_leases(world);
}

struct story {
    const char *prod, *steps, *answer;
    size_t n_withdrawn; /* Omissions in the audit trail. */
    const char *before; /* The answer below LEVEL_12, if that is another. */
};

/* SHOP_LEVEL_OWN includes LEVEL_11, at which a cluster runs during its upgrade. */
static void check_stories(unsigned level, const struct story *stories, size_t n)
{
    if (level == SHOP_LEVEL_OWN) {
        check_stories(LEVEL_11, stories, n);
    }
    for (size_t i = 0; i < n; i++) {
        struct world world;

        world_open(&world, level, "", stories[i].prod);
        tell(&world, stories[i].steps);
        check_answer(&world, stories[i].steps,
                     level != SHOP_LEVEL_OWN && stories[i].before != NULL ? stories[i].before
                                                                          : stories[i].answer);
        assert_int_equal(count_left_out(&world, "WITHDRAWN"), stories[i].n_withdrawn);
        world_close(&world);
    }
}

/* --- tests ------------------------------------------------------------------------------------ */

static void test_waiting__a_later_tag_joins_or_follows_up(void **)
{
    static const struct story stories[] = {
        {AUTO, "test web:1.2.4, test web:1.2.4/1.2, test web:1.2.4/latest", "web:1.2+1.2.4+latest"},
        /* The new plan needs an approval of its own. */
        {AUTO, "test web:1.2.4, ok 0, test web:1.2.4/latest, run", "web:1.2.4+latest"},
        {AUTO, "test api:1.0.0 web:1.0.0, test web:1.0.0/latest", "api:1.0.0 web:1.0.0+latest"},
        {VERSION, "test web:1.2.4, go 0, test web:1.2.4/latest", "committed, web:latest",
         .before = "committed, web:1.2.4+latest"},
        {VERSION, "test web:1.2.4, go 0, test web:1.2.4/latest, go 1", "committed, committed"},
        {VERSION, "test web:1.2.4, go 0, test web:1.2.4/1.3.0", "committed, web:1.3.0"},
        {NUMBERS, "test web:1.2.3+1.2, go 0, test web:1.2.4+1.2, go 1", "committed, committed"},
        /* Builds that come faster than the soak time still arrive. */
        {SOAK, "test web:1.0.0+latest, days 1, test web:1.0.1+latest, days 1, run",
         "committed, web:1.0.1+latest"},
        {SOAK, "test web:a/latest, test web:b/latest", "SUPERSEDED, web:latest"},
        /* Another user's tag is that user's request, and later becomes a follow-up. */
        {VERSION, "test web:1.2.4, eve web:1.2.4/latest", "web:1.2.4, web:latest"},
        {VERSION, "test web:1.2.4, eve web:1.2.4/latest, go 0, go 1", "committed, committed"},
        {AUTO, "test web:1.2.4, go 0, test web:1.2.4/1.2, eve web:1.2.4/latest",
         "committed, web:1.2, web:latest", .before = "committed, web:1.2+1.2.4, web:1.2.4+latest"},
        {AUTO, "test web:1.0.0+latest, test web:1.0.1, test web:1.0.1/latest",
         "SUPERSEDED, web:1.0.1+latest"},
        {MANUAL, "test web:1.2.4, remote web:1.2.4, remote web:1.2.4/latest", "web:1.2.4+latest"},
    };

    check_stories(SHOP_LEVEL_OWN, stories, sizeof stories / sizeof stories[0]);
}

#define SIXTEEN_TAGS "1.0.0+a+b+c+d+e+f+g+h+i+j+k+l+m+n+o"

static void test_waiting__a_request_joins_only_a_promotion_that_can_take_all_of_it(void **)
{
    static const struct story stories[] = {
        {AUTO, "test web:1.0.0+latest, go 0, test web:1.0.1, test web:1.0.1/a+latest, run",
         "committed, web:1.0.1+a+latest"},
        {AUTO, "test api:1.0.0 web:1.0.0, test api:1.0.0/a web:1.0.0/b", "api:1.0.0+a web:1.0.0+b"},
        {AUTO, "test api:1.0.0, test api:1.0.0/a web:1.0.0", "api:1.0.0, api:a web:1.0.0"},
        {AUTO, "test web:" SIXTEEN_TAGS ", test web:1.0.0/p", "web:" SIXTEEN_TAGS ", web:p"},
        /* The tag would otherwise seem to be older than the request that competes for it. */
        {AUTO, "test api:1.0.0 web:1.0.0, test web:1.0.1+latest, test api:1.0.0/a web:1.0.0/latest",
         "api:1.0.0 web:1.0.0, SUPERSEDED, api:a web:latest"},
        /* The open promotion is about to end, because one of its tags has moved. */
        {MANUAL,
         "test api:1.0.0 web:1.0.0, remote api:1.0.0 web:1.0.0+latest, "
         "ship web:0.9.1+latest, remote api:1.0.0/a, run",
         "api:1.0.0+a web:1.0.0+latest, committed", .before = "TAG_MOVED, committed, api:a"},
        /* Each image of a follow-up repeats its own version. */
        {VERSION, "test api:1.0.0 web:2.0.0, go 0, test api:1.0.0/a web:2.0.0/b",
         "committed, api:a web:b", .before = "committed, api:1.0.0+a web:2.0.0+b"},
        {VERSION, "test api:1.0.0 web:2.0.0, eve api:1.0.0/a web:2.0.0/b, go 0",
         "committed, api:a web:b", .before = "committed, api:1.0.0+a web:2.0.0+b"},
    };

    check_stories(SHOP_LEVEL_OWN, stories, sizeof stories / sizeof stories[0]);
}

static void push_index(struct world *world, const char *tag)
{
    struct manifest_put put = fixture_put_of("dev/shop/web", "an index");
    struct bytes name = text_of(tag);

    put.media_type = text_of(INDEX_TYPE);
    put.tags = &name;
    put.n_tags = 1;
    world->fixture.time_ms += 1000;
    assert_int_equal(fixture_put(&world->fixture, &put), OK);
    take(world);
}

static void test_waiting__an_index_rests_and_brings_all_its_tags(void **)
{
    struct promotion promotion;
    struct world world;

    world_open(&world, SHOP_LEVEL_OWN, "," AUTO, MANUAL);
    push_index(&world, "1.2.4");
    push_index(&world, "1.2");
    push_index(&world, "latest");
    world.fixture.time_ms += 2000;
    take(&world);
    assert_int_equal(world.n, 0);
    world.fixture.time_ms += 1000;
    take(&world);
    check_answer(&world, "three pushes", "web:1.2+1.2.4+latest");
    promotion = shop_load(&world.fixture, world.ids[0]);
    assert_int_equal(promotion.plans, 1);
    promotion_destroy(&promotion);
    world_close(&world);
}

static void test_waiting__a_commit_removes_only_what_it_replaces(void **)
{
    static const struct story stories[] = {
        {AUTO, "test api:1.0.0 web:1.0.0, test web:1.0.1, go 1", "api:1.0.0, committed"},
        {AUTO, "test api:1.0.0 web:1.0.0, ok 0, test web:1.0.1, go 1, run", "api:1.0.0, committed"},
        {AUTO, "test web:1.0.0, test web:1.0.1, go 1", "SUPERSEDED, committed"},
        {AUTO, "test web:2.0.1, test web:2.0.1-alpine, test web:1.9.1, go 2",
         "web:2.0.1, web:2.0.1-alpine, committed"},
        {AUTO, "test web:1.9.0, go 0, test web:2.0.0, go 1, test web:1.9.1, test web:2.0.1, go 3",
         "committed, committed, web:1.9.1, committed"},
        {AUTO, "test web:9fc0a1b, test web:0a1b2c3, go 1", "SUPERSEDED, committed"},
        /* A request does not close a set of which it replaces only a part. */
        {AUTO, "test api:1.0.0 web:2.0.0+latest, test web:1.0.1+latest, go 1",
         "api:1.0.0 web:2.0.0+latest, committed", .before = "api:1.0.0, committed"},
        {AUTO, "test api:1.0.0 web:1.0.0+latest, test web:1.0.1+latest, go 0, go 1",
         "committed, committed"},
        {"\"supersede\":\"fail\"," AUTO, "test api:1.0.0 web:1.0.0+latest, test web:1.0.1+latest",
         "api:1.0.0 web:1.0.0+latest, web:1.0.1+latest"},
        {AUTO, "test api:1.0.0 web:1.0.0+latest, ship web:0.9.1+latest, run",
         "api:1.0.0 web:1.0.0+latest, committed", .before = "api:1.0.0, committed"},
        /* A person's commit also takes the tag from a later build. */
        {AUTO, "ask web:0.9.1+latest, test api:1.0.0 web:1.0.0+latest, go 0",
         "committed, SUPERSEDED, api:1.0.0 web:1.0.0+latest",
         .before = "committed, SUPERSEDED, api:1.0.0"},
        {AUTO, "test api:1.0.0 web:1.0.0, again web:1.0.0, go 1", "api:1.0.0 web:1.0.0, committed",
         .before = "api:1.0.0, committed"},
        /* Every image of the commit counts, for every promotion that waits. */
        {AUTO, "test db:1.0.0 web:2.0.0+latest, test api:1.0.0 web:1.0.1+latest, go 1",
         "db:1.0.0 web:2.0.0+latest, committed", .before = "db:1.0.0, committed"},
        {AUTO, "test web:1.0.0, test api:1.0.0 web:1.0.1, go 1", "SUPERSEDED, committed"},
        {AUTO, "test web:1.0.0, test web:1.0.1, test web:1.0.2, go 2",
         "SUPERSEDED, SUPERSEDED, committed"},
    };

    check_stories(SHOP_LEVEL_OWN, stories, sizeof stories / sizeof stories[0]);
}

static void test_waiting__the_audit_trail_has_each_tag_that_is_left_out(void **)
{
    struct world world;

    world_open(&world, LEVEL_11, "", AUTO);
    tell(&world, "test api:1.0.0 db:1.0.0 web:1.0.0+a, again db:1.0.0, go 1");
    assert_int_equal(count_left_out(&world, "SUPERSEDED"), 0);
    tell(&world, "test web:1.0.1, go 2");
    assert_int_equal(count_left_out(&world, "SUPERSEDED"), 2);
    world_close(&world);
}

#define THREE "ask web:1.1.0+stable, ask web:1.1.2+stable, ask web:1.1.1+stable, "

static void test_waiting__ready_ones_commit_in_order(void **)
{
    static const struct story stories[] = {
        {MANUAL, THREE "ok 0, ok 1, ok 2, run", "TAG_MOVED, committed, TAG_MOVED"},
        {MANUAL, THREE "ok 0, ok 1, ok 2, try 0, try 2, run", "TAG_MOVED, committed, TAG_MOVED"},
        {MANUAL, THREE "ok 0, ok 2, run", "TAG_MOVED, TAG_MOVED, committed"},
        {MANUAL, THREE "ok 0, run", "committed, TAG_MOVED, TAG_MOVED"},
        {MANUAL, "ask web:9fc0a1b+stable, ask web:0a1b2c3+stable, ok 0, ok 1, run",
         "TAG_MOVED, committed"},
        /* The higher version does not cover the other's repositories. */
        {MANUAL, "ask api:1.0.0 web:1.0.0+stable, ask web:1.0.1+stable, ok 0, ok 1, try 1, run",
         "committed, TAG_MOVED"},
        {MANUAL, "ask web:1.0.0, ask web:1.0.1, ok 0, ok 1, try 1, try 0", "committed, committed"},
        /* Each of these goes before one of the others. */
        {MANUAL,
         "ask web:1.1.2+stable, ask web:1.1.0-alpine+stable, ask web:1.1.1+stable, ok 0, ok 1, "
         "ok 2, run",
         "committed, TAG_MOVED, TAG_MOVED", .before = "TAG_MOVED, TAG_MOVED, committed"},
        /* The first is no member of that cycle, and waits for it. */
        {MANUAL,
         "ask web:1.0.0+stable, ask web:1.1.2+stable, ask web:1.1.0-alpine+stable, "
         "ask web:1.1.1+stable, ok 0, ok 1, ok 2, ok 3, run",
         "TAG_MOVED, committed, TAG_MOVED, TAG_MOVED",
         .before = "TAG_MOVED, TAG_MOVED, TAG_MOVED, committed"},
        /* Not even a higher version passes a rollback. */
        {MANUAL,
         "ship web:1.0.0+stable, ship web:1.0.1+stable, back web:1.0.0/stable, "
         "ask web:1.0.2+stable, ok 2, ok 3, try 3, try 2",
         "committed, committed, committed, web:1.0.2+stable"},
    };

    check_stories(SHOP_LEVEL_OWN, stories, sizeof stories / sizeof stories[0]);
}

#define BOTH_READY ", ok 0, ok 1, run"
#define OLDER_WINS "committed, TAG_MOVED"
#define LATER_WINS "TAG_MOVED, committed"
#define TIMED      "\"gates\":[{\"id\":\"s\",\"type\":\"soak\",\"min\":\"36h\"}]"

static void test_waiting__every_image_of_a_set_counts_for_the_order(void **)
{
    static const struct story stories[] = {
        {MANUAL, "ask web:1.0.0+stable, ask api:1.0.1 web:1.0.1+stable" BOTH_READY, LATER_WINS},
        /* The later request lacks a repository of the older one. */
        {MANUAL, "ask api:1.0.0+stable web:1.0.0, ask api:1.0.1+stable" BOTH_READY, OLDER_WINS},
        {MANUAL,
         "ask api:1.0.0 web:1.0.0+stable, ask db:1.0.1 web:1.0.1+stable, ok 0, ok 1, "
         "try 1, run",
         OLDER_WINS},
        /* Versions count only where both want the same tag, and only if they agree. */
        {MANUAL, "ask api:1.0.0 web:1.0.2+stable, ask api:1.0.1 web:1.0.1+stable" BOTH_READY,
         OLDER_WINS},
        {MANUAL, "ask api:1.0.2 web:1.0.0+stable, ask api:1.0.1 web:1.0.1+stable" BOTH_READY,
         LATER_WINS},
        {MANUAL,
         "ask api:1.0.0+stable web:1.0.2+stable, ask api:1.0.1+stable web:1.0.1+stable" BOTH_READY,
         LATER_WINS},
    };

    check_stories(SHOP_LEVEL_OWN, stories, sizeof stories / sizeof stories[0]);
}

static void test_waiting__only_a_promotion_that_can_commit_holds_up_another(void **)
{
    static const struct story stories[] = {
        {MANUAL, "ask web:1.0.0+stable, ask api:1.0.1 web:1.0.1+stable, close api, ok 1, go 0",
         "committed, TAG_MOVED", .before = "committed, api:1.0.1 web:1.0.1+stable"},
        {MANUAL, "ask api:1.0.0+stable, ask api:1.0.1+stable web:1.0.1, close web, ok 1, go 0",
         "committed, TAG_MOVED", .before = "committed, api:1.0.1+stable web:1.0.1"},
        /* After a change of the pipeline, the first to get its new plan does not win for that. */
        {TIMED, "ask web:1.0.0+stable, ask web:1.0.1+stable, days 2, forward, try 0, try 0, run",
         "OLDER_RELEASE, committed", .before = LATER_WINS},
        {TIMED, "ask web:1.0.0+stable, days 2, ask web:1.0.1+stable, forward, try 0, try 0",
         "committed, web:1.0.1+stable"},
    };

    check_stories(SHOP_LEVEL_OWN, stories, sizeof stories / sizeof stories[0]);
}

/* More are ready than a chain of waiting promotions may have members. */
static void test_waiting__of_many_that_are_ready_only_the_best_commits(void **)
{
    const size_t n = 12;
    struct world world;
    char text[32];

    world_open(&world, SHOP_LEVEL_OWN, "", MANUAL);
    for (size_t i = 0; i < n; i++) {
        snprintf(text, sizeof text, "ask web:1.0.%zu+stable", i);
        tell(&world, text);
        approve(&world, world.ids[i]);
    }
    for (size_t i = 0; i < n - 1; i++) {
        assert_int_equal(shop_commit(&world.fixture, world.ids[i]).status, ERROR_GATE);
    }
    commit(&world, world.ids[n - 1]);
    world_close(&world);
}

#define PENDING "\"supersede\":\"supersede-pending\"," MANUAL
#define FAIL "\"supersede\":\"fail\",\"override\":{\"users\":[\"alice\",\"bob\"],\"min\":2}," MANUAL
#define TWO_IDS "forward, ship web:9fc0a1b+stable, ship web:0a1b2c3+stable, "

static void test_waiting__a_request_ends_others_by_any_of_its_images(void **)
{
    static const struct story stories[] = {
        {PENDING, "ask web:1.0.0+stable, ask api:1.0.0 web:1.0.1+stable",
         "SUPERSEDED, api:1.0.0 web:1.0.1+stable"},
        {AUTO, "test web:a/latest, test api:1.0.0 web:b/latest",
         "SUPERSEDED, api:1.0.0 web:latest"},
        {MANUAL, "test api:1.0.0 web:1.0.0, remote web:1.0.0, remote api:1.0.0 web:1.0.0",
         "SUPERSEDED, api:1.0.0 web:1.0.0"},
        /* Where images soak, a set stays if one of its images has a tag of its own. */
        {SOAK, "test api:a/latest web:a/stable, test api:b/latest web:b/stable",
         "SUPERSEDED, api:latest web:stable"},
        {SOAK, "test api:a/latest web:a/latest+own, test api:b/latest web:b/latest",
         "api:latest web:latest+own, api:latest web:latest"},
    };

    check_stories(SHOP_LEVEL_OWN, stories, sizeof stories / sizeof stories[0]);
}

static void test_waiting__forward_only_keeps_what_comes_next(void **)
{
    static const struct story stories[] = {
        /* The new plan needs an approval of its own. */
        {MANUAL, THREE "forward, run, ok 0, run", "committed, web:1.1.2+stable, web:1.1.1+stable"},
        {MANUAL, THREE "forward, run, go 0, go 2, go 1", "committed, committed, committed"},
        {MANUAL, THREE "forward, run, go 1, run", "OLDER_RELEASE, committed, OLDER_RELEASE",
         .before = "TAG_MOVED, committed, TAG_MOVED"},
        {MANUAL, "forward, ask web:9fc0a1b+stable, ask web:0a1b2c3+stable, go 0, go 1",
         "committed, committed"},
        {MANUAL, "forward, ask web:9fc0a1b+stable, ask web:0a1b2c3+stable, go 1, run",
         "OLDER_RELEASE, committed", .before = "TAG_MOVED, committed"},
        /* A set keeps all its images or none. */
        {MANUAL, "forward, ask api:1.0.0+a web:1.0.0, again api:1.0.0 web:1.0.0, go 0, run",
         "committed, TAG_MOVED"},
        {MANUAL,
         "forward, ask api:1.0.0 web:1.0.0+stable, ask api:1.0.0 web:1.0.1+stable, go 0, go 1",
         "committed, committed"},
        {MANUAL, "forward, ask api:1.0.0 web:1.0.0+stable, ship web:1.0.1+stable, run",
         "OLDER_RELEASE, committed", .before = "TAG_MOVED, committed"},
        {AUTO,
         "forward, test web:1.0.0, go 0, test web:1.0.2+latest, again web:1.0.0+latest, go 2, run",
         "committed, web:1.0.2+latest, committed"},
        /* An old job neither closes a later request nor keeps it out. */
        {PENDING, "forward, test web:1.0.0, ask web:1.0.1+stable, again web:1.0.0+stable",
         "web:1.0.1+stable, web:1.0.0+stable"},
        {PENDING, "forward, ask web:1.0.0+stable, ask web:1.0.1+stable",
         "SUPERSEDED, web:1.0.1+stable"},
        {PENDING, "forward, test web:1.0.0, ask api:0.1.0 web:1.0.1+stable, again web:1.0.0+stable",
         "api:0.1.0 web:1.0.1+stable, web:1.0.0+stable"},
        {PENDING, "forward, ask api:1.0.0, ask web:1.0.0+stable, ask web:1.0.1+stable",
         "api:1.0.0, SUPERSEDED, web:1.0.1+stable"},
        {PENDING,
         TWO_IDS "ask web:1b2c3d4+stable, remote web:9fc0a1b+stable, again web:9fc0a1b+stable, run",
         "committed, committed, web:1b2c3d4+stable, WAS_REPLACED, WAS_REPLACED"},
        {FAIL, TWO_IDS "again web:9fc0a1b+stable, ask web:1b2c3d4+stable",
         "committed, committed, web:9fc0a1b+stable, web:1b2c3d4+stable"},
    };

    check_stories(SHOP_LEVEL_OWN, stories, sizeof stories / sizeof stories[0]);
}

static void test_waiting__auto_leaves_out_what_is_withdrawn(void **)
{
    static const struct story stories[] = {
        {AUTO, "test web:2.0.0, go 0, test web:1.1.0, go 1, drop prod web:1.1.0, test web:1.1.0/a",
         "committed, committed", 1},
        {MANUAL, "ship web:2.0.0, ship web:1.1.0, drop prod web:1.1.0, remote web:1.1.0/latest",
         "committed, committed", 1},
        {MANUAL, "test web:2.0.0, test web:1.1.0, drop test web:1.1.0, remote web:1.1.0", "", 1},
        {MANUAL,
         "test web:2.0.0, test api:1.0.0 web:1.1.0, drop test web:1.1.0, remote api:1.0.0 "
         "web:1.1.0",
         "api:1.0.0", 1},
    };

    check_stories(SHOP_LEVEL_OWN, stories, sizeof stories / sizeof stories[0]);
    check_stories(LEVEL_10, stories, COUNT(stories) - 1); /* The last one lost its set. */
}

#define BACKPORTS  "ship api:2.0.0 web:2.0.0, ship api:1.1.0 web:1.1.0, "
#define THEIR_TAGS BACKPORTS "ask api:1.1.0+a web:1.1.0+a, "

static void test_waiting__one_withdrawn_image_stops_its_set(void **)
{
    static const struct story stories[] = {
        {MANUAL, THEIR_TAGS "ok 2, try 2", "committed, committed, committed"},
        {MANUAL, THEIR_TAGS "drop prod api:1.1.0, ok 2, try 2",
         "committed, committed, RELEASE_CHANGED"},
        {MANUAL, THEIR_TAGS "drop prod web:1.1.0, ok 2, try 2",
         "committed, committed, RELEASE_CHANGED"},
        {MANUAL, THEIR_TAGS "drop test api:1.1.0, ok 2, try 2",
         "committed, committed, api:1.1.0+a web:1.1.0+a"},
        {MANUAL, THEIR_TAGS "drop test web:1.1.0, ok 2, try 2",
         "committed, committed, api:1.1.0+a web:1.1.0+a"},
    };

    check_stories(SHOP_LEVEL_OWN, stories, sizeof stories / sizeof stories[0]);
}

static void test_waiting__only_overtaken_promotions_end(void **)
{
    static const struct story stories[] = {
        {MANUAL, "ask web:1.0.1, ship web:1.0.2, days 6, run", "web:1.0.1, committed"},
        {MANUAL, "ask web:1.0.1, ship web:1.0.2, days 7, run", "OVERTAKEN, committed"},
        {MANUAL, "ask web:1.0.1, ship web:1.0.2, ship web:3.0.0, days 7, run",
         "OVERTAKEN, committed, committed"},
        {MANUAL, "ask web:9fc0a1b, ship web:0a1b2c3, days 7, run", "OVERTAKEN, committed"},
        {MANUAL, "ask web:2.0.0-rc.1, ship web:2.0.0, days 7, run", "OVERTAKEN, committed"},
        {MANUAL, "ask api:1.0.0 web:1.0.0, ship api:1.0.1, ship web:1.0.1, days 7, run",
         "OVERTAKEN, committed, committed"},
        {MANUAL, "ask api:1.0.0 web:1.0.0, ship web:1.0.1, days 400, run",
         "api:1.0.0 web:1.0.0, committed"},
        {MANUAL, "ask api:1.0.0 web:1.0.0, ship api:1.0.1, days 400, run",
         "api:1.0.0 web:1.0.0, committed"},
        {MANUAL, "ask web:1.0.1, ask web:1.0.2, days 400, run", "web:1.0.1, web:1.0.2"},
        {MANUAL, "ask web:1.0.1-alpine, ship web:1.0.2, days 400, run",
         "web:1.0.1-alpine, committed"},
        {MANUAL, "ask web:2.0.0, ship web:1.9.1, days 400, run", "web:2.0.0, committed"},
        {MANUAL, "ask web:1.0.1+stable, ship web:1.0.2+next, days 400, run",
         "web:1.0.1+stable, committed"},
        /* Backports. */
        {MANUAL, "ask web:2.0.0, ask web:1.9.1, go 0, days 400, run", "committed, web:1.9.1"},
        {MANUAL, "ship web:2.0.0, ask web:1.9.1, ship web:3.0.0, days 400, run",
         "committed, web:1.9.1, committed"},
        {MANUAL, "ship web:2.0.0, ask web:1.9.1, ship web:1.9.2, days 7, run",
         "committed, OVERTAKEN, committed"},
        /* Withdrawals. */
        {MANUAL,
         "ship web:1.0.0-alpine, ask web:1.0.1, ship web:1.0.2, drop prod web:1.0.2, days 7, run",
         "committed, web:1.0.1, committed"},
        {MANUAL, "test web:2.0.0, ask web:1.1.0, days 7, drop test web:1.1.0, days 6, run",
         "web:1.1.0"},
        {MANUAL, "test web:2.0.0, ask web:1.1.0, drop test web:1.1.0, days 7, run", "OVERTAKEN"},
        {MANUAL, BACKPORTS "drop prod web:1.1.0, back web:1.1.0, days 400, run",
         "committed, committed, web:1.1.0"},
    };

    check_stories(SHOP_LEVEL_OWN, stories, sizeof stories / sizeof stories[0]);
}

static void test_waiting__level_8_keeps_its_results(void **)
{
    static const struct story stories[] = {
        {AUTO, "test web:1.2.4, test web:1.2.4/latest", "web:1.2.4, web:latest"},
        {AUTO, "test web:1.2.4, go 0, test web:1.2.4/latest", "committed, web:latest"},
        {AUTO, "test api:1.0.0 web:2.0.0, test web:1.0.1, go 1", "SUPERSEDED, committed"},
        {AUTO, "test api:1.0.0 web:1.0.0+latest, test web:1.0.1+latest",
         "SUPERSEDED, web:1.0.1+latest"},
        {MANUAL, THREE "ok 0, ok 1, ok 2, run", "committed, TAG_MOVED, TAG_MOVED"},
        {MANUAL, "ask web:1.0.1, ship web:1.0.2, days 400, run", "web:1.0.1, committed"},
    };

    check_stories(LEVEL_8, stories, sizeof stories / sizeof stories[0]);
}

/* --- no automatic item is dropped without a successor ----------------------------------------- */

constexpr unsigned SEEDS = 12;
constexpr int BUILDS = AUTOMATIC_WAITING_MAX - 2; /* No repository reaches the limit. */

/* The test's own record of one image that went to test. */
struct built {
    const char *service;
    unsigned major, minor;
    bool is_alpine, has_latest;
    char tag[32];
};

static unsigned draw(uint64_t *seed, unsigned n)
{
    *seed = *seed * 6364136223846793005u + 1442695040888963407u;
    return (unsigned)(*seed >> 33) % n;
}

static void add_build(uint64_t *seed, const char *service, unsigned number, struct built *out,
                      struct buffer *text)
{
    *out = (struct built){.service = service};
    out->major = 1 + draw(seed, 2);
    out->minor = draw(seed, 3);
    out->is_alpine = draw(seed, 4) == 0;
    out->has_latest = draw(seed, 3) == 0;
    snprintf(out->tag, sizeof out->tag, "%u.%u.%u%s", out->major, out->minor, number,
             out->is_alpine ? "-alpine" : "");
    buffer_print(text, " %s:%s%s", service, out->tag, out->has_latest ? "+latest" : "");
}

static bool has_arrived(struct world *world, const struct built *built)
{
    struct digest digest;
    char repository[32];

    snprintf(repository, sizeof repository, "prod/shop/%s", built->service);
    return shop_tag(&world->fixture, repository, built->tag, &digest) == OK;
}

/* A later build took its tag latest, or is a higher version of its variant and has arrived. */
static bool has_successor(struct world *world, const struct built *all, size_t n, size_t index)
{
    const struct built *old = &all[index];

    for (const struct built *next = old + 1; next < all + n; next++) {
        if (strcmp(next->service, old->service) == 0 &&
            ((next->has_latest && old->has_latest) ||
             (next->is_alpine == old->is_alpine && has_arrived(world, next) &&
              next->major * 10 + next->minor >= old->major * 10 + old->minor))) {
            return true;
        }
    }
    return false;
}

static void approve_and_run(struct world *world, size_t index)
{
    if (shop_state(&world->fixture, world->ids[index]) == PROMOTION_OPEN) {
        approve(world, world->ids[index]);
        run(world, true);
    }
}

static void play(uint64_t seed)
{
    const uint64_t first_seed = seed;
    struct built all[2 * BUILDS];
    struct world world;
    size_t n = 0;

    world_open(&world, SHOP_LEVEL_OWN, "", AUTO);
    for (unsigned number = 0; number < BUILDS; number++) {
        unsigned services = 1 + draw(&seed, 3);
        struct buffer text;

        buffer_init(&text, TEXT_SIZE);
        buffer_append_string(&text, "test");
        for (unsigned bit = 1; bit <= 2; bit++) {
            if ((services & bit) != 0) {
                add_build(&seed, bit == 1 ? "api" : "web", number, &all[n++], &text);
            }
        }
        tell(&world, buffer_string(&text));
        buffer_release(&text);
        if (draw(&seed, 3) == 0) {
            approve_and_run(&world, draw(&seed, (unsigned)world.n));
        }
        check_leases(&world);
    }
    for (size_t i = world.n; i-- > 0;) {
        approve_and_run(&world, i);
    }
    for (size_t i = 0; i < n; i++) {
        if (!has_arrived(&world, &all[i]) && !has_successor(&world, all, n, i)) {
            fail_msg("seed %u: %s:%s was dropped", (unsigned)first_seed, all[i].service,
                     all[i].tag);
        }
    }
    world_close(&world);
}

static void test_waiting__no_automatic_item_is_dropped_without_a_successor(void **)
{
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        play(seed);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_waiting__a_later_tag_joins_or_follows_up),
        cmocka_unit_test(test_waiting__a_request_joins_only_a_promotion_that_can_take_all_of_it),
        cmocka_unit_test(test_waiting__an_index_rests_and_brings_all_its_tags),
        cmocka_unit_test(test_waiting__a_commit_removes_only_what_it_replaces),
        cmocka_unit_test(test_waiting__the_audit_trail_has_each_tag_that_is_left_out),
        cmocka_unit_test(test_waiting__ready_ones_commit_in_order),
        cmocka_unit_test(test_waiting__every_image_of_a_set_counts_for_the_order),
        cmocka_unit_test(test_waiting__only_a_promotion_that_can_commit_holds_up_another),
        cmocka_unit_test(test_waiting__of_many_that_are_ready_only_the_best_commits),
        cmocka_unit_test(test_waiting__a_request_ends_others_by_any_of_its_images),
        cmocka_unit_test(test_waiting__forward_only_keeps_what_comes_next),
        cmocka_unit_test(test_waiting__auto_leaves_out_what_is_withdrawn),
        cmocka_unit_test(test_waiting__one_withdrawn_image_stops_its_set),
        cmocka_unit_test(test_waiting__only_overtaken_promotions_end),
        cmocka_unit_test(test_waiting__level_8_keeps_its_results),
        cmocka_unit_test(test_waiting__no_automatic_item_is_dropped_without_a_successor),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
