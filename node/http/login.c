/* Identifies the caller of a request and checks the rights:
 *
 *   exchange_log_in -> recognise_client (password, token, session, certificate or anonymous)
 *                   -> recognise_peer (certificate of a node) -> admit -> handler
 *
 * Before this node refuses a user, a token, a right or a peer, it catches up with the log once and
 * decides again, since another node may just have acknowledged a change. If it cannot catch up,
 * clients get 503, peers 403. The exchange is held while a password is checked and while the node
 * catches up. */

#include "node/http/login.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/log.h"
#include "base/memory.h"
#include "node/access/access.h"
#include "node/access/activity.h"
#include "node/access/credentials.h"
#include "node/access/decision.h"
#include "node/access/known_login.h"
#include "node/access/logins.h"
#include "node/access/session.h"
#include "node/access/timing_mask.h"
#include "node/access/token.h"
#include "node/core/log_time.h"
#include "node/core/route.h"
#include "node/core/worker.h"
#include "node/http/anonymous.h"
#include "node/http/before_handler.h"
#include "node/http/caller.h"
#include "node/http/certificate.h"
#include "node/http/challenge.h"
#include "node/http/exchange.h"
#include "node/http/hidden_names.h"
#include "node/http/login_outcome.h"
#include "node/http/network.h"
#include "node/http/private.h"
#include "node/http/remote_name.h"
#include "node/http/response.h"
#include "node/http/session.h"
#include "node/http/view.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/name.h"
#include "store/catalog/table.h"

#include <stdlib.h>

/* Let this node catch up, once per exchange, then call cb, which releases the exchange. False: cb
 * is not called, and the refusal is final. */
static bool refresh(struct exchange *exchange, access_refresh_cb cb)
{
    if (exchange->is_refreshed || exchange_is_gone(exchange)) {
        return false;
    }
    exchange->is_refreshed = true;
    exchange->refresh.data = exchange;
    if (!access_refresh(exchange->worker, &exchange->refresh, cb)) {
        return false;
    }
    exchange_hold(exchange);
    return true;
}

/* True if this node could not catch up, so that a right it would refuse may have been granted
 * elsewhere: after a start without a quorum it knows no users at all. */
static bool is_behind(const struct exchange *exchange)
{
    return exchange->is_refreshed && exchange->refresh.status != OK;
}

static void fail_behind(struct exchange *exchange)
{
    /* Monitoring must learn that there is no quorum, also if its login is not known here. */
    if (exchange_is_for_public_metrics(exchange)) {
        identity_clear(&exchange->identity);
        exchange_handle(exchange);
        return;
    }
    exchange_fail(exchange, ERROR_UNAVAILABLE,
                  &(struct reason){"this node cannot confirm your permissions with a quorum; try "
                                   "again"});
}

static void admit_again_cb(struct access_refresh *refreshed)
{
    struct exchange *exchange = refreshed->data;

    if (!exchange_is_gone(exchange)) {
        exchange_admit(exchange);
    }
    exchange_release(exchange);
}

/* There may be a new trust rule that matches the client's certificate. */
static void certificate_again_cb(struct access_refresh *refreshed)
{
    struct exchange *exchange = refreshed->data;

    if (!exchange_is_gone(exchange)) {
        (void)certificate_log_in(exchange);
        exchange_admit(exchange);
    }
    exchange_release(exchange);
}

static enum error decide(struct exchange *exchange, struct reason *why)
{
    exchange->is_admitted = false;
    if ((exchange_method(exchange) & (HTTP_GET_ | HTTP_HEAD_)) == 0) {
        exchange->identity.rights = &exchange->rights;
    }
    return caller_decide(exchange, &exchange->identity, why);
}

bool exchange_depends_on_upstream(const struct exchange *exchange, struct bytes repository)
{
    return access_depends_on_upstream(exchange->worker, &exchange->identity, repository);
}

/* True: the request waits for the upstream's answer, on which its right depends. */
static bool asks_upstream(struct exchange *exchange)
{
    void (*ask)(struct exchange *exchange) = exchange->connection->listener->options.ask_upstream;

    if (ask == NULL || exchange->remote == REMOTE_NONE || exchange->has_asked_upstream ||
        exchange->match.route->access != ACCESS_PULL || exchange_is_gone(exchange) ||
        !exchange_depends_on_upstream(exchange, exchange->match.repository)) {
        return false;
    }
    ask(exchange);
    return true;
}

