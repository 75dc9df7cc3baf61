/* Every deleter against every reason to keep an image. Each case runs the deleter as the leader
 * does, through apply, and compares the outcome with the decision. */

#include "promotion/retention/deletion.h"
#include "promotion/retention/expire.h"
#include "store/catalog/cached/cache_commands.h"
#include "store/catalog/cached/evictions.h"
#include "store/catalog/content/collection.h"
#include "store/catalog/content/grace.h"
#include "store/catalog/content/read_only.h"
#include "store/catalog/content/untagged.h"
#include "store/catalog/keys.h"
#include "store/catalog/replay.h"
#include "tests/lib/remote_fixture.h"
#include "tests/lib/retention_fixture.h"

constexpr uint64_t LIMIT_MS = 2 * DAY_MS;
constexpr uint64_t YEAR_MS = 365 * DAY_MS;
#define TAG "1.0.0"
#define HUB "hub/library/web"
#define PIPELINE                                                                                   \
    "{\"stages\":[{\"name\":\"dev\",\"repos\":\"dev/shop/*\",\"write\":\"open\"},"                 \
    "{\"name\":\"prod\",\"repos\":\"prod/shop/"                                                    \
    "*\",\"write\":\"promotion-only\",\"from\":\"dev\"}]}"

#define APPLY(fixture, write, ...)                                                                 \
    do {                                                                                           \
        struct buffer command = fixture_command();                                                 \
        struct command_id id = fixture_id(fixture);                                                \
                                                                                                   \
        write(&command, &id, text_of("admin"), __VA_ARGS__);                                       \
        assert_int_equal(fixture_apply(fixture, &command), OK);                                    \
    } while (0)

/* An index with one platform, which one deleter is about to delete. */
struct scene {
    struct catalog_fixture *fixture;
    const char *repository;
    struct digest image, platform;
};

static struct digest put_index(struct scene *scene, const char *name, const char *child,
                               const char *tag)
{
    struct reference reference = {REFERENCE_MANIFEST, digest_of_text(child), strlen(child), false,
                                  "linux/amd64"};
    struct manifest_put put = fixture_put_of(scene->repository, name);
    struct bytes tag_name = text_of(tag);

    if (strcmp(scene->repository, HUB) == 0) {
        const struct cached_parts parts = {.manifest = name, .images = {child}, .tag = tag};

        assert_int_equal(cache_parts(scene->fixture, HUB, &parts), OK);
        return put.digest;
    }
    put.media_type = text_of(INDEX_TYPE);
    put.references = &reference;
    put.n_references = 1;
    put.tags = &tag_name;
    put.n_tags = 1;
    assert_int_equal(fixture_put(scene->fixture, &put), OK);
    return put.digest;
}

static void scene_open(struct scene *scene, struct catalog_fixture *fixture, const char *repository,
                       unsigned level)
{
    *scene = (struct scene){.fixture = fixture, .repository = repository};
    shop_open_at(fixture, level);
    fixture->time_ms += YEAR_MS;
    assert_int_equal(shop_pipeline(fixture, "shop", PIPELINE), OK);
    if (strcmp(repository, HUB) == 0) {
        assert_int_equal(put_remote(fixture, "hub", HUB_SETTINGS), OK);
        scene->platform = cache_one(fixture, HUB, "platform", NULL);
    } else {
        scene->platform = fixture_image(fixture, repository, "platform", NULL);
    }
    scene->image = put_index(scene, "index", "platform", TAG);
}

static bool exists(const struct scene *scene, const struct digest *digest)
{
    return shop_has_manifest(scene->fixture, scene->repository, digest);
}

/* This fills in the transaction and the time. */
static struct keep_decision decide(const struct scene *scene, struct deletion deletion)
{
    struct keep_decision decision;
    struct catalog_txn txn;

    catalog_read(scene->fixture->catalog, &txn);
    deletion.txn = &txn;
    deletion.now_ms = scene->fixture->time_ms;
    decision = deletion_decide(&deletion, text_of(scene->repository),
                               deletion.deleter == DELETER_UNTAGGED ? BYTES_NONE : text_of(TAG),
                               &scene->image, NULL);
    deletion_release(&deletion);
    catalog_read_end(&txn);
    return decision;
}

static enum keep_reason ask(const struct scene *scene, enum deleter deleter)
{
    return decide(scene, (struct deletion){.deleter = deleter, .mode = DELETION_EXPLAINED}).reason;
}

/* --- the deleters: `condemn` starts the clock, and `run` returns true if it has deleted --------
 */

static void condemn_by_rule(struct scene *scene)
{
    put_rule(scene->fixture, "strict", "dev/**", "1.*",
             (struct retention_rule){.within_ms = DAY_MS});
}

