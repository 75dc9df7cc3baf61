#include "promotion/releases/withdrawing.h"

#include "base/memory.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/stage_tags.h"
#include "promotion/record/attachment.h"
#include "promotion/record/notes.h"
#include "promotion/releases/adopting.h"
#include "promotion/releases/identity.h"
#include "promotion/releases/quarantined.h"
#include "promotion/releases/release_name.h"
#include "promotion/releases/releases.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/leases.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/level.h"
#include "store/catalog/stamps.h"
#include "store/catalog/untagged_lifetime.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

constexpr unsigned OWN_TAGS_MAX = 1000; /* The most tags that are read for one image. */

struct run {
    struct ledger *ledger;
    const struct promotion *rollback;
    uint64_t requested_ms, revision_ms; /* revision_ms is 0 if it names no revision. */
    enum error error;
    struct reason *why;
};

/* --- names ------------------------------------------------------------------------------------ */

struct marked_name {
    char text[TAG_MAX_SIZE + 2];
    struct bytes variant;
};

static struct marked_name marked_name_of(struct bytes tag)
{
    const struct release_name name = release_name_read(tag);
    struct marked_name marked = {.variant = name.variant};

    snprintf(marked.text, sizeof marked.text, "%c%s", name.kind, name.text);
    return marked;
}

/* 1.5.0 stands for its variants too, but 1.5.0-debug only for itself. */
static bool fits(const struct marked_name *name, const struct ledger_release *release)
{
    return name->variant.size == 0 || bytes_equal_string(name->variant, release->variant);
}

static struct ledger_release *find_named(struct ledger *ledger, struct bytes tag, bool wants_first)
{
    const struct marked_name name = marked_name_of(tag);
    struct ledger_release *found = NULL;
    struct tag_interval interval;

    INTERVAL_FOR_EACH_BACK (interval, ledger->txn, ledger->repository, tag, 1) {
        if (ledger_named(ledger, bytes_of_string(name.text), NULL) == NULL &&
            !identity_is_channel(ledger, tag)) {
            (void)ledger_adopt(ledger, &interval);
        }
    }
    LEDGER_FOR_EACH (release, ledger_named, ledger, bytes_of_string(name.text)) {
        bool is_exact = bytes_equal_string(name.variant, release->variant);

        if (fits(&name, release) &&
            (found == NULL ||
             (is_exact && (wants_first || found->variant[0] != release->variant[0])))) {
            found = release;
        }
    }
    return found;
}

struct ledger_release *withdrawing_find_named(struct ledger *ledger, struct bytes tag)
{
    return find_named(ledger, tag, false);
}

struct ledger_release *withdrawing_find_first(struct ledger *ledger, struct bytes tag)
{
    return find_named(ledger, tag, true);
}

/* --- withdrawing ------------------------------------------------------------------------------ */

/* Reads the channels on which the release may be. Some were tags before the ledger was. */
static void read_channels(struct ledger *ledger, const struct ledger_release *release)
{
    char names[WORDS_SIZE_MAX];
    struct bytes tag;
    size_t n = 0;

    /* Reading a channel can add to the release's own list. */
    snprintf(names, sizeof names, BYTES_FMT, BYTES_ARG(buffer_view(&release->channels)));
    WORD_FOR_EACH (name, bytes_of_string(names)) {
        (void)ledger_channel(ledger, name);
    }
    TAG_OF_FOR_EACH (tag, ledger->txn, ledger->repository, &release->digest) {
        if (n++ == OWN_TAGS_MAX) {
            break;
        }
        if (!attachment_tag_is(tag) && !identity_has_tag(release, tag) &&
            (identity_is_channel(ledger, tag) ||
             (!tag_is_exact(tag) &&
              tag_has_moved(ledger->txn, ledger->repository, tag, &release->digest)))) {
            (void)ledger_channel(ledger, tag);
        }
    }
}

static void mark(const struct run *run, struct ledger_release *release)
{
    read_channels(run->ledger, release);
    release->has_new_state = true; /* Also for an earlier withdrawal, whose tags may be listed. */
    if (release->withdrawn_ms == 0) {
        release->withdrawn_ms = run->ledger->now_ms;
        snprintf(release->withdrawn_by, sizeof release->withdrawn_by, BYTES_FMT,
                 BYTES_ARG(run->rollback->id));
        release->is_changed = true;
    }
}

