#include "tests/lib/release_fixture.h"

#include "promotion/migrations/release_migration.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/stage_tags.h"
#include "promotion/record/revisions.h"
#include "promotion/releases/migrations/rollback.h"
#include "promotion/releases/restored_tags.h"
#include "promotion/releases/rollback_preview.h"
#include "store/catalog/migrations/releases_cursor.h"
#include "store/catalog/replay.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

void release_fixture_open(struct catalog_fixture *fixture, unsigned level, const char *test,
                          const char *prod)
{
    char document[2048];

    shop_open_at(fixture, level);
    snprintf(document, sizeof document,
             "{\"pipeline\":\"shop\",\"stages\":["
             "{\"name\":\"dev\",\"repos\":\"dev/shop/*\",\"write\":\"open\"},"
             "{\"name\":\"test\",\"repos\":\"test/shop/*\",\"write\":\"promotion-only\","
             "\"from\":\"dev\"%s},"
             "{\"name\":\"prod\",\"repos\":\"prod/shop/*\",\"write\":\"promotion-only\","
             "\"from\":\"test\"%s}]}",
             test, prod);
    assert_int_equal(shop_pipeline(fixture, "shop", document), OK);
}

struct bytes release_repository(const char *stage)
{
    return text_of(strcmp(stage, "dev") == 0    ? "dev/shop/web"
                   : strcmp(stage, "test") == 0 ? "test/shop/web"
                                                : "prod/shop/web");
}

void release_split_tags(const char *tags, struct promotion_request_item *item)
{
    while (*tags != '\0') {
        size_t size = strcspn(tags, "+");

        assert_true(item->n_tags < PROMOTION_TAGS_MAX);
        item->tags[item->n_tags++] = bytes_of(tags, size);
        tags += size + (tags[size] == '+');
    }
}

struct digest release_push(struct catalog_fixture *fixture, const char *image, const char *tags)
{
    struct promotion_request_item item = {.n_tags = 0};
    struct digest digest = fixture_image(fixture, "dev/shop/web", image, NULL);
    char tag[TAG_MAX_SIZE + 1];

    release_split_tags(tags, &item);
    for (size_t i = 0; i < item.n_tags; i++) {
        tag_copy(tag, item.tags[i]);
        (void)fixture_image(fixture, "dev/shop/web", image, tag);
    }
    return digest;
}

/* Writes the command, which must happen while the request's transaction is open. */
static struct release_result write_request(struct catalog_fixture *fixture, const char *stage,
                                           struct promotion_request *request,
                                           struct buffer *command)
{
    struct release_result result = {.is_committed = false};
    struct command_id id = fixture_id(fixture);
    char memory[PROMOTION_ID_SIZE + 1];
    struct digest hash = digest_of_text("request");

    snprintf(result.name, sizeof result.name, "R%08lluR", (unsigned long long)fixture->ids);
    request->pipeline = text_of("shop");
    request->to = text_of(stage);
    *command = fixture_command();
    command_promotion_create(command, &id, text_of("ci"), shop_id(result.name, memory), request,
                             text_of(""), &hash);
    return result;
}

struct release_result release_send(struct catalog_fixture *fixture, const char *stage,
                                   struct promotion_request *request)
{
    struct buffer command;
    struct release_result result = write_request(fixture, stage, request, &command);

    result.last = shop_result_of(fixture, &command);
    if (result.last.is_repeat) { /* The name is the end of the earlier promotion's id. */
        size_t size = strlen(result.name);

        memcpy(result.name, result.last.ids + PROMOTION_ID_SIZE - size, size);
    }
    return result;
}

struct release_result release_request(struct catalog_fixture *fixture, const char *stage,
                                      const struct digest *image, const char *tags)
{
    struct promotion_request_item item = {
        .source = release_repository(strcmp(stage, "prod") == 0 ? "test" : "dev"), .root = *image};

    release_split_tags(tags, &item);
    return release_send(fixture, stage, &(struct promotion_request){.items = &item, .n_items = 1});
}

