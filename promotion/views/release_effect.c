#include "promotion/views/release_effect.h"

#include "base/json.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/item_tags.h"
#include "promotion/record/notes.h"
#include "promotion/releases/change.h"
#include "promotion/releases/ledger.h"
#include "promotion/releases/list_changes.h"
#include "promotion/releases/releases.h"

#include <string.h>

constexpr unsigned NAMED_MAX = 3; /* Releases in one part of the sentence. */
constexpr unsigned SUMMARY_MAX = 4096;

/* What becomes of a release that is current before or after the promotion. */
enum fate {
    FATE_ENTERS,
    FATE_REPLACED,
    FATE_SUCCEEDED, /* It stays current only because of a channel. */
    FATE_BESIDE,
    FATES
};

struct effect {
    struct catalog_txn *txn;
    const struct promotion *promotion;
    struct bytes repository;
    uint64_t time_ms; /* The time of the commit. */
    struct release_list before, after;
    json_t *fates[FATES]; /* Lists of releases. */
};

/* --- the lists before and after --------------------------------------------------------------- */

static void predict(struct effect *effect, const struct stage *stage)
{
    struct releases releases;

    releases_open(effect->txn, stage, effect->repository, &ENVIRONMENT_NOW, &releases);
    effect->before = releases.list;
    effect->time_ms = release_list_after(&releases, effect->promotion, &effect->after);
    releases_close(&releases);
}

static bool recall(struct effect *effect, struct pipeline **pipeline)
{
    const struct environment_instant commit = {.time_ms = effect->promotion->committed_ms};
    const struct environment_instant earlier = {.time_ms = commit.time_ms - 1};
    struct list_change change, previous;
    struct releases releases;

    if (!list_change_find(effect->txn, effect->repository, &commit, &change) ||
        !bytes_equal(change.promotion, effect->promotion->id)) {
        return false;
    }
    effect->time_ms = change.time_ms;
    list_change_read(&change, &effect->after);
    if (list_change_find(effect->txn, effect->repository, &earlier, &previous)) {
        list_change_read(&previous, &effect->before);
        return true;
    }
    if (change.previous_ms != 0) {
        return false; /* That list was cut from the history, and its tags may be gone too. */
    }
    releases_open(effect->txn, repository_stage(effect->txn, effect->repository, pipeline),
                  effect->repository, &earlier, &releases);
    effect->before = releases.list;
    releases_close(&releases);
    return true;
}

/* --- the releases ----------------------------------------------------------------------------- */

/* The first item from this place on that has the image in the repository, or NULL. */
static const struct promotion_item *item_of(const struct effect *effect, size_t from,
                                            const struct digest *digest)
{
    for (size_t i = from; i < promotion_size(effect->promotion); i++) {
        const struct promotion_item *item = &effect->promotion->items[i];

        if (digest_equal(&item->root, digest) && bytes_equal(item->target, effect->repository)) {
            return item;
        }
    }
    return NULL;
}

/* An image that is only planned has no tag in the repository yet. */
static json_t *release_json(const struct effect *effect, const struct release *release)
{
    const struct promotion_item *item = item_of(effect, 0, &release->digest);
    struct release_image image = {.digest = release->digest};
    size_t n_tags = item != NULL ? item->n_tags : 0;
    struct bytes tags[PROMOTION_TAGS_MAX];
    char name[TAG_MAX_SIZE + 1];
    struct releases releases;

    for (size_t i = 0; i < n_tags; i++) {
        tags[i] = item->tags[i].name;
    }
    memcpy(image.name, release->version, sizeof image.name);
    if (image.name[0] == '\0') {
        releases_open_empty(effect->txn, NULL, effect->repository, &ENVIRONMENT_NOW, &releases);
        releases.list.releases[releases.list.n++] = *release; /* It shows which tags were undone. */
        tag_copy(image.name, releases_name_of(&releases, &release->digest, tags, n_tags));
        releases_close(&releases);
    }
    release_image_name(&image, name);
    return json_pack("{s:o, s:s}", "digest", json_of_digest(&release->digest), "name", name);
}

