#include "node/cluster/acme/jws.h"

#include "base/assert.h"
#include "base/base64.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/password.h"
#include "base/sha256.h"
#include "base/tls/tls_order.h"

#include <stdio.h>
#include <string.h>

constexpr unsigned ID_PART_MAX = 64; /* Two of them, in base64url, fit JWS_ID_MAX. */
constexpr size_t HEAD_MAX = 8 * 1024;
constexpr unsigned SECRET_MAX = 1024;

void jws_encode(struct bytes bytes, struct buffer *out)
{
    size_t from = out->size;

    base64_encode(bytes, out);
    while (out->size > from && out->data[out->size - 1] == '=') {
        buffer_set_size(out, out->size - 1);
    }
    for (size_t i = from; i < out->size; i++) {
        if (out->data[i] == '+') {
            out->data[i] = '-';
        } else if (out->data[i] == '/') {
            out->data[i] = '_';
        }
    }
}

static void set_coordinate(json_t *jwk, const char *name, const uint8_t *raw)
{
    struct buffer text;

    buffer_init(&text, 64);
    jws_encode(bytes_of(raw, TLS_COORDINATE_SIZE), &text);
    json_object_set_new(jwk, name, json_string(buffer_string(&text)));
    buffer_release(&text);
}

/* The public key with only the members that RFC 7638 requires. */
static enum error read_jwk(struct bytes key, json_t **out, struct reason *why)
{
    uint8_t x[TLS_COORDINATE_SIZE], y[TLS_COORDINATE_SIZE];
    enum error error = tls_public_point(key, x, y, why);

    if (error == OK) {
        *out = json_pack("{s:s, s:s}", "crv", "P-256", "kty", "EC");
        CHECK(*out != NULL);
        set_coordinate(*out, "x", x);
        set_coordinate(*out, "y", y);
    }
    return error;
}

enum error jws_thumbprint(struct bytes key, char out[JWS_THUMBPRINT_SIZE + 1], struct reason *why)
{
    json_t *jwk = NULL;
    enum error error = read_jwk(key, &jwk, why);
    uint8_t hash[SHA256_SIZE];
    struct buffer text;
    struct bytes view;

    if (error != OK) {
        return error;
    }
    buffer_init(&text, 1024);
    json_write(&text, jwk); /* Sorted and compact, as required. */
    CHECK(buffer_status(&text) == OK);
    view = buffer_view(&text);
    sha256_of(&view, 1, hash);
    buffer_clear(&text);
    jws_encode(bytes_of(hash, sizeof hash), &text);
    CHECK(text.size == JWS_THUMBPRINT_SIZE);
    memcpy(out, buffer_string(&text), JWS_THUMBPRINT_SIZE + 1);
    buffer_release(&text);
    json_decref(jwk);
    return OK;
}

static enum error write_head(struct bytes key, const struct jws_head *head, struct buffer *out,
                             struct reason *why)
{
    json_t *value =
        json_pack("{s:s, s:s, s:s}", "alg", "ES256", "nonce", head->nonce, "url", head->url);
    json_t *jwk = NULL, *account;
    enum error error = OK;

    if (value == NULL) {
        return fail(why, ERROR_INVALID, "the server's nonce or URL is not a valid string");
    }
    if (head->account != NULL) {
        account = json_string(head->account);
        error = account != NULL
                    ? OK
                    : fail(why, ERROR_INVALID, "the URL of the account is not a valid string");
        if (error == OK) {
            json_object_set_new(value, "kid", account);
        }
    } else {
        error = read_jwk(key, &jwk, why);
        if (error == OK) {
            json_object_set_new(value, "jwk", jwk);
        }
    }
    if (error == OK) {
        json_write(out, value);
        error = buffer_status(out) == OK
                    ? OK
                    : fail(why, ERROR_TOO_LARGE, "the server's nonce or URL is too long");
    }
    json_decref(value);
    return error;
}

enum error jws_write(struct bytes key, const struct jws_head *head, struct bytes payload,
                     struct buffer *out, struct reason *why)
{
    uint8_t signature[TLS_ES256_SIZE];
    struct buffer protected, message;
    enum error error;
    size_t dot;

