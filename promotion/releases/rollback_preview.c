#include "promotion/releases/rollback_preview.h"

#include "base/digest_set.h"
#include "base/memory.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/stage_tags.h"
#include "promotion/record/attachment.h"
#include "promotion/record/deleted_versions.h"
#include "promotion/record/item_tags.h"
#include "promotion/record/notes.h"
#include "promotion/record/revisions.h"
#include "promotion/releases/adopting.h"
#include "promotion/releases/identity.h"
#include "promotion/releases/list_changes.h"
#include "promotion/releases/migrations/rollback.h"
#include "promotion/releases/migrations/rollback_choice.h"
#include "promotion/releases/releases.h"
#include "promotion/releases/rollback_plan.h"
#include "promotion/releases/withdrawing.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/unlisted_tags.h"
#include "store/catalog/level.h"

#include <stdlib.h>
#include <string.h>

#define AT(ms) (&(const struct environment_instant){.time_ms = (ms)})

/* --- the last change -------------------------------------------------------------------------- */

/* A follow-up brought further tags of the release before it, and counts as one change with that. */
static void skip_follow_ups(struct catalog_txn *txn, struct bytes repository,
                            struct list_change *change)
{
    struct list_change before;

    while (change->is_follow_up &&
           list_change_find(txn, repository, AT(change->previous_ms), &before)) {
        *change = before;
    }
}

/* When the change began that the item is part of. 0: it brought attachments, or the same again. */
static uint64_t change_began_ms(struct catalog_txn *txn, const struct promotion *promotion,
                                const struct promotion_item *item)
{
    bool has_changed = promotion->n_leaving > 0;
    struct list_change change;

    if (list_change_find(txn, item->target, AT(promotion->committed_ms), &change) &&
        change.time_ms == promotion->committed_ms) {
        skip_follow_ups(txn, item->target, &change);
        return change.time_ms;
    }
    /* No list is stored in a stage that accepts pushes, or below LEVEL_9. */
    for (size_t i = 0; i < item->n_tags; i++) {
        has_changed |= !digest_equal(&item->tags[i].expect, &item->root);
    }
    return has_changed ? promotion->committed_ms : 0;
}

/* 0: there is no change. */
static uint64_t last_change_ms(struct catalog_txn *txn, const struct rollback_wish *wish)
{
    struct bytes pipeline = bytes_of_string(wish->pipeline->name), id;
    struct bytes stage = bytes_of_string(wish->stage->name);
    uint64_t revision = UINT64_MAX, first_ms = 0;
    struct promotion promotion;
    struct list_change change;

    if (wish->stage->is_promotion_only &&
        list_change_find(txn, wish->repository, &wish->seen, &change) &&
        change.promotion.size > 0) {
        skip_follow_ups(txn, wish->repository, &change);
        return change.time_ms;
    }
    while (first_ms == 0 &&
           (revision = promotion_revision_before(txn, pipeline, stage, revision)) > 0) {
        if (promotion_of_revision(txn, pipeline, stage, revision, &id) != OK ||
            promotion_load(txn, id, &promotion) != OK) {
            continue;
        }
        for (size_t i = 0; i < promotion_size(&promotion); i++) {
            const struct promotion_item *item = &promotion.items[i];

            if (environment_has_reached(&wish->seen, promotion.committed_ms,
                                        promotion.commit_index) &&
                (wish->repository.size == 0 || bytes_equal(wish->repository, item->target)) &&
                wish->is_visible(wish->access, item)) {
                uint64_t ms = change_began_ms(txn, &promotion, item);

                first_ms = ms != 0 && (first_ms == 0 || ms < first_ms) ? ms : first_ms;
            }
        }
        promotion_destroy(&promotion);
    }
    return first_ms;
}

/* --- what came after a revision --------------------------------------------------------------- */

