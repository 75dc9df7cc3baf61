/* The settings of remotes: reading, writing, and checks of names. apply reads them too
 * (remote.put), so all versions with the same feature level must agree whether a text is valid. */

#include "store/catalog/remotes/remote_settings.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/document.h"
#include "store/catalog/level.h"
#include "store/catalog/name.h"
#include "store/catalog/placement.h"
#include "store/catalog/remotes/remotes.h"
#include "store/catalog/replay.h"

#include <string.h>

constexpr unsigned FRESH_DEFAULT_MS = 60000;
constexpr int64_t TIME_MAX_MS = 3650LL * 24 * 3600 * 1000;
constexpr int64_t SIZE_MAX_BYTES = 1LL << 53;
constexpr unsigned COPIES_OF_REMOTES = 2;
#define PLACE      "the remote"
#define DOCKER_HUB "docker-hub"

void remote_settings_default(struct remote_settings *out)
{
    *out = (struct remote_settings){.upstream = "",
                                    .preset = "generic",
                                    .credentials = "",
                                    .fresh_ms = FRESH_DEFAULT_MS,
                                    .unused_ms = REMOTE_FOR_EVER,
                                    .max_bytes = REMOTE_FOR_EVER,
                                    .gone_ms = REMOTE_FOR_EVER,
                                    .copies = COPIES_OF_REMOTES,
                                    .is_direct = true};
}

void remote_settings_release(struct remote_settings *settings)
{
    json_decref(settings->json);
    settings->json = NULL;
}

/* --- reading ---------------------------------------------------------------------------------- */

static const char *const members[] = {"upstream", "preset", "serves",  "credentials", "auth_hosts",
                                      "fresh_ms", "fixed",  "allow",   "deny",        "rate",
                                      "copies",   "direct", "offline", "keep",        NULL};
static const char *const keep_members[] = {"unused_ms", "bytes", "gone_ms", NULL};

enum error remote_check_members(const json_t *object, const char *place, const char *const *allowed,
                                struct reason *why)
{
    const char *key;
    json_t *value;

    json_object_foreach((json_t *)object, key, value)
    {
        size_t i = 0;

        while (allowed[i] != NULL && strcmp(allowed[i], key) != 0) {
            i++;
        }
        if (allowed[i] == NULL) {
            return fail(why, ERROR_INVALID, "%s has no setting \"%.60s\"", place, key);
        }
    }
    return OK;
}

/* Texts of settings are printed ASCII: they go into URLs, file names and headers. */
static bool is_plain(const char *text, size_t size)
{
    for (size_t i = 0; i < size; i++) {
        if (text[i] <= ' ' || text[i] > '~' || text[i] == '"' || text[i] == '\\') {
            return false;
        }
    }
    return size > 0 && size <= REMOTE_TEXT_MAX;
}

static enum error take_text(const json_t *object, const char *key, const char **out,
                            struct reason *why)
{
    const json_t *value = json_object_get(object, key);

    if (value == NULL) {
        return OK;
    }
    if (!json_is_string(value) || !is_plain(json_string_value(value), json_string_length(value))) {
        return fail(why, ERROR_INVALID,
                    PLACE ": %s must be a string without spaces, at most %u bytes long", key,
                    REMOTE_TEXT_MAX);
    }
    *out = json_string_value(value);
    return OK;
}

enum error remote_take_names(const json_t *object, const char *place, const char *key,
                             struct remote_names *out, struct reason *why)
{
    const json_t *list = json_object_get(object, key);
    size_t i;

    if (list == NULL) {
        return OK;
    }
    if (!json_is_array(list) || json_array_size(list) > REMOTE_NAMES_MAX) {
        return fail(why, ERROR_INVALID, "%s: %s must be a list of at most %u strings", place, key,
                    REMOTE_NAMES_MAX);
    }
    for (i = 0; i < json_array_size(list); i++) {
        const json_t *item = json_array_get(list, i);

        if (!json_is_string(item) || !is_plain(json_string_value(item), json_string_length(item))) {
            return fail(
                why, ERROR_INVALID,
                "%s: the entries of %s must be strings without spaces, each at most %u bytes long",
                place, key, REMOTE_TEXT_MAX);
        }
        out->items[out->n++] = json_string_value(item);
    }
    return OK;
}

static enum error take_bool(const json_t *object, const char *key, bool *out, struct reason *why)
{
    const json_t *value = json_object_get(object, key);

    if (value != NULL && !json_is_boolean(value)) {
        return fail(why, ERROR_INVALID, PLACE ": %s must be true or false", key);
    }
    *out = value != NULL ? json_is_true(value) : *out;
    return OK;
}

/* least is 1 if 0 would be meaningless; a missing member leaves *out unchanged. */
static enum error take_number(const json_t *object, const char *key, int64_t least, int64_t most,
                              uint64_t *out, struct reason *why)
{
    int64_t number = -1;
    enum error error = document_int(object, PLACE, key, least, most, &number, why);

    if (error == OK && number >= 0) {
        *out = (uint64_t)number;
    }
    return error;
}

