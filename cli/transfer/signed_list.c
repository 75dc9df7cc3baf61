#include "cli/transfer/signed_list.h"

#include "base/base64.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/hex.h"
#include "base/json.h"
#include "base/plain_text.h"
#include "base/text/document.h"

#include <string.h>

constexpr unsigned KEY_FILE_MAX = 64 * 1024;
#define PEM_END "-----END PUBLIC KEY-----"
constexpr size_t STATEMENT_MAX = 4 << 20;
constexpr unsigned SUBJECTS_MAX = 100000;
#define PREDICATE_EXPORT "urn:caisson:export:v1"

/* --- keys ------------------------------------------------------------------------------------- */

enum error signed_key_parse(struct bytes text, struct signed_key *out, struct reason *why)
{
    struct bytes line = text;

    if ((plain_text_line(&line, NULL) == OK && hex_parse(line, out->bytes, sizeof out->bytes)) ||
        signature_key_of_pem(text, out->bytes)) {
        return OK;
    }
    return fail(why, ERROR_INVALID,
                "it has no Ed25519 public key: `caisson signing-key show` prints a cluster's key");
}

/* Keys of other kinds are skipped, because no cluster signs with them. */
static enum error parse_keys(const char *text, struct signed_key out[SIGNED_KEYS_MAX], size_t *n,
                             struct reason *why)
{
    const char *at = text, *end;
    struct signed_key key;

    *n = 0;
    while ((end = strstr(at, PEM_END)) != NULL) {
        end += strlen(PEM_END);
        if (signature_key_of_pem(bytes_of(at, (size_t)(end - at)), key.bytes)) {
            if (*n == SIGNED_KEYS_MAX) {
                return fail(why, ERROR_INVALID, "it has more than %u keys", SIGNED_KEYS_MAX);
            }
            out[(*n)++] = key;
        }
        at = end;
    }
    return *n > 0 ? OK : signed_key_parse(bytes_of_string(text), &out[(*n)++], why);
}

enum error signed_keys_read(const char *path, struct signed_key out[SIGNED_KEYS_MAX], size_t *n,
                            struct reason *why)
{
    struct buffer text;
    enum error error = plain_text_read("", path, KEY_FILE_MAX, &text, why);

    if (error == OK) {
        error = plain_text(&(struct bytes){text.data, text.size}, why);
        error = error != OK ? error : parse_keys(buffer_string(&text), out, n, why);
        if (error != OK) {
            reason_prefix(why, "%s", path);
        }
    }
    buffer_release(&text);
    return error;
}

/* --- lists ------------------------------------------------------------------------------------ */

static enum error damaged(struct reason *why)
{
    return fail(why, ERROR_CORRUPT, "the signed list is damaged");
}

/* Was it signed with one of the keys? The key id in the list is used only for the message. */
static enum error check_signature(const json_t *signature, const char *type, struct bytes payload,
                                  const struct signed_key *keys, size_t n, struct reason *why)
{
    const char *key_id = json_member_string(signature, "keyid");
    struct buffer text, raw;
    struct signed_key named;
    enum error error = ERROR_DENIED;
    bool is_known = false;

    buffer_init(&raw, SIGNATURE_SIZE);
    buffer_init(&text, STATEMENT_MAX + 1024);
    buffer_print(&text, "DSSEv1 %zu %s %zu ", strlen(type), type, payload.size);
    buffer_append(&text, payload);
    if (base64_decode(json_member_bytes(signature, "sig"), BASE64_EITHER, &raw) == OK &&
        buffer_status(&text) == OK) {
        for (size_t i = 0; i < n && error != OK; i++) {
            if (signature_is_valid(bytes_of(keys[i].bytes, sizeof keys[i].bytes),
                                   buffer_view(&text), buffer_view(&raw))) {
                error = OK;
            }
            is_known = is_known ||
                       (key_id != NULL &&
                        hex_parse(bytes_of_string(key_id), named.bytes, sizeof named.bytes) &&
                        memcmp(named.bytes, keys[i].bytes, sizeof named.bytes) == 0);
        }
    }
    buffer_release(&text);
    buffer_release(&raw);
    if (error == OK) {
        return OK;
    }
    return is_known ? fail(why, ERROR_CORRUPT, "the list of images was changed after it was signed")
                    : fail(why, ERROR_DENIED,
                           "the list of images was signed with the key %.64s, which is not known "
                           "here: get the public key from the cluster that it comes from (`caisson "
                           "signing-key show --all`), and specify that file with --trust",
                           key_id != NULL ? key_id : "of nobody");
}

