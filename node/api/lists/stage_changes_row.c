#include "node/api/lists/stage_changes.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/version.h"
#include "node/access/decision.h"
#include "node/api/lists/current_release.h"
#include "node/api/lists/image_view.h"
#include "node/api/lists/tagged.h"
#include "node/api/version_tags.h"
#include "promotion/gates/scope.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/stage_tags.h"
#include "promotion/record/promotion.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/tags.h"

/* The versions of a row, their order, and the promotion that would remove the difference. */

#define NOTE_MAX         ((size_t)256 * 1024) /* Bytes. */
#define DROPPED_IS_FIXED ": vulnerabilities that only a dropped platform had are counted as fixed"

/* --- versions --------------------------------------------------------------------------------- */

/* Returns the names of the platforms as the keys of an object, which the caller owns. An image that
 * is not an index has none. NULL: there is no image. */
static json_t *describe_image(const struct change_pair *pair, const struct change_side *side,
                              json_t *image)
{
    const struct tags_view in = {pair->txn, pair->access, side->repository};
    json_t *platforms, *entry;
    struct image_view view;
    size_t i;

    if (side->digest.algorithm == 0) {
        return NULL;
    }
    if (json_member_string(image, "version") == NULL) {
        json_object_set_new(image, "version", image_version_json(&in, &side->digest));
    }
    if (image_view_make(pair->txn, side->repository, &side->digest, BYTES_NONE, &view, NULL) !=
        OK) {
        return NULL;
    }
    json_object_set(image, "commit", json_object_get(view.document, "commit"));
    platforms = json_object();
    json_array_foreach(json_object_get(view.document, "platforms"), i, entry)
    {
        if (json_member_string(entry, "platform") != NULL) {
            json_object_set_new(platforms, json_member_string(entry, "platform"), json_true());
        }
    }
    image_view_release(&view);
    return platforms;
}

/* Add a note that names the platforms that the other image lacks, if there are any. */
static void note_platforms(json_t *notes, json_t *platforms, const json_t *other, const char *start,
                           const char *end)
{
    struct buffer names;
    const char *name;
    json_t *value;

    buffer_init(&names, NOTE_MAX);
    json_object_foreach(platforms, name, value)
    {
        if (json_object_get(other, name) == NULL) {
            buffer_print(&names, "%s%s", names.size > 0 ? ", " : "", name);
        }
    }
    if (names.size > 0) {
        json_array_append_new(notes, json_sprintf("%s %s%s", start, buffer_string(&names), end));
    }
    buffer_release(&names);
}

