#include "promotion/releases/recording.h"

#include "base/digest_set.h"
#include "base/text/words.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/stage_tags.h"
#include "promotion/record/attachment.h"
#include "promotion/record/deleted_versions.h"
#include "promotion/releases/adopting.h"
#include "promotion/releases/list_changes.h"
#include "promotion/releases/release_heads.h"
#include "store/catalog/command.h"
#include "store/catalog/content/unlisted_tags.h"
#include "store/catalog/level.h"
#include "store/catalog/replay.h"

#include <stdio.h>

/* The most moves that are examined for each tag that a rollback moves. */
constexpr unsigned IMPLIED_MOVES_MAX = 256;

/* --- withdrawals ------------------------------------------------------------------------------ */

static void store_state(const struct release_recording *recording, const struct digest *digest,
                        enum withdrawal_state state)
{
    const struct command_context *context = recording->context;
    struct withdrawal withdrawal = {*digest, state, context->stamp_ms, context->index, ""};

    snprintf(withdrawal.promotion, sizeof withdrawal.promotion, BYTES_FMT,
             BYTES_ARG(context->promotion));
    withdrawal_store(context->txn, recording->releases.repository, &withdrawal);
}

static void store_withdrawal(const struct release_recording *recording, const struct digest *digest)
{
    store_state(recording, digest,
                recording->promotion->rollback.hold == ROLLBACK_HOLDS_NONE
                    ? WITHDRAWAL_BY_NAME
                    : WITHDRAWAL_BY_ROLLBACK);
}

/* The evaluation has made sure that this promotion may lift a withdrawal. A rollback gives the
 * image the state that it had at the revision: it may have had a channel while it was withdrawn. */
static void record_entering(struct release_recording *recording, const struct digest *digest)
{
    const struct environment_instant then = {.time_ms = recording->promotion->rollback.restores_ms};
    struct withdrawals *withdrawals = &recording->releases.withdrawals;
    const struct withdrawal now = withdrawals_find(withdrawals, digest, &ENVIRONMENT_NOW);
    struct withdrawal wanted = {.state = WITHDRAWAL_NONE};

    if (then.time_ms != 0) {
        wanted = withdrawals_find(withdrawals, digest, &then);
    }
    if (withdrawal_is_in_force(&wanted)) {
        if (!withdrawal_is_in_force(&now)) {
            store_state(recording, digest, wanted.state);
        }
    } else if (now.state != WITHDRAWAL_NONE && now.state != WITHDRAWAL_LIFTED) {
        store_state(recording, digest, WITHDRAWAL_LIFTED);
    }
}

/* Shorter tags of a release, such as 1.2 on 1.2.4, must be free for the next one. */
static bool is_own_version(const struct releases *releases, const struct promotion_item *item,
                           struct bytes tag)
{
    struct bytes version = releases_version_of(releases, &item->root);

    return stage_tag_is_version(releases->txn, releases->stage, tag) ||
           (releases_role_of(releases, tag, &item->root) == TAG_PLAIN &&
            bytes_equal(release_version_renew(version, tag), tag));
}

static void record_leaving(struct release_recording *recording, const struct promotion_item *item)
{
    struct releases *releases = &recording->releases;

    for (size_t i = 0; i < item->n_tags; i++) {
        if (is_own_version(releases, item, item->tags[i].name)) {
            deleted_version_store(releases->txn, item->target, item->tags[i].name, &item->root);
        }
    }
    if (!item->keeps_release && !recording->has_ledger) {
        store_withdrawal(recording, &item->root);
    }
}

static void record_items(struct release_recording *recording)
{
    const struct promotion *promotion = recording->promotion;

    for (size_t i = 0; i < promotion_size(promotion); i++) {
        const struct promotion_item *item = &promotion->items[i];

        if (!bytes_equal(item->target, recording->releases.repository)) {
            continue;
        }
        if (i >= promotion->n_items) {
            record_leaving(recording, item);
        } else if (!recording->has_ledger) {
            record_entering(recording, &item->root);
        }
    }
}

/* For a rollback without a revision, after its tags have moved. */
static void record_implied(const struct release_recording *recording)
{
    const struct promotion *rollback = recording->promotion;
    uint64_t now_ms = recording->context->stamp_ms;

    for (size_t i = 0; i < rollback->n_items; i++) {
        const struct promotion_item *item = &rollback->items[i];

        for (size_t k = 0;
             k < item->n_tags && bytes_equal(item->target, recording->releases.repository); k++) {
            (void)withdrawals_store_implied(recording->context->txn, item->target,
                                            item->tags[k].name, now_ms, now_ms + 1,
                                            IMPLIED_MOVES_MAX);
        }
    }
}

