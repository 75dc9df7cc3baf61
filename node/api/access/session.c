#include "node/api/access/access.h"
#include "node/api/readable.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "node/access/bindings.h"
#include "node/access/session.h"
#include "node/api/access/subject_actions.h"
#include "node/api/access/subjects.h"
#include "node/api/json_body.h"
#include "node/api/operation.h"
#include "node/api/promotion/hold_rights.h"
#include "node/core/worker.h"
#include "node/http/caller.h"
#include "node/http/exchange.h"
#include "node/http/login.h"
#include "node/http/response.h"
#include "node/http/session.h"
#include "store/catalog/access/key_holders.h"
#include "store/catalog/access/keys.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/access/users.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/table.h"

/* --- GET -------------------------------------------------------------------------------------- */

/* session: the caller's session; NULL: none. */
static json_t *person_json(struct exchange *exchange, struct catalog_txn *txn,
                           const struct session_login *session)
{
    struct bytes user = exchange_actor(exchange);
    json_t *person = json_pack("{s:o, s:o, s:o, s:b, s:b}", "name", json_of_text(user), "person",
                               json_of_text(catalog_person(txn, user)), "groups",
                               subject_groups_json(txn, user), "has_password",
                               subject_has_password(txn, user), "administrator",
                               exchange_may_in(exchange, txn, ACTION_ADMIN, BYTES_NONE));

    json_object_set_new(person, "accounts", subject_actions_for_new(exchange, txn));
    json_object_set_new(person, "administers", hold_rights_patterns(exchange, txn));
    json_object_set_new(person, "sees_totals", json_boolean(totals_are_visible(exchange, txn)));
    if (session != NULL) {
        json_object_set_new(person, "expires", json_of_time(session->ends_ms));
    }
    return person;
}

static enum error session_view(struct api_call *call)
{
    struct bytes hash = exchange_login_key(call->exchange);
    struct session_login session;
    struct login_key key;

    exchange_set_header(call->exchange, "Cache-Control", "no-store");
    call->answer = person_json(call->exchange, call->txn,
                               session_of(call->exchange, &session) == OK ? &session : NULL);
    if (hash.size > 0 && catalog_login_key(call->txn, hash, &key) == OK) {
        json_object_set_new(call->answer, "key",
                            json_pack("{s:o, s:o}", "name", json_of_text(key.name), "expires",
                                      json_of_time(key.ends_ms)));
        key.limits = key_is_demoted(call->txn, hash) ? demoted_key_limits() : key.limits;
        if (key.limits.size > 0) {
            json_object_set_new(json_object_get(call->answer, "key"), "limits",
                                grants_json(key.limits, 0));
        }
    }
    json_object_set_new(call->answer, "job", json_deep_copy(exchange_job(call->exchange)));
    return OK;
}

/* --- POST ------------------------------------------------------------------------------------- */

static void logged_in(struct exchange *exchange)
{
    struct session_login session;
    struct catalog_txn txn;
    struct reason why;
    json_t *person;
    /* The session could outlast the key. */
    enum error error =
        exchange_login_key(exchange).size > 0 || exchange_job(exchange) != NULL
            ? fail(&why, ERROR_DENIED, "keys are for programs: log in with your password")
            : exchange_check_online(exchange, &why);

    if (error != OK) {
        exchange_fail(exchange, error, &why);
    } else if (session_start(exchange, exchange_actor(exchange), LOGIN_BY_PASSWORD, &session)) {
        catalog_read(exchange_worker(exchange)->catalog, &txn);
        person = person_json(exchange, &txn, &session);
        catalog_read_end(&txn);
        exchange_set_header(exchange, "Cache-Control", "no-store");
        exchange_answer_json(exchange, 200, person);
    }
}

static void post_body(struct exchange *exchange, struct bytes bytes)
{
    static const char *const texts[] = {"name", "password", NULL};
    struct reason why = {""};
    json_t *body = NULL;
    enum error error = json_parse(bytes, API_BODY_MAX, &body, &why);

    if (error == OK) {
        error = json_body_check_texts(body, "the login", texts, NULL, &why);
    }
    if (error == OK) {
        exchange_log_in_with(exchange, json_member_bytes(body, "name"),
                             json_member_bytes(body, "password"), logged_in);
    } else {
        exchange_fail(exchange, error, &why);
    }
    json_decref(body);
}

static void post_session(struct exchange *exchange)
{
    exchange_read_body(exchange, API_BODY_MAX, post_body);
}

/* --- DELETE ----------------------------------------------------------------------------------- */

static enum error session_delete(struct api_call *call)
{
    struct session_login session;

    if (session_of(call->exchange, &session) == OK) {
        command_session_end(call->command, call->id, session_user(&session),
                            bytes_of(session.id, sizeof session.id));
    }
    return OK;
}

static void delete_session(struct exchange *exchange)
{
    static const struct api_operation logout = {
        .change = session_delete, .reads_first = true, .waits_for_all = true};
    struct session_login session;

    /* This browser forgets the session even if the other nodes cannot be told. */
    session_clear(exchange);
    if (session_of(exchange, &session) == OK) {
        api_continue(exchange, &logout, NULL, NULL);
    } else {
        exchange_answer(exchange, 204, NULL, BYTES_NONE);
    }
}

const struct route routes_session[] = {
    API_ROUTE(HTTP_GET_ | HTTP_HEAD_, "/api/v1/session", ACCESS_LOGIN, .view = session_view,
              .is_local = true),
    ROUTE(HTTP_POST_, "/api/v1/session", ACCESS_PUBLIC, post_session),
    ROUTE(HTTP_DELETE_, "/api/v1/session", ACCESS_PUBLIC, delete_session),
    {},
};
