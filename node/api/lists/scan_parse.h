#ifndef NODE_API_LISTS_SCAN_PARSE_H
#define NODE_API_LISTS_SCAN_PARSE_H

#include "base/bytes.h"

#include <jansson.h>

/* Returns the same value as scan_findings_parse(), which the caller owns, or NULL if that fails. It
 * is several times faster for the compact ASCII text that nearly all findings are. Any thread. */
json_t *scan_parse(struct bytes text);

#endif
