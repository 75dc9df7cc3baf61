#ifndef STORE_CATALOG_UNTAGGED_LIFETIME_H
#define STORE_CATALOG_UNTAGGED_LIFETIME_H

#include "base/bytes.h"
#include "base/digest.h"

/* The untagged lifetime: how long a repository keeps manifests without a tag, for ever or for a
 * time. promotion/retention/deletion.h decides whether such a manifest is deleted. */

constexpr unsigned LIFETIME_MIN_MS = 1000;
constexpr uint64_t LIFETIME_MAX_MS = 3650ull * 24 * 3600 * 1000;

/* --- leases ----------------------------------------------------------------------------------- */

constexpr int LEASE_HOLDER_MAX = 160;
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

constexpr unsigned EXPIRE_MAX = 256;

#endif
