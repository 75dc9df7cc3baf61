#ifndef STORE_CATALOG_BUCKET_LIFECYCLE_H
#define STORE_CATALOG_BUCKET_LIFECYCLE_H

#include "base/bytes.h"

/* What the last verify learned about the bucket's lifecycle rules. It is in the catalog, so that
 * every node can report it, also after a restart. */

struct bucket_record;
struct catalog_txn;
struct command_id;

/* These numbers are in the log. */
enum lifecycle_finding : uint8_t {
    LIFECYCLE_NOT_ASKED,
    LIFECYCLE_UNCHECKED, /* The bucket did not show its rules. */
    LIFECYCLE_NONE,
    LIFECYCLE_RULE_FOUND, /* A rule expires or archives objects of the cluster. */
};

/* "unchecked", "none" or "rule_found"; NULL for LIFECYCLE_NOT_ASKED. */
const char *lifecycle_finding_name(enum lifecycle_finding finding);
/* LIFECYCLE_NOT_ASKED also if the last finding was about another place than the bucket's. */
enum lifecycle_finding catalog_lifecycle_finding(struct catalog_txn *txn);
/* Record a finding about this place. member is the proposer. Needs LEVEL_8. */
void command_bucket_lifecycle(struct buffer *out, const struct command_id *id, uint64_t member,
                              const struct bucket_record *place, enum lifecycle_finding finding);

#endif