static bool run_rule(struct scene *scene)
{
    (void)retention_run(scene->fixture);
    return !has_tag(scene->fixture, scene->repository, TAG);
}

static void condemn_by_expiry(struct scene *scene)
{
    assert_int_equal(expire_tag(scene->fixture, scene->repository, TAG, NULL, DAY_MS), OK);
}

static bool run_expiry(struct scene *scene)
{
    struct catalog_txn txn;
    bool waits;

    catalog_read(scene->fixture->catalog, &txn);
    waits = deletion_waits_until(&txn, scene->fixture->time_ms) != 0;
    catalog_read_end(&txn);
    return !waits && retention_end(scene->fixture, TAG) == 1;
}

static void condemn_by_limit(struct scene *scene)
{
    APPLY(scene->fixture, command_untagged_lifetime_put, text_of(""), LIMIT_MS);
    assert_int_equal(delete_tag(scene->fixture, scene->repository, TAG), OK);
}

static void condemn_by_undo(struct scene *scene)
{
    condemn_by_rule(scene);
    scene->fixture->time_ms += DAY_MS + HOUR_MS;
    assert_true(run_rule(scene));
}

static bool run_collector(struct scene *scene)
{
    (void)expire_all(scene->fixture);
    return !exists(scene, &scene->image);
}

static void condemn_nothing(struct scene *)
{
}

static void condemn_by_cache(struct scene *scene)
{
    APPLY(scene->fixture, command_cache_put, text_of("cache/**"), 1000000);
}

static bool may_age_out(void *data, struct bytes repository, const struct digest *digest)
{
    return deletion_decide(data, repository, BYTES_NONE, digest, NULL).reason == KEEP_REASON_NONE;
}

static bool evict(struct scene *scene, uint64_t before_ms, uint64_t bytes)
{
    struct catalog_txn txn;
    struct deletion deletion = {
        .txn = &txn, .deleter = DELETER_UNUSED, .now_ms = scene->fixture->time_ms};
    const struct eviction_goal goal = {before_ms, bytes, deletion.now_ms, may_age_out, &deletion};
    struct eviction images[8];
    size_t n;

    catalog_read(scene->fixture->catalog, &txn);
    n = catalog_evictions(&txn, BYTES_NONE, &goal, images, 8);
    deletion_release(&deletion);
    catalog_read_end(&txn);
    APPLY(scene->fixture, command_remote_evict, images, n);
    return !exists(scene, &scene->image);
}

static bool run_unused(struct scene *scene)
{
    return evict(scene, scene->fixture->time_ms - LIMIT_MS, 0);
}

static bool run_space(struct scene *scene)
{
    return evict(scene, 0, UINT64_MAX);
}

/* The letters stand for these in the cases below. */
static const struct way {
    char letter;
    enum deleter deleter;
    const char *repository;
    void (*condemn)(struct scene *scene);
    bool (*run)(struct scene *scene);
} ways[] = {
    {'R', DELETER_RULE, WEB, condemn_by_rule, run_rule},
    {'E', DELETER_EXPIRY, WEB, condemn_by_expiry, run_expiry},
    {'L', DELETER_UNTAGGED, WEB, condemn_by_limit, run_collector},
    {'U', DELETER_UNTAGGED, WEB, condemn_by_undo, run_collector},
    {'A', DELETER_UNUSED, HUB, condemn_nothing, run_unused},
    {'S', DELETER_SPACE, HUB, condemn_nothing, run_space},
    {'C', DELETER_SPACE, "cache/web", condemn_by_cache, run_space},
};

/* --- the reasons to keep ---------------------------------------------------------------------- */

#define KIND_LEASE   ((enum command_kind)905)
#define KIND_RESTORE ((enum command_kind)906)
#define KIND_DAMAGE  ((enum command_kind)907)

/* Stands for the commands that store a lease, also for reserved holders and without cancelling the
 * expiry of a tag: [repository, digest, holder]. */
static void apply_lease(const struct command_context *context, struct unpacker *body,
                        struct outcome *)
{
    struct lease lease = {.time_ms = context->stamp_ms};

    unpack_array_of(body, 3);
    lease.repository = unpack_string(body, NAME_MAX_SIZE);
    unpack_digest(body, &lease.digest);
    lease.holder = unpack_string(body, LEASE_HOLDER_MAX);
    catalog_lease_put(context->txn, &lease);
}

/* Leaves the mark of a restore, and keeps the members. */
static void apply_restore(const struct command_context *context, struct unpacker *,
                          struct outcome *)
{
    number_put(context->txn, TABLE_META, BYTES_LITERAL("adopted"), context->stamp_ms);
}