/* Could a rollback withdraw the image? One that was pushed is left alone. */
static bool came_by_promotion(const struct ledger *ledger, const struct digest *digest)
{
    struct manifest_record manifest;

    return catalog_manifest(ledger->txn, ledger->repository, digest, &manifest) == OK &&
           stage_ever_had(ledger->txn,
                          &(struct promotion_item){.target = ledger->repository, .root = *digest});
}

/* Visits once each image with a release that entered after the time, unless `seen` has it. */
static void visit_entered(struct ledger *ledger, uint64_t since_ms, struct digest_set *seen,
                          rollback_visit visit, void *data)
{
    for (const struct ledger_release *release = ledger_last(ledger, NULL);
         release != NULL && ledger_entered_ms(release) > since_ms;
         release = ledger_last(ledger, release)) {
        if (release->withdrawn_ms == 0 && came_by_promotion(ledger, &release->digest) &&
            digest_set_add(seen, &release->digest)) {
            visit(data, &release->digest, false);
        }
    }
}

static bool is_same_release(const struct releases *then, const struct releases *now,
                            const struct release *old)
{
    const struct release *new = release_list_find(&now->list, &old->digest);

    return new != NULL && new->has_successor == old->has_successor &&
           strcmp(new->version, old->version) == 0 &&
           (old == release_list_leader(&then->list)) == (new == release_list_leader(&now->list));
}

/* Has the image got a further release since? */
static bool was_renamed(struct ledger *ledger, const struct digest *digest, uint64_t since_ms)
{
    LEDGER_FOR_EACH (release, ledger_of_image, ledger, digest) {
        if (release->withdrawn_ms == 0 || ledger_entered_ms(release) <= since_ms) {
            return ledger_entered_ms(release) > since_ms || release->withdrawn_ms > since_ms;
        }
    }
    return false;
}

static void count_visit(void *data, const struct digest *, bool)
{
    ++*(size_t *)data;
}

enum error rollback_find_releases(struct catalog_txn *txn, const struct stage *stage,
                                  struct bytes repository,
                                  const struct environment_instant *instant, rollback_visit visit,
                                  void *data, struct reason *why)
{
    struct digest_set seen = {}, unseen = {};
    size_t n_left = 0, n_entered = 0;
    struct releases *then, *now;
    struct ledger ledger;
    uint64_t since_ms = instant->is_now ? UINT64_MAX : instant->time_ms;
    bool leaves_none;

    if (catalog_level(txn) < LEVEL_12) {
        return level_11_find_releases(txn, stage, repository, instant, visit, data, why);
    }
    then = memory_alloc(sizeof *then);
    now = memory_alloc(sizeof *now);
    releases_open(txn, stage, repository, instant, then);
    releases_open(txn, stage, repository, &ENVIRONMENT_NOW, now);
    ledger_open(txn, stage, repository, 0, &ledger);
    visit_entered(&ledger, since_ms, &unseen, count_visit, &n_entered);
    for (const struct release *old = then->list.releases; old < then->list.releases + then->list.n;
         old++) {
        struct manifest_record manifest;

        (void)digest_set_add(&seen, &old->digest);
        n_left += catalog_manifest(txn, repository, &old->digest, &manifest) == OK;
        if (came_by_promotion(&ledger, &old->digest) &&
            (!is_same_release(then, now, old) || was_renamed(&ledger, &old->digest, since_ms)) &&
            (n_entered > 0 || stage->is_promotion_only ||
             releases_state_of(now, &old->digest) == RELEASE_WITHDRAWN) &&
            (image_has_tag(txn, repository, &old->digest) ||
             releases_state_of(now, &old->digest) == RELEASE_WITHDRAWN ||
             release_list_channel_of(&then->list, &old->digest) != NULL)) {
            visit(data, &old->digest, true);
        }
    }
    visit_entered(&ledger, since_ms, &seen, visit, data);
    leaves_none = n_left == 0 && then->list.n > 0 && n_entered > 0;
    digest_set_release(&seen);
    digest_set_release(&unseen);
    ledger_close(&ledger);
    releases_close(then);
    releases_close(now);
    free(then);
    free(now);
    return !leaves_none ? OK
                        : fail(why, ERROR_MANIFEST_UNKNOWN,
                               BYTES_FMT
                               " cannot be rolled back, because its releases of that time were "
                               "deleted (see the stage's keep_revisions): choose a later revision, "
                               "or roll back other images one by one (--repository)",
                               BYTES_ARG(repository));
}