static enum fate fate_of(const struct effect *effect, const struct release *release)
{
    const struct release *before = release_list_find(&effect->before, &release->digest);

    if (release_arrival_ms(release) == effect->time_ms) {
        return FATE_ENTERS;
    }
    return release->has_successor && before != NULL && !before->has_successor ? FATE_SUCCEEDED
                                                                              : FATE_BESIDE;
}

/* The leader comes first in its list, so that the summary always names it. */
static void sort_releases(struct effect *effect)
{
    const struct release *leader = release_list_leader(&effect->after);

    for (size_t i = 0; i < FATES; i++) {
        effect->fates[i] = json_array();
    }
    for (size_t i = 0; i < effect->before.n; i++) {
        const struct release *release = &effect->before.releases[i];

        if (release_list_find(&effect->after, &release->digest) == NULL &&
            item_of(effect, effect->promotion->n_items, &release->digest) == NULL) {
            json_array_append_new(effect->fates[FATE_REPLACED], release_json(effect, release));
        }
    }
    for (size_t i = 0; i < effect->after.n; i++) {
        const struct release *release = &effect->after.releases[i];
        json_t *list = effect->fates[fate_of(effect, release)];

        json_array_insert_new(list, release == leader ? 0 : json_array_size(list),
                              release_json(effect, release));
    }
}

/* --- the sentence ----------------------------------------------------------------------------- */

/* "1.0, 1.1 and 1.2", from this place in the list on. */
static void write_names(struct buffer *out, const json_t *list, size_t from)
{
    size_t n = json_array_size(list) - from;

    for (size_t i = 0; i < n; i++) {
        buffer_append_string(out, i == 0 ? "" : i == n - 1 || i == NAMED_MAX ? " and " : ", ");
        if (i == NAMED_MAX) {
            buffer_print(out, "%zu more", n - i);
            return;
        }
        buffer_append_string(out, json_member_string(json_array_get(list, from + i), "name"));
    }
}

static void write_beside(const struct effect *effect, struct buffer *out)
{
    const struct release *leader = release_list_leader(&effect->after);
    const struct release *old_leader = release_list_leader(&effect->before);
    const json_t *beside = effect->fates[FATE_BESIDE];
    size_t from = 0;

    if (fate_of(effect, leader) == FATE_BESIDE) {
        bool has_led = old_leader != NULL && digest_equal(&old_leader->digest, &leader->digest);

        buffer_print(out, "; %s %s the head", json_member_string(json_array_get(beside, 0), "name"),
                     has_led ? "remains" : "becomes");
        from = 1;
    }
    if (json_array_size(beside) > from) {
        buffer_append_string(out, "; ");
        write_names(out, beside, from);
        buffer_print(out, " %s also current", json_array_size(beside) - from == 1 ? "is" : "are");
    }
}

static void write_entering(const struct effect *effect, struct buffer *out)
{
    bool is_one = json_array_size(effect->fates[FATE_ENTERS]) == 1;
    size_t n_succeeded = json_array_size(effect->fates[FATE_SUCCEEDED]);
    size_t n_beside = json_array_size(effect->fates[FATE_BESIDE]);

    write_names(out, effect->fates[FATE_ENTERS], 0);
    if (json_array_size(effect->fates[FATE_REPLACED]) > 0) {
        buffer_append_string(out, is_one ? " replaces " : " replace ");
        write_names(out, effect->fates[FATE_REPLACED], 0);
    } else if (n_succeeded + n_beside > 0) {
        buffer_append_string(out,
                             is_one ? " becomes a current release" : " become current releases");
    } else {
        buffer_append_string(out, is_one ? " becomes the only current release"
                                         : " become the only current releases");
    }
    if (n_succeeded > 0) {
        buffer_append_string(out, "; ");
        write_names(out, effect->fates[FATE_SUCCEEDED], 0);
        buffer_append_string(out, n_succeeded == 1
                                      ? " stays current because a channel tag points to it"
                                      : " stay current because channel tags point to them");
    }
    if (n_beside > 0) {
        write_beside(effect, out);
    }
}