void exchange_admit_after(struct exchange *exchange, uint64_t index, bool is_stale)
{
    exchange->has_asked_upstream = true;
    exchange->has_stale_right = is_stale;
    exchange_wait_for_view(exchange, index, FRESH_LOCAL, exchange_admit);
}

bool exchange_has_asked_upstream(const struct exchange *exchange)
{
    return exchange->has_asked_upstream;
}

bool exchange_has_stale_right(const struct exchange *exchange)
{
    return exchange->has_stale_right;
}

void exchange_refuse_stale_right(struct exchange *exchange)
{
    struct reason why = {"the upstream registry has not confirmed that this is public: try again "
                         "later, or log in as a user with a grant for the repository"};
    /* Never 401 at a mirror: Docker would send its login for the mirrored registry. */
    bool may_log_in = exchange->identity.kind == IDENTITY_ANONYMOUS &&
                      !exchange_is_mirror(exchange);

    exchange_fail(exchange, may_log_in ? ERROR_UNAUTHORIZED : ERROR_DENIED, &why);
}

/* Call the handler only if access was granted. refusal: the reason why an anonymous caller is not
 * trusted, or NULL. */
static void conclude(struct exchange *exchange, enum error error, const char *refusal,
                     struct reason *why)
{
    if (asks_upstream(exchange)) {
        return;
    }
    if (error == ERROR_DENIED && exchange->identity.kind == IDENTITY_USER &&
        refresh(exchange, admit_again_cb)) {
        return;
    }
    if (error != OK && !exchange_is_mirror(exchange) && certificate_refusal(exchange) != NULL &&
        refresh(exchange, certificate_again_cb)) {
        return;
    }
    if (error != OK && is_behind(exchange)) {
        fail_behind(exchange);
        return;
    }
    /* The user may have been deleted since the member that forwards the request let it in. */
    if (error == ERROR_DENIED && exchange->is_internal && caller_login_has_ended(exchange, why)) {
        error = ERROR_UNAUTHORIZED;
    }
    if (error != OK) {
        if (refusal != NULL) {
            reason_prefix(why, "%s", refusal);
        }
        exchange_refuse(exchange, error, why);
        return;
    }
    exchange->is_admitted = true;
    exchange_handle(exchange);
}

void exchange_admit(struct exchange *exchange)
{
    const char *refusal = anonymous_recognise(exchange);
    struct reason why, certificate;
    enum error error = decide(exchange, &why);

    if (refusal == NULL && certificate_refusal(exchange) != NULL) {
        reason_set(&certificate, "your certificate is not accepted: %.300s",
                   certificate_refusal(exchange));
        refusal = certificate.text;
    }
    conclude(exchange, error, refusal, &why);
}

/* The client is identified, or anonymous. */
static void go_on(struct exchange *exchange)
{
    if (exchange->login_cb != NULL) {
        exchange->login_cb(exchange);
    } else {
        exchange_admit(exchange);
    }
}

static void refuse_login(struct exchange *exchange)
{
    struct reason why;

    reason_set(&why, "the user name or the password is wrong");
    exchange_fail(exchange, ERROR_UNAUTHORIZED, &why);
}

void exchange_log_in_as(struct exchange *exchange, struct bytes user, uint64_t revision)
{
    CHECK(identity_from_actor(&exchange->identity, user) == OK);
    exchange->identity.kind = IDENTITY_USER; /* Even if the name is "anonymous". */
    exchange->login_revision = revision;
    exchange->credential = (struct credential){.revision = revision};
    json_decref(exchange->job); /* From a certificate: another user logs in on its connection. */
    exchange->job = NULL;
    activity_note_use(exchange->worker, USED_ACCOUNT, user);
}

/* hash: of the client's key. */
static void use_key(struct exchange *exchange, const uint8_t hash[32], bool is_limited)
{
    exchange->has_key = true;
    memcpy(exchange->key, hash, sizeof exchange->key);
    exchange->identity.key = is_limited ? exchange->key : NULL;
}

static void check_cb(struct login_check *check, enum error status);

static void check_again_cb(struct access_refresh *refreshed)
{
    struct exchange *exchange = refreshed->data;
    enum error error;

    if (login_check_again(exchange->check, &error)) {
        check_cb(exchange->check, error);
    }
    exchange_release(exchange);
}

