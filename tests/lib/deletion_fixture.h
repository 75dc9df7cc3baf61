#ifndef TESTS_LIB_DELETION_FIXTURE_H
#define TESTS_LIB_DELETION_FIXTURE_H

#include "promotion/retention/deletion.h"

/* Why garbage collection keeps the manifest at now_ms, as `gc why` explains it. */
static inline enum keep_reason untagged_reason(struct catalog_txn *txn, struct bytes repository,
                                               const struct digest *digest, uint64_t now_ms)
{
    struct deletion deletion = {
        .txn = txn, .deleter = DELETER_UNTAGGED, .mode = DELETION_EXPLAINED, .now_ms = now_ms};
    enum keep_reason reason =
        deletion_decide(&deletion, repository, BYTES_NONE, digest, NULL).reason;

    deletion_release(&deletion);
    return reason;
}

#endif
