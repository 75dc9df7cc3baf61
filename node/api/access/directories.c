/* /api/v1/directories: the company's directories of people (node/access/directory/). */

#include "node/api/access/directories.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/document.h"
#include "node/access/directory/settings.h"
#include "node/api/access/directory_trial.h"
#include "node/api/access/subjects.h"
#include "node/api/json_body.h"
#include "node/api/operation.h"
#include "node/api/setting.h"
#include "node/core/cluster_seal.h"
#include "node/http/exchange.h"
#include "store/catalog/access/providers.h"
#include "store/catalog/stamps.h"
#include "store/catalog/table.h"

/* --- GET -------------------------------------------------------------------------------------- */

static json_t *directory_json(struct catalog_txn *txn, const struct identity_provider *provider)
{
    static const char *const states[] = {
        [PROVIDER_ANSWERS] = "answers", [PROVIDER_SILENT] = "silent", [PROVIDER_LOST] = "lost"};
    json_t *object = json_pack("{s:s%, s:s, s:b}", "name", (const char *)provider->name.data,
                               provider->name.size, "state", states[provider->state],
                               "has_password", provider->secret.size > 0);
    json_t *settings = NULL;
    char since[CLOCK_TEXT_MAX];

    if (json_parse(provider->settings, PROVIDER_SETTINGS_SIZE, &settings, NULL) == OK) {
        json_object_update_missing(object, settings);
        json_decref(settings);
    }
    if (provider->state != PROVIDER_ANSWERS) {
        clock_format(stamp_time(txn, provider->silent_ms), since);
        json_object_set_new(object, "silent_since", json_string(since));
    }
    return object;
}

static enum error directories_view(struct api_call *call)
{
    struct identity_provider provider;
    json_t *list = json_array();

    PROVIDER_FOR_EACH (provider, call->txn) {
        if (provider.kind == PROVIDER_DIRECTORY) {
            json_array_append_new(list, directory_json(call->txn, &provider));
        }
    }
    call->answer = json_pack("{s:o}", "directories", list);
    return OK;
}

static enum error find(struct catalog_txn *txn, struct bytes name, struct identity_provider *out,
                       struct reason *why)
{
    return catalog_provider(txn, name, out) == OK && out->kind == PROVIDER_DIRECTORY
               ? OK
               : fail(why, ERROR_NOT_FOUND, "there is no such directory");
}

static enum error directory_view(struct api_call *call)
{
    struct identity_provider provider;
    enum error error = find(call->txn, call->name, &provider, call->why);

    if (error == OK) {
        call->answer = directory_json(call->txn, &provider);
    }
    return error;
}

static json_t *directories_export(struct catalog_txn *txn)
{
    struct identity_provider provider;
    json_t *list = json_array();

    PROVIDER_FOR_EACH (provider, txn) {
        json_t *object = NULL;

        if (provider.kind == PROVIDER_DIRECTORY &&
            json_parse(provider.settings, PROVIDER_SETTINGS_SIZE, &object, NULL) == OK) {
            json_object_set_new(object, "name", json_of_text(provider.name));
            json_array_append_new(list, object);
        }
    }
    return list;
}

/* --- PUT, DELETE ------------------------------------------------------------------------------ */

/* The stored password may only be reused at the same place, so that nobody can redirect it. */
static bool is_same_place(const struct identity_provider *old, const json_t *body)
{
    static const char *const keys[] = {"url", "user", "ca", "tls"};
    json_t *settings = NULL;
    bool is_same = json_parse(old->settings, PROVIDER_SETTINGS_SIZE, &settings, NULL) == OK;

    for (size_t i = 0; i < sizeof keys / sizeof keys[0] && is_same; i++) {
        const json_t *a = json_object_get(settings, keys[i]), *b = json_object_get(body, keys[i]);

        is_same = a == b || (a != NULL && b != NULL && json_equal(a, b));
    }
    json_decref(settings);
    return is_same;
}

static enum error seal_password(struct api_call *call, bool has_user, struct buffer *out)
{
    struct bytes password = BYTES_NONE;
    struct identity_provider old;
    enum error error = document_text(call->body, "the directory", "password", &password, call->why);

