/* Random pushes, retags, promotions, rollbacks, withdrawals and cleanups go through the real apply.
 * A model that knows only who entered when, and who was withdrawn, checks the invariants after each
 * step. Earlier requests are repeated at random times, as CI systems do. A failure names its seed
 * and step. */

#include "promotion/migrations/release_migration.h"
#include "promotion/record/revisions.h"
#include "store/catalog/replay.h"
#include "tests/lib/keep_fixture.h"
#include "tests/lib/prune_fixture.h"
#include "tests/lib/release_fixture.h"
#include "tests/lib/retention_fixture.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

constexpr unsigned SEEDS = 20;
constexpr unsigned STEPS = 70;
constexpr unsigned IMAGES_MAX = STEPS;
#define CHECK_THAT(world, condition)                                                               \
    do {                                                                                           \
        if (!(condition)) {                                                                        \
            fail_msg("seed %u, step %u: %s", (world)->seed, (world)->step, #condition);            \
        }                                                                                          \
    } while (0)

enum { TEST, PROD, STAGES };
static const char *const stages[] = {"test", "prod"};
static const char *const channels[] = {"stable", "next", "latest"};

struct image {
    struct digest digest;
    char tags[64]; /* The tags that the image's build gave it. */
};

/* A stage at one of its revisions. */
struct snapshot {
    struct digest leader;
    bool is_current[IMAGES_MAX], is_withdrawn[IMAGES_MAX];
    bool is_line[IMAGES_MAX];     /* It is current and has no successor. */
    uint64_t entered[IMAGES_MAX]; /* The revision in which each last entered; 0: never. */
};

struct open_promotion {
    struct release_result result;
    size_t image;
    unsigned step;
};

/* A request that has committed. */
struct job {
    size_t stage, image;
    char tags[64];
    uint64_t revision; /* 0: it is no rollback. */
    enum release_rollback how;
    char reason[32];
};

struct world {
    struct catalog_fixture fixture;
    unsigned seed, step;
    uint64_t random;
    struct image images[IMAGES_MAX];
    size_t n_images;
    struct snapshot revisions[STAGES][4 * STEPS + 1];
    uint64_t revision[STAGES];
    unsigned withdrawn_step[IMAGES_MAX]; /* In prod. */
    struct open_promotion open;          /* To prod. */
    struct release_list before, after;
    struct job jobs[3 * STEPS];
    size_t n_jobs;
    bool is_forward_only;
};

/* How often the cases that matter came up, so that the test cannot pass by avoiding them. */
static struct {
    uint64_t stopped, rolled_back, deleted_tags, removed, side_by_side, displaced, went_back;
} seen;

static unsigned pick(struct world *world, size_t n)
{
    world->random = world->random * 6364136223846793005u + 1442695040888963407u;
    return (unsigned)((world->random >> 33) % n);
}

static struct snapshot *now_of(struct world *world, size_t stage)
{
    return &world->revisions[stage][world->revision[stage]];
}

static bool is_tagged(struct world *world, size_t stage, const struct digest *digest)
{
    struct catalog_txn txn;
    bool has_one;

    catalog_read(world->fixture.catalog, &txn);
    has_one = image_has_tag(&txn, release_repository(stages[stage]), digest);
    catalog_read_end(&txn);
    return has_one;
}

static bool is_withdrawn(struct world *world, size_t stage, const struct digest *digest)
{
    struct withdrawal withdrawal;
    struct catalog_txn txn;

    catalog_read(world->fixture.catalog, &txn);
    withdrawal = withdrawal_find(&txn, release_repository(stages[stage]), digest);
    catalog_read_end(&txn);
    return withdrawal_is_in_force(&withdrawal);
}

static size_t count_tags(struct world *world, size_t stage)
{
    struct catalog_txn txn;
    struct bytes tag;
    size_t n = 0;

    catalog_read(world->fixture.catalog, &txn);
    TAG_FOR_EACH (tag, &txn, release_repository(stages[stage]), BYTES_NONE) {
        n++;
    }
    catalog_read_end(&txn);
    return n;
}

static struct digest image_under(struct world *world, size_t stage, const char *tag)
{
    struct digest digest = {};

    (void)fixture_tag(&world->fixture, (const char *)release_repository(stages[stage]).data, tag,
                      &digest);
    return digest;
}

/* --- invariants ------------------------------------------------------------------------------- */

/* Each release has one state, the current ones have tags, one of them leads, every channel is
 * covered, and exactly those are withdrawn that the model says. */
static void check_stage(struct world *world, size_t stage)
{
    const struct snapshot *model = now_of(world, stage);
    struct release_list *list = &world->after;

    release_read_list(&world->fixture, stages[stage], 0, list);
    CHECK_THAT(world, (release_list_leader(list) != NULL) == (list->n > 0));
    CHECK_THAT(world,
               list->n == 0 || digest_equal(&release_list_leader(list)->digest, &model->leader));
    for (size_t i = 0; i < world->n_images; i++) {
        const struct digest *digest = &world->images[i].digest;
        bool is_current = release_list_find(list, digest) != NULL;

        CHECK_THAT(world, is_withdrawn(world, stage, digest) == model->is_withdrawn[i]);
        CHECK_THAT(world, is_current == model->is_current[i]);
        CHECK_THAT(world,
                   !is_current || (is_tagged(world, stage, digest) && !model->is_withdrawn[i]));
    }
    for (size_t i = 0; i <= COUNT(channels); i++) {
        struct digest digest = image_under(world, stage, i < COUNT(channels) ? channels[i] : "1");

        CHECK_THAT(world, digest.algorithm == 0 || release_list_find(list, &digest) != NULL ||
                              is_withdrawn(world, stage, &digest));
    }
}

/* Begin the model's next revision. The caller sets its withdrawals, and then calls check_stage().
 */
static struct snapshot *add_revision(struct world *world, size_t stage)
{
    struct snapshot *next = now_of(world, stage) + 1;

    *next = *now_of(world, stage);
    CHECK_THAT(world, ++world->revision[stage] == release_revision(&world->fixture, stages[stage]));
    release_read_list(&world->fixture, stages[stage], 0, &world->after);
    next->leader = world->after.n > 0 ? release_list_leader(&world->after)->digest
                                      : (struct digest){};
    for (size_t i = 0; i < world->n_images; i++) {
        const struct release *release = release_list_find(&world->after, &world->images[i].digest);

        next->is_current[i] = release != NULL;
        next->is_line[i] = release != NULL && !release->has_successor;
    }
    seen.side_by_side += world->after.n > 2;
    return next;
}

/* Unless it takes a tag from it, no release ends a higher version or one of another variant. */
static void check_succession(struct world *world, const struct digest *image, const char *name)
{
    const struct release *new = release_list_find(&world->after, image);
    struct promotion promotion = shop_load(&world->fixture, name);

    for (size_t i = 0; i < world->before.n; i++) {
        const struct release *old = &world->before.releases[i];
        bool took_tag = false;
        int order;

        for (size_t k = 0; k < promotion.items[0].n_tags; k++) {
            took_tag |= digest_equal(&promotion.items[0].tags[k].expect, &old->digest);
        }
        if (!took_tag && old->version[0] != '\0' &&
            release_list_find(&world->after, &old->digest) == NULL) {
            CHECK_THAT(world, new != NULL &&
                                  release_version_compare(text_of(old->version),
                                                          text_of(new->version), &order) &&
                                  order <= 0);
        }
    }
    promotion_destroy(&promotion);
}

/* --- steps ------------------------------------------------------------------------------------ */

/* Tags as real teams use them. Versions mostly rise, with backports, typos and repetitions. */
static void choose_tags(struct world *world, char tags[64])
{
    static const char *const suffixes[] = {"", "", "", "", "-alpine", "-rc.1", "-rc.2"};
    unsigned major = 1 + pick(world, 8) / 6, minor = world->step / 8 + pick(world, 3),
             patch = pick(world, 4);
    int used;

    switch (pick(world, 10)) {
    case 0:
    case 1:
        used = snprintf(tags, 64, "c%06x", pick(world, 1u << 24));
        break;
    case 2:
        used = snprintf(tags, 64, "%u", 400 + world->step);
        break;
    case 3:
        used = snprintf(tags, 64, "%u.%u.%u+%u.%u+%u", major, minor, patch, major, minor, major);
        break;
    case 4:
        snprintf(tags, 64, "%s", channels[pick(world, COUNT(channels))]);
        return;
    default:
        used = snprintf(tags, 64, "%u.%u.%u%s", major, minor, patch,
                        suffixes[pick(world, COUNT(suffixes))]);
    }
    if (pick(world, 3) == 0) {
        snprintf(tags + used, 64 - (size_t)used, "+%s", channels[pick(world, COUNT(channels))]);
    }
}

static size_t build(struct world *world)
{
    struct image *image = &world->images[world->n_images];
    char name[16];

    snprintf(name, sizeof name, "image %zu", world->n_images);
    choose_tags(world, image->tags);
    image->digest = release_push(&world->fixture, name, image->tags);
    return world->n_images++;
}

static bool commit_promotion(struct world *world, size_t stage, size_t image,
                             struct release_result open)
{
    const struct digest *digest = &world->images[image].digest;
    const struct release *old, *new;
    struct snapshot *model;

    release_read_list(&world->fixture, stages[stage], 0, &world->before);
    if (!release_commit(&world->fixture, open).is_committed) {
        return false;
    }
    model = add_revision(world, stage);
    model->is_withdrawn[image] = false;
    old = release_list_find(&world->before, digest);
    new = release_list_find(&world->after, digest);
    if (old == NULL || new == NULL || old->entered_ms != new->entered_ms) {
        model->entered[image] = world->revision[stage];
    }
    check_succession(world, digest, open.name);
    return true;
}

static bool promote(struct world *world, size_t stage, size_t image, const char *tags)
{
    bool is_committed = commit_promotion(
        world, stage, image,
        release_request(&world->fixture, stages[stage], &world->images[image].digest, tags));

    CHECK_THAT(world, !(is_committed && stage == PROD && now_of(world, TEST)->is_withdrawn[image]));
    seen.stopped += stage == PROD && now_of(world, TEST)->is_withdrawn[image];
    if (is_committed && world->n_jobs < COUNT(world->jobs)) {
        struct job *job = &world->jobs[world->n_jobs++];

        *job = (struct job){stage, image};
        snprintf(job->tags, sizeof job->tags, "%s", tags);
    }
    return is_committed;
}

/* A promotion that has waited commits no image that was withdrawn in either stage meanwhile. */
static void commit_and_request(struct world *world)
{
    struct open_promotion *open = &world->open;
    bool is_stopped = now_of(world, TEST)->is_withdrawn[open->image] ||
                      (now_of(world, PROD)->is_withdrawn[open->image] &&
                       world->withdrawn_step[open->image] > open->step);

    if (open->result.name[0] != '\0') {
        CHECK_THAT(world,
                   !(commit_promotion(world, PROD, open->image, open->result) && is_stopped));
        seen.stopped += is_stopped;
    }
    open->image = world->n_images - 1;
    open->step = world->step;
    open->result = release_request(&world->fixture, "prod", &world->images[open->image].digest,
                                   world->images[open->image].tags);
}

static void note_withdrawal(struct world *world, size_t stage, size_t image)
{
    if (stage == PROD && !now_of(world, stage)->is_withdrawn[image]) {
        world->withdrawn_step[image] = world->step;
    }
    now_of(world, stage)->is_withdrawn[image] = true;
}

static bool gets_tag(const struct promotion *rollback, const struct digest *digest)
{
    for (size_t i = 0; i < rollback->n_items; i++) {
        if (digest_equal(&rollback->items[i].root, digest) && rollback->items[i].n_tags > 0) {
            return true;
        }
    }
    return false;
}

static size_t number_of(const struct world *world, const struct digest *digest)
{
    size_t i = 0;

    while (i < world->n_images && !digest_equal(&world->images[i].digest, digest)) {
        i++;
    }
    return i;
}

/* Mark each image that gives a tag back and gets none, and each that takes the place of one. */
static void find_losers(const struct world *world, const struct snapshot *then,
                        const struct promotion *rollback, bool *is_loser, bool *is_heir)
{
    for (size_t i = 0; i < rollback->n_items; i++) {
        const struct promotion_item *item = &rollback->items[i];
        size_t winner = number_of(world, &item->root);

        for (size_t k = 0; k < item->n_tags; k++) {
            size_t loser = number_of(world, &item->tags[k].expect);

            if (loser < world->n_images && !gets_tag(rollback, &item->tags[k].expect) &&
                !(then->is_current[loser] && then->is_withdrawn[winner])) {
                is_loser[loser] = true;
                is_heir[winner] |= then->is_line[loser];
            }
        }
    }
}

/* No other image can get a version that the rollback has deleted. */
static void check_deleted_versions(struct world *world, size_t stage,
                                   const struct promotion *rollback)
{
    for (size_t i = rollback->n_items; i < promotion_size(rollback); i++) {
        const struct promotion_item *item = &rollback->items[i];
        size_t other = digest_equal(&item->root, &world->images[0].digest);
        char tag[TAG_MAX_SIZE + 1];

        for (size_t k = 0; k < item->n_tags && other < world->n_images; k++) {
            tag_copy(tag, item->tags[k].name);
            if (tag_is_exact(text_of(tag)) && tag[0] != 'c') {
                seen.deleted_tags++;
                CHECK_THAT(world, release_request(&world->fixture, stages[stage],
                                                  &world->images[other].digest, tag)
                                          .last.error == ERROR_CONFLICT);
            }
        }
    }
}

/* No leader commits the promotions that are ready, so cancel those that would go first. */
static struct release_result commit_first(struct world *world, struct release_result open)
{
    struct release_result result = release_commit(&world->fixture, open);

    while (strcmp(result.last.code, "NOT_FIRST") == 0) {
        const char *first = strstr(result.last.text, " goes first") - PROMOTION_ID_SIZE;
        struct command_id id = fixture_id(&world->fixture);
        struct buffer command = fixture_command();

        command_promotion_cancel(&command, &id, text_of("ci"), bytes_of(first, PROMOTION_ID_SIZE),
                                 text_of(""));
        CHECK_THAT(world, shop_result_of(&world->fixture, &command).error == OK);
        result = release_commit(&world->fixture, open);
    }
    return result;
}

/* A rollback brings back the releases of its revision, as far as retention has left their tags. It
 * withdraws what has entered since or gives a tag back, and nothing else. Returns false if there
 * was nothing to do. */
static bool roll_back(struct world *world, size_t stage, uint64_t revision,
                      enum release_rollback how)
{
    const struct snapshot *then = &world->revisions[stage][revision];
    size_t n_tags = count_tags(world, stage);
    struct job job = {stage, .revision = revision, .how = how};
    struct release_result result;
    struct promotion rollback;
    struct snapshot *model;
    bool has_all = true, is_loser[IMAGES_MAX] = {false}, is_heir[IMAGES_MAX] = {false};

    snprintf(job.reason, sizeof job.reason, "step %u", world->step);
    result = commit_first(world, release_request_rollback_because(&world->fixture, stages[stage],
                                                                  revision, how, job.reason));
    CHECK_THAT(world, result.is_committed || result.name[0] == '\0');
    if (!result.is_committed) {
        return false;
    }
    if (world->is_forward_only && world->n_jobs < COUNT(world->jobs)) {
        world->jobs[world->n_jobs++] = job;
    }
    seen.rolled_back++;
    rollback = shop_load(&world->fixture, result.name);
    model = add_revision(world, stage);
    find_losers(world, then, &rollback, is_loser, is_heir);
    for (size_t i = 0; i < world->n_images; i++) {
        const struct digest *digest = &world->images[i].digest;
        bool is_restored = gets_tag(&rollback, digest) ||
                           (then->is_current[i] && !is_loser[i] && is_tagged(world, stage, digest));

        has_all &= !then->is_current[i] || is_restored;
        seen.displaced += is_heir[i];
        CHECK_THAT(world,
                   model->is_current[i] == ((then->is_current[i] || is_heir[i]) && is_restored));
        if (is_restored ? then->is_withdrawn[i]
                        : is_loser[i] || (model->entered[i] > revision && !then->is_current[i])) {
            note_withdrawal(world, stage, i);
        } else if (is_restored) {
            model->is_withdrawn[i] = false;
        }
    }
    for (size_t i = 0; i < rollback.n_items; i++) {
        model->entered[number_of(world, &rollback.items[i].root)] = world->revision[stage];
    }
    CHECK_THAT(world, !has_all || digest_equal(&model->leader, &then->leader));
    CHECK_THAT(world, how == ROLL_BACK_AND_DELETE_TAGS || count_tags(world, stage) >= n_tags);
    check_deleted_versions(world, stage, &rollback);
    promotion_destroy(&rollback);
    return true;
}

static void withdraw(struct world *world, size_t stage, size_t image)
{
    const struct snapshot before = *now_of(world, stage);
    size_t n_tags = count_tags(world, stage);

    if (release_commit(&world->fixture,
                       release_request_withdrawal(&world->fixture, stages[stage],
                                                  &world->images[image].digest, ""))
            .is_committed) {
        const struct snapshot *model = add_revision(world, stage);

        note_withdrawal(world, stage, image);
        for (size_t i = 0; i < world->n_images; i++) {
            CHECK_THAT(world, model->is_current[i] == (before.is_current[i] && i != image));
        }
        CHECK_THAT(world, count_tags(world, stage) == n_tags);
    }
}

/* check_stage() then finds the same current releases and withdrawals as before. */
static void clean_up(struct world *world)
{
    struct digest before[STAGES][COUNT(channels)];

    for (size_t i = 0; i < STAGES * COUNT(channels); i++) {
        before[i % STAGES][i / STAGES] = image_under(world, i % STAGES, channels[i / STAGES]);
    }
    world->fixture.time_ms += 2 * MONTH_MS;
    seen.removed += retention_run(&world->fixture);
    (void)prune_all(&world->fixture);
    for (size_t i = 0; i < STAGES * COUNT(channels); i++) {
        struct digest after = image_under(world, i % STAGES, channels[i / STAGES]);

        CHECK_THAT(world, digest_equal(&before[i % STAGES][i / STAGES], &after));
    }
}

static void release_and_undo(struct world *world, size_t image)
{
    uint64_t revision = world->revision[TEST];

    if (promote(world, TEST, image, world->images[image].tags) && revision > 0) {
        CHECK_THAT(world, roll_back(world, TEST, revision, (enum release_rollback)pick(world, 2)));
        CHECK_THAT(world, now_of(world, TEST)->is_withdrawn[image]);
    }
}

static void move_channel_and_undo(struct world *world, size_t image)
{
    if (promote(world, TEST, image, world->images[image].tags) &&
        promote(world, TEST, image, channels[pick(world, COUNT(channels))])) {
        (void)roll_back(world, TEST, world->revision[TEST] - 1,
                        (enum release_rollback)pick(world, 2));
    }
}

static void release_twice(struct world *world, size_t image)
{
    if (promote(world, TEST, image, world->images[image].tags)) {
        /* A release that has a successor and keeps a channel is no achieved state. */
        CHECK_THAT(world, !promote(world, TEST, image, world->images[image].tags) ||
                              memcmp(now_of(world, TEST), now_of(world, TEST) - 1,
                                     sizeof(struct snapshot)) == 0);
        CHECK_THAT(world, world->revision[TEST] == release_revision(&world->fixture, "test"));
    }
}

/* The tags, the current releases in their order, and what a lockfile would pin. */
static struct digest served_by(struct world *world, size_t stage)
{
    const struct release_list *list = &world->after;
    struct tag_record record;
    struct catalog_txn txn;
    struct buffer served;
    struct digest hash;
    struct bytes tag;

    buffer_init(&served, SIZE_MAX / 8);
    release_read_list(&world->fixture, stages[stage], 0, &world->after);
    for (size_t i = 0; i < list->n; i++) {
        pack_digest(&served, &list->releases[i].digest);
        pack_text(&served, list->releases[i].version);
        pack_bool(&served, &list->releases[i] == release_list_leader(list));
        pack_bool(&served, &list->releases[i] == release_list_latest(list));
    }
    catalog_read(world->fixture.catalog, &txn);
    TAG_RECORD_FOR_EACH (tag, record, &txn, release_repository(stages[stage])) {
        pack_string(&served, tag);
        pack_digest(&served, &record.digest);
    }
    catalog_read_end(&txn);
    digest_of(DIGEST_SHA256, buffer_view(&served), &hash);
    buffer_release(&served);
    return hash;
}

static bool was_warned(struct world *world, size_t stage)
{
    struct promotion promotion;
    struct catalog_txn txn;
    struct bytes id;
    bool has_warning;

    catalog_read(world->fixture.catalog, &txn);
    assert_int_equal(promotion_of_revision(&txn, text_of("shop"), text_of(stages[stage]),
                                           world->revision[stage], &id),
                     OK);
    assert_int_equal(promotion_load(&txn, id, &promotion), OK);
    catalog_read_end(&txn);
    has_warning = memmem(promotion.gates.data, promotion.gates.size, "\"WAS_", 5) != NULL;
    promotion_destroy(&promotion);
    return has_warning;
}

/* With forward_only, that changes nothing. Without it, the job wins as in version 0.9, but the
 * people are told. */
static void promote_again(struct world *world, const struct job job)
{
    const struct digest *image = &world->images[job.image].digest;
    const struct digest before = served_by(world, job.stage);
    bool has_left = !now_of(world, job.stage)->is_current[job.image];
    bool is_committed = promote(world, job.stage, job.image, job.tags);
    const struct digest after = served_by(world, job.stage);

    seen.went_back += has_left;
    if (world->is_forward_only) {
        CHECK_THAT(world, digest_equal(&before, &after));
    } else if (is_committed && !digest_equal(&before, &after)) {
        char first[TAG_MAX_SIZE + 1];
        struct digest tagged;

        tag_copy(first, bytes_of(job.tags, strcspn(job.tags, "+")));
        tagged = image_under(world, job.stage, first);
        CHECK_THAT(world, digest_equal(&tagged, image) && was_warned(world, job.stage));
    }
}

static void run_job_again(struct world *world)
{
    const struct job job = world->jobs[pick(world, world->n_jobs)];

    if (job.revision == 0) {
        promote_again(world, job);
    } else {
        CHECK_THAT(world, !commit_first(world, release_request_rollback_because(
                                                   &world->fixture, stages[job.stage], job.revision,
                                                   job.how, job.reason))
                               .is_committed);
    }
}

static void take_step(struct world *world)
{
    size_t stage = pick(world, STAGES),
           recent = world->n_images - 1 - pick(world, world->n_images < 6 ? world->n_images : 6);
    uint64_t revision = world->revision[stage];
    char tags[64];

    switch (pick(world, 15)) {
    case 0:
        release_and_undo(world, build(world));
        break;
    case 1:
        release_twice(world, build(world));
        break;
    case 2:
        choose_tags(world, tags);
        (void)promote(world, stage, recent, tags);
        break;
    case 3:
    case 4:
    case 5:
        (void)promote(world, stage, recent, world->images[recent].tags);
        break;
    case 6:
        commit_and_request(world);
        break;
    case 7:
    case 8:
        if (revision > 1) {
            (void)roll_back(world, stage,
                            revision - 1 - pick(world, revision < 6 ? revision - 1 : 5),
                            (enum release_rollback)pick(world, 2));
        }
        break;
    case 9:
        withdraw(world, stage, recent);
        break;
    case 10:
        clean_up(world);
        break;
    case 11:
        move_channel_and_undo(world, build(world));
        break;
    default:
        recent = build(world);
        (void)promote(world, TEST, recent, world->images[recent].tags);
    }
}

static struct world *open_world(unsigned seed, unsigned level)
{
    static const char keeps_few[] = ",\"tags\":{\"keepRevisions\":3}";
    struct world *world = memory_zero(sizeof *world);

    world->random = world->seed = seed;
    release_fixture_open(&world->fixture, level, keeps_few, keeps_few);
    (void)build(world);
    return world;
}

static void end_world(struct world *world)
{
    fixture_end(&world->fixture);
    free(world);
}

static void run_worlds(bool is_forward_only)
{
    memset(&seen, 0, sizeof seen);
    for (unsigned seed = 1; seed <= SEEDS; seed++) {
        struct world *world = open_world(seed, LEVEL_11);

        world->is_forward_only = is_forward_only;
        if (is_forward_only) {
            shop_set_forward_only(&world->fixture, true);
        }
        assert_int_equal(keep_history(&world->fixture, 0, MONTH_MS, MONTH_MS), OK);
        assert_int_equal(put_rule_of(&world->fixture, "test", "test/**", "*", "test",
                                     &(struct retention_rule){.newest = 1}),
                         OK);
        assert_int_equal(put_rule_of(&world->fixture, "prod", "prod/**", "*", "prod",
                                     &(struct retention_rule){.newest = 1}),
                         OK);
        CHECK_THAT(world, promote(world, TEST, 0, world->images[0].tags) &&
                              promote(world, PROD, 0, world->images[0].tags));
        for (world->step = 1; world->step < STEPS; world->step++) {
            take_step(world);
            if (pick(world, is_forward_only ? 1 : 4) == 0) {
                run_job_again(world);
            }
            check_stage(world, TEST);
            check_stage(world, PROD);
        }
        end_world(world);
    }
    assert_true(seen.stopped > SEEDS && seen.rolled_back > SEEDS && seen.deleted_tags > SEEDS &&
                seen.removed > SEEDS && seen.side_by_side > SEEDS && seen.displaced > SEEDS &&
                seen.went_back > SEEDS);
}

static void test_releases__keep_their_invariants(void **)
{
    run_worlds(false);
}

static void test_forward_only__a_repeated_job_changes_nothing(void **)
{
    run_worlds(true);
}

/* --- the migration ---------------------------------------------------------------------------- */

/* What version 0.8 could do: promotions, and rollbacks of tags. */
static struct world *old_history(unsigned seed)
{
    struct world *world = open_world(seed, LEVEL_8);

    for (world->step = 1; world->step < STEPS / 2; world->step++) {
        uint64_t revision = release_revision(&world->fixture, "test");
        size_t image = pick(world, 4) == 0 ? pick(world, world->n_images) : build(world);

        if (revision > 1 && pick(world, 4) == 0) {
            (void)release_commit(&world->fixture,
                                 release_request_rollback(&world->fixture, "test",
                                                          1 + pick(world, revision - 1),
                                                          ROLL_BACK_ONLY_TAGS));
        } else {
            (void)release_promote(&world->fixture, "test", &world->images[image].digest,
                                  world->images[image].tags);
        }
    }
    release_upgrade(&world->fixture);
    return world;
}

/* The records of withdrawals, and the current releases. The caller releases the buffer. */
static struct buffer migrated_state(struct world *world)
{
    struct catalog_txn txn;
    struct buffer state;

    buffer_init(&state, SIZE_MAX / 8);
    release_read_list(&world->fixture, "test", 0, &world->after);
    for (size_t i = 0; i < world->after.n; i++) {
        pack_digest(&state, &world->after.releases[i].digest);
        pack_uint(&state, world->after.releases[i].entered_ms);
    }
    catalog_read(world->fixture.catalog, &txn);
    assert_int_equal(table_count(&txn, TABLE_RELEASE_LISTS), 1);
    seen.rolled_back += table_count(&txn, TABLE_WITHDRAWALS);
    TABLE_FOR_EACH (row, &txn, TABLE_WITHDRAWALS) {
        pack_bin(&state, row.key);
        pack_bin(&state, row.value);
    }
    catalog_read_end(&txn);
    return state;
}

static void test_migration__does_not_depend_on_the_size_of_its_batches(void **)
{
    seen.rolled_back = 0;
    for (unsigned seed = 1; seed <= SEEDS / 4; seed++) {
        struct world *one = old_history(seed), *other = old_history(seed);
        struct buffer small, large;

        /* Each command reads one tag, however many there are. */
        assert_true(release_migrate(&one->fixture, 1) >= count_tags(one, TEST));
        assert_int_equal(release_migrate(&other->fixture, RELEASE_MIGRATION_WORK), 1);
        small = migrated_state(one);
        large = migrated_state(other);
        CHECK_THAT(one, bytes_equal(buffer_view(&small), buffer_view(&large)));
        buffer_release(&small);
        buffer_release(&large);
        end_world(one);
        end_world(other);
    }
    assert_true(seen.rolled_back > SEEDS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_releases__keep_their_invariants),
        cmocka_unit_test(test_forward_only__a_repeated_job_changes_nothing),
        cmocka_unit_test(test_migration__does_not_depend_on_the_size_of_its_batches),
    };

    return cmocka_run_group_tests_name("promotion/releases_random", tests, NULL, NULL);
}
