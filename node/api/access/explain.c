#include "node/api/access/access.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/log.h"
#include "node/access/access.h"
#include "node/access/bindings.h"
#include "node/access/decision.h"
#include "node/access/explain.h"
#include "node/api/operation.h"
#include "node/api/service/service.h"
#include "node/core/log_time.h"
#include "node/http/caller.h"
#include "node/http/exchange.h"
#include "node/http/hidden_names.h"
#include "node/http/remote_name.h"
#include "node/http/response.h"
#include "store/catalog/access/key_holders.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/name.h"
#include "store/catalog/table.h"

#include <stdio.h>

constexpr int MISSING_MAX = TAG_MAX_SIZE + DIGEST_TEXT_MAX + 16;

/* --- now -------------------------------------------------------------------------------------- */

/* Split "a/b:tag" or "a/b@sha256:...". An invalid tag or digest leaves *repository empty. */
static void split_reference(struct bytes text, struct bytes *repository, struct bytes *tag,
                            struct digest *digest)
{
    ptrdiff_t at = bytes_find(text, '@'), colon = at < 0 ? bytes_find(text, ':') : -1;

    *digest = (struct digest){};
    *tag = colon < 0 ? BYTES_NONE : bytes_slice(text, (size_t)colon + 1, text.size);
    *repository = bytes_slice(text, 0,
                              at >= 0      ? (size_t)at
                              : colon >= 0 ? (size_t)colon
                                           : text.size);
    if ((at >= 0 && digest_parse(bytes_slice(text, (size_t)at + 1, text.size), digest) != OK) ||
        (colon >= 0 && !tag_is_valid(*tag))) {
        *repository = BYTES_NONE;
    }
}

/* missing: storage for decision->missing. */
static void find_image(struct catalog_txn *txn, struct bytes tag, struct decision *decision,
                       char missing[MISSING_MAX])
{
    struct manifest_record manifest;
    struct tag_record record;
    char digest[DIGEST_TEXT_MAX];

    if (tag.size > 0 && catalog_tag(txn, decision->repository, tag, &record) == OK) {
        decision->digest = record.digest;
        decision->tag = tag;
    } else if (tag.size > 0) {
        snprintf(missing, MISSING_MAX, "tag " BYTES_FMT, BYTES_ARG(tag));
    } else if (decision->digest.algorithm != 0 &&
               catalog_manifest(txn, decision->repository, &decision->digest, &manifest) != OK) {
        digest_format(&decision->digest, digest);
        snprintf(missing, MISSING_MAX, "manifest %s", digest);
    }
    decision->missing = bytes_of_string(missing);
}

static enum error explain_view(struct api_call *call)
{
    struct decision decision = {.now_ms = agreed_time_ms(call->worker)};
    struct bytes user, action = api_query(call, "action"), tag;
    char verb[16], missing[MISSING_MAX] = "";
    struct identity identity;
    struct access_view view;

    if (!exchange_query(call->exchange, "user", 0, &user)) {
        user = call->actor;
    }
    split_reference(api_query(call, "repository"), &decision.repository, &tag, &decision.digest);
    decision.action = action_of_name(action);
    if (identity_from_actor(&identity, user) != OK || identity.kind == IDENTITY_NODE) {
        return fail(call->why, ERROR_INVALID,
                    "user must be the name of a user or robot, or anonymous");
    }
    if (decision.action == 0 || (decision.action & (decision.action - 1)) != 0) {
        return fail(call->why, ERROR_INVALID,
                    "action must be one of pull, push, approve, admin, add, retag, delete, attach, "
                    "promote, audit and lease");
    }
    if (!repository_name_is_valid(decision.repository)) {
        return fail(
            call->why, ERROR_INVALID,
            "repository must be a name such as prod/shop/web, optionally with :TAG or @DIGEST");
    }
    snprintf(verb, sizeof verb, "%.*s", BYTES_ARG(action));
    decision.repository = exchange_repository(call->exchange, decision.repository);
    if (!bytes_equal(user, call->actor) &&
        !exchange_may_in(call->exchange, call->txn, ACTION_AUDIT, BYTES_NONE) &&
        !exchange_may_in(call->exchange, call->txn, ACTION_AUDIT, decision.repository)) {
        return fail(call->why, ERROR_DENIED,
                    "only administrators and auditors of a repository may check the permissions of "
                    "other users there");
    }
    find_image(call->txn, tag, &decision, missing);
    if (bytes_equal(user, call->actor) && exchange_login_key(call->exchange).size > 0 &&
        exchange_job(call->exchange) == NULL) {
        identity.key = exchange_login_key(call->exchange).data;
    } else {
        identity.key = robot_demoted_key(call->txn, user, decision.now_ms).data;
    }
    access_view_open(&view, call->worker, &identity, call->txn);
    decision.view = &view;
    call->answer = decision_explain(&decision, verb);
    json_object_set_new(call->answer, "repository", json_of_text(decision.repository));
    if (!exchange_may_know(call->exchange, decision.repository)) {
        names_hide_in(call->exchange, call->answer);
    }
    return OK;
}

/* --- the route -------------------------------------------------------------------------------- */

static void get_explain(struct exchange *exchange)
{
    static const struct api_operation now = {.view = explain_view};
    struct bytes request;
    struct log_origin origin;

    if (exchange_query(exchange, "request", 0, &request)) {
        if (log_origin_read(request, &origin)) {
            trace_answer(exchange, request);
        } else {
            exchange_fail(exchange, ERROR_INVALID,
                          &(struct reason){"request must be the X-Request-Id of a response"});
        }
        return;
    }
    api_continue(exchange, &now, NULL, NULL);
}

const struct route routes_explain[] = {
    ROUTE(HTTP_GET_ | HTTP_HEAD_, "/api/v1/access/explain", ACCESS_LOGIN, get_explain),
    {},
};
