#include "promotion/releases/rollback_plan.h"

#include "promotion/policy/pipeline.h"
#include "promotion/policy/stage_tags.h"
#include "promotion/record/item_tags.h"
#include "promotion/record/notes.h"
#include "promotion/releases/adopting.h"
#include "promotion/releases/environment.h"
#include "promotion/releases/identity.h"
#include "promotion/releases/list_changes.h"
#include "promotion/releases/release_list.h"
#include "promotion/releases/release_name.h"
#include "promotion/releases/withdrawing.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/tags.h"

#include <stdlib.h>
#include <string.h>

constexpr unsigned CHANGES_MAX = 1000; /* The most changes that are searched for a rollback. */

/* One repository of the rollback. */
struct part {
    struct ledger ledger;
    struct promotion *rollback;
    enum error error;
    struct reason *why;
};

static bool is_own(const struct part *part, size_t index)
{
    return bytes_equal(part->rollback->items[index].target, part->ledger.repository);
}

static bool is_added(const struct promotion_item *item)
{
    return words_have(item->notes, NOTE_ADDED, BYTES_NONE);
}

/* --- what was asked for ----------------------------------------------------------------------- */

static bool is_readmitted(struct part *part, const struct promotion_item *item)
{
    return ledger_adopt_image(&part->ledger, &item->root) != NULL &&
           !ledger_image_is_live(&part->ledger, &item->root);
}

/* Returns true if the request names what is bad in this repository, and undoes no other rollback.
 */
static bool note_leaving(struct part *part)
{
    struct promotion *rollback = part->rollback;
    bool names_bad = false;

    for (size_t i = rollback->n_items; i < promotion_size(rollback); i++) {
        struct promotion_item *item = &rollback->items[i];

        if (is_own(part, i) && item->notes.size == 0 && !item->keeps_release) {
            item_add_note(rollback, item,
                          rollback->rollback.restores_ms != 0 ? NOTE_SINCE : NOTE_IMAGE,
                          BYTES_NONE);
        }
        names_bad |= is_own(part, i) && item->notes.size > 0;
    }
    for (size_t i = 0; i < rollback->n_items && names_bad; i++) {
        const struct promotion_item *item = &rollback->items[i];

        names_bad = !is_own(part, i) || item->notes.size > 0 || !is_readmitted(part, item);
    }
    return names_bad;
}

/* A channel becomes a wish. Another tag is left alone if it has moved since the request. */
static void note_goal(struct part *part, struct promotion_item *item)
{
    struct ledger *ledger = &part->ledger;
    const struct ledger_release *release = ledger_adopt_image(ledger, &item->root);

    item_add_note(part->rollback, item, NOTE_IMAGE, BYTES_NONE);
    for (size_t k = item->n_tags; k-- > 0;) {
        const struct promotion_tag tag = item->tags[k];
        const struct digest now = item_tag_now(ledger->txn, item, tag.name);
        bool is_channel = identity_is_channel(ledger, tag.name) ||
                          (!tag_is_exact(tag.name) && now.algorithm != 0 && release != NULL &&
                           !identity_has_tag(release, tag.name));

        if (is_channel) {
            item_add_note(part->rollback, item, NOTE_WISH, tag.name);
        }
        if (!words_have(item->notes, NOTE_PINNED, tag.name) &&
            (is_channel || !digest_equal(&now, &tag.expect))) {
            item_remove_tag(item, k);
        }
    }
}

/* Takes out what the last plan has added. If the request names what is bad, the heads that it
 * lists are only what its preview showed, unless the user chose their revision. */
static void reduce_to_request(struct part *part)
{
    struct promotion *rollback = part->rollback;
    bool has_goals;

    for (size_t i = promotion_size(rollback); i-- > 0;) {
        if (is_own(part, i) && is_added(&rollback->items[i])) {
            promotion_remove_item(rollback, i);
        }
    }
    has_goals = !note_leaving(part) || rollback->rollback.is_chosen;
    for (size_t i = rollback->n_items; i-- > 0;) {
        struct promotion_item *item = &rollback->items[i];

        if (is_own(part, i) && (has_goals || item->notes.size > 0)) {
            note_goal(part, item);
        } else if (is_own(part, i)) {
            promotion_remove_item(rollback, i);
        }
    }
}

/* --- what follows from it --------------------------------------------------------------------- */