/* Removes the pipeline's document, and keeps its rules for writing. */
static void apply_damage(const struct command_context *context, struct unpacker *, struct outcome *)
{
    const struct table_key key = key_of_names(text_of("p"), text_of("shop"));

    assert_int_equal(table_delete(context->txn, TABLE_PIPELINES, table_key_view(&key)), OK);
}

static void apply_own(struct scene *scene, enum command_kind kind, const struct digest *digest,
                      const char *holder)
{
    static const struct command_row rows[] = {{KIND_LEASE, "test.lease", apply_lease},
                                              {KIND_RESTORE, "test.restore", apply_restore},
                                              {KIND_DAMAGE, "test.damage", apply_damage}};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(scene->fixture);

    catalog_close(scene->fixture->catalog);
    fixture_add_rows(scene->fixture, rows, sizeof rows / sizeof *rows);
    fixture_open(scene->fixture);
    command_begin(&command, kind, &id, text_of("ci"));
    pack_array(&command, 3);
    pack_string(&command, text_of(scene->repository));
    pack_digest(&command, digest);
    pack_string(&command, text_of(holder));
    assert_int_equal(fixture_apply(scene->fixture, &command), OK);
}

static void tag_again(struct scene *scene)
{
    (void)put_index(scene, "index", "platform", "again");
}

static void put_in_index(struct scene *scene)
{
    struct digest outer = put_index(scene, "outer", "index", "outer");

    /* The lease keeps the outer index from eviction. */
    if (strcmp(scene->repository, WEB) != 0) {
        apply_own(scene, KIND_LEASE, &outer, "cluster/eu");
    }
}

static void make_attachment(struct scene *scene)
{
    struct digest subject = fixture_image(scene->fixture, scene->repository, "subject", "subject");
    struct manifest_put put = fixture_put_of(scene->repository, "signature");
    struct bytes tag = text_of(TAG);

    put.subject = subject;
    put.tags = &tag;
    put.n_tags = 1;
    assert_int_equal(fixture_put(scene->fixture, &put), OK);
    scene->image = put.digest;
    if (strcmp(scene->repository, WEB) != 0) {
        apply_own(scene, KIND_LEASE, &subject, "cluster/eu");
    }
}

static void freeze_remote(struct scene *scene)
{
    APPLY(scene->fixture, command_remote_freeze, text_of("hub"), true, text_of("incident"));
}

static void lease_image(struct scene *scene)
{
    apply_own(scene, KIND_LEASE, &scene->image, "cluster/eu");
}

static void lease_platform(struct scene *scene)
{
    apply_own(scene, KIND_LEASE, &scene->platform, "cluster/eu");
}

static void open_promotion(struct scene *scene)
{
    apply_own(scene, KIND_LEASE, &scene->image, LEASE_PROMOTION "A");
}

static void keep_revision(struct scene *scene)
{
    apply_own(scene, KIND_LEASE, &scene->image, LEASE_REVISION TAG);
}

static void promote(struct scene *scene)
{
    assert_int_equal(shop_create(scene->fixture, "A", "prod", WEB, TAG).status, OK);
    assert_int_equal(shop_commit(scene->fixture, "A").status, OK);
}

/* The same image reaches the stage from another repository. */
static void promote_other_name(struct scene *scene)
{
    struct scene other = {scene->fixture, "dev/shop/api"};

    fixture_image(scene->fixture, other.repository, "platform", NULL);
    (void)put_index(&other, "index", "platform", "3.0");
    assert_int_equal(shop_create(scene->fixture, "A", "prod", other.repository, "3.0").status, OK);
    assert_int_equal(shop_commit(scene->fixture, "A").status, OK);
}

static void quarantine(struct scene *scene)
{
    put_hold(scene->fixture, "Q", (struct hold){.kind = HOLD_QUARANTINE, .digest = scene->image});
}

static void freeze(struct scene *scene)
{
    put_hold(scene->fixture, "F",
             (struct hold){.kind = HOLD_FREEZE, .repositories = text_of(scene->repository)});
}

static void freeze_stage(struct scene *scene, const char *pipeline, const char *stage)
{
    put_hold(
        scene->fixture, "F",
        (struct hold){.kind = HOLD_FREEZE, .pipeline = text_of(pipeline), .stage = text_of(stage)});
}

static void freeze_pipeline(struct scene *scene)
{
    freeze_stage(scene, "shop", "");
}

static void freeze_dev(struct scene *scene)
{
    freeze_stage(scene, "shop", "dev");
}

