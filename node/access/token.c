#include "node/access/token.h"

#include "base/assert.h"
#include "base/base64.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/hex.h"
#include "base/json.h"
#include "base/random.h"
#include "node/access/signature_cache.h"
#include "promotion/evidence/signature.h"
#include "store/catalog/access/keys.h"
#include "store/catalog/access/token_keys.h"
#include "store/catalog/access/users.h"
#include "store/catalog/name.h"
#include "store/catalog/stamps.h"

#include <string.h>

/* The header is compared, not interpreted: only this cluster signs these tokens, so no algorithm or
 * key is ever taken from the token. */
#define HEADER_START "{\"alg\":\"EdDSA\",\"kid\":\""
#define HEADER_END   "\",\"typ\":\"JWT\"}"

/* --- writing ---------------------------------------------------------------------------------- */

static json_t *claims_of(struct bytes user, uint64_t revision, json_t *access, uint64_t now_s)
{
    char id[17];

    random_hex(id, 8);
    return json_pack("{s:s, s:s, s:s%, s:I, s:I, s:I, s:I, s:s, s:O}", "iss", TOKEN_ISSUER, "aud",
                     TOKEN_ISSUER, "sub", (const char *)user.data, user.size, "rev",
                     (json_int_t)revision, "iat", (json_int_t)now_s, "nbf", (json_int_t)now_s,
                     "exp", (json_int_t)now_s + TOKEN_LIFE_S, "jti", id, "access", access);
}

enum error token_sign(const struct token_key *key, const json_t *claims, struct buffer *out)
{
    uint8_t signature[SIGNATURE_SIZE];
    struct buffer header, payload;

    buffer_init(&header, 256);
    buffer_init(&payload, TOKEN_MAX);
    buffer_print(&header, HEADER_START "%llu" HEADER_END, (unsigned long long)key->made_ms);
    json_write(&payload, claims);
    base64_encode_url(buffer_view(&header), out);
    buffer_append_string(out, ".");
    base64_encode_url(buffer_view(&payload), out);
    signature_sign(key->private_key.data, buffer_view(out), signature);
    buffer_append_string(out, ".");
    base64_encode_url(bytes_of(signature, sizeof signature), out);
    if (buffer_status(&payload) != OK || out->size > TOKEN_MAX) {
        buffer_clear(out);
    }
    buffer_release(&header);
    buffer_release(&payload);
    return out->size > 0 ? OK : ERROR_TOO_LARGE;
}

enum error token_write(const struct token_key *key, struct bytes user, uint64_t revision,
                       struct bytes login_key, json_t *access, json_t *job, uint64_t now_s,
                       struct buffer *out)
{
    json_t *claims = claims_of(user, revision, access, now_s);
    char hash[2 * KEY_HASH_SIZE + 1];
    enum error error;

    PRE(login_key.size == 0 || login_key.size == KEY_HASH_SIZE);
    CHECK(claims != NULL && (job == NULL || json_object_set(claims, "job", job) == 0));
    if (login_key.size > 0) {
        hex_format(login_key, hash);
        CHECK(json_object_set_new(claims, "key", json_string(hash)) == 0);
    }
    error = token_sign(key, claims, out);
    json_decref(claims);
    return error;
}

/* --- reading ---------------------------------------------------------------------------------- */

/* Returns the next part up to a dot, or the rest, and advances text behind it. */
static struct bytes take_part(struct bytes *text)
{
    ptrdiff_t dot = bytes_find(*text, '.');
    size_t size = dot < 0 ? text->size : (size_t)dot;
    struct bytes part = bytes_slice(*text, 0, size);

    *text = bytes_slice(*text, dot < 0 ? size : size + 1, text->size);
    return part;
}

/* Find the key named in the header. Its age counts, because an idle cluster keeps its keys. A key
 * expires after two days. The key signs new tokens only during its first day. The second day lets
 * those tokens run out: a CI job's credentials, for example, are valid for up to six hours. */
static enum error find_key(struct catalog_txn *txn, struct bytes part, uint64_t now_s,
                           struct token_key *out)
{
    const struct bytes start = BYTES_LITERAL(HEADER_START), end = BYTES_LITERAL(HEADER_END);
    enum error error = ERROR_UNAUTHORIZED;
    struct buffer header;
    struct bytes text;
    uint64_t made_ms;