struct release_result release_commit(struct catalog_fixture *fixture, struct release_result open)
{
    if (open.name[0] != '\0' && open.last.error == OK) {
        open.last = shop_commit(fixture, open.name);
        open.is_committed = open.last.error == OK && open.last.status == OK && !open.last.is_repeat;
    }
    return open;
}

struct release_result release_promote(struct catalog_fixture *fixture, const char *stage,
                                      const struct digest *image, const char *tags)
{
    return release_commit(fixture, release_request(fixture, stage, image, tags));
}

struct release_result release_request_withdrawal(struct catalog_fixture *fixture, const char *stage,
                                                 const struct digest *image, const char *tags)
{
    struct promotion_request_item item = {.source = release_repository(stage), .root = *image};

    release_split_tags(tags, &item);
    return release_send(fixture, stage,
                        &(struct promotion_request){.kind = KIND_ROLLBACK,
                                                    .items = &item,
                                                    .n_leaving = 1,
                                                    .rollback.hold = ROLLBACK_HOLDS_NONE});
}

/* --- reading ---------------------------------------------------------------------------------- */

struct reading {
    struct catalog_txn txn;
    struct pipeline *pipeline;
    struct environment_part part;
};

/* revision: 0 for now. Returns false if that revision was cut. Call end_reading() in any case. */
static bool begin_reading(struct catalog_fixture *fixture, const char *stage, uint64_t revision,
                          struct reading *out)
{
    catalog_read(fixture->catalog, &out->txn);
    assert_int_equal(policy_load(&out->txn, text_of("shop"), &out->pipeline, NULL), OK);
    out->part = (struct environment_part){.stage = pipeline_stage(out->pipeline, text_of(stage)),
                                          .instant = ENVIRONMENT_NOW,
                                          .only = release_repository(stage)};
    return revision == 0 || environment_of_revision(&out->txn, out->pipeline, out->part.stage,
                                                    revision, &out->part.instant, NULL) == OK;
}

static void end_reading(struct reading *reading)
{
    pipeline_release(reading->pipeline);
    catalog_read_end(&reading->txn);
}

uint64_t release_revision(struct catalog_fixture *fixture, const char *stage)
{
    struct catalog_txn txn;
    uint64_t revision;

    catalog_read(fixture->catalog, &txn);
    revision = promotion_stage_revision(&txn, text_of("shop"), text_of(stage));
    catalog_read_end(&txn);
    return revision;
}

void release_read_list(struct catalog_fixture *fixture, const char *stage, uint64_t revision,
                       struct release_list *out)
{
    struct reading reading;
    struct releases releases;

    assert_true(begin_reading(fixture, stage, revision, &reading));
    releases_open(&reading.txn, reading.part.stage, reading.part.only, &reading.part.instant,
                  &releases);
    *out = releases.list;
    releases_close(&releases);
    end_reading(&reading);
}

enum release_state release_read_state(struct catalog_fixture *fixture, const char *stage,
                                      const struct digest *image)
{
    struct reading reading;
    struct releases releases;
    enum release_state state;

    assert_true(begin_reading(fixture, stage, 0, &reading));
    releases_open(&reading.txn, reading.part.stage, reading.part.only, &ENVIRONMENT_NOW, &releases);
    state = releases_state_of(&releases, image);
    releases_close(&releases);
    end_reading(&reading);
    return state;
}

/* --- rollbacks -------------------------------------------------------------------------------- */

struct preview {
    struct reading reading;
    struct promotion_request_item entering[PROMOTION_ITEMS_MAX], leaving[PROMOTION_ITEMS_MAX];
    size_t n_entering, n_leaving;
    struct rollback_choice choice; /* It has a digest only if a release is named. */
};

static bool covers(struct preview *preview, const struct environment_tag *tag)
{
    struct tag_record now;

    return preview->choice.digest.algorithm == 0 ||
           (catalog_tag(&preview->reading.txn, tag->repository, tag->interval.tag, &now) == OK &&
            digest_equal(&now.digest, &preview->choice.digest));
}