static void freeze_prod(struct scene *scene)
{
    freeze_stage(scene, "shop", "prod");
}

static void damage_pipeline(struct scene *scene)
{
    apply_own(scene, KIND_DAMAGE, &scene->image, "");
}

/* The repository now belongs to a stage that accepts only promotions. */
static void close_repository(struct scene *scene)
{
    assert_int_equal(
        shop_pipeline(scene->fixture, "shop",
                      "{\"stages\":[{\"name\":\"ci\",\"repos\":\"ci/shop/*\",\"write\":\"open\"},"
                      "{\"name\":\"dev\",\"repos\":\"dev/shop/*\",\"write\":\"promotion-only\","
                      "\"from\":\"ci\"}]}"),
        OK);
}

static void make_read_only(struct scene *scene)
{
    APPLY(scene->fixture, command_read_only_put, text_of(scene->repository), text_of(""));
}

static void confirm(struct scene *scene)
{
    APPLY(scene->fixture, command_grace_renew,
          &(struct content_name){text_of(scene->repository), scene->image}, 1);
}

static void lengthen_limit(struct scene *scene)
{
    APPLY(scene->fixture, command_untagged_lifetime_put, text_of("dev/**"), YEAR_MS);
}

static void pull_image(struct scene *scene)
{
    pull(scene->fixture, scene->repository, &scene->image);
}

static void pull_platform(struct scene *scene)
{
    pull(scene->fixture, scene->repository, &scene->platform);
}

static void restore(struct scene *scene)
{
    apply_own(scene, KIND_RESTORE, &scene->image, "");
}

/* The limit for untagged images has passed, but the rule's time to undo has not. */
static void stay_in_undo(struct scene *scene)
{
    APPLY(scene->fixture, command_untagged_lifetime_put, text_of(""), HOUR_MS);
    assert_int_equal(undelete(scene->fixture, WEB, TAG, &scene->image), OK);
    assert_int_equal(expire_tag(scene->fixture, WEB, TAG, NULL, 1), OK);
    scene->fixture->time_ms += HOUR_MS;
    assert_int_equal(retention_end(scene->fixture, TAG), 1);
    scene->fixture->time_ms += DAY_MS;
}

/* Each deleter must be in exactly one of the three lists. */
static const struct protector {
    const char *name;
    enum keep_reason reason;
    void (*protect)(struct scene *scene);
    const char *keeps, *ignored_by, *impossible;
    bool is_early; /* It happens before the image is condemned. */
} protectors[] = {
    {"nothing", KEEP_REASON_NONE, condemn_nothing, "", "RELUASC", ""},
    {"another tag", KEEP_REASON_TAG, tag_again, "LU", "RESC", "A"},
    {"an index", KEEP_REASON_INDEX, put_in_index, "LUASC", "RE", ""},
    {"its subject", KEEP_REASON_SUBJECT, make_attachment, "LUC", "RE", "AS", true},
    {"a frozen remote", KEEP_REASON_REMOTE, freeze_remote, "AS", "", "RELUC"},
    {"a lease", KEEP_REASON_LEASE, lease_image, "RELUASC", "", ""},
    {"a lease on a platform", KEEP_REASON_LEASE, lease_platform, "RELUA", "SC", ""},
    {"an open promotion", KEEP_REASON_PROMOTION, open_promotion, "RELUASC", "", ""},
    {"a promotion", KEEP_REASON_STAGE, promote, "REL", "", "UASC", true},
    {"a later stage", KEEP_REASON_STAGE, promote_other_name, "RELU", "", "ASC"},
    {"a revision", KEEP_REASON_REVISION, keep_revision, "RELUASC", "", ""},
    {"a quarantine", KEEP_REASON_HOLD, quarantine, "RELUA", "SC", ""},
    {"a freeze", KEEP_REASON_HOLD, freeze, "RELUA", "SC", ""},
    {"a freeze of the pipeline", KEEP_REASON_HOLD, freeze_pipeline, "RELU", "A", "SC"},
    {"a freeze of the stage", KEEP_REASON_HOLD, freeze_dev, "RELU", "A", "SC"},
    {"a freeze of another stage", KEEP_REASON_HOLD, freeze_prod, "", "RELUA", "SC"},
    {"an unreadable pipeline", KEEP_REASON_HOLD, damage_pipeline, "RELU", "A", "SC"},
    {"read-only mode", KEEP_REASON_HOLD, make_read_only, "RELUA", "SC", ""},
    {"a HEAD request", KEEP_REASON_GRACE, confirm, "LU", "REASC", ""},
    {"a longer limit", KEEP_REASON_SETTING, lengthen_limit, "L", "REUASC", ""},
    {"the undo period", KEEP_REASON_UNDO, stay_in_undo, "LU", "", "REASC"},
    /* A rule has its own condition for pulls, and a pull ends the age of a remote's image. */
    {"a pull", KEEP_REASON_PULL, pull_image, "LU", "ESC", "RA"},
    {"a pull of a platform", KEEP_REASON_PULL, pull_platform, "LU", "EASC", "R"},
    {"a restore", KEEP_REASON_RESTORED, restore, "RELUA", "SC", ""},
};

