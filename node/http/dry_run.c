#include "node/http/dry_run.h"

#include "base/bytes.h"
#include "base/json.h"
#include "node/core/log_time.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/private.h"
#include "node/http/response.h"
#include "promotion/changes/policy_warnings.h"
#include "promotion/views/key_warnings.h"
#include "promotion/views/shortfalls.h"
#include "store/catalog/access/deny_rules.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/difference/losses.h"
#include "store/catalog/table.h"

#include <string.h>

#define API     "/api/v1"
#define DRY_RUN "/dry-run"

struct bytes dry_run_strip(struct exchange *exchange, struct bytes path)
{
    if (!bytes_starts_with(path, BYTES_LITERAL(API DRY_RUN "/"))) {
        return path;
    }
    path = bytes_slice(path, sizeof DRY_RUN - 1, path.size);
    exchange->dry_run_path = bytes_to_string(path);
    memcpy(exchange->dry_run_path, API, sizeof API - 1);
    return bytes_of(exchange->dry_run_path, path.size);
}

bool exchange_is_dry_run(const struct exchange *exchange)
{
    return exchange->dry_run_path != NULL;
}

void dry_run_refuse(struct exchange *exchange)
{
    exchange_fail_as(exchange, 400, "UNSUPPORTED", NULL,
                     "this request does not support a dry run; nothing was done");
}

static void add_warning(json_t *answer, json_t *warning)
{
    const json_t *other;
    size_t i;

    if (json_object_get(answer, "warnings") == NULL) {
        json_object_set_new(answer, "warnings", json_array());
    }
    /* A request that starts again repeats its warnings. */
    json_array_foreach(json_object_get(answer, "warnings"), i, other)
    {
        if (json_equal(other, warning)) {
            return;
        }
    }
    json_array_append(json_object_get(answer, "warnings"), warning);
}

static void add_fields(json_t *answer, json_t *fields)
{
    json_t *value, *warning;
    const char *key;
    size_t i;

    json_object_foreach(fields, key, value)
    {
        if (strcmp(key, "warnings") != 0) {
            json_object_set(answer, key, value);
        }
    }
    json_array_foreach(json_object_get(fields, "warnings"), i, warning)
    {
        add_warning(answer, warning);
    }
}

void dry_run_add(struct exchange *exchange, json_t *fields)
{
    if (exchange_is_dry_run(exchange)) {
        exchange->preview = exchange->preview != NULL ? exchange->preview : json_object();
        add_fields(exchange->preview, fields);
    }
}

void dry_run_preview(struct exchange *exchange, struct bytes command)
{
    struct catalog_txn txn;
    bool withdraws_receipts;
    json_t *warnings;

    if (!exchange_is_dry_run(exchange)) {
        return;
    }
    catalog_read(exchange->worker->catalog, &txn);
    warnings = policy_warnings_of_command(&txn, command, &withdraws_receipts);
    catalog_read_end(&txn);
    /* They are shown only if the command succeeds, so the caller may change that pipeline. */
    if (warnings != NULL) {
        json_t *fields = json_pack("{s:o, s:o*}", "warnings", warnings, "withdraws_receipts",
                                   withdraws_receipts ? json_true() : NULL);

        dry_run_add(exchange, fields);
        json_decref(fields);
    }
}

static bool is_visible(const struct exchange *exchange, struct catalog_txn *txn,
                       const json_t *change)
{
    struct bytes repository = json_member_bytes(change, "repository");

    return json_is_true(json_object_get(change, "is_own")) ||
           (repository.size > 0 && exchange_may_in(exchange, txn, ACTION_PULL, repository));
}

void dry_run_answer(struct exchange *exchange, const json_t *difference, bool more,
                    json_t *waits_taken)
{
    json_t *changes = json_array(), *warnings = json_array(), *change, *answer;
    struct catalog_txn txn;
    bool sees_all, destroys = false;
    size_t i;

    more = more || json_is_true(json_object_get(difference, "more"));
    catalog_read(exchange->worker->catalog, &txn);
    sees_all = exchange_may_in(exchange, &txn, ACTION_ADMIN | ACTION_AUDIT, BYTES_NONE);
    json_array_foreach(json_object_get(difference, "changes"), i, change)
    {
        if (!sees_all && !is_visible(exchange, &txn, change)) {
            more = true;
            continue;
        }
        change = json_copy(change);
        destroys |= losses_warn(&txn, change, warnings);
        (void)json_object_del(change, "repository");
        (void)json_object_del(change, "is_own");
        json_array_append_new(changes, change);
    }
    if (exchange_may_in(exchange, &txn, ACTION_ADMIN, BYTES_NONE)) {
        shortfalls_warn(&txn, difference, warnings);
        deny_rules_warn(&txn, difference, warnings);
        key_warnings_of_demotion(&txn, difference, agreed_time_ms(exchange->worker), warnings);
    }
    key_warnings_of_approvers(difference, warnings);
    catalog_read_end(&txn);
    answer = json_pack("{s:o, s:O*, s:o*, s:o*, s:o*}", "changes", changes, "warnings",
                       json_array_size(warnings) > 0 ? warnings : NULL, "destroys",
                       destroys ? json_true() : NULL, "more", more ? json_true() : NULL, "waits",
                       waits_taken);
    json_decref(warnings);
    add_fields(answer, exchange->preview);
    exchange_answer_json(exchange, 200, answer);
}
