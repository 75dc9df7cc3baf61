#include "node/registry/stored.h"

#include "base/error.h"
#include "node/http/exchange.h"
#include "node/http/remote_name.h"
#include "node/http/response.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/manifests.h"

#define DEPTH_MAX 8u
#define PARTS_MAX 20000u

bool exchange_wants_stored(const struct exchange *exchange)
{
    struct bytes value;

    return exchange_query(exchange, "stored", 0, &value) && bytes_equal_string(value, "true");
}

bool stored_refuses_remote(struct exchange *exchange)
{
    if (exchange_remote(exchange) == REMOTE_NONE || !exchange_wants_stored(exchange)) {
        return false;
    }
    exchange_fail(exchange,
                  exchange_parameter(exchange, "digest").size > 0 ? ERROR_BLOB_UNKNOWN
                                                                  : ERROR_MANIFEST_UNKNOWN,
                  &(struct reason){"a remote only caches its images"});
    return true;
}

/* *left: the number of parts that may still be looked at. */
static bool is_whole(struct catalog_txn *txn, struct bytes repository, const struct digest *digest,
                     unsigned depth, unsigned *left)
{
    struct manifest_record manifest;
    struct reference reference;
    struct blob_record blob;

    if (depth > DEPTH_MAX || catalog_manifest(txn, repository, digest, &manifest) != OK ||
        catalog_blob(txn, digest, &blob) != OK || catalog_blob_is_lost(txn, &blob)) {
        return false;
    }
    REFERENCE_FOR_EACH (reference, &manifest) {
        if (*left == 0) {
            return false;
        }
        --*left;
        if (reference.kind == REFERENCE_MANIFEST
                ? !is_whole(txn, repository, &reference.digest, depth + 1, left)
                : catalog_linked_blob(txn, repository, &reference.digest, &blob) != OK ||
                      catalog_blob_is_lost(txn, &blob)) {
            return false;
        }
    }
    return true;
}

bool stored_is_whole(struct catalog_txn *txn, struct bytes repository, const struct digest *digest)
{
    unsigned left = PARTS_MAX;

    return is_whole(txn, repository, digest, 0, &left);
}
