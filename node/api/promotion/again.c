#include "node/api/promotion/again.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/json.h"
#include "node/access/decision.h"
#include "node/api/promotion/obstacles.h"
#include "node/api/promotion/sight.h"
#include "promotion/evaluation/history_check.h"
#include "promotion/gates/gate.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/notes.h"
#include "promotion/record/promotion.h"
#include "promotion/releases/change.h"
#include "promotion/releases/release_name.h"
#include "promotion/releases/release_tags.h"
#include "promotion/views/image_failures.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/content/newest.h"
#include "store/catalog/content/tags.h"

constexpr unsigned NEWEST_TAGS_MAX = 20; /* The tags of the source that are searched for a fix. */

/* --- finding a fix ---------------------------------------------------------------------------- */

static bool has_image(const struct promotion *promotion, struct bytes source,
                      const struct digest *digest)
{
    for (size_t i = 0; i < promotion->n_items; i++) {
        if (bytes_equal(promotion->items[i].source, source) &&
            digest_equal(&promotion->items[i].root, digest)) {
            return true;
        }
    }
    return false;
}

/* An image that was there before the failed one belongs to another line, and fixes nothing. */
static bool came_later(const struct releases *source, const struct promotion_item *failed,
                       const struct digest *digest)
{
    return digest->algorithm != 0 && !digest_equal(digest, &failed->root) &&
           releases_arrival_ms(source, digest) > releases_arrival_ms(source, &failed->root);
}

/* The leading release is what the board would offer. The fix of a backport does not lead, so a
 * recent image also counts if its version is not lower. Algorithm 0: there is none. */
static struct digest find_newer(const struct releases *source, const struct promotion_item *failed)
{
    static const struct newest_place start = {};
    struct release_image old = release_image_of(source, &failed->root);
    struct release_image newer = release_image_of_leader(source);
    struct newest_place tag;
    unsigned n = 0;

    tag_copy(old.name, gate_item_tag(failed)); /* A rebuild has taken its tag in the source. */
    if (came_later(source, failed, &newer.digest) &&
        release_change_of(source->txn, source->stage, failed->source, &old, &newer) !=
            CHANGE_DOWNGRADE) {
        return newer.digest;
    }
    NEWEST_TAG_FOR_EACH (tag, source->txn, failed->source, &start) {
        struct tag_record record;
        int order;

        if (n++ == NEWEST_TAGS_MAX) {
            break;
        }
        if (release_tags_compare(tag.name, bytes_of_string(old.name), &order) && order >= 0 &&
            catalog_tag(source->txn, failed->source, tag.name, &record) == OK &&
            came_later(source, failed, &record.digest)) {
            return record.digest;
        }
    }
    return (struct digest){};
}

static void add_tag(struct promotion_item *item, struct bytes tag)
{
    if (item->n_tags < PROMOTION_TAGS_MAX && !bytes_equal(tag, item->tags[0].name)) {
        item->tags[item->n_tags++].name = tag;
    }
}

/* The fix gets the channels that were requested, and tags such as 1.4 that have moved to it. */
static void inherit_tags(struct catalog_txn *txn, const struct stage *stage,
                         const struct promotion_item *failed, struct promotion_item *fix)
{
    struct releases target;

    releases_open_empty(txn, stage, failed->target, &ENVIRONMENT_NOW, &target);
    for (size_t i = 0; i < failed->n_tags; i++) {
        struct bytes tag = failed->tags[i].name;
        struct tag_record record;

        if (!words_have(failed->notes, NOTE_ADDED, tag) &&
            (releases_role_of(&target, tag, &failed->root) == TAG_CHANNEL ||
             (catalog_tag(txn, failed->source, tag, &record) == OK &&
              digest_equal(&record.digest, &fix->root)))) {
            add_tag(fix, tag);
        }
    }
    releases_close(&target);
}

/* Writes the item that takes the place of the failed one. Its first tag is the image's own. */
static bool find_fix(struct catalog_txn *txn, const struct stage *stage,
                     const struct promotion *promotion, const struct promotion_item *failed,
                     struct promotion_item *out)
{
    struct gate_outcome objection;
    struct releases source;
    bool is_ruled_out = false;

