/* Five years of builds go through the real apply, with restores and jumps of the clocks. Every day,
 * a simple model checks that nothing in use was deleted. A failure names its seed and day.
 *
 * To find tables that grow, the records are counted after the first year and after the fifth. Each
 * count follows the same calm period, in which all that is temporary expires, so the two counts
 * must be equal. docs/reference/limits.md must name each exception. */

#include "store/catalog/access/keys.h"
#include "store/catalog/access/robots.h"
#include "store/catalog/access/seal_secrets.h"
#include "store/catalog/content/collection.h"
#include "store/catalog/content/lease_holders.h"
#include "store/catalog/content/pulls.h"
#include "store/catalog/content/untagged.h"
#include "store/catalog/events/event_log.h"
#include "store/catalog/keys.h"
#include "store/catalog/level.h"
#include "store/catalog/machine/catalog_restore.h"
#include "store/catalog/machine/catalog_snapshot.h"
#include "store/catalog/recovery/adoption.h"
#include "store/catalog/stamps.h"
#include "tests/lib/manual.h"
#include "tests/lib/prune_fixture.h"
#include "tests/lib/release_fixture.h"

constexpr uint64_t YEAR_MS = 365 * DAY_MS;
constexpr uint64_t KEPT_MS =
    10 * DAY_MS; /* By the rule for dev, and by the limit for untagged images. */
constexpr uint64_t UNDO_KEPT_MS = 3 * DAY_MS;
constexpr uint64_t RESTORED_MS = 7 * DAY_MS;
constexpr unsigned MARGIN_MS =
    120000; /* The catalog does not notice that clocks are set back by a minute. */
