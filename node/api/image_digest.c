#include "node/api/image_digest.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "node/http/exchange.h"
#include "node/http/handler/naming.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/content/wanted_copies.h"

constexpr unsigned NAMING_MAX =
    500000; /* Manifests and references that each of the two searches may read. */

/* The newest manifest that names a digest. It is chosen because reports are about new images. */
struct newest {
    struct digest digest; /* Algorithm 0: none. */
    uint64_t since_ms;
    size_t n; /* All that name it. */
};

struct search {
    const struct exchange *exchange;
    struct catalog_txn *txn;
    const struct digest *digest;
    bool is_manifest, is_blob;
    struct bytes pullable; /* The first repository in which a manifest names the blob. */
};

static void search_repository(struct search *search, struct bytes repository)
{
    struct manifest_record record;

    if (!exchange_may_in(search->exchange, search->txn, ACTION_PULL | ACTIONS_UPLOAD, repository)) {
        return;
    }
    search->is_manifest = catalog_manifest(search->txn, repository, search->digest, &record) == OK;
    search->is_blob = search->is_blob ||
                      catalog_link(search->txn, repository, search->digest) == OK;
    if (search->pullable.size == 0 &&
        catalog_is_referred(search->txn, repository, search->digest) &&
        exchange_may_in(search->exchange, search->txn, ACTION_PULL, repository)) {
        search->pullable = repository;
    }
}

static struct newest find_naming(const struct search *search, const struct digest *digest)
{
    struct naming naming = {.digest = digest, .left = NAMING_MAX};
    struct newest newest = {.n = 0};
    struct manifest_record manifest;
    struct digest each;

    NAMING_FOR_EACH (each, manifest, search->txn, search->pullable, &naming) {
        if (newest.n++ == 0 || manifest.since_ms > newest.since_ms) {
            newest.digest = each;
            newest.since_ms = manifest.since_ms;
        }
    }
    return newest;
}

static enum error refuse(const struct search *search, struct reason *why)
{
    static const char problem[] = "this digest is an image's id (that of its config) or a layer's";
    struct newest image = {.n = 0}, index;
    char image_text[DIGEST_TEXT_MAX], index_text[DIGEST_TEXT_MAX];
    const char *which;

    if (search->pullable.size > 0) {
        image = find_naming(search, search->digest);
    }
    if (image.n == 0) {
        return fail(why, ERROR_MANIFEST_UNKNOWN,
                    "%s: specify the digest of the manifest, which the push prints", problem);
    }
    which = image.n == 1 ? "the image" : "the newest image with it";
    digest_format(&image.digest, image_text);
    index = find_naming(search, &image.digest);
    if (index.n == 0) {
        return fail(why, ERROR_MANIFEST_UNKNOWN, "%s: specify %s, %s in " BYTES_FMT, problem, which,
                    image_text, BYTES_ARG(search->pullable));
    }
    digest_format(&index.digest, index_text);
    return fail(why, ERROR_MANIFEST_UNKNOWN,
                "%s: specify the index %s, or for one platform %s, %s in " BYTES_FMT, problem,
                index_text, which, image_text, BYTES_ARG(search->pullable));
}

enum error image_digest_check(const struct exchange *exchange, struct catalog_txn *txn,
                              struct bytes repository, const struct digest *digest,
                              struct reason *why)
{
    struct search search = {.exchange = exchange, .txn = txn, .digest = digest};

    if (repository.size > 0) {
        search_repository(&search, repository);
    } else {
        struct bytes user;

        CONTENT_USER_FOR_EACH (user, txn, digest) {
            search_repository(&search, user);
            if (search.is_manifest) {
                break;
            }
        }
    }
    return search.is_blob && !search.is_manifest ? refuse(&search, why) : OK;
}

enum error image_digest_find(struct catalog_txn *txn, struct bytes repository, struct bytes name,
                             struct digest *out)
{
    struct tag_record tag;
    enum error error;

    if (digest_parse(name, out) == OK) {
        return OK;
    }
    error = catalog_tag(txn, repository, name, &tag);
    if (error == OK) {
        *out = tag.digest;
    }
    return error;
}