static enum error take_subjects(const json_t *statement, struct signed_list *list,
                                struct reason *why)
{
    const char *predicate = json_member_string(statement, "predicateType");
    const json_t *subject;
    size_t i;

    if (predicate == NULL || strcmp(predicate, PREDICATE_EXPORT) != 0) {
        return fail(why, ERROR_CORRUPT, "the signed text is not a list of exported images");
    }
    json_array_foreach(json_object_get(statement, "subject"), i, subject)
    {
        const char *name = json_member_string(subject, "name"), *algorithm;
        json_t *pushed = json_object_get(json_object_get(subject, "annotations"), "pushed");
        json_t *digest;

        json_object_foreach(json_object_get(subject, "digest"), algorithm, digest)
        {
            if (name == NULL || !json_is_string(digest)) {
                return damaged(why);
            }
            json_object_set_new(list->images, name,
                                json_sprintf("%s:%s", algorithm, json_string_value(digest)));
            if (pushed != NULL) {
                json_object_set(list->times, name, pushed);
            }
        }
    }
    return OK;
}

/* All envelopes of an export name the same platforms. */
static enum error take_platforms(const json_t *statement, struct signed_list *list,
                                 struct reason *why)
{
    json_t *platforms = json_object_get(json_object_get(statement, "predicate"), "platforms");

    if (platforms != NULL && document_names(platforms, "", "", NULL) != OK) {
        return damaged(why);
    }
    if (json_object_size(list->images) == 0 && list->platforms == NULL) {
        list->platforms = json_incref(platforms);
    }
    return platforms == list->platforms || json_equal(platforms, list->platforms)
               ? OK
               : fail(why, ERROR_CORRUPT, "the signed list has parts of different exports");
}

static enum error take_envelope(const json_t *envelope, const struct signed_key *keys, size_t n,
                                struct signed_list *list, struct reason *why)
{
    const char *type = json_member_string(envelope, "payloadType");
    const json_t *signature = json_array_get(json_object_get(envelope, "signatures"), 0);
    json_t *statement = NULL;
    struct buffer payload;
    enum error error;

    buffer_init(&payload, STATEMENT_MAX);
    if (type == NULL || strlen(type) > 255 ||
        base64_decode(json_member_bytes(envelope, "payload"), BASE64_EITHER, &payload) != OK) {
        error = damaged(why);
    } else {
        error = check_signature(signature, type, buffer_view(&payload), keys, n, why);
    }
    if (error == OK) {
        error =
            json_parse_foreign(buffer_view(&payload), STATEMENT_MAX, SUBJECTS_MAX, &statement, why);
    }
    if (error == OK) {
        error = take_platforms(statement, list, why);
    }
    if (error == OK) {
        error = take_subjects(statement, list, why);
    }
    json_decref(statement);
    buffer_release(&payload);
    return error;
}

enum error signed_list_read(struct bytes text, const struct signed_key *keys, size_t n,
                            struct signed_list *out, struct reason *why)
{
    json_t *list = NULL, *envelope;
    enum error error = json_parse_foreign(text, SIGNED_LIST_MAX, SUBJECTS_MAX, &list, why);
    size_t i;

    *out = (struct signed_list){.images = json_object(), .times = json_object()};
    if (error != OK || json_array_size(json_object_get(list, "signed")) == 0) {
        error = damaged(why);
    }
    json_array_foreach(json_object_get(list, "signed"), i, envelope)
    {
        error = error == OK ? take_envelope(envelope, keys, n, out, why) : error;
    }
    json_decref(list);
    return error;
}

void signed_list_release(struct signed_list *list)
{
    json_decref(list->images);
    json_decref(list->times);
    json_decref(list->platforms);
    *list = (struct signed_list){.images = NULL};
}