constexpr unsigned IMAGES_MAX = 2048;
constexpr unsigned NONE = IMAGES_MAX;
#define HOLDER "cluster/eu"
#define TAGS   ",\"tags\":{\"version\":\"semver\",\"channels\":[\"stable\"],\"keepRevisions\":2}"
#define CHECK_THAT(world, condition)                                                               \
    do {                                                                                           \
        if (!(condition)) {                                                                        \
            fail_msg("seed %u, day %u: %s (last result: %s)", (world)->seed, (world)->day,         \
                     #condition, (world)->fixture.result.why.text);                                \
        }                                                                                          \
    } while (0)

/* Why the model needs an image in dev. The first reason that applies counts. */
enum use {
    USE_RECENT,
    USE_UNDO,
    USE_PULLED,
    USE_LEASED,
    USE_QUARANTINED,
    USE_RUNNING,
    USE_SILENT_HOLDER,
    USE_RESTORED,
    USES
};
static const char *const use_names[USES] = {
    "recent",  "in its undo period",      "pulled by digest", "leased", "quarantined",
    "running", "held by a silent holder", "just restored"};

static const struct jump {
    int64_t by_ms;
    bool is_corrected;
} jumps[] = {
    {20000, true},        {-5 * (int64_t)HOUR_MS, false},
    {YEAR_MS, true},      {-20000, false},
    {5 * HOUR_MS, true},  {-(int64_t)YEAR_MS, true},
    {20000, false},       {-5 * (int64_t)HOUR_MS, true},
    {YEAR_MS, false},     {-20000, true},
    {5 * HOUR_MS, false}, {-(int64_t)YEAR_MS, false},
};

struct image {
    struct digest digest;
    bool has_tag; /* Its own, besides "latest". */
    bool is_promoted, is_gone;
    /* Values of world.elapsed_ms; 0: never. */
    uint64_t pushed_ms, pulled_ms, retired_ms;
    /* Times of day. */
    uint64_t lease_until_ms, quarantine_until_ms;
};

/* All that a restore takes back. Images are known by their numbers. */
struct model {
    struct image images[IMAGES_MAX];
    size_t n_images;
    size_t pinned, running;
    size_t in_test, in_prod, before_in_prod; /* The last is NONE after a rollback. */
    unsigned robot_key, revoked_key;         /* Numbers of keys; 0: none. */
    uint64_t versions, deleted_versions, withdrawals, former_members;
};

struct world {
    struct catalog_fixture fixture; /* Its time_ms is what the clocks show. */
    unsigned seed, day, serial, n_jumps;
    uint64_t random;
    /* The time that has passed. A jump ahead that nobody corrects counts as such. */
    uint64_t elapsed_ms;
    int64_t error_ms;    /* How wrong the clocks are, until their correction. */
    uint64_t highest_ms; /* The latest time that the clocks have shown. */
    uint64_t restored_ms;
    unsigned silent_until_day;
    uint64_t nodes[2];
    size_t n_nodes;
    struct model model, saved;
    struct buffer snapshot;
    struct {
        unsigned uses[USES], jumps[COUNT(jumps)];
        unsigned restores, rollbacks, revocations, tagged_gone, untagged_gone;
        uint64_t pruned, collected;
    } seen;
};

static unsigned draw(struct world *world, unsigned n)
{
    world->random = world->random * 6364136223846793005u + 1442695040888963407u;
    return (unsigned)(world->random >> 33) % n;
}

static void let_pass(struct world *world, uint64_t ms)
{
    world->elapsed_ms += ms;
    world->fixture.time_ms += ms;
}

static bool is_within(const struct world *world, uint64_t since_ms, uint64_t period_ms)
{
    return since_ms != 0 && world->elapsed_ms + MARGIN_MS < since_ms + period_ms;
}

/* Apply the command that a function such as command_lease_put() writes. It must succeed. */
#define APPLY(world, write, ...)                                                                   \
    do {                                                                                           \
        struct buffer command = fixture_command();                                                 \
        struct command_id command_id = fixture_id(&(world)->fixture);                              \
                                                                                                   \
        write(&command, &command_id, __VA_ARGS__);                                                 \
        CHECK_THAT(world, fixture_apply(&(world)->fixture, &command) == OK);                       \
    } while (0)

/* --- builds and releases ---------------------------------------------------------------------- */

enum part { PART_IMAGE, PART_LAYER, PART_SBOM, PART_ATTESTATION };

static struct digest digest_of_part(size_t number, enum part part)
{
    char text[32];

    snprintf(text, sizeof text, "%zu/%d", number, (int)part);
    return digest_of_text(text);
}

/* The stamp with which a node claims that it has a file. */
static uint64_t claim_stamp(const struct world *world)
{
    struct catalog_txn txn;
    uint64_t stamp_ms;

    catalog_read(world->fixture.catalog, &txn);
    stamp_ms = catalog_last_stamp(&txn);
    catalog_read_end(&txn);
    return stamp_ms;
}

static struct manifest_put put_of(const struct world *world, size_t number, enum part part)
{
    struct manifest_put put = fixture_put_of(WEB, "content");

    put.digest = digest_of_part(number, part);
    put.as_of_ms = claim_stamp(world);
    put.holders = world->nodes;
    put.n_holders = world->n_nodes;
    return put;
}

/* One attachment is a referrer, and the other has a tag as cosign gives it. */
static void attach(struct world *world, size_t number)
{
    struct manifest_put put = put_of(world, number, PART_SBOM);
    char digest[DIGEST_TEXT_MAX], text[DIGEST_TEXT_MAX + 8];
    struct bytes tag;

    put.artifact_type = text_of("application/spdx+json");
    put.subject = digest_of_part(number, PART_IMAGE);
    CHECK_THAT(world, fixture_put(&world->fixture, &put) == OK);
    digest_format(&put.subject, digest);
    snprintf(text, sizeof text, "sha256-%s.att", digest + strlen("sha256:"));
    tag = text_of(text);
    put = put_of(world, number, PART_ATTESTATION);
    put.tags = &tag;
    put.n_tags = 1;
    CHECK_THAT(world, fixture_put(&world->fixture, &put) == OK);
}

static size_t build(struct world *world, bool has_tag)
{
    const size_t number = world->model.n_images++;
    const struct reference layer = {
        REFERENCE_LAYER, digest_of_part(number, PART_LAYER), 100, false, "", 0, false};
    struct manifest_put put = put_of(world, number, PART_IMAGE);
    struct bytes tags[2] = {text_of("latest")};
    char tag[16];

    assert_true(number < IMAGES_MAX);
    snprintf(tag, sizeof tag, "b%zu", number);
    tags[1] = text_of(tag);
    APPLY(world, command_blob_commit, text_of("ci"), text_of(WEB), &layer.digest, layer.size, 0,
          world->nodes, world->n_nodes, claim_stamp(world));
    put.references = &layer;
    put.n_references = 1;
    put.tags = tags;
    put.n_tags = has_tag ? 2 : 1;
    CHECK_THAT(world, fixture_put(&world->fixture, &put) == OK);
    attach(world, number);
    world->model.images[number] =
        (struct image){.digest = put.digest, .has_tag = has_tag, .pushed_ms = world->elapsed_ms};
    return number;
}

static void promote(struct world *world, size_t number, const char *stage)
{
    struct image *image = &world->model.images[number];
    char tags[32];

    snprintf(tags, sizeof tags, "1.%zu.0+stable", number);
    CHECK_THAT(world, release_promote(&world->fixture, stage, &image->digest, tags).is_committed);
    image->is_promoted = true;
    world->model.versions++;
}

static void release(struct world *world, size_t number, bool reaches_prod)
{
    struct model *model = &world->model;

    promote(world, number, "test");
    model->in_test = number;
    if (reaches_prod) {
        promote(world, number, "prod");
        model->before_in_prod = model->in_prod;
        model->in_prod = number;
    }
}

static void roll_back(struct world *world, bool deletes_tags)
{
    struct catalog_fixture *fixture = &world->fixture;
    struct model *model = &world->model;
    struct release_result request =
        release_request_rollback(fixture, "prod", release_revision(fixture, "prod") - 1,
                                 deletes_tags ? ROLL_BACK_AND_DELETE_TAGS : ROLL_BACK);

    CHECK_THAT(world, release_commit(fixture, request).is_committed);
    model->in_prod = model->before_in_prod;
    model->before_in_prod = NONE;
    model->deleted_versions += deletes_tags;
    model->withdrawals++;
    world->seen.rollbacks++;
}

/* --- uses of images --------------------------------------------------------------------------- */

static void pull_pinned(struct world *world)
{
    struct image *image = &world->model.images[world->model.pinned];
    const struct content_name name = {text_of(WEB), image->digest};

    APPLY(world, command_remote_used, text_of("caisson"), world->fixture.time_ms, &name, 1);
    image->pulled_ms = world->elapsed_ms;
}

static void sync_leases(struct world *world)
{
    const uint64_t started_ms = world->fixture.time_ms;
    const struct lease running = {.repository = text_of(WEB),
                                  .holder = text_of(HOLDER),
                                  .digest = world->model.images[world->model.running].digest,
                                  .until_ms = started_ms + 2 * DAY_MS};
    const struct lease_sync sync = {.lease = &running, .for_ms = 2 * DAY_MS, .will_finish = true};

    APPLY(world, command_lease_sync, text_of("eve"), &sync);
    APPLY(world, command_lease_sync_finish, text_of("eve"), running.holder, started_ms);
}

static void lease_for_a_month(struct world *world, struct image *image)
{
    const struct lease month = {.repository = text_of(WEB),
                                .holder = text_of("demo"),
                                .digest = image->digest,
                                .until_ms = world->fixture.time_ms + MONTH_MS};

    APPLY(world, command_lease_put, text_of("eve"), &month);
    image->lease_until_ms = month.until_ms;
}

static void quarantine_for_a_month(struct world *world, struct image *image)
{
    char name[16], id[PROMOTION_ID_SIZE + 1];
    struct hold hold = {.kind = HOLD_QUARANTINE,
                        .digest = image->digest,
                        .reason = text_of("incident"),
                        .until_ms = world->fixture.time_ms + MONTH_MS};

    snprintf(name, sizeof name, "Q%uQ", ++world->serial);
    hold.id = shop_id(name, id);
    APPLY(world, command_hold_put, text_of("admin"), &hold);
    image->quarantine_until_ms = hold.until_ms;
}

/* --- keys ------------------------------------------------------------------------------------- */

static struct bytes key_hash(unsigned number, uint8_t memory[KEY_HASH_SIZE])
{
    memset(memory, 0, KEY_HASH_SIZE);
    memcpy(memory, &number, sizeof number);
    return bytes_of(memory, KEY_HASH_SIZE);
}

/* A person makes a key with a new label, and the robot gets a new one. */
static void renew_keys(struct world *world, bool revokes)
{
    uint8_t hash[KEY_HASH_SIZE];
    const struct login_key key = {.hash = key_hash(++world->serial, hash),
                                  .owner = text_of("alice")};
    char label[16];

    snprintf(label, sizeof label, "k%u", world->serial);
    APPLY(world, command_key_put, key.owner, &key, text_of(label), 7 * DAY_MS);
    APPLY(world, command_robot_rotate, text_of("admin"), text_of("deployer"),
          key_hash(++world->serial, hash), text_of(label), ROBOT_KEY_LIFE_MAX,
          revokes ? 0 : HOUR_MS);
    if (revokes) {
        world->model.revoked_key = world->model.robot_key;
        world->seen.revocations++;
    }
    world->model.robot_key = world->serial;
}

static bool key_works(struct world *world, struct catalog_txn *txn, unsigned number)
{
    uint8_t hash[KEY_HASH_SIZE];
    struct login_key key;

    return catalog_login_key(txn, key_hash(number, hash), &key) == OK &&
           key.ends_ms > world->fixture.time_ms;
}

/* --- the model -------------------------------------------------------------------------------- */

/* USES: nothing needs it. */
static enum use use_of(const struct world *world, size_t number)
{
    const struct model *model = &world->model;
    const struct image *image = &model->images[number];
    const uint64_t now_ms = world->fixture.time_ms - (uint64_t)world->error_ms;
    const bool is_silent = world->day < world->silent_until_day;
    const bool applies[USES] = {
        /* Without a tag of its own, its time begins when the next build takes "latest". */
        [USE_RECENT] = number + 1 == model->n_images ||
                       is_within(world, image[image->has_tag ? 0 : 1].pushed_ms, KEPT_MS),
        [USE_UNDO] = is_within(world, image->retired_ms, UNDO_KEPT_MS),
        [USE_PULLED] = is_within(world, image->pulled_ms, KEPT_MS),
        [USE_LEASED] = now_ms < image->lease_until_ms,
        [USE_QUARANTINED] = now_ms < image->quarantine_until_ms,
        [USE_RUNNING] = number == model->running && !is_silent,
        [USE_SILENT_HOLDER] = number == model->running && is_silent,
        [USE_RESTORED] = is_within(world, world->restored_ms, RESTORED_MS)};
    enum use use = 0;

    while (use < USES && !applies[use]) {
        use++;
    }
    return use;
}

static bool has_part(struct catalog_txn *txn, const char *repository, size_t number, enum part part)
{
    const struct digest digest = digest_of_part(number, part);
    struct manifest_record manifest;
    struct blob_record blob;

    return catalog_blob(txn, &digest, &blob) == OK &&
           (part == PART_LAYER
                ? catalog_link(txn, text_of(repository), &digest)
                : catalog_manifest(txn, text_of(repository), &digest, &manifest)) == OK;
}

static bool is_whole(struct catalog_txn *txn, const char *repository, size_t number)
{
    return has_part(txn, repository, number, PART_IMAGE) &&
           has_part(txn, repository, number, PART_LAYER) &&
           has_part(txn, repository, number, PART_SBOM) &&
           has_part(txn, repository, number, PART_ATTESTATION);
}

static void check_image(struct world *world, struct catalog_txn *txn, size_t number)
{
    struct image *image = &world->model.images[number];
    struct tag_record record;
    char tag[16];
    enum use use;

    snprintf(tag, sizeof tag, "b%zu", number);
    if (image->has_tag && image->retired_ms == 0 &&
        catalog_tag(txn, text_of(WEB), text_of(tag), &record) != OK) {
        use = use_of(world, number);
        if (use != USES) {
            fail_msg("seed %u, day %u: image %zu is %s, and has lost its tag", world->seed,
                     world->day, number, use_names[use]);
        }
        image->retired_ms = world->elapsed_ms;
    }
    use = use_of(world, number);
    if (use != USES && !is_whole(txn, WEB, number)) {
        fail_msg("seed %u, day %u: image %zu is %s, and was deleted", world->seed, world->day,
                 number, use_names[use]);
    } else if (use != USES) {
        /* A later stage would keep the image too, and so prove nothing about this reason. */
        world->seen.uses[use] += !image->is_promoted;
    } else if (!has_part(txn, WEB, number, PART_IMAGE)) {
        image->is_gone = true;
        world->seen.tagged_gone += image->has_tag;
        world->seen.untagged_gone += !image->has_tag;
    }
}

static bool is_stable(struct catalog_txn *txn, const char *repository, size_t number)
{
    const struct digest digest = digest_of_part(number, PART_IMAGE);
    struct tag_record tag;

    return catalog_tag(txn, text_of(repository), text_of("stable"), &tag) == OK &&
           digest_equal(&tag.digest, &digest) && is_whole(txn, repository, number);
}

static void check(struct world *world)
{
    const struct model *model = &world->model;
    struct catalog_txn txn;

    catalog_read(world->fixture.catalog, &txn);
    for (size_t i = 0; i < model->n_images; i++) {
        if (!model->images[i].is_gone) {
            check_image(world, &txn, i);
        }
    }
    CHECK_THAT(world, is_stable(&txn, "test/shop/web", model->in_test));
    CHECK_THAT(world, is_stable(&txn, "prod/shop/web", model->in_prod));
    CHECK_THAT(world, model->before_in_prod == NONE ||
                          is_whole(&txn, "prod/shop/web", model->before_in_prod));
    CHECK_THAT(world, key_works(world, &txn, model->robot_key));
    CHECK_THAT(world, !key_works(world, &txn, model->revoked_key));
    catalog_read_end(&txn);
}

/* --- the leader's jobs ------------------------------------------------------------------------ */

/* As node/core/clock_job.c does. */
static void check_clocks(struct catalog_fixture *fixture)
{
    struct catalog_txn txn;
    bool is_needed;

    catalog_read(fixture->catalog, &txn);
    is_needed = stamps_need_check(&txn, fixture->time_ms);
    catalog_read_end(&txn);
    if (is_needed) {
        struct buffer command = fixture_command();
        struct command_id id = fixture_id(fixture);

        command_clock_check(&command, &id);
        assert_int_equal(fixture_apply(fixture, &command), OK);
    }
}

/* Pruning reads the whole history, so it does not run every day. */
static void clean_up(struct world *world, bool prunes)
{
    struct catalog_fixture *fixture = &world->fixture;
    struct collect_result result;

    check_clocks(fixture);
    (void)retention_run(fixture);
    (void)expire_all(fixture);
    world->seen.pruned += prunes ? prune_all(fixture) : 0;
    APPLY(world, command_collect, text_of("caisson"), UINT64_MAX, COLLECT_MAX);
    assert_int_equal(collect_result_read(fixture->result.body, &result), OK);
    world->seen.collected += result.blobs;
    check(world);
}

/* --- backups ---------------------------------------------------------------------------------- */

static enum error snapshot_sink(void *data, struct bytes piece)
{
    buffer_append(data, piece);
    return buffer_status(data);
}

static enum error snapshot_source(void *data, void *out, size_t size, size_t *n)
{
    struct bytes *rest = data;

    *n = size < rest->size ? size : rest->size;
    memcpy(out, rest->data, *n);
    *rest = bytes_of(rest->data + *n, rest->size - *n);
    return OK;
}

/* A real backup leaves these out, too. */
static bool is_no_seal_secret(void *, enum table table, struct bytes key, struct bytes *)
{
    return table != TABLE_META || !seal_secret_is_at(key);
}

static void back_up(struct world *world)
{
    uint64_t index;
    struct catalog_view *view = catalog_view_open(world->fixture.catalog, &index);
    struct reason why;

    buffer_clear(&world->snapshot);
    assert_int_equal(catalog_view_write_edited(view, &(struct snapshot_edit){is_no_seal_secret},
                                               snapshot_sink, &world->snapshot, &why),
                     OK);
    catalog_view_close(view);
    world->saved = world->model;
}

/* The new node reports that it has all content. */
static void claim_content(struct world *world)
{
    static struct digest digests[1000];
    struct catalog_txn txn;
    size_t n = 0;

    catalog_read(world->fixture.catalog, &txn);
    TABLE_FOR_EACH (row, &txn, TABLE_BLOBS) {
        assert_true(n < COUNT(digests));
        key_take_digest(&row.key, &digests[n++]);
    }
    catalog_read_end(&txn);
    APPLY(world, command_blob_holders, world->nodes[0], digests, n, true, claim_stamp(world));
}

/* A new cluster of one node takes over the last backup, as in node/cluster/restore.c. */
static void restore(struct world *world)
{
    struct catalog_fixture *fixture = &world->fixture;
    struct bytes rest = buffer_view(&world->snapshot);
    const struct member_record member = {.id = 100 + ++world->serial,
                                         .name = text_of("node-1"),
                                         .raft_address = text_of("127.0.0.1:1"),
                                         .data_address = text_of("127.0.0.1:2"),
                                         .client_address = text_of("127.0.0.1:3")};
    struct cluster_record cluster = {.ca_certificate = text_of("certificate"),
                                     .ca_key = text_of("key")};
    struct reason why;
    char id[CLUSTER_ID_DIGITS + 1];

    assert_int_equal(
        catalog_restore(fixture->catalog, fixture->index, snapshot_source, &rest, &why), OK);
    snprintf(id, sizeof id, "%032x", world->serial);
    cluster.id = text_of(id);
    APPLY(world, command_cluster_create, &cluster, &member, NULL, LEVEL_FIRST);
    shop_announce(fixture, member.id, catalog_own_level(fixture->catalog));
    world->model = world->saved;
    world->model.former_members += 2; /* At most. */
    world->nodes[0] = member.id;
    world->n_nodes = 1;
    claim_content(world);
    world->restored_ms = world->elapsed_ms;
    world->seen.restores++;
}

/* --- days and years --------------------------------------------------------------------------- */

static void use_new_image(struct world *world, size_t number)
{
    struct model *model = &world->model;
    const unsigned choice = draw(world, 24);

    if (choice < 5) {
        release(world, number, choice < 3);
    } else if (choice == 5) {
        model->pinned = number;
    } else if (choice == 6 && world->day >= world->silent_until_day) {
        model->running = number;
    } else if (choice == 7) {
        lease_for_a_month(world, &model->images[number]);
    } else if (choice == 8) {
        quarantine_for_a_month(world, &model->images[number]);
    }
}

/* is_busy: everything happens that leaves a time in the catalog. */
static void work(struct world *world, bool is_busy)
{
    if (is_busy || draw(world, 3) == 0) {
        use_new_image(world, build(world, draw(world, 2) == 0));
    }
    if (is_busy) {
        quarantine_for_a_month(world, &world->model.images[build(world, false)]);
    }
    if (is_busy || draw(world, 20) == 0) {
        renew_keys(world, draw(world, 2) == 0);
    }
    if (world->model.before_in_prod != NONE && draw(world, 60) == 0) {
        roll_back(world, draw(world, 2) == 0);
    }
    pull_pinned(world);
    if (world->day >= world->silent_until_day) {
        sync_leases(world);
        world->silent_until_day = draw(world, 120) == 0 ? world->day + 40 : 0;
    }
}

/* The cluster works for two hours with the new time. A node deletes nothing by a time that has just
 * jumped ahead (node/core/deletion_time.h), but it follows a jump back at once. */
static void work_after_jump(struct world *world, const struct jump *jump)
{
    struct catalog_fixture *fixture = &world->fixture;

    fixture->time_ms += (uint64_t)jump->by_ms;
    world->error_ms = jump->is_corrected ? jump->by_ms : 0;
    world->elapsed_ms += !jump->is_corrected && jump->by_ms > 0 ? (uint64_t)jump->by_ms : 0;
    work(world, true);
    let_pass(world, 2 * HOUR_MS);
    if (jump->by_ms < 0) {
        clean_up(world, true);
    }
    work(world, false);
    world->highest_ms = fixture->time_ms > world->highest_ms ? fixture->time_ms : world->highest_ms;
    fixture->time_ms -= (uint64_t)world->error_ms;
    /* A jump back into the idle time since yesterday looks like a correction, and the return then
     * looks like time that has passed. */
    if (world->error_ms < 0 && world->error_ms > -(int64_t)DAY_MS) {
        world->elapsed_ms += (uint64_t)-world->error_ms;
    }
    world->error_ms = 0;
    world->seen.jumps[jump - jumps]++;
}

static void live_a_year(struct world *world)
{
    const unsigned backup_day = draw(world, 300), restore_day = backup_day + 15 + draw(world, 30);

    for (unsigned day = 0; day < 365; day++, world->day++) {
        let_pass(world, DAY_MS);
        if (day == backup_day) {
            back_up(world);
        } else if (day == restore_day) {
            restore(world);
            clean_up(world, true); /* Before any client has come back. */
        }
        if (day % 24 == 12) {
            work_after_jump(world, &jumps[(world->seed + world->n_jumps++) % COUNT(jumps)]);
        } else {
            work(world, false);
        }
        clean_up(world, day % 12 == 0);
        if (world->fixture.time_ms > world->highest_ms) {
            world->highest_ms = world->fixture.time_ms;
        }
    }
}

/* The same work every 20 days, until the statistics of 400 days have been replaced. */
static void live_calmly(struct world *world)
{
    struct model *model = &world->model;

    world->silent_until_day = 0;
    let_pass(world, world->highest_ms - world->fixture.time_ms);
    let_pass(world, DAY_MS - world->fixture.time_ms % DAY_MS); /* The hour must not vary. */
    for (unsigned i = 0; i < 22; i++) {
        let_pass(world, 20 * DAY_MS);
        model->pinned = model->running = build(world, true);
        release(world, model->running, true);
        if (i % 4 == 2) { /* The images of the last deleted tags stay until others replace them. */
            roll_back(world, true);
        }
        quarantine_for_a_month(world, &model->images[build(world, false)]);
        renew_keys(world, false);
        pull_pinned(world);
        sync_leases(world);
        clean_up(world, true);
    }
    world->highest_ms = world->fixture.time_ms;
}

/* --- the sizes of tables ---------------------------------------------------------------------- */

static void count_records(struct world *world, uint64_t counts[TABLE_N])
{
    struct catalog_txn txn;

    catalog_read(world->fixture.catalog, &txn);
#define X(id, name) counts[id] = table_count(&txn, id);
    TABLE_LIST(X)
#undef X
    catalog_read_end(&txn);
}

/* The number of records that a table may have gained in all the years. */
static uint64_t allowance(const struct world *world, enum table table, uint64_t before)
{
    const uint64_t allowances[TABLE_N] = {
        [TABLE_COMMANDS] = CATALOG_RESULTS_KEPT - before,
        [TABLE_COMMAND_ORDER] = CATALOG_RESULTS_KEPT - before,
        [TABLE_EVENTS] = EVENTS_KEPT - before,
        [TABLE_TAG_INTERVALS] = world->model.versions,
        [TABLE_DELETED_VERSIONS] = world->model.deleted_versions,
        /* A withdrawn release, in the indexes of names and images too. */
        [TABLE_RELEASES] = 3 * world->model.withdrawals,
        [TABLE_RETIRED_MEMBERS] = world->model.former_members};

    return allowances[table];
}

static void check_growth(struct world *world, const uint64_t before[TABLE_N])
{
    uint64_t after[TABLE_N];
    struct buffer page;
    struct bytes section;
    unsigned n_wrong = 0;

    count_records(world, after);
    manual_read("docs/reference/limits.md", &page);
    section = manual_section(&page, "## The size of the metadata");
    for (enum table table = 0; table < TABLE_N; table++) {
        const uint64_t allowed =
            manual_names(section, table_name(table)) ? allowance(world, table, before[table]) : 0;

        if (after[table] > before[table] + allowed) {
            print_error("the table %s has grown from %llu to %llu records\n", table_name(table),
                        (unsigned long long)before[table], (unsigned long long)after[table]);
            n_wrong++;
        }
    }
    buffer_release(&page);
    CHECK_THAT(world, n_wrong == 0);
}

/* --- the test --------------------------------------------------------------------------------- */

static void open_catalog(struct catalog_fixture *fixture)
{
    release_fixture_open(fixture, SHOP_LEVEL_OWN, TAGS, TAGS);
    catalog_close(fixture->catalog);
    for (size_t i = 0; i < fixture->n_rows; i++) {
        if (fixture->rows[i]->kind == adoption_row.kind) {
            fixture->rows[i] = &adoption_row;
        }
    }
    fixture_open(fixture);
    fixture->time_ms = 60 * YEAR_MS;
}

static void configure(struct world *world)
{
    static const uint8_t no_grants[] = {0x90};
    const struct user_record robot = {.name = text_of("deployer"),
                                      .bindings = bytes_of(no_grants, sizeof no_grants),
                                      .person = text_of("bob")};
    const struct retention_rule builds = {.newest = 1,
                                          .within_ms = KEPT_MS,
                                          .pulled_ms = KEPT_MS,
                                          .undo_ms = UNDO_KEPT_MS},
                                releases = {.newest = 2};
    struct catalog_fixture *fixture = &world->fixture;
    uint8_t hash[KEY_HASH_SIZE];

    put_rule(fixture, "builds", "dev/**", "*", builds);
    assert_int_equal(put_rule_of(fixture, "test", "test/**", "*", "test", &releases), OK);
    assert_int_equal(put_rule_of(fixture, "prod", "prod/**", "*", "prod", &releases), OK);
    APPLY(world, command_untagged_lifetime_put, text_of("admin"), text_of(""), KEPT_MS);
    assert_int_equal(keep_history(fixture, MONTH_MS, MONTH_MS, MONTH_MS), OK);
    world->model.robot_key = ++world->serial;
    APPLY(world, command_robot_put, text_of("admin"), &robot, key_hash(world->serial, hash),
          text_of("first"), ROBOT_KEY_LIFE_MAX);
}

static void check_coverage(const struct world *world)
{
    for (size_t i = 0; i < USES; i++) {
        if (world->seen.uses[i] == 0) {
            fail_msg("seed %u: no image was only %s", world->seed, use_names[i]);
        }
    }
    for (size_t i = 0; i < COUNT(jumps); i++) {
        CHECK_THAT(world, world->seen.jumps[i] > 0);
    }
    CHECK_THAT(world, world->seen.restores == 5);
    CHECK_THAT(world, world->seen.rollbacks >= 15 && world->seen.revocations >= 5);
    CHECK_THAT(world, world->seen.tagged_gone >= 100 && world->seen.untagged_gone >= 100);
    CHECK_THAT(world, world->seen.pruned >= 1000 && world->seen.collected >= 1000);
}

/* CAISSON_SEED selects another course of events. */
static void test_years__nothing_in_use_goes_and_nothing_piles_up(void **)
{
    const char *seed = getenv("CAISSON_SEED");
    struct world *world = memory_zero(sizeof *world);
    uint64_t counts[TABLE_N];

    world->random = world->seed = seed != NULL ? (unsigned)strtoul(seed, NULL, 10) : 1;
    world->elapsed_ms = 1;
    world->nodes[0] = 1;
    world->nodes[1] = world->n_nodes = 2;
    world->model.in_prod = NONE;
    buffer_init(&world->snapshot, (size_t)1 << 28);
    open_catalog(&world->fixture);
    configure(world);
    release(world, build(world, true), true);
    sync_leases(world);

    live_a_year(world);
    live_calmly(world);
    count_records(world, counts);
    world->model.versions = world->model.deleted_versions = world->model.former_members = 0;
    world->model.withdrawals = 0;
    for (unsigned year = 2; year <= 5; year++) {
        live_a_year(world);
    }
    live_calmly(world);
    check_growth(world, counts);
    check_coverage(world);

    buffer_release(&world->snapshot);
    fixture_end(&world->fixture);
    free(world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_years__nothing_in_use_goes_and_nothing_piles_up),
    };

    return cmocka_run_group_tests_name("promotion/years", tests, NULL, NULL);
}
