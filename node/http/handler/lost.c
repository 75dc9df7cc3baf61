/* There are few lost digests but many manifests, so the digests are sorted, and each reference of
 * each manifest is looked up in them. */

#include "node/http/handler/lost.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/grow.h"
#include "base/json.h"
#include "node/http/handler/image_tags.h"
#include "promotion/record/kept_scans.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/replication.h"
#include "store/catalog/content/tags.h"

#include <stdlib.h>
#include <string.h>

struct search {
    struct catalog_txn *txn;
    struct lost_images *out;
    uint64_t left;
    unsigned indexes_left; /* For image_tags_json(). */
    size_t images_max;
    struct digest *lost;
    size_t n;
    json_t *missing; /* What the current manifest lacks; NULL: nothing so far. */
};

static int compare(const void *a, const void *b)
{
    const struct digest *x = a, *y = b;

    if (x->algorithm != y->algorithm) {
        return x->algorithm < y->algorithm ? -1 : 1;
    }
    return memcmp(x->raw, y->raw, x->size);
}

/* An image may have the same layer more than once. */
static void add_missing(struct search *search, json_t *text)
{
    bool is_new = true;

    if (search->missing == NULL) {
        search->missing = json_array();
    }
    for (size_t i = 0; i < json_array_size(search->missing) && is_new; i++) {
        is_new = !json_equal(json_array_get(search->missing, i), text);
    }
    if (is_new) {
        json_array_append(search->missing, text);
    }
    json_decref(text);
}

static bool is_lost(const void *data, const struct digest *digest)
{
    const struct search *search = data;

    return bsearch(digest, search->lost, search->n, sizeof *search->lost, compare) != NULL;
}

static void look_up(struct search *search, const struct digest *digest)
{
    if (is_lost(search, digest)) {
        add_missing(search, json_of_digest(digest));
    }
}

/* Unlike other lists, this one has all tags of the manifest, also those of attachments. */
static json_t *tags_json(struct search *search, struct bytes repository,
                         const struct digest *digest)
{
    json_t *tags = json_array();
    struct digest index;
    struct bytes tag;

    TAG_OF_FOR_EACH (tag, search->txn, repository, digest) {
        json_array_append_new(tags, json_of_text(tag));
    }
    if (json_array_size(tags) > 0) {
        return tags;
    }
    json_decref(tags);
    return image_tags_json(search->txn, repository, digest, &index, &search->indexes_left);
}

/* List the manifest if it is lost, or a part of it. */
static void check_manifest(struct search *search, struct bytes repository,
                           const struct digest *digest, const struct manifest_record *manifest)
{
    struct reference reference;

    search->left -= search->left > 0;
    search->missing = NULL;
    look_up(search, digest);
    REFERENCE_FOR_EACH (reference, manifest) {
        search->left -= search->left > 0;
        if (!reference.external) {
            look_up(search, &reference.digest);
        }
        if (search->left == 0) {
            break;
        }
    }
    if (search->missing == NULL) {
        return;
    }
    json_array_append_new(search->out->images,
                          json_pack("{s:o, s:o, s:o, s:o}", "repository", json_of_text(repository),
                                    "digest", json_of_digest(digest), "tags",
                                    tags_json(search, repository, digest), "missing",
                                    search->missing));
}

static void check_repositories(struct search *search)
{
    struct manifest_record manifest;
    struct bytes repository;
    struct digest digest;

    REPOSITORY_FOR_EACH (repository, search->txn, BYTES_NONE) {
        MANIFEST_FOR_EACH (digest, manifest, search->txn, repository) {
            check_manifest(search, repository, &digest, &manifest);
            if (json_array_size(search->out->images) >= search->images_max) {
                search->left = 0;
            }
            if (search->left == 0) {
                return;
            }
        }
    }
}

/* The caller frees search->lost. */
static void list_lost(struct search *search)
{
    struct digest digest;
    size_t capacity = 0;

    BLOB_LOST_FOR_EACH (digest, search->txn) {
        search->lost = array_grow(search->lost, search->n, &capacity, sizeof *search->lost);
        search->lost[search->n++] = digest;
    }
    if (search->n > 0) {
        qsort(search->lost, search->n, sizeof *search->lost, compare);
    }
}

json_t *lost_receipts_find(struct catalog_txn *txn, size_t max, bool *is_complete)
{
    struct search search = {.txn = txn};
    json_t *list;

    list_lost(&search);
    list = search.n > 0
               ? kept_scans_search(txn, &(struct kept_search){is_lost, &search, max}, is_complete)
               : json_array();
    free(search.lost);
    return list;
}

void lost_images_find(struct catalog_txn *txn, uint64_t left, size_t images_max,
                      struct lost_images *out)
{
    struct search search = {.txn = txn,
                            .out = out,
                            .left = left,
                            .indexes_left = INDEXES_EXAMINED_MAX,
                            .images_max = images_max};

    list_lost(&search);
    *out = (struct lost_images){.blobs = (unsigned)search.n, .images = json_array()};
    if (search.n > 0) {
        check_repositories(&search);
    }
    out->is_complete = search.left > 0;
    free(search.lost);
}
