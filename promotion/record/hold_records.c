#include "promotion/record/hold_records.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/digest_set.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/pack.h"
#include "base/text/name.h"
#include "promotion/record/closure.h"
#include "promotion/record/promotion.h"
#include "store/catalog/command.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/platforms.h"
#include "store/catalog/name.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"

#include <stdlib.h>

/* TABLE_HOLDS: id -> [kind, pipeline, stage, repositories, digest or nil, blocks pull, reason,
 * until, actor, time(, platforms, unread, fingerprints)(, true: it is of a team)].
 * platforms and unread are the lists of a struct platforms. A freeze may instead end with the two
 * values of hold_pack_times(). The next command about holds deletes those that have ended. */

static const char *const kind_names[] = {
    [HOLD_FREEZE] = "freeze",
    [HOLD_QUARANTINE] = "quarantine",
    [HOLD_AUTOMATIC] = "automatic",
};

const char *hold_kind_name(enum hold_kind kind)
{
    PRE(kind >= HOLD_FREEZE && kind <= HOLD_AUTOMATIC);
    return kind_names[kind];
}

void hold_pack_scope(struct buffer *out, const struct hold *hold)
{
    pack_uint(out, hold->kind);
    pack_string(out, hold->pipeline);
    pack_string(out, hold->stage);
    pack_string(out, hold->repositories);
    pack_digest(out, &hold->digest);
    pack_bool(out, hold->blocks_pull);
    pack_string(out, hold->reason);
    pack_uint(out, hold->until_ms);
}

void hold_unpack_scope(struct unpacker *in, struct hold *hold)
{
    hold->kind = unpack_uint8(in);
    hold->pipeline = unpack_string(in, PIPELINE_NAME_MAX);
    hold->stage = unpack_string(in, PIPELINE_NAME_MAX);
    hold->repositories = unpack_string(in, NAME_MAX_SIZE);
    unpack_digest(in, &hold->digest);
    hold->blocks_pull = unpack_bool(in);
    hold->reason = unpack_string(in, HOLD_REASON_MAX);
    hold->until_ms = unpack_uint(in);
}

void hold_pack_times(struct buffer *out, const struct hold *hold)
{
    pack_bool(out, hold->is_of_team);
    pack_array(out, 2);
    pack_uint(out, hold->from_ms);
    pack_uint(out, hold->for_ms);
}

void hold_unpack_times(struct unpacker *in, struct hold *hold)
{
    hold->is_of_team = unpack_bool(in);
    unpack_array_of(in, 2);
    hold->from_ms = unpack_uint(in);
    hold->for_ms = unpack_uint(in);
}

void hold_read(struct bytes key, struct bytes value, struct hold *out)
{
    struct unpacker in;
    size_t n;

    *out = (struct hold){.id = key};
    unpack_start(&in, value);
    n = unpack_array(&in);
    out->has_platforms = n >= 13;
    hold_unpack_scope(&in, out);
    out->actor = unpack_string(&in, ACTOR_MAX);
    out->time_ms = unpack_uint(&in);
    if (out->has_platforms) {
        out->platforms = unpack_bin(&in, value.size);
        out->unread = unpack_bin(&in, value.size);
        out->fingerprints = unpack_bin(&in, value.size);
    }
    out->is_of_team = (n == 11 || n == 14) && unpack_bool(&in);
    if (n == 12) {
        hold_unpack_times(&in, out);
    }
    CHECK(unpack_end(&in) == OK);
}

void hold_write(struct catalog_txn *txn, const struct hold *hold)
{
    bool has_times = hold->from_ms != 0 || hold->for_ms != 0;
    struct buffer value;

    PRE(!has_times || !hold->has_platforms);
    buffer_init(&value, 4096 + hold->platforms.size + hold->unread.size + hold->fingerprints.size);
    pack_array(&value, has_times ? 12u : (hold->has_platforms ? 13u : 10u) + hold->is_of_team);
    hold_pack_scope(&value, hold);
    pack_string(&value, hold->actor);
    pack_uint(&value, hold->time_ms);
    if (hold->has_platforms) {
        pack_bin(&value, hold->platforms);
        pack_bin(&value, hold->unread);
        pack_bin(&value, hold->fingerprints);
    }
    if (has_times) {
        hold_pack_times(&value, hold);
    } else if (hold->is_of_team) {
        pack_bool(&value, true);
    }
    CHECK(buffer_status(&value) == OK);
    table_put(txn, TABLE_HOLDS, hold->id, buffer_view(&value));
    buffer_release(&value);
}

