#include "node/api/mirrors/settings.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/document.h"
#include "base/text/duration.h"
#include "node/api/json_body.h"
#include "node/api/remotes/settings.h"
#include "node/api/setting.h"
#include "store/catalog/mirrors/mirrors.h"
#include "store/catalog/remotes/mirror_settings.h"
#include "store/catalog/remotes/remote_settings.h"
#include "store/catalog/remotes/remotes.h"

#define PLACE "the mirror"
constexpr int FOLLOW_MS = 60000; /* Interval between checks of a followed cluster. */

/* --- the remote ------------------------------------------------------------------------------- */

static bool is_same_url(const char *stored, struct bytes url)
{
    struct bytes without =
        url.size > 0 && url.data[url.size - 1] == '/' ? bytes_slice(url, 0, url.size - 1) : url;

    return stored != NULL && bytes_equal_string(without, stored);
}

/* Start with the current settings, since a PUT replaces them. A new remote serves no host: people
 * who follow a cluster know its name. */
static enum error begin_remote(struct catalog_txn *txn, struct bytes name, struct bytes url,
                               json_t **out, struct reason *why)
{
    struct remote_record old;
    const char *upstream;

    if (catalog_remote(txn, name, &old) != OK) {
        *out =
            json_pack("{s:o, s:s, s:[]}", "upstream", json_of_text(url), "fresh", "10s", "serves");
        return OK;
    }
    *out = remote_body_write(&old);
    upstream = json_member_string(*out, "upstream");
    return is_same_url(upstream, url)
               ? OK
               : fail(why, ERROR_CONFLICT,
                      "the remote " BYTES_FMT " is %.200s: give the mirror another name, or change "
                      "that with `caisson remote update`",
                      BYTES_ARG(name), upstream != NULL ? upstream : "another registry");
}

/* It may only provide the mirror's repositories. */
enum error mirror_followed_remote(struct catalog_txn *txn, struct bytes name, const json_t *body,
                                  json_t **out, struct reason *why)
{
    json_t *credentials = json_object_get(body, "credentials");
    enum error error = begin_remote(txn, name, json_member_bytes(body, "follow"), out, why);

    json_object_set_new(*out, "name", json_of_text(name));
    json_object_set(*out, "allow", json_object_get(body, "repositories"));
    json_object_set_new(*out, "preset", json_string("caisson"));
    if (json_is_string(credentials)) {
        json_object_set(*out, "credentials", credentials);
    }
    return error;
}

static enum error read_followed(struct catalog_txn *txn, struct bytes name, const json_t *body,
                                struct buffer *out, struct reason *why)
{
    json_t *remote;
    struct remote_record old;
    enum error error = mirror_followed_remote(txn, name, body, &remote, why);

    error = error != OK ? error : remote_body_read(txn, name, remote, out, why);
    if (error == OK && catalog_remote(txn, name, &old) == OK &&
        bytes_equal(old.settings, buffer_view(out))) {
        buffer_clear(out);
    }
    json_decref(remote);
    return error;
}

/* --- reading a body --------------------------------------------------------------------------- */

static enum error take_every(const json_t *body, uint64_t *out, struct reason *why)
{
    const json_t *value = json_object_get(body, "every");

    if (value == NULL || json_is_null(value)) {
        return OK;
    }
    if (!json_is_string(value)) {
        return fail(why, ERROR_INVALID, PLACE ": \"every\" must be a duration such as \"6h\"");
    }
    if (duration_parse(json_member_bytes(body, "every"), out, why) != OK) {
        reason_prefix(why, PLACE ", every");
        return ERROR_INVALID;
    }
    return *out >= MIRROR_EVERY_MIN_MS
               ? OK
               : fail(why, ERROR_INVALID, PLACE ": \"every\" must be at least %us",
                      MIRROR_EVERY_MIN_MS / 1000);
}

/* Read the settings of the remote; made: its body if it is created together with the mirror. False:
 * there is no such remote. */
