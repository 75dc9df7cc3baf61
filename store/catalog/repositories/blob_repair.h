#ifndef STORE_CATALOG_REPOSITORIES_BLOB_REPAIR_H
#define STORE_CATALOG_REPOSITORIES_BLOB_REPAIR_H

#include "base/bytes.h"

#include <stddef.h>
#include <stdint.h>

/* blob.repair records new copies of a blob or manifest that the catalog knows already. It links
 * nothing and changes no name, so no write rule, freeze, quarantine or quota applies. It needs
 * LEVEL_8, and writes the audit record "blob.repaired". */

struct catalog_txn;
struct command_id;
struct digest;

/* The repository whose write quorum a repair must meet: of those that use the content, the one
 * with the largest. Empty: none uses it, so the cluster's setting applies. Borrowed from txn. */
struct bytes catalog_repair_repository(struct catalog_txn *txn, const struct digest *digest);

/* holders and as_of_ms: as for command_blob_commit(). The result is ERROR_BLOB_UNKNOWN if the
 * content has been collected, and ERROR_UNAVAILABLE if too few members have it. */
void command_blob_repair(struct buffer *out, const struct command_id *id, struct bytes actor,
                         const struct digest *digest, const uint64_t *holders, size_t n_holders,
                         uint64_t as_of_ms);

/* blob.forget accepts the loss of a blob that no repository has, such as the scan findings of a
 * receipt. The blob becomes replaceable, so that neither the status nor backups miss it. It needs
 * LEVEL_8, and writes the audit record "blob.forgotten". The result is ERROR_BLOB_UNKNOWN,
 * or ERROR_CONFLICT if the blob is not lost or a repository has it. */
void command_blob_forget(struct buffer *out, const struct command_id *id, struct bytes actor,
                         const struct digest *digest);

#endif