bool hold_has_ended(const struct hold *hold, uint64_t now_ms)
{
    return hold->until_ms != 0 && hold->until_ms <= now_ms;
}

bool hold_is_scheduled(const struct hold *hold, uint64_t now_ms)
{
    return now_ms < hold->from_ms;
}

bool hold_next_planned(struct table_cursor *cursor, uint64_t now_ms, struct hold *out)
{
    while (table_cursor_next(cursor)) {
        hold_read(cursor->key, cursor->value, out);
        if (!hold_has_ended(out, now_ms)) {
            return true;
        }
    }
    return false;
}

bool hold_next(struct table_cursor *cursor, uint64_t now_ms, struct hold *out)
{
    while (hold_next_planned(cursor, now_ms, out)) {
        if (!hold_is_scheduled(out, now_ms)) {
            return true;
        }
    }
    return false;
}

/* --- the platforms of an index ---------------------------------------------------------------- */

void hold_platforms(struct catalog_txn *txn, const struct hold *hold, struct platforms *out)
{
    struct buffer root;

    buffer_init(&root, DIGEST_TEXT_MAX);
    if (!hold->has_platforms && hold->kind == HOLD_QUARANTINE && !replays_below(txn, LEVEL_8)) {
        pack_digest(&root, &hold->digest);
    }
    platforms_find(txn, hold->platforms, hold->has_platforms ? hold->unread : buffer_view(&root),
                   out);
    buffer_release(&root);
}

/* The fingerprints of the images that a hold covers, as a list in a new buffer. */
static void find_fingerprints(struct catalog_txn *txn, const struct hold *hold, struct buffer *out)
{
    struct platforms platforms;

    buffer_init(out, SIZE_MAX / 8);
    buffer_append(out, hold->fingerprints);
    if (hold->kind != HOLD_QUARANTINE || replays_below(txn, LEVEL_8) ||
        (hold->has_platforms && hold->unread.size == 0)) {
        return;
    }
    hold_platforms(txn, hold, &platforms);
    pack_digest(&platforms.found, &hold->digest);
    image_fingerprints_add(txn, buffer_view(&platforms.found), out);
    platforms_release(&platforms);
}

/* Is one of the hold's platforms this digest, or in this set? Either may be NULL. */
static bool has_platform(struct catalog_txn *txn, const struct hold *hold,
                         const struct digest *digest, const struct digest_set *set)
{
    struct platforms platforms;
    struct digest platform;
    bool is_found = false;

    hold_platforms(txn, hold, &platforms);
    DIGEST_LIST_FOR_EACH (platform, buffer_view(&platforms.found)) {
        is_found = is_found || (digest != NULL && digest_equal(&platform, digest)) ||
                   (set != NULL && digest_set_has(set, &platform));
    }
    platforms_release(&platforms);
    return is_found;
}

bool hold_covers(struct catalog_txn *txn, const struct hold *hold, const struct digest *digest)
{
    return hold->kind == HOLD_QUARANTINE &&
           (digest_equal(&hold->digest, digest) || has_platform(txn, hold, digest, NULL));
}

uint64_t holds_measure_platforms(struct catalog_txn *txn, uint64_t now_ms)
{
    struct platforms platforms;
    struct hold hold;
    uint64_t size = 0;

    HOLD_FOR_EACH (hold, txn, now_ms) {
        if (hold.blocks_pull) {
            hold_platforms(txn, &hold, &platforms);
            size += platforms.found.size;
            platforms_release(&platforms);
        }
    }
    return size;
}

