#include "node/http/handler/write_rule.h"

#include "base/bytes.h"
#include "base/error.h"
#include "node/access/decision.h"
#include "node/access/explain.h"
#include "node/core/worker.h"
#include "node/http/error.h"
#include "node/http/exchange.h"
#include "node/http/handler/fresh.h"
#include "node/http/response.h"
#include "node/http/view.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/read_only.h"
#include "store/catalog/content/reserved_names.h"
#include "store/catalog/content/rules.h"
#include "store/catalog/table.h"

/* Clients cannot write to a remote's repository at all, so do not suggest a command. */
static void refuse_for_remote(struct exchange *exchange, struct bytes repository)
{
    json_t *detail = json_pack("{s:s%}", "repository", repository.data, repository.size);

    exchange_fail_as(exchange, 403, "DENIED", detail,
                     BYTES_FMT
                     " contains only images of a remote: push to a repository of your own",
                     BYTES_ARG(repository));
}

static json_t *rule_detail(struct catalog_txn *txn, struct bytes repository,
                           const struct write_rule *rule)
{
    struct buffer command;
    json_t *detail;

    buffer_init(&command, 2048);
    explain_promotion(txn, repository, rule, &command);
    detail = json_pack("{s:s%, s:s%, s:s%, s:s}", "repository", repository.data, repository.size,
                       "pipeline", rule->pipeline.size > 0 ? (const char *)rule->pipeline.data : "",
                       rule->pipeline.size, "stage",
                       rule->stage.size > 0 ? (const char *)rule->stage.data : "", rule->stage.size,
                       "command", buffer_string(&command));
    buffer_release(&command);
    return detail;
}

void write_rule_refuse(struct exchange *exchange, const char *text)
{
    const struct oci_error answer = oci_error_of(ERROR_PROMOTION_ONLY, exchange_is_v2(exchange));
    struct bytes repository = exchange_parameter(exchange, "name");
    struct write_rule rule;
    struct catalog_txn txn;
    json_t *detail;

    catalog_read(exchange_worker(exchange)->catalog, &txn);
    catalog_write_rule(&txn, repository, &rule);
    detail = rule_detail(&txn, repository, &rule);
    catalog_read_end(&txn);
    exchange_fail_with(exchange, &answer, detail, text);
}

/* Before a refusal. Returns true if the handler decides again, in a newer view. */
static bool decides_again(struct exchange *exchange, void (*handler)(struct exchange *exchange))
{
    bool may_be_behind = exchange_may_be_behind(exchange, FRESH_IF_POSSIBLE);

    if (may_be_behind) {
        exchange_read_fresh(exchange, FRESH_IF_POSSIBLE, handler);
    }
    return may_be_behind;
}

bool write_rule_lets_change(struct exchange *exchange, void (*handler)(struct exchange *exchange))
{
    struct bytes repository = exchange_parameter(exchange, "name");
    struct read_only read_only;
    struct reason why = {""};
    struct catalog_txn txn;
    bool is_read_only;

    catalog_read(exchange_worker(exchange)->catalog, &txn);
    is_read_only = catalog_is_read_only(&txn, repository, &read_only);
    if (is_read_only) {
        (void)read_only_refuse(repository, &read_only, &why);
    }
    catalog_read_end(&txn);
    if (is_read_only && !decides_again(exchange, handler)) {
        exchange_fail(exchange, ERROR_DENIED, &why);
    }
    return !is_read_only;
}

bool write_rule_allows(struct exchange *exchange, void (*handler)(struct exchange *exchange))
{
    struct bytes repository = exchange_parameter(exchange, "name");
    struct decision decision = {.action = ACTIONS_UPLOAD, .repository = repository};
    struct access_view view;
    struct write_rule rule;
    struct catalog_txn txn;
    bool is_open, is_remote = false, is_set_aside = false;
    struct reason why;

    catalog_read(exchange_worker(exchange)->catalog, &txn);
    exchange_view_access(exchange, &txn, &view);
    decision.view = &view;
    is_open = decision_take(&decision, STEP_STAGE, STEP_STAGE) == DECISION_STEPS;
    if (!is_open) {
        catalog_write_rule(&txn, repository, &rule);
        is_remote = rule.mode == WRITE_REMOTE;
        reason_set(&why,
                   "repository " BYTES_FMT " is stage " BYTES_FMT " of pipeline " BYTES_FMT
                   " and accepts only promotions: push to the pipeline's first stage, then run "
                   "\"caisson promote\"",
                   BYTES_ARG(repository), BYTES_ARG(rule.stage), BYTES_ARG(rule.pipeline));
        is_set_aside = write_rule_is_of_receipts(&rule, repository, &why) ||
                       reserved_name_check(&txn, repository, &why) != OK;
    }
    catalog_read_end(&txn);
    if (is_open) {
        return write_rule_lets_change(exchange, handler);
    }
    if (decides_again(exchange, handler)) {
        return false;
    }
    if (is_remote) {
        refuse_for_remote(exchange, repository);
    } else if (is_set_aside) {
        exchange_fail(exchange, ERROR_DENIED, &why);
    } else {
        write_rule_refuse(exchange, why.text);
    }
    return false;
}