/* Returns false if the deleter or its decision is wrong. */
static bool try_case(const struct way *way, const struct protector *protector, unsigned level)
{
    bool must_stay = strchr(protector->keeps, way->letter) != NULL, is_deleted;
    enum keep_reason expected = must_stay ? protector->reason : KEEP_REASON_NONE, reason;
    struct catalog_fixture fixture;
    struct scene scene;

    /* Eviction does not tell the holders of leases apart. */
    if (way->deleter >= DELETER_UNUSED &&
        (expected == KEEP_REASON_PROMOTION || expected == KEEP_REASON_REVISION)) {
        expected = KEEP_REASON_LEASE;
    }
    scene_open(&scene, &fixture, way->repository, level);
    if (protector->is_early) {
        protector->protect(&scene);
    }
    way->condemn(&scene);
    fixture.time_ms += 10 * DAY_MS;
    if (!protector->is_early) {
        protector->protect(&scene);
    }
    reason = ask(&scene, way->deleter);
    is_deleted = way->run(&scene);
    fixture_end(&fixture);
    if (reason != expected || is_deleted == must_stay) {
        print_error("level %u, %c against %s: reason %d instead of %d, and it %s\n", level,
                    way->letter, protector->name, reason, expected,
                    is_deleted ? "was deleted" : "stays");
        return false;
    }
    return true;
}

static void test_deletion__the_table_is_complete(void **)
{
    bool has_deleter[DELETERS] = {false}, has_reason[KEEP_REASONS] = {false};

    for (const struct way *way = ways; way < ways + COUNT(ways); way++) {
        has_deleter[way->deleter] = true;
        for (const struct protector *each = protectors; each < protectors + COUNT(protectors);
             each++) {
            has_reason[each->reason] |= each->keeps[0] != '\0' || each->reason == KEEP_REASON_NONE;
            assert_int_equal((strchr(each->keeps, way->letter) != NULL) +
                                 (strchr(each->ignored_by, way->letter) != NULL) +
                                 (strchr(each->impossible, way->letter) != NULL),
                             1);
        }
    }
    assert_null(memchr(has_deleter, false, sizeof has_deleter));
    assert_null(memchr(has_reason, false, sizeof has_reason));
}

/* In a cluster of level 8, the leader alone provides the same results. */
static void test_deletion__every_deleter_against_every_reason(void **)
{
    unsigned n_wrong = 0;

    for (const struct way *way = ways; way < ways + COUNT(ways); way++) {
        for (const struct protector *each = protectors; each < protectors + COUNT(protectors);
             each++) {
            if (strchr(each->impossible, way->letter) == NULL) {
                n_wrong += !try_case(way, each, SHOP_LEVEL_OWN);
                n_wrong += way->deleter == DELETER_UNTAGGED && !try_case(way, each, LEVEL_8);
            }
        }
    }
    assert_int_equal(n_wrong, 0);
}

/* --- untagged images -------------------------------------------------------------------------- */

/* What happens after the leader has looked. Below level 9, apply must decide as it always has. */
static void test_deletion__apply_checks_again_from_level_9(void **)
{
    static void (*const changes[])(struct scene *scene) = {
        pull_image, pull_platform, lease_platform, quarantine, freeze, stay_in_undo};
    struct catalog_fixture fixture;
    struct scene scene;

    for (size_t i = 0; i < 2 * COUNT(changes); i++) {
        bool is_old = i % 2 == 0;

        scene_open(&scene, &fixture, WEB, is_old ? LEVEL_8 : SHOP_LEVEL_OWN);
        condemn_by_limit(&scene);
        fixture.time_ms += 10 * DAY_MS;
        changes[i / 2](&scene);
        APPLY(&fixture, command_manifest_expire, UINT64_MAX,
              &(struct content_name){text_of(WEB), scene.image}, 1);
        assert_int_equal(exists(&scene, &scene.image), !is_old);
        fixture_end(&fixture);
    }
}