/* digest: NULL for any image. */
static bool is_wished(const struct part *part, const struct digest *digest, struct bytes tag)
{
    for (size_t i = 0; i < part->rollback->n_items; i++) {
        const struct promotion_item *item = &part->rollback->items[i];

        if (is_own(part, i) && words_have(item->notes, NOTE_WISH, tag) &&
            (digest == NULL || digest_equal(&item->root, digest))) {
            return true;
        }
    }
    return false;
}

/* A tag stays with the item that asks for it. Otherwise tags would change places at each planning,
 * and the plan would never settle. */
static bool takes_tag(const struct promotion_item *item, struct bytes tag, bool is_wish)
{
    return tag.size == 0 || (is_wish ? words_have(item->notes, NOTE_WISH, tag)
                                     : is_added(item) && item->n_tags < PROMOTION_TAGS_MAX);
}

/* The image's item that leaves, or the one that enters and takes the tag, which may be empty. It is
 * added if there is none. NULL: the promotion is full. */
static struct promotion_item *provide_item(struct part *part, const struct digest *digest,
                                           bool is_leaving, struct bytes tag)
{
    struct promotion *rollback = part->rollback;
    size_t end = is_leaving ? promotion_size(rollback) : rollback->n_items;
    bool is_wish = is_wished(part, digest, tag);
    struct promotion_item *item;

    for (size_t i = is_leaving ? rollback->n_items : 0; i < end; i++) {
        item = &rollback->items[i];
        if (is_own(part, i) && digest_equal(&item->root, digest) &&
            (is_leaving ? item->notes.size > 0 : takes_tag(item, tag, is_wish))) {
            return item;
        }
    }
    item = promotion_add_item(rollback, part->ledger.repository, digest, is_leaving);
    if (item != NULL) {
        item_add_note(rollback, item, NOTE_ADDED, BYTES_NONE);
    } else if (!is_leaving) {
        part->error = fail(part->why, ERROR_CONFLICT,
                           "this rollback would restore more than %d images: roll back fewer "
                           "repositories at once",
                           PROMOTION_ITEMS_MAX);
    }
    return item;
}

static bool sets_tag(const struct part *part, struct bytes tag)
{
    for (size_t i = 0; i < part->rollback->n_items; i++) {
        if (is_own(part, i) && item_tag(&part->rollback->items[i], tag) != NULL) {
            return true;
        }
    }
    return false;
}

/* Returns NULL, and changes nothing, if the tag has that image or the stage's rules bar it. */
static struct promotion_item *move_tag(struct part *part, struct bytes tag,
                                       const struct digest *digest)
{
    const struct promotion_item wanted = {.target = part->ledger.repository, .root = *digest};
    const struct digest now = item_tag_now(part->ledger.txn, &wanted, tag);
    struct promotion_item *item;
    struct reason why;
    const char *code;

    if (digest_equal(&now, digest) || sets_tag(part, tag) ||
        stage_tag_check(part->ledger.txn, part->ledger.stage, &wanted, tag, &code, &why) != OK) {
        return NULL;
    }
    item = provide_item(part, digest, false, tag);
    if (item != NULL) {
        tag = promotion_keep(part->rollback, tag);
        (void)item_add_tag(item, &(struct promotion_tag){tag, now});
        if (!words_have(item->notes, NOTE_WISH, tag)) {
            item_add_note(part->rollback, item, NOTE_ADDED, tag);
        }
    }
    return item;
}

/* A tag that was deleted stays deleted, unless the request asks for it. */
static void follow_channel(struct part *part, const struct ledger_channel *channel,
                           const struct ledger_release *former_main)
{
    struct ledger *ledger = &part->ledger;
    const struct ledger_release *head = ledger_head(ledger, channel);
    struct bytes name = bytes_of_string(channel->name);
    bool is_main = bytes_equal(name, ledger_main_name(ledger));
    struct promotion_item *item = NULL;
    struct tag_record record;

    if (head == NULL) {
        return;
    }
    if (is_wished(part, NULL, name) ||
        catalog_tag(ledger->txn, ledger->repository, name, &record) == OK) {
        item = move_tag(part, name, &head->digest);
    }
    if (item == NULL && is_main && head != former_main) {
        item = provide_item(part, &head->digest, false, BYTES_NONE);
    }
    if (item != NULL && !words_have(buffer_view(&head->led), 0, name) &&
        !words_have(buffer_view(&head->led), 0, ledger_main_name(ledger)) &&
        !words_have(buffer_view(&head->led), 0, BYTES_LITERAL(CHANNEL_UNTAGGED))) {
        item_add_note(part->rollback, item, NOTE_NEVER_LED, BYTES_NONE);
    }
}

