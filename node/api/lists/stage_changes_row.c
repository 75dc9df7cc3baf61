#include "node/api/lists/stage_changes.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/version.h"
#include "node/access/decision.h"
#include "node/api/lists/image_view.h"
#include "node/api/lists/tagged.h"
#include "node/api/version_tags.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/stage_tags.h"
#include "promotion/record/promotion.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/tags.h"

/* The versions of a row, their order, and the promotion that would remove the difference. */

/* --- versions --------------------------------------------------------------------------------- */

static void describe_image(const struct change_pair *pair, const struct change_side *side,
                           json_t *image)
{
    const struct tags_view in = {pair->txn, pair->access, side->repository};
    struct image_view view;

    if (side->digest.algorithm == 0) {
        return;
    }
    if (json_member_string(image, "version") == NULL) {
        json_object_set_new(image, "version", image_version_json(&in, &side->digest));
    }
    if (image_view_make(pair->txn, side->repository, &side->digest, BYTES_NONE, &view, NULL) ==
        OK) {
        json_object_set(image, "commit", json_object_get(view.document, "commit"));
        image_view_release(&view);
    }
}

static bool read_version(const json_t *row, const char *key, struct version *out)
{
    struct bytes text = json_member_bytes(json_object_get(row, key), "version");

    return text.size > 0 && version_parse(text, out);
}

/* Positive if the new image is the later one, 0 if that is not known. Without comparable versions,
 * the order is that in which both images arrived in the source. */
static int order_of(const struct change_pair *pair, const json_t *row)
{
    struct manifest_record old_record, new_record;
    struct version old, new;

    if (read_version(row, "before", &old) && read_version(row, "after", &new) &&
        bytes_equal(old.variant, new.variant) && version_compare(&new, &old) != 0) {
        return version_compare(&new, &old);
    }
    if (catalog_manifest(pair->txn, pair->after.repository, &pair->before.digest, &old_record) !=
            OK ||
        catalog_manifest(pair->txn, pair->after.repository, &pair->after.digest, &new_record) !=
            OK) {
        return 0;
    }
    return (new_record.since_ms > old_record.since_ms) -
           (new_record.since_ms < old_record.since_ms);
}

static const char *change_name(const struct change_pair *pair, const json_t *row)
{
    int order;

    if (!pair->before.is_known || !pair->after.is_known) {
        return "unknown";
    }
    if (pair->before.digest.algorithm == 0 || pair->after.digest.algorithm == 0) {
        return pair->before.digest.algorithm == 0 ? "new" : "only_in_target";
    }
    if (digest_equal(&pair->before.digest, &pair->after.digest)) {
        return "none";
    }
    order = order_of(pair, row);
    return order > 0 ? "upgrade" : order < 0 ? "downgrade" : "different";
}

void change_describe(const struct change_pair *pair, json_t *row)
{
    describe_image(pair, &pair->before, json_object_get(row, "before"));
    describe_image(pair, &pair->after, json_object_get(row, "after"));
    json_object_set_new(row, "change", json_string(change_name(pair, row)));
}

/* --- the promotion ---------------------------------------------------------------------------- */

static bool has_text(const json_t *list, const json_t *text)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        if (json_equal(json_array_get(list, i), text)) {
            return true;
        }
    }
    return false;
}

static bool names_new_image(const struct change_pair *pair, const json_t *tag)
{
    struct tag_record record;

    return json_is_string(tag) &&
           catalog_tag(pair->txn, pair->after.repository, json_bytes(tag), &record) == OK &&
           digest_equal(&record.digest, &pair->after.digest);
}

/* The names of the channels that the target has now. */
static json_t *target_channels(const struct change_pair *pair, const struct stage *to)
{
    json_t *names = json_array(), *channel;
    json_t *channels =
        channels_json(&(struct tags_view){pair->txn, NULL, pair->before.repository}, to, NULL);
    size_t i;

    json_array_foreach(channels, i, channel)
    {
        json_array_append(names, json_object_get(channel, "tag"));
    }
    json_decref(channels);
    return names;
}

/* The image's version, or else its first tag, and those of the target's channels that point to it
 * in the source. Other tags, such as branches and build numbers, remain in the source. */
static void choose_tags(const struct change_pair *pair, const struct stage *to, const json_t *row,
                        json_t *tags)
{
    json_t *version = json_object_get(json_object_get(row, "after"), "version"), *channel;
    const json_t *channels = to->channels != NULL ? to->channels : json_object_get(row, "channels");
    size_t i;

    if (names_new_image(pair, version)) {
        json_array_append(tags, version);
    }
    json_array_foreach(channels, i, channel)
    {
        if (json_array_size(tags) < PROMOTION_TAGS_MAX && names_new_image(pair, channel) &&
            !has_text(tags, channel)) {
            json_array_append_new(tags, json_deep_copy(channel)); /* Threads share the pipeline. */
        }
    }
    if (json_array_size(tags) == 0) {
        json_t *own = json_array();

        if (own_tags_add(pair->txn, pair->after.repository, &pair->after.digest, own)) {
            json_array_append(tags, json_array_get(own, 0));
        }
        json_decref(own);
    }
}

/* Fails with the reason why a promotion of all differences must not include this one. */
static enum error check_promotable(const struct change_pair *pair, const struct stage *to,
                                   const json_t *row, struct reason *why)
{
    const struct promotion_item item = {.target = pair->before.repository,
                                        .root = pair->after.digest};
    const json_t *tags = json_object_get(row, "tags");
    struct manifest_record manifest;
    const char *code;
    enum error error = OK;

    if (!pair->before.is_known || !pair->after.is_known) {
        return fail(why, ERROR_DENIED, "you do not have permission to pull from " BYTES_FMT,
                    BYTES_ARG(pair->after.is_known ? item.target : pair->after.repository));
    }
    if (!access_view_may(pair->access, ACTION_PROMOTE, pair->after.repository)) {
        return fail(why, ERROR_DENIED, "you do not have permission to promote from " BYTES_FMT,
                    BYTES_ARG(pair->after.repository));
    }
    if (bytes_equal_string(json_member_bytes(row, "change"), "downgrade")) {
        return fail(why, ERROR_CONFLICT, "stage %s has a later image", to->name);
    }
    if (pair->before.digest.algorithm != 0 &&
        catalog_manifest(pair->txn, item.target, &item.root, &manifest) == OK) {
        return fail(why, ERROR_CONFLICT,
                    "stage %s already had this image, and it was rolled back or replaced",
                    to->name);
    }
    for (size_t i = 0; i < json_array_size(tags) && error == OK; i++) {
        error =
            stage_tag_check(pair->txn, to, &item, json_bytes(json_array_get(tags, i)), &code, why);
    }
    return json_array_size(tags) > 0 ? error
                                     : fail(why, ERROR_CONFLICT, "the image no longer has a tag");
}

void change_plan(const struct change_pair *pair, const struct stage *to, json_t *row)
{
    struct bytes change = json_member_bytes(row, "change");
    struct reason why = {""};
    json_t *tags;

    if (bytes_equal_string(change, "none") || bytes_equal_string(change, "only_in_target")) {
        return;
    }
    tags = json_array();
    json_object_set_new(row, "tags", tags);
    json_object_set_new(row, "channels",
                        pair->before.is_known ? target_channels(pair, to) : json_array());
    if (pair->after.is_known) {
        choose_tags(pair, to, row, tags);
    }
    json_object_set_new(row, "obstacle",
                        check_promotable(pair, to, row, &why) == OK
                            ? json_null()
                            : json_of_text(bytes_of_string(why.text)));
}
