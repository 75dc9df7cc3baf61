#include "node/api/remotes/settings.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/byte_size.h"
#include "base/text/document.h"
#include "base/text/duration.h"
#include "node/api/json_body.h"
#include "node/api/setting.h"
#include "node/remotes/upstream/location.h"
#include "node/remotes/upstream/presets.h"
#include "store/catalog/remotes/remote_settings.h"
#include "store/catalog/remotes/remotes.h"

#include <stdio.h>
#include <string.h>

#define PLACE "the remote"

/* --- reading a body --------------------------------------------------------------------------- */

/* A duration, or 0 if that is allowed (immediately); -1: omitted. */
static enum error take_time(const json_t *object, const char *key, bool may_be_0, json_t *out,
                            const char *stored, struct reason *why)
{
    const json_t *value = json_object_get(object, key);
    struct bytes text = json_member_bytes(object, key);
    uint64_t ms = 0;
    enum error error;

    if (value == NULL || json_is_null(value)) {
        return OK;
    }
    if (may_be_0 && json_is_integer(value) && json_integer_value(value) == 0) {
        json_object_set_new(out, stored, json_integer(0));
        return OK;
    }
    if (!json_is_string(value)) {
        return fail(why, ERROR_INVALID, PLACE ": %s must be a duration such as \"1m\" or \"30d\"",
                    key);
    }
    error = duration_parse_as(text, may_be_0 ? DURATION_OR_ZERO : 0, &ms, why);
    if (error != OK) {
        reason_prefix(why, PLACE ", %s", key);
        return ERROR_INVALID;
    }
    json_object_set_new(out, stored, json_integer((json_int_t)ms));
    return OK;
}

static enum error take_size(const json_t *object, const char *key, json_t *out, struct reason *why)
{
    json_t *value = json_object_get(object, key);
    uint64_t size = 0;

    if (value == NULL || json_is_null(value)) {
        return OK;
    }
    if (json_is_integer(value)) {
        json_object_set(out, key, value);
        return OK;
    }
    if (!json_is_string(value)) {
        return fail(why, ERROR_INVALID,
                    PLACE ": %s must be a number of bytes, or a size such as \"200GiB\"", key);
    }
    if (byte_size_parse(json_member_bytes(object, key), INT64_MAX, &size, why) != OK) {
        reason_prefix(why, PLACE ", %s", key);
        return ERROR_INVALID;
    }
    json_object_set_new(out, key, json_integer((json_int_t)size));
    return OK;
}

static enum error take_keep(const json_t *body, json_t *out, struct reason *why)
{
    const json_t *keep = json_object_get(body, "keep");
    json_t *stored;
    enum error error;

    if (keep == NULL || json_is_null(keep)) {
        return OK;
    }
    error = setting_check_inner(KIND_REMOTE, body, "keep", "keep", why);
    if (error != OK) {
        return error;
    }
    stored = json_object();
    json_object_set_new(out, "keep", stored);
    error = take_time(keep, "unused", false, stored, "unused_ms", why);
    error = error != OK ? error : take_size(keep, "bytes", stored, why);
    return error != OK ? error : take_time(keep, "gone", true, stored, "gone_ms", why);
}

/* The preset named in the body, or else derived from the upstream or the remote's name. */
static enum error find_preset(struct bytes name, const json_t *body, const struct preset **out,
                              struct reason *why)
{
    const char *preset = json_member_string(body, "preset");
    const char *upstream = json_member_string(body, "upstream");
    struct buffer names;
    char text[REMOTE_NAME_MAX + 1];

    snprintf(text, sizeof text, "%.*s", BYTES_ARG(name));
    *out = preset != NULL     ? preset_find(preset)
           : upstream != NULL ? preset_of_url(upstream)
                              : preset_find(text);
    if (*out != NULL && (upstream != NULL || (*out)->upstream != NULL)) {
        return OK;
    }
    if (preset == NULL || *out != NULL) {
        return fail(why, ERROR_INVALID,
                    PLACE " needs an upstream: the URL of a registry, such as https://ghcr.io");
    }
    buffer_init(&names, 512);
    for (size_t i = 0; preset_at(i) != NULL; i++) {
        buffer_print(&names, "%s%s", i > 0 ? ", " : "", preset_at(i)->name);
    }
    reason_set(why, PLACE ": preset \"%.60s\" is not one of %s", preset, buffer_string(&names));
    buffer_release(&names);
    return ERROR_INVALID;
}

/* --- served hosts ----------------------------------------------------------------------------- */

