#include "store/catalog/content/attachment_tag.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"

#include <string.h>

constexpr unsigned HEX_SIZE = 64;

bool attachment_subject(struct bytes tag, struct digest *subject)
{
    char text[DIGEST_TEXT_MAX] = "sha256:";
    struct bytes prefix = BYTES_LITERAL("sha256-");

    if (!bytes_starts_with(tag, prefix) || tag.size < prefix.size + HEX_SIZE ||
        (tag.size > prefix.size + HEX_SIZE && tag.data[prefix.size + HEX_SIZE] != '.')) {
        return false;
    }
    memcpy(text + prefix.size, tag.data + prefix.size, HEX_SIZE);
    text[prefix.size + HEX_SIZE] = '\0';
    return digest_parse(bytes_of_string(text), subject) == OK;
}