/* --- predicting ------------------------------------------------------------------------------- */

struct leaving {
    struct promotion *rollback;
    struct bytes repository;
};

static void add_leaving(void *data, const struct digest *digest, bool)
{
    const struct leaving *leaving = data;

    (void)promotion_add_item(leaving->rollback, leaving->repository, digest, true);
}

/* The last promotion may only have moved a channel to a release that had entered before. */
static void add_last_change(struct catalog_txn *txn, const struct stage *stage, uint64_t since_ms,
                            struct leaving *leaving)
{
    struct releases *now = memory_alloc(sizeof *now);
    struct digest_set seen = {};
    struct ledger ledger;

    releases_open(txn, stage, leaving->repository, &ENVIRONMENT_NOW, now);
    ledger_open(txn, stage, leaving->repository, 0, &ledger);
    visit_entered(&ledger, since_ms, &seen, add_leaving, leaving);
    for (size_t i = 0; i < now->list.n_channels; i++) {
        (void)ledger_channel(&ledger, bytes_of_string(now->list.channels[i].tag));
    }
    for (size_t i = 0; i < now->list.n; i++) {
        const struct digest *digest = &now->list.releases[i].digest;
        const struct ledger_release *release = ledger_of_image(&ledger, digest, NULL);

        if (release != NULL && release->withdrawn_ms == 0 && release->joined_ms > since_ms &&
            came_by_promotion(&ledger, digest) && digest_set_add(&seen, digest)) {
            add_leaving(leaving, digest, false);
        }
    }
    digest_set_release(&seen);
    ledger_close(&ledger);
    releases_close(now);
    free(now);
}

bool rollback_predict(struct catalog_txn *txn, const struct rollback_wish *wish,
                      const struct rollback_choice *choice, struct bytes repository,
                      uint64_t since_ms, struct promotion *out)
{
    struct bytes name = bytes_of_string(choice->name);
    struct promotion_item *item;
    struct reason why;

    promotion_init(out, 0);
    out->pipeline = bytes_of_string(wish->pipeline->name);
    out->to = bytes_of_string(wish->stage->name);
    out->kind = bytes_of_string(promotion_kind_name(KIND_ROLLBACK));
    if (name.size > 0) {
        item = promotion_add_item(out, repository, &choice->digest, true);
        item_add_note(out, item, tag_is_valid(name) ? NOTE_NAME : NOTE_IMAGE,
                      tag_is_valid(name) ? name : BYTES_NONE);
    } else {
        out->rollback.restores_ms = since_ms;
        add_last_change(txn, wish->stage, since_ms, &(struct leaving){out, repository});
    }
    return rollback_plan_follow(txn, wish->stage, out, &why) == OK;
}

/* --- a named release -------------------------------------------------------------------------- */

struct bytes rollback_wish_tag(const struct rollback_wish *wish)
{
    return bytes_find(wish->release, ':') < 0 ? wish->release : BYTES_NONE;
}

static bool names(const struct rollback_wish *wish, struct bytes tag, const struct digest *digest)
{
    char text[DIGEST_TEXT_MAX];

    digest_format(digest, text);
    return rollback_wish_tag(wish).size > 0
               ? bytes_equal(tag, wish->release)
               : bytes_starts_with(bytes_of_string(text), wish->release);
}

bool rollback_find_image(struct catalog_txn *txn, const struct rollback_wish *wish,
                         struct digest *digest, uint64_t *named_ms)
{
    struct tag_interval interval;
    size_t n = 0;