static bool has_item_that_stays_out(const struct effect *effect)
{
    for (size_t i = 0; i < effect->promotion->n_items; i++) {
        const struct promotion_item *item = &effect->promotion->items[i];

        if (item->n_tags > 0 && bytes_equal(item->target, effect->repository) &&
            release_list_find(&effect->after, &item->root) == NULL) {
            return true;
        }
    }
    return false;
}

/* Such a release has passed the gates, but it has not been deployed from that channel. */
static void write_never_led(const struct effect *effect, struct buffer *out)
{
    for (size_t i = 0; i < effect->promotion->n_items; i++) {
        const struct promotion_item *item = &effect->promotion->items[i];
        const struct release *release = release_list_find(&effect->after, &item->root);

        if (release != NULL && bytes_equal(item->target, effect->repository) &&
            words_have(item->notes, NOTE_NEVER_LED, BYTES_NONE)) {
            json_t *named = release_json(effect, release);

            buffer_print(out,
                         "; %s was never the head of this channel, so it may not have run here",
                         json_member_string(named, "name"));
            json_decref(named);
        }
    }
}

/* No image leaves the stage for it, so the plan would not show it otherwise. */
static void write_withdrawn_names(const struct effect *effect, struct buffer *out)
{
    for (size_t i = effect->promotion->n_items; i < promotion_size(effect->promotion); i++) {
        const struct promotion_item *item = &effect->promotion->items[i];

        WORD_FOR_EACH (note, item->notes) {
            if (note.data[0] == NOTE_NAME && item->keeps_release &&
                bytes_equal(item->target, effect->repository)) {
                buffer_print(out, "; " BYTES_FMT " is withdrawn, but another release has its image",
                             BYTES_ARG(word_unmarked(note)));
            }
        }
    }
}

/* leader: its JSON, or NULL. */
static json_t *summary_json(const struct effect *effect, const json_t *leader)
{
    struct buffer text;
    json_t *summary;

    buffer_init(&text, SUMMARY_MAX);
    if (json_array_size(effect->fates[FATE_ENTERS]) > 0) {
        write_entering(effect, &text);
    } else if (leader == NULL) {
        buffer_append_string(&text, "no release remains current");
    } else if (promotion_is(effect->promotion, KIND_ROLLBACK)) {
        buffer_print(&text, "%s is the head afterwards", json_member_string(leader, "name"));
    } else {
        buffer_print(&text, "%s, and %s remains the head",
                     has_item_that_stays_out(effect)
                         ? "the image does not become current because a later request replaced it"
                         : "the current releases do not change",
                     json_member_string(leader, "name"));
    }
    write_never_led(effect, &text);
    write_withdrawn_names(effect, &text);
    summary = json_of_text(buffer_view(&text));
    buffer_release(&text);
    return summary;
}

/* --- the channels after a rollback ------------------------------------------------------------ */

/* What a channel serves. A channel may point to a withdrawn release, which no list has. */
static json_t *served_json(const struct effect *effect, const struct release_list *list,
                           const struct digest *digest)
{
    const struct release *release;
    json_t *served;

    if (digest == NULL) {
        return json_null();
    }
    release = release_list_find(list, digest);
    served = release_json(effect, release != NULL ? release : &(struct release){.digest = *digest});
    json_object_set_new(served, "is_withdrawn", json_boolean(release == NULL));
    return served;
}

/* The image that the plan leaves the tag on. now: its present one. NULL: there is none. */
static const struct digest *planned_image(const struct effect *effect, const char *tag,
                                          const struct digest *now)
{
    const struct promotion *rollback = effect->promotion;

    for (size_t i = 0; i < promotion_size(rollback); i++) {
        const struct promotion_item *item = &rollback->items[i];

        if (bytes_equal(item->target, effect->repository) &&
            item_tag(item, bytes_of_string(tag)) != NULL) {
            return i < rollback->n_items ? &item->root : NULL;
        }
    }
    return now;
}

static void add_channel(const struct effect *effect, const char *name, const struct digest *before,
                        const struct digest *after, json_t *channels)
{
    json_array_append_new(channels, json_pack("{s:s, s:o, s:o}", "name", name, "before",
                                              served_json(effect, &effect->before, before), "after",
                                              served_json(effect, &effect->after, after)));
}

