#ifndef NODE_API_SCANS_SCANNERS_H
#define NODE_API_SCANS_SCANNERS_H

#include "base/error.h"
#include "node/core/route.h"

#include <jansson.h>

/* /api/v1/scanners: the settings of scanners (store/catalog/scans/scanners.h). */
extern const struct route routes_scanners[];

struct api_call;
struct catalog_txn;

/* For files of settings (node/api/config/kinds.h). */
json_t *scanners_export(struct catalog_txn *txn);
enum error scanner_put(struct api_call *call);
enum error scanner_delete(struct api_call *call);
/* For `caisson config lint`: the errors of scanner_put(), without a cluster. */
enum error scanner_lint(const json_t *object, struct reason *why);

#endif
