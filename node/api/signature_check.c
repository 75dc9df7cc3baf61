#include "node/api/signature_check.h"

#include "base/bytes.h"

bool signature_can_be_checked(const json_t *trust)
{
    json_t *keys = json_object_get(trust, "keys"), *key;
    const char *id;

    json_object_foreach(keys, id, key)
    {
        if (json_object_get(key, "scanner") == NULL) {
            return true;
        }
    }
    return json_object_size(json_object_get(trust, "roots")) > 0;
}

bool signature_is_unchecked(bool can_be_checked, struct bytes code)
{
    return !can_be_checked && bytes_equal_string(code, "SIGNATURE_UNTRUSTED");
}