static enum error take_keep(const json_t *object, struct remote_settings *out, struct reason *why)
{
    const json_t *keep = json_object_get(object, "keep");
    enum error error;

    if (keep == NULL) {
        return OK;
    }
    if (!json_is_object(keep)) {
        return fail(why, ERROR_INVALID, PLACE ": keep must be an object");
    }
    error = remote_check_members(keep, "keep", keep_members, why);
    if (error == OK) {
        error = take_number(keep, "unused_ms", 1000, TIME_MAX_MS, &out->unused_ms, why);
    }
    if (error == OK) {
        error = take_number(keep, "bytes", 1, SIZE_MAX_BYTES, &out->max_bytes, why);
    }
    if (error == OK) {
        error = take_number(keep, "gone_ms", 0, TIME_MAX_MS, &out->gone_ms, why);
    }
    return error;
}

/* http://host[:port][/path]: no login, which would be in every log, and nothing after the path. */
static enum error check_upstream(const char *upstream, struct reason *why)
{
    struct bytes url = bytes_of_string(upstream);
    size_t scheme = bytes_starts_with(url, BYTES_LITERAL("https://"))  ? 8
                    : bytes_starts_with(url, BYTES_LITERAL("http://")) ? 7
                                                                       : 0;

    if (scheme == 0 || url.size == scheme || url.data[scheme] == '/' || url.data[scheme] == ':') {
        return fail(why, ERROR_INVALID,
                    PLACE ": upstream must be a URL such as https://registry-1.docker.io");
    }
    if (strpbrk(upstream, "@?#") != NULL) {
        return fail(
            why, ERROR_INVALID,
            PLACE
            ": upstream must not contain a login, query or fragment; credentials are in a file "
            "that the setting \"credentials\" names");
    }
    if (url.data[url.size - 1] == '/') {
        return fail(why, ERROR_INVALID, PLACE ": upstream must not end with a '/'");
    }
    return OK;
}

/* The name of a file in a directory of every node. */
static enum error check_credentials(const char *name, struct reason *why)
{
    return strchr(name, '/') == NULL && name[0] != '.'
               ? OK
               : fail(why, ERROR_INVALID,
                      PLACE ": credentials must be the name of a file in the directory "
                            "remote_credentials, not a path");
}

static enum error take_texts(const json_t *object, struct remote_settings *out, struct reason *why)
{
    const struct {
        const char *key;
        struct remote_names *names;
    } lists[] = {{"serves", &out->serves},
                 {"auth_hosts", &out->auth_hosts},
                 {"fixed", &out->fixed},
                 {"allow", &out->allow},
                 {"deny", &out->deny}};
    enum error error = take_text(object, "upstream", &out->upstream, why);

    if (error == OK) {
        error = check_upstream(out->upstream, why);
    }
    if (error == OK) {
        error = take_text(object, "preset", &out->preset, why);
    }
    if (error == OK) {
        error = take_text(object, "credentials", &out->credentials, why);
    }
    if (error == OK) {
        error = check_credentials(out->credentials, why);
    }
    for (size_t i = 0; i < sizeof lists / sizeof lists[0] && error == OK; i++) {
        error = remote_take_names(object, PLACE, lists[i].key, lists[i].names, why);
    }
    return error;
}

static enum error take_all(const json_t *object, struct remote_settings *out, struct reason *why)
{
    uint64_t copies = out->copies;
    enum error error = remote_check_members(object, PLACE, members, why);

    if (error == OK) {
        error = take_texts(object, out, why);
    }
    if (error == OK) {
        error = take_number(object, "fresh_ms", 1000, TIME_MAX_MS, &out->fresh_ms, why);
    }
    if (error == OK) {
        error = take_number(object, "rate", 0, SIZE_MAX_BYTES, &out->rate, why);
    }
    if (error == OK) {
        error = take_number(object, "copies", 1, COPIES_MAX, &copies, why);
    }
    if (error == OK) {
        error = take_bool(object, "direct", &out->is_direct, why);
    }
    if (error == OK) {
        error = take_bool(object, "offline", &out->is_offline, why);
    }
    out->copies = (unsigned)copies;
    return error == OK ? take_keep(object, out, why) : error;
}

enum error remote_settings_read(struct bytes json, struct remote_settings *out, struct reason *why)
{
    enum error error;

    remote_settings_default(out);
    error = json_parse(json, REMOTE_SETTINGS_SIZE_MAX, &out->json, why);
    if (error != OK) {
        out->json = NULL;
        return ERROR_INVALID;
    }
    if (json_is_object(out->json)) {
        error = take_all(out->json, out, why);
    } else {
        error = fail(why, ERROR_INVALID, PLACE "'s settings must be an object");
    }
    if (error != OK) {
        remote_settings_release(out);
    }
    return error;
}

/* --- writing ---------------------------------------------------------------------------------- */

