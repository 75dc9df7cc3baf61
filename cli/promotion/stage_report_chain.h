#ifndef CLI_PROMOTION_STAGE_REPORT_CHAIN_H
#define CLI_PROMOTION_STAGE_REPORT_CHAIN_H

#include "base/digest.h"
#include "base/error.h"
#include "cli/transfer/signed_list.h"

#include <jansson.h>
#include <stdint.h>

/* Verifies the pages of a stage's report (node/api/promotion/stage_report.h) one by one, and keeps
 * only what the next one must match. Start with zeros and the key. */

struct report_chain {
    struct signed_key key;
    json_t *report; /* What it covers. NULL before the first page. */
    json_t *gaps;   /* The first REPORT_GAPS_KEPT ranges of missing revisions. */
    json_t *totals; /* NULL until the last page was added. */
    int64_t n_pages;
    /* Private. */
    int64_t revision; /* The next one. */
    int64_t n_releases;
    struct digest previous;
};

constexpr unsigned REPORT_GAPS_KEPT = 20;

/* Verify an envelope, and return its predicate, which must have this type. The caller owns *out.
 * digest gets the SHA-256 of the statement. ERROR_DENIED, ERROR_CORRUPT. */
enum error report_envelope_read(const json_t *envelope, const struct signed_key *key,
                                const char *type, json_t **out, struct digest *digest,
                                struct reason *why);

/* Verify the next page. After OK, the caller owns its predicate in *page. */
enum error report_chain_add(struct report_chain *chain, const json_t *envelope, json_t **page,
                            struct reason *why);
/* True if no revision is missing so far, and only promotions could enter the stage. */
bool report_chain_has_all_releases(const struct report_chain *chain);
void report_chain_release(struct report_chain *chain);

#endif
