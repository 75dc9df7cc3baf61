#include "promotion/releases/releases.h"

#include "base/assert.h"
#include "base/json.h"
#include "base/memory.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/attachment.h"
#include "promotion/releases/adopting.h"
#include "promotion/releases/list_changes.h"
#include "promotion/releases/migrations/level_11.h"
#include "promotion/releases/release_heads.h"
#include "promotion/releases/replay.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/level.h"
#include "store/catalog/replay.h"

#include <stdlib.h>
#include <string.h>

/* A service that does not change gets the ID of every commit of a monorepo. */
constexpr unsigned COMMIT_TAGS_MAX = 1000;

/* --- the tags of an image --------------------------------------------------------------------- */

struct own_tags {
    struct bytes names[RELEASE_TAGS_MAX];
    size_t n;
};

static const json_t *declared_channels(const struct releases *releases)
{
    return releases->stage != NULL ? releases->stage->channels : NULL;
}

/* For an earlier instant, these are only the tags that the image has kept since. */
static void read_own_tags(const struct releases *releases, const struct digest *digest,
                          struct own_tags *out)
{
    struct tag_record record;
    struct bytes tag;

    out->n = 0;
    TAG_OF_FOR_EACH (tag, releases->txn, releases->repository, digest) {
        if (!attachment_tag_is(tag) &&
            (releases->instant.is_now ||
             (catalog_tag(releases->txn, releases->repository, tag, &record) == OK &&
              environment_has_reached(&releases->instant, record.time_ms, record.index)))) {
            out->names[out->n++] = tag;
        }
        if (out->n == RELEASE_TAGS_MAX) {
            break;
        }
    }
}

/* A declared channel is no version, whatever it looks like. */
static struct bytes better_version(const struct releases *releases, struct bytes best,
                                   struct bytes tag)
{
    return json_list_has(declared_channels(releases), tag) ? best
                                                           : release_version_choose(best, tag);
}

static struct bytes version_among(const struct releases *releases, const struct digest *digest,
                                  const struct own_tags *own)
{
    const struct release *release = release_list_find(&releases->list, digest);
    struct bytes best = BYTES_NONE;

    if (release != NULL && release->version[0] != '\0') {
        return bytes_of_string(release->version);
    }
    for (size_t i = 0; i < own->n; i++) {
        best = better_version(releases, best, own->names[i]);
    }
    return best;
}

struct bytes releases_version_of(const struct releases *releases, const struct digest *digest)
{
    const struct release *release = release_list_find(&releases->list, digest);
    struct own_tags own = {.n = 0};

    if (release == NULL || release->version[0] == '\0') {
        read_own_tags(releases, digest, &own);
    }
    return version_among(releases, digest, &own);
}

static enum tag_role role_of(const struct releases *releases, struct bytes tag,
                             const struct digest *digest, struct bytes version)
{
    const json_t *declared = declared_channels(releases);

    /* The history is read only if it can change the answer. */
    if (tag_is_channel(declared, tag, false) ||
        (tag_is_channel(declared, tag, true) &&
         tag_has_moved(releases->txn, releases->repository, tag, digest))) {
        return TAG_CHANNEL;
    }
    return tag_short_parts(tag, version) == 1 ? TAG_MAJOR : TAG_PLAIN;
}

enum tag_role releases_role_of(const struct releases *releases, struct bytes tag,
                               const struct digest *digest)
{
    return role_of(releases, tag, digest,
                   tag_is_exact(tag) ? BYTES_NONE : releases_version_of(releases, digest));
}

static bool entry_has_tag(const struct release_entry *entry, struct bytes tag)
{
    for (size_t i = 0; i < entry->n_tags; i++) {
        if (bytes_equal(entry->tags[i].name, tag)) {
            return true;
        }
    }
    return false;
}

