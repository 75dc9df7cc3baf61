#include "node/access/issuers/jwt.h"

#include "base/base64.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"

#include <string.h>

constexpr int SIGNATURE_MAX = 1024;

/* --- reading ---------------------------------------------------------------------------------- */

/* Split at the two dots; false if there are more or fewer. */
static bool split(struct bytes text, struct bytes parts[3])
{
    for (size_t i = 0; i < 2; i++) {
        ptrdiff_t dot = bytes_find(text, '.');

        if (dot <= 0) {
            return false;
        }
        parts[i] = bytes_slice(text, 0, (size_t)dot);
        text = bytes_slice(text, (size_t)dot + 1, text.size);
    }
    parts[2] = text;
    return text.size > 0 && bytes_find(text, '.') < 0;
}

bool jwt_is_one(struct bytes text)
{
    struct bytes parts[3];

    return bytes_starts_with(text, BYTES_LITERAL("eyJ")) && split(text, parts);
}

static json_t *read_object(struct bytes part)
{
    struct buffer text;
    json_t *object = NULL;
    struct reason why;

    buffer_init(&text, JWT_MAX);
    if (base64_decode(part, BASE64_URL, &text) != OK ||
        json_parse(buffer_view(&text), JWT_MAX, &object, &why) != OK) {
        object = NULL;
    }
    buffer_release(&text);
    if (!json_is_object(object)) {
        json_decref(object);
        return NULL;
    }
    return object;
}

enum error jwt_read(struct bytes text, struct jwt *out, struct reason *why)
{
    struct bytes parts[3];

    *out = (struct jwt){};
    buffer_init(&out->signature, SIGNATURE_MAX);
    if (text.size > JWT_MAX) {
        return fail(why, ERROR_INVALID, "the token is longer than %zu bytes", JWT_MAX);
    }
    if (!split(text, parts) || base64_decode(parts[2], BASE64_URL, &out->signature) != OK) {
        return fail(why, ERROR_INVALID, "this is not a signed token (JWT)");
    }
    out->header = read_object(parts[0]);
    out->claims = read_object(parts[1]);
    out->algorithm = out->header != NULL ? json_member_string(out->header, "alg") : NULL;
    if (out->algorithm == NULL || out->claims == NULL) {
        return fail(why, ERROR_INVALID, "this is not a signed token (JWT)");
    }
    if (json_object_get(out->header, "crit") != NULL) {
        return fail(why, ERROR_INVALID, "the token requires an extension that is not supported");
    }
    out->key_id = json_member_bytes(out->header, "kid");
    out->message = bytes_slice(text, 0, parts[0].size + 1 + parts[1].size);
    return OK;
}

void jwt_release(struct jwt *jwt)
{
    json_decref(jwt->header);
    json_decref(jwt->claims);
    buffer_release(&jwt->signature);
    *jwt = (struct jwt){};
}

/* --- the purpose ------------------------------------------------------------------------------ */

/* The number of audiences of a token; *is_ours: ours is among them. */
static size_t audiences(const json_t *claims, const char *ours, bool *is_ours)
{
    const json_t *aud = json_object_get(claims, "aud"), *one;
    size_t i;

    *is_ours = bytes_equal_string(json_member_bytes(claims, "aud"), ours);
    if (json_is_string(aud)) {
        return 1;
    }
    json_array_foreach(aud, i, one)
    {
        *is_ours = *is_ours || (json_is_string(one) && json_string_length(one) == strlen(ours) &&
                                strcmp(json_string_value(one), ours) == 0);
    }
    return json_array_size(aud);
}

bool jwt_is_for(const json_t *claims, const char *audience)
{
    bool is_ours;

    (void)audiences(claims, audience, &is_ours);
    return is_ours;
}

static enum error check_audience(const json_t *claims, const struct jwt_purpose *purpose,
                                 struct reason *why)
{
    const json_t *party = json_object_get(claims, "azp");
    bool is_ours;
    size_t n = audiences(claims, purpose->audience, &is_ours);

    if (!is_ours) {
        return fail(why, ERROR_UNAUTHORIZED,
                    "the token is meant for another service: request one with the audience %s",
                    purpose->audience);
    }
    if (purpose->is_login) {
        return (party == NULL && n == 1) ||
                       bytes_equal_string(json_member_bytes(claims, "azp"), purpose->audience)
                   ? OK
                   : fail(why, ERROR_UNAUTHORIZED, "the token was issued to another client (azp)");
    }
    return n == 1 ? OK
                  : fail(why, ERROR_UNAUTHORIZED,
                         "the token has several audiences, and each of them could use it here: "
                         "request a token whose only audience is %s",
                         purpose->audience);
}

/* Read seconds since 1970; some issuers write them with a fraction. Returns false if the time is
 * missing or invalid. */
static bool take_time(const json_t *claims, const char *name, int64_t *out)
{
    const json_t *value = json_object_get(claims, name);
    double number = json_number_value(value);

    if (!json_is_number(value) || !(number >= 0 && number < 1e12)) {
        return false;
    }
    *out = (int64_t)number;
    return true;
}

static enum error check_times(const json_t *claims, uint64_t now_s, struct reason *why)
{
    int64_t now = (int64_t)now_s, ends, made, begins;

    if (!take_time(claims, "exp", &ends) || !take_time(claims, "iat", &made)) {
        return fail(why, ERROR_UNAUTHORIZED,
                    "the token lacks its issue time (iat) or expiration time (exp)");
    }
    if (ends + JWT_SKEW_S <= now) {
        return fail(why, ERROR_UNAUTHORIZED, "the token expired %lld s ago: get a new one",
                    (long long)(now - ends));
    }
    begins = made;
    if (json_object_get(claims, "nbf") != NULL && !take_time(claims, "nbf", &begins)) {
        return fail(why, ERROR_UNAUTHORIZED, "the token's nbf claim is not a valid time");
    }
    return made - JWT_SKEW_S <= now && begins - JWT_SKEW_S <= now
               ? OK
               : fail(why, ERROR_UNAUTHORIZED,
                      "the token is not valid yet: compare the clocks of the issuer and the nodes");
}

enum error jwt_check(const json_t *claims, const struct jwt_purpose *purpose, struct reason *why)
{
    enum error error = check_audience(claims, purpose, why);

    if (error == OK) {
        error = check_times(claims, purpose->now_s, why);
    }
    if (error == OK && purpose->nonce != NULL &&
        !bytes_equal_string(json_member_bytes(claims, "nonce"), purpose->nonce)) {
        error = fail(why, ERROR_UNAUTHORIZED, "the token belongs to another login (nonce)");
    }
    return error;
}

uint64_t jwt_ends_ms(const json_t *claims)
{
    int64_t ends = 0;

    return take_time(claims, "exp", &ends) ? (uint64_t)(ends + JWT_SKEW_S) * 1000 : 0;
}