    if (stage == NULL || stage->from == NULL || !promotion_is(promotion, KIND_PROMOTE)) {
        return false;
    }
    releases_open(txn, stage->from, failed->source, &ENVIRONMENT_NOW, &source);
    *out = (struct promotion_item){
        .source = failed->source, .target = failed->target, .root = find_newer(&source, failed)};
    if (out->root.algorithm != 0 && releases_state_of(&source, &out->root) != RELEASE_WITHDRAWN) {
        add_tag(out, release_tag_of(&source, &out->root));
    }
    releases_close(&source);
    if (out->n_tags == 0 || has_image(promotion, out->source, &out->root) ||
        release_is_current(txn, stage, out->target, &out->root)) {
        return false;
    }
    inherit_tags(txn, stage, failed, out);
    return !history_check_foresee(txn, stage, out, &objection, &is_ruled_out) || !is_ruled_out;
}

/* --- the offer -------------------------------------------------------------------------------- */

/* The first source from which the caller may not promote; empty if there is none. */
static struct bytes find_denied(const struct access_view *access, const struct promotion *promotion)
{
    for (size_t i = 0; i < promotion->n_items; i++) {
        if (!access_view_may(access, ACTION_PROMOTE, promotion->items[i].source)) {
            return promotion->items[i].source;
        }
    }
    return BYTES_NONE;
}

static json_t *fix_json(const struct promotion_item *fix)
{
    return json_pack("{s:o, s:o}", "tag", json_of_text(fix->tags[0].name), "digest",
                     json_of_digest(&fix->root));
}

json_t *again_fix_json(struct catalog_txn *txn, const struct access_view *access,
                       const struct stage *stage, const struct promotion *promotion,
                       const struct promotion_item *item)
{
    struct promotion_item fix;

    return find_denied(access, promotion).size == 0 && find_fix(txn, stage, promotion, item, &fix)
               ? fix_json(&fix)
               : NULL;
}

/* An item of a request. The new plan decides for itself about the tags that the old one added. */
static json_t *request_json(const struct promotion_item *item)
{
    json_t *tags = json_array();

    for (size_t i = 0; i < item->n_tags; i++) {
        if (!words_have(item->notes, NOTE_ADDED, item->tags[i].name)) {
            json_array_append_new(tags, json_of_text(item->tags[i].name));
        }
    }
    return json_pack("{s:o, s:o, s:o}", "repo", json_of_text(item->source), "digest",
                     json_of_digest(&item->root), "tags", tags);
}

static bool has_fix_for(const json_t *fixes, struct bytes source)
{
    for (size_t i = 0; i < json_array_size(fixes); i++) {
        if (bytes_equal(json_member_bytes(json_array_get(fixes, i), "repo"), source)) {
            return true;
        }
    }
    return false;
}

void again_add(struct catalog_txn *txn, const struct access_view *access, const struct stage *stage,
               const struct promotion *promotion, json_t *document)
{
    const json_t *failed_images = json_object_get(document, "failed_images");
    json_t *fixes = json_array(), *items = json_array(), *again;
    const struct bytes denied = find_denied(access, promotion);

    for (size_t i = 0; i < promotion->n_items; i++) {
        const struct promotion_item *item = &promotion->items[i];
        struct promotion_item fix;

        if (failed_images_have(failed_images, item) &&
            candidate_image_is_visible(access, item->source) && !has_fix_for(fixes, item->source) &&
            find_fix(txn, stage, promotion, item, &fix)) {
            json_t *view = fix_json(&fix);

            json_object_set_new(view, "repo", json_of_text(item->source));
            json_object_set_new(view, "image", image_label_json(&fix));
            json_object_set_new(view, "replaces", image_label_json(item));
            json_array_append_new(fixes, view);
            item = &fix;
        }
        json_array_append_new(items, request_json(item));
    }
    again = json_pack(
        "{s:o, s:o, s:o?}", "fixes", fixes, "items", items, "why_not",
        denied.size > 0
            ? json_sprintf("you need the permission to promote from " BYTES_FMT, BYTES_ARG(denied))
            : NULL);
    if (json_array_size(fixes) > 0) {
        json_object_set(document, "again", again);
    }
    json_decref(again);
}
