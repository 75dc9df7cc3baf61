#include "node/http/handler/image_tags.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/json.h"
#include "node/http/handler/naming.h"
#include "store/catalog/content/attachment_tag.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/tags.h"

constexpr unsigned NAMING_MAX = 10000; /* Manifests and references, to find one index. */
constexpr unsigned TAGS_MAX = 50;

bool own_tags_add(struct catalog_txn *txn, struct bytes repository, const struct digest *digest,
                  json_t *list)
{
    struct bytes tag;

    TAG_OF_FOR_EACH (tag, txn, repository, digest) {
        if (!attachment_tag_is(tag)) {
            json_array_append_new(list, json_of_text(tag));
        }
        if (json_array_size(list) == TAGS_MAX) {
            break;
        }
    }
    return json_array_size(list) > 0;
}

json_t *image_tags_json(struct catalog_txn *txn, struct bytes repository,
                        const struct digest *digest, struct digest *root, unsigned *left)
{
    const unsigned most = *left < NAMING_MAX ? *left : NAMING_MAX;
    struct naming naming = {.digest = digest, .is_child = true, .left = most};
    json_t *list = json_array();
    struct manifest_record manifest;
    struct digest index;

    *root = *digest;
    if (own_tags_add(txn, repository, digest, list)) {
        return list;
    }
    NAMING_FOR_EACH (index, manifest, txn, repository, &naming) {
        if (own_tags_add(txn, repository, &index, list)) {
            *root = index;
            break;
        }
    }
    *left -= most - naming.left;
    return list;
}