/* Its variants go with it, and so does a rebuild of its commit that came without its version. */
static void withdraw(const struct run *run, struct ledger_release *release)
{
    mark(run, release);
    WORD_FOR_EACH (name, buffer_view(&release->names)) {
        if (release->variant[0] != '\0' ||
            (name.data[0] != NAME_VERSION && name.data[0] != NAME_COMMIT)) {
            continue;
        }
        LEDGER_FOR_EACH (other, ledger_named, run->ledger, name) {
            bool is_rebuild = other->id > release->id && identity_has_kind(release, NAME_VERSION) &&
                              !identity_has_kind(other, NAME_VERSION);

            if ((other->variant[0] != '\0' || is_rebuild) && other->withdrawn_ms == 0 &&
                identity_has_kind(other, (char)name.data[0])) {
                mark(run, other);
            }
        }
    }
}

/* A label counts only for the image that was named, because unrelated images may inherit it. */
static void withdraw_named(const struct run *run, const struct promotion_item *item,
                           struct bytes tag)
{
    const struct marked_name name = marked_name_of(tag);

    (void)withdrawing_find_named(run->ledger, tag);
    LEDGER_FOR_EACH (release, ledger_named, run->ledger, bytes_of_string(name.text)) {
        if (fits(&name, release) && (identity_has_kind(release, name.text[0]) ||
                                     digest_equal(&release->digest, &item->root))) {
            withdraw(run, release);
        }
    }
}

static bool is_undone(const struct run *run, const struct ledger_release *release)
{
    return release->joined_ms > run->revision_ms && ledger_entered_ms(release) <= run->requested_ms;
}

/* Returns false if the image has no release that came after the revision. */
static bool withdraw_image(const struct run *run, const struct digest *digest, bool is_all)
{
    bool has_one = false;

    (void)ledger_adopt_image(run->ledger, digest);
    LEDGER_FOR_EACH (release, ledger_of_image, run->ledger, digest) {
        if (is_all || is_undone(run, release)) {
            withdraw(run, release);
            has_one = true;
        }
    }
    return has_one;
}

static void withdraw_item(const struct run *run, const struct promotion_item *item)
{
    WORD_FOR_EACH (note, item->notes) {
        if (note.data[0] == NOTE_NAME) {
            withdraw_named(run, item, word_unmarked(note));
        } else if (note.data[0] == NOTE_IMAGE ||
                   (note.data[0] == NOTE_SINCE && !withdraw_image(run, &item->root, false))) {
            (void)withdraw_image(run, &item->root, true);
        }
    }
}

/* --- restoring -------------------------------------------------------------------------------- */

/* Everything above the goal goes. A release that the stage had at a chosen revision only leaves
 * this channel, because it may be the head of another one. */
static void make_head(const struct run *run, struct ledger_channel *channel,
                      struct ledger_release *goal)
{
    struct ledger *ledger = run->ledger;
    size_t at = ledger_place_of(channel, goal);

    if (at == channel->n) {
        const struct ledger_release *above = ledger_head(ledger, channel);

        for (size_t i = channel->n; i-- > 0 && run->revision_ms != 0;) {
            const struct ledger_release *other = ledger_release(ledger, channel->ids[i]);

            if (other == NULL || other->joined_ms <= run->revision_ms) {
                break;
            }
            above = other;
        }
        ledger_put(channel, goal, above);
        at = ledger_place_of(channel, goal);
    }
    for (size_t i = channel->n; i-- > at + 1;) {
        struct ledger_release *other = ledger_release(ledger, channel->ids[i]);

        if (other == NULL || other->withdrawn_ms != 0 || other->joined_ms > run->requested_ms) {
            continue;
        }
        if (ledger_entered_ms(other) > run->revision_ms || !run->rollback->rollback.is_chosen) {
            withdraw(run, other);
        } else {
            ledger_remove(channel, other);
            words_remove(&other->led, bytes_of_string(channel->name));
            other->is_changed = true;
        }
    }
}

static void refuse_undoing(struct run *run, const struct ledger_release *release)
{
    char revision[24] = "N";

    if (run->rollback->rollback.revision != 0) {
        snprintf(revision, sizeof revision, "%llu",
                 (unsigned long long)run->rollback->rollback.revision);
    }
    run->error = fail(run->why, ERROR_CONFLICT,
                      "this would undo the rollback %s of " BYTES_FMT
                      ": to do that, choose the revision yourself (--to-revision %s); to go "
                      "further back, roll back the current release by its name (REPOSITORY:TAG)",
                      release->withdrawn_by, BYTES_ARG(run->ledger->repository), revision);
}

/* The image's release at the revision, readmitted. NULL: it was withdrawn then, or after the
 * request. */
static struct ledger_release *find_goal(struct run *run, const struct digest *digest)
{
    struct ledger_release *goal = NULL;