/* The catalog does not know the platform of an image that is not an index. */
static void compare_platforms(json_t *notes, json_t *old, json_t *new)
{
    if (json_object_size(old) > 0 && json_object_size(new) > 0) {
        note_platforms(notes, new, old, "the new image adds", "");
        note_platforms(notes, old, new, "the new image drops", DROPPED_IS_FIXED);
    } else if (new != NULL && json_object_size(old) > 1) {
        note_platforms(notes, old, new, "the new image has one platform, but the old one has",
                       DROPPED_IS_FIXED);
    } else if (old != NULL && json_object_size(new) > 1) {
        note_platforms(notes, new, old, "the old image has one platform, but the new one has", "");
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
    const json_t *version = json_object_get(json_object_get(row, "after"), "version");
    int order;

    if (!pair->before.is_known || !pair->after.is_known) {
        return "unknown";
    }
    if (pair->before.digest.algorithm == 0 || pair->after.digest.algorithm == 0) {
        return pair->before.digest.algorithm == 0 ? "new" : "only_in_target";
    }
    if (digest_equal(&pair->before.digest, &pair->after.digest)) {
        return json_array_size(json_object_get(row, "other_versions")) > 0 ? "other_versions"
                                                                           : "none";
    }
    order = order_of(pair, row);
    if (order >= 0 && json_is_string(version) &&
        json_equal(version, json_object_get(json_object_get(row, "before"), "version"))) {
        return "rebuilt";
    }
    return order > 0 ? "upgrade" : order < 0 ? "downgrade" : "different";
}

void change_describe(const struct change_pair *pair, json_t *row)
{
    json_t *old = describe_image(pair, &pair->before, json_object_get(row, "before"));
    json_t *new = describe_image(pair, &pair->after, json_object_get(row, "after"));
    json_t *notes = json_array(), *tag;
    size_t i;

    json_array_foreach(json_object_get(row, "other_versions"), i, tag)
    {
        json_array_append_new(
            notes, json_sprintf("the target also lacks " BYTES_FMT ":%s, which is not the current "
                                "release and must be promoted separately",
                                BYTES_ARG(pair->after.repository), json_string_value(tag)));
    }
    compare_platforms(notes, old, new);
    json_object_set_new(row, "notes", notes);
    json_object_set_new(row, "change", json_string(change_name(pair, row)));
    json_decref(old);
    json_decref(new);
}

bool change_has_no_content(const struct change_pair *pair)
{
    return pair->after.is_known &&
           (pair->after.digest.algorithm == 0 ||
            !scope_may_be_image(pair->txn, pair->after.repository, &pair->after.digest));
}

/* --- the promotion ---------------------------------------------------------------------------- */

static bool names_new_image(const struct change_pair *pair, const json_t *tag)
{
    struct tag_record record;

    return json_is_string(tag) &&
           catalog_tag(pair->txn, pair->after.repository, json_bytes(tag), &record) == OK &&
           digest_equal(&record.digest, &pair->after.digest);
}

/* List the channels that the target has now, and those with a higher version than the new image. */
static void add_channels(const struct change_pair *pair, const struct stage *to, json_t *row)
{
    const struct tags_view in = {pair->txn, pair->access, pair->before.repository};
    struct bytes version = json_member_bytes(json_object_get(row, "after"), "version");
    json_t *channels = pair->before.is_known ? channels_json(&in, to, NULL) : NULL, *channel;
    json_t *names = json_array(), *higher = json_array();
    size_t i;

    json_array_foreach(channels, i, channel)
    {
        json_array_append(names, json_object_get(channel, "tag"));
        if (tag_is_higher(json_member_bytes(channel, "version"), version)) {
            json_array_append(higher, channel);
        }
    }
    json_object_set_new(row, "channels", names);
    json_object_set_new(row, "higher_channels", higher);
    json_decref(channels);
}

/* If one of the row's tags would move to a lower version, compare with the image that it has. */
static bool show_channel_downgrade(const struct change_pair *pair, json_t *row)
{
    json_t *channel;
    size_t i;

    json_array_foreach(json_object_get(row, "higher_channels"), i, channel)
    {
        struct change_pair other = *pair;

        if (json_list_has(json_object_get(row, "tags"), json_member_bytes(channel, "tag")) &&
            digest_parse(json_member_bytes(channel, "digest"), &other.before.digest) == OK) {
            json_object_set_new(row, "before",
                                json_pack("{s:O, s:O, s:n}", "digest",
                                          json_object_get(channel, "digest"), "version",
                                          json_object_get(channel, "version"), "commit"));
            change_describe(&other, row);
            return true;
        }
    }
    return false;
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
            !json_list_has(tags, json_bytes(channel))) {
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

bool change_plan(const struct change_pair *pair, const struct stage *to, json_t *row)
{
    struct bytes change = json_member_bytes(row, "change");
    struct reason why = {""};
    bool is_replaced;
    json_t *tags;

    if (bytes_equal_string(change, "none") || bytes_equal_string(change, "other_versions") ||
        bytes_equal_string(change, "only_in_target")) {
        return false;
    }
    tags = json_array();
    json_object_set_new(row, "tags", tags);
    add_channels(pair, to, row);
    if (pair->after.is_known) {
        choose_tags(pair, to, row, tags);
    }
    is_replaced = show_channel_downgrade(pair, row);
    json_object_set_new(row, "obstacle",
                        check_promotable(pair, to, row, &why) == OK
                            ? json_null()
                            : json_of_text(bytes_of_string(why.text)));
    return is_replaced;
}
