#ifndef PROMOTION_SCANS_SCAN_NEWS_H
#define PROMOTION_SCANS_SCAN_NEWS_H

#include "base/bytes.h"
#include "base/digest.h"

#include <jansson.h>

/* Telling people what the registry's scanners found while nobody was asking. */

struct command_context;

/* In apply, from LEVEL_8 on, after a result was stored: write the audit records for a list
 * of scan_changes() (scan_changes.h). The list is borrowed, and may be NULL or malformed. Digest
 * and scanner must not be borrowed from the transaction. */
void scan_news_announce(const struct command_context *context, const struct digest *digest,
                        struct bytes scanner, const json_t *changes);

#endif