    buffer_init(&header, 256);
    if (base64_decode(part, BASE64_URL, &header) == OK) {
        text = buffer_view(&header);
        if (text.size > start.size + end.size && bytes_starts_with(text, start) &&
            bytes_ends_with(text, end) &&
            bytes_to_uint(bytes_slice(text, start.size, text.size - start.size - end.size),
                          &made_ms) == OK &&
            made_ms != 0) {
            error = catalog_token_key(txn, made_ms, out);
        }
    }
    buffer_release(&header);
    return error == OK && stamp_age(txn, out->made_ms, now_s * 1000) >= TOKEN_KEY_LIFE_MS
               ? ERROR_UNAUTHORIZED
               : error;
}

static json_t *read_claims(struct bytes part)
{
    json_t *claims = NULL;
    struct buffer payload;

    buffer_init(&payload, TOKEN_MAX);
    if (base64_decode(part, BASE64_URL, &payload) != OK ||
        json_parse(buffer_view(&payload), TOKEN_MAX, &claims, NULL) != OK) {
        claims = NULL;
    }
    buffer_release(&payload);
    return claims;
}

/* No user has the revision 0. */
static bool is_of_nobody(const json_t *claims)
{
    return bytes_equal_string(json_member_bytes(claims, "sub"), "anonymous") &&
           json_member_int(claims, "rev", -1) == 0;
}

static bool is_of_user(struct catalog_txn *txn, const json_t *claims)
{
    struct user_record user;

    return catalog_user(txn, json_member_bytes(claims, "sub"), &user) == OK &&
           json_member_int(claims, "rev", -1) == (int64_t)user.revision;
}

/* Is the token valid now, and its user unchanged? */
static bool is_in_force(struct catalog_txn *txn, const json_t *claims, uint64_t now_s)
{
    int64_t now = (int64_t)now_s;

    return bytes_equal_string(json_member_bytes(claims, "iss"), TOKEN_ISSUER) &&
           bytes_equal_string(json_member_bytes(claims, "aud"), TOKEN_ISSUER) &&
           /* Without a list, the token would limit nothing. */
           json_is_array(json_object_get(claims, "access")) &&
           json_member_int(claims, "nbf", INT64_MAX) - TOKEN_SKEW_S <= now &&
           (is_of_nobody(claims) || is_of_user(txn, claims));
}

/* False: the token was made with a key that has ended. */
static bool take_key(struct catalog_txn *txn, uint64_t now_s, struct token *token)
{
    struct bytes hash = json_member_bytes(token->claims, "key");
    struct login_key key;

    if (hash.size == 0) {
        return true;
    }
    if (!hex_parse(hash, token->key, sizeof token->key) ||
        catalog_login_key(txn, bytes_of(token->key, sizeof token->key), &key) != OK) {
        return false;
    }
    token->is_limited = key.may_be_limited;
    return key.ends_ms > now_s * 1000;
}

json_t *token_claims(struct catalog_txn *txn, struct signature_cache *known, struct bytes text,
                     uint64_t now_s)
{
    struct bytes rest = text, header = take_part(&rest), payload = take_part(&rest);
    struct token_key key;

    return text.size <= TOKEN_MAX && rest.size > 0 && bytes_find(rest, '.') < 0 &&
                   find_key(txn, header, now_s, &key) == OK &&
                   signature_cache_verify(known, key.public_key, text)
               ? read_claims(payload)
               : NULL;
}

enum error token_read_for_upload(struct catalog_txn *txn, struct signature_cache *known,
                                 struct bytes text, uint64_t now_s, struct token *out)
{
    *out = (struct token){.claims = token_claims(txn, known, text, now_s)};
    if (out->claims == NULL || !is_in_force(txn, out->claims, now_s) ||
        !take_key(txn, now_s, out)) {
        json_decref(out->claims);
        out->claims = NULL;
        return ERROR_UNAUTHORIZED;
    }
    out->user = json_member_bytes(out->claims, "sub");
    out->is_anonymous = is_of_nobody(out->claims);
    out->revision = (uint64_t)json_member_int(out->claims, "rev", 0);
    out->access = json_object_get(out->claims, "access");
    return OK;
}