void hold_store_platforms(struct catalog_txn *txn, struct bytes id)
{
    struct platforms platforms;
    struct buffer fingerprints;
    struct bytes value;
    struct hold hold;

    CHECK(table_get(txn, TABLE_HOLDS, id, &value) == OK);
    hold_read(id, value, &hold);
    if (hold.kind != HOLD_QUARANTINE || replays_below(txn, LEVEL_8)) {
        return;
    }
    hold_platforms(txn, &hold, &platforms);
    find_fingerprints(txn, &hold, &fingerprints);
    if (!hold.has_platforms || platforms.found.size != hold.platforms.size ||
        fingerprints.size != hold.fingerprints.size ||
        !bytes_equal(buffer_view(&platforms.unread), hold.unread)) {
        hold.has_platforms = true;
        hold.platforms = buffer_view(&platforms.found);
        hold.unread = buffer_view(&platforms.unread);
        hold.fingerprints = buffer_view(&fingerprints);
        hold_write(txn, &hold);
    }
    buffer_release(&fingerprints);
    platforms_release(&platforms);
}

/* --- matching --------------------------------------------------------------------------------- */

/* A planned promotion that is compared with the holds. */
struct search {
    struct catalog_txn *txn;
    const struct promotion *promotion;
    struct bytes repositories;       /* Only the images of this glob count. Empty: all. */
    struct manifest_record *foreign; /* The promoted manifests with foreign layers. */
    size_t n_foreign;
    struct digest_set manifests;    /* All that are promoted. */
    struct digest_set fingerprints; /* The fingerprints of the images among them. */
};

static bool refers_to(const struct manifest_record *manifest, const struct digest *digest)
{
    struct reference reference;

    if (manifest == NULL) {
        return false;
    }
    REFERENCE_FOR_EACH (reference, manifest) {
        if (digest_equal(&reference.digest, digest)) {
            return true;
        }
    }
    return false;
}

static bool has_foreign(const struct manifest_record *manifest)
{
    struct reference reference;

    REFERENCE_FOR_EACH (reference, manifest) {
        if (reference.external) {
            return true;
        }
    }
    return false;
}

static bool item_matches(const struct promotion_item *item, struct bytes glob)
{
    return glob.size == 0 || repository_glob_match(glob, item->target) ||
           repository_glob_match(glob, item->source);
}

/* Foreign layers that were never pushed are not in the closure, but clients that pull the image
 * fetch them. */
static void find_manifests(struct search *search)
{
    const struct promotion *promotion = search->promotion;
    struct manifest_record record;
    struct digest fingerprint;
    size_t i, k;

    for (i = 0; i < promotion->n_items; i++) {
        const struct promotion_item *item = &promotion->items[i];

        if (!item_matches(item, search->repositories)) {
            continue;
        }
        for (k = 0; k < item->closure.n; k++) {
            const struct closure_entry *entry = &item->closure.entries[k];

            if ((entry->roles & CLOSURE_MANIFEST) == 0) {
                continue;
            }
            (void)digest_set_add(&search->manifests, &entry->digest);
            if (catalog_manifest(search->txn, item->source, &entry->digest, &record) != OK) {
                continue;
            }
            if (image_fingerprint(&record, &fingerprint)) {
                (void)digest_set_add(&search->fingerprints, &fingerprint);
            }
            if (!has_foreign(&record)) {
                continue;
            }
            search->foreign = memory_resize_array(search->foreign, search->n_foreign + 1,
                                                  sizeof *search->foreign);
            search->foreign[search->n_foreign++] = record;
        }
    }
}

static void search_release(struct search *search)
{
    free(search->foreign);
    digest_set_release(&search->manifests);
    digest_set_release(&search->fingerprints);
}

static bool is_promoted(const struct search *search, const struct digest *digest)
{
    const struct promotion *promotion = search->promotion;
    size_t i, k;

    for (i = 0; i < promotion->n_items; i++) {
        const struct closure *closure = &promotion->items[i].closure;

        if (!item_matches(&promotion->items[i], search->repositories)) {
            continue;
        }
        for (k = 0; k < closure->n; k++) {
            if (digest_equal(&closure->entries[k].digest, digest)) {
                return true;
            }
        }
    }
    for (i = 0; i < search->n_foreign; i++) {
        if (refers_to(&search->foreign[i], digest)) {
            return true;
        }
    }
    return false;
}

static bool is_in_repositories(const struct promotion *promotion, struct bytes glob)
{
    size_t i;

    for (i = 0; i < promotion_size(promotion); i++) {
        if (item_matches(&promotion->items[i], glob)) {
            return true;
        }
    }
    return false;
}

