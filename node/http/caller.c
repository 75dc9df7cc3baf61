#include "node/http/caller.h"

#include "base/base64.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "node/access/access.h"
#include "node/access/decision.h"
#include "node/access/image_key.h"
#include "node/access/logins.h"
#include "node/core/log_time.h"
#include "node/core/route.h"
#include "node/core/worker.h"
#include "node/http/anonymous.h"
#include "node/http/certificate.h"
#include "node/http/challenge.h"
#include "node/http/exchange.h"
#include "node/http/key_limits.h"
#include "node/http/private.h"
#include "node/http/remote_name.h"
#include "node/http/response.h"
#include "store/catalog/access/auth_context.h"
#include "store/catalog/access/users.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/config/owners.h"
#include "store/catalog/level.h"
#include "store/catalog/machine/catalog.h"
#include "store/catalog/table.h"

#include <string.h>

/* Logins also end with time alone, so a check is repeated even if nothing was applied. */
constexpr int CHECK_LASTS_MS = 1000;

/* --- the login -------------------------------------------------------------------------------- */

uint64_t exchange_login_revision(const struct exchange *exchange)
{
    return exchange->login_revision;
}

struct bytes exchange_login_key(const struct exchange *exchange)
{
    return exchange->has_key ? bytes_of(exchange->key, sizeof exchange->key) : BYTES_NONE;
}

enum error exchange_check_online(const struct exchange *exchange, struct reason *why)
{
    return exchange->identity.is_offline ? fail(why, ERROR_UNAVAILABLE,
                                                "your directory is not responding: try again "
                                                "later, or push and pull with your password")
                                         : OK;
}

/* A password outlasts other changes of its user, so its mark takes the revision's place. If it was
 * replaced during the check, the revision stays, which no longer counts. */
static void take_password(struct exchange *exchange, const struct login_check *check)
{
    struct user_record user;
    struct catalog_txn txn;

    catalog_read(exchange->worker->catalog, &txn);
    if (catalog_user(&txn, exchange_actor(exchange), &user) == OK &&
        (user.revision == check->revision ||
         bytes_equal(user.salt, bytes_of(check->salt, sizeof check->salt)))) {
        exchange->credential.revision = 0;
        user_mark(&user, exchange->credential.mark);
    }
    catalog_read_end(&txn);
}

void caller_take_check(struct exchange *exchange, const struct login_check *check)
{
    if (check->is_key) {
        memcpy(exchange->credential.key, check->key, sizeof exchange->credential.key);
    } else if (check->is_token) {
        exchange->credential.ends_ms = check->ends_ms;
    } else {
        take_password(exchange, check);
    }
}

void caller_take_token(struct exchange *exchange)
{
    const struct token *token = &exchange->token;

    exchange->credential.revision = token->revision;
    exchange->credential.ends_ms = token->ends_ms;
    memcpy(exchange->credential.key, token->key, sizeof token->key);
    exchange->identity.key = token->is_limited ? token->key : NULL;
}

/* --- the route's right ------------------------------------------------------------------------ */

bool exchange_has_image_key(const struct exchange *exchange)
{
    return image_key_is(exchange->identity.scope);
}

static bool is_opened_by_key(const struct exchange *exchange, const struct identity *identity)
{
    const struct route *route = exchange->match.route;
    bool is_manifest = strcmp(route->pattern, "/v2/{name}/manifests/{reference}") == 0;
    struct catalog_txn own, *txn = identity->txn;
    struct digest digest;
    bool is_open;

    if (route->access != ACCESS_PULL ||
        (!is_manifest && strcmp(route->pattern, "/v2/{name}/blobs/{digest}") != 0) ||
        digest_parse(exchange_parameter(exchange, is_manifest ? "reference" : "digest"), &digest) !=
            OK) {
        return false;
    }
    if (txn == NULL) {
        txn = &own;
        catalog_read(exchange->worker->catalog, txn);
    }
    is_open = image_key_opens(txn, identity->scope, exchange_actor(exchange),
                              exchange->match.repository, is_manifest, &digest);
    if (txn == &own) {
        catalog_read_end(txn);
    }
    return is_open;
}

/* The exceptions to ACCESS_LOGIN: where something is public, /v2/ and the lists of repositories and
 * charts need no login. Their handlers show a visitor only what "anonymous" may pull. */
