#ifndef NODE_EVENTS_AUDIT_ENTRY_H
#define NODE_EVENTS_AUDIT_ENTRY_H

#include "base/bytes.h"

#include <jansson.h>

/* A record of the audit trail as the API shows it. The caller owns the JSON values. */

struct audit_record;
struct catalog_txn;

/* The object of the record, or else its promotion or pipeline. It is borrowed from the record. */
struct bytes audit_object_of(const struct audit_record *record);
/* Unless is_whole is set, the digest, the client's address and the job are null. */
json_t *audit_entry_json(struct catalog_txn *txn, const struct audit_record *record, bool is_whole);

#endif