/* --- the ledger ------------------------------------------------------------------------------- */

/* A tag such as 1.5 is among the tags of its first release, and the channels of later ones. */
static bool is_only_on_withdrawn(struct ledger *ledger, const struct digest *digest,
                                 struct bytes tag)
{
    bool is_withdrawn = false;

    LEDGER_FOR_EACH (release, ledger_of_image, ledger, digest) {
        bool has_tag = words_have(buffer_view(&release->tags), 0, tag);

        if (release->withdrawn_ms == 0 &&
            (has_tag || words_have(buffer_view(&release->channels), 0, tag))) {
            return false;
        }
        is_withdrawn |= has_tag;
    }
    return is_withdrawn;
}

/* An image is withdrawn when all its releases are. Gates and later stages look that up by its
 * digest. is_live: it has a release that is not withdrawn, or enters without one. */
static void record_image(struct release_recording *recording, const struct digest *digest,
                         bool is_live, bool has_new_state)
{
    struct ledger *ledger = &recording->ledger;
    const struct withdrawal now =
        withdrawals_find(&recording->releases.withdrawals, digest, &ENVIRONMENT_NOW);
    bool was_live = now.state == WITHDRAWAL_NONE || now.state == WITHDRAWAL_LIFTED;
    struct bytes tag;

    if (is_live && !was_live) {
        store_state(recording, digest, WITHDRAWAL_LIFTED);
    } else if (!is_live && !withdrawal_is_in_force(&now)) {
        store_withdrawal(recording, digest);
    } else if (!has_new_state) {
        return;
    }
    TAG_OF_FOR_EACH (tag, ledger->txn, ledger->repository, digest) {
        char name[TAG_MAX_SIZE + 1]; /* A write ends what was borrowed from the transaction. */

        tag_copy(name, tag);
        tag = bytes_of_string(name);
        if (!attachment_tag_is(tag) && (!is_live || is_only_on_withdrawn(ledger, digest, tag))) {
            tag_unlist(ledger->txn, ledger->repository, tag);
        } else {
            tag_relist(ledger->txn, ledger->repository, tag);
        }
    }
}

/* A release can take a tag from a withdrawn one of the same image. That tag does not move. */
static void relist_tags(struct ledger *ledger, const struct promotion_item *item)
{
    for (size_t i = 0; i < item->n_tags; i++) {
        struct bytes tag = item->tags[i].name;

        if (tag_is_unlisted(ledger->txn, ledger->repository, tag) &&
            !is_only_on_withdrawn(ledger, &item->root, tag)) {
            tag_relist(ledger->txn, ledger->repository, tag);
        }
    }
}

/* After the tags have moved. */
static void record_ledger(struct release_recording *recording)
{
    const struct promotion *promotion = recording->promotion;
    struct ledger *ledger = &recording->ledger;
    struct digest_set seen = {};

    for (size_t i = 0; i < ledger->n_releases; i++) {
        const struct digest *digest = &ledger->releases[i]->digest;

        if (ledger->releases[i]->has_new_state && digest_set_add(&seen, digest)) {
            record_image(recording, digest, ledger_image_is_live(ledger, digest), true);
        }
    }
    for (size_t i = 0; i < promotion_size(promotion); i++) {
        const struct promotion_item *item = &promotion->items[i];

        if (!bytes_equal(item->target, ledger->repository)) {
            continue;
        }
        if ((i < promotion->n_items || !item->keeps_release) &&
            digest_set_add(&seen, &item->root)) {
            record_image(recording, &item->root, i < promotion->n_items, false);
        }
        if (i < promotion->n_items) {
            relist_tags(ledger, item);
        }
    }
    digest_set_release(&seen);
    /* A list also records that its tag has moved, even if only its head has changed. */
    for (size_t i = 0; i < ledger->n_channels; i++) {
        ledger->channels[i]->is_changed |= ledger->channels[i]->n > 0;
        ledger_note_head(ledger, ledger->channels[i]);
    }
}

/* --- the list --------------------------------------------------------------------------------- */

