#ifndef PROMOTION_RECORD_SUBCHARTS_H
#define PROMOTION_RECORD_SUBCHARTS_H

#include "base/bytes.h"
#include "base/digest.h"

/* What the subcharts of a Helm chart declare. Only the chart's archive shows that, and gates cannot
 * read it. So from LEVEL_9 on, a node reads it when a promotion needs it, and records one of
 *
 *   {"subcharts": [{"name": "mariadb", "annotations": {"images": "- image: ..."}}, ...]}
 *   {"error": "damaged" or "too_large"}
 *
 * The description is the only fact of a finding (promotion/record/findings.h) that has the chart as
 * both its subject and its evidence. Like other findings, it expires and is made again on demand.
 */

struct catalog_txn;
struct image_manifest;

constexpr size_t SUBCHARTS_TEXT_MAX = 64 * 1024; /* Bytes of a description. */

/* These findings depend on no keys, so they have this constant in place of a revision of keys. */
struct digest subcharts_trust(void);

/* Returns true if Helm may take the manifest for a chart. */
bool subcharts_is_chart(const struct image_manifest *manifest);

/* Returns false if the chart still has to be read. Otherwise sets *out to its description, which is
 * borrowed from the transaction. */
bool subcharts_find(struct catalog_txn *txn, const struct image_manifest *chart, uint64_t now_ms,
                    struct bytes *out);

#endif