    (void)ledger_adopt_image(run->ledger, digest);
    LEDGER_FOR_EACH (release, ledger_of_image, run->ledger, digest) {
        bool was_live = release->withdrawn_ms == 0 || release->withdrawn_ms > run->revision_ms;

        if (run->revision_ms != 0 && ledger_entered_ms(release) > run->revision_ms) {
            if (release->withdrawn_ms == 0 && is_undone(run, release)) {
                withdraw(run, release);
            }
        } else if (was_live) {
            goal = release;
            break;
        }
    }
    if (goal == NULL || goal->withdrawn_ms > run->requested_ms) {
        return NULL;
    }
    if (goal->withdrawn_ms != 0) {
        if (!run->rollback->rollback.is_chosen &&
            stage_is_forward_only(run->ledger->txn, run->ledger->stage)) {
            refuse_undoing(run, goal);
        }
        goal->withdrawn_ms = 0;
        goal->is_changed = goal->has_new_state = true;
    }
    return goal;
}

/* The head of a main channel without a tag, at the revision. Algorithm 0: there is none. */
static struct digest untagged_goal(const struct run *run)
{
    const struct ledger *ledger = run->ledger;
    struct digest digest = {};
    const struct release *head;
    struct releases *then;

    if (run->revision_ms == 0 || ledger->stage->channel != NULL) {
        return digest;
    }
    then = memory_alloc(sizeof *then);
    releases_open(ledger->txn, ledger->stage, ledger->repository,
                  &(struct environment_instant){.time_ms = run->revision_ms}, then);
    head = release_list_leader(&then->list);
    digest = head != NULL ? head->digest : digest;
    releases_close(then);
    free(then);
    return digest;
}

static void restore_item(struct run *run, const struct promotion_item *item)
{
    struct ledger_release *goal = find_goal(run, &item->root);
    struct digest main_goal;

    if (goal == NULL) {
        return;
    }
    WORD_FOR_EACH (note, item->notes) {
        if (note.data[0] == NOTE_WISH) {
            make_head(run, ledger_channel(run->ledger, word_unmarked(note)), goal);
        }
    }
    main_goal = untagged_goal(run);
    if (digest_equal(&main_goal, &item->root)) {
        make_head(run, ledger_main(run->ledger), goal);
    }
}

/* --- the next heads --------------------------------------------------------------------------- */

static bool names_release(const struct promotion_item *item, const struct ledger_release *release)
{
    WORD_FOR_EACH (note, item->notes) {
        if (note.data[0] == NOTE_NAME) {
            return identity_has_tag(release, word_unmarked(note));
        }
    }
    return !item->keeps_release;
}

/* An open rollback leases the images that it withdraws. */
static bool is_in_open_rollback(const struct run *run, const struct ledger_release *release)
{
    const struct bytes prefix = BYTES_LITERAL(LEASE_PROMOTION);
    const struct ledger *ledger = run->ledger;
    struct promotion other;
    struct lease lease;
    bool is_so = false;

    LEASE_FOR_EACH (lease, ledger->txn, ledger->repository, &release->digest, 0) {
        struct bytes id = bytes_slice(lease.holder, prefix.size, lease.holder.size);

        if (!bytes_starts_with(lease.holder, prefix) || bytes_equal(id, run->rollback->id) ||
            promotion_load(ledger->txn, id, &other) != OK) {
            continue;
        }
        for (size_t i = other.n_items; i < promotion_size(&other); i++) {
            const struct promotion_item *item = &other.items[i];

            is_so |= bytes_equal(item->target, ledger->repository) &&
                     digest_equal(&item->root, &release->digest) &&
                     !words_have(item->notes, NOTE_ADDED, BYTES_NONE) &&
                     names_release(item, release);
        }
        promotion_destroy(&other);
    }
    return is_so;
}

/* An earlier withdrawal may have left the channel's tag on the image. */
static bool has_kept_tag(struct ledger *ledger, const struct ledger_channel *channel,
                         const struct ledger_release *release)
{
    struct tag_record record;

    return catalog_tag(ledger->txn, ledger->repository, bytes_of_string(channel->name), &record) ==
               OK &&
           digest_equal(&record.digest, &release->digest) &&
           !ledger_image_is_live(ledger, &release->digest);
}

/* The top release of the channel that this rollback has withdrawn from above its head. NULL: the
 * head is the same as before. */
static const struct ledger_release *former_head(struct ledger *ledger,
                                                const struct ledger_channel *channel)
{
    for (size_t i = channel->n; i-- > 0;) {
        const struct ledger_release *release = ledger_release(ledger, channel->ids[i]);

        if (release != NULL && (release->withdrawn_ms == 0 || release->has_new_state)) {
            return release->withdrawn_ms == ledger->now_ms ||
                           (release->withdrawn_ms != 0 && has_kept_tag(ledger, channel, release))
                       ? release
                       : NULL;
        }
    }
    return NULL;
}