/* Remember the login for the next request with this header; other kinds of login have their own
 * callback. */
static void keep_login(struct exchange *exchange, const struct login_check *check)
{
    if (exchange->login_cb == NULL && !check->is_token && !exchange_is_gone(exchange)) {
        known_login_keep(&exchange->connection->login, exchange_header(exchange, "Authorization"),
                         check);
        exchange->connection->login.credential = exchange->credential;
    }
}

/* For a check that was refused. A node that is behind may not know the right password. */
static bool is_wrong_password(const struct exchange *exchange, const struct login_check *check)
{
    return !check->is_key && !check->is_token && !check->must_change && !is_behind(exchange);
}

static void check_end(struct login_check *check, enum error error)
{
    struct exchange *exchange = check->data;
    uint64_t retry_ms = check->retry_ms;
    bool is_delayed = check->is_delayed;
    bool has_reason = check->is_key || check->may_explain || check->must_change;
    struct reason why = check->why;

    exchange->check = NULL;
    login_count(exchange,
                error == ERROR_UNAUTHORIZED && is_behind(exchange) ? ERROR_UNAVAILABLE : error);
    if (error == OK) {
        exchange_log_in_as(exchange, check->credentials.user, check->revision);
        caller_take_check(exchange, check);
        exchange->identity.is_offline = check->is_offline;
        if (check->is_key || check->is_token) { /* Nothing created with it may outlast it. */
            use_key(exchange, check->key, check->is_key && check->is_limited);
        }
        if (check->is_key) {
            activity_note_use(exchange->worker, USED_KEY, exchange_login_key(exchange));
        }
        exchange->job = check->job;
        keep_login(exchange, check);
    } else if (error == ERROR_UNAUTHORIZED && is_wrong_password(exchange, check)) {
        activity_note_wrong_password(exchange->worker, check->credentials.user,
                                     exchange->request.address);
    }
    credentials_release(&check->credentials);
    memory_wipe(check, sizeof *check);
    free(check);
    if (!exchange_is_gone(exchange)) {
        if (error == OK) {
            go_on(exchange);
        } else if (error == ERROR_UNAUTHORIZED && is_behind(exchange)) {
            fail_behind(exchange);
        } else if (error == ERROR_BUSY) {
            login_put_off(exchange, retry_ms, is_delayed);
        } else if (error == ERROR_DENIED || error == ERROR_UNAVAILABLE || has_reason) {
            exchange_fail(exchange, error, &why);
        } else {
            refuse_login(exchange);
        }
    }
    exchange_release(exchange);
}

static void check_over(struct login_check *check, enum error error)
{
    struct exchange *exchange = check->data;

    if (error == ERROR_UNAUTHORIZED && refresh(exchange, check_again_cb)) {
        return;
    }
    if (is_behind(exchange) || !timing_mask_refusal(check, error, check_end)) {
        check_end(check, error);
    }
}

/* The check may have sent requests to other nodes, whose callbacks have lost this request's log
 * origin. */
static void check_cb(struct login_check *check, enum error error)
{
    const struct exchange *exchange = check->data;
    const struct log_origin before = log_origin();

    log_origin_set(&exchange->request);
    check_over(check, error);
    log_origin_set(&before);
}

static void check_start(struct exchange *exchange, struct login_check *check)
{
    enum error error;

    check->data = exchange;
    network_of_client(exchange, check->network);
    exchange->check = check;
    exchange_hold(exchange);
    if (login_check_start(exchange->worker, check, &error, check_cb)) {
        check_cb(check, error);
    }
}

void exchange_log_in_with(struct exchange *exchange, struct bytes user, struct bytes password,
                          void (*cb)(struct exchange *exchange))
{
    struct login_check *check = memory_zero(sizeof *check);

    if (credentials_set(user, password, &check->credentials) != OK) {
        free(check);
        refuse_login(exchange);
        return;
    }
    exchange->login_cb = cb;
    check_start(exchange, check);
}

/* --- a token ---------------------------------------------------------------------------------- */

static void refuse_token(struct exchange *exchange, bool is_bad, const char *text)
{
    exchange->has_bad_token = is_bad;
    exchange_fail_as(exchange, 401, "UNAUTHORIZED", NULL, "%s", text);
}