    INTERVAL_FOR_EACH (interval, txn, wish->repository, rollback_wish_tag(wish)) {
        if (!attachment_tag_is(interval.tag) && !digest_equal(&interval.digest, digest) &&
            names(wish, interval.tag, &interval.digest)) {
            *digest = interval.digest;
            *named_ms = interval.from_ms;
            n++;
        }
    }
    return n > 1;
}

enum error rollback_check_digest(struct catalog_txn *txn, const struct rollback_wish *wish,
                                 bool is_several, bool is_known, struct reason *why)
{
    struct manifest_record manifest;
    struct digest digest;

    if (rollback_wish_tag(wish).size == 0 &&
        (is_several || (!is_known && digest_parse(wish->release, &digest) == OK &&
                        catalog_manifest(txn, wish->repository, &digest, &manifest) == OK))) {
        return fail(why, ERROR_INVALID, "this digest %s: specify the release by its tag",
                    is_several ? "fits several releases"
                               : "names a platform, an attachment or an image that had no tag");
    }
    return OK;
}

/* An earlier withdrawal may have left tags in the list. */
static bool has_listed_tag(struct catalog_txn *txn, const struct promotion_item *item)
{
    struct bytes tag;

    TAG_OF_FOR_EACH (tag, txn, item->target, &item->root) {
        if (!attachment_tag_is(tag) && !tag_is_unlisted(txn, item->target, tag)) {
            return true;
        }
    }
    return false;
}

/* is_live: the named release is not withdrawn yet. */
static enum rollback_outcome judge_plan(struct catalog_txn *txn, const struct rollback_wish *wish,
                                        bool is_live, struct rollback_choice *choice)
{
    enum rollback_outcome outcome = ROLLBACK_FIRST;
    struct manifest_record manifest;
    struct promotion plan;

    if (catalog_manifest(txn, wish->repository, &choice->digest, &manifest) != OK) {
        return is_live ? ROLLBACK_REPLACED : ROLLBACK_WITHDRAWN;
    }
    if (rollback_predict(txn, wish, choice, wish->repository, 0, &plan)) {
        const struct promotion_item *named = &plan.items[plan.n_items];

        while (!digest_equal(&named->root, &choice->digest)) {
            named++;
        }
        choice->is_retag = named->keeps_release;
        outcome = is_live || promotion_size(&plan) > 1 ||
                          (!named->keeps_release && has_listed_tag(txn, named))
                      ? ROLLBACK_POSSIBLE
                      : ROLLBACK_WITHDRAWN;
    }
    promotion_destroy(&plan);
    return outcome;
}

/* A tag that is no name stands for all releases of its image. */
static enum error choose_image(struct ledger *ledger, const struct rollback_wish *wish,
                               struct rollback_choice *out, uint64_t *began_ms, struct reason *why)
{
    struct bytes tag = rollback_wish_tag(wish);
    uint64_t named_ms;
    bool is_several = rollback_find_image(ledger->txn, wish, &out->digest, &named_ms);
    bool is_known = out->digest.algorithm != 0;

    if (rollback_check_digest(ledger->txn, wish, is_several, is_known, why) != OK) {
        return ERROR_INVALID;
    }
    if (!is_known || ledger_adopt_image(ledger, &out->digest) == NULL) {
        out->outcome = tag.size > 0 && deleted_version_find(ledger->txn, wish->repository, tag,
                                                            &(struct digest){})
                           ? ROLLBACK_WITHDRAWN
                           : ROLLBACK_ABSENT;
        return OK;
    }
    if (tag.size > 0 && stage_is_forward_only(ledger->txn, wish->stage) &&
        (is_several || identity_is_channel(ledger, tag))) {
        out->outcome = ROLLBACK_MOVING_TAG;
        return OK;
    }
    LEDGER_FOR_EACH (release, ledger_of_image, ledger, &out->digest) {
        *began_ms = ledger_entered_ms(release);
    }
    digest_format(&out->digest, out->name);
    out->outcome = judge_plan(ledger->txn, wish, ledger_image_is_live(ledger, &out->digest), out);
    return OK;
}