static bool is_browsing(const struct exchange *exchange, const struct identity *identity)
{
    const struct route *route = exchange->match.route;

    return identity->kind == IDENTITY_ANONYMOUS && route->access == ACCESS_LOGIN &&
           (strcmp(route->pattern, "/api/v1/repositories") == 0 ||
            bytes_starts_with(bytes_of_string(route->pattern), BYTES_LITERAL("/helm/")) ||
            (exchange->token.is_anonymous && exchange_is_entrance(exchange))) &&
           anonymous_has_grants(exchange);
}

enum error caller_decide(const struct exchange *exchange, const struct identity *identity,
                         struct reason *why)
{
    enum access access = exchange->match.route->access;
    enum error error = key_limits_check_route(exchange, identity, why);

    if (error != OK || is_browsing(exchange, identity) ||
        (identity->kind == IDENTITY_ANONYMOUS && exchange_is_for_public_metrics(exchange))) {
        return error;
    }
    if (exchange->match.repository.size > 0 && exchange_has_image_key(exchange)) {
        if (!is_opened_by_key(exchange, identity)) {
            return fail(why, ERROR_DENIED,
                        "this key can only read the image of one scan job, by its digest");
        }
        access = ACCESS_LOGIN;
    }
    return access_decide(exchange->worker, identity, access, exchange->match.repository, why);
}

/* --- the auth context ------------------------------------------------------------------------- */

static struct auth_context auth_context_of(const struct exchange *exchange)
{
    struct auth_context auth = {.credential = exchange->credential};

    if (exchange->identity.kind == IDENTITY_USER) {
        auth.user = exchange_actor(exchange);
    }
    if (buffer_status(&exchange->rights) == OK) {
        auth.rights = buffer_view(&exchange->rights);
    }
    /* A token lasts minutes, and clients cannot renew it in the middle of a blob. So its end counts
     * only for bodies that are read as a whole; its revocation counts always. */
    if (exchange->token.claims != NULL && exchange->body_cb == NULL) {
        auth.credential.ends_ms = 0;
    }
    return auth;
}

/* A route that admits leads has two kinds of commands: delegated ones, and those that rely on admin
 * on the cluster. The second kind always carries that right, so apply checks it. */
static bool settle_delegation(struct exchange *exchange)
{
    const struct route *route = exchange->match.route;
    struct catalog_txn txn;
    bool is_delegated;

    if (route == NULL || (route->access != ACCESS_OWNER && route->access != ACCESS_REVIEW)) {
        return false;
    }
    catalog_read(exchange->worker->catalog, &txn);
    is_delegated = !exchange_may_in(exchange, &txn, ACTION_ADMIN, BYTES_NONE);
    if (is_delegated && catalog_level(&txn) < LEVEL_12) {
        auth_context_add_right(&exchange->rights, ACTION_ADMIN, BYTES_NONE);
        is_delegated = false;
    }
    catalog_read_end(&txn);
    return is_delegated;
}

void exchange_issue_auth_context(struct exchange *exchange, struct buffer *out)
{
    bool is_delegated = settle_delegation(exchange);
    struct auth_context auth = auth_context_of(exchange);
    struct buffer names;
    bool is_whole;

    exchange->has_proposed = true;
    buffer_init(&names, AUTH_CONTEXT_NAMES_MAX);
    remote_names_pack(exchange, &names);
    is_whole = buffer_status(&exchange->rights) == OK && buffer_status(&names) == OK &&
               buffer_status(&exchange->owners) == OK;
    auth.owners = is_whole ? buffer_view(&exchange->owners) : BYTES_NONE;
    auth.is_delegated = is_delegated;
    auth.names = is_whole ? buffer_view(&names) : BYTES_NONE;
    auth.settings_seen = exchange->settings_seen;
    /* An auth context that lacks some of the rights or names must not be used: it overflows. */
    buffer_init(out, is_whole ? AUTH_CONTEXT_SIZE_MAX : 1);
    if (auth.user.size > 0 || exchange->rights.size > 0 || names.size > 0 ||
        auth.settings_seen != 0 || exchange->owners.size > 0 || is_delegated) {
        auth_context_pack(out, &auth);
    }
    buffer_release(&names);
}

void exchange_expect_settings(struct exchange *exchange, uint64_t seen)
{
    exchange->settings_seen = seen;
}

void exchange_state_owner(struct exchange *exchange, enum owned_kind kind, struct bytes name,
                          struct bytes owner)
{
    owners_state(&exchange->owners, kind, name, owner);
}