    buffer_init(&protected, HEAD_MAX);
    buffer_init(&message, 2 * HEAD_MAX + 2 * payload.size);
    error = write_head(key, head, &protected, why);
    jws_encode(buffer_view(&protected), &message);
    dot = message.size;
    buffer_append_byte(&message, '.');
    jws_encode(payload, &message);
    if (error == OK) {
        error = tls_sign_es256(key, buffer_view(&message), signature, why);
    }
    if (error == OK) {
        struct bytes all = buffer_view(&message);

        buffer_print(out, "{\"protected\":\"" BYTES_FMT "\",\"payload\":\"" BYTES_FMT "\",",
                     BYTES_ARG(bytes_slice(all, 0, dot)),
                     BYTES_ARG(bytes_slice(all, dot + 1, all.size)));
        buffer_append_string(out, "\"signature\":\"");
        jws_encode(bytes_of(signature, sizeof signature), out);
        buffer_append_string(out, "\"}");
        error = buffer_status(out) == OK ? OK
                                         : fail(why, ERROR_TOO_LARGE, "the request is too long");
    }
    buffer_release(&message);
    buffer_release(&protected);
    return error;
}

static json_t *encoded(struct bytes bytes)
{
    struct buffer text;
    json_t *value;

    buffer_init(&text, 2 * HEAD_MAX);
    jws_encode(bytes, &text);
    CHECK(buffer_status(&text) == OK);
    value = json_string(buffer_string(&text));
    buffer_release(&text);
    return value;
}

static json_t *encoded_json(const json_t *value)
{
    struct buffer text;
    json_t *out;

    buffer_init(&text, HEAD_MAX);
    json_write(&text, value);
    CHECK(buffer_status(&text) == OK); /* Settings and URLs are short. */
    out = encoded(buffer_view(&text));
    buffer_release(&text);
    return out;
}

/* Sign the two parts in jws. */
static void sign_with_secret(json_t *jws, struct bytes secret)
{
    uint8_t signature[SHA256_SIZE];
    struct buffer message;

    buffer_init(&message, 4 * HEAD_MAX);
    buffer_print(&message, "%s.%s", json_member_string(jws, "protected"),
                 json_member_string(jws, "payload"));
    CHECK(buffer_status(&message) == OK);
    password_mac(secret, buffer_view(&message), signature);
    json_object_set_new(jws, "signature", encoded(bytes_of(signature, sizeof signature)));
    buffer_release(&message);
}

enum error jws_bind(struct bytes key, const char *url, const char *secret_id, struct bytes secret,
                    json_t **out, struct reason *why)
{
    json_t *head = json_pack("{s:s, s:s, s:s}", "alg", "HS256", "kid", secret_id, "url", url);
    json_t *jwk = NULL;
    struct buffer raw;
    enum error error = OK;

    buffer_init(&raw, SECRET_MAX);
    if (head == NULL || base64_decode(secret, BASE64_EITHER, &raw) != OK || raw.size == 0) {
        error = fail(why, ERROR_INVALID,
                     "acme.eab_key_id is not a valid string, or acme.eab_key_file does not contain "
                     "a base64 key");
    }
    if (error == OK) {
        error = read_jwk(key, &jwk, why);
    }
    if (error == OK) {
        *out =
            json_pack("{s:o, s:o}", "protected", encoded_json(head), "payload", encoded_json(jwk));
        CHECK(*out != NULL);
        sign_with_secret(*out, buffer_view(&raw));
    }
    if (raw.data != NULL) {
        memory_wipe(raw.data, raw.size);
    }
    buffer_release(&raw);
    json_decref(jwk);
    json_decref(head);
    return error;
}

void jws_certificate_id(struct bytes certificate, char out[JWS_ID_MAX])
{
    struct buffer authority, serial, id;

    buffer_init(&authority, ID_PART_MAX);
    buffer_init(&serial, ID_PART_MAX);
    buffer_init(&id, JWS_ID_MAX);
    if (tls_certificate_serial(certificate, &authority, &serial)) {
        jws_encode(buffer_view(&authority), &id);
        buffer_append_string(&id, ".");
        jws_encode(buffer_view(&serial), &id);
    }
    snprintf(out, JWS_ID_MAX, "%s", buffer_string(&id));
    buffer_release(&id);
    buffer_release(&serial);
    buffer_release(&authority);
}

bool jws_token_is_valid(struct bytes token)
{
    static const char allowed[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
                                  "-_";

    for (size_t i = 0; i < token.size; i++) {
        if (memchr(allowed, token.data[i], sizeof allowed - 1) == NULL) {
            return false;
        }
    }
    return token.size > 0 && token.size <= JWS_TOKEN_MAX;
}
