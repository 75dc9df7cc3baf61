#ifndef STORE_CATALOG_AUDIT_CHANGES_BUCKET_RECORDS_H
#define STORE_CATALOG_AUDIT_CHANGES_BUCKET_RECORDS_H

#include "base/bytes.h"

/* The bucket as the audit trail shows it. */

struct shown;

/* A show_record for TABLE_BUCKET. */
void show_bucket(struct shown *out, struct bytes key, struct bytes value, struct bytes other);

#endif