/* The record of a pull may be half a day old. */
static void test_deletion__the_limit_counts_from_the_last_pull(void **)
{
    struct catalog_fixture fixture;
    struct scene scene;

    scene_open(&scene, &fixture, WEB, SHOP_LEVEL_OWN);
    condemn_by_limit(&scene);
    fixture.time_ms += DAY_MS;
    pull_image(&scene);
    fixture.time_ms += LIMIT_MS + PULLS_APART_MS - HOUR_MS;
    assert_false(run_collector(&scene));
    fixture.time_ms += 2 * HOUR_MS;
    assert_true(run_collector(&scene));
    fixture_end(&fixture);
}

static void test_deletion__the_limit_does_not_apply_to_remotes(void **)
{
    struct catalog_fixture fixture;
    struct scene scene;

    scene_open(&scene, &fixture, HUB, SHOP_LEVEL_OWN);
    APPLY(&fixture, command_untagged_lifetime_put, text_of(""), LIMIT_MS);
    (void)cache_one(&fixture, HUB, "next", TAG);
    fixture.time_ms += YEAR_MS;
    assert_int_equal(ask(&scene, DELETER_UNTAGGED), KEEP_REASON_REMOTE);
    assert_false(run_collector(&scene));
    fixture_end(&fixture);
}

static void test_deletion__a_shared_platform_keeps_no_old_index(void **)
{
    struct catalog_fixture fixture;
    struct scene scene;

    scene_open(&scene, &fixture, WEB, SHOP_LEVEL_OWN);
    condemn_by_limit(&scene);
    (void)put_index(&scene, "next index", "platform", TAG);
    fixture.time_ms += 10 * DAY_MS;
    pull_platform(&scene);
    assert_true(run_collector(&scene));
    assert_true(exists(&scene, &scene.platform));
    fixture_end(&fixture);
}

static void test_deletion__attachments_leave_with_an_untagged_image(void **)
{
    char text[DIGEST_TEXT_MAX], tag[DIGEST_TEXT_MAX + 8];
    struct digest attestation, referrer;
    struct catalog_fixture fixture;
    struct scene scene;

    scene_open(&scene, &fixture, WEB, SHOP_LEVEL_OWN);
    condemn_by_limit(&scene);
    fixture.time_ms += LIMIT_MS + HOUR_MS;
    digest_format(&scene.image, text);
    snprintf(tag, sizeof tag, "sha256-%s.att", text + strlen("sha256:"));
    attestation = fixture_image(&fixture, WEB, "attestation", tag);
    assert_int_equal(shop_attach(&fixture, WEB, "signature", &scene.image, &referrer), OK);
    assert_true(run_collector(&scene));
    assert_false(has_tag(&fixture, WEB, tag));
    fixture.time_ms += UNDO_PERIOD_MS + HOUR_MS;
    (void)expire_all(&fixture);
    assert_false(exists(&scene, &attestation) || exists(&scene, &referrer) ||
                 exists(&scene, &scene.platform));
    fixture_end(&fixture);
}

/* The index is deleted two days after the platform has lost a tag of its own. */
static void test_deletion__a_platform_keeps_its_own_undo_period(void **)
{
    struct catalog_fixture fixture;
    struct scene scene;

    scene_open(&scene, &fixture, WEB, SHOP_LEVEL_OWN);
    condemn_by_undo(&scene);
    fixture_image(&fixture, WEB, "platform", "amd64");
    assert_int_equal(expire_tag(&fixture, WEB, "amd64", NULL, 1), OK);
    fixture.time_ms += HOUR_MS;
    assert_int_equal(retention_end(&fixture, "amd64"), 1);
    fixture.time_ms += 2 * DAY_MS;
    assert_true(run_collector(&scene));
    fixture.time_ms += 2 * GRACE_DEFAULT_MS;
    assert_int_equal(expire_all(&fixture), 0);
    fixture.time_ms += UNDO_PERIOD_MS - 2 * DAY_MS;
    assert_int_equal(expire_all(&fixture), 1);
    fixture_end(&fixture);
}

/* One command is written while the clocks are a year ahead, so all later stamps are ahead. */
static void test_deletion__ages_follow_a_corrected_clock(void **)
{
    struct catalog_fixture fixture;
    struct scene scene;

    for (const struct way *way = ways; way < ways + COUNT(ways); way++) {
        if (way->deleter >= DELETER_UNUSED) {
            continue;
        }
        scene_open(&scene, &fixture, WEB, SHOP_LEVEL_OWN);
        fixture.time_ms += YEAR_MS;
        fixture_image(&fixture, "other", "written at the wrong time", "1");
        fixture.time_ms -= YEAR_MS;
        (void)put_index(&scene, "index", "platform", TAG);
        way->condemn(&scene);
        pull_image(&scene);
        fixture.time_ms += 2 * HOUR_MS;
        assert_false(way->run(&scene));
        fixture.time_ms += 8 * DAY_MS;
        assert_true(way->run(&scene));
        fixture_end(&fixture);
    }
}

