/* The settings of mirrors: reading, writing, and matching names of repositories. */

#include "store/catalog/remotes/mirror_settings.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/document.h"
#include "base/text/platform.h"
#include "base/text/version.h"
#include "store/catalog/name.h"
#include "store/catalog/remotes/remote_settings.h"
#include "store/catalog/remotes/remotes.h"

#include <string.h>

#define PLACE "the mirror"
constexpr int64_t TIME_MAX = 3650LL * 24 * 3600 * 1000;
constexpr int BUDGET_MAX = 1000000;

static const char *const members[] = {"remote",    "follow",   "repositories", "tags",
                                      "platforms", "every_ms", "budget",       NULL};
static const char *const tag_members[] = {"match", "deny", "from", "newest", NULL};

void mirror_settings_release(struct mirror_settings *settings)
{
    json_decref(settings->json);
    settings->json = NULL;
}

/* --- reading ---------------------------------------------------------------------------------- */

/* Only characters of names, and '*'; no '/' at either end. */
static bool is_valid_name(const char *name)
{
    size_t size = strlen(name);

    return size <= NAME_MAX_SIZE &&
           strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789._-/*") == size && name[0] != '/' &&
           name[size - 1] != '/' &&
           (mirror_name_is_pattern(name) || repository_name_is_valid(bytes_of_string(name)));
}

static enum error take_repositories(const json_t *object, struct mirror_settings *out,
                                    struct reason *why)
{
    enum error error = remote_take_names(object, PLACE, "repositories", &out->repositories, why);

    if (error != OK) {
        return error;
    }
    if (out->repositories.n == 0) {
        return fail(why, ERROR_INVALID,
                    PLACE " needs repositories, as their registry names them: library/nginx");
    }
    for (size_t i = 0; i < out->repositories.n; i++) {
        if (!is_valid_name(out->repositories.items[i])) {
            return fail(why, ERROR_INVALID,
                        PLACE ": \"%.100s\" is neither a repository nor a pattern such as team/**",
                        out->repositories.items[i]);
        }
    }
    return OK;
}

static enum error take_from(const json_t *tags, struct mirror_settings *out, struct reason *why)
{
    out->from = json_member_bytes(tags, "from");
    if (json_object_get(tags, "from") == NULL ||
        (version_parse(out->from, &out->from_version) && out->from_version.variant.size == 0)) {
        return OK;
    }
    return fail(why, ERROR_INVALID,
                "tags: from must be a version in quotes, such as \"1.27\". To select a variant, "
                "use match: [\"*-alpine\"]");
}

static enum error take_tags(const json_t *object, struct mirror_settings *out, struct reason *why)
{
    const json_t *tags = json_object_get(object, "tags");
    int64_t newest = 0;
    enum error error;

    if (tags == NULL) {
        return OK;
    }
    if (!json_is_object(tags)) {
        return fail(why, ERROR_INVALID,
                    PLACE
                    ": tags must be an object such as {\"match\": [\"v1.*\"], \"newest\": 5}");
    }
    error = remote_check_members(tags, "tags", tag_members, why);
    if (error == OK) {
        error = remote_take_names(tags, "tags", "match", &out->match, why);
    }
    if (error == OK) {
        error = remote_take_names(tags, "tags", "deny", &out->deny, why);
    }
    if (error == OK) {
        error = document_int(tags, "tags", "newest", 1, MIRROR_TAGS_MAX, &newest, why);
    }
    out->newest = (unsigned)newest;
    return error != OK ? error : take_from(tags, out, why);
}

static enum error take_platforms(const json_t *object, struct mirror_settings *out,
                                 struct reason *why)
{
    enum error error = remote_take_names(object, PLACE, "platforms", &out->platforms, why);

    for (size_t i = 0; i < out->platforms.n && error == OK; i++) {
        if (!platform_is_valid(out->platforms.items[i])) {
            error = fail(why, ERROR_INVALID,
                         PLACE
                         ": \"%.60s\" is not a valid platform, such as linux/amd64 or linux/arm/v7",
                         out->platforms.items[i]);
        }
    }
    return error;
}

static enum error take_numbers(const json_t *object, struct mirror_settings *out,
                               struct reason *why)
{
    const json_t *follow = json_object_get(object, "follow");
    int64_t every_ms = MIRROR_EVERY_MS, budget = 0;
    enum error error =
        document_int(object, PLACE, "every_ms", MIRROR_EVERY_MIN_MS, TIME_MAX, &every_ms, why);

    if (error == OK) {
        error = document_int(object, PLACE, "budget", 1, BUDGET_MAX, &budget, why);
    }
    if (error == OK && follow != NULL && !json_is_boolean(follow)) {
        error = fail(why, ERROR_INVALID, PLACE ": follow must be true or false");
    }
    out->is_followed = json_is_true(follow);
    out->every_ms = (uint64_t)every_ms;
    out->budget = (uint64_t)budget;
    return error;
}

static enum error take_all(const json_t *object, struct mirror_settings *out, struct reason *why)
{
    enum error error = remote_check_members(object, PLACE, members, why);

    if (error == OK) {
        error = document_text(object, PLACE, "remote", &out->remote, why);
    }
    if (error == OK && (out->remote.size == 0 || out->remote.size > REMOTE_NAME_MAX)) {
        error = fail(why, ERROR_INVALID,
                     PLACE " needs a remote, whose images it gets: see `caisson remote list`");
    }
    if (error == OK) {
        error = take_repositories(object, out, why);
    }
    if (error == OK) {
        error = take_tags(object, out, why);
    }
    if (error == OK) {
        error = take_platforms(object, out, why);
    }
    return error == OK ? take_numbers(object, out, why) : error;
}

enum error mirror_settings_read(struct bytes json, struct mirror_settings *out, struct reason *why)
{
    enum error error;

    *out = (struct mirror_settings){.every_ms = MIRROR_EVERY_MS};
    error = json_parse(json, MIRROR_SETTINGS_SIZE_MAX, &out->json, why);
    if (error != OK) {
        out->json = NULL;
        return ERROR_INVALID;
    }
    error = json_is_object(out->json)
                ? take_all(out->json, out, why)
                : fail(why, ERROR_INVALID, PLACE "'s settings must be an object");
    if (error != OK) {
        mirror_settings_release(out);
    }
    return error;
}

/* --- writing ---------------------------------------------------------------------------------- */

json_t *mirror_tags_json(const struct mirror_settings *settings)
{
    json_t *tags = json_object();

    remote_put_names(tags, "match", &settings->match);
    remote_put_names(tags, "deny", &settings->deny);
    if (settings->from.size > 0) {
        json_object_set_new(tags, "from",
                            json_stringn((const char *)settings->from.data, settings->from.size));
    }
    if (settings->newest > 0) {
        json_object_set_new(tags, "newest", json_integer(settings->newest));
    }
    return tags;
}

void mirror_settings_write(struct buffer *out, const struct mirror_settings *settings)
{
    json_t *object = json_object();

    json_object_set_new(object, "remote",
                        json_stringn((const char *)settings->remote.data, settings->remote.size));
    json_object_set_new(object, "follow", json_boolean(settings->is_followed));
    remote_put_names(object, "repositories", &settings->repositories);
    json_object_set_new(object, "tags", mirror_tags_json(settings));
    remote_put_names(object, "platforms", &settings->platforms);
    json_object_set_new(object, "every_ms", json_integer((json_int_t)settings->every_ms));
    if (settings->budget > 0) {
        json_object_set_new(object, "budget", json_integer((json_int_t)settings->budget));
    }
    json_write(out, object);
    json_decref(object);
}

/* --- names ------------------------------------------------------------------------------------ */

bool mirror_name_is_pattern(const char *name)
{
    return strchr(name, '*') != NULL;
}

bool mirror_has_patterns(const struct mirror_settings *settings)
{
    for (size_t i = 0; i < settings->repositories.n; i++) {
        if (mirror_name_is_pattern(settings->repositories.items[i])) {
            return true;
        }
    }
    return false;
}

bool mirror_names(const struct mirror_settings *settings, struct bytes upstream_name)
{
    for (size_t i = 0; i < settings->repositories.n; i++) {
        if (repository_glob_match(bytes_of_string(settings->repositories.items[i]),
                                  upstream_name)) {
            return true;
        }
    }
    return false;
}
