#ifndef NODE_API_RETENTION_PREVIEW_H
#define NODE_API_RETENTION_PREVIEW_H

#include "node/api/list_page.h"
#include "store/catalog/retention/retention_rules.h"

#include <jansson.h>
#include <stdint.h>

/* Finds the tags that retention rules would remove now. A million tags take seconds. */

/* Each page ranks the tags of its repositories again, so pages are long. */
constexpr unsigned PREVIEW_ROWS_MAX = 10000;

struct catalog;
struct exchange;

struct preview {
    /* Set by the owner, who keeps what they borrow. */
    /* Only the repositories on which its caller has audit or admin are covered. NULL: all. */
    const struct exchange *viewer;
    uint64_t now_ms;
    struct bytes only; /* Name of the only rule to apply; empty: all rules. */
    /* A rule to take as if it had been put; may be NULL. Only its repositories, and those of the
     * rule that it replaces, are then covered. */
    const struct retention_rule *draft;
    struct retention_drafts together; /* All changes that include the draft; empty: it is alone. */
    struct list_position after;       /* Its number: of a rule, as for retention_plan_seek(). */
    uint64_t rows_max;
    /* Results; preview_release() frees them. */
    json_t *rows; /* [{"repository", "tag", "retention", "is_unranked"}] */
    json_t *last; /* The position of the next page, or null. */
    /* Totals: on the first page of all pages, on others of that page. */
    uint64_t tags, tags_of_draft;
    uint64_t bytes;  /* Space freed on a disk with a copy of everything. */
    bool is_counted; /* False: a later page, or more content than could be counted. */
    /* Tags that rules with "versions" cannot rank; with a draft, only its own. */
    uint64_t unranked, unranked_removed;
    json_t *examples; /* Some of them: [{"repository", "tag", "stays"}] */
};

/* Call this on a background thread, outside a transaction. The results must be zeros. It stops
 * early, with incomplete results, if its job is canceled. It begins new transactions as it goes,
 * so later rules and repositories may be judged in newer states of the catalog. */
void preview_run(struct catalog *catalog, struct preview *preview);
void preview_release(struct preview *preview);

#endif