/* The image has a successor, so that no other reason keeps it. */
static void test_deletion__no_tag_expires_where_only_promotions_write(void **)
{
    struct catalog_fixture fixture;
    struct scene scene;

    scene_open(&scene, &fixture, WEB, SHOP_LEVEL_OWN);
    condemn_by_expiry(&scene);
    (void)fixture_image(&fixture, WEB, "successor", "1.1");
    fixture.time_ms += 2 * DAY_MS;
    assert_int_equal(ask(&scene, DELETER_EXPIRY), KEEP_REASON_NONE);
    close_repository(&scene);
    assert_int_equal(ask(&scene, DELETER_EXPIRY), KEEP_REASON_STAGE);
    assert_false(run_expiry(&scene));
    fixture_end(&fixture);
}

static void test_deletion__each_repository_has_its_own_protection(void **)
{
    static const char *const repositories[] = {"dev/shop/api", WEB, "dev/shop/zoo"};
    struct catalog_txn txn;
    struct deletion deletion = {.txn = &txn, .deleter = DELETER_UNTAGGED};
    struct catalog_fixture fixture;
    struct scene scene;

    scene_open(&scene, &fixture, WEB, SHOP_LEVEL_OWN);
    condemn_by_limit(&scene);
    for (size_t i = 0; i < COUNT(repositories); i++) {
        scene.image = fixture_image(&fixture, repositories[i], "shared", NULL);
    }
    fixture.time_ms += 10 * DAY_MS;
    make_read_only(&scene);
    deletion.now_ms = fixture.time_ms;
    catalog_read(fixture.catalog, &txn);
    for (size_t i = 0; i < COUNT(repositories); i++) {
        assert_int_equal(may_age_out(&deletion, text_of(repositories[i]), &scene.image), i != 1);
    }
    deletion_release(&deletion);
    catalog_read_end(&txn);
    fixture_end(&fixture);
}

static void test_deletion__only_the_leader_waits_after_a_restore(void **)
{
    struct catalog_fixture fixture;
    struct scene scene;

    scene_open(&scene, &fixture, WEB, SHOP_LEVEL_OWN);
    restore(&scene);
    for (enum deletion_mode mode = DELETION_AUTOMATIC; mode <= DELETION_APPLIED; mode++) {
        bool waits = mode == DELETION_AUTOMATIC || mode == DELETION_EXPLAINED;

        assert_int_equal(
            decide(&scene, (struct deletion){.deleter = DELETER_RULE, .mode = mode}).reason,
            waits ? KEEP_REASON_RESTORED : KEEP_REASON_NONE);
    }
    fixture_end(&fixture);
}

static void test_deletion__an_explanation_names_the_reason_that_lasts_longest(void **)
{
    const struct deletion automatic = {.deleter = DELETER_UNTAGGED, .mode = DELETION_AUTOMATIC};
    struct catalog_fixture fixture;
    struct scene scene;

    scene_open(&scene, &fixture, WEB, SHOP_LEVEL_OWN);
    condemn_by_limit(&scene);
    fixture.time_ms += LIMIT_MS - HOUR_MS / 2;
    assert_int_equal(ask(&scene, DELETER_UNTAGGED), KEEP_REASON_SETTING);
    confirm(&scene);
    assert_int_equal(ask(&scene, DELETER_UNTAGGED), KEEP_REASON_GRACE);
    pull_image(&scene);
    assert_int_equal(ask(&scene, DELETER_UNTAGGED), KEEP_REASON_PULL);
    lease_image(&scene);
    assert_int_equal(ask(&scene, DELETER_UNTAGGED), KEEP_REASON_LEASE);
    assert_int_equal(decide(&scene, automatic).reason,
                     KEEP_REASON_GRACE); /* It looks no further. */
    fixture_end(&fixture);
}

static void test_deletion__apply_waits_for_the_limit_at_every_level(void **)
{
    for (unsigned level = LEVEL_8; level <= LEVEL_9; level++) {
        struct catalog_fixture fixture;
        struct scene scene;

        scene_open(&scene, &fixture, WEB, level);
        condemn_by_limit(&scene);
        for (unsigned is_due = 0; is_due < 2; is_due++) {
            fixture.time_ms += LIMIT_MS - HOUR_MS;
            APPLY(&fixture, command_manifest_expire, UINT64_MAX,
                  &(struct content_name){text_of(WEB), scene.image}, 1);
            assert_int_equal(exists(&scene, &scene.image), !is_due);
        }
        fixture_end(&fixture);
    }
}

