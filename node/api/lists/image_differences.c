#include "node/api/lists/image_differences.h"

#include "base/bytes.h"
#include "base/json.h"
#include "base/text/platform.h"

/* --- lists ------------------------------------------------------------------------------------ */

static bool has_platform(const json_t *list, const char *platform)
{
    const json_t *entry;
    size_t i;

    json_array_foreach(list, i, entry)
    {
        if (platform_same(json_member_bytes(entry, "platform"), bytes_of_string(platform))) {
            return true;
        }
    }
    return false;
}

/* Platforms that are only in the first list. */
static json_t *platforms_only_in(const json_t *list, const json_t *others)
{
    json_t *only = json_array();
    const json_t *entry;
    size_t i;

    json_array_foreach(list, i, entry)
    {
        const char *platform = json_member_string(entry, "platform");

        if (platform != NULL && !has_platform(others, platform)) {
            json_array_append_new(only, json_string(platform));
        }
    }
    return only;
}

/* Images have up to some hundred layers: a set of digests avoids comparing each pair. */
static json_t *digests_of(const json_t *layers)
{
    json_t *digests = json_object();
    const json_t *layer;
    size_t i;

    json_array_foreach(layers, i, layer)
    {
        json_object_set_new(digests, json_member_string(layer, "digest"), json_true());
    }
    return digests;
}

static json_t *layers_only_in(const json_t *layers, const json_t *others)
{
    json_t *only = json_array(), *digests = digests_of(others), *layer;
    size_t i;

    json_array_foreach(layers, i, layer)
    {
        if (json_object_get(digests, json_member_string(layer, "digest")) == NULL) {
            json_array_append(only, layer);
        }
    }
    json_decref(digests);
    return only;
}

static json_t *compare_layers(const json_t *before, const json_t *after)
{
    const json_t *old = json_object_get(before, "layers"), *new = json_object_get(after, "layers");
    json_t *added = layers_only_in(new, old), *removed = layers_only_in(old, new);

    return json_pack("{s:I, s:o, s:o}", "same",
                     (json_int_t)(json_array_size(new) - json_array_size(added)), "added", added,
                     "removed", removed);
}

/* --- settings --------------------------------------------------------------------------------- */

static json_t *or_null(json_t *value)
{
    return value != NULL ? json_incref(value) : json_null();
}

static void add_setting(json_t *list, const char *group, const char *name, json_t *before,
                        json_t *after)
{
    json_t *old = or_null(before), *new = or_null(after);

    if (!json_equal(old, new)) {
        json_array_append_new(
            list, json_pack("{s:o, s:O, s:O}", "name",
                            json_sprintf("%s%s%s", group, *group != '\0' ? "." : "", name),
                            "before", old, "after", new));
    }
    json_decref(old);
    json_decref(new);
}

/* Compare each variable or label separately. */
static void compare_members(json_t *list, const char *group, json_t *before, json_t *after)
{
    const char *key;
    json_t *value;

    json_object_foreach(after, key, value)
    {
        add_setting(list, group, key, json_object_get(before, key), value);
    }
    json_object_foreach(before, key, value)
    {
        if (json_object_get(after, key) == NULL) {
            add_setting(list, group, key, value, NULL);
        }
    }
}

static json_t *compare_settings(const json_t *before, const json_t *after)
{
    static const char *const whole[] = {"user",      "entrypoint", "command",
                                        "directory", "ports",      "volumes"};
    const json_t *old = json_object_get(before, "config"), *new = json_object_get(after, "config");
    json_t *list = json_array();

    /* Without both configs, nothing can be compared. */
    if (!json_is_object(old) || !json_is_object(new)) {
        return list;
    }
    for (size_t i = 0; i < sizeof whole / sizeof whole[0]; i++) {
        add_setting(list, "", whole[i], json_object_get(old, whole[i]),
                    json_object_get(new, whole[i]));
    }
    compare_members(list, "environment", json_object_get(old, "environment"),
                    json_object_get(new, "environment"));
    compare_members(list, "labels", json_object_get(old, "labels"), json_object_get(new, "labels"));
    return list;
}

json_t *image_differences(const json_t *before, const json_t *after)
{
    const json_t *old = json_object_get(before, "platforms");
    const json_t *new = json_object_get(after, "platforms");

    return json_pack(
        "{s:O, s:O, s:O?, s:[O, O], s:I, s:{s:o, s:o}, s:o, s:o}", "repository",
        json_object_get(before, "repository"), "digest", json_object_get(before, "digest"),
        "version", json_object_get(before, "version"), "commits", json_object_get(before, "commit"),
        json_object_get(after, "commit"), "bytes",
        (json_int_t)(json_member_int(after, "bytes", 0) - json_member_int(before, "bytes", 0)),
        "platforms", "added", platforms_only_in(new, old), "removed", platforms_only_in(old, new),
        "layers", compare_layers(before, after), "settings", compare_settings(before, after));
}
