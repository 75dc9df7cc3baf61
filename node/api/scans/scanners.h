#ifndef NODE_API_SCANS_SCANNERS_H
#define NODE_API_SCANS_SCANNERS_H

#include "base/error.h"
#include "node/core/route.h"

#include <jansson.h>

/* /api/v1/scanners: the settings of scanners (store/catalog/scans/scanners.h). */
extern const struct route routes_scanners[];
extern const struct setting_handler scanner_handler;
/* For `caisson config lint`: the errors of scanner_put(), without a cluster. */
enum error scanner_lint(const json_t *object, struct reason *why);

#endif