static const struct digest *leading_image(const struct release_list *list)
{
    const struct release *leader = release_list_leader(list);

    return leader != NULL ? &leader->digest : NULL;
}

static json_t *channels_json(const struct effect *effect, const struct stage *stage)
{
    const struct release_list *before = &effect->before, *after = &effect->after;
    json_t *channels = json_array();

    if (stage == NULL || stage->channel == NULL) {
        add_channel(effect, CHANNEL_UNTAGGED, leading_image(before), leading_image(after),
                    channels);
    }
    for (size_t i = 0; i < before->n_channels; i++) {
        const struct release_channel *channel = &before->channels[i];

        add_channel(effect, channel->tag, &channel->digest,
                    planned_image(effect, channel->tag, &channel->digest), channels);
    }
    /* A rollback to a revision may restore a tag that was deleted. */
    for (size_t i = 0; i < after->n_channels; i++) {
        const struct release_channel *channel = &after->channels[i];

        if (release_list_channel(before, bytes_of_string(channel->tag)) == NULL) {
            add_channel(effect, channel->tag, NULL, &channel->digest, channels);
        }
    }
    return channels;
}

/* --- the document ----------------------------------------------------------------------------- */

static bool has_tags_or_is_rollback(const struct promotion *promotion, struct bytes repository)
{
    for (size_t i = 0; i < promotion->n_items; i++) {
        if (promotion->items[i].n_tags > 0 && bytes_equal(promotion->items[i].target, repository)) {
            return true;
        }
    }
    return promotion_is(promotion, KIND_ROLLBACK);
}

json_t *release_effect_json(struct catalog_txn *txn, const struct promotion *promotion,
                            struct bytes repository, struct pipeline **pipeline)
{
    struct effect effect = {txn, promotion, repository};
    const struct release *leader;
    json_t *named, *summary, *channels = NULL;

    if (!has_tags_or_is_rollback(promotion, repository)) {
        return NULL;
    }
    if (promotion->state == PROMOTION_OPEN) {
        const struct stage *stage = repository_stage(txn, repository, pipeline);

        predict(&effect, stage);
        channels = promotion_is(promotion, KIND_ROLLBACK) ? channels_json(&effect, stage) : NULL;
    } else if (promotion->state != PROMOTION_COMMITTED || !recall(&effect, pipeline)) {
        return NULL;
    }
    sort_releases(&effect);
    leader = release_list_leader(&effect.after);
    named = leader != NULL ? release_json(&effect, leader) : NULL;
    summary = summary_json(&effect, named);
    json_array_extend(effect.fates[FATE_BESIDE], effect.fates[FATE_SUCCEEDED]);
    json_decref(effect.fates[FATE_SUCCEEDED]);
    return json_pack("{s:o, s:o, s:o, s:o, s:o, s:o?, s:o*}", "repository",
                     json_of_text(repository), "summary", summary, "entering",
                     effect.fates[FATE_ENTERS], "replaced", effect.fates[FATE_REPLACED], "beside",
                     effect.fates[FATE_BESIDE], "leader", named, "channels", channels);
}

static bool keeps_its_tags(const struct promotion_item *item)
{
    for (size_t i = 0; i < item->n_tags; i++) {
        if (!digest_equal(&item->tags[i].expect, &item->root)) {
            return false;
        }
    }
    return item->n_tags > 0;
}

bool release_effect_may_be_none(const struct promotion *promotion, struct bytes repository)
{
    if (!promotion_is(promotion, KIND_PROMOTE) || promotion->n_items < 2) {
        return false;
    }
    for (size_t i = 0; i < promotion->n_items; i++) {
        if (bytes_equal(promotion->items[i].target, repository) &&
            !keeps_its_tags(&promotion->items[i])) {
            return false;
        }
    }
    return true;
}

bool release_effect_is_none(const struct promotion *promotion, struct bytes repository,
                            const json_t *effect)
{
    return release_effect_may_be_none(promotion, repository) &&
           json_array_size(json_object_get(effect, "entering")) == 0 &&
           json_array_size(json_object_get(effect, "replaced")) == 0;
}