/* The only release that entered at this time; NULL if there are none or several. */
static const struct release *only_entered_at(const struct release_list *list, uint64_t time_ms)
{
    const struct release *found = NULL;

    for (size_t i = 0; i < list->n; i++) {
        if (list->releases[i].entered_ms == time_ms) {
            if (found != NULL) {
                return NULL;
            }
            found = &list->releases[i];
        }
    }
    return found;
}

/* before: the release that the last change brought. A more precise version is no second one. */
static bool follows_up(const struct release *before, const struct release *now)
{
    struct bytes old = bytes_of_string(before->version), new;

    if (now == NULL || !digest_equal(&before->digest, &now->digest)) {
        return false;
    }
    new = bytes_of_string(now->version);
    return bytes_equal(release_version_renew(new, old), new);
}

static void advance(struct release_recording *recording)
{
    const struct command_context *context = recording->context;
    struct releases *releases = &recording->releases;
    const struct release *last = NULL;
    struct release before = {.entered_ms = 0};
    struct list_change change;

    if (promotion_is(recording->promotion, KIND_AUTOMATIC) &&
        list_change_find(context->txn, releases->repository, &ENVIRONMENT_NOW, &change)) {
        last = only_entered_at(&releases->list, change.time_ms);
        before = last != NULL ? *last : before;
    }
    recording->has_changed =
        recording->has_ledger ? release_heads_advance(releases, &recording->ledger,
                                                      recording->promotion, context->stamp_ms)
                              : releases_advance(releases, recording->promotion, context->stamp_ms);
    recording->has_changed &= releases->stage->is_promotion_only;
    recording->is_follow_up =
        last != NULL && follows_up(&before, only_entered_at(&releases->list, context->stamp_ms));
}

void release_recording_begin(const struct command_context *context, const struct stage *stage,
                             const struct promotion *promotion, struct bytes repository,
                             struct release_recording *out)
{
    bool is_import = promotion_is(promotion, KIND_IMPORT);

    out->is_active = !replays_below(context->txn, LEVEL_9) && !promotion_is(promotion, KIND_SYNC);
    if (!out->is_active) {
        return;
    }
    out->context = context;
    out->promotion = promotion;
    out->has_changed = out->is_follow_up = false;
    if (stage->is_promotion_only) {
        releases_open(context->txn, stage, repository, &ENVIRONMENT_NOW, &out->releases);
    } else {
        releases_open_empty(context->txn, stage, repository, &ENVIRONMENT_NOW, &out->releases);
    }
    out->has_ledger = catalog_level(context->txn) >= LEVEL_12;
    if (out->has_ledger) {
        (is_import ? ledger_open_stored : ledger_open)(context->txn, stage, repository,
                                                       context->stamp_ms, &out->ledger);
    }
    record_items(out);
    if ((stage->is_promotion_only || out->has_ledger) && !is_import) {
        advance(out);
    }
}

/* Imported tags have dates, and enter their lines in that order. Those may lie before an earlier
 * import, whose list is therefore not continued. */
static void read_import(struct release_recording *recording)
{
    struct releases *releases = &recording->releases;
    struct ledger *ledger = &recording->ledger;

    recording->has_changed = true;
    if (!recording->has_ledger) {
        releases_open(releases->txn, releases->stage, releases->repository, &ENVIRONMENT_NOW,
                      releases);
        return;
    }
    releases_open_replayed(releases->txn, releases->stage, releases->repository, releases);
    ledger_import(ledger);
    release_heads_copy(releases, ledger);
}

void release_recording_end(struct release_recording *recording)
{
    const struct promotion *promotion = recording->promotion;
    struct releases *releases = &recording->releases;

    if (!recording->is_active) {
        return;
    }
    if (recording->has_ledger) {
        record_ledger(recording);
    } else if (promotion_is(promotion, KIND_ROLLBACK) && promotion->rollback.restores_ms == 0) {
        record_implied(recording);
    }
    releases_close(releases); /* It must read the new withdrawals. */
    if (promotion_is(promotion, KIND_IMPORT)) {
        read_import(recording);
    }
    if (recording->has_ledger) {
        ledger_store(&recording->ledger);
        ledger_close(&recording->ledger);
    }
    if (recording->has_changed) {
        releases_verify(releases);
        list_change_store(recording->context, releases->repository, &releases->list,
                          promotion->rollback.preview_index, recording->is_follow_up);
    }
    releases_close(releases);
}
