/* This is not part of json.c because digests need OpenSSL, and the credential provider links json.c
 * without it. */
#include "base/digest.h"
#include "base/json.h"

json_t *json_of_digest(const struct digest *digest)
{
    char text[DIGEST_TEXT_MAX];

    if (digest->algorithm == 0) {
        return json_null();
    }
    digest_format(digest, text);
    return json_string(text);
}