bool releases_complete_entry(const struct releases *releases, struct release_entry *entry)
{
    struct bytes named = BYTES_NONE, version;
    struct own_tags own;

    read_own_tags(releases, &entry->digest, &own);
    for (size_t i = 0; i < entry->n_tags; i++) {
        named = better_version(releases, named, entry->tags[i].name);
    }
    version = release_version_renew(version_among(releases, &entry->digest, &own), named);
    tag_copy(entry->version, version);
    for (size_t i = 0; i < entry->n_tags; i++) {
        entry->tags[i].role = role_of(releases, entry->tags[i].name, &entry->digest, version);
    }
    /* A tag such as 1 may have come before the version that makes it a major tag. */
    for (size_t i = 0; i < own.n && entry->n_tags < RELEASE_TAGS_MAX; i++) {
        if (!entry_has_tag(entry, own.names[i]) && tag_short_parts(own.names[i], version) == 1) {
            entry->tags[entry->n_tags++] =
                (struct release_tag){own.names[i], entry->digest,
                                     role_of(releases, own.names[i], &entry->digest, version)};
        }
    }
    return own.n > 0;
}

void releases_version_after(struct catalog_txn *txn, const struct stage *stage,
                            const struct promotion_item *item, char out[TAG_MAX_SIZE + 1])
{
    struct release_entry entry = {.digest = item->root, .n_tags = item->n_tags};
    struct releases releases UNCLEARED;

    for (size_t i = 0; i < item->n_tags; i++) {
        entry.tags[i].name = item->tags[i].name;
    }
    releases_open_empty(txn, stage, item->target, &ENVIRONMENT_NOW, &releases);
    (void)releases_complete_entry(&releases, &entry);
    releases_close(&releases);
    memcpy(out, entry.version, sizeof entry.version);
}

struct bytes releases_commit_tag_of(const struct releases *releases, const struct digest *digest)
{
    const struct release *release = release_list_find(&releases->list, digest);
    struct bytes tag, last = BYTES_NONE;
    struct tag_record record;
    uint64_t last_ms = 0;
    size_t n = 0;

    TAG_OF_FOR_EACH (tag, releases->txn, releases->repository, digest) {
        if (tag_commit_id(tag).size > 0 &&
            catalog_tag(releases->txn, releases->repository, tag, &record) == OK &&
            record.time_ms > last_ms &&
            (release == NULL || !release_has_undone(release, record.time_ms)) &&
            environment_has_reached(&releases->instant, record.time_ms, record.index)) {
            last = tag;
            last_ms = record.time_ms;
        }
        if (++n == COMMIT_TAGS_MAX) {
            break;
        }
    }
    return last;
}

/* The first of the given tags that has a commit ID, or else the image's last one. */
static struct bytes commit_name(const struct releases *releases, const struct digest *digest,
                                const struct bytes *tags, size_t n_tags)
{
    for (size_t i = 0; i < n_tags; i++) {
        if (tag_commit_id(tags[i]).size > 0) {
            return tags[i];
        }
    }
    return releases_commit_tag_of(releases, digest);
}

/* A tag that has named other images is a poor name. Unlike a channel, it may be a short version
 * such as 3, and need not be declared. Exact tags do not count. */
static bool is_moving(const struct releases *releases, struct bytes tag,
                      const struct digest *digest)
{
    return tag_is_channel(declared_channels(releases), tag, false) ||
           (!tag_is_exact(tag) && tag_has_moved(releases->txn, releases->repository, tag, digest));
}

/* As if the tags entered one after the other: the last of the most precise versions counts. Outside
 * of stages, the highest does. */
static struct bytes last_version(const struct releases *releases, const struct digest *digest,
                                 const struct own_tags *own)
{
    struct bytes best = BYTES_NONE;
    uint64_t best_ms = 0;

    for (size_t i = 0; i < own->n; i++) {
        struct bytes tag = better_version(releases, BYTES_NONE, own->names[i]);
        struct tag_record record;

        if (tag.size > 0 && !is_moving(releases, tag, digest) &&
            catalog_tag(releases->txn, releases->repository, tag, &record) == OK) {
            uint64_t time_ms = releases->stage != NULL ? tag_order_ms(&record) : 0;

            best = time_ms > best_ms   ? release_version_renew(best, tag)
                   : time_ms < best_ms ? release_version_renew(tag, best)
                                       : release_version_choose(best, tag);
            best_ms = bytes_equal(best, tag) ? time_ms : best_ms;
        }
    }
    return best;
}