    if (error != OK || !has_user) {
        return error != OK || password.size == 0
                   ? error
                   : fail(call->why, ERROR_INVALID,
                          "\"password\" needs the \"user\" that it belongs to");
    }
    if (password.size > DIRECTORY_PASSWORD_MAX) {
        return fail(call->why, ERROR_INVALID, "\"password\" has more than %u bytes",
                    DIRECTORY_PASSWORD_MAX);
    }
    if (password.size > 0) {
        return cluster_seal_in(call->txn, DIRECTORY_SECRET, password, out);
    }
    if (find(call->txn, call->name, &old, NULL) == OK && old.secret.size > 0 &&
        is_same_place(&old, call->body)) {
        buffer_append(out, old.secret);
        return OK;
    }
    return fail(call->why, ERROR_INVALID,
                "\"password\" is missing: set the password of the search account (in a file, use "
                "password_file)");
}

static enum error directory_put(struct api_call *call)
{
    bool has_tls = true;
    struct identity_provider provider = {.name = call->name, .kind = PROVIDER_DIRECTORY};
    struct directory_settings settings;
    struct buffer text, secret;
    json_t *kept = json_object();
    enum error error = subject_check_name(call);

    buffer_init(&text, PROVIDER_SETTINGS_SIZE);
    buffer_init(&secret, PROVIDER_SECRET_SIZE);
    if (error == OK) {
        error = setting_check_texts(KIND_DIRECTORY, call->body, "the directory", call->why);
    }
    if (error == OK) {
        error = document_bool(call->body, "the directory", "tls", &has_tls, call->why);
    }
    if (error == OK) {
        error = json_body_check_name(call->body, "the directory", provider.name, call->why);
    }
    if (error == OK) {
        error = directory_settings_read(call->body, &settings, call->why);
    }
    if (error == OK) {
        error = seal_password(call, settings.user[0] != '\0', &secret);
    }
    /* The record has the name and the password apart from its settings. */
    for (const struct form_field *field = form_kinds[KIND_DIRECTORY].fields + 1;
         field->name != NULL; field++) {
        if (!field->is_secret) {
            json_object_set(kept, form_api_name(field),
                            json_object_get(call->body, form_api_name(field)));
        }
    }
    directory_settings_normalize(kept);
    json_write(&text, kept);
    json_decref(kept);
    if (error == OK && buffer_status(&text) != OK) {
        error =
            fail(call->why, ERROR_TOO_LARGE,
                 "the settings are larger than %u KiB: check that \"ca\" is not a whole CA bundle",
                 PROVIDER_SETTINGS_SIZE / 1024);
    }
    if (error == OK) {
        provider.settings = buffer_view(&text);
        provider.secret = buffer_view(&secret);
        command_provider_put(call->command, call->id, call->actor, &provider);
    }
    buffer_release(&text);
    buffer_release(&secret);
    return error;
}

static enum error directory_delete(struct api_call *call)
{
    struct identity_provider provider;
    enum error error = find(call->txn, call->name, &provider, call->why);

    if (error == OK) {
        command_provider_delete(call->command, call->id, call->actor, provider.name);
    }
    return error;
}

const struct setting_handler directory_handler = {&form_kinds[KIND_DIRECTORY], directories_export,
                                                  directory_put, directory_delete};

const struct route routes_directories[] = {
    API_ROUTE(HTTP_GET_ | HTTP_HEAD_, "/api/v1/directories", ACCESS_AUDIT,
              .view = directories_view),
    API_ROUTE(HTTP_GET_ | HTTP_HEAD_, "/api/v1/directories/{directory}", ACCESS_AUDIT,
              .view = directory_view),
    API_ROUTE(HTTP_PUT_, "/api/v1/directories/{directory}", ACCESS_ADMIN, .body = API_BODY_JSON,
              .setting = &directory_handler, .change = directory_put, .reads_first = true,
              .waits_for_all = true, .view = directory_view),
    API_ROUTE(HTTP_DELETE_, "/api/v1/directories/{directory}", ACCESS_ADMIN,
              .change = directory_delete, .reads_first = true, .waits_for_all = true),
    ROUTE(HTTP_POST_, "/api/v1/directories/{directory}/test", ACCESS_ADMIN, directory_trial_start),
    {},
};
