#ifndef NODE_API_CLUSTER_SITE_VIEW_H
#define NODE_API_CLUSTER_SITE_VIEW_H

#include "store/catalog/content/site_content.h"
#include "store/catalog/member_labels.h"

#include <jansson.h>

/* The sites as one node sees them at one moment. /api/v1/sites, /api/v1/cluster and /metrics all
 * use this, so that they agree.
 *
 * The lag of the standby site is the age of the oldest acknowledged thing that it lacks, whether
 * that is an entry of the log or a blob. Entries count as missing since the last moment at which a
 * member of the site proved that it had all of them (node/core/control/site_link.h). The lag of a
 * site that is cut off therefore grows on both sides, even if nothing is pushed. */

struct buffer;
struct catalog_txn;
struct consensus_status;
struct worker;

constexpr uint64_t SITE_LAG_UNKNOWN = UINT64_MAX;
/* `status` reports a standby site whose lag is longer. */
constexpr unsigned SITE_LAG_TOLERATED_MS = 60000;

struct site_view {
    char name[SITE_NAME_MAX + 1];
    bool is_standby;
    unsigned copies;
    uint64_t stale_for_ms;
    size_t n_nodes;
    size_t n_up;     /* The members that are connected, and have just reported good health. */
    char absent[64]; /* The name of a member that is not up; "": there is none. */
    size_t n_without_bucket; /* The members that last reported the bucket as down. */
    /* The members that have a vote in the log now, and those that should have one. */
    size_t n_voters, n_wanted_voters;
    struct site_content content;
    /* Only for the standby site. */
    uint64_t lag_ms; /* Or SITE_LAG_UNKNOWN. */
    uint64_t lag_entries;
};

struct sites_view {
    struct site_view active, standby;
    bool has_standby;
    bool has_quorum; /* Without it, the view may be old. */
};

/* now_ms is the log's time. Takes a step for each group of content, if there is a standby site. */
void sites_view_of(struct catalog_txn *txn, const struct consensus_status *log, uint64_t now_ms,
                   struct sites_view *out);
/* The same for this node, now. */
void sites_view_take(struct worker *worker, struct sites_view *out);

/* The caller owns the results. The list has the active site first. */
json_t *site_view_json(const struct site_view *site);
json_t *sites_view_json(const struct sites_view *view);
/* For /metrics. Without a standby site, there are no samples. */
void sites_view_metrics(const struct sites_view *view, struct buffer *out);

#endif