/* --- an administrator wants the space of unused images now ------------------------------------ */

static void untag(struct scene *scene)
{
    assert_int_equal(delete_tag(scene->fixture, scene->repository, TAG), OK);
}

static void keep_forever(struct scene *scene)
{
    APPLY(scene->fixture, command_untagged_lifetime_put, text_of("dev/**"), 0);
}

static void push_by_digest(struct scene *scene)
{
    scene->image = fixture_image(scene->fixture, scene->repository, "part of a push", NULL);
}

static void push_twice(struct scene *scene)
{
    push_by_digest(scene);
    push_by_digest(scene);
}

static void delete_index(struct scene *scene)
{
    assert_int_equal(fixture_delete_manifest(scene->fixture, WEB, &scene->image), OK);
    scene->image = scene->platform;
}

/* In each row, the image loses its tag a day after its push, and then something happens. */
static void test_deletion__without_a_limit_spares_what_may_be_in_use(void **)
{
    static const struct {
        const char *name;
        void (*change)(struct scene *scene);
        uint64_t later_ms;
        enum keep_reason reason;
    } rows[] = {
        {"it has just lost its tag", condemn_nothing, DELETION_SETTLE_MS - 1, KEEP_REASON_GRACE},
        {"it has settled", condemn_nothing, DELETION_SETTLE_MS, KEEP_REASON_NONE},
        {"a longer limit", lengthen_limit, HOUR_MS, KEEP_REASON_NONE},
        {"a limit of forever", keep_forever, DAY_MS, KEEP_REASON_SETTING},
        {"a promotion-only stage", close_repository, DAY_MS, KEEP_REASON_SETTING},
        {"a lease", lease_image, DAY_MS, KEEP_REASON_LEASE},
        {"a HEAD request", confirm, HOUR_MS, KEEP_REASON_GRACE},
        {"an old HEAD request", confirm, 2 * HOUR_MS, KEEP_REASON_NONE},
        {"a pull", pull_image, PULLS_APART_MS, KEEP_REASON_PULL},
        {"an old pull", pull_image, PULLS_APART_MS + 2 * HOUR_MS, KEEP_REASON_NONE},
        {"a running push", push_by_digest, HOUR_MS / 2, KEEP_REASON_GRACE},
        {"a repeated push", push_twice, HOUR_MS / 2, KEEP_REASON_GRACE},
        {"an old push", push_by_digest, 2 * HOUR_MS, KEEP_REASON_NONE},
        {"a platform of a deleted index", delete_index, 1, KEEP_REASON_NONE},
    };
    const struct deletion now = {
        .deleter = DELETER_UNTAGGED, .mode = DELETION_REQUESTED, .ignores_limit = true};

    for (size_t i = 0; i < COUNT(rows); i++) {
        struct catalog_fixture fixture;
        enum keep_reason reason;
        struct scene scene;

        scene_open(&scene, &fixture, WEB, SHOP_LEVEL_OWN);
        fixture.time_ms += DAY_MS;
        untag(&scene);
        rows[i].change(&scene);
        fixture.time_ms += rows[i].later_ms;
        reason = decide(&scene, now).reason;
        if (reason != rows[i].reason) {
            fail_msg("%s: reason %d instead of %d", rows[i].name, reason, rows[i].reason);
        }
        fixture_end(&fixture);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_deletion__the_table_is_complete),
        cmocka_unit_test(test_deletion__every_deleter_against_every_reason),
        cmocka_unit_test(test_deletion__apply_checks_again_from_level_9),
        cmocka_unit_test(test_deletion__the_limit_counts_from_the_last_pull),
        cmocka_unit_test(test_deletion__the_limit_does_not_apply_to_remotes),
        cmocka_unit_test(test_deletion__a_shared_platform_keeps_no_old_index),
        cmocka_unit_test(test_deletion__attachments_leave_with_an_untagged_image),
        cmocka_unit_test(test_deletion__a_platform_keeps_its_own_undo_period),
        cmocka_unit_test(test_deletion__ages_follow_a_corrected_clock),
        cmocka_unit_test(test_deletion__no_tag_expires_where_only_promotions_write),
        cmocka_unit_test(test_deletion__each_repository_has_its_own_protection),
        cmocka_unit_test(test_deletion__only_the_leader_waits_after_a_restore),
        cmocka_unit_test(test_deletion__an_explanation_names_the_reason_that_lasts_longest),
        cmocka_unit_test(test_deletion__apply_waits_for_the_limit_at_every_level),
        cmocka_unit_test(test_deletion__without_a_limit_spares_what_may_be_in_use),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
