#ifndef PROMOTION_SCANS_SCAN_NEWS_H
#define PROMOTION_SCANS_SCAN_NEWS_H

#include "base/bytes.h"
#include "base/digest.h"

#include <jansson.h>

/* Telling people what the registry's scanners found while nobody was asking. */

struct command_context;
struct write_rule;

/* In apply, from LEVEL_8 on, after a result was stored: write the audit records for a list
 * of scan_changes() (scan_changes.h). The list is borrowed, and may be NULL or malformed. Digest
 * and scanner must not be borrowed from the transaction. */
void scan_news_announce(const struct command_context *context, const struct digest *digest,
                        struct bytes scanner, const json_t *changes);

/* --- for migrations/former_news.c ------------------------------------------------------------- */

constexpr unsigned SCAN_LOOKS_MAX =
    20000; /* For one result: manifests in the search for an index. */

struct scan_news {
    const struct command_context *context;
    struct digest digest;
    struct bytes scanner;
    size_t looks;
};

/* A tag of the image, or of an index with it; empty: none. Borrowed from the transaction. */
struct bytes scan_news_tag(struct scan_news *news, struct bytes repository);
/* {"pipeline", "stage", "repository", "tag"}; the caller's. */
json_t *scan_news_place(const struct write_rule *rule, struct bytes repository, struct bytes tag);

#endif
