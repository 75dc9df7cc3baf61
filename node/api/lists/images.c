#include "node/api/lists/lists.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "node/api/lists/page.h"
#include "node/api/lists/tagged.h"
#include "node/api/operation.h"
#include "node/http/exchange.h"
#include "node/http/handler/image_tags.h"
#include "node/http/remote_name.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/name.h"
#include "store/catalog/stamps.h"

/* GET /images: the images of a repository, with a tag or without, by digest. The platforms of an
 * index and attachments count as images only if they have a tag of their own. */

constexpr unsigned EXAMINED_MAX = 5000; /* Manifests, for one answer. */

/* NULL: the manifest only belongs to another one. */
static json_t *image_json(struct catalog_txn *txn, struct bytes repository,
                          const struct digest *digest, const struct manifest_record *manifest)
{
    json_t *tags = json_array(), *image;

    if (!own_tags_add(txn, repository, digest, tags) &&
        (manifest->subject.algorithm != 0 || catalog_is_referred(txn, repository, digest) ||
         catalog_count_tags(txn, repository, digest, 1) > 0)) {
        json_decref(tags);
        return NULL;
    }
    image = json_pack("{s:o, s:o, s:o, s:o}", "digest", json_of_digest(digest), "tags", tags,
                      "since", stamp_json(txn, manifest->since_ms), "by",
                      json_of_text(manifest->pusher));
    image_measures_add(txn, repository, digest, image);
    return image;
}

static json_t *page_json(struct catalog_txn *txn, struct bytes repository, const struct page *page,
                         const struct digest *after)
{
    struct digest digest, last = *after;
    struct manifest_record manifest;
    json_t *list = json_array();
    unsigned examined = 0;
    bool is_more = false;

    MANIFEST_FOR_EACH_FROM(digest, manifest, txn, repository, after)
    {
        json_t *image;

        is_more = json_array_size(list) == page->n || examined++ == EXAMINED_MAX;
        if (is_more) {
            break;
        }
        image = digest_equal(&digest, after) ? NULL
                                             : image_json(txn, repository, &digest, &manifest);
        if (image != NULL) {
            json_array_append_new(list, image);
        }
        last = digest;
    }
    return json_pack("{s:o, s:o, s:o}", "repository", json_of_text(repository), "images", list,
                     "last", is_more ? json_of_digest(&last) : json_null());
}

enum error images_get(struct api_call *call)
{
    struct bytes repository = api_query(call, "repository");
    struct digest after = {};
    struct page page;
    enum error error = page_read(call, PAGE_DEFAULT, PAGE_MAX, &page);

    if (error != OK) {
        return error;
    }
    if (!repository_name_is_valid(repository)) {
        return fail(call->why, ERROR_INVALID,
                    "repository must be a valid repository name, such as dev/web");
    }
    if (page.last.size > 0 && digest_parse(page.last, &after) != OK) {
        return page_invalid(call);
    }
    repository = exchange_repository(call->exchange, repository);
    error = exchange_check_action(call->exchange, ACTION_PULL, repository, call->why);
    if (error == OK && catalog_repository_exists(call->txn, repository) != OK) {
        error = repository_unknown(call, api_query(call, "repository"));
    }
    if (error == OK) {
        call->answer = page_json(call->txn, repository, &page, &after);
    }
    return error;
}
