#ifndef STORE_CATALOG_CONTENT_SITE_CONTENT_H
#define STORE_CATALOG_CONTENT_SITE_CONTENT_H

#include "store/catalog/content/replication.h"

/* The content that one site (store/catalog/sites.h) lacks, according to the log. Content that no
 * member and no bucket has is lost everywhere, and is not counted here. Unfiled content is at every
 * site that has its entry. */

/* With more missing blobs than this, the age is that of the oldest in a sample. Slots are random,
 * so about one in that many is older. */
constexpr unsigned SITE_MISSING_EXAMINED = 1000;

struct site_content {
    struct blobs_count missing; /* No member of the site has it. */
    uint64_t
        oldest_missing_ms; /* When the oldest of that was pushed, in the log's time; 0: none. */
    /* Blobs, including the missing ones, that are on fewer than two of the site's disks, or on none
     * if only one copy is wanted there. */
    uint64_t unsafe;
    struct blobs_count cold; /* It is kept in the bucket, so no site fetches it. */
};

/* Takes one step for each group of content, as the counts in replication.h do. */
void catalog_site_content(struct catalog_txn *txn, bool is_standby, struct site_content *out);

#endif