/* Listing repositories requires a separate scope, and shows all that the user may pull. */
static void use_token(struct exchange *exchange)
{
    const json_t *scope = exchange->token.access;

    if (!exchange->token.is_anonymous) {
        exchange_log_in_as(exchange, exchange->token.user, 0);
        caller_take_token(exchange);
    }
    if (!exchange_lists_names(exchange)) {
        exchange->identity.scope = scope;
    } else if (!token_covers(scope, "registry", BYTES_LITERAL("catalog"), "*")) {
        refuse_token(exchange, false, "this token is not for listing repositories");
        return;
    }
    exchange_admit(exchange);
}

static void log_in_with_token(struct exchange *exchange, struct bytes text);

static void token_again_cb(struct access_refresh *refreshed)
{
    struct exchange *exchange = refreshed->data;
    struct bytes text;

    if (!exchange_is_gone(exchange) &&
        token_is_given(exchange_header(exchange, "Authorization"), &text)) {
        log_in_with_token(exchange, text);
    }
    exchange_release(exchange);
}

/* If the token is refused, catch up and read it again, since its key or its user may be new. */
static void log_in_with_token(struct exchange *exchange, struct bytes text)
{
    /* KitOps sends all chunks of a layer with its first token. Only the account that began an
     * upload can continue it, and beginning one takes a token that has not expired. */
    const bool continues_upload = exchange_parameter(exchange, "uuid").size > 0;
    struct catalog_txn txn;
    enum error error;

    if (!exchange_is_v2(exchange) || exchange->worker->catalog == NULL) {
        refuse_token(exchange, false,
                     "tokens are valid only for /v2/: log in with a user name and a password");
        return;
    }
    catalog_read(exchange->worker->catalog, &txn);
    error = (continues_upload ? token_read_for_upload : token_read)(
        &txn, access_signature_cache(exchange->worker->access), text,
        agreed_time_ms(exchange->worker) / 1000, &exchange->token);
    catalog_read_end(&txn);
    if (error == OK) {
        use_token(exchange);
    } else if (refresh(exchange, token_again_cb)) {
        return;
    } else if (is_behind(exchange)) {
        fail_behind(exchange);
    } else {
        refuse_token(exchange, true, "this token is not valid or has expired: get a new one");
    }
}

bool exchange_wants_scope(struct exchange *exchange, struct bytes repository)
{
    const json_t *scope = exchange->identity.scope;

    if (scope == NULL || !repository_name_is_valid(repository) ||
        token_names(scope, "repository", repository) ||
        token_names(scope, "repository", exchange_name_used(exchange, repository))) {
        return false;
    }
    refuse_token(exchange, false, "this token has no scope for the source repository");
    return true;
}

/* --- a session -------------------------------------------------------------------------------- */

static void log_in_with_session(struct exchange *exchange);

static void session_again_cb(struct access_refresh *refreshed)
{
    struct exchange *exchange = refreshed->data;

    if (!exchange_is_gone(exchange)) {
        log_in_with_session(exchange);
    }
    exchange_release(exchange);
}

/* As with a token, the user may be new. */
static void log_in_with_session(struct exchange *exchange)
{
    struct session_login session;

    if (session_of(exchange, &session) == OK) {
        exchange_log_in_as(exchange, session_user(&session), 0);
        session_renew(exchange, &session);
        exchange->credential = session_credential(&session);
        go_on(exchange);
    } else if (refresh(exchange, session_again_cb)) {
        return;
    } else if (is_behind(exchange)) {
        fail_behind(exchange);
    } else {
        session_clear(exchange);
        exchange_fail_as(exchange, 401, "UNAUTHORIZED", NULL,
                         "this session has expired: log in again");
    }
}

/* --- identifying the caller ------------------------------------------------------------------- */

/* Repeat the connection's last login: one view of the catalog shows whether it is still valid, and
 * what rights the user has. False: the header must be checked. */
