#ifndef NODE_CLUSTER_FORK_SUMMARY_H
#define NODE_CLUSTER_FORK_SUMMARY_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>

/* The part of a report (node/cluster/fork_report.h) that the new cluster stores. It is the report's
 * JSON in at most OLD_NODE_SUMMARY_MAX bytes, with shorter lists if necessary, and with:
 *
 *   {"counts": {"audit", "tags", "images"}   the lengths of the whole lists
 *    "fingerprint"                           their digest
 *    "is_damaged"                            in place of "damage"}
 *
 * A fenced member puts it into its answer to the notice. Anybody can get that answer, so the
 * summary is sealed there with a secret that both clusters have. A member that joins with its
 * content leaves it in FORK_SUMMARY_FILE, and proposes it when it runs. All functions that take a
 * buffer append to it. */

#define FORK_SUMMARY_FILE "fork-summary.json"

struct catalog_txn;
struct old_node;

void fork_summary_write(const json_t *report, struct buffer *out);
/* Fills the record for a summary, which it borrows. It also borrows from the returned JSON, which
 * the caller releases. Returns NULL if the text is no summary. */
json_t *fork_summary_read(struct bytes summary, struct old_node *out);

/* Seals a summary as base64, with the secret that the old cluster in txn had at this stamp. */
void fork_summary_seal(struct catalog_txn *txn, uint64_t stamp_ms, struct bytes summary,
                       struct buffer *out);
/* Opens it in the new cluster. Returns ERROR_INVALID if none of that cluster's secrets fits. */
enum error fork_summary_open(struct catalog_txn *txn, struct bytes sealed, struct buffer *out);

#endif