static bool read_remote(struct catalog_txn *txn, struct bytes name, const json_t *made,
                        struct remote_settings *out)
{
    struct remote_record record;
    struct buffer stored;
    struct reason why;
    bool is_read;

    if (made == NULL) {
        return catalog_remote(txn, name, &record) == OK &&
               remote_settings_read(record.settings, out, &why) == OK;
    }
    buffer_init(&stored, REMOTE_SETTINGS_SIZE_MAX);
    is_read = remote_body_read(txn, name, made, &stored, &why) == OK &&
              remote_settings_read(buffer_view(&stored), out, &why) == OK;
    buffer_release(&stored);
    return is_read;
}

/* Docker Hub's "nginx" is "library/nginx". */
static json_t *whole_names(struct catalog_txn *txn, struct bytes remote, const json_t *made,
                           json_t *names)
{
    struct remote_settings settings;
    json_t *whole, *name;
    size_t i;

    if (!json_is_array(names) || !read_remote(txn, remote, made, &settings)) {
        return json_incref(names);
    }
    whole = json_array();
    json_array_foreach(names, i, name)
    {
        struct buffer local, full;

        buffer_init(&local, 2 * REMOTE_TEXT_MAX);
        buffer_init(&full, 2 * REMOTE_TEXT_MAX);
        buffer_print(&local, BYTES_FMT "/%s", BYTES_ARG(remote),
                     json_is_string(name) ? json_string_value(name) : "");
        remote_repository_whole(&settings, buffer_view(&local), &full);
        if (json_is_string(name) && !mirror_name_is_pattern(json_string_value(name)) &&
            buffer_status(&full) == OK) {
            json_array_append_new(whole, json_of_text(remote_upstream_name(buffer_view(&full))));
        } else {
            json_array_append(whole, name); /* Unchanged, to be checked later. */
        }
        buffer_release(&local);
        buffer_release(&full);
    }
    remote_settings_release(&settings);
    return whole;
}

static void copy_member(json_t *out, const json_t *body, const char *key)
{
    json_t *value = json_object_get(body, key);

    if (value != NULL && !json_is_null(value)) {
        json_object_set(out, key, value);
    }
}

/* YAML makes a number of "from: 17". */
static void copy_tags(json_t *out, const json_t *body)
{
    json_t *tags = json_object_get(body, "tags");
    const json_t *from = json_object_get(tags, "from");

    if (json_is_integer(from)) {
        tags = json_copy(tags);
        json_object_set_new(tags, "from",
                            json_sprintf("%lld", (long long)json_integer_value(from)));
        json_object_set_new(out, "tags", tags);
    } else {
        copy_member(out, body, "tags");
    }
}

/* Parse the settings and write them again. This checks them, and gives equal settings equal
 * bytes. */
static enum error write_stored(const json_t *stored, struct buffer *out, struct reason *why)
{
    struct mirror_settings settings;
    struct buffer text;
    enum error error;

    buffer_init(&text, MIRROR_SETTINGS_SIZE_MAX);
    json_write(&text, stored);
    error = buffer_status(&text) == OK
                ? mirror_settings_read(buffer_view(&text), &settings, why)
                : fail(why, ERROR_INVALID, PLACE "'s settings are longer than %u bytes",
                       MIRROR_SETTINGS_SIZE_MAX);
    buffer_release(&text);
    if (error == OK) {
        mirror_settings_write(out, &settings);
        mirror_settings_release(&settings);
    }
    return error;
}

static enum error read_settings(struct catalog_txn *txn, struct bytes remote, const json_t *made,
                                bool is_followed, const json_t *body, struct buffer *out,
                                struct reason *why)
{
    uint64_t every_ms = is_followed ? FOLLOW_MS : MIRROR_EVERY_MS;
    json_t *stored = json_object();
    enum error error = take_every(body, &every_ms, why);

    json_object_set_new(stored, "remote", json_of_text(remote));
    json_object_set_new(stored, "follow", json_boolean(is_followed));
    json_object_set_new(stored, "repositories",
                        whole_names(txn, remote, made, json_object_get(body, "repositories")));
    copy_tags(stored, body);
    copy_member(stored, body, "platforms");
    copy_member(stored, body, "budget");
    json_object_set_new(stored, "every_ms", json_integer((json_int_t)every_ms));
    error = error != OK ? error : write_stored(stored, out, why);
    json_decref(stored);
    return error;
}

