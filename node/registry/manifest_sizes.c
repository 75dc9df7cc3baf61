#include "node/registry/manifest_sizes.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "node/content/manifest_parse.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/manifests.h"

/* Size of the content, if the repository has it. */
static bool size_in(struct catalog_txn *txn, struct bytes repository, const struct digest *digest,
                    bool is_manifest, uint64_t *size)
{
    struct manifest_record manifest;
    struct blob_record blob;

    if (is_manifest) {
        if (catalog_manifest(txn, repository, digest, &manifest) != OK) {
            return false;
        }
        *size = manifest.size;
        return true;
    }
    if (catalog_linked_blob(txn, repository, digest, &blob) != OK) {
        return false;
    }
    *size = blob.size;
    return true;
}

static enum error refuse_size(const struct digest *digest, uint64_t stated, uint64_t size,
                              struct reason *why)
{
    char text[DIGEST_TEXT_MAX];

    digest_format(digest, text);
    return fail(why, ERROR_MANIFEST_INVALID,
                "the manifest states a size of %llu bytes for %s, which has %llu: clients would "
                "refuse to pull it",
                (unsigned long long)stated, text, (unsigned long long)size);
}

enum error manifest_check_sizes(const struct manifest *manifest, struct catalog_txn *txn,
                                struct bytes name, struct reason *why)
{
    enum error error = OK;
    uint64_t size;
    size_t i;

    if (manifest->subject.algorithm != 0 && size_in(txn, name, &manifest->subject, true, &size) &&
        size != manifest->subject_size) {
        return refuse_size(&manifest->subject, manifest->subject_size, size, why);
    }
    for (i = 0; i < manifest->n_references; i++) {
        const struct reference *ref = &manifest->references[i];

        if (!size_in(txn, name, &ref->digest, ref->kind == REFERENCE_MANIFEST, &size)) {
            error = ref->external ? error : ERROR_MANIFEST_BLOB_UNKNOWN;
        } else if (size != ref->size) {
            return refuse_size(&ref->digest, ref->size, size, why);
        }
    }
    return error;
}
