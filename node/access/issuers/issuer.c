#include "node/access/issuers/issuer.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/text/document.h"
#include "node/access/issuers/preset.h"
#include "node/core/cluster_seal.h"
#include "node/core/files/ca_store.h"
#include "node/core/host.h"
#include "store/catalog/access/providers.h"

#include <string.h>

constexpr unsigned WORD_MAX = 255; /* The maximum size of an id or a claim's name, in bytes. */

static const char *const keys_for_people[] = {
    "device_client_id", "client_auth", "name_claim", "groups_claim", "recheck", "lapse", NULL};

static enum client_auth client_auth_of(struct bytes text)
{
    return bytes_equal_string(text, "basic")  ? CLIENT_AUTH_BASIC
           : bytes_equal_string(text, "post") ? CLIENT_AUTH_POST
                                              : CLIENT_AUTH_AUTO;
}

bool issuer_open(const struct identity_provider *provider, struct issuer *out)
{
    json_t *settings = NULL;
    struct reason why;

    if (provider->kind != PROVIDER_ISSUER ||
        json_parse(provider->settings, PROVIDER_SETTINGS_SIZE, &settings, &why) != OK ||
        json_member_string(settings, "url") == NULL) {
        json_decref(settings);
        return false;
    }
    *out = (struct issuer){
        .url = json_member_string(settings, "url"),
        .client_id = json_member_string(settings, "client_id"),
        .audience = json_member_string(settings, "audience"),
        .ca = json_member_bytes(settings, "ca"),
        .preset = issuer_preset(json_member_bytes(settings, "preset")),
        .device_client_id = json_member_string(settings, "device_client_id"),
        .name_claim = json_member_string(settings, "name_claim"),
        .groups_claim = json_member_string(settings, "groups_claim"),
        .client_auth = client_auth_of(json_member_bytes(settings, "client_auth")),
        .has_fixed_keys = json_is_true(json_object_get(settings, "has_fixed_keys")),
        .settings = settings,
    };
    out->audience = out->audience != NULL ? out->audience : out->client_id;
    return true;
}

void issuer_release(struct issuer *issuer)
{
    json_decref(issuer->settings);
    *issuer = (struct issuer){};
}

/* If an issuer is only for jobs, its client_id is just the audience of their tokens. */
bool issuer_is_for_people(const struct identity_provider *provider)
{
    struct issuer issuer;
    bool is = issuer_open(provider, &issuer);

    if (is) {
        is = issuer.client_id != NULL && (provider->secret.size > 0 || issuer.preset == NULL ||
                                          issuer.preset->owners[0] == NULL);
        issuer_release(&issuer);
    }
    return is;
}

bool issuer_is_entra(const struct issuer *issuer)
{
    return issuer->preset == issuer_preset(BYTES_LITERAL("entra")) ||
           bytes_starts_with(bytes_of_string(issuer->url),
                             BYTES_LITERAL("https://login.microsoftonline."));
}

/* --- secrets ---------------------------------------------------------------------------------- */

enum error issuer_secrets_open(struct catalog_txn *txn, struct bytes sealed,
                               struct issuer_secrets *out)
{
    enum error error;
    ptrdiff_t end;

    buffer_init(&out->text, PROVIDER_SECRET_SIZE);
    error = sealed.size > 0 ? cluster_unseal_in(txn, ISSUER_SECRET, sealed, &out->text) : OK;
    out->client = error == OK ? buffer_view(&out->text) : BYTES_NONE;
    out->device = BYTES_NONE;
    end = bytes_find(out->client, '\0');
    if (end >= 0) {
        out->device = bytes_slice(out->client, (size_t)end + 1, out->client.size);
        out->client.size = (size_t)end;
    }
    return error;
}

void issuer_secrets_release(struct issuer_secrets *secrets)
{
    memory_wipe(secrets->text.data, secrets->text.size);
    buffer_release(&secrets->text);
}

enum error issuer_secrets_seal(struct catalog_txn *txn, const struct issuer_secrets *secrets,
                               struct buffer *out)
{
    struct buffer text;
    enum error error;

    buffer_init(&text, PROVIDER_SECRET_SIZE);
    buffer_reserve(&text, secrets->client.size + 1 + secrets->device.size);
    buffer_append(&text, secrets->client);
    if (secrets->device.size > 0) {
        buffer_append_byte(&text, '\0');
        buffer_append(&text, secrets->device);
    }
    error = text.size > 0 ? cluster_seal_in(txn, ISSUER_SECRET, buffer_view(&text), out) : OK;
    memory_wipe(text.data, text.size);
    buffer_release(&text);
    return error;
}

/* --- new settings ----------------------------------------------------------------------------- */

enum error issuer_url_check(const char *url, const char *what, struct reason *why)
{
    struct bytes text = bytes_of_string(url), rest;
    bool is_plain = bytes_starts_with(text, BYTES_LITERAL("http://"));
    struct host host;
    size_t i;