static struct promotion_request_item *item_of(struct preview *preview, const struct digest *digest,
                                              bool is_entering)
{
    struct promotion_request_item *items = is_entering ? preview->entering : preview->leaving;
    size_t *n = is_entering ? &preview->n_entering : &preview->n_leaving;

    for (size_t i = 0; i < *n; i++) {
        if (digest_equal(&items[i].root, digest) &&
            bytes_equal(items[i].source, preview->reading.part.only)) {
            return &items[i];
        }
    }
    assert_true(preview->n_entering + preview->n_leaving < PROMOTION_ITEMS_MAX);
    items[*n] = (struct promotion_request_item){
        .source = preview->reading.part.only, .root = *digest, .keeps_release = !is_entering};
    return &items[(*n)++];
}

static void add_tag(struct promotion_request_item *item, struct bytes tag)
{
    assert_true(item->n_tags < PROMOTION_TAGS_MAX);
    item->tags[item->n_tags++] = tag;
}

static void add_release(void *data, const struct digest *digest, bool is_restored)
{
    item_of(data, digest, is_restored)->keeps_release = false;
}

/* False: a tag's earlier image is gone. */
static bool add_moved_tags(struct preview *preview)
{
    const struct environment_part *part = &preview->reading.part;
    struct environment_tag tag;

    ENVIRONMENT_FOR_EACH (tag, &preview->reading.txn, part) {
        enum rollback_effect effect = rollback_effect_of(
            &preview->reading.txn, part->stage, part->only, tag.interval.tag, &tag.interval);

        if (!covers(preview, &tag)) {
            continue;
        }
        if (effect == ROLLBACK_FAILS) {
            return false;
        }
        if (effect == ROLLBACK_RESTORES) {
            add_tag(item_of(preview, &tag.interval.digest, true), tag.interval.tag);
        }
    }
    return true;
}

static void add_newer_tags(struct preview *preview)
{
    struct environment_part now = preview->reading.part;
    struct environment_tag tag;

    now.instant = ENVIRONMENT_NOW;
    ENVIRONMENT_FOR_EACH (tag, &preview->reading.txn, &now) {
        if (covers(preview, &tag) &&
            !environment_had_tag(&preview->reading.txn, now.only, tag.interval.tag,
                                 &preview->reading.part.instant)) {
            add_tag(item_of(preview, &tag.interval.digest, false), tag.interval.tag);
        }
    }
}

struct release_result release_request_rollback(struct catalog_fixture *fixture, const char *stage,
                                               uint64_t revision, enum release_rollback how)
{
    return release_request_rollback_because(fixture, stage, revision, how, "");
}

struct release_result release_request_rollback_because(struct catalog_fixture *fixture,
                                                       const char *stage, uint64_t revision,
                                                       enum release_rollback how,
                                                       const char *reason)
{
    return release_request_wish(
        fixture, stage, &(struct release_wish){.revision = revision, .how = how, .reason = reason});
}

static enum error add_releases(struct preview *preview)
{
    const struct environment_part *part = &preview->reading.part;
    const struct rollback_choice *choice = &preview->choice;

    if (choice->digest.algorithm != 0) {
        return rollback_find_replaced(&preview->reading.txn, part->stage, part->only,
                                      &part->instant, &choice->digest, choice->is_retag,
                                      add_release, preview, NULL);
    }
    return rollback_find_releases(&preview->reading.txn, part->stage, part->only, &part->instant,
                                  add_release, preview, NULL);
}

/* False: there is no revision to go back to. */
static bool choose_revision(struct preview *preview, const struct release_wish *wish)
{
    struct reading *reading = &preview->reading;

    preview->choice.revision = wish->revision;
    if (wish->release == NULL) {
        return true;
    }
    return rollback_choose(&reading->txn,
                           &(struct rollback_wish){.pipeline = reading->pipeline,
                                                   .stage = reading->part.stage,
                                                   .repository = reading->part.only,
                                                   .release = text_of(wish->release)},
                           &preview->choice, NULL) == OK &&
           preview->choice.outcome == ROLLBACK_POSSIBLE &&
           (preview->choice.is_predicted ||
            environment_of_revision(&reading->txn, reading->pipeline, reading->part.stage,
                                    preview->choice.revision, &reading->part.instant, NULL) == OK);
}

