#include "node/registry/pull_use.h"

#include "base/bytes.h"
#include "base/error.h"
#include "node/content/upkeep/reporter.h"
#include "node/core/peers/blocking.h"
#include "node/http/caller.h"
#include "node/http/exchange.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "store/catalog/content/attachment_tag.h"
#include "store/catalog/content/rules.h"
#include "store/catalog/scans/scanners.h"
#include "store/catalog/statistics/statistics.h"

#include <string.h>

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

void pull_count(struct exchange *exchange, const char *media_type)
{
    if (strcmp(media_type, "application/vnd.oci.image.index.v1+json") != 0 &&
        strcmp(media_type, "application/vnd.docker.distribution.manifest.list.v2+json") != 0 &&
        !attachment_tag_is(exchange_parameter(exchange, "reference"))) {
        reporter_count(exchange_worker(exchange), STATISTIC_PULLS,
                       exchange_parameter(exchange, "name"), 1);
    }
}
