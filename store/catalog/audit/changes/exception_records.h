#ifndef STORE_CATALOG_AUDIT_CHANGES_EXCEPTION_RECORDS_H
#define STORE_CATALOG_AUDIT_CHANGES_EXCEPTION_RECORDS_H

#include "base/bytes.h"

#include <jansson.h>

/* Exceptions (store/catalog/scans/exceptions.h) as the audit trail and the API show them. */

struct exception_record;
struct shown;

/* {"vulnerability", "repositories", "until", "reason"}, and "package" if it has one. The caller
 * owns the result. */
json_t *exception_settings_json(const struct exception_record *exception);
/* The same with "author". Audit records contain it, so a change needs a feature level. */
json_t *exception_audit_json(const struct exception_record *exception);
/* A show_record (store/catalog/audit/changes/records.h). */
void show_exception(struct shown *out, struct bytes key, struct bytes value, struct bytes other);

#endif