/* The first of the given tags, or else of the image's own, that has a digit. */
static struct bytes first_with_digit(const struct releases *releases, const struct digest *digest,
                                     const struct bytes *tags, size_t n_tags,
                                     const struct own_tags *own, bool may_move)
{
    for (size_t i = 0; i < n_tags + own->n; i++) {
        struct bytes tag = i < n_tags ? tags[i] : own->names[i - n_tags];

        if (tag_first_digit(tag) < tag.size && !attachment_tag_is(tag) &&
            (may_move || !is_moving(releases, tag, digest))) {
            return tag;
        }
    }
    return BYTES_NONE;
}

struct bytes releases_name_of(const struct releases *releases, const struct digest *digest,
                              const struct bytes *tags, size_t n_tags)
{
    const struct release *release = release_list_find(&releases->list, digest);
    struct bytes name = release != NULL ? bytes_of_string(release->version) : BYTES_NONE;
    struct bytes named = BYTES_NONE;
    struct own_tags own = {.n = 0};

    if (name.size == 0) {
        read_own_tags(releases, digest, &own);
        name = last_version(releases, digest, &own);
    }
    for (size_t i = 0; i < n_tags; i++) {
        named = better_version(releases, named, tags[i]);
    }
    name = release_version_renew(name, named);
    if (name.size == 0 && !replays_below(releases->txn, LEVEL_11)) {
        name = commit_name(releases, digest, tags, n_tags);
    }
    if (name.size == 0) {
        name = first_with_digit(releases, digest, tags, n_tags, &own, false);
    }
    if (name.size == 0) {
        name = version_among(releases, digest, &own);
    }
    return name.size > 0 ? name : first_with_digit(releases, digest, tags, n_tags, &own, true);
}

/* --- reading the list ------------------------------------------------------------------------- */

enum release_state releases_state_of(struct releases *releases, const struct digest *digest)
{
    struct withdrawal withdrawal;

    if (release_list_find(&releases->list, digest) != NULL) {
        return RELEASE_CURRENT;
    }
    withdrawal = withdrawals_find(&releases->withdrawals, digest, &releases->instant);
    return withdrawal_is_in_force(&withdrawal) ? RELEASE_WITHDRAWN : RELEASE_REPLACED;
}

const char *release_state_name(enum release_state state)
{
    static const char *const names[] = {[RELEASE_CURRENT] = "current",
                                        [RELEASE_REPLACED] = "replaced",
                                        [RELEASE_WITHDRAWN] = "withdrawn"};

    return names[state];
}

/* The stage's declaration may have changed since the list was stored. */
static bool is_still_channel(const struct releases *releases, const struct release_channel *channel)
{
    struct bytes tag = bytes_of_string(channel->tag);
    struct tag_record record;

    return (channel->is_major || tag_is_channel(declared_channels(releases), tag, true)) &&
           catalog_tag(releases->txn, releases->repository, tag, &record) == OK &&
           digest_equal(&record.digest, &channel->digest);
}

void releases_verify(struct releases *releases)
{
    struct release_list *list = &releases->list;
    const json_t *declared = declared_channels(releases);

    PRE(releases->instant.is_now);
    for (size_t i = list->n_channels; i-- > 0;) {
        const struct release_channel channel = list->channels[i];

        if (!is_still_channel(releases, &channel)) {
            release_list_set_channel(list, bytes_of_string(channel.tag), &channel.digest,
                                     TAG_PLAIN);
        }
    }
    for (size_t i = list->n; i-- > 0;) {
        const struct digest digest = list->releases[i].digest;
        const struct withdrawal withdrawal =
            withdrawals_find(&releases->withdrawals, &digest, &releases->instant);

        if (!image_has_tag(releases->txn, releases->repository, &digest) ||
            withdrawal_is_in_force(&withdrawal)) {
            release_list_remove(list, &digest);
        }
    }
    release_list_settle(list);
    for (size_t i = 0; i < json_array_size(declared); i++) {
        replay_channel(releases, json_bytes(json_array_get(declared, i)));
    }
}

void releases_open_empty(struct catalog_txn *txn, const struct stage *stage,
                         struct bytes repository, const struct environment_instant *instant,
                         struct releases *out)
{
    /* Not an initializer, which would clear the large arrays. */
    out->txn = txn;
    out->stage = stage;
    out->repository = repository;
    out->instant = *instant;
    out->withdrawals = (struct withdrawals){.txn = txn, .repository = repository};
    out->list.n = out->list.n_channels = 0;
    out->list.head = (struct digest){};
    out->list.is_incomplete = false;
    out->list.has_old_suffixes = replays_below(txn, LEVEL_10);
}