/* If only a rebuild is withdrawn, its tags return to the build before it. */
static void follow_rebuild(struct part *part, const struct ledger_release *withdrawn)
{
    const struct promotion_item own = {.target = part->ledger.repository};

    WORD_FOR_EACH (tag, buffer_view(&withdrawn->tags)) {
        const struct digest now = item_tag_now(part->ledger.txn, &own, tag);
        struct bytes names = buffer_view(&withdrawn->names), name;

        if (!digest_equal(&now, &withdrawn->digest) || !words_take(&names, &name)) {
            continue;
        }
        LEDGER_FOR_EACH (earlier, ledger_named, &part->ledger, name) {
            struct manifest_record manifest;

            if (earlier->withdrawn_ms == 0 && words_have(buffer_view(&earlier->tags), 0, tag) &&
                catalog_manifest(part->ledger.txn, own.target, &earlier->digest, &manifest) == OK) {
                (void)move_tag(part, tag, &earlier->digest);
                break;
            }
        }
    }
}

static void add_withdrawn(struct part *part)
{
    struct ledger *ledger = &part->ledger;
    struct manifest_record manifest;

    for (size_t i = 0; i < ledger->n_releases; i++) {
        const struct ledger_release *release = ledger->releases[i];

        if (release->withdrawn_ms == ledger->now_ms &&
            catalog_manifest(ledger->txn, ledger->repository, &release->digest, &manifest) == OK) {
            (void)provide_item(part, &release->digest, true, BYTES_NONE);
            follow_rebuild(part, release);
        }
    }
}

static size_t count_requested(const struct promotion *rollback)
{
    size_t n = 0;

    for (size_t i = 0; i < promotion_size(rollback); i++) {
        n += !is_added(&rollback->items[i]);
    }
    return n;
}

/* A goal that was withdrawn at its revision is dropped. One that was withdrawn after the request
 * blocks the rollback, because its requester has not seen that. */
static void drop_goal(struct part *part, size_t index)
{
    struct promotion *rollback = part->rollback;
    char digest[DIGEST_TEXT_MAX];

    if (rollback->created_ms == 0 && count_requested(rollback) > 1) {
        promotion_remove_item(rollback, index);
    } else if (part->error == OK) {
        digest_format(&rollback->items[index].root, digest);
        part->error =
            fail(part->why, ERROR_CONFLICT, BYTES_FMT "@%.19s %s: see caisson stage history",
                 BYTES_ARG(part->ledger.repository), digest,
                 rollback->created_ms != 0 ? "was withdrawn after this rollback was requested"
                                           : "was not a current release at that revision");
    }
}

/* A tag that goes to the next head is not deleted, and neither is one that has moved meanwhile. */
static void complete_items(struct part *part)
{
    struct promotion *rollback = part->rollback;
    struct ledger *ledger = &part->ledger;

    for (size_t i = promotion_size(rollback); i-- > 0;) {
        struct promotion_item *item = &rollback->items[i];

        if (!is_own(part, i)) {
            continue;
        }
        if (i < rollback->n_items) {
            if (is_readmitted(part, item)) {
                drop_goal(part, i);
            }
            continue;
        }
        if (item->notes.size > 0) {
            item->keeps_release = ledger_image_is_live(ledger, &item->root);
        }
        for (size_t k = item->n_tags; k-- > 0;) {
            const struct digest now = item_tag_now(ledger->txn, item, item->tags[k].name);

            if (sets_tag(part, item->tags[k].name) ||
                (rollback->created_ms != 0 && !digest_equal(&now, &item->root))) {
                item_remove_tag(item, k);
            }
        }
    }
}

static int compare_channels(const void *a, const void *b)
{
    return strcmp((*(struct ledger_channel *const *)a)->name,
                  (*(struct ledger_channel *const *)b)->name);
}

static void follow_part(struct part *part)
{
    struct ledger *ledger = &part->ledger;
    const struct ledger_release *former_main = ledger_head(ledger, ledger_main(ledger));
    enum error error;

    reduce_to_request(part);
    error = withdrawing_run(ledger, part->rollback, part->error == OK ? part->why : NULL);
    part->error = part->error != OK ? part->error : error;
    /* The order in which they were read depends on that of the items. */
    qsort(ledger->channels, ledger->n_channels, sizeof *ledger->channels, compare_channels);
    for (size_t i = 0; i < ledger->n_channels && !part->rollback->rollback.is_retirement; i++) {
        follow_channel(part, ledger->channels[i], former_main);
    }
    add_withdrawn(part);
    complete_items(part);
}