static enum error check_members(struct bytes name, const json_t *body, struct reason *why)
{
    static const char *const texts[] = {"mirror", "remote", "follow", "credentials"};
    const json_t *tags = json_object_get(body, "tags");
    struct bytes text = BYTES_NONE;
    enum error error = setting_check_members(KIND_MIRROR, body, PLACE, why);

    for (size_t i = 0; i < sizeof texts / sizeof texts[0] && error == OK; i++) {
        error = document_text(body, PLACE, texts[i], &text, why);
    }
    error = error != OK ? error : json_body_check_name(body, PLACE, name, why);
    text = json_member_bytes(body, "mirror");
    if (error == OK && text.size > 0 && !bytes_equal(text, name)) {
        return fail(why, ERROR_INVALID, PLACE " is called " BYTES_FMT " here, not " BYTES_FMT,
                    BYTES_ARG(name), BYTES_ARG(bytes_slice(text, 0, 64)));
    }
    return error == OK && json_is_object(tags)
               ? setting_check_inner(KIND_MIRROR, body, "tags", "tags", why)
               : error;
}

enum error mirror_body_read(struct catalog_txn *txn, struct bytes name, const json_t *body,
                            const json_t *made, struct mirror_body *out, struct reason *why)
{
    struct bytes remote = json_member_bytes(body, "remote");
    bool is_followed = json_member_bytes(body, "follow").size > 0;
    enum error error;

    buffer_init(&out->settings, MIRROR_SETTINGS_SIZE_MAX);
    buffer_init(&out->remote, REMOTE_SETTINGS_SIZE_MAX);
    error = check_members(name, body, why);
    if (error != OK) {
        return error;
    }
    error = read_settings(txn, is_followed ? name : remote, made, is_followed, body, &out->settings,
                          why);
    if (error == OK && is_followed && remote.size > 0 && !bytes_equal(remote, name)) {
        error = fail(why, ERROR_INVALID,
                     PLACE " needs either a remote or the URL of a cluster to follow");
    }
    if (error == OK && is_followed) {
        error = read_followed(txn, name, body, &out->remote, why);
    }
    return error;
}

void mirror_body_release(struct mirror_body *body)
{
    buffer_release(&body->settings);
    buffer_release(&body->remote);
}

/* --- writing a body --------------------------------------------------------------------------- */

static void put_upstream(struct catalog_txn *txn, struct bytes name, json_t *object)
{
    struct remote_settings settings;
    struct remote_record remote;
    struct reason why;

    if (catalog_remote(txn, name, &remote) == OK &&
        remote_settings_read(remote.settings, &settings, &why) == OK) {
        json_object_set_new(object, "follow", json_string(settings.upstream));
        if (settings.credentials[0] != '\0') {
            json_object_set_new(object, "credentials", json_string(settings.credentials));
        }
        remote_settings_release(&settings);
    }
}

json_t *mirror_body_write(struct catalog_txn *txn, const struct mirror_record *mirror)
{
    json_t *object = json_pack("{s:o}", "name", json_of_text(mirror->name));
    struct mirror_settings settings;
    struct reason why;

    if (mirror_settings_read(mirror->settings, &settings, &why) != OK) {
        return object;
    }
    json_object_set_new(object, "remote", json_of_text(settings.remote));
    if (settings.is_followed) {
        put_upstream(txn, settings.remote, object);
    }
    remote_put_names(object, "repositories", &settings.repositories);
    json_object_set_new(object, "tags", mirror_tags_json(&settings));
    remote_put_names(object, "platforms", &settings.platforms);
    remote_put_time(object, "every", settings.every_ms);
    if (settings.budget > 0) {
        json_object_set_new(object, "budget", json_integer((json_int_t)settings.budget));
    }
    mirror_settings_release(&settings);
    return object;
}