    if (!is_plain && !bytes_starts_with(text, BYTES_LITERAL("https://"))) {
        return fail(why, ERROR_INVALID, "%s must begin with https://", what);
    }
    for (i = 0; i < text.size; i++) {
        if (text.data[i] <= ' ' || text.data[i] >= 0x7f || text.data[i] == '#') {
            return fail(why, ERROR_INVALID, "%s contains a character that is not allowed in a URL",
                        what);
        }
    }
    rest = bytes_slice(text, is_plain ? 7 : 8, text.size);
    if (text.size > ISSUER_URL_MAX ||
        !host_read(bytes_slice(rest, 0, strcspn((const char *)rest.data, "/?")), &host)) {
        return fail(why, ERROR_INVALID, "%s has no host name", what);
    }
    return is_plain && !host_is_loopback(&host)
               ? fail(why, ERROR_INVALID,
                      "%s must begin with https://, because over plain HTTP an attacker on the "
                      "network could substitute their own keys",
                      what)
               : OK;
}

static enum error take_preset(const json_t *body, struct bytes name,
                              const struct issuer_preset **out, struct reason *why)
{
    const char *text = NULL;
    struct buffer names;
    enum error error = document_string(body, "the issuer", "preset", &text, why);

    *out = issuer_preset(text != NULL ? bytes_of_string(text) : name);
    if (error == OK && text != NULL && *out == NULL) {
        buffer_init(&names, 256);
        issuer_preset_names(&names);
        error = fail(why, ERROR_INVALID, "there is no preset %.64s: the presets are %s", text,
                     buffer_string(&names));
        buffer_release(&names);
    }
    return error;
}

static void set_text(json_t *object, const char *key, const char *value)
{
    if (value != NULL) {
        CHECK(json_object_set_new(object, key, json_string(value)) == 0);
    }
}

/* Copy the settings that are only about logins of people. */
static enum error take_for_people(const json_t *body, json_t *settings, struct reason *why)
{
    for (const char *const *key = keys_for_people; *key != NULL; key++) {
        struct bytes value = json_member_bytes(body, *key);
        bool is_auth = strcmp(*key, "client_auth") == 0;

        if (json_member_string(body, *key) == NULL ||
            (is_auth && bytes_equal_string(value, "auto"))) {
            continue;
        }
        if (is_auth && client_auth_of(value) == CLIENT_AUTH_AUTO) {
            return fail(why, ERROR_INVALID, "client_auth must be auto, basic or post");
        }
        if (value.size == 0 || value.size > WORD_MAX) {
            return fail(why, ERROR_INVALID, "%s must be a string of 1 to %u bytes", *key, WORD_MAX);
        }
        if (json_object_get(settings, "client_id") == NULL) {
            return fail(why, ERROR_INVALID, "%s applies to user logins, which need a client_id",
                        *key);
        }
        set_text(settings, *key, json_member_string(body, *key));
    }
    return OK;
}

enum error issuer_settings(const json_t *body, struct bytes name, struct buffer *out,
                           struct reason *why)
{
    static const char place[] = "the issuer";
    const char *url = NULL, *client = NULL, *audience = NULL, *ca = NULL;
    const struct issuer_preset *preset = NULL;
    enum error error = take_preset(body, name, &preset, why);
    json_t *settings;

    url = preset != NULL ? preset->url : NULL;
    error = error != OK ? error : document_string(body, place, "url", &url, why);
    error = error != OK ? error : document_string(body, place, "client_id", &client, why);
    error = error != OK ? error : document_string(body, place, "audience", &audience, why);
    error = error != OK ? error : document_string(body, place, "ca", &ca, why);
    error = error != OK || ca == NULL ? error : ca_store_check_text(bytes_of_string(ca), why);
    if (error == OK && url == NULL) {
        error = fail(why, ERROR_INVALID,
                     "the issuer needs a url that matches the iss claim of its tokens");
    }
    if (error == OK && client == NULL && audience == NULL) {
        error = fail(why, ERROR_INVALID,
                     "the issuer needs a client_id (for users) or an audience (for jobs), because "
                     "otherwise a token for any other service would be accepted");
    }
    error = error != OK ? error : issuer_url_check(url, "the issuer's url", why);
    if (error != OK) {
        return error;
    }
    preset = preset != NULL ? preset : issuer_preset_at(url); /* Strangers use it, too. */
    settings = json_object();
    set_text(settings, "url", url);
    set_text(settings, "preset", preset != NULL ? preset->name : NULL);
    set_text(settings, "client_id", client);
    set_text(settings, "audience", audience);
    set_text(settings, "ca", ca);
    if (json_object_get(body, "jwks") != NULL) {
        CHECK(json_object_set_new(settings, "has_fixed_keys", json_true()) == 0);
    }
    error = take_for_people(body, settings, why);
    json_write(out, settings);
    json_decref(settings);
    return error != OK || buffer_status(out) == OK
               ? error
               : fail(why, ERROR_INVALID, "the issuer's settings have more than %u bytes",
                      PROVIDER_SETTINGS_SIZE);
}
