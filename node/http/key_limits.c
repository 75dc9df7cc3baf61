#include "node/http/key_limits.h"

#include "node/access/access.h"
#include "node/access/decision.h"
#include "node/core/route.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/private.h"
#include "store/catalog/access/key_holders.h"
#include "store/catalog/access/keys.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/table.h"

#include <string.h>

constexpr int READS = HTTP_GET_ | HTTP_HEAD_;

/* What the limits must include for a route of the class ACCESS_LOGIN. */
struct need {
    const char *pattern;
    unsigned methods;
    unsigned actions; /* One of them is enough. */
    /* False: on any pattern, because the handler checks each repository. True: on "**". */
    bool is_everywhere;
};

/* A read without a row needs nothing, because views show only what the caller may see. A change
 * without a row needs the whole authority of the account, so a new route is safe by default. */
static const struct need needs[] = {
    {"/api/v1/access/keys", READS, ACTION_AUDIT, true},
    {"/api/v1/access/keys/{key}", HTTP_DELETE_, ACTIONS_ALL},
    {"/api/v1/candidates", HTTP_POST_, ACTIONS_ALL},
    {"/api/v1/exports", HTTP_POST_, ACTIONS_ALL},
    {"/api/v1/holds", HTTP_POST_, ACTIONS_ALL},
    {"/api/v1/holds/{id}", HTTP_DELETE_, ACTIONS_ALL},
    {"/api/v1/imports/check", HTTP_POST_, ACTIONS_ALL},
    {"/api/v1/lease-syncs", HTTP_POST_, ACTION_LEASE},
    {"/api/v1/leases", HTTP_PUT_ | HTTP_DELETE_, ACTIONS_ALL},
    {"/api/v1/pipelines/{pipeline}/change", HTTP_POST_, ACTION_APPROVE, true},
    {"/api/v1/promotions", HTTP_POST_, ACTIONS_ALL},
    {"/api/v1/promotions/{id}/cancel", HTTP_POST_, ACTIONS_ALL},
    {"/api/v1/proofs", HTTP_POST_, ACTIONS_ALL},
    {"/api/v1/quarantines", HTTP_POST_, ACTIONS_ALL},
    {"/api/v1/scanners/{account}", READS, ACTION_AUDIT, true},
    {"/api/v1/scans/request", HTTP_POST_, ACTIONS_ALL},
    {"/api/v1/scans/{digest}/{scanner}/packages", READS, ACTION_ADMIN, true},
    /* A check can open a gate, which a key that only reads must not do. */
    {"/api/v1/statuses", HTTP_POST_, ACTIONS_UPLOAD | ACTION_PROMOTE | ACTION_APPROVE},
    {"/api/v1/tag-ends", HTTP_PUT_ | HTTP_DELETE_, ACTIONS_ALL},
    {"/api/v1/transfers", HTTP_POST_, ACTIONS_ALL},
    {"/api/v1/undelete", HTTP_POST_, ACTIONS_ALL},
    {"/api/v1/undelete/batch", HTTP_POST_, ACTIONS_ALL},
    {"/api/v1/uploads/{id}", HTTP_DELETE_, ACTIONS_UPLOAD},
};

static bool meets(const struct access_view *view, struct bytes limits, const struct need *need)
{
    struct rights anywhere = {.allowed = 0};
    struct grant grant;

    if (need->is_everywhere) {
        return access_key_allows(view, need->actions, BYTES_NONE);
    }
    GRANT_FOR_EACH (grant, limits) {
        anywhere.allowed |= grant.bits & ACTIONS_ALL;
    }
    return (rights_settle(&anywhere) & need->actions) != 0;
}

static bool takes_route(const struct exchange *exchange, const struct access_view *view)
{
    unsigned method = exchange_method(exchange);
    struct bytes limits;

    if (!access_key_limits(view, &limits)) {
        return true;
    }
    for (size_t i = 0; i < sizeof needs / sizeof needs[0]; i++) {
        if ((needs[i].methods & method) != 0 &&
            strcmp(needs[i].pattern, exchange->match.route->pattern) == 0) {
            return meets(view, limits, &needs[i]);
        }
    }
    return (method & READS) != 0 || access_key_allows(view, ACTION_ADMIN, BYTES_NONE);
}

enum error key_limits_check_route(const struct exchange *exchange, const struct identity *identity,
                                  struct reason *why)
{
    struct catalog_txn own, *txn = identity->txn;
    struct access_view view;
    bool is_taken, is_demoted;

    if (identity->key == NULL || exchange->match.route->access != ACCESS_LOGIN) {
        return OK;
    }
    if (txn == NULL) {
        txn = &own;
        catalog_read(exchange->worker->catalog, txn);
    }
    access_view_open(&view, exchange->worker, identity, txn);
    is_taken = takes_route(exchange, &view);
    is_demoted = !is_taken && key_is_demoted(txn, bytes_of(identity->key, KEY_HASH_SIZE));
    if (txn == &own) {
        catalog_read_end(txn);
    }
    if (is_demoted) {
        return fail(why, ERROR_DENIED, KEY_DEMOTED_TEXT);
    }
    return is_taken ? OK
                    : fail(why, ERROR_DENIED,
                           "this key is limited to fewer permissions than this request needs: log "
                           "in with another key");
}

bool exchange_key_allows(const struct exchange *exchange, struct catalog_txn *txn, unsigned action,
                         struct bytes repository)
{
    struct access_view view;
    struct catalog_txn own;
    bool is_allowed;

    if (exchange->identity.key == NULL) {
        return true;
    }
    if (txn == NULL) {
        txn = &own;
        catalog_read(exchange->worker->catalog, txn);
    }
    exchange_view_access(exchange, txn, &view);
    is_allowed = access_key_allows(&view, action, repository);
    if (txn == &own) {
        catalog_read_end(txn);
    }
    return is_allowed;
}

const char *exchange_limit_note(const struct exchange *exchange, unsigned action,
                                struct bytes repository)
{
    return access_limit_note(exchange->worker, &exchange->identity, action, repository);
}