enum error rollback_plan_follow(struct catalog_txn *txn, const struct stage *stage,
                                struct promotion *rollback, struct reason *why)
{
    struct part part = {.rollback = rollback, .why = why};
    struct bytes repositories[PROMOTION_SIZE_MAX];
    size_t n = 0;

    for (size_t i = 0; i < promotion_size(rollback); i++) {
        if (promotion_begins_target(rollback, i)) {
            repositories[n++] = rollback->items[i].source;
        }
    }
    for (size_t i = 0; i < n; i++) {
        ledger_open(txn, stage, repositories[i], 0, &part.ledger);
        follow_part(&part);
        ledger_close(&part.ledger);
    }
    items_sort(rollback);
    return part.error;
}

/* --- a rollback that is repeated -------------------------------------------------------------- */

static bool is_same_request(struct catalog_txn *txn, const struct promotion *rollback,
                            struct bytes id)
{
    enum promotion_kind kind;
    struct promotion earlier;
    bool is_same;

    if (promotion_read_kind(txn, id, &kind) != OK || kind != KIND_ROLLBACK ||
        promotion_load(txn, id, &earlier) != OK) {
        return false;
    }
    is_same =
        bytes_equal(earlier.requester, rollback->requester) &&
        bytes_equal(earlier.reason, rollback->reason) &&
        (!rollback->rollback.is_chosen ||
         (earlier.rollback.is_chosen && earlier.rollback.revision == rollback->rollback.revision));
    promotion_destroy(&earlier);
    return is_same;
}

static enum error refuse_repetition(struct bytes id, struct bytes repository, struct reason *why)
{
    return fail(why, ERROR_CONFLICT,
                "this repeats the rollback " BYTES_FMT " of " BYTES_FMT
                ": if this is a new decision, give another --reason",
                BYTES_ARG(id), BYTES_ARG(repository));
}

/* The parts of a large rollback are no repetitions. They have the same preview. */
static enum error check_same_revision(struct catalog_txn *txn, const struct promotion *rollback,
                                      struct bytes repository, struct reason *why)
{
    struct list_change change;
    size_t n = 0;

    LIST_CHANGE_FOR_EACH_BACK (change, txn, repository, UINT64_MAX) {
        if (n++ == CHANGES_MAX || change.time_ms <= rollback->rollback.restores_ms) {
            break;
        }
        if (change.preview_index != rollback->rollback.preview_index &&
            is_same_request(txn, rollback, change.promotion)) {
            return refuse_repetition(change.promotion, repository, why);
        }
    }
    return OK;
}

/* Without a name, an image also stands for the releases that it has got since it was rolled back.
 */
static enum error check_same_image(struct catalog_txn *txn, const struct stage *stage,
                                   const struct promotion *rollback,
                                   const struct promotion_item *item, struct reason *why)
{
    struct ledger ledger;
    enum error error = OK;

    ledger_open_stored(txn, stage, item->target, 0, &ledger);
    LEDGER_FOR_EACH (release, ledger_of_image, &ledger, &item->root) {
        struct bytes id = bytes_of_string(release->withdrawn_by);

        if (release->withdrawn_ms != 0 && is_same_request(txn, rollback, id)) {
            error = ledger_image_is_live(&ledger, &item->root)
                        ? refuse_repetition(id, item->target, why)
                        : OK;
            break;
        }
    }
    ledger_close(&ledger);
    return error;
}

enum error rollback_plan_check_repeated(struct catalog_txn *txn, const struct stage *stage,
                                        const struct promotion *rollback, struct reason *why)
{
    size_t n = stage_is_forward_only(txn, stage) && !rollback->rollback.is_retirement
                   ? promotion_size(rollback)
                   : 0;
    enum error error = OK;

    for (size_t i = 0; i < n && error == OK; i++) {
        const struct promotion_item *item = &rollback->items[i];

        if (rollback->rollback.is_chosen && promotion_begins_target(rollback, i)) {
            error = check_same_revision(txn, rollback, item->target, why);
        } else if (!rollback->rollback.is_chosen && i >= rollback->n_items &&
                   !item->keeps_release &&
                   (item->notes.size == 0 || words_have(item->notes, NOTE_IMAGE, BYTES_NONE))) {
            error = check_same_image(txn, stage, rollback, item, why);
        }
    }
    return error;
}