/* A channel such as "canary" or "latest" may have had only the bad release. It then goes to what
 * the main channel has below that. */
static void fall_back_to_main(struct ledger *ledger, struct ledger_channel *channel,
                              const struct ledger_release *bad)
{
    const struct ledger_channel *main_channel = ledger_main(ledger);
    struct bytes name = bytes_of_string(channel->name);

    for (size_t i = main_channel->n; i-- > 0 && tag_first_digit(name) == name.size;) {
        struct ledger_release *release = ledger_release(ledger, main_channel->ids[i]);

        if (release != NULL && release->withdrawn_ms == 0 && identity_compare(release, bad) < 0 &&
            strcmp(release->variant, bad->variant) == 0) {
            ledger_put(channel, release, bad);
            return;
        }
    }
}

/* Returns true if it has withdrawn a further release. */
static bool pass_bad_head(const struct run *run, struct ledger_channel *channel)
{
    const struct ledger_release *former = former_head(run->ledger, channel);
    struct catalog_txn *txn = run->ledger->txn;
    struct ledger_release *head;

    if (former == NULL) {
        return false;
    }
    if (ledger_head(run->ledger, channel) == NULL && channel != ledger_main(run->ledger)) {
        fall_back_to_main(run->ledger, channel, former);
    }
    head = ledger_head(run->ledger, channel);
    /* A goal that the user chose is not passed over: the quarantine then blocks the rollback. */
    if (head == NULL || run->rollback->rollback.is_chosen ||
        !(image_is_quarantined(txn, run->ledger->stage, run->ledger->repository, &head->digest,
                               stamp_time(txn, catalog_last_stamp(txn))) ||
          is_in_open_rollback(run, head))) {
        return false;
    }
    withdraw(run, head);
    return true;
}

static void refuse_emptying(struct run *run, const struct ledger_release *head)
{
    struct bytes repository = run->ledger->repository;
    char name[TAG_MAX_SIZE + 1];

    identity_describe(head, name);
    run->error = fail(run->why, ERROR_CONFLICT,
                      BYTES_FMT
                      " has no release before %s to go back to: promote a fix, or restore "
                      "a withdrawn release with --to-revision (see caisson stage "
                      "history); to retire the service, run caisson image withdraw " BYTES_FMT
                      " --delete-tags",
                      BYTES_ARG(repository), name, BYTES_ARG(repository));
}

enum error withdrawing_run(struct ledger *ledger, const struct promotion *rollback,
                           struct reason *why)
{
    const struct rollback_terms *terms = &rollback->rollback;
    struct run run = {.ledger = ledger,
                      .rollback = rollback,
                      .requested_ms = rollback->created_ms != 0 ? rollback->created_ms
                                                                : ledger->now_ms,
                      .revision_ms = terms->restores_ms,
                      .why = why};
    const struct ledger_release *head = ledger_head(ledger, ledger_main(ledger));
    bool has_changed = true;

    /* The items that leave come last, but a goal must not be among what they withdraw. */
    for (size_t i = promotion_size(rollback); i-- > 0;) {
        const struct promotion_item *item = &rollback->items[i];

        if (!bytes_equal(item->target, ledger->repository) ||
            words_have(item->notes, NOTE_ADDED, BYTES_NONE)) {
            continue;
        }
        if (i < rollback->n_items) {
            restore_item(&run, item);
        } else {
            withdraw_item(&run, item);
        }
    }
    while (has_changed && !terms->is_retirement) {
        has_changed = false;
        for (size_t i = 0; i < ledger->n_channels; i++) {
            has_changed |= pass_bad_head(&run, ledger->channels[i]);
        }
    }
    if (head != NULL && ledger_head(ledger, ledger_main(ledger)) == NULL &&
        ledger->stage->is_promotion_only && !terms->is_retirement && !terms->is_chosen) {
        refuse_emptying(&run, head);
    }
    return run.error;
}

bool withdrawing_is_done(struct ledger *ledger, const struct promotion *rollback)
{
    bool is_done = false;

    (void)!withdrawing_run(ledger, rollback, NULL);
    for (size_t i = 0; i < ledger->n_releases; i++) {
        const struct ledger_release *release = ledger->releases[i];

        if (release->has_new_state && release->withdrawn_ms == ledger->now_ms) {
            return false;
        }
        is_done |= release->has_new_state &&
                   release->withdrawn_ms > catalog_level_since(ledger->txn, LEVEL_12);
    }
    return is_done;
}