enum error token_read(struct catalog_txn *txn, struct signature_cache *known, struct bytes text,
                      uint64_t now_s, struct token *out)
{
    const enum error error = token_read_for_upload(txn, known, text, now_s, out);
    const int64_t ends_s = json_member_int(out->claims, "exp", 0) + TOKEN_SKEW_S;

    if (error != OK || ends_s <= (int64_t)now_s) {
        json_decref(out->claims);
        *out = (struct token){};
        return ERROR_UNAUTHORIZED;
    }
    out->ends_ms = (uint64_t)ends_s * 1000;
    return OK;
}

/* --- scopes ----------------------------------------------------------------------------------- */

static json_t *entry_of(const json_t *access, const char *type, struct bytes name)
{
    json_t *entry;
    size_t i;

    json_array_foreach(access, i, entry)
    {
        if (bytes_equal_string(json_member_bytes(entry, "type"), type) &&
            bytes_equal(json_member_bytes(entry, "name"), name)) {
            return entry;
        }
    }
    return NULL;
}

static bool entry_has(const json_t *entry, const char *action)
{
    json_t *item;
    size_t i;

    json_array_foreach(json_object_get(entry, "actions"), i, item)
    {
        if (strcmp(json_string_value(item), action) == 0) {
            return true;
        }
    }
    return false;
}

bool token_names(const json_t *access, const char *type, struct bytes name)
{
    return entry_of(access, type, name) != NULL;
}

bool token_covers(const json_t *access, const char *type, struct bytes name, const char *action)
{
    return entry_has(entry_of(access, type, name), action);
}

/* --- granting --------------------------------------------------------------------------------- */

static bool is_asked(struct bytes actions, const char *action)
{
    while (actions.size > 0) {
        ptrdiff_t comma = bytes_find(actions, ',');
        size_t size = comma < 0 ? actions.size : (size_t)comma;
        struct bytes one = bytes_slice(actions, 0, size);

        if (bytes_equal_string(one, action) || bytes_equal_string(one, "*")) {
            return true;
        }
        actions = bytes_slice(actions, comma < 0 ? size : size + 1, actions.size);
    }
    return false;
}

static json_t *entry_add(json_t *access, const char *type, struct bytes name)
{
    json_t *entry = entry_of(access, type, name);

    if (entry == NULL) {
        entry = json_pack("{s:s, s:s%, s:[]}", "type", type, "name", (const char *)name.data,
                          name.size, "actions");
        CHECK(entry != NULL && json_array_append_new(access, entry) == 0);
    }
    return entry;
}

static void entry_allow(json_t *entry, const char *action, bool is_allowed)
{
    if (is_allowed && !entry_has(entry, action)) {
        CHECK(json_array_append_new(json_object_get(entry, "actions"), json_string(action)) == 0);
    }
}

/* Split "repository:a/b:pull,push". A name may contain colons, before a host's port. */
static bool split_scope(struct bytes scope, struct bytes *type, struct bytes *name,
                        struct bytes *actions)
{
    ptrdiff_t first = bytes_find(scope, ':'), last = (ptrdiff_t)scope.size - 1;

    while (last > first && scope.data[last] != ':') {
        last--;
    }
    if (first <= 0 || last <= first) {
        return false;
    }
    *type = bytes_slice(scope, 0, (size_t)first);
    *name = bytes_slice(scope, (size_t)first + 1, (size_t)(last - first - 1));
    *actions = bytes_slice(scope, (size_t)last + 1, scope.size);
    return true;
}

void token_grant(json_t *access, struct bytes scope, token_may may, void *data)
{
    struct bytes type, name, actions;
    json_t *entry;

    if (!split_scope(scope, &type, &name, &actions)) {
        return;
    }
    if (bytes_equal_string(type, "registry") && bytes_equal_string(name, "catalog")) {
        entry_allow(entry_add(access, "registry", name), "*", is_asked(actions, "*"));
    } else if ((bytes_equal_string(type, "repository") ||
                bytes_equal_string(type, "repository(plugin)")) &&
               repository_name_is_valid(name)) {
        entry = entry_add(access, "repository", name);
        entry_allow(entry, "pull", is_asked(actions, "pull") && may(data, ACTION_PULL, name));
        entry_allow(entry, "push", is_asked(actions, "push") && may(data, ACTIONS_UPLOAD, name));
        entry_allow(entry, "delete", is_asked(actions, "delete") && may(data, ACTION_DELETE, name));
    }
}
