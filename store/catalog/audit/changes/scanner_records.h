#ifndef STORE_CATALOG_AUDIT_CHANGES_SCANNER_RECORDS_H
#define STORE_CATALOG_AUDIT_CHANGES_SCANNER_RECORDS_H

#include "base/bytes.h"

#include <jansson.h>

/* Scanners for the audit trail, dry runs, the API and exports. */

struct scanner_record;
struct shown;

/* The settings without the name: none for a scanner without a tool. The caller owns the object. */
json_t *scanner_settings_json(const struct scanner_record *record);
/* This function has the type show_record (store/catalog/audit/changes/records.h). */
void show_scanner(struct shown *out, struct bytes key, struct bytes value, struct bytes other);

#endif