/* The stage may have got its channel after the list was stored. */
static void follow_main_tag(struct releases *releases)
{
    struct release_list *list = &releases->list;
    const struct release_channel *channel;

    if (releases->stage == NULL || releases->stage->channel == NULL ||
        catalog_level(releases->txn) < LEVEL_12 ||
        (!releases->instant.is_now && list->head.algorithm != 0)) {
        return;
    }
    channel = release_list_channel(list, bytes_of_string(releases->stage->channel));
    if (channel != NULL && release_list_find(list, &channel->digest) != NULL) {
        list->head = channel->digest;
    }
}

void releases_open(struct catalog_txn *txn, const struct stage *stage, struct bytes repository,
                   const struct environment_instant *instant, struct releases *out)
{
    struct list_change change, last;
    bool is_stored = stage != NULL && stage->is_promotion_only &&
                     list_change_find(txn, repository, instant, &change);

    releases_open_empty(txn, stage, repository, instant, out);
    if (is_stored) {
        list_change_read(&change, &out->list);
    }
    /* A stage may have accepted pushes for a while since its last list was stored. */
    if (!is_stored || instant->is_now ||
        (list_change_find(txn, repository, &ENVIRONMENT_NOW, &last) &&
         last.time_ms == change.time_ms)) {
        replay_tags(out, is_stored ? change.time_ms : 0);
    }
    if (instant->is_now) {
        releases_verify(out);
    }
    follow_main_tag(out);
}

void releases_open_replayed(struct catalog_txn *txn, const struct stage *stage,
                            struct bytes repository, struct releases *out)
{
    releases_open_empty(txn, stage, repository, &ENVIRONMENT_NOW, out);
    replay_tags(out, 0);
    releases_verify(out);
    follow_main_tag(out);
}

void releases_open_stored(struct catalog_txn *txn, const struct stage *stage,
                          struct bytes repository, struct releases *out)
{
    struct list_change change;

    releases_open_empty(txn, stage, repository, &ENVIRONMENT_NOW, out);
    if (stage != NULL && stage->is_promotion_only &&
        list_change_find(txn, repository, &ENVIRONMENT_NOW, &change)) {
        list_change_read(&change, &out->list);
    }
}

void releases_close(struct releases *releases)
{
    withdrawals_close(&releases->withdrawals);
}

/* --- what a promotion does to the list -------------------------------------------------------- */

static void read_entry(const struct releases *releases, const struct promotion_item *item,
                       struct release_entry *out)
{
    out->digest = item->root;
    for (out->n_tags = 0; out->n_tags < item->n_tags; out->n_tags++) {
        const struct promotion_tag *tag = &item->tags[out->n_tags];

        out->tags[out->n_tags] = (struct release_tag){tag->name, tag->expect, TAG_PLAIN};
    }
    (void)releases_complete_entry(releases, out);
}

bool releases_enter_items(struct releases *releases, const struct promotion *promotion,
                          uint64_t time_ms)
{
    struct release_entry *entries = NULL;
    bool has_changed;
    size_t n = 0;

    for (size_t i = 0; i < promotion->n_items; i++) {
        const struct promotion_item *item = &promotion->items[i];

        if (item->n_tags > 0 && bytes_equal(item->target, releases->repository)) {
            entries = memory_resize_array(entries, n + 1, sizeof *entries);
            entries[n] =
                (struct release_entry){.requested_ms = promotion->created_ms, .time_ms = time_ms};
            read_entry(releases, item, &entries[n++]);
        }
    }
    has_changed = release_list_enter(&releases->list, entries, n);
    free(entries);
    return has_changed;
}

bool releases_advance(struct releases *releases, const struct promotion *promotion,
                      uint64_t time_ms)
{
    struct ledger ledger;
    bool has_changed;

    if (catalog_level(releases->txn) < LEVEL_12 || releases->stage == NULL) {
        return level_11_advance(releases, promotion, time_ms);
    }
    ledger_open(releases->txn, releases->stage, releases->repository, 0, &ledger);
    has_changed = release_heads_advance(releases, &ledger, promotion, time_ms);
    ledger_close(&ledger);
    return has_changed;
}
