#include "node/registry/pull_use.h"

#include "base/bytes.h"
#include "base/error.h"
#include "node/content/upkeep/reporter.h"
#include "node/core/peers/blocking.h"
#include "node/core/worker.h"
#include "node/http/caller.h"
#include "node/http/exchange.h"
#include "node/http/waits.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "store/catalog/content/attachment_tag.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/rules.h"
#include "store/catalog/name.h"
#include "store/catalog/scans/scanners.h"
#include "store/catalog/statistics/statistics.h"

/* Where rules wait for a vote, one administrator must not sharpen them by calling the account that
 * runs the images a scanner. */
static bool needs_votes(struct catalog_txn *txn, struct bytes repository)
{
    struct pipeline *pipeline = NULL;
    struct write_rule rule;
    struct reason why;
    bool needs;

    catalog_write_rule(txn, repository, &rule);
    needs = rule.mode == WRITE_PROMOTION_ONLY &&
            (policy_load(txn, rule.pipeline, &pipeline, &why) != OK || pipeline->changes.min > 0);
    pipeline_release(pipeline);
    return needs;
}

bool pull_is_use(const struct exchange *exchange, struct catalog_txn *txn)
{
    if (exchange_has_image_key(exchange) ||
        bytes_starts_with(exchange_header(exchange, "User-Agent"), BYTES_LITERAL(COMMAND_AGENT))) {
        return false;
    }
    return !catalog_is_scanner(txn, exchange_actor(exchange)) ||
           needs_votes(txn, exchange_parameter(exchange, "name"));
}

/* To set the tag, `helm push` reads the manifest back by its digest. Only then does it accept
 * nothing but that manifest's type. */
static bool is_of_helm_push(const struct exchange *exchange, const char *media_type)
{
    return bytes_starts_with(exchange_header(exchange, "User-Agent"), BYTES_LITERAL("Helm/")) &&
           bytes_equal_string(exchange_header(exchange, "Accept"), media_type);
}

/* The catalog decides, because the requests of one pull may go to different nodes. */
static bool is_part_of_index(struct exchange *exchange, const struct digest *digest)
{
    struct catalog_txn txn;
    bool is_part;

    catalog_read(exchange_worker(exchange)->catalog, &txn);
    is_part = catalog_is_referred(&txn, exchange_parameter(exchange, "name"), digest);
    catalog_read_end(&txn);
    return is_part;
}

void pull_count(struct exchange *exchange, const struct digest *digest, const char *media_type)
{
    struct bytes reference = exchange_parameter(exchange, "reference");
    bool is_counted = tag_is_valid(reference) ? !attachment_tag_is(reference)
                                              : !is_of_helm_push(exchange, media_type) &&
                                                    !is_part_of_index(exchange, digest);

    if (is_counted && !exchange_is_put_off(exchange)) {
        reporter_count(exchange_worker(exchange), STATISTIC_PULLS,
                       exchange_parameter(exchange, "name"), 1);
    }
}
