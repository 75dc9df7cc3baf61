#ifndef STORE_CATALOG_AUDIT_CHANGES_WEBHOOK_RECORDS_H
#define STORE_CATALOG_AUDIT_CHANGES_WEBHOOK_RECORDS_H

#include "base/bytes.h"

#include <jansson.h>

/* Webhooks without their secrets: for the audit trail, dry runs, the API and exports. */

struct shown;
struct webhook_record;

/* Stands for all of a URL but its scheme and host: "https://hooks.example/ (hidden)", as for gates.
 * No real URL has a blank. */
#define WEBHOOK_URL_REST "/ (hidden)"

/* The settings that are set, without the name; the URL ends with WEBHOOK_URL_REST if it has more
 * than scheme and host. The caller owns the object. */
json_t *webhook_settings_json(const struct webhook_record *record);
/* These functions have the type show_record (store/catalog/audit/changes/records.h). */
void show_webhook(struct shown *out, struct bytes key, struct bytes value, struct bytes other);
void show_resend(struct shown *out, struct bytes key, struct bytes value, struct bytes other);

#endif
