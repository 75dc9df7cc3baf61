#ifndef STORE_CATALOG_UNTAGGED_LIFETIME_H
#define STORE_CATALOG_UNTAGGED_LIFETIME_H

#include "base/bytes.h"
#include "base/digest.h"

/* The untagged lifetime: how long a repository keeps manifests without a tag, for ever or for a
 * time. Manifests of remotes are evicted instead (store/catalog/cached/evictions.h). Whatever the
 * setting, a manifest stays while
 *   - an index in its repository names it,
 *   - its subject exists (signatures and SBOMs stay as long as their subject),
 *   - it is leased: it runs somewhere, or has an open promotion,
 *   - its grace period runs: a push or a HEAD has confirmed that it exists. */

#define LIFETIME_MIN_MS 1000u
#define LIFETIME_MAX_MS (3650ull * 24 * 3600 * 1000)

/* Why a manifest stays. */
enum keep_reason {
    KEEP_REASON_NONE, /* It may be removed. */
    KEEP_REASON_TAG,
    KEEP_REASON_INDEX,
    KEEP_REASON_SUBJECT,
    KEEP_REASON_LEASE,
    KEEP_REASON_GRACE,
    KEEP_REASON_SETTING, /* The repository's setting for untagged manifests, or a rule's time to
                            undo. */
    KEEP_REASON_REMOTE,  /* The remote that has cached it. */
};
struct keep_verdict {
    enum keep_reason reason;
    uint64_t until_ms; /* 0: no known end. */
};

/* --- leases ----------------------------------------------------------------------------------- */

#define LEASE_HOLDER_MAX 160
/* Prefix of the holders of open promotions: such a lease ends with its promotion, and does not
 * prevent a deletion. */
#define LEASE_PROMOTION "promotion/"
/* The same for earlier revisions of a tag: LEASE_REVISION and the tag. */
#define LEASE_REVISION "revision/"

struct lease {
    struct bytes repository, holder; /* "cluster/prod-eu", "promotion/..." */
    struct digest digest;
    uint64_t until_ms; /* 0: until it is removed. */
    uint64_t time_ms;
    struct bytes actor;
};

/* Manifests in one manifest.expire, at most. */

#define EXPIRE_MAX 256u

#endif
