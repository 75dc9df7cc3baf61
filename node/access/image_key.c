#include "node/access/image_key.h"

#include "base/assert.h"
#include "base/digest.h"
#include "base/json.h"
#include "node/access/token.h"
#include "store/catalog/access/token_keys.h"
#include "store/catalog/access/users.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/scans/scanners.h"

#define TYPE "image"

enum error image_key_write(struct catalog_txn *txn, struct bytes scanner, struct bytes repository,
                           const struct digest *digest, uint64_t now_s, struct buffer *out)
{
    char text[DIGEST_TEXT_MAX];
    struct user_record user;
    struct token_key key;
    json_t *access;
    enum error error;

    if (catalog_user(txn, scanner, &user) != OK || catalog_token_key(txn, 0, &key) != OK) {
        return ERROR_NOT_FOUND;
    }
    digest_format(digest, text);
    access = json_pack("[{s:s, s:s%, s:s, s:[s]}]", "type", TYPE, "name",
                       (const char *)repository.data, repository.size, "digest", text, "actions",
                       "pull");
    CHECK(access != NULL);
    error = token_write(&key, scanner, user.revision, BYTES_NONE, access, NULL, now_s, out);
    json_decref(access);
    return error;
}

bool image_key_is(const json_t *access)
{
    return access != NULL &&
           bytes_equal_string(json_member_bytes(json_array_get(access, 0), "type"), TYPE);
}

static bool names_blob(struct catalog_txn *txn, struct bytes repository, const struct digest *image,
                       const struct digest *blob)
{
    struct manifest_record manifest;
    struct reference reference;

    if (catalog_manifest(txn, repository, image, &manifest) != OK) {
        return false;
    }
    REFERENCE_FOR_EACH (reference, &manifest) {
        if (digest_equal(&reference.digest, blob)) {
            return true;
        }
    }
    return false;
}

bool image_key_opens(struct catalog_txn *txn, const json_t *access, struct bytes scanner,
                     struct bytes repository, bool is_manifest, const struct digest *wanted)
{
    struct digest image;

    if (!token_covers(access, TYPE, repository, "pull") || !catalog_is_scanner(txn, scanner) ||
        digest_parse(json_member_bytes(json_array_get(access, 0), "digest"), &image) != OK) {
        return false;
    }
    return is_manifest ? digest_equal(&image, wanted) : names_blob(txn, repository, &image, wanted);
}
