#include "base/text/name.h"

#include "base/bytes.h"

bool pipeline_name_is_valid(struct bytes name)
{
    size_t i;

    if (name.size == 0 || name.size > PIPELINE_NAME_MAX) {
        return false;
    }
    for (i = 0; i < name.size; i++) {
        uint8_t c = name.data[i];
        bool is_word = (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9');

        if (!is_word && ((c != '-' && c != '_') || i == 0)) {
            return false;
        }
    }
    return true;
}