/* A job may roll back a service whose first promotion has failed, but not a mistyped one. */
static bool is_in_pipeline(struct catalog_txn *txn, const struct rollback_wish *wish)
{
    struct buffer name;
    bool is_found = false;

    buffer_init(&name, NAME_MAX_SIZE);
    for (const struct stage *stage = wish->stage; stage != NULL && !is_found; stage = stage->from) {
        buffer_clear(&name);
        is_found = stage->n_also_from > 0 ||
                   (repository_pattern_map(&wish->stage->repos, &stage->repos, wish->repository,
                                           &name, NULL) == OK &&
                    catalog_repository_exists(txn, buffer_view(&name)) == OK);
    }
    buffer_release(&name);
    return is_found;
}

static enum error choose_named(struct catalog_txn *txn, const struct rollback_wish *wish,
                               struct rollback_choice *out, uint64_t *began_ms, struct reason *why)
{
    struct bytes tag = rollback_wish_tag(wish);
    const struct ledger_release *release = NULL;
    enum error error = OK;
    struct ledger ledger;

    ledger_open(txn, wish->stage, wish->repository, 0, &ledger);
    if (tag.size > 0 && !identity_is_channel(&ledger, tag)) {
        release = withdrawing_find_named(&ledger, tag);
    }
    if (release != NULL) {
        out->digest = release->digest;
        tag_copy(out->name, tag);
        *began_ms = ledger_entered_ms(withdrawing_find_first(&ledger, tag));
        out->outcome = judge_plan(txn, wish, release->withdrawn_ms == 0, out);
    } else {
        error = choose_image(&ledger, wish, out, began_ms, why);
    }
    ledger_close(&ledger);
    if (error == OK && out->outcome == ROLLBACK_ABSENT && !is_in_pipeline(txn, wish)) {
        error = fail(why, ERROR_NOT_FOUND,
                     "neither stage %s nor an earlier one has the service " BYTES_FMT
                     ": see caisson stage show %s",
                     wish->stage->name, BYTES_ARG(wish->repository), wish->stage->name);
    }
    out->is_predicted = out->outcome == ROLLBACK_POSSIBLE;
    *began_ms = out->is_predicted ? *began_ms : 0;
    return error;
}

/* --- the choice ------------------------------------------------------------------------------- */

/* After a rollback, going back would undo it. That takes the lists of its revision. */
static void judge_last_change(struct catalog_txn *txn, const struct rollback_wish *wish,
                              uint64_t began_ms, struct rollback_choice *out)
{
    enum promotion_kind kind;
    struct promotion plan;
    struct bytes id;

    out->is_predicted = promotion_of_revision(txn, bytes_of_string(wish->pipeline->name),
                                              bytes_of_string(wish->stage->name), out->revision + 1,
                                              &id) == OK &&
                        promotion_read_kind(txn, id, &kind) == OK && kind != KIND_ROLLBACK;
    if (!out->is_predicted || wish->repository.size == 0) {
        return;
    }
    if (!rollback_predict(txn, wish, out, wish->repository, began_ms - 1, &plan)) {
        *out = (struct rollback_choice){.outcome = ROLLBACK_FIRST};
    }
    promotion_destroy(&plan);
}

enum error rollback_choose(struct catalog_txn *txn, const struct rollback_wish *wish,
                           struct rollback_choice *out, struct reason *why)
{
    bool has_ledger = catalog_level(txn) >= LEVEL_12;
    enum error error = OK;
    uint64_t began_ms = 0;