void exchange_forget_owners(struct exchange *exchange)
{
    buffer_clear(&exchange->owners);
}

void exchange_write_credential(const struct exchange *exchange, struct buffer *out)
{
    const struct auth_context auth = {.credential = auth_context_of(exchange).credential};
    struct buffer packed;

    buffer_init(&packed, AUTH_CONTEXT_SIZE_MAX);
    auth_context_pack(&packed, &auth);
    base64_encode(buffer_view(&packed), out);
    buffer_release(&packed);
}

bool caller_take_header(struct exchange *exchange)
{
    static const uint8_t no_key[KEY_HASH_SIZE];
    struct bytes text = exchange_header(exchange, CREDENTIAL_HEADER);
    struct auth_context auth;
    struct buffer packed;
    bool is_valid;

    if (text.size == 0) {
        return true;
    }
    buffer_init(&packed, AUTH_CONTEXT_SIZE_MAX);
    is_valid = base64_decode(text, BASE64_STANDARD, &packed) == OK &&
               auth_context_unpack(buffer_view(&packed), &auth) == OK;
    if (is_valid) {
        exchange->credential = auth.credential;
    }
    /* Handlers of the API check further permissions here, to which the limits of a key apply. */
    if (is_valid &&
        bytes_starts_with(bytes_of_string(exchange->match.route->pattern),
                          BYTES_LITERAL("/api/")) &&
        memcmp(auth.credential.key, no_key, sizeof no_key) != 0) {
        exchange->identity.key = exchange->credential.key;
    }
    buffer_release(&packed);
    return is_valid;
}

/* --- checking again --------------------------------------------------------------------------- */

/* Checks that the caller's login still counts, and with_rights, the rights that the request has
 * used so far. */
static enum error check_login(struct exchange *exchange, struct catalog_txn *txn, bool with_rights,
                              struct reason *why)
{
    struct auth_context auth = auth_context_of(exchange);
    uint64_t now_ms = agreed_time_ms(exchange->worker);
    enum error error;

    auth.rights = with_rights ? auth.rights : BYTES_NONE;
    error = auth_context_check(txn, &auth, now_ms, why);
    /* The client's certificate is known only to the member that forwards a request. */
    if (error == OK && auth.credential.issuer[0] != '\0' && !exchange->is_internal &&
        !certificate_still_counts(exchange, txn, now_ms)) {
        error = fail(why, ERROR_UNAUTHORIZED, "your certificate is no longer accepted");
    }
    return error;
}

bool caller_login_has_ended(struct exchange *exchange, struct reason *why)
{
    struct catalog_txn txn;
    enum error error;

    catalog_read(exchange->worker->catalog, &txn);
    error = check_login(exchange, &txn, false, why);
    catalog_read_end(&txn);
    return error != OK;
}

static enum error check_again(struct exchange *exchange, struct reason *why)
{
    struct identity identity = exchange->identity;
    struct catalog_txn txn;
    enum error error;

    catalog_read(exchange->worker->catalog, &txn);
    identity.txn = &txn;
    identity.rights = NULL;
    error = check_login(exchange, &txn, true, why);
    if (error == OK) {
        error = caller_decide(exchange, &identity, NULL);
        if (error != OK) { /* The decision's own text may name the owner of a virtual name. */
            reason_set(why, "your permission to do this was revoked in the meantime");
        }
    }
    if (error == OK) {
        exchange->checked_index = catalog_txn_index(&txn);
        exchange->checked_ms = clock_monotonic_ms();
    }
    catalog_read_end(&txn);
    return error;
}

enum error exchange_confirm(struct exchange *exchange, struct reason *why)
{
    struct catalog *catalog = exchange->worker->catalog;

    /* The member that forwards a request checks it; this one may not even know the login yet. */
    if (!exchange->is_admitted || exchange->is_internal || catalog == NULL) {
        return OK;
    }
    if (catalog_applied_index(catalog) == exchange->checked_index &&
        clock_monotonic_ms() < exchange->checked_ms + CHECK_LASTS_MS) {
        return OK;
    }
    return check_again(exchange, why);
}

bool exchange_is_confirmed(struct exchange *exchange)
{
    struct reason why;
    enum error error = exchange_confirm(exchange, &why);

    if (error != OK) {
        exchange->is_admitted = false;
        buffer_clear(&exchange->headers);
        exchange_fail(exchange, error, &why);
    }
    return error == OK;
}
