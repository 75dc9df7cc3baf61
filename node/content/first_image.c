#include "node/content/first_image.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/hex.h"
#include "base/json.h"
#include "node/content/manifest_parse.h"
#include "store/catalog/content/manifests.h"

#include <ctype.h>
#include <string.h>

constexpr unsigned VALUES_MAX = 20000;

static void config_note(struct first_image *image, const struct reference *reference)
{
    if (reference->kind == REFERENCE_CONFIG && reference->is_runnable &&
        reference->size <= IMAGE_CONFIG_MAX) {
        image->config = reference->digest;
    }
}

struct first_image first_image_find(struct catalog_txn *txn, struct bytes repository,
                                    const struct manifest *manifest)
{
    struct first_image image = {.annotations = BYTES_NONE};

    for (size_t i = 0; i < manifest->n_references; i++) {
        const struct reference *reference = &manifest->references[i];
        struct manifest_record child;
        struct reference part;

        config_note(&image, reference);
        if (reference->kind == REFERENCE_MANIFEST &&
            catalog_manifest(txn, repository, &reference->digest, &child) == OK) {
            image.annotations = child.annotations;
            REFERENCE_FOR_EACH (part, &child) {
                config_note(&image, &part);
            }
            break;
        }
    }
    return image;
}

json_t *first_image_parse(struct bytes text)
{
    struct reason why;
    json_t *root;

    if (text.size == 0 ||
        json_parse_foreign(text, IMAGE_CONFIG_MAX, VALUES_MAX, &root, &why) != OK) {
        return NULL;
    }
    return root;
}

/* Does text have an escape like \u0061 for a character of key? */
static bool has_escape_for(struct bytes text, const char *key)
{
    static const char start[] = "\\u00";
    const uint8_t *at;

    while ((at = memmem(text.data, text.size, start, sizeof start - 1)) != NULL) {
        uint8_t digits[2], character;

        text = bytes_slice(text, (size_t)(at - text.data) + sizeof start - 1, text.size);
        if (text.size < sizeof digits) {
            break;
        }
        digits[0] = (uint8_t)tolower(text.data[0]);
        digits[1] = (uint8_t)tolower(text.data[1]);
        if (hex_parse(bytes_of(digits, sizeof digits), &character, 1) &&
            strchr(key, character) != NULL) {
            return true;
        }
    }
    return false;
}

bool first_image_may_have(struct bytes text, const char *key)
{
    return text.size > 0 &&
           (memmem(text.data, text.size, key, strlen(key)) != NULL || has_escape_for(text, key));
}
