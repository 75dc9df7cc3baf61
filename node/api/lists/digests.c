#include "node/api/lists/lists.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "node/access/decision.h"
#include "node/api/operation.h"
#include "node/http/exchange.h"
#include "node/http/remote_name.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/content/deleted.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/wanted_copies.h"
#include "store/catalog/name.h"
#include "store/catalog/repositories/digests.h"

/* GET /digests: the images whose digest begins with some digits. Those that the caller may not pull
 * leave no trace in the answer, so they cannot make a prefix ambiguous. */

constexpr unsigned MATCHES_MAX = 20;

struct matching {
    struct catalog_txn *txn;
    struct access_view access;
    struct bytes repository; /* Empty: any. */
    bool takes_deleted;
    json_t *images;
    unsigned n_digests; /* If the list is cut, counted only up to the second. */
    bool is_cut;
};

/* Does the repository have the image, for this caller? */
static bool add_match(struct matching *matching, struct bytes repository,
                      const struct digest *digest)
{
    struct manifest_record manifest;
    struct deleted_manifest deleted;
    bool is_there = catalog_manifest(matching->txn, repository, digest, &manifest) == OK ||
                    (matching->takes_deleted &&
                     catalog_deleted_manifest(matching->txn, repository, digest, &deleted) == OK);

    if (!is_there || !access_view_may(&matching->access, ACTION_PULL, repository)) {
        return false;
    }
    matching->is_cut = json_array_size(matching->images) == MATCHES_MAX;
    if (!matching->is_cut) {
        json_array_append_new(matching->images,
                              json_pack("{s:o, s:o}", "repository", json_of_text(repository),
                                        "digest", json_of_digest(digest)));
    }
    return true;
}

static void add_matches(struct matching *matching, const struct digest *digest)
{
    struct bytes repository;
    bool is_seen = false;

    if (matching->repository.size > 0) {
        is_seen = add_match(matching, matching->repository, digest);
    } else {
        CONTENT_USER_FOR_EACH (repository, matching->txn, digest) {
            if (add_match(matching, repository, digest)) {
                is_seen = true;
            }
            if (matching->is_cut) {
                break;
            }
        }
    }
    matching->n_digests += is_seen;
}

enum error digests_get(struct api_call *call)
{
    struct matching matching = {
        .txn = call->txn,
        .repository = api_query(call, "repository"),
        .takes_deleted = bytes_equal_string(api_query(call, "deleted"), "true")};
    struct bytes prefix = api_query(call, "prefix"), digits;
    struct digest digest;
    bool is_whole = digest_parse(prefix, &digest) == OK;

    if (!is_whole && !digits_read(prefix, &digits)) {
        return fail(call->why, ERROR_INVALID, "prefix must be at least %u digits of a digest",
                    DIGITS_MIN);
    }
    if (matching.repository.size > 0) {
        if (!repository_name_is_valid(matching.repository)) {
            return fail(call->why, ERROR_INVALID,
                        "repository must be a valid repository name, such as dev/web");
        }
        matching.repository = exchange_repository(call->exchange, matching.repository);
    }
    exchange_view_access(call->exchange, call->txn, &matching.access);
    matching.images = json_array();
    if (is_whole) {
        add_matches(&matching, &digest);
    } else {
        MANIFEST_DIGEST_FOR_EACH (digest, call->txn, digits) {
            add_matches(&matching, &digest);
            if (matching.is_cut && matching.n_digests > 1) {
                break;
            }
        }
    }
    call->answer = json_pack("{s:o, s:i, s:b}", "images", matching.images, "digests",
                             (int)matching.n_digests, "is_cut", (int)matching.is_cut);
    return OK;
}