void remote_put_names(json_t *object, const char *key, const struct remote_names *names)
{
    json_t *list = json_array();

    for (size_t i = 0; i < names->n; i++) {
        json_array_append_new(list, json_string(names->items[i]));
    }
    json_object_set_new(object, key, list);
}

static void put_bound(json_t *object, const char *key, uint64_t number)
{
    if (number != REMOTE_FOR_EVER) {
        json_object_set_new(object, key, json_integer((json_int_t)number));
    }
}

static void put_text(json_t *object, const char *key, const char *text)
{
    if (text[0] != '\0') {
        json_object_set_new(object, key, json_string(text));
    }
}

void remote_settings_write(struct buffer *out, const struct remote_settings *settings)
{
    json_t *keep = json_object(), *object = json_object();

    put_text(object, "upstream", settings->upstream);
    put_text(object, "preset", settings->preset);
    put_text(object, "credentials", settings->credentials);
    remote_put_names(object, "serves", &settings->serves);
    remote_put_names(object, "auth_hosts", &settings->auth_hosts);
    remote_put_names(object, "fixed", &settings->fixed);
    remote_put_names(object, "allow", &settings->allow);
    remote_put_names(object, "deny", &settings->deny);
    put_bound(object, "fresh_ms", settings->fresh_ms);
    put_bound(object, "rate", settings->rate);
    put_bound(object, "copies", settings->copies);
    json_object_set_new(object, "direct", json_boolean(settings->is_direct));
    json_object_set_new(object, "offline", json_boolean(settings->is_offline));
    put_bound(keep, "unused_ms", settings->unused_ms);
    put_bound(keep, "bytes", settings->max_bytes);
    put_bound(keep, "gone_ms", settings->gone_ms);
    json_object_set_new(object, "keep", keep);
    json_write(out, object);
    json_decref(object);
}

/* --- names ------------------------------------------------------------------------------------ */

static bool matches_one(const struct remote_names *globs, struct bytes name, struct bytes other)
{
    for (size_t i = 0; i < globs->n; i++) {
        struct bytes glob = bytes_of_string(globs->items[i]);

        if (repository_glob_match(glob, name) || repository_glob_match(glob, other)) {
            return true;
        }
    }
    return false;
}

/* "nginx" for Docker Hub's "library/nginx"; other names as they are. */
static struct bytes shortest_name(const struct remote_settings *settings, struct bytes name)
{
    struct bytes rest = remote_upstream_name(name);

    return strcmp(settings->preset, DOCKER_HUB) == 0 &&
                   bytes_starts_with(name, BYTES_LITERAL("library/")) && bytes_find(rest, '/') < 0
               ? rest
               : name;
}

bool remote_settings_allow_at(unsigned level, const struct remote_settings *settings,
                              struct bytes upstream_name)
{
    struct bytes other = level >= LEVEL_7 ? shortest_name(settings, upstream_name) : upstream_name;

    return !matches_one(&settings->deny, upstream_name, other) &&
           (settings->allow.n == 0 || matches_one(&settings->allow, upstream_name, other));
}

bool remote_settings_allow(const struct remote_settings *settings, struct bytes upstream_name)
{
    return remote_settings_allow_at(LEVEL_MAX, settings, upstream_name);
}

/* Three names of the same registry, which clients and documents all use. */
static struct bytes one_host(struct bytes host)
{
    return bytes_equal_string(host, "index.docker.io") ||
                   bytes_equal_string(host, "registry-1.docker.io")
               ? BYTES_LITERAL("docker.io")
               : host;
}

bool remote_settings_serve(const struct remote_settings *settings, struct bytes host)
{
    for (size_t i = 0; i < settings->serves.n; i++) {
        if (bytes_equal(one_host(bytes_of_string(settings->serves.items[i])), one_host(host))) {
            return true;
        }
    }
    return false;
}

struct bytes remote_served_path(const char *upstream, struct bytes host)
{
    const char *scheme_end = strstr(upstream, "://");
    struct bytes rest = bytes_of_string(scheme_end != NULL ? scheme_end + 3 : upstream);
    ptrdiff_t slash = bytes_find(rest, '/');

    return slash >= 0 && bytes_equal(one_host(bytes_slice(rest, 0, (size_t)slash)), one_host(host))
               ? bytes_slice(rest, (size_t)slash + 1, rest.size)
               : BYTES_NONE;
}

struct bytes remote_upstream_name(struct bytes repository)
{
    ptrdiff_t end = bytes_find(repository, '/');

    return end < 0 ? BYTES_NONE : bytes_slice(repository, (size_t)end + 1, repository.size);
}

void remote_repository_whole(const struct remote_settings *settings, struct bytes repository,
                             struct buffer *out)
{
    struct bytes name = remote_upstream_name(repository);

    if (strcmp(settings->preset, DOCKER_HUB) == 0 && name.size > 0 && bytes_find(name, '/') < 0) {
        buffer_append(out, bytes_slice(repository, 0, repository.size - name.size));
        buffer_append_string(out, "library/");
        buffer_append(out, name);
    } else {
        buffer_append(out, repository);
    }
}