static bool another_serves(struct catalog_txn *txn, struct bytes name, struct bytes host)
{
    struct remote_settings settings;
    struct remote_record other;
    struct reason why;

    REMOTE_FOR_EACH (other, txn) {
        if (!bytes_equal(other.name, name) &&
            remote_settings_read(other.settings, &settings, &why) == OK) {
            bool serves = remote_settings_serve(&settings, host);

            remote_settings_release(&settings);
            if (serves) {
                return true;
            }
        }
    }
    return false;
}

/* The hosts of the preset, or the upstream's own, except hosts that another remote serves. */
static json_t *default_hosts(struct catalog_txn *txn, struct bytes name,
                             const struct preset *preset, const char *upstream)
{
    char own[LOCATION_HOST_MAX];
    json_t *hosts = json_array();
    struct bytes rest;

    location_host(upstream, own);
    rest = bytes_of_string(preset->serves[0] != '\0' ? preset->serves : own);
    while (rest.size > 0) {
        ptrdiff_t end = bytes_find(rest, ' ');
        struct bytes host = end < 0 ? rest : bytes_slice(rest, 0, (size_t)end);

        if (!another_serves(txn, name, host)) {
            json_array_append_new(hosts, json_stringn((const char *)host.data, host.size));
        }
        rest = end < 0 ? BYTES_NONE : bytes_slice(rest, (size_t)end + 1, rest.size);
    }
    return hosts;
}

/* --- all settings ----------------------------------------------------------------------------- */

static enum error take_members(const json_t *body, json_t *out, struct reason *why)
{
    static const char *const as_they_are[] = {"credentials", "auth_hosts", "fixed",  "allow",
                                              "deny",        "copies",     "direct", "offline"};
    enum error error = take_time(body, "fresh", false, out, "fresh_ms", why);

    for (size_t i = 0; i < sizeof as_they_are / sizeof as_they_are[0]; i++) {
        json_t *value = json_object_get(body, as_they_are[i]);

        if (value != NULL && !json_is_null(value)) {
            json_object_set(out, as_they_are[i], value);
        }
    }
    error = error != OK ? error : take_size(body, "rate", out, why);
    return error != OK ? error : take_keep(body, out, why);
}

static enum error take_registry(struct catalog_txn *txn, struct bytes name, const json_t *body,
                                json_t *out, struct reason *why)
{
    struct bytes text = BYTES_NONE;
    const char *upstream = json_member_string(body, "upstream");
    json_t *serves = json_object_get(body, "serves");
    const struct preset *preset;
    enum error error = document_text(body, PLACE, "preset", &text, why);
    size_t size;

    error = error != OK ? error : document_text(body, PLACE, "upstream", &text, why);
    error = error != OK ? error : find_preset(name, body, &preset, why);
    if (error != OK) {
        return error;
    }
    upstream = upstream != NULL ? upstream : preset->upstream;
    size = strlen(upstream);
    size -= size > 0 && upstream[size - 1] == '/';
    json_object_set_new(out, "upstream", json_stringn(upstream, size));
    json_object_set_new(out, "preset", json_string(preset->name));
    if (serves != NULL && !json_is_null(serves)) {
        json_object_set(out, "serves", serves);
    } else {
        json_object_set_new(out, "serves", default_hosts(txn, name, preset, upstream));
    }
    return OK;
}

/* A login belongs to one registry: do not silently send it to another upstream. */
static enum error check_login(struct catalog_txn *txn, struct bytes name,
                              const struct remote_settings *settings, struct reason *why)
{
    struct remote_settings old;
    struct remote_record remote;
    struct reason unused;
    enum error error = OK;

    if (settings->credentials[0] == '\0' || catalog_remote(txn, name, &remote) != OK ||
        remote_settings_read(remote.settings, &old, &unused) != OK) {
        return OK;
    }
    if (strcmp(old.credentials, settings->credentials) == 0 &&
        !location_is_same_origin(old.upstream, settings->upstream)) {
        error = fail(
            why, ERROR_INVALID,
            PLACE
            ": the login %.60s is for %.100s, but would be sent to %.100s: set credentials to "
            "another login. If it is valid for both, set the upstream without credentials first",
            old.credentials, old.upstream, settings->upstream);
    }
    remote_settings_release(&old);
    return error;
}

/* Stricter than the log, whose rules cannot change: "http://host:" usually comes
 * from a script whose port is unset. */
static enum error check_port(const char *upstream, struct reason *why)
{
    const char *host = upstream + strcspn(upstream, "/");
    size_t size;

    host += strspn(host, "/");
    size = strcspn(host, "/");
    return size > 0 && host[size - 1] != ':' && location_is_same_origin(upstream, upstream)
               ? OK
               : fail(why, ERROR_INVALID,
                      PLACE ": upstream must be a URL such as https://registry-1.docker.io or "
                            "http://10.0.0.1:5000, not %.200s",
                      upstream);
}