bool hold_has_in_scope(const struct hold *hold, const struct promotion *promotion)
{
    return (hold->kind != HOLD_AUTOMATIC || promotion_is(promotion, KIND_AUTOMATIC)) &&
           (hold->pipeline.size == 0 || bytes_equal(hold->pipeline, promotion->pipeline)) &&
           (hold->stage.size == 0 || bytes_equal(hold->stage, promotion->to)) &&
           (hold->repositories.size == 0 || is_in_repositories(promotion, hold->repositories));
}

/* Sets hold->is_found_by_content. */
static bool has_content(struct hold *hold, const struct search *search)
{
    struct buffer fingerprints;
    struct digest fingerprint;

    if (hold->digest.algorithm == 0 || is_promoted(search, &hold->digest) ||
        has_platform(search->txn, hold, NULL, &search->manifests)) {
        return true;
    }
    find_fingerprints(search->txn, hold, &fingerprints);
    DIGEST_LIST_FOR_EACH (fingerprint, buffer_view(&fingerprints)) {
        if (digest_set_has(&search->fingerprints, &fingerprint)) {
            hold->is_found_by_content = true;
        }
    }
    buffer_release(&fingerprints);
    return hold->is_found_by_content;
}

static bool stops(struct hold *hold, const struct search *search)
{
    struct search own = {search->txn, search->promotion, hold->repositories};
    bool is_stopped;

    if (!hold_has_in_scope(hold, search->promotion) || !has_content(hold, search)) {
        return false;
    }
    if (!hold->is_of_team || hold->kind != HOLD_QUARANTINE) {
        return true;
    }
    /* The content may be in another team's image of the same promotion. */
    hold->is_found_by_content = false;
    find_manifests(&own);
    is_stopped = has_content(hold, &own);
    search_release(&own);
    return is_stopped;
}

bool hold_find(struct catalog_txn *txn, const struct promotion *promotion, uint64_t now_ms,
               struct hold *out)
{
    return hold_find_among(txn, promotion, now_ms, NULL, NULL, out);
}

bool hold_find_among(struct catalog_txn *txn, const struct promotion *promotion, uint64_t now_ms,
                     bool (*counts)(const void *data, const struct hold *hold), const void *data,
                     struct hold *out)
{
    struct search search = {.txn = txn, .promotion = promotion};
    bool is_found = false;
    struct hold hold;

    if (table_count(txn, TABLE_HOLDS) == 0) {
        return false;
    }
    find_manifests(&search);
    HOLD_FOR_EACH (hold, txn, now_ms) {
        if (stops(&hold, &search) && (counts == NULL || counts(data, &hold))) {
            *out = hold;
            is_found = true;
            break;
        }
    }
    search_release(&search);
    return is_found;
}

size_t holds_find_freezes(struct catalog_txn *txn, const struct promotion *promotion,
                          uint64_t now_ms, struct hold *out, size_t max)
{
    struct hold hold;
    size_t n = 0;

    HOLD_FOR_EACH (hold, txn, now_ms) {
        if (hold.kind == HOLD_FREEZE && hold_has_in_scope(&hold, promotion) && n++ < max) {
            out[n - 1] = hold;
        }
    }
    return n;
}

static void add_children(const struct manifest_record *manifest, struct digest_set *set)
{
    struct reference reference;

    REFERENCE_FOR_EACH (reference, manifest) {
        if (reference.kind == REFERENCE_MANIFEST) {
            (void)digest_set_add(set, &reference.digest);
        }
    }
}

bool hold_allows_pull(struct catalog_txn *txn, struct bytes repository, const struct digest *digest,
                      const struct manifest_record *manifest, uint64_t now_ms, struct hold *out)
{
    struct digest_set children = {};
    bool is_allowed = true;
    struct hold hold;

    if (table_count(txn, TABLE_HOLDS) == 0) {
        return true;
    }
    if (manifest != NULL) {
        add_children(manifest, &children);
    }
    HOLD_FOR_EACH (hold, txn, now_ms) {
        if (hold.blocks_pull &&
            (hold.repositories.size == 0 || repository_glob_match(hold.repositories, repository)) &&
            (digest_equal(&hold.digest, digest) || refers_to(manifest, &hold.digest) ||
             has_platform(txn, &hold, digest, &children))) {
            *out = hold;
            is_allowed = false;
            break;
        }
    }
    digest_set_release(&children);
    return is_allowed;
}

/* The names of their start and end in the audit trail. */