/* False: the preview fails. */
static bool add_repository(struct preview *preview, struct bytes repository,
                           enum release_rollback how)
{
    struct environment_part *part = &preview->reading.part;

    part->only = repository;
    if (preview->choice.is_predicted) {
        add_release(preview, &preview->choice.digest, false);
        preview->leaving[0].release = text_of(preview->choice.name);
        return true;
    }
    if (!add_moved_tags(preview) || (how != ROLL_BACK_ONLY_TAGS && add_releases(preview) != OK)) {
        return false;
    }
    if (how == ROLL_BACK_AND_DELETE_TAGS) {
        add_newer_tags(preview);
    }
    return true;
}

static bool add_repositories(struct preview *preview, const struct release_wish *wish)
{
    struct environment_part all = preview->reading.part;
    struct bytes name = BYTES_NONE;

    all.only = wish->is_whole_stage ? BYTES_NONE : all.only;
    while ((name = environment_next_repository(&preview->reading.txn, &all, name)).size > 0) {
        if (!add_repository(preview, name, wish->how)) {
            return false;
        }
    }
    return true;
}

struct release_result release_request_wish(struct catalog_fixture *fixture, const char *stage,
                                           const struct release_wish *wish)
{
    struct preview *preview = memory_zero(sizeof *preview);
    struct promotion_request request = {
        .kind = KIND_ROLLBACK, .items = preview->entering, .reason = text_of(wish->reason)};
    struct release_result result = {.is_committed = false};
    bool is_possible = begin_reading(fixture, stage, wish->revision, &preview->reading) &&
                       choose_revision(preview, wish) && add_repositories(preview, wish);
    struct buffer command;

    if (wish->how != ROLL_BACK_ONLY_TAGS) {
        request.rollback = (struct rollback_terms){
            .preview_index = fixture->index,
            .revision = preview->choice.revision,
            .hold = wish->is_whole_stage ? ROLLBACK_HOLDS_STAGE : ROLLBACK_HOLDS_REPOSITORY,
            .is_chosen =
                !wish->is_implicit &&
                (catalog_level(&preview->reading.txn) >= LEVEL_12 ||
                 stage_is_forward_only(&preview->reading.txn, preview->reading.part.stage))};
    }
    if (preview->choice.is_predicted) {
        request.rollback = (struct rollback_terms){.hold = ROLLBACK_HOLDS_REPOSITORY};
    }
    request.n_items = preview->n_entering;
    request.n_leaving = preview->n_leaving;
    memcpy(request.items + request.n_items, preview->leaving,
           request.n_leaving * sizeof *request.items);
    if (is_possible && request.n_items + request.n_leaving > 0) {
        result = write_request(fixture, stage, &request, &command);
    }
    end_reading(&preview->reading);
    if (result.name[0] != '\0') {
        result.last = shop_result_of(fixture, &command);
    }
    free(preview);
    return result;
}

/* --- the upgrade ------------------------------------------------------------------------------ */

void release_upgrade(struct catalog_fixture *fixture)
{
    shop_announce(fixture, 1, LEVEL_9);
    shop_announce(fixture, 2, LEVEL_9);
}

size_t release_migrate(struct catalog_fixture *fixture, uint64_t work)
{
    for (size_t n = 0;; n++) {
        struct catalog_txn txn;
        struct buffer command;
        struct command_id id;
        bool is_due;

        catalog_read(fixture->catalog, &txn);
        is_due = catalog_releases_are_due(&txn);
        catalog_read_end(&txn);
        if (!is_due) {
            return n;
        }
        command = fixture_command();
        id = fixture_id(fixture);
        command_releases_migrate_some(&command, &id, text_of("caisson"), work);
        assert_int_equal(fixture_apply(fixture, &command), OK);
    }
}