    *out = (struct rollback_choice){.outcome = ROLLBACK_POSSIBLE, .revision = wish->revision};
    if (wish->release.size > 0) {
        error = (has_ledger ? choose_named : level_11_choose_named)(txn, wish, out, &began_ms, why);
    } else if (wish->revision == 0) {
        began_ms = last_change_ms(txn, wish);
    }
    if (began_ms != 0) {
        out->revision = environment_revision(txn, wish->pipeline, wish->stage, AT(began_ms - 1));
    }
    if (out->is_predicted) {
        out->revision = out->revision != ENVIRONMENT_REVISION_UNKNOWN ? out->revision : 0;
    } else if (out->outcome == ROLLBACK_POSSIBLE && out->revision == 0) {
        out->outcome = ROLLBACK_FIRST;
    } else if (began_ms != 0 && out->revision == ENVIRONMENT_REVISION_UNKNOWN) {
        return fail(why, ERROR_NOT_FOUND,
                    "the revision before that change was removed from the history: choose one "
                    "from caisson stage history with --to-revision");
    } else if (began_ms != 0 && has_ledger) {
        judge_last_change(txn, wish, began_ms, out);
    }
    return error;
}

/* --- other promotions ------------------------------------------------------------------------- */

bool rollback_wish_awaits(struct catalog_txn *txn, const struct rollback_wish *wish,
                          const struct promotion *open)
{
    struct tag_record source;

    for (size_t i = 0; i < open->n_items && !promotion_is(open, KIND_ROLLBACK); i++) {
        const struct promotion_item *item = &open->items[i];

        if (bytes_equal(item->target, wish->repository) && item->n_tags > 0 &&
            (names(wish, BYTES_NONE, &item->root) || item_tag(item, wish->release) != NULL ||
             (catalog_tag(txn, item->source, rollback_wish_tag(wish), &source) == OK &&
              digest_equal(&source.digest, &item->root)))) {
            return true;
        }
    }
    return false;
}

struct traces {
    bool has_release;               /* It undid the named release. */
    bool deletes_tags, keeps_newer; /* keeps_newer: it left a tag that --delete-tags deletes. */
};

static void read_traces(struct catalog_txn *txn, const struct rollback_wish *wish,
                        const struct promotion *rollback, size_t index, struct traces *out)
{
    const struct promotion_item *item = &rollback->items[index];
    const struct environment_instant *then = AT(rollback->rollback.restores_ms);
    bool is_leaving = index >= rollback->n_items;
    struct tag_interval interval;

    out->has_release |= words_have(item->notes, NOTE_NAME, wish->release);
    out->deletes_tags |= is_leaving && item->n_tags > 0;
    INTERVAL_FOR_EACH (interval, txn, item->target, BYTES_NONE) {
        if (digest_equal(&interval.digest, &item->root) && !attachment_tag_is(interval.tag) &&
            environment_is_at(&interval, AT(rollback->created_ms))) {
            bool is_newer = (is_leaving || then->time_ms != 0) &&
                            !environment_had_tag(txn, item->target, interval.tag, then);

            out->has_release |= (is_leaving || is_newer) && names(wish, interval.tag, &item->root);
            out->keeps_newer |= is_newer;
        }
    }
}

bool rollback_wish_led_to(struct catalog_txn *txn, const struct rollback_wish *wish,
                          const struct promotion *earlier)
{
    const struct rollback_terms *terms = &earlier->rollback;
    struct traces traces = {.has_release = false};

    if (!promotion_is(earlier, KIND_ROLLBACK) ||
        !bytes_equal_string(earlier->pipeline, wish->pipeline->name) ||
        !bytes_equal_string(earlier->to, wish->stage->name) ||
        (wish->revision != 0 ? wish->revision != terms->revision : terms->is_chosen) ||
        (terms->hold == ROLLBACK_HOLDS_STAGE) != (wish->repository.size == 0) ||
        (terms->hold == ROLLBACK_HOLDS_NONE && wish->release.size == 0) ||
        (wish->repository.size > 0 && !bytes_equal(earlier->items[0].target, wish->repository))) {
        return false;
    }
    for (size_t i = 0; i < promotion_size(earlier); i++) {
        read_traces(txn, wish, earlier, i, &traces);
    }
    return (wish->release.size == 0 || traces.has_release) &&
           (wish->deletes_tags ? traces.deletes_tags || !traces.keeps_newer : !traces.deletes_tags);
}