static bool log_in_again(struct exchange *exchange, struct bytes header)
{
    struct known_login *login = &exchange->connection->login;
    struct catalog_txn txn;
    struct reason why;
    enum error error;

    if (!known_login_is(login, header)) {
        return false;
    }
    catalog_read(exchange->worker->catalog, &txn);
    if (!known_login_counts(login, &txn, agreed_time_ms(exchange->worker))) {
        catalog_read_end(&txn);
        memory_wipe(login, sizeof *login);
        return false;
    }
    exchange_log_in_as(exchange, known_login_user(login), login->revision);
    exchange->credential = login->credential;
    if (login->is_key) {
        use_key(exchange, login->key_hash, login->is_limited);
        activity_note_use(exchange->worker, USED_KEY, exchange_login_key(exchange));
    }
    exchange->identity.txn = &txn;
    error = decide(exchange, &why);
    exchange->identity.txn = NULL;
    catalog_read_end(&txn);
    conclude(exchange, error, NULL, &why);
    return true;
}

/* Identify a client of the public port: by Basic credentials, a token, a page's session, or
 * nothing. */
static void recognise_client(struct exchange *exchange)
{
    struct login_check *check;
    struct bytes header = exchange_header(exchange, "Authorization"), token;
    enum error error;

    if (token_is_given(header, &token)) {
        log_in_with_token(exchange, token);
        return;
    }
    if (header.size == 0 && session_is_given(exchange)) {
        log_in_with_session(exchange);
        return;
    }
    if (header.size == 0) {
        (void)certificate_log_in(exchange); /* Without one, the client is anonymous. */
        go_on(exchange);
        return;
    }
    if (exchange->login_cb == NULL && log_in_again(exchange, header)) {
        return;
    }
    check = memory_zero(sizeof *check);
    error = credentials_read(header, &check->credentials);
    if (error != OK) {
        free(check);
        if (error == ERROR_NOT_FOUND) {
            go_on(exchange); /* As anonymous. */
        } else {
            refuse_login(exchange);
        }
        return;
    }
    check_start(exchange, check);
}

void exchange_recognise(struct exchange *exchange, void (*cb)(struct exchange *exchange))
{
    exchange->login_cb = cb;
    recognise_client(exchange);
}

static void caught_up_cb(struct access_refresh *refreshed)
{
    struct exchange *exchange = refreshed->data;

    if (!exchange_is_gone(exchange) && is_behind(exchange)) {
        fail_behind(exchange);
    } else if (!exchange_is_gone(exchange)) {
        exchange->login_cb(exchange);
    }
    exchange_release(exchange);
}

void exchange_catch_up(struct exchange *exchange, void (*cb)(struct exchange *exchange))
{
    exchange->login_cb = cb;
    if (!refresh(exchange, caught_up_cb)) {
        cb(exchange);
    }
}

static void recognise_peer(struct exchange *exchange);

static void recognise_again_cb(struct access_refresh *refreshed)
{
    struct exchange *exchange = refreshed->data;

    if (!exchange_is_gone(exchange)) {
        recognise_peer(exchange);
    }
    exchange_release(exchange);
}

/* Identify a caller on the peers' port: a node that acts for a user, a node itself, or a stranger
 * without a certificate. */
static void recognise_peer(struct exchange *exchange)
{
    struct bytes actor = exchange_header(exchange, "X-Caisson-Actor");

    if (exchange->peer_node != 0 && !access_is_member(exchange->worker, exchange->peer_node)) {
        /* It may have joined just now, through another node. */
        if (!refresh(exchange, recognise_again_cb)) {
            exchange_fail_as(exchange, 403, "DENIED", NULL,
                             "node %016llx is not a member of this cluster",
                             (unsigned long long)exchange->peer_node);
        }
        return;
    }
    if (exchange->peer_node != 0) {
        identity_node(&exchange->identity, exchange->peer_node);
        if ((actor.size > 0 && identity_from_actor(&exchange->identity, actor) != OK) ||
            !caller_take_header(exchange)) {
            exchange_fail_as(exchange, 400, "DENIED", NULL,
                             "X-Caisson-Actor or " CREDENTIAL_HEADER " is malformed");
            return;
        }
    } else if (exchange->match.route->access != ACCESS_JOIN &&
               exchange->match.route->access != ACCESS_PUBLIC) {
        exchange_fail_as(
            exchange, 403, "DENIED", NULL,
            "this port accepts only nodes of the cluster, which must present their certificate");
        return;
    }
    exchange_admit(exchange);
}

void exchange_log_in(struct exchange *exchange)
{
    if (exchange->is_internal) {
        recognise_peer(exchange);
    } else if (exchange_is_mirror(exchange)) {
        exchange_admit(exchange);
    } else {
        recognise_client(exchange);
    }
}