/* Parse the settings and write them again. This checks them, and gives equal settings equal
 * bytes. */
static enum error write_stored(struct catalog_txn *txn, struct bytes name, const json_t *stored,
                               struct buffer *out, struct reason *why)
{
    struct remote_settings settings;
    struct buffer text;
    enum error error;

    buffer_init(&text, REMOTE_SETTINGS_SIZE_MAX);
    json_write(&text, stored);
    error = buffer_status(&text) == OK
                ? remote_settings_read(buffer_view(&text), &settings, why)
                : fail(why, ERROR_INVALID, PLACE "'s settings are longer than %u bytes",
                       REMOTE_SETTINGS_SIZE_MAX);
    buffer_release(&text);
    if (error != OK) {
        return error;
    }
    error = check_port(settings.upstream, why);
    error = error != OK ? error : check_login(txn, name, &settings, why);
    if (error == OK) {
        remote_settings_write(out, &settings);
    }
    remote_settings_release(&settings);
    return error;
}

enum error remote_body_read(struct catalog_txn *txn, struct bytes name, const json_t *body,
                            struct buffer *out, struct reason *why)
{
    struct bytes remote = json_member_bytes(body, "remote");
    json_t *stored;
    enum error error = setting_check_members(KIND_REMOTE, body, PLACE, why);

    error = error != OK ? error : json_body_check_name(body, PLACE, name, why);
    if (error == OK && json_object_get(body, "remote") != NULL && !bytes_equal(remote, name)) {
        error = fail(why, ERROR_INVALID, PLACE " is called " BYTES_FMT " here, not " BYTES_FMT,
                     BYTES_ARG(name), BYTES_ARG(bytes_slice(remote, 0, 64)));
    }
    if (error != OK) {
        return error;
    }
    stored = json_object();
    error = take_registry(txn, name, body, stored, why);
    error = error != OK ? error : take_members(body, stored, why);
    error = error != OK ? error : write_stored(txn, name, stored, out, why);
    json_decref(stored);
    return error;
}

/* --- writing a body --------------------------------------------------------------------------- */

void remote_put_time(json_t *object, const char *key, uint64_t ms)
{
    char text[DURATION_TEXT_MAX];

    if (ms != REMOTE_FOR_EVER) {
        duration_format_exact(ms, text);
        json_object_set_new(object, key, json_string(text));
    }
}

static json_t *names_json(const struct remote_names *names)
{
    json_t *list = json_array();

    for (size_t i = 0; i < names->n; i++) {
        json_array_append_new(list, json_string(names->items[i]));
    }
    return list;
}

static json_t *keep_json(const struct remote_settings *settings)
{
    json_t *keep = json_object();

    remote_put_time(keep, "unused", settings->unused_ms);
    if (settings->max_bytes != REMOTE_FOR_EVER) {
        json_object_set_new(keep, "bytes", json_integer((json_int_t)settings->max_bytes));
    }
    remote_put_time(keep, "gone", settings->gone_ms);
    return keep;
}

json_t *remote_body_write(const struct remote_record *remote)
{
    struct remote_settings settings;
    struct reason why;
    json_t *object =
        json_pack("{s:s%}", "name", (const char *)remote->name.data, remote->name.size);

    if (remote_settings_read(remote->settings, &settings, &why) != OK) {
        return object;
    }
    json_object_set_new(object, "upstream", json_string(settings.upstream));
    json_object_set_new(object, "preset", json_string(settings.preset));
    json_object_set_new(object, "serves", names_json(&settings.serves));
    if (settings.credentials[0] != '\0') {
        json_object_set_new(object, "credentials", json_string(settings.credentials));
    }
    json_object_set_new(object, "auth_hosts", names_json(&settings.auth_hosts));
    remote_put_time(object, "fresh", settings.fresh_ms);
    json_object_set_new(object, "fixed", names_json(&settings.fixed));
    json_object_set_new(object, "allow", names_json(&settings.allow));
    json_object_set_new(object, "deny", names_json(&settings.deny));
    json_object_set_new(object, "rate", json_integer((json_int_t)settings.rate));
    json_object_set_new(object, "copies", json_integer((json_int_t)settings.copies));
    json_object_set_new(object, "direct", json_boolean(settings.is_direct));
    json_object_set_new(object, "offline", json_boolean(settings.is_offline));
    json_object_set_new(object, "keep", keep_json(&settings));
    remote_settings_release(&settings);
    return object;
}
